package sweep

import (
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Describe returns a recorded event in words.
func Describe(e sim.Event) string {
	return fmt.Sprintf("#%d at %v  %s", e.Seq, span(e.At), describeWhat(e))
}

// describeWhat describes the events of the network and disk models, and those that
// sim/cluster records.
func describeWhat(e sim.Event) string {
	switch e.Kind {
	case sim.KindMessage:
		return netmodel.Describe(e)
	case sim.KindDisk:
		return diskmodel.Describe(e)
	case sim.KindTrace:
		if checker.EventKind(e.A) == checker.EventNone { // see world.World.Record
			return fmt.Sprintf("machine %d %s", e.A>>8, ofProgram(e))
		}
		return fmt.Sprintf("node %d: %v, group %d, term %d (digest %016x)", e.A>>8, checker.EventKind(e.A), e.B, e.C, e.Sum)
	case sim.KindClient:
		return fmt.Sprintf("client %d: operation %d ended, offset %d, code %d, attempt %d at node %d (digest %016x)",
			e.A>>32, e.A&0xffffffff, int64(e.B), int16(e.C>>32), e.C>>16&0xffff, e.C&0xffff, e.Sum)
	default:
		return fmt.Sprintf("%v: %d, %d, %d, %d bytes (digest %016x)", e.Kind, e.A, e.B, e.C, e.Bytes, e.Sum)
	}
}

// ofProgram says what a program has added to the trace.
func ofProgram(e sim.Event) string {
	switch e.C {
	case timeline.TraceLogged:
		return fmt.Sprintf("logs a line of %d bytes (digest %016x)", e.Bytes, e.Sum)
	case timeline.TraceFailed:
		return "fails the run"
	case timeline.TraceRan:
		return "has computed"
	default:
		return fmt.Sprintf("makes an assertion or records an operation (digest %016x)", e.Sum)
	}
}
