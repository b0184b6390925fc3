package engine

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ErrNotStopped means that this node has no replica of a group in the state StateDiffers.
var ErrNotStopped = errors.New("the node has no replica that has stopped because the replicas differ")

// errChosen is the reason with which the journal fences the old id of a chosen replica. The choice is
// made when this fence is durable. A start looks for the text, so it must not change.
var errChosen = errors.New("engine: an operator has chosen this replica")

// Difference is a group whose replicas have different content.
type Difference struct {
	Group     env.GroupID
	Topic     string // empty for the metadata group
	Partition int32
	Text      string
	Stopped   bool // the replica on this node is in the state StateDiffers
}

// Differences returns the groups of this node whose replicas are known to differ.
func (n *Node) Differences() (all []Difference) {
	for _, p := range n.replicated {
		if p.replica == nil {
			continue
		}
		if text := p.replica.Difference(); text != "" {
			all = append(all, Difference{p.spec.Group, p.spec.Topic, p.spec.Partition, text, p.replica.Stopped()})
		}
	}
	return all
}

// digestTime returns how long the last digests of all replicas on this node took together.
func (n *Node) digestTime() (sum time.Duration) {
	for _, p := range n.replicated {
		if p.replica != nil {
			sum += p.replica.DigestTime()
		}
	}
	return sum
}

// differs is called when the replica has stopped because of a difference. Retention, compaction,
// scrubs and repairs pass over a partition that does not serve, so its files stay as they are.
func (p *partition) differs() {
	p.enter(phaseDiffers, fmt.Errorf("%w: %s", replica.ErrDiffers, p.replica.Difference()))
	p.failFetches(NotLeaderOrFollower)
	p.node.ship.Cancel(p.spec.Group)
	p.node.needTicks(p)
	p.tickDifference()
}

func (p *partition) tickDifference() {
	if p.phase == phaseDiffers && !p.choosing && p.node.Ready() {
		p.replica.TickStopped(p.others)
	}
}

// StoppedLog returns the log of a replica in the state StateDiffers, or nil. The caller may read it,
// to find out which replica has the right records.
func (n *Node) StoppedLog(g env.GroupID) *wal.Log {
	p := n.byGroup[g]
	if p == nil || p.phase != phaseDiffers || p.ended || !n.Ready() {
		return nil
	}
	log, _ := p.machine.(*wal.Log)
	return log
}

// ChooseReplica lets a group whose replicas differ continue with the replica on this node, which must
// be in the state StateDiffers. The other replicas lose what this one lacks, and become copies of it.
// The choice is durable when done gets nil, and counts as a takeover (see TakeOver).
//
// It must be called on only one node of the group. Otherwise each chosen replica continues alone.
func (n *Node) ChooseReplica(g env.GroupID, done func(error)) {
	p := n.byGroup[g]
	if p == nil || p.phase != phaseDiffers || p.ended || p.choosing || !n.Ready() {
		done(ErrNotStopped)
		return
	}
	p.choosing = true
	p.task("choose", func(t *env.Task) {
		err := p.becomeHolder(t)
		if err == nil {
			err = p.replica.PrepareChoice(t)
		}
		p.choosing = false
		if err == nil && (p.phase != phaseDiffers || p.ended || !n.Ready()) {
			err = ErrNotStopped
		}
		if err != nil {
			done(err)
			return
		}
		p.enter(phaseOpening, errChosen)
		p.replica.Kill()
		n.journal.Fence(g, errChosen)
		err = p.reopen(t)
		done(err)
		if err != nil {
			n.fail(err)
		}
	})
}

// wasChosen reports whether an operator has chosen the replica, and it has not taken over yet.
func wasChosen(rec journal.Recovered) bool {
	return rec.Fenced != nil && strings.Contains(rec.Fenced.Error(), errChosen.Error())
}

// takeOverAsChosen makes a chosen replica the only voter of its group, and opens it under its new id.
// If the process ends earlier, the next one calls it again. If it returns an error, the node must stop.
func (p *partition) takeOverAsChosen(t *env.Task, rec journal.Recovered) error {
	return p.afterTakeOver(t, p.takeOver(t, rec, replica.Sole{}))
}

// takeOver makes a replica that was built, but not opened, the only voter of its group. It keeps all entries of a
// journal that has not fenced the replica.
func (p *partition) takeOver(t *env.Task, rec journal.Recovered, sole replica.Sole) error {
	sole.Node = p.node.cfg.Node
	sole.Reason = errChosen
	if p.node.managed == nil {
		sole.Learners = p.others()
	}
	p.recovering = true
	defer func() { p.recovering = false }()
	found, err := p.replica.ReadAll(t, rec, false, func([]byte) {})
	if err == nil && rec.Fenced == nil {
		err = found.Damage
	}
	if err == nil {
		var term uint64
		term, err = p.rebuildLog(t, found)
		sole.Term = max(sole.Term, term)
	}
	if err == nil {
		err = p.replica.ReadRest(t)
	}
	if err == nil {
		_, err = p.replica.TakeOver(t, sole)
	}
	return err
}

// afterTakeOver opens the replica under its new id, or handles the error of takeOver. If it returns an error, the
// node must stop.
func (p *partition) afterTakeOver(t *env.Task, err error) error {
	_, repairable := errors.AsType[*wal.DamageError](err)
	switch {
	case err == nil, repairable && p.node.journal.Group(p.spec.Group).Fenced == nil:
		return p.reopen(t) // a log that does not open keeps its files, and waits for their repair
	case errors.Is(err, env.ErrNoSpace):
		p.why = err
		p.openLater()
	case errors.Is(err, wal.ErrStopped), errors.Is(err, journal.ErrClosed): // the node stops
	case errors.Is(err, env.ErrIO) && !replaceable(err):
		return fmt.Errorf("engine: continue group %d with the chosen replica: %w", p.spec.Group, err)
	default: // the other replicas are as they were, so the operator can choose one of them
		p.replica.Fence(err)
	}
	return nil
}
