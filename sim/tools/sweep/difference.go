package sweep

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// DifferenceOfPrograms describes a divergence with the names of the machines. The text quotes `line`, the last line in
// the log of the machine that differs, unless that is empty. The last lines come from `said` or, if that is nil, from
// the events of the replay.
func DifferenceOfPrograms(d *Divergence, names timeline.Names, said map[netmodel.Addr]string) (text, line string) {
	if said == nil {
		said = d.said
	}
	text = fmt.Sprintf("the first difference is event %d.\nThe first time: %s\nThe second time: %s",
		d.Seq, eventOfPrograms(d.Recorded, names), eventOfPrograms(d.Replayed, names))
	for _, e := range []*sim.Event{d.Replayed, d.Recorded} {
		if e == nil || said[actor(e)] == "" {
			continue
		}
		line = timeline.Plain(said[actor(e)])
		if e == d.Replayed && e.Kind == sim.KindTrace && e.C == timeline.TraceLogged {
			return text + ": " + line, line
		}
		return fmt.Sprintf("%s\nBefore that, %s has logged: %s", text, names.Of(actor(e)), line), line
	}
	return text, ""
}

// actor returns the machine on which an event has happened.
func actor(e *sim.Event) netmodel.Addr {
	if e.Kind == sim.KindTrace {
		return netmodel.Addr(e.A >> 8)
	}
	return netmodel.Addr(e.A)
}

func eventOfPrograms(e *sim.Event, names timeline.Names) string {
	if e == nil {
		return "the run has ended"
	}
	at, name := time.Duration(e.At), names.Of(actor(e))
	switch {
	case e.Kind == sim.KindTrace && e.C == timeline.TraceFailed:
		return fmt.Sprintf("at %v, the run fails", at)
	case e.Kind == sim.KindTrace && e.C == timeline.TraceLogged:
		return fmt.Sprintf("at %v, %s logs a line of %d bytes (digest %016x)", at, name, e.Bytes, e.Sum)
	case e.Kind == sim.KindTrace && e.C == timeline.TraceRan && e.B == 0:
		return fmt.Sprintf("at %v, %s has computed, and has no timer", at, name)
	case e.Kind == sim.KindTrace && e.C == timeline.TraceRan:
		return fmt.Sprintf("at %v, %s has computed, and goes on when its monotonic clock shows %v", at, name, time.Duration(e.B))
	case e.Kind == sim.KindTrace && e.C == expected.Traced:
		return fmt.Sprintf("at %v, %s makes an assertion or records an operation (digest %016x)", at, name, e.Sum)
	case e.Kind == sim.KindMessage:
		return fmt.Sprintf("at %v, %s sends %d bytes (digest %016x) to %s", at, name, e.Bytes, e.Sum, names.Of(netmodel.Addr(e.B)))
	case e.Kind == sim.KindDisk:
		_, what, _ := strings.Cut(Describe(*e), ": ")
		return fmt.Sprintf("at %v, on the disk of %s: %s", at, name, what)
	default:
		return Describe(*e)
	}
}
