package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/lockstep-log/lockstep/engine/record"
)

// screen writes a consumer's output: records to standard output, messages to standard error. If
// standard error is a terminal, its last line shows the progress.
type screen struct {
	mu       sync.Mutex
	out      *bufio.Writer
	errs     io.Writer
	terminal *os.File // nil if standard error is not a terminal
	drawn    bool     // the cursor is at the end of a progress line
	records  int64
}

func newScreen(out, errs io.Writer) *screen {
	s := &screen{out: bufio.NewWriter(out), errs: errs}
	if f, ok := errs.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		s.terminal = f
	}
	return s
}

// clear removes the progress line. It must be called before anything else is written, because
// standard output may be the same terminal. The caller must hold mu.
func (s *screen) clear() {
	if s.drawn {
		fmt.Fprint(s.errs, "\r\x1b[K")
		s.drawn = false
	}
}

// message writes a message for the user to standard error.
func (s *screen) message(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clear()
	fmt.Fprintf(s.errs, format+"\n", args...)
}

// note writes a message that is only useful to a person at a terminal. If standard error is not a
// terminal, the method does nothing.
func (s *screen) note(format string, args ...any) {
	if s.terminal != nil {
		s.message(format, args...)
	}
}

func (s *screen) flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.Flush()
}

// show prints the records of the batches, from the offset `next` up to, but not including, `stop`. It
// returns the offset after the batches.
func (s *screen) show(partition int32, next, stop int64, batches []byte, offsets bool) (int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clear()
	for r, err := range record.RecordsFrom(next, batches) {
		if err != nil {
			return next, err
		}
		if r.Offset >= stop {
			break
		}
		if offsets {
			fmt.Fprintf(s.out, "%d:%d\t", partition, r.Offset)
		}
		fmt.Fprintf(s.out, "%s\n", r.Value)
		s.records++
	}
	return max(next, record.End(batches)), s.out.Flush()
}

// drawEvery is how often the progress line is updated.
const drawEvery = time.Second

// speed measures the rate at which records arrive.
type speed struct {
	at      time.Time
	records int64
	rate    float64 // records per second, smoothed
}

// showProgress updates the progress line until the returned function `stop` is called. The last
// state stays on the terminal. The function `lag` returns the number of records still to be read.
// Without a terminal, showProgress does nothing.
func (s *screen) showProgress(lag func() int64) (stop func()) {
	if s.terminal == nil {
		return func() {}
	}
	ended, drawn := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(drawn)
		v := speed{at: time.Now()}
		for {
			select {
			case <-time.After(drawEvery):
				s.draw(&v, lag())
			case <-ended:
				s.draw(&v, lag())
				return
			}
		}
	}()
	return func() {
		close(ended)
		<-drawn
		fmt.Fprintln(s.errs)
	}
}

// draw updates the progress line.
func (s *screen) draw(v *speed, lag int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v.update(s.records)
	text := fmt.Sprintf("%s, %.0f/s, %d behind", plural(int(s.records), "record"), v.rate, lag)
	if width, _, err := term.GetSize(int(s.terminal.Fd())); err == nil && width > 0 {
		// Cut the text to the width of the terminal. The method `clear` could not remove a text
		// that takes more than one line.
		text = text[:min(len(text), width-1)]
	}
	s.clear()
	fmt.Fprint(s.errs, text)
	s.drawn = true
}

// update computes the rate from the total number of records. It does nothing if the last update was
// less than half a drawing interval (drawEvery) ago.
func (v *speed) update(records int64) {
	elapsed := time.Since(v.at)
	if elapsed < drawEvery/2 {
		return
	}
	last := float64(records-v.records) / elapsed.Seconds()
	if v.records == 0 {
		v.rate = last
	}
	*v = speed{at: time.Now(), records: records, rate: (v.rate + last) / 2}
}
