package probes

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
)

// Asks is called when a client sends a request to a node.
func (p *Prober) Asks(client int, node env.NodeID) {
	p.ReachIf(p.hints[client] == uint64(node), HintFollowed)
	p.hints[client] = 0
}

// Answered is called when a client receives an answer, which may name a leader.
func (p *Prober) Answered(client int, node env.NodeID, code engine.Code, leader env.NodeID) {
	switch code {
	case engine.NotEnoughReplicas:
		p.Reach(ProduceRefused)
	case engine.NotEnoughReplicasAfterAppend:
		p.Reach(ProduceUnacknowledged)
	case engine.KafkaStorageError:
		p.Reach(StorageRefused)
	case engine.ThrottlingQuotaExceeded:
		p.Reach(ProduceThrottled)
	case engine.InvalidRecord:
		p.Reach(UnreadableRefused)
	case engine.OffsetNotAvailable:
		p.Reach(ReadNotReady)
	case engine.NotLeaderOrFollower:
		if leader != node {
			p.hints[client] = uint64(leader)
		}
	default: // other answers are not counted
	}
}

// Fetched is called when a node has answered a fetch. The parameter tookNs is the time that the
// answer took.
func (p *Prober) Fetched(r *engine.FetchRequest, a *engine.FetchResponse, tookNs int64) {
	p.ReachIf(r.MaxWait > 0 && tookNs > 0 && a.Err == engine.None && len(a.Batches) > 0, LongPoll)
	p.ReachIf(a.Follower && len(a.Batches) > 0, FollowerRead)
	p.ReachIf(a.Follower && a.Err == engine.NotLeaderOrFollower, FollowerSentBack)
	below := a.Err == engine.OffsetOutOfRange && a.LogStart > r.Offset
	p.ReachIf(below, FetchBelowStart)
	p.ReachIf(below && tookNs > 0 && !r.Linearizable && r.MaxWait == 0, TrimmedInRead)
}

// Deleted is called when a node has answered a request to delete records.
func (p *Prober) Deleted(r *engine.DeleteRecordsRequest, a *engine.DeleteRecordsResponse) {
	p.ReachIf(a.Err == engine.None && a.LogStart > 0, RecordsDeleted)
	p.ReachIf(a.Err == engine.OffsetOutOfRange && r.Offset > a.LogStart, DeletionRefused)
}

// Produced is called when a node has answered a produce request. It counts acknowledgements of
// batches that were already in the log. The field p.repeated says whether the acknowledged batch
// was already there. The event EventProduceAcked, which comes directly before each acknowledgement,
// has set this field.
func (p *Prober) Produced(code engine.Code) {
	p.ReachIf(code == engine.None && p.repeated, RetryAnswered)
	p.repeated = false
}

// writer is an idempotent producer that has written to a group.
type writer struct {
	group  uint64
	client int
}

// Remembered is called when an idempotent producer has written to a group. A partition remembers at most
// `most` producers, or all of them if `most` is 0. If more than that have written to it, it has forgotten
// one of them.
func (p *Prober) Remembered(group uint64, client int, most int64) {
	if most == 0 || slices.Contains(p.writers, writer{group, client}) {
		return
	}
	p.writers = append(p.writers, writer{group, client})
	here := int64(0)
	for _, w := range p.writers {
		if w.group == group {
			here++
		}
	}
	p.ReachIf(here > most, ProducerForgotten)
}

// Refused is called with the answer to a produce request. It counts the refusals that were caused by
// a full journal.
func (p *Prober) Refused(code engine.Code, node *engine.Node) {
	p.ReachIf(code == engine.KafkaStorageError && node.Storage().Journal.Full, JournalFullRefused)
}

// Operations counts rare outcomes of produce requests, such as a batch that is in the log twice. It
// compares the requests with the final logs.
func (p *Prober) Operations(ops []checker.Op, logs []checker.Log) {
	// `copies` has the produced batches with at least one attempt whose outcome is unknown. For
	// each of them, it counts how often the logs contain the first value of the batch.
	copies := map[string]int{}
	for i := range ops {
		if op := &ops[i]; op.Kind == checker.Produce && doubtful(op) {
			p.ReachIf(op.Outcome == checker.OK, UnknownRetried)
			copies[op.Values[0]] = 0
		}
	}
	for i := range logs {
		for _, r := range logs[i].Records {
			if n, asked := copies[r.Value]; asked {
				copies[r.Value] = n + 1
			}
		}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind != checker.Produce || !doubtful(op) {
			continue
		}
		n := copies[op.Values[0]]
		if n == 0 && compactedTo(logs, op) > 0 {
			continue // compaction may have removed the record
		}
		p.ReachIf(n > 1, WrittenTwice)
		if op.Outcome != checker.OK {
			p.ReachIf(n > 0, UnknownFound)
			p.ReachIf(n == 0, UnknownAbsent)
		}
	}
}

// compactedTo returns Log.CompactedTo of the partition of an operation.
func compactedTo(logs []checker.Log, op *checker.Op) int64 {
	for i := range logs {
		if logs[i].Topic == op.Topic && logs[i].Partition == op.Partition {
			return logs[i].CompactedTo
		}
	}
	return 0
}

// doubtful reports whether at least one attempt of an operation had an unknown outcome.
func doubtful(op *checker.Op) bool {
	return len(op.Values) > 0 && (op.Outcome == checker.Unknown || op.UnknownAttempts > 0)
}

// Network copies the counts of rare situations from the network model. It is called at the end of
// the run.
func (p *Prober) Network(n netmodel.Stats) {
	p.counts[FrameLost] = n.Lost
	p.counts[QueueOverflowed] = n.QueueFull
	p.counts[FrameReset] = n.Reset
	p.counts[FrameTwice] = n.Duplicated
	p.counts[FrameReordered] = n.Reordered
	p.counts[FrameCorrupted] = n.Corrupted
}

// Disk adds the counts of rare situations from the model of one disk. It is called for each disk at
// the end of the run.
func (p *Prober) Disk(d diskmodel.Stats) {
	p.counts[SyncFailed] += d.FailedSyncs
	p.counts[SectorTorn] += d.TornSectors
	p.counts[DiskThrottled] += d.Throttled
	p.counts[BytesRotten] += d.RottenBits
	p.counts[ReadFailed] += d.ReadErrors
	p.counts[WriteMisdirected] += d.MisdirectedWrites
	p.counts[WriteSwallowed] += d.LostDeviceWrites
	p.counts[SpaceRefused] += d.NoSpace
	p.counts[NameLost] += d.LostEntries
	p.counts[ShortageWaited] += d.Waits
}
