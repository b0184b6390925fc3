package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/panics"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// replaceable reports whether a replica that was fenced with this error should be replaced by one
// with a new id. This is so if the replica may have lost votes or acknowledged entries, if its
// group has removed it, or if this disk has no replica of the group yet. The result is false after
// a panic, because the new replica would be fenced as well. It is also false after
// replica.ErrContradiction, because the old replica may have the last copy of acknowledged entries.
func replaceable(err error) bool {
	for _, reason := range []error{
		journal.ErrDamaged, journal.ErrBlank, wal.ErrDamaged, wal.ErrNotFormatted, wal.ErrUnread,
		replica.ErrDamaged, replica.ErrMeta, replica.ErrRemoved,
	} {
		if errors.Is(err, reason) {
			return true
		}
	}
	return false
}

// lostForGood reports whether the replica is fenced, and will be replaced or removed without being opened again.
func (p *partition) lostForGood() bool {
	return p.phase == phaseFenced && !p.ended && replaceable(p.why) && !errors.Is(p.why, wal.ErrUnread)
}

// unreadWait is how long a node waits if it cannot read the data of a replica. The disk may recover
// in this time. After the wait, the node opens the replica again, or replaces it.
const unreadWait = 5 * time.Second

// Fenced implements replica.Host.
func (n *Node) Fenced(r *replica.Replica, err error) {
	p := n.byGroup[r.Group()]
	if p == nil || p.replica != r {
		return
	}
	p.enter(phaseFenced, err)
	p.replacement.fencedAt = n.env.Clock.Monotonic()
	if n.managed != nil {
		// Make the node check whether the group has removed this replica. If so, the node deletes it.
		n.managed.changed = true
	}
	p.failFetches(readCodeOf(r.CheckLeader()))
	p.endQuestions()
	if n.ship != nil {
		n.ship.Cancel(p.spec.Group)
	}
	p.replace()
}

// replacement is the state of a fenced replica while it comes back under a fresh id.
type replacement struct {
	running  bool       // a task replaces the replica
	reopened bool       // the replica was opened again after a failed read
	request  *idRequest // the request for a fresh id; nil if none is pending

	fencedAt time.Duration
	kept     keptState // what the replica has while it asks
}

// keptState is the checkpoint with which a new replica begins, and the offsets of its records. They are -1 if it is
// no log.
type keptState struct {
	machine.Checkpoint
	start, end int64
	leftovers  bool // the log is empty, but a recovery can rebuild it from old segments
}

// idRequest is a request for a fresh replica id. An answer is accepted only if it has the same
// nonce.
type idRequest struct {
	nonce uint64
	old   env.ReplicaID // id of the last replica on this node; 0 if the journal has lost it
	grant env.ReplicaID // the fresh id; 0 until the group has granted one
	wake  func()

	term    uint64 // of the newest leader that has sent a message; see askNewLeader
	repeats int
}

// replace starts a task that replaces a fenced replica by one with a fresh id, if a fresh id can
// help (see replaceable). Of all steps, only the fence and the new id are written to the journal.
// If the process ends before the new id is written, the next process begins again with the first
// step.
func (p *partition) replace() {
	if p.replacement.running || p.recovering || p.phase != phaseFenced || !p.node.Ready() || !replaceable(p.why) {
		return
	}
	if !p.wanted() && p.rescue == nil {
		return
	}
	p.replacement.running = true
	p.task("replace", func(t *env.Task) {
		err := p.rejoin(t)
		p.replacement.running = false
		p.endRescue(ErrPlanOutdated)
		if err != nil {
			p.node.fail(err)
			return
		}
		p.startRepair()
		// The new replica may have been fenced as well.
		p.replace()
	})
}

// rejoin replaces a fenced replica by a learner with a fresh id. If it returns an error, the node
// must stop.
func (p *partition) rejoin(t *env.Task) error {
	n, g := p.node, p.spec.Group
	switch {
	case n.journal.Group(g).Reason == journal.FencedUnread:
		// The task may have begun long after the fence, because it needs the metadata, which may have been fenced, too.
		t.Sleep(n.env.Clock, max(p.replacement.fencedAt+unreadWait-n.env.Clock.Monotonic(), 0))
	case errors.Is(p.why, wal.ErrUnread) && !p.replacement.reopened:
		p.replacement.reopened = true
		t.Sleep(n.env.Clock, unreadWait)
		return p.reopen(t)
	}
	if p.ended {
		return nil
	}
	// From here on, neither this process nor a later one sends a message under the old replica id.
	n.journal.Fence(g, p.why)
	t.Await(func(done func()) { n.journal.Drained(g, done) })
	p.close(t)
	c, err := p.prepare(t)
	if err != nil || c == nil {
		return err
	}
	p.enter(phaseAsking, p.why)
	if n.managed != nil {
		// The old replica will never send a message again. So from now on the node may remove the
		// partition, if the metadata does not assign it to this node any more. Make the node check
		// that.
		n.managed.changed = true
	}
	old := n.journal.Group(g).Replica
	id := p.ask(t, old)
	if p.ended {
		return nil
	}
	p.enter(phaseAdopting, p.why)
	if id == 0 {
		return p.rescueClosed(t)
	}
	t.Await(func(done func()) {
		if err = n.journal.Adopt(g, id, c.ID, c.Index, c.Term, done); err != nil {
			done()
		}
	})
	if err != nil {
		return fmt.Errorf("engine: group %d as replica %d: %w", g, id, err)
	}
	adopted := env.Event{Kind: env.EventReplica, Group: g, Replica: id, Index: c.Index}
	adopted.SetReplaced(old)
	n.env.Tracer.Trace(adopted)
	return p.open(t, n.journal.Group(g))
}

// prepare returns the durable checkpoint with which the new replica begins. Any undamaged
// checkpoint will do, because it has only committed state. If there is none, the state machine
// begins empty. prepare returns nil if the state machine cannot be opened, or if the partition
// leaves this node.
func (p *partition) prepare(t *env.Task) (*machine.Checkpoint, error) {
	for !p.ended {
		p.buildMachine(0)
		if log, ok := p.machine.(*wal.Log); ok && p.vacant() {
			// The log of a removed replica returns in a move, which may soon delete all other copies.
			log.VerifyAtOpen()
		}
		c, err := env.AwaitResult(t, p.machine.Open)
		panics.Trace(p.node.env.Tracer, err)
		if err != nil && !p.node.Ready() {
			return nil, nil //nolint:nilnil,nilerr // the node stops and has closed the log, whose files may be good
		}
		if err != nil && p.keeper != nil {
			err = p.repairOrReformat(t, err)
		} else if err == nil {
			p.replacement.kept = p.keptOf(c)
			p.closeMachine()
			return &c, nil
		}
		p.closeMachine()
		switch {
		case err == nil:
		case errors.Is(err, env.ErrNoSpace):
			t.Sleep(p.node.env.Clock, p.node.diskRetry())
		case errors.Is(err, ship.ErrDisk), errors.Is(err, env.ErrIO) && !errors.Is(err, wal.ErrUnread), errors.Is(err, wal.ErrForeign):
			return nil, fmt.Errorf("engine: prepare group %d: %w", p.spec.Group, err)
		// The partition stays fenced, and Node.Metadata returns the reason.
		default:
			p.enter(phaseAbandoned, errors.Join(p.why, err))
			return nil, nil //nolint:nilnil // no checkpoint, and no reason to stop the node
		}
	}
	return nil, nil //nolint:nilnil // the partition leaves this node
}

// keptOf describes the state machine, which has just opened the checkpoint c.
func (p *partition) keptOf(c machine.Checkpoint) keptState {
	kept := keptState{Checkpoint: c, start: -1, end: -1}
	if p.log != nil {
		kept.start = p.log.StartOffset()
		kept.end = p.log.EndOffset()
	}
	if log, ok := p.machine.(*wal.Log); ok {
		kept.leftovers = c.Index == 0 && log.Leftovers() > 0
	}
	return kept
}

// repairOrReformat handles the error of a log that did not open. It fetches damaged files from
// other replicas. If the checkpoint is lost, or no other replica has the files, it makes a new
// empty log.
func (p *partition) repairOrReformat(t *env.Task, err error) error {
	if damaged, repairable := errors.AsType[*wal.DamageError](err); repairable {
		if lost, err := p.repairOnce(t, damaged.Bad); err != nil || !lost {
			return err
		}
	} else if !replaceable(err) {
		return err
	} else {
		p.lostCheckpoint(err)
	}
	above := p.node.journal.Group(p.spec.Group).CheckpointID
	return p.keeper.Reformat(t, replica.GenesisMeta(members(p.spec)), above)
}

// repairOnce tries once to repair each damaged file. The result `lost` is true if there is a file
// of which no other replica has an undamaged copy.
func (p *partition) repairOnce(t *env.Task, bad []wal.BadFile) (lost bool, err error) {
	for _, b := range bad {
		p.traceDamage(b)
		switch err := p.repairFile(t, p.keeper, b); {
		case errors.Is(err, ship.ErrSources):
			return true, nil
		case errors.Is(err, ship.ErrDisk), errors.Is(err, env.ErrNoSpace):
			return false, err
		// The file stays damaged for now. The log will find the damage again when it is next
		// opened.
		case err != nil:
			t.Sleep(p.node.env.Clock, p.node.cfg.LostEvery)
		}
	}
	return false, nil
}

func (p *partition) closeMachine() {
	p.machine.Close()
	p.keeper, p.repair.files = nil, nil
}

// ask reports to the other nodes of the group that this node has lost its replica, and repeats the
// report until the leader grants a fresh id. It returns 0 if the partition ends or an operator recovers it before that.
func (p *partition) ask(t *env.Task, old env.ReplicaID) env.ReplicaID {
	n := p.node
	a := &idRequest{nonce: n.env.Entropy.Uint64() | 1, old: max(old, n.leftAs[p.spec.Group])}
	p.replacement.request = a
	defer func() { p.replacement.request = nil }()
	for a.grant == 0 && !p.ended && !p.rescuesKept() {
		p.reportLost(a)
		t.Await(func(done func()) {
			timer := n.env.Clock.AfterFunc(p.lossReportEvery(), done)
			a.wake = func() {
				if timer.Stop() {
					done()
				}
			}
		})
	}
	return a.grant
}

func (p *partition) reportLost(a *idRequest) {
	n := p.node
	for _, node := range p.others() {
		reported := env.Event{Kind: env.EventLostReported, Group: p.spec.Group, Replica: n.journal.Group(p.spec.Group).Replica}
		reported.SetAskedNode(node)
		n.env.Tracer.Trace(reported)
		n.Send(node, wire.Message{Group: p.spec.Group, Control: &wire.Lost{
			Replica: a.old, Nonce: a.nonce, Disk: n.journal.Disk(), Incarnation: n.journal.Incarnation(),
		}})
	}
}

// granted handles a leader's answer to the request for a fresh id. It ignores the answer unless
// three conditions hold: the answer has the nonce of the pending request, it is meant for the
// present process of this node, and the fresh id is higher than the old one.
func (p *partition) granted(o *wire.Grant) {
	a, n := p.replacement.request, p.node
	if a == nil || a.grant != 0 || o.Nonce != a.nonce || o.Disk != n.journal.Disk() ||
		o.Incarnation != n.journal.Incarnation() || o.New <= a.old {
		return
	}
	a.grant = o.New
	a.wake()
}

// lost handles another node's report that it has lost its replica. The leader adds a fresh id for
// that node to the group. The node repeats its report until it has got the fresh id.
func (p *partition) lost(from env.NodeID, o *wire.Lost) {
	report := replica.Lost{
		Group: p.spec.Group, Node: from, Replica: o.Replica,
		Disk: o.Disk, Incarnation: o.Incarnation, Nonce: o.Nonce,
	}
	grant, ok := p.replica.Lost(report)
	p.outliveReported(report)
	if m := p.node.managed; m != nil && p == m.metadata && !ok && !p.replica.Leading() {
		m.sendVoters(from)
	}
	if ok {
		p.node.Send(from, grant.Message())
	}
}

// askNewLeader is called for each message of raft. A request for a fresh id is repeated as soon as a new leader is ready to
// answer it, which it shows by sending entries or heartbeats.
func (p *partition) askNewLeader(m *raftpb.Message) {
	a := p.replacement.request
	if a == nil || a.grant != 0 || (m.GetType() != raftpb.MsgHeartbeat && m.GetType() != raftpb.MsgApp) {
		return
	}
	if m.GetTerm() > a.term {
		a.term = m.GetTerm()
		a.repeats = leaderRepeats
	}
	if a.repeats > 0 {
		a.repeats--
		p.reportLost(a)
	}
}

// leaderRepeats is how many messages of a new leader are answered by a request for a fresh id. The leader ignores such requests
// until it has committed an entry.
const leaderRepeats = 4

// peerReturned is called when a connection to a node has opened. A request for a fresh id and a repair that has found no good
// copy may have waited for that node.
func (p *partition) peerReturned(node env.NodeID) {
	a := p.replacement.request
	if (a == nil && len(p.repair.files) == 0) || !slices.Contains(p.others(), node) {
		return
	}
	if a != nil && a.grant == 0 {
		p.reportLost(a)
	}
	p.repair.wakeUp()
}

// lossReportEvery returns how often the node asks for a fresh id of the replica. Without the metadata, it cannot
// serve the partitions that it leads, so a long Config.LostEvery does not apply to that group.
func (p *partition) lossReportEvery() time.Duration {
	n := p.node
	if n.managed != nil && p == n.managed.metadata {
		return min(n.cfg.LostEvery, time.Second)
	}
	return n.cfg.LostEvery
}
