package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// retention has the state that limits how often this node proposes trims of a partition.
type retention struct {
	trimming   bool          // a proposed trim has no result yet
	nextOnFull time.Duration // when the next trim may be proposed while the disk is full
}

// retain applies the retention settings to the logs that this node leads. If a log exceeds its limit
// for size or age, retain proposes a command that deletes the oldest records. So all replicas delete
// the same records.
func (n *Node) retain() {
	nowMs := n.clock.ExpiryMs()
	for p := range n.hosted() {
		if p.keeper == nil || p.retention.trimming || !p.leads() {
			continue
		}
		if offset, why := p.keeper.TrimPoint(nowMs); why != "" {
			p.retention.trimming = true
			p.trace(env.Event{Kind: env.EventRetention, Offset: offset, Text: why})
			p.trim(offset, n.cfg.ProduceTimeout, func(replica.Outcome) { p.retention.trimming = false })
		}
	}
}

// traceTrim is called when a log has applied a trim. The files of deleted segments stay on the disk
// until there is a checkpoint without these segments. A log without traffic, or on a full disk,
// would not make that checkpoint soon, so traceTrim starts it.
func (p *partition) traceTrim(index uint64, start int64) {
	p.trace(env.Event{Kind: env.EventTrim, Index: index, Offset: start})
	p.purgeJournal()
	p.freeSegmentsSoon()
}

// freeSegmentsSoon starts a checkpoint if there are files of deleted segments. They can be removed
// once the checkpoint is complete.
func (p *partition) freeSegmentsSoon() {
	if log, ok := p.machine.(*wal.Log); ok && log.TrimmedSegments() > 0 && p.serves() {
		p.replica.CheckpointSoon()
	}
}

// freeLeftoversSoon starts a checkpoint if the log has leftover segments that are of no use any
// more. Leftovers are the old segments of a log that has lost its checkpoint. The log keeps them
// because the leader may send a snapshot with the same segments, which then need not be transferred
// (see wal.Log.Reformat). But if the leader still has all entries, it sends the entries instead of
// a snapshot. Once the replica has applied them, the leftovers are useless. The next checkpoint
// removes the leftovers, but a log without traffic would not make a checkpoint soon. The same holds
// for trimmed segments that the log had to keep because it was opened on a full disk.
func (p *partition) freeLeftoversSoon() {
	log, ok := p.machine.(*wal.Log)
	if !ok || log.Leftovers() == 0 || log.AppliedIndex() == 0 || !p.serves() {
		return
	}
	// If the disk is full, start no checkpoint here, because the replica itself repeats a
	// checkpoint that has failed.
	if p.replica.UpToDate() && !p.replica.Busy() && !log.NoSpace() {
		p.replica.CheckpointSoon()
	}
}

// DeleteRecordsRequest asks to delete all records before Offset.
type DeleteRecordsRequest struct {
	Topic     string
	Partition int32
	Offset    int64
	// LeaderEpoch is the leader epoch that the client knows. If this node knows another epoch, it
	// refuses the request. -1 turns this check off.
	LeaderEpoch int32
	Timeout     time.Duration
}

// AllRecords is a value for DeleteRecordsRequest.Offset. It stands for the high watermark, so all
// records are deleted.
const AllRecords int64 = -1

// DeleteRecordsResponse answers a DeleteRecordsRequest. If Err is None, the records before LogStart
// are deleted for good. A follower may delete them a little later than the leader, but always
// before it serves as the leader itself.
type DeleteRecordsResponse struct {
	Err         Code
	Unknown     bool // despite the error in Err, the records may be deleted, now or later
	LogStart    int64
	Leader      env.NodeID
	LeaderEpoch int32
}

// DeleteRecords raises the log start offset. If the cleanup.policy of the topic is only compact, the
// answer is POLICY_VIOLATION, as in Kafka. An offset beyond the high watermark gets
// OFFSET_OUT_OF_RANGE. An offset before the log start offset changes nothing and is no error, so
// that the request can be repeated. The function `done` is called once, unless the node is killed.
func (n *Node) DeleteRecords(r DeleteRecordsRequest, done func(DeleteRecordsResponse)) {
	locate(n, r.Topic, r.Partition, r.Timeout, r, done, (*Node).deleteRecords)
}

func (n *Node) deleteRecords(p *partition, code Code, r DeleteRecordsRequest, done func(DeleteRecordsResponse)) {
	if code != None {
		leader, epoch := n.leaderHint(r.Topic, r.Partition)
		done(DeleteRecordsResponse{Err: code, LogStart: -1, Leader: leader, LeaderEpoch: epoch})
		return
	}
	answer := func(code Code, unknown bool, start int64) {
		done(DeleteRecordsResponse{Err: code, Unknown: unknown, LogStart: start, Leader: p.leader(), LeaderEpoch: p.leaderEpoch()})
	}
	if err := p.checkLeader(); err != nil {
		answer(codeOf(err), false, -1)
		return
	}
	if code := p.epoch(r.LeaderEpoch); code != None {
		answer(code, false, -1)
		return
	}
	if !p.configs.Compaction().Delete {
		answer(Code(metadata.PolicyViolation), false, -1)
		return
	}
	if r.Offset == AllRecords {
		r.Offset = p.log.EndOffset()
	}
	outOfRange := func() bool { return r.Offset < 0 || r.Offset > p.log.EndOffset() }
	timeout := orDefault(r.Timeout, n.cfg.ProduceTimeout)
	remove := func() {
		p.deleteRecords(r.Offset, timeout, func(o replica.Outcome) {
			switch {
			case o.Err != nil:
				answer(codeOf(o.Err), o.Unknown, -1)
			case o.Result.Err != nil:
				answer(InvalidRecord, false, -1)
			default:
				answer(None, false, o.Result.Offset)
			}
		})
	}
	if !outOfRange() {
		remove()
		return
	}
	// There may be a new leader that this node does not know of yet. The new leader may have more
	// records, so the offset may be valid there. This node therefore confirms that it is still the
	// leader before it refuses the request.
	p.readBarrier(timeout, func(err error) {
		switch {
		case err != nil:
			answer(codeOf(err), false, -1)
		case outOfRange():
			answer(OffsetOutOfRange, false, p.log.StartOffset())
		default:
			remove()
		}
	})
}
