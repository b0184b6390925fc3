package judge

import (
	"cmp"
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
	"github.com/lockstep-log/lockstep/internal/sim/view"
)

// Answers passes the answers of nodes to the oracles. Each exported method is called when a request arrives at a node. It
// returns a function that must be called with the answer, before the node handles anything else.
type Answers struct {
	*Judge
	producerIDs map[int64]env.NodeID // the producer ids that the nodes have given out
}

func newAnswers(c *Judge) *Answers { return &Answers{Judge: c, producerIDs: map[int64]env.NodeID{}} }

// Produce is called for a request to append a batch.
func (c *Answers) Produce(p *view.Process, r *engine.ProduceRequest) func(*engine.ProduceResponse) {
	asked := p.Host.Local()
	return func(a *engine.ProduceResponse) {
		c.Retention.judgeAppendTime(a)
		c.Logs.judgeRefusal(p, r, a.Err)
		c.judgeAnswer(p.Host.ID, &clientAnswer{checker.Produce, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.Timeout), -1, endOfBatch(r.Batch, a)})
	}
}

// Fetch is called for a request to read records.
func (c *Answers) Fetch(p *view.Process, r *engine.FetchRequest) func(*engine.FetchResponse) {
	asked, atOnce, q := p.Host.Local(), c.mustNotWait(p, r), c.Logs.asks(p, r.Topic, r.Partition)
	return func(a *engine.FetchResponse) {
		c.Logs.ToldEnd(p.Host.ID, r.Topic, r.Partition, a.Err, a.HighWatermark)
		c.Kafka.judgeTurn(p, r, a)
		q.judge(a.Err, func() string { return fmt.Sprintf("the answer to a fetch at offset %d", r.Offset) },
			func(m *logmodel.Partition) string {
				return cmp.Or(q.wrongLimits(a.LogStart, a.HighWatermark), m.WrongBatches(q.asked, r.Offset, a.Batches))
			})
		c.judgeAnswer(p.Host.ID, &clientAnswer{checker.Fetch, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.MaxWait), r.Offset, a.HighWatermark})
		if atOnce {
			c.judgeWait(p, a, asked)
		}
	}
}

// ListOffsets is called for a request for an offset.
func (c *Answers) ListOffsets(p *view.Process, r *engine.ListOffsetsRequest) func(*engine.ListOffsetsResponse) {
	asked, q := p.Host.Local(), c.Logs.asks(p, r.Topic, r.Partition)
	return func(a *engine.ListOffsetsResponse) {
		end := int64(-1)
		if r.Timestamp == engine.Latest {
			end = a.Offset
			c.Logs.ToldEnd(p.Host.ID, r.Topic, r.Partition, a.Err, a.Offset)
			if r.ReadCommitted {
				q.judge(a.Err, func() string { return fmt.Sprintf("the answer for the last stable offset is %d", a.Offset) },
					func(m *logmodel.Partition) string { return m.WrongEnd(q.asked, a.Offset) })
			}
		} else {
			q.judge(a.Err, func() string {
				return fmt.Sprintf("the answer for timestamp %d is offset %d with timestamp %d in epoch %d", r.Timestamp, a.Offset, a.Timestamp, a.RecordEpoch)
			}, func(m *logmodel.Partition) string {
				if r.ReadCommitted {
					if q.asked = q.asked.Committed(); a.Offset >= m.Stable() {
						return fmt.Sprintf("the last stable offset is %d", m.Stable())
					}
				}
				return m.WrongOffset(q.asked, r.Timestamp, logmodel.Found{Offset: a.Offset, TimeMs: a.Timestamp, Epoch: a.RecordEpoch})
			})
		}
		c.judgeAnswer(p.Host.ID, &clientAnswer{checker.ListOffsets, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.Timeout), -1, end})
	}
}

// DeleteRecords is called for a request to delete the oldest records.
func (c *Answers) DeleteRecords(p *view.Process, r *engine.DeleteRecordsRequest) func(*engine.DeleteRecordsResponse) {
	asked := p.Host.Local()
	return func(a *engine.DeleteRecordsResponse) {
		c.judgeAnswer(p.Host.ID, &clientAnswer{checker.DeleteRecords, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.Timeout), r.Offset, -1})
	}
}

// EpochEnd is called for a request for the end of a leader epoch.
func (c *Answers) EpochEnd(p *view.Process, r *engine.EpochEndRequest) func(*engine.EpochEndResponse) {
	q := c.Logs.asks(p, r.Topic, r.Partition)
	return func(a *engine.EpochEndResponse) {
		q.judge(a.Err, func() string {
			return fmt.Sprintf("the answer for epoch %d is epoch %d up to offset %d", r.Epoch, a.Epoch, a.EndOffset)
		}, func(m *logmodel.Partition) string { return m.WrongEpochEnd(q.asked, r.Epoch, a.Epoch, a.EndOffset) })
	}
}

// OracleProducerIDs is the oracle for the ids that idempotent producers get from the cluster. If two producers
// had the same id, a partition would take the records of one for repeated records of the other.
const OracleProducerIDs = "producer-ids"

var _ = checker.Declare(checker.Oracle{
	Name: OracleProducerIDs, About: "the cluster gives no producer id out twice",
	Meaning: "Two producers got the same id, so records of one of them may get lost.",
})

// ProducerID is called for a request for a producer id. The id must be new.
func (c *Answers) ProducerID(p *view.Process) func(id int64, code engine.Code) {
	return func(id int64, code engine.Code) {
		if code != engine.None {
			return
		}
		wrong := ""
		if other, known := c.producerIDs[id]; known {
			wrong = fmt.Sprintf("nodes %d and %d have both given out the producer id %d", other, p.Host.ID, id)
		}
		c.found.Rule(OracleProducerIDs, wrong)
		c.producerIDs[id] = p.Host.ID
	}
}

// clientAnswer is the answer of a node to one attempt of a client. The oracles get it when the node
// sends it, because they compare it with the node's state, which may change soon after.
type clientAnswer struct {
	kind      checker.OpKind
	topic     string
	partition int32
	code      engine.Code
	epoch     int32
	askedNs   int64 // what the clock of the node showed when the request arrived
	timeoutNs int64 // the timeout in the request, or 0
	requested int64 // the offset that the client has asked for, or -1
	end       int64 // the end of the log, or of the acknowledged batch, according to the answer; or -1
}

// judgeAnswer passes an answer to the oracles. Most of them skip answers about topics other than the load's,
// and answers about unreplicated partitions. They also skip answers from a node that was given up
// (Host.GivenUp), because the cluster continues without this node.
func (c *Answers) judgeAnswer(node env.NodeID, a *clientAnswer) {
	if a.code == engine.UnknownServerError {
		c.found.Rule(OracleHonestErrors, fmt.Sprintf("node %d answers a %v for %s/%d with %v, after which clients give up", node, a.kind, a.topic, a.partition, a.code))
	}
	c.Kafka.noteDoubt(c.Hosts[node-1].Process, a)
	if a.topic != clients.Topic || int(a.partition) >= len(c.Loaded) || c.Hosts[node-1].GivenUp {
		return
	}
	g := c.GroupOf(a.partition)
	if g.Unreplicated != nil {
		return
	}
	c.judgeError(c.Hosts[node-1], g, a)
	c.Searches.noteClaim(g, c.Hosts[node-1], a.code)
	outOfRange := a.code == engine.OffsetOutOfRange
	if a.code == engine.None && a.end >= 0 || outOfRange {
		c.monitor.ObserveAnswer(checker.Answer{
			AtNs: c.Now(), Group: uint64(g.ID), Node: uint64(node),
			Epoch: a.epoch, End: a.end, Acknowledged: a.kind == checker.Produce, OutOfRange: outOfRange, Requested: a.requested,
		})
	}
}

// endOfBatch returns the offset after a batch, or -1 if the batch was not acknowledged.
func endOfBatch(batch []byte, a *engine.ProduceResponse) int64 {
	if a.Err != engine.None {
		return -1
	}
	h, err := record.ParseHeader(batch)
	if err != nil {
		return -1
	}
	return a.BaseOffset + h.NextOffset() - h.BaseOffset
}
