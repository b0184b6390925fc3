package steps

import (
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// moment is when a fault can begin at a step. An operation of a disk has two.
type moment int

const (
	atMessage moment = iota
	atConnect
	atClose
	beforeOperation
	afterOperation // the process does not have the result yet
	moments
)

// occurrence is a moment of a step that passes.
type occurrence struct {
	step     *step
	moment   moment
	atNs     int64         // as Fault.AtNs counts
	from, to netmodel.Addr // to is 0 for a disk
	process  int           // that has made the step, or 0
	byChild  bool          // the fault kill-child can strike that process

	operation diskmodel.StepKind
	file      string
	exposes   bool // it has renamed a file whose bytes are not synced

	end             *netmodel.Conn // of the sender
	position, bytes int64
	framed          bool  // the protocol is known, so the receiver can tell where the message ends
	headBytes       int64 // of the headers, if the message is one of HTTP/1
	message         *timeline.Message
}

// ofOperations has the kinds of faults that change how an operation of a disk goes, and so must begin before it.
var ofOperations = []string{
	schedule.FailSync, schedule.SyncErrors, schedule.FullDisk, schedule.Shortage,
	schedule.StallDisk, schedule.SlowDisk, schedule.ThrottleDisk, schedule.LostWrite, schedule.MisdirectedWrite,
}

func (o *occurrence) syncs() bool {
	return o.operation == diskmodel.StepSync || o.operation == diskmodel.StepSyncDir
}

// target returns the server on which a fault would begin here, or 0 if it cannot.
func (o *occurrence) target(f *schedule.Fault) netmodel.Addr {
	if o.step.OnDisk() {
		early := slices.Contains(ofOperations, f.Kind) || (f.Kind == schedule.PowerLoss && o.syncs())
		if f.OnConnection() || f.Side != "" || early != (o.moment == beforeOperation) {
			return 0
		}
	}
	named := func(a netmodel.Addr) bool {
		return a != 0 && a < netmodel.ClientBase && (len(f.Nodes) == 0 || slices.Contains(f.Nodes, uint64(a)))
	}
	switch {
	case f.Side != schedule.SideReceiver && named(o.from) && (f.Kind != schedule.KillChild || o.byChild):
		return o.from
	case f.Side != schedule.SideSender && named(o.to) && f.Kind != schedule.KillChild:
		return o.to
	}
	return 0
}

// suits reports whether a run may choose this occurrence for a fault. It leaves out those where the fault would do
// nothing, or the same as at the next step.
func (o *occurrence) suits(f *schedule.Fault) bool {
	creates := o.operation == diskmodel.StepOpen || o.operation == diskmodel.StepMkdir
	grows := o.operation == diskmodel.StepWrite || o.operation == diskmodel.StepTruncate
	switch {
	case o.end != nil && o.end.Obstructed():
		return false
	case o.moment == atClose:
		return f.Kind == schedule.Clog
	case f.OnConnection() && f.DelayNs > 0:
		return o.step.Answer
	case f.Kind == schedule.FailSync, f.Kind == schedule.SyncErrors:
		return o.syncs()
	case f.Kind == schedule.Shortage && (f.Of == schedule.OfDescriptors || f.Of == schedule.OfInodes):
		return creates
	case f.Kind == schedule.Shortage:
		return grows
	case f.Kind == schedule.FullDisk:
		return creates || grows
	}
	return o.step.OnDisk() || !slices.Contains(ofOperations, f.Kind)
}
