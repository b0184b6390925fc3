package commands

import (
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Progress shows the progress of a command. On a terminal it rewrites a single line. Otherwise it
// prints a new line from time to time.
type Progress struct {
	w        io.Writer
	terminal int // file descriptor, or -1 if w is not a terminal
	every    time.Duration
	last     time.Time
	began    time.Time
	ran      uint64             // number of runs that this process has completed
	known    map[sweep.Job]bool // failures that were already printed or counted
	time     time.Duration      // time limit of the sweep, or 0 if it has none
}

// printedFailures is how many failures are printed while a sweep runs.
const printedFailures = 10

// NewProgress returns the progress of a command. The parameter "resumed" is the report of a sweep
// that is continued, or nil. Its failures are not printed again.
func NewProgress(w io.Writer, resumed *sweep.Report, limit time.Duration) *Progress {
	p := &Progress{time: limit, w: w, terminal: -1, every: 30 * time.Second, began: time.Now(), last: time.Now(), known: map[sweep.Job]bool{}}
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		p.terminal, p.every = int(f.Fd()), 200*time.Millisecond
	}
	if resumed != nil {
		for _, f := range resumed.Failures {
			p.known[f.Job] = true
		}
	}
	return p
}

// Sweep shows the progress of a sweep. It is called after each run.
func (p *Progress) Sweep(r *sweep.Report) {
	p.ran++
	if len(r.Failures) > len(p.known) {
		p.failures(r)
	}
	if time.Since(p.last) < p.every {
		return
	}
	p.last = time.Now()
	rate := float64(p.ran) / time.Since(p.began).Seconds()
	if p.time > 0 {
		left := max(p.time-time.Since(p.began), 0).Round(time.Second)
		p.show(fmt.Sprintf("%d  %.1f seeds/s  %.0fx real time  %v left  %d failed", r.Seeds, rate, r.VirtualPerReal, left, r.Failed))
		return
	}
	left := time.Duration(float64(r.Total()-r.Seeds) / rate * float64(time.Second)).Round(time.Second)
	p.show(fmt.Sprintf("%d/%d  %d%%  %.1f seeds/s  %.0fx real time  %v left  %d failed",
		r.Seeds, r.Total(), r.Seeds*100/r.Total(), rate, r.VirtualPerReal, left, r.Failed))
}

// shrinking shows that a sweep begins to shrink a run.
func (p *Progress) shrinking(of sweep.Signature, left time.Duration) {
	if time.Since(p.last) >= p.every {
		p.last = time.Now()
		p.show(fmt.Sprintf("shrinking for at most %v  %s", left.Round(time.Second), sweep.Clip(of.Message, shownMessage)))
	}
}

// failures prints the failures that are new since the last call.
func (p *Progress) failures(r *sweep.Report) {
	for _, f := range r.Failures {
		if p.known[f.Job] {
			continue
		}
		p.known[f.Job] = true
		if len(p.known) <= printedFailures {
			p.above(fmt.Sprintf("FAIL seed=%d scenario=%s oracle=%s", f.Seed, f.Scenario, f.Oracle))
		}
	}
}

// show replaces the progress line.
func (p *Progress) show(line string) {
	if p.terminal < 0 {
		fmt.Fprintln(p.w, line)
		return
	}
	if width, _, err := term.GetSize(p.terminal); err == nil && len(line) >= width && width > 1 {
		line = line[:width-1]
	}
	fmt.Fprintf(p.w, "\r\x1b[K%s", line)
}

// above prints a line that stays on the screen, above the progress line.
func (p *Progress) above(line string) {
	p.End()
	fmt.Fprintln(p.w, line)
}

// End clears the progress line.
func (p *Progress) End() {
	if p.terminal >= 0 {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}
