package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// unreplicated implements the interface `kind` for a partition that only this node stores (see
// package direct). The node always leads the partition, in epoch 0, and readers see only durable
// records. If the disk loses records, no other node has a copy of them. The partition is then
// fenced until an operator recovers it (partition_unreplicated_rescue.go).
type unreplicated struct {
	p   *partition
	log *direct.Log // nil until the log is built

	remains *wal.Remains // what a recovery would keep; nil unless the partition waits for one
}

// openUnreplicated opens the unreplicated logs of this node. In a static cluster, the topology lists
// them. In a managed cluster, the journal lists them.
func (n *Node) openUnreplicated(t *env.Task) error {
	for i := range n.cfg.Topology.Partitions {
		if spec := &n.cfg.Topology.Partitions[i]; spec.Unreplicated && spec.on(n.cfg.Node) != 0 {
			n.unreplicated = append(n.unreplicated, newPartition(n, spec))
		}
	}
	slices.SortFunc(n.unreplicated, func(a, b *partition) int { return cmp.Compare(a.spec.Group, b.spec.Group) })
	for _, p := range n.unreplicated {
		if n.managed != nil {
			p.follow(n.managed.state)
		}
		p.build(0)
	}
	return n.eachLog(t, len(n.unreplicated), func(t *env.Task, i int) error { return n.unreplicated[i].start(t) })
}

// build makes the log. It ignores the given replica id, because an unreplicated partition takes its
// replica id from its placement.
func (u *unreplicated) build(env.ReplicaID) {
	p := u.p
	u.log = u.newLog()
	u.remains = nil
	p.log = u.log
	p.keeper = u.log
	p.enter(phaseOpening, p.why)
}

func (u *unreplicated) newLog() *direct.Log {
	p := u.p
	n := p.node
	return direct.New(n.env, &n.tasks, direct.Config{
		Log: placed(&n.cfg, p.spec, wal.Config{
			Pool: n.pool, Tails: n.tails, ZeroBytes: n.cfg.ZeroBytes,
			OnDamage: p.traceDamage, OnRepaired: p.traceRepaired, OnTrim: p.traceTrim,
		}),
		MaxWaiters: n.cfg.MaxWaiters, MaxUnsynced: int64(n.cfg.MaxUncommitted), CheckpointBytes: n.cfg.CheckpointBytes,
		Trace:     p.trace,
		OnDurable: func() { p.retryFetches(func(*fetch) bool { return true }) },
	}, n.fail)
}

// start opens the log. It fences the partition if the log has lost records. It tries again later in
// three cases:
//
//   - The log cannot be read.
//   - The log needs room on the disk.
//   - The log has no checkpoint, and its topic may have been deleted (see mayHaveEnded).
func (u *unreplicated) start(t *env.Task) error {
	p := u.p
	err := u.log.Open(t)
	switch {
	case err == nil:
		// The first release formatted logs with a smaller batch limit. In a managed cluster,
		// applySettings raises it. In a static cluster, this call does.
		if p.node.managed == nil {
			u.log.TakeUpTo(t, formattedBatchBytes)
		}
		p.enter(phaseServing, nil)
		p.applySettings()
		p.traceSalvaged(u.log.Salvaged())
	case errors.Is(err, env.ErrNoSpace), errors.Is(err, wal.ErrUnread), lacksCheckpoint(err) && u.mayHaveEnded():
		p.enter(phaseOpening, err)
		u.startLater()
	case errors.Is(err, wal.ErrStopped): // the log was closed while it opened, because the node stops
	case direct.ConcernsOnlyLog(err):
		p.enter(phaseFenced, err)
		p.trace(env.Event{Kind: env.EventFenced, Text: err.Error(), Cause: err})
		if !errors.Is(err, wal.ErrVersion) {
			p.task("survey", u.survey)
		}
	default:
		return fmt.Errorf("engine: open unreplicated group %d: %w", p.spec.Group, err)
	}
	return nil
}

// mayHaveEnded is called for a log that should exist, but has no checkpoint. It reports whether the
// reason may be that the topic was deleted. If the newest file of the journal was lost, this node
// may have forgotten the deletion. In a managed cluster, the result is true until this node has the
// newest metadata, which shows whether the topic exists.
func (u *unreplicated) mayHaveEnded() bool {
	m := u.p.node.managed
	return m != nil &&
		(!m.metadata.serves() || !m.metadata.replica.Current() || m.current().Verdict(u.p.spec.Group) != metadata.Keep)
}

func (u *unreplicated) startLater() {
	p, n := u.p, u.p.node
	p.task("open", func(t *env.Task) {
		t.Sleep(n.env.Clock, n.diskRetry())
		if p.ended {
			return
		}
		p.build(0)
		if err := p.start(t); err != nil {
			n.fail(err)
		}
	})
}

func (u *unreplicated) retire()                {}
func (u *unreplicated) tick(now time.Duration) { u.log.Expire(now) }

func (u *unreplicated) shutDown(t *env.Task) error {
	if err := u.log.Close(t); err != nil {
		return fmt.Errorf("unreplicated group %d: %w", u.p.spec.Group, err)
	}
	return nil
}

func (u *unreplicated) end(t *env.Task) error {
	u.p.failFetches(UnknownTopicOrPartition)
	u.p.awaitTasks(t)
	u.log.Retire(t)
	u.p.keeper = nil
	return nil
}

func (u *unreplicated) kill() {
	if u.log != nil {
		u.log.Kill()
	}
}

func (u *unreplicated) self() env.ReplicaID { return u.p.spec.on(u.p.node.cfg.Node) }
func (u *unreplicated) serves() bool        { return u.p.phase == phaseServing }
func (u *unreplicated) leader() env.NodeID  { return u.p.node.cfg.Node }
func (u *unreplicated) leads() bool         { return u.serves() }
func (u *unreplicated) leaderEpoch() int32  { return 0 }
func (u *unreplicated) silent() bool        { return false }
func (u *unreplicated) placementChanged()   {}

func (u *unreplicated) checkLeader() error {
	if !u.serves() {
		return replica.ErrFenced
	}
	return nil
}

func (u *unreplicated) status(s PartitionStatus) PartitionStatus {
	p := u.p
	s.Replica, s.State, s.Damaged = p.self(), p.phase.state(), u.lostRanges()
	s.HighWatermark, s.LogStart, s.LeaderEpoch = u.log.EndOffset(), u.log.StartOffset(), p.leaderEpoch()
	if !p.serves() {
		s.Err, s.HighWatermark, s.LogStart = KafkaStorageError, -1, -1
		if p.why != nil {
			s.Fenced = p.why.Error()
		}
		return s
	}
	s.Err, s.Leader, s.ISR = None, p.leader(), []env.NodeID{p.leader()}
	return s
}

// lostRanges returns the offsets that cannot be read.
func (u *unreplicated) lostRanges() (out []DamagedRange) {
	if u.remains != nil {
		for _, s := range u.remains.Damaged {
			out = append(out, DamagedRange{Base: s.Base, End: s.End, Everywhere: true})
		}
		return out
	}
	if lost, ok := errors.AsType[*wal.LostError](u.p.why); ok {
		out = append(out, DamagedRange{Base: lost.From, End: lost.End, Everywhere: true})
	}
	for _, b := range u.log.Bad() {
		out = append(out, DamagedRange{Base: b.Base, End: b.End, Everywhere: true})
	}
	return out
}

func (u *unreplicated) readBarrier(_ time.Duration, done func(error)) { done(u.checkLeader()) }

func (u *unreplicated) membersAccept(int) bool { return true }

func (u *unreplicated) fits(batchBytes int) Code {
	// In a managed cluster, the maximum size of a batch depends on the topic, and is checked here.
	// In a static cluster, checkBatch has already checked the node's maximum. The log's own maximum
	// is so high that every batch fits.
	limit := u.log.Settings()
	if u.p.placed != nil {
		limit = u.p.settings(limit)
	}
	if int64(batchBytes) > limit.MaxBatchBytes {
		return MessageTooLarge
	}
	return None
}

func (u *unreplicated) appendBatch(
	batch []byte, header record.Header, corrected bool, timeout time.Duration, answer produced,
) {
	n := u.p.node
	switch err := u.checkLeader(); {
	case err != nil:
		answer(codeOf(err), false, -1)
		return
	case (n.space.out || n.space.backlog > n.cfg.BacklogBytes) && u.log.Repeats(&header):
		// The batch needs no room, because the log already has it. If its first copy is durable, the
		// producer must learn that.
	case n.space.out:
		answer(KafkaStorageError, false, -1)
		return
	case n.space.backlog > n.cfg.BacklogBytes:
		answer(ThrottlingQuotaExceeded, false, -1)
		return
	}
	deadline := n.env.Clock.Monotonic() + timeout
	// The batch belongs to the caller, who may send it again. So the timestamps are corrected in a
	// copy.
	if corrected {
		batch = append(n.commands.take(len(batch)), batch...)
		setTimestamps(batch, &header)
		defer n.commands.give(batch) // ProduceValid does not keep the batch after it returns
	}
	u.log.ProduceValid(batch, &header, deadline, func(base int64, unknown bool, err error) {
		switch {
		case errors.Is(err, record.ErrTooLarge), errors.Is(err, wal.ErrLogFull), errors.Is(err, producer.ErrInvalidBatch),
			errors.Is(err, producer.ErrOutOfOrderSequence), errors.Is(err, producer.ErrInvalidProducerEpoch):
			answer(rejection(err), false, -1)
		default:
			answer(codeOf(err), unknown, base)
		}
	})
}

func (u *unreplicated) trim(offset int64, _ time.Duration, done func(replica.Outcome)) {
	u.log.Trim(offset, func(start int64, err error) {
		unknown := err != nil && !errors.Is(err, direct.ErrClosed)
		done(replica.Outcome{Err: err, Unknown: unknown, Result: machine.Result{Offset: start}})
	})
}

func (u *unreplicated) deleteRecords(offset int64, timeout time.Duration, done func(replica.Outcome)) {
	u.trim(offset, timeout, done)
}

// mostBatchBytes is so high that a log with this batch limit never refuses a batch because of its
// size. The unreplicated logs of a managed cluster have this limit in their settings. The
// replicated logs of a static cluster get it from raiseBatchLimit. The limits of the topic and of
// the nodes are checked before a batch reaches the log. The log must not apply them again, because
// they may be lowered later, and the recovery of the log must still accept larger batches from
// before.
const mostBatchBytes = 1 << 30

// formattedBatchBytes is the batch limit with which a log of a static cluster is formatted. It must
// differ from mostBatchBytes, because raiseBatchLimit takes mostBatchBytes as a sign that all
// replicas have raised their limit.
const formattedBatchBytes = mostBatchBytes - 1

// applySettings gives the log the settings of its topic. This needs no command in the log, because
// no other node has a copy. The settings are set again at each start.
func (u *unreplicated) applySettings() {
	if u.p.placed == nil || !u.serves() {
		return
	}
	wants := u.p.settings(u.log.Settings())
	wants.MaxBatchBytes = mostBatchBytes
	u.log.Configure(wants)
}

func (p *partition) traceSalvaged(s wal.Salvaged) {
	if s.Bytes > 0 {
		p.trace(env.Event{Kind: env.EventResynced, Length: s.Bytes})
	}
	if s.File != "" {
		p.trace(env.Event{Kind: env.EventTornTail, File: s.File, Offset: s.Pos})
	}
}

// expireUnreplicated is called at each tick. In each unreplicated partition, it ends the requests
// that have passed their deadline.
func (n *Node) expireUnreplicated() {
	now := n.env.Clock.Monotonic()
	for _, p := range n.unreplicated {
		p.tick(now)
		p.expireFetches()
	}
}

// formatUnreplicated makes an empty unreplicated log. If a node has lost its disk, its unreplicated
// partitions begin again without records, because no other node has the records.
func formatUnreplicated(t *env.Task, e env.Env, tasks *env.Tasks, cfg *Config, p *Partition) error {
	var failed error
	l := direct.New(e, tasks, direct.Config{Log: placed(cfg, p, wal.Config{})}, func(err error) { failed = err })
	defer l.Kill()
	return errors.Join(l.Format(t), failed)
}
