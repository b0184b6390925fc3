package engine

import "github.com/lockstep-log/lockstep/engine/record"

// ListOffsets returns the log start offset or the high watermark of a partition, or searches for a
// record by its timestamp. The answer is linearizable: the leader first confirms that it still leads
// (raft's ReadIndex), so a deposed leader never answers.
func (n *Node) ListOffsets(r ListOffsetsRequest, done func(ListOffsetsResponse)) {
	locate(n, r.Topic, r.Partition, r.Timeout, r, done, (*Node).listOffsets)
}

func (n *Node) listOffsets(p *partition, code Code, r ListOffsetsRequest, done func(ListOffsetsResponse)) {
	if code != None {
		leader, epoch := n.leaderHint(r.Topic, r.Partition)
		done(ListOffsetsResponse{Err: code, Offset: -1, Leader: leader, LeaderEpoch: epoch, Timestamp: record.NoTimestamp, RecordEpoch: -1})
		return
	}
	answer := func(code Code, found record.Timed) {
		done(ListOffsetsResponse{
			Err: code, Offset: found.Offset, Leader: p.leader(), LeaderEpoch: p.leaderEpoch(),
			Timestamp: found.Timestamp, RecordEpoch: found.LeaderEpoch,
		})
	}
	if code := p.epoch(r.LeaderEpoch); code != None {
		answer(code, record.NoRecord)
		return
	}
	if r.Timestamp < MaxTimestamp {
		answer(InvalidRecord, record.NoRecord)
		return
	}
	timeout := orDefault(r.Timeout, n.cfg.ProduceTimeout)
	deadline := n.env.Clock.Monotonic() + min(timeout, maxWait)
	p.readBarrier(timeout, func(err error) {
		switch {
		case err != nil:
			answer(readCodeOf(err), record.NoRecord)
		case r.Timestamp == Earliest:
			answer(None, p.place(p.log.StartOffset()))
		case r.Timestamp == Latest:
			answer(None, record.Timed{Offset: p.readEnd(r.ReadCommitted), Timestamp: record.NoTimestamp, LeaderEpoch: p.leaderEpoch()})
		default:
			p.search(r.Timestamp, r.ReadCommitted, deadline, answer)
		}
	})
}

// place returns the given offset together with the leader epoch of the record at this offset. If
// there is no such record yet, it returns the current leader epoch.
func (p *partition) place(offset int64) record.Timed {
	at := record.Timed{Offset: offset, Timestamp: record.NoTimestamp, LeaderEpoch: p.leaderEpoch()}
	if offset < p.log.EndOffset() {
		at.LeaderEpoch = int32(p.log.EpochAt(offset))
	}
	return at
}
