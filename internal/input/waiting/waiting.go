// Package waiting prints a status line while a command works without any output, so that the user
// does not think that the command hangs.
package waiting

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// When a command has printed nothing for the time firstLine, a status line appears on the terminal.
// This line is then updated every second. If standard error is not a terminal, a new status line is
// written whenever the command has printed nothing for the time everyLine.
const (
	firstLine = 2 * time.Second
	everyLine = 30 * time.Second
)

// shown is the state of the status line that Show writes for a command.
type shown struct {
	errs     io.Writer
	name     string
	detail   func() string
	terminal bool
	began    time.Time

	mu    sync.Mutex
	last  time.Time // time of the last output
	drawn bool      // the terminal shows a line that the next output must remove
}

// Show begins to watch a command. Whenever the command has printed nothing for a while, a line on
// standard error says for how long it has been working. The function `detail` returns a text that
// is added to this line, about what the command has done so far. The parameter `detail` may be nil.
// The function `stop`, which Show returns, must be called when the command ends. Commands that show
// their progress themselves must not use Show.
func Show(c *cobra.Command, detail func() string) (stop func()) {
	out, errs := c.OutOrStdout(), c.ErrOrStderr()
	s := &shown{errs: errs, name: c.CommandPath(), detail: detail, began: time.Now(), last: time.Now()}
	if f, ok := errs.(*os.File); ok {
		s.terminal = term.IsTerminal(int(f.Fd()))
	}
	c.SetOut(watched{s, out})
	c.SetErr(watched{s, errs})
	ended, left := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(left)
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				s.tick(time.Now())
			case <-ended:
				return
			}
		}
	}()
	return func() {
		close(ended)
		<-left
		s.mu.Lock()
		defer s.mu.Unlock()
		s.clear()
	}
}

// tick writes or updates the status line if the command has printed nothing for long enough.
func (s *shown) tick(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	limit := everyLine
	if s.terminal {
		limit = firstLine
	}
	if now.Sub(s.last) < limit {
		return
	}
	line := fmt.Sprintf("%s: still working after %v", s.name, now.Sub(s.began).Round(time.Second))
	if s.detail != nil {
		if more := s.detail(); more != "" {
			line += ", " + more
		}
	}
	if !s.terminal {
		s.last = now
		fmt.Fprintln(s.errs, line)
		return
	}
	s.clear()
	fmt.Fprint(s.errs, line)
	s.drawn = true
}

// clear removes the status line from the terminal. The caller must hold mu.
func (s *shown) clear() {
	if s.drawn {
		fmt.Fprint(s.errs, "\r\x1b[K")
		s.drawn = false
	}
}

// watched is the standard output or the standard error of a command.
type watched struct {
	s *shown
	w io.Writer
}

// Write implements io.Writer. It first removes the status line, because the output may go to the
// same terminal.
func (w watched) Write(b []byte) (int, error) {
	w.s.mu.Lock()
	w.s.clear()
	w.s.last = time.Now()
	w.s.mu.Unlock()
	return w.w.Write(b) // this may block for as long as nobody reads the output
}

// Files describes how much this process has read from files and written to them. It returns "" on
// systems other than Linux, which do not provide these numbers.
func Files() string {
	f, err := os.Open("/proc/self/io")
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }() // the file was only read
	return transferred(f)
}

func transferred(r io.Reader) string {
	amount := map[string]int64{}
	for lines := bufio.NewScanner(r); lines.Scan(); {
		if key, value, ok := strings.Cut(lines.Text(), ": "); ok {
			amount[key], _ = strconv.ParseInt(value, 10, 64) // a value that is not a number counts as 0
		}
	}
	return fmt.Sprintf("%d MiB read, %d MiB written", amount["rchar"]>>20, amount["wchar"]>>20)
}
