package programs

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/expected"
	"github.com/lockstep-log/lockstep/internal/sim/explore"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// The numbers of the events that this package adds to the trace.
const (
	logged = 1 // a line in a program's log
	failed = 2 // a failure of the run
)

// difference says where a repeated run has left its recording, and why it may have. The run stands still at this event.
func (w *World) difference(d *explore.Divergence) string {
	var b strings.Builder
	fmt.Fprintf(&b, "the first difference is event %d.\nThe first time: %s\nThe second time: %s", d.Seq, w.event(d.Recorded), w.event(d.Replayed))
	line := ""
	for _, e := range []*sim.Event{d.Replayed, d.Recorded} {
		if e == nil || line != "" || w.said[actor(e)] == "" {
			continue
		}
		if line = w.said[actor(e)]; e != d.Replayed || e.Kind != sim.KindTrace || e.C != logged {
			fmt.Fprintf(&b, "\nBefore that, %s has logged: %s", w.names().Of(actor(e)), line)
		} else {
			fmt.Fprintf(&b, ": %s", line)
		}
	}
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

// actor returns the machine on which an event has happened.
func actor(e *sim.Event) netmodel.Addr {
	if e.Kind == sim.KindTrace {
		return netmodel.Addr(e.A >> 8)
	}
	return netmodel.Addr(e.A)
}

// event describes an event of the trace with the names of the machines.
func (w *World) event(e *sim.Event) string {
	if e == nil {
		return "the run has ended"
	}
	at, names := time.Duration(e.At), w.names()
	switch {
	case e.Kind == sim.KindTrace && e.C == failed:
		return fmt.Sprintf("at %v, the run fails", at)
	case e.Kind == sim.KindTrace && e.C == logged:
		return fmt.Sprintf("at %v, %s logs a line of %d bytes (digest %016x)", at, names.Of(actor(e)), e.Bytes, e.Sum)
	case e.Kind == sim.KindTrace && e.C == expected.Traced:
		return fmt.Sprintf("at %v, %s makes an assertion or records an operation (digest %016x)", at, names.Of(actor(e)), e.Sum)
	case e.Kind == sim.KindMessage:
		return fmt.Sprintf("at %v, %s sends %d bytes (digest %016x) to %s", at, names.Of(actor(e)), e.Bytes, e.Sum, names.Of(netmodel.Addr(e.B)))
	case e.Kind == sim.KindDisk:
		_, what, _ := strings.Cut(explore.Describe(*e), ": ")
		return fmt.Sprintf("at %v, on the disk of %s: %s", at, names.Of(actor(e)), what)
	default:
		return explore.Describe(*e)
	}
}
