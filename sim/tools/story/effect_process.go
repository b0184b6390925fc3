package story

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// onProcess says what a process was doing when the fault began. Of several targets, it takes the one that was last active.
func (f span) onProcess(what string) effect {
	e, latest := effect{}, int64(-1)
	for _, node := range f.Nodes {
		beganNs, runs := f.s.processAt(node, f.AtNs)
		if !runs {
			continue
		}
		if where, activeNs := f.s.between(node, beganNs, f.AtNs); activeNs > latest {
			e, latest = effect{fmt.Sprintf("%s %s %s", f.s.name(node), what, where), interrupts}, activeNs
		}
	}
	return e
}

// keepsDown reports whether the targets of a kind of fault have no process while it lasts.
func keepsDown(kind string) bool {
	return slices.Contains([]string{
		schedule.Crash, schedule.PowerLoss, schedule.Stop, schedule.Upgrade, schedule.LostEntry, schedule.LostEnd, schedule.LostDisk, schedule.SwapDisks,
		schedule.NewAddress,
	}, kind)
}

// processAt returns when the process of a machine began, and whether there was one just before a time.
func (s *Story) processAt(node uint64, ns int64) (beganNs int64, runs bool) {
	runs = true
	for i := range s.Events[:s.IndexAt(ns-1)+1] {
		switch e := &s.Events[i]; {
		case e.Kind == FaultBegan && slices.Contains(e.Fault.Nodes, node) && keepsDown(e.Fault.Kind) && (e.Fault.EndNs == 0 || e.Fault.EndNs >= ns):
			return 0, false
		case e.Kind == FaultEnded && slices.Contains(e.Fault.Nodes, node) && keepsDown(e.Fault.Kind):
			beganNs, runs = e.AtNs, true
		case e.Node() != node:
		case e.Mark != nil && e.Mark.Kind == timeline.MarkStopped:
			beganNs, runs = e.AtNs, false
		case e.Mark != nil && e.Mark.Kind == timeline.MarkServes:
			runs = true
		case e.Kind == OfNode && e.Engine.Kind == checker.EventCrashed:
			beganNs = e.AtNs
		}
	}
	return beganNs, runs
}

// between describes the point that a process had reached at a time, by its disk, or else by its messages. It also returns
// when the process had done the last of that.
func (s *Story) between(node uint64, beganNs, ns int64) (where string, activeNs int64) {
	var done []*DiskOp
	for i := range s.DiskOps {
		if op := &s.DiskOps[i]; op.Node == node && op.AtNs <= ns && op.Error == "" && op.Kind != diskmodel.StepOpen {
			done = append(done, op)
		}
	}
	if len(done) > 0 && done[len(done)-1].AtNs > beganNs {
		last := done[len(done)-1]
		after := s.operation(last) + " at " + Moment(last.AtNs)
		if next := cameNext(done); next != nil {
			return fmt.Sprintf("between %s and %s, which came next the time before", after, s.operation(next)), last.AtNs
		}
		return "after " + after + ", before any further write or sync has ended", last.AtNs
	}
	var last *Message
	for i := range s.Messages {
		m, atNs := &s.Messages[i], s.Messages[i].SentNs
		if m.To == netmodel.Addr(node) {
			atNs = m.ArriveNs
		} else if m.From != netmodel.Addr(node) {
			continue
		}
		if atNs > beganNs && atNs < ns && atNs >= activeNs {
			last, activeNs = m, atNs
		}
	}
	switch {
	case last == nil:
		return "before it has written or sent anything", 0
	case last.From == netmodel.Addr(node):
		return "after it has sent " + s.message(last), activeNs
	}
	return "between the arrival of " + s.message(last) + " and any answer", activeNs
}

// cameNext returns what followed when the last two operations were last done in this order, or nil. Numbers in the names
// of files do not count.
func cameNext(done []*DiskOp) *DiskOp {
	alike := func(a, b *DiskOp) bool {
		return a.Kind == b.Kind && (a.File == b.File || number.ReplaceAllString(a.File, "#") == number.ReplaceAllString(b.File, "#"))
	}
	last := len(done) - 1
	for i := last - 1; i > 0; i-- {
		if alike(done[i], done[last]) && alike(done[i-1], done[last-1]) {
			return done[i+1]
		}
	}
	return nil
}
