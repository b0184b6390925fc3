package judge

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Answers passes the answers of nodes to the oracles. Each exported method is called when a request arrives at a node. It
// returns a function that must be called with the answer, before the node handles anything else.
type Answers struct {
	*Judge
	producerIDs map[int64]env.NodeID // the producer ids that the nodes have given out
	lacking     map[followerOf]lacking
	missed      perProcess[map[env.GroupID]missedAppends]
	producing   perProcess[produces]
}

// produces counts the produce requests of a process.
type produces struct {
	open   int // those without an answer
	served int // those with another answer than THROTTLING_QUOTA_EXCEEDED
}

func newAnswers(c *Judge) *Answers {
	return &Answers{Judge: c, producerIDs: map[int64]env.NodeID{}, lacking: map[followerOf]lacking{}}
}

// Produce is called for a request to append a batch.
func (c *Answers) Produce(p *view.Process, r *engine.ProduceRequest) func(*engine.ProduceResponse) {
	asked := c.arrives(p, checker.Produce, r.Topic, r.Partition, r.Timeout)
	asked.transactional = r.TransactionalID != ""
	producing := c.producing.of(p)
	asked.behindOthers = producing.open > 0 || replicates(p, asked.group)
	producing.open++
	servedBefore := producing.served
	c.Outages.produceArrives(asked.group, p)
	return func(a *engine.ProduceResponse) {
		// A request that waits for its node to lead can be overtaken, and then waits behind the later one.
		asked.behindOthers = asked.behindOthers || producing.served > servedBefore
		producing.open--
		if a.Err != engine.ThrottlingQuotaExceeded {
			producing.served++
		}
		c.Retention.judgeAppendTime(a)
		c.Logs.judgeRefusal(p, r, a.Err)
		c.judgeAnswer(p.Host.ID, &clientAnswer{asked, a.Err, a.LeaderEpoch, -1, endOfBatch(r.Batch, a)})
	}
}

// Fetch is called for a request to read records.
func (c *Answers) Fetch(p *view.Process, r *engine.FetchRequest) func(*engine.FetchResponse) {
	asked := c.arrives(p, checker.Fetch, r.Topic, r.Partition, r.MaxWait)
	atOnce, q := mustNotWait(p, asked.group, r), c.Logs.asks(p, r.Topic, r.Partition)
	confirmed := func(engine.Code) {}
	if r.Linearizable {
		confirmed = c.Messages.linearizable(p, c.loaded(r.Topic, r.Partition))
	}
	return func(a *engine.FetchResponse) {
		confirmed(a.Err)
		c.Logs.ToldEnd(p.Host.ID, r.Topic, r.Partition, a.Err, a.HighWatermark)
		c.Kafka.judgeTurn(p, r, a)
		q.judge(a.Err, func() string { return fmt.Sprintf("the answer to a fetch at offset %d", r.Offset) },
			func(m *logmodel.Partition) string {
				return cmp.Or(q.wrongLimits(a.LogStart, a.HighWatermark), m.WrongBatches(q.asked, r.Offset, a.Batches))
			})
		if asked.follower = a.Follower && r.Rack != "" && (q.about == nil || p.Leading(q.about) == nil); asked.follower {
			c.judgeFollower(&q, r, a)
		}
		c.judgeAnswer(p.Host.ID, &clientAnswer{asked, a.Err, a.LeaderEpoch, r.Offset, a.HighWatermark})
		if atOnce {
			c.judgeWait(p, a, asked.askedNs)
		}
	}
}

// ListOffsets is called for a request for an offset.
func (c *Answers) ListOffsets(p *view.Process, r *engine.ListOffsetsRequest) func(*engine.ListOffsetsResponse) {
	asked, q := c.arrives(p, checker.ListOffsets, r.Topic, r.Partition, r.Timeout), c.Logs.asks(p, r.Topic, r.Partition)
	confirmed := c.Messages.linearizable(p, c.loaded(r.Topic, r.Partition))
	return func(a *engine.ListOffsetsResponse) {
		confirmed(a.Err)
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
		c.judgeAnswer(p.Host.ID, &clientAnswer{asked, a.Err, a.LeaderEpoch, -1, end})
	}
}

// DeleteRecords is called for a request to delete the oldest records.
func (c *Answers) DeleteRecords(p *view.Process, r *engine.DeleteRecordsRequest) func(*engine.DeleteRecordsResponse) {
	asked := c.arrives(p, checker.DeleteRecords, r.Topic, r.Partition, r.Timeout)
	return func(a *engine.DeleteRecordsResponse) {
		c.judgeAnswer(p.Host.ID, &clientAnswer{asked, a.Err, a.LeaderEpoch, r.Offset, -1})
	}
}

// EpochEnd is called for a request for the end of a leader epoch.
func (c *Answers) EpochEnd(p *view.Process, r *engine.EpochEndRequest) func(*engine.EpochEndResponse) {
	q, confirmed := c.Logs.asks(p, r.Topic, r.Partition), c.Messages.linearizable(p, c.loaded(r.Topic, r.Partition))
	return func(a *engine.EpochEndResponse) {
		confirmed(a.Err)
		q.judge(a.Err, func() string {
			return fmt.Sprintf("the answer for epoch %d is epoch %d up to offset %d", r.Epoch, a.Epoch, a.EndOffset)
		}, func(m *logmodel.Partition) string { return m.WrongEpochEnd(q.asked, r.Epoch, a.Epoch, a.EndOffset) })
	}
}

// OracleProducerIDs is the oracle for the ids that idempotent producers get from the cluster. If two producers
// had the same id, a partition would take the records of one for repeated records of the other.
const OracleProducerIDs = "producer-ids"

var asksForIDs = runs.Subject{Runs: "runs in which producers ask for ids", In: func(s *schedule.Schedule) bool {
	return s.Workload.AssignedIDs > 0
}}

var _ = runs.Declare(asksForIDs, checker.Oracle{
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
		if len(c.producerIDs) > 0 {
			c.found.Rule(OracleProducerIDs, wrong)
		}
		c.producerIDs[id] = p.Host.ID
	}
}

// clientRequest is one attempt of a client, as it has arrived at a node.
type clientRequest struct {
	kind          checker.OpKind
	topic         string
	partition     int32
	group         *view.Group // nil if the node did not know the partition
	askedNs       int64       // what the clock of the node showed when the request arrived
	timeoutNs     int64       // the timeout in the request, or 0
	transactional bool
	behindOthers  bool // the node has worked on another produce since this one arrived
	follower      bool // the client has named a rack, and a node that does not lead has answered
}

func (c *Answers) arrives(p *view.Process, kind checker.OpKind, topic string, partition int32, timeout time.Duration) clientRequest {
	return clientRequest{
		kind: kind, topic: topic, partition: partition, group: c.groupKnownTo(p, topic, partition), askedNs: p.Host.Local(), timeoutNs: int64(timeout),
	}
}

// groupKnownTo returns the group that a process knows as a partition, or nil. In a managed cluster, its metadata may be old.
func (c *Answers) groupKnownTo(p *view.Process, topic string, partition int32) *view.Group {
	if !c.Schedule.Managed {
		return c.loaded(topic, partition)
	}
	if s := p.Node.Cluster(); s != nil {
		if t := s.Topic(topic); t != nil && !t.Deleting {
			if id := int(t.Group(partition)); id > 0 && id <= len(c.Groups) {
				return c.Groups[id-1]
			}
		}
	}
	return nil
}

// loaded returns the group of a partition if it belongs to the load's topic, which is never deleted. Otherwise it returns nil.
func (c *Answers) loaded(topic string, partition int32) *view.Group {
	if topic != clients.Topic || int(partition) >= len(c.Loaded) {
		return nil
	}
	return c.GroupOf(partition)
}

// clientAnswer is the answer of a node to one attempt of a client. The oracles get it when the node
// sends it, because they compare it with the node's state, which may change soon after.
type clientAnswer struct {
	clientRequest
	code      engine.Code
	epoch     int32
	requested int64 // the offset that the client has asked for, or -1
	end       int64 // the end of the log, or of the acknowledged batch, according to the answer; or -1
}

var (
	topicInFlux = excuse.Declare(excuse.Excuse{
		Name: "topic-in-flux", Oracles: []string{OracleHonestErrors},
		When: "the partition is not one of the load's first topic, and is missing in the metadata of the node", Until: "the node knows it at both request and answer",
	})
	otherTopic = excuse.Declare(excuse.Excuse{
		Name: "other-topic", Oracles: []string{checker.Recency},
		When: "the answer is not about the load's first topic", Until: excuse.EndOfRun,
	})
)

// judgeAnswer passes an answer to the oracles.
func (c *Answers) judgeAnswer(node env.NodeID, a *clientAnswer) {
	if a.code == engine.UnknownServerError {
		c.found.Rule(OracleHonestErrors, fmt.Sprintf("node %d answers a %v for %s/%d with %v, after which clients give up", node, a.kind, a.topic, a.partition, a.code))
	}
	h, g := c.Hosts[node-1], c.loaded(a.topic, a.partition)
	c.Kafka.noteDoubt(h.Process, a)
	if a.code != engine.None && h.RunsNode() {
		c.judgeError(h.Process, a)
	}
	if claims := cmp.Or(g, a.group); claims != nil {
		c.Searches.noteClaim(claims, h, a.code)
	}
	outOfRange := a.code == engine.OffsetOutOfRange
	if !outOfRange && (a.code != engine.None || a.end < 0) || c.found.Excuses(checker.Recency, otherTopic, g == nil) ||
		c.found.Excuses(checker.Recency, givenUp, h.GivenUp) || c.found.Excuses(checker.Recency, singleCopy, g.Unreplicated != nil) {
		return
	}
	c.monitor.ObserveAnswer(checker.Answer{
		AtNs: c.Now(), Group: uint64(g.ID), Node: uint64(node),
		Epoch: a.epoch, End: a.end, Acknowledged: a.kind == checker.Produce, OutOfRange: outOfRange, Requested: a.requested, Follower: a.follower,
	})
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
