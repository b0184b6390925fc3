package engine

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// replicated implements the interface `kind` for a partition that has a raft group (see package
// replica).
type replicated struct{ p *partition }

func (r replicated) build(id env.ReplicaID) { r.p.buildReplica(id) }

func (r replicated) start(t *env.Task) error {
	p := r.p
	if err := p.recover(t, p.node.journal.Group(p.spec.Group)); err != nil {
		return err
	}
	p.startRepair()
	p.replace()
	return nil
}

func (r replicated) retire() { r.p.replica.Retire() }

func (r replicated) tick(time.Duration) {
	r.p.replica.Tick()
	r.p.tickDifference()
}

func (r replicated) shutDown(t *env.Task) error {
	p := r.p
	defer p.machine.Close()
	if !p.serves() && p.phase != phaseDiffers {
		return nil
	}
	// A replica may be fenced, or closed to be opened again, while it waits. The next start needs no new checkpoint.
	if err := p.node.checkpoint(t, p); err != nil && !errors.Is(err, replica.ErrFenced) {
		return fmt.Errorf("checkpoint of group %d: %w", p.spec.Group, err)
	}
	return nil
}

func (r replicated) end(t *env.Task) error {
	p := r.p
	n := p.node
	p.replica.Retire()
	p.coordinate() // ends the coordinator of consumer groups, if there is one
	p.failFetches(UnknownTopicOrPartition)
	p.admission.RefuseWaiting(replica.ErrNotLeader)
	n.ship.Cancel(p.spec.Group)
	if p.replacement.request != nil {
		p.replacement.request.wake()
	}
	p.awaitTasks(t)
	p.close(t)
	err := t.AwaitError(func(done func(error)) { n.ship.Leave(machineDir(p.spec.Group), done) })
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

func (r replicated) kill() {
	if r.p.replica != nil {
		r.p.replica.Kill()
	}
}

func (r replicated) self() env.ReplicaID { return r.p.replica.Self() }
func (r replicated) leader() env.NodeID  { return r.p.replica.Leader() }
func (r replicated) leads() bool         { return r.p.replica.Leading() }
func (r replicated) leaderEpoch() int32  { return int32(r.p.replica.Term()) }
func (r replicated) checkLeader() error  { return r.p.replica.CheckLeader() }

func (r replicated) serves() bool {
	return r.p.phase == phaseServing && r.p.replica.Fenced() == nil
}

func (r replicated) status(s PartitionStatus) PartitionStatus {
	p := r.p
	s.LeaderEpoch, s.Leader, s.Applied = p.leaderEpoch(), p.leader(), p.replica.AppliedIndex()
	s.ISR = p.replica.Agreeing(nil)
	if p.log != nil {
		s.HighWatermark, s.LogStart = p.log.EndOffset(), p.log.StartOffset()
	}
	s.Replica, s.State = p.self(), p.phase.state()
	members := p.replica.Membership()
	if m, ok := members.Member(s.Replica); ok {
		s.Learner = m.Learner
	} else if r.serves() {
		s.Learner = s.Replica >= members.Next // a new replica has not applied the entry that added it yet
	}
	s.Damaged = p.damagedRanges()
	s.MoveWaits = p.moveWaits()
	fetching := p.node.ship.Fetching(p.spec.Group)
	s.Snapshot = SnapshotStatus{HereBytes: fetching.HereBytes, TotalBytes: fetching.TotalBytes, LacksBytes: p.lacksBytes()}
	switch {
	case p.phase == phaseDiffers:
		s.Fenced = p.why.Error()
	case p.why != nil:
		s.Err, s.Fenced, s.Stack = KafkaStorageError, p.why.Error(), stack.Of(p.why)
	case s.Leader != 0:
		s.Err = None
	}
	return s
}

func (r replicated) readBarrier(timeout time.Duration, done func(error)) {
	r.p.replica.ReadBarrier(timeout, done)
}

func (r replicated) membersAccept(batchBytes int) bool {
	n := r.p.node
	if batchBytes <= n.settings.leastBatch {
		return true
	}
	nodes := []env.NodeID{n.cfg.Node}
	for _, m := range r.p.replica.Membership().Members {
		nodes = append(nodes, m.Node)
	}
	limit, _ := n.batchLimit(nodes)
	return batchBytes <= limit
}

// fits checks on the leader whether a batch is within the limit in the log's own settings, which
// all replicas share. It returns None if the batch is small enough, and MessageTooLarge if it is
// not. But after the limit of the topic was raised, the log may not have the new limit yet. If only
// the new limit allows the batch, fits returns ThrottlingQuotaExceeded, so that the client tries
// again.
func (r replicated) fits(batchBytes int) Code {
	p := r.p
	log, ok := p.machine.(*wal.Log)
	if p.node.managed == nil {
		// In a static cluster, the batch limits in the nodes' configurations apply instead: see
		// raiseBatchLimit.
		return None
	}
	if !ok || !p.leads() {
		return None
	}
	// The log gets a changed limit only by a command. A lower one applies before that, and a higher one after it.
	has := log.Settings().MaxBatchBytes
	limit := has
	if p.placed != nil {
		limit, _ = p.configs.Get(metadata.MaxMessageBytes)
	}
	switch {
	case int64(batchBytes) > limit:
		return MessageTooLarge
	case int64(batchBytes) > has:
		p.applySettings()
		return ThrottlingQuotaExceeded
	}
	return None
}

func (r replicated) appendBatch(
	batch []byte, header record.Header, corrected bool, timeout time.Duration, answer produced,
) {
	p, n := r.p, r.p.node
	p.raiseBatchLimit(len(batch))
	command := n.commands.take(len(batch) + 2)
	command = wal.AppendBatchCommand(replica.AppendCommand(command), batch)
	p.proposeBatch(command, len(batch), header, corrected, timeout, answer)
}

// proposeBatch proposes a command that ends with a batch of the given size.
func (p *partition) proposeBatch(command []byte, batchBytes int, header record.Header, corrected bool, timeout time.Duration, answer produced) {
	if corrected {
		setTimestamps(command[len(command)-batchBytes:], &header)
	}
	p.replica.Propose(command, timeout, func(o replica.Outcome) {
		switch {
		case o.Err != nil:
			answer(codeOf(o.Err), o.Unknown, -1)
		case o.Result.Err != nil: // all replicas refused the batch, so nothing was written
			answer(rejection(o.Result.Err), false, -1)
		default:
			answer(None, false, o.Result.Offset)
		}
	})
}

func (r replicated) trim(offset int64, timeout time.Duration, done func(replica.Outcome)) {
	p := r.p
	command := wal.AppendTrimCommand(replica.AppendCommand(nil), offset)
	// On a full disk, trims use the room that is reserved for small entries. It may take a while
	// until that room is free again, so there must be some time between two trims.
	now := p.node.env.Clock.Monotonic()
	if p.hasSpace(int64(len(command))) || now < p.retention.nextOnFull {
		p.replica.Propose(command, timeout, done)
		return
	}
	p.retention.nextOnFull = now + fullEvery
	p.replica.ProposeSmall(command, timeout, done)
}

// deleteRecords deletes all records before `offset`. If they are deleted already, it proposes no
// command. The command would change nothing, but would need space, which a full disk may not have.
func (r replicated) deleteRecords(offset int64, timeout time.Duration, done func(replica.Outcome)) {
	p := r.p
	if offset > p.log.StartOffset() {
		p.trim(offset, timeout, done)
		return
	}
	p.readBarrier(timeout, func(err error) {
		o := replica.Outcome{Err: err}
		o.Result.Offset = p.log.StartOffset()
		done(o)
	})
}

// applySettings proposes a command that gives the log the settings of its topic. Some settings
// affect the contents of segments, so they have to change on all replicas at the same entry. A
// newly elected leader proposes this command before it accepts a batch.
func (r replicated) applySettings() {
	p := r.p
	log, ok := p.machine.(*wal.Log)
	if !ok || p.agreement.proposing || p.placed == nil || !p.leads() {
		return
	}
	has := log.Settings()
	wants := p.settings(has)
	if has == wants {
		return
	}
	p.agreement.proposing = true
	command := wal.AppendSettingsCommand(replica.AppendCommand(nil), wants)
	p.replica.ProposeSmall(command, p.node.cfg.ProduceTimeout, func(o replica.Outcome) {
		p.agreement.proposing = false
		// If replicas are missing, the entry that brings them back into the in-sync set causes the next attempt.
		if o.Err != nil && !errors.Is(o.Err, replica.ErrNotEnoughReplicas) {
			r.retrySettings()
		}
	})
}

// retrySettings makes another attempt after a while. Nothing else does so if the partition is idle and keeps its
// leader, for example after a transfer of leadership has failed.
func (r replicated) retrySettings() {
	p := r.p
	if p.agreement.retrying {
		return
	}
	p.agreement.retrying = true
	p.node.env.Clock.AfterFunc(p.node.cfg.LostEvery, func() {
		if p.agreement.retrying = false; !p.ended && p.node.Ready() {
			r.applySettings()
		}
	})
}

func (r replicated) placementChanged() {
	p := r.p
	if p.replica == nil {
		return
	}
	p.replica.Tune(p.spec.MinISR, p.lag())
	// A fenced replica is replaced only if the metadata assigns the partition to this node. This may
	// have changed with the new metadata, so try again to replace the replica.
	p.replace()
	if p.leads() {
		p.replica.Wake()
		p.node.managed.noteMisplaced(p)
	}
}

// silent reports whether the replica will never send a message under its id again. This is the case
// if the journal has lost entries of the replica, or if the replica was fenced because of other
// damage.
//
// If the disk only failed to read the entries, they may still be correct. The result then depends
// on whether the partition is assigned to this node:
//
//   - If the partition is assigned to this node, a task replaces the replica. The task waits for a
//     while (unreadWait) before it gives up the old id. Until then, the result is false.
//   - If the partition is not assigned to this node, there is no such task, and the result is true.
func (r replicated) silent() bool {
	p := r.p
	if !p.idle() {
		return false
	}
	switch p.node.journal.Group(p.spec.Group).Reason {
	case journal.FencedDamage:
		return true
	case journal.FencedUnread:
		return !p.replacement.running || p.phase == phaseAsking
	default: // the journal does not know of the fence yet: only the task that replaces the replica records it
		return !p.replacement.running && replaceable(p.why)
	}
}
