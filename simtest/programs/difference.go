package programs

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// The numbers of the events that this package adds to the trace.
const (
	logged = timeline.TraceLogged
	failed = timeline.TraceFailed
)

// difference says where a repeated run has left its recording, and why it may have. The run stands still at this event.
func (w *World) difference(d *sweep.Divergence) string {
	var b strings.Builder
	text, line := sweep.DifferenceOfPrograms(d, w.rules.Names(), w.said)
	b.WriteString(text)
	for _, use := range w.real.used {
		fmt.Fprintf(&b, "\nA likely cause: %s.", use)
	}
	switch {
	case address.MatchString(line):
		b.WriteString("\nA likely cause: the line has an address in memory, which differs between processes.")
	case len(w.real.used) == 0:
		b.WriteString("\nNo program has used anything real. The usual causes are then the real time, read in init or while the world is prepared; " +
			"what else the test takes from outside before a run, such as the name of a temporary folder; and addresses in memory that are printed or sorted.")
	}
	return b.String()
}

var address = regexp.MustCompile(`\b0x[0-9a-f]{8,}\b`)
