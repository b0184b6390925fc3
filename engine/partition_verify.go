package engine

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// This file is the part of a replica that stays in a move: it verifies its copy when the leader asks for that
// (partition_verify_move.go). Damage that it finds is repaired as usual, from the replicas that are still there.

// verification is what a replica does for one question of a leader. The leader repeats the question until the move
// goes on, and always gets the present state of the copy.
type verification struct {
	leader   env.NodeID
	question wire.Verify
	opens    uint64 // partition.opens of the replica whose copy is read
	askedAt  time.Duration
	read     bool // all files were read
}

// verifying is what the verifications of a node share.
type verifying struct {
	logs    env.Lock // one log is read at a time
	journal env.Lock
	// leaderless is for replicas without a leader (verifyFiles), which must not wait for the paced reads of a move.
	leaderless env.Lock
	// begun and ended count the passes through the journal, so that one pass serves all that waited for it.
	begun, ended uint64
}

// verifyRate is how many bytes a verification reads each second, unless the node may also receive files faster.
const verifyRate = 64 << 20

// askedToVerify handles a leader's question.
func (p *partition) askedToVerify(from env.NodeID, o *wire.Verify) {
	n := p.node
	if !p.serves() || o.To != p.replica.Self() || o.Term < p.replica.Term() {
		return
	}
	if v := p.verification; v != nil && v.answers(o) && v.opens == p.opens {
		v.leader = from
		v.question = *o
		v.askedAt = n.env.Clock.Monotonic()
		p.tellVerified(v)
		return
	}
	v := &verification{leader: from, question: *o, opens: p.opens, askedAt: n.env.Clock.Monotonic()}
	p.verification = v
	n.tasks.Go("verify", func(t *env.Task) { // not p.task, because the removal of a replica must not wait for it
		err := p.verify(t, v)
		switch {
		case err == nil && p.verifies(v):
			v.read = true
			p.tellVerified(v)
		case err != nil && !interruptsVerification(err):
			n.fail(err)
		case p.verification == v:
			p.verification = nil // the next question begins again
		}
	})
}

// answers reports whether v serves for a question. A new one joins a pass that is under way. Otherwise a move would
// never end if its leader changed more often than a pass takes.
func (v *verification) answers(o *wire.Verify) bool {
	return v.question.ID == o.ID || (!v.read && v.question.Journal == o.Journal)
}

// interruptsVerification reports whether an error only means that the files must be read again.
func interruptsVerification(err error) bool {
	return slices.ContainsFunc([]error{wal.ErrStopped, journal.ErrClosed, env.ErrNoSpace, machine.ErrCheckpointLost},
		func(reason error) bool { return errors.Is(err, reason) })
}

// verifies reports whether a leader still waits for v, and the replica is still the same.
func (p *partition) verifies(v *verification) bool {
	recent := p.node.env.Clock.Monotonic()-v.askedAt <= verifiedFor
	return p.verification == v && recent && v.opens == p.opens && !p.ended && p.serves() && p.node.Ready()
}

// verify reads from the disk everything that the replica would need after a crash. It ends early, and without an error,
// if nobody waits for v any more.
func (p *partition) verify(t *env.Task, v *verification) error {
	n := p.node
	for p.verifies(v) && (p.replica.AppliedIndex() < v.question.Index || p.replica.Busy()) {
		t.Sleep(n.env.Clock, n.cfg.Tick)
	}
	if !p.verifies(v) {
		return nil
	}
	// The checkpoint puts the newest entries into the files that are read next. A move must also work on a full disk,
	// so it goes on without one. Any other failure ends the replica or the node.
	_ = t.AwaitError(p.replica.Checkpoint)
	if v.question.Journal {
		if err := n.verifyJournal(t); err != nil {
			return err
		}
	}
	if p.log != nil { // the cluster's own state must not wait for a large log
		n.verifying.logs.Acquire(t)
		defer n.verifying.logs.Release()
	}
	if !p.verifies(v) || p.keeper == nil {
		return nil
	}
	return p.readFiles(t, n.paceVerification)
}

// readFiles reads and checks all files of the state machine, which must be a Keeper. Afterwards, Keeper.Bad lists the
// damaged ones.
func (p *partition) readFiles(t *env.Task, pace func(t *env.Task, bytes int64)) error {
	k := p.keeper
	p.scrubs++
	defer func() { p.scrubs-- }()
	if log, ok := k.(*wal.Log); ok {
		log.DropCache(t)
	}
	return k.Scrub(t, func(t *env.Task, bytes int64) {
		p.scrubs--
		pace(t, bytes)
		p.scrubs++
	})
}

// verifyJournal returns after a pass through the journal that has begun after the call.
func (n *Node) verifyJournal(t *env.Task) error {
	v := &n.verifying
	needed := v.begun + 1
	v.journal.Acquire(t)
	defer v.journal.Release()
	if v.ended >= needed {
		return nil
	}
	v.begun++
	err := n.journal.Scrub(t, n.paceVerification, func(journal.Damage) {})
	if err == nil {
		v.ended = v.begun
	}
	return err
}

func (n *Node) paceVerification(t *env.Task, bytes int64) {
	t.Sleep(n.env.Clock, time.Duration(bytes)*time.Second/time.Duration(max(verifyRate, n.cfg.Ship.ReceiveBytes)))
}

// tellVerified answers the leader with the present state of the copy.
func (p *partition) tellVerified(v *verification) {
	q := &v.question
	o := &wire.Verified{From: q.To, To: q.From, ID: q.ID}
	log, _ := p.machine.(*wal.Log)
	damaged := p.damagedRanges()
	switch {
	case !v.read:
		o.Code = wire.Busy
	case slices.ContainsFunc(damaged, func(r DamagedRange) bool { return !r.Everywhere }),
		q.Journal && p.node.journal.HasDamage():
		o.Code = wire.Damaged
	case len(damaged) > 0:
		o.Code = wire.Gone
		o.LostBase = damaged[0].Base
		o.LostEnd = damaged[len(damaged)-1].End
	case log != nil && log.Compacting(): // the old segments were not read, and the new ones do not exist yet
		o.Code = wire.Busy
	}
	if v.leader == p.node.cfg.Node {
		p.heardVerified(o)
	} else {
		p.node.Send(v.leader, wire.Message{Group: p.spec.Group, Control: o})
	}
}
