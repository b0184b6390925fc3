package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ErrPlanOutdated means that a copy is no longer as it was when the plan for its recovery was made.
var ErrPlanOutdated = errors.New("the partition has changed since its recovery was planned")

// rescue is an operator's request to recover a partition from the copy on this node.
type rescue struct {
	plan Recovery
	done func(error)
	// lacksFiles is true if the log does not open, because segments that no replica has are missing or cut off.
	lacksFiles bool
}

// RecoverPartition lets a partition that cannot elect a leader continue with the copy on this node, as PlanRecovery has
// planned it. The other nodes get new replicas, which become copies of this one. This counts as a takeover (see
// TakeOver), and is durable when done gets nil. If the process ends earlier, the next plan may list the partition
// again. An unreplicated partition whose log does not open continues with the records that are intact.
func (n *Node) RecoverPartition(plan Recovery, done func(error)) {
	p := n.partitionOf(plan.Group)
	if p == nil {
		done(ErrPlanOutdated)
		return
	}
	if u, ok := p.kind.(*unreplicated); ok {
		u.rescue(&plan.Copy, done)
		return
	}
	if p.rescue != nil || len(plan.Awaits) > 0 || !p.isAsPlanned(&plan.Copy) {
		done(ErrPlanOutdated)
		return
	}
	if p.isStray() {
		n.tasks.Go("holder", func(t *env.Task) {
			if err := p.becomeHolder(t); err != nil {
				done(err)
				return
			}
			n.RecoverPartition(plan, done)
		})
		return
	}
	p.rescue = &rescue{plan: plan, done: done, lacksFiles: p.phase == phaseRepairing}
	switch {
	case p.serves():
		// This is not p.task, because the removal of a replica must not wait for a long read.
		n.tasks.Go("verify", p.verifyForRescue)
	case p.phase == phaseAsking:
		p.replacement.request.wake()
	case p.phase == phaseRepairing:
		p.startRescue()
	default:
		p.replace()
	}
}

// isStray reports whether the metadata knows of no replica on this node, because a move has left this one behind.
func (p *partition) isStray() bool {
	return p.placed != nil && !slices.Contains(p.placed.Holders(), p.node.cfg.Node)
}

// becomeHolder tells the metadata of a stray replica, and must succeed before the partition continues with it.
// Otherwise the targets would never ask this node for a replica, and it could be removed with the only copy.
func (p *partition) becomeHolder(t *env.Task) error {
	n := p.node
	for end := n.env.Clock.Monotonic() + n.transferTimeout(); p.isStray(); t.Sleep(n.env.Clock, n.cfg.Tick) {
		if p.ended || !n.Ready() || n.env.Clock.Monotonic() >= end {
			return fmt.Errorf("%w: the controller has not accepted the copy that a move has left on node %d; "+
				"all nodes must be upgraded for that", ErrPlanOutdated, n.cfg.Node)
		}
		n.managed.submit(metadata.ReportHolder{Group: p.spec.Group, Node: n.cfg.Node})
	}
	return nil
}

// isAsPlanned reports whether the partition still has no leader, and the copy for which a recovery was planned.
func (p *partition) isAsPlanned(planned *Copy) bool {
	if !p.node.Ready() || (p.node.managed != nil && p.placed == nil) {
		return false
	}
	c, ok := p.leaderlessCopy()
	return ok && c.Node == planned.Node && c.Replica == planned.Replica && c.compareLog(planned) == 0
}

// endRescue answers the request, unless it has been answered.
func (p *partition) endRescue(err error) {
	if r := p.rescue; r != nil {
		p.rescue = nil
		r.done(err)
	}
}

// verifyForRescue is the first step of a recovery from a replica that serves. The other copies will be given up, so
// it gets from them what is damaged here. If none has it, the operator has to learn of that first.
func (p *partition) verifyForRescue(t *env.Task) {
	n := p.node
	r := p.replica
	request := p.rescue
	announced := p.damagedRanges()
	isNew := func(d DamagedRange) bool {
		return !slices.ContainsFunc(announced, func(a DamagedRange) bool { return a.Base == d.Base })
	}
	verified := p.verifyFiles(t)
	for p.replica == r && p.serves() && !p.ended && p.keeper != nil &&
		slices.ContainsFunc(p.keeper.Bad(), p.mayBeRepaired) {
		t.Sleep(n.env.Clock, n.cfg.Tick)
	}
	switch {
	case p.rescue != request: // the replica was replaced meanwhile, and the request has its answer
	case !verified || p.replica != r || !p.isAsPlanned(&request.plan.Copy):
		p.endRescue(ErrPlanOutdated)
	case slices.ContainsFunc(p.damagedRanges(), isNew):
		p.endRescue(fmt.Errorf("%w: some of its records are damaged, and no other copy has them", ErrPlanOutdated))
	default:
		p.startRescue()
	}
}

func (p *partition) startRescue() {
	p.task("recover", func(t *env.Task) {
		err := p.rescueUnfenced(t)
		p.endRescue(ErrPlanOutdated)
		if err != nil {
			p.node.fail(err)
		}
	})
}

// rescueUnfenced closes a replica that still has its journal, and recovers the partition from it. If it returns an
// error, the node must stop.
func (p *partition) rescueUnfenced(t *env.Task) error {
	n := p.node
	r := p.replica
	p.enter(phaseOpening, errChosen)
	r.Retire()
	t.Await(func(done func()) { n.journal.GroupDrained(p.spec.Group, done) })
	if r.Fenced() != nil {
		return nil // the task that replaces the replica has begun
	}
	p.close(t)
	return p.rescueClosed(t)
}

// mayBeRepaired reports whether some other replica has not said yet that it lacks a damaged file, too.
func (p *partition) mayBeRepaired(b wal.BadFile) bool {
	return !slices.ContainsFunc(p.repair.files, func(f damagedFile) bool { return f.base == b.Base && f.lost })
}

// rescueClosed carries out the request once the old replica and its state machine are closed. If it returns an error,
// the node must stop.
func (p *partition) rescueClosed(t *env.Task) error {
	n := p.node
	plan := &p.rescue.plan
	n.env.Tracer.Trace(env.Event{Kind: env.EventTakesOver, Group: p.spec.Group})
	sole := replica.Sole{Term: plan.Term, Index: plan.Index}
	if p.placed != nil {
		sole.Index = max(sole.Index, p.placed.Settled) // the metadata ignores reports of earlier entries
	}
	rec := n.journal.View(p.spec.Group).Reopen()
	rec.Blank = false // a node without a copy continues with an empty log
	p.buildReplica(rec.Replica)
	if log, ok := p.machine.(*wal.Log); ok && p.rescue.lacksFiles {
		log.GiveUpMissingBytes()
	}
	err := p.takeOver(t, rec, sole)
	p.endRescue(err)
	return p.afterTakeOver(t, err)
}

// rebuildLog is called after ReadAll, for a copy that replaces all others. If its log was begun again, because it did
// not open, the log gets the records of its old segments. The result is the term of the last record.
func (p *partition) rebuildLog(t *env.Task, found replica.Copy) (term uint64, err error) {
	log, ok := p.machine.(*wal.Log)
	if !ok || found.Damage == nil { // the entries of the journal continue the log as it is
		return 0, nil
	}
	err = log.Rebuild(t)
	return log.EpochAt(log.EndOffset()), err
}

// rescuesKept reports whether an operator waits for a recovery from the checkpoint of a replica that has lost its vote.
// It refuses the request if that checkpoint is older than planned, because a newer one could not be opened.
func (p *partition) rescuesKept() bool {
	if p.rescue == nil || p.rescue.plan.Copy.Replica != 0 {
		return false
	}
	if p.replacement.kept.Index < p.rescue.plan.Copy.Last {
		p.endRescue(ErrPlanOutdated)
	}
	return p.rescue != nil
}
