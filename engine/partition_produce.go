package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// Produce appends one record batch to a partition. The function `done` is called once, unless the
// node is killed. If the request is refused, `done` is usually called at once. But if this node
// does not know the partition, it first tries to get the newest metadata. And if it was just elected
// as the leader, it first waits until it can serve. Each of these attempts takes at most learnTime.
// The first batch of a transaction waits for the transaction's coordinator. On an overloaded node, a
// batch waits for its turn (Config.ProduceWindowBytes).
// If the request is accepted, `done` is called when the batch is acknowledged, when this node loses
// the leadership, or at the deadline.
func (n *Node) Produce(r ProduceRequest, done func(ProduceResponse)) {
	locate(n, r.Topic, r.Partition, r.Timeout, r, done, (*Node).produce)
}

func (n *Node) produce(p *partition, code Code, r ProduceRequest, done func(ProduceResponse)) {
	if code != None {
		done(n.notProduced(&r, code))
		return
	}
	p.admit(r, done)
}

// notProduced returns the response for a request whose partition is not available on this node.
func (n *Node) notProduced(r *ProduceRequest, code Code) ProduceResponse {
	leader, epoch := n.leaderHint(r.Topic, r.Partition)
	return ProduceResponse{Err: code, BaseOffset: -1, Leader: leader, LeaderEpoch: epoch, LogStart: -1}
}

// produce checks a batch that was admitted, and appends it to the log.
func (p *partition) produce(r ProduceRequest, done func(ProduceResponse)) {
	answer := func(code Code, unknown bool, base int64) {
		a := p.produced(code, base)
		a.Unknown = unknown
		if code == None && p.timestamps().AppendTime {
			p.addAppendTime(a, done)
			return
		}
		done(a)
	}
	header, corrected, code := p.checkBatch(&r)
	var rejected *RejectedRecord
	if i, found := r.Opened.Keyless(); found && p.configs.Compaction().Compact {
		rejected = &RejectedRecord{i, "a compacted topic accepts only records with a key"}
	}
	if code != None {
		a := p.produced(code, -1)
		if code == InvalidTimestamp && r.Opened.Err == nil {
			a.EarliestMs, a.LatestMs = p.accepts()
			a.Rejected = rejected
		}
		done(a)
		return
	}
	if code := p.epoch(r.LeaderEpoch); code != None {
		answer(code, false, -1)
		return
	}
	if !p.membersAccept(len(r.Batch)) {
		answer(MessageTooLarge, false, -1)
		return
	}
	if code := p.fits(len(r.Batch)); code != None {
		answer(code, false, -1)
		return
	}
	if rejected != nil {
		a := p.produced(InvalidRecord, -1)
		a.Rejected = rejected
		done(a)
		return
	}
	timeout := orDefault(r.Timeout, p.node.cfg.ProduceTimeout)
	p.tellTimeBefore(&header)
	if !header.Transactional() {
		p.appendBatch(r.Batch, header, corrected, timeout, answer)
	} else if code := p.refuseTransaction(&r, &header); code != None {
		answer(code, false, -1)
	} else if permit, ready := p.permitFor(&r, &header, done); ready {
		p.produceInTransaction(permit, r.Batch, header, corrected, timeout, answer)
	}
}

func (p *partition) produced(code Code, base int64) ProduceResponse {
	return ProduceResponse{Err: code, BaseOffset: base, Leader: p.leader(), LeaderEpoch: p.leaderEpoch(), LogStart: p.log.StartOffset()}
}

// rejection returns Kafka's code for the error of a log that refused a batch.
func rejection(err error) Code {
	switch {
	case errors.Is(err, producer.ErrOutOfOrderSequence):
		return OutOfOrderSequenceNumber
	case errors.Is(err, producer.ErrInvalidProducerEpoch):
		return InvalidProducerEpoch
	case errors.Is(err, producer.ErrInTransaction):
		return InvalidTxnState
	case errors.Is(err, producer.ErrNoTransaction):
		return NotEnoughReplicas // the client sends the batch again, and the coordinator is asked
	default:
		return InvalidRecord
	}
}

// checkBatch refuses batches that the log would refuse, before anything is replicated. It also
// refuses batches that consumers could not read. The returned header has the timestamps of the
// records. If `corrected` is true, the timestamps in the header of the batch itself are wrong. They
// must be replaced by the returned ones before the batch is replicated, because every replica
// relies on them.
func (p *partition) checkBatch(r *ProduceRequest) (h record.Header, corrected bool, code Code) {
	n := p.node
	opened := &r.Opened
	if !opened.Of(r.Batch) {
		*opened = n.opener.Open(r.Batch, n.cfg.MaxBatchBytes)
	}
	nowMs, appendTime := int64(0), p.timestamps().AppendTime
	// The present time is needed only if there are records without a timestamp.
	if opened.Untimed() {
		nowMs = n.clock.NowMs()
	}
	h, corrected = opened.At(nowMs)
	if appendTime && (opened.Err == nil || errors.Is(opened.Err, record.ErrTimestamp)) {
		opened.Err = nil // nobody will see the timestamps of the producer
		h, corrected = opened.AppendedAt(p.appendMs()), true
	}
	switch err := opened.Err; {
	case len(r.Batch) > n.cfg.MaxBatchBytes, errors.Is(err, record.ErrTooLarge):
		return h, false, MessageTooLarge
	case errors.Is(err, record.ErrChecksum):
		return h, false, CorruptMessage
	case errors.Is(err, record.ErrTimestamp), errors.Is(err, record.ErrLogAppendTime):
		return h, false, InvalidTimestamp
	case err != nil, h.BaseOffset != 0:
		return h, false, InvalidRecord
	case appendTime:
		return h, corrected, n.checkTimes(false, true)
	default:
		earliestMs, latestMs := p.accepts()
		oldestMs, timed := opened.Oldest()
		return h, corrected, n.checkTimes(h.MaxTimestamp > latestMs || timed && oldestMs < earliestMs, opened.Untimed())
	}
}

// Propose replicates one command of a user's own state machine. The command may have at most
// MaxBatchBytes, because a message between nodes can be only slightly larger.
func (n *Node) Propose(g env.GroupID, data []byte, timeout time.Duration, done func(ProposeResponse)) {
	p := n.byGroup[g]
	if p == nil || !n.Ready() {
		done(ProposeResponse{Err: NotLeaderOrFollower})
		return
	}
	if len(data) > n.cfg.MaxBatchBytes || !p.membersAccept(len(data)) {
		done(ProposeResponse{Err: MessageTooLarge, Leader: p.replica.Leader()})
		return
	}
	command := replica.AppendCommand(n.commands.take(len(data)+1), data)
	p.proposeCommand(command, orDefault(timeout, n.cfg.ProduceTimeout), func(o replica.Outcome) {
		done(ProposeResponse{
			Err: codeOf(o.Err), Unknown: o.Unknown, Index: o.Index, Result: o.Result, Leader: p.replica.Leader(),
		})
	})
}

// ReadBarrier waits until the group's state machine on this node has applied every write that was
// acknowledged before the call. Then ReadBarrier calls `done` with None. This node must lead the
// group.
func (n *Node) ReadBarrier(g env.GroupID, timeout time.Duration, done func(Code)) {
	p := n.byGroup[g]
	if p == nil || !n.Ready() {
		done(NotLeaderOrFollower)
		return
	}
	p.replica.ReadBarrier(orDefault(timeout, n.cfg.ProduceTimeout), func(err error) { done(readCodeOf(err)) })
}
