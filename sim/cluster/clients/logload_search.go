package clients

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
)

// This file has the requests that clients send more seldom: they ask for offsets by timestamp and by leader
// epoch, and for producer ids. The cluster judges the answers when a node gives them, so they are not in the
// history of the load.

// search sends one of these requests, and calls then() when it has ended.
func (c *logClient) search(part int, then func()) {
	switch c.draw.Pick(10) {
	case 0:
		c.listAt(part, engine.Earliest, then)
	case 1:
		c.listAt(part, engine.MaxTimestamp, then)
	case 2, 3:
		c.epochEnd(part, then)
	case 4:
		c.stray(part, then)
	case 5:
		// Nodes reserve a thousand ids at a time, and many producers may start at once.
		c.newIDs(int(c.draw.Between(1, 1200)), then)
	default:
		c.listAt(part, c.soughtMs(), then)
	}
}

// listAt asks for the offset of a timestamp.
func (c *logClient) listAt(part int, timestamp int64, then func()) {
	p := &c.load.parts[part]
	c.api.ListOffsets(p.Topic, p.Partition, timestamp, time.Duration(c.load.spec.DeadlineNs), func(r client.ListOffsetsResult) {
		c.record(uint64(r.Offset), uint64(r.Err))
		then()
	})
}

// record adds the answer to one of the requests of this file to the trace.
func (c *logClient) record(answer, code uint64) {
	c.load.cluster.Scheduler().Record(sim.KindClient, uint64(c.id), answer, code, nil)
}

// soughtMs returns the timestamp for a search: the present, the future, the distant past, any time since the
// run began or, most often, one at or beside the timestamp of a record that this client has sent.
func (c *logClient) soughtMs() int64 {
	now := c.load.cluster.Clock().Wall() / int64(time.Millisecond)
	switch kind := c.draw.Pick(8); {
	case kind == 0:
		return now
	case kind == 1:
		return now + c.draw.Between(1, time.Hour.Milliseconds())
	case kind == 2:
		return c.draw.Between(0, now)
	case kind == 3 || len(c.sentMs) == 0:
		return now - c.draw.Between(0, c.load.cluster.Scheduler().Now()/int64(time.Millisecond))
	default:
		return c.sentMs[c.draw.Pick(len(c.sentMs))] + c.draw.Between(-1, 1)
	}
}

// timeMs returns the timestamp for a record that is sent now. Some records are older, in any order.
func (c *logClient) timeMs(nowMs int64) int64 {
	w := &c.load.spec
	if w.AgeNs > 0 && c.draw.Chance(1, 3) {
		nowMs -= c.draw.Between(0, w.AgeNs/int64(time.Millisecond))
	}
	if c.load.coarse {
		nowMs -= nowMs % time.Second.Milliseconds()
	}
	if w.SearchesPerMinute > 0 {
		const kept = 16
		c.sentMs = append(c.sentMs, nowMs)
		c.sentMs = c.sentMs[max(0, len(c.sentMs)-kept):]
	}
	return nowMs
}

// atMost calls then() when the returned function is called for the first time, but not later than after
// the timeout of an attempt.
func (c *logClient) atMost(then func()) (end func()) {
	ended := false
	end = func() {
		if !ended {
			ended = true
			then()
		}
	}
	c.load.cluster.Scheduler().After(time.Duration(c.load.spec.AttemptTimeoutNs), end)
	return end
}

// epochEnd asks where the records of a leader epoch end, as consumers do after a change of leaders. It asks
// the leader that the client knows, or any node.
func (c *logClient) epochEnd(part int, then func()) {
	l, p := c.load, &c.load.parts[part]
	node := c.api.Leader(p.Topic, p.Partition)
	if node == 0 {
		node = anyNode(l.cluster, c.draw)
	}
	epoch := int32(c.draw.Between(max(0, int64(c.epoch)-6), int64(c.epoch)+1))
	end := c.atMost(then)
	failed := func(error) { end() }
	if c.kafka != nil {
		request := kmsg.NewPtrOffsetForLeaderEpochRequest()
		request.Version = 4
		topic, one := kmsg.NewOffsetForLeaderEpochRequestTopic(), kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		one.Partition, one.LeaderEpoch = p.Partition, epoch
		topic.Topic, topic.Partitions = p.Topic, []kmsg.OffsetForLeaderEpochRequestTopicPartition{one}
		request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{topic}
		c.kafka.exchange(node, request, func(kmsg.Response) { end() }, failed)
		return
	}
	l.cluster.Send(c.id, node, OverheadBytes, func(to Node, reply func(int, func())) {
		to.EpochEnd(engine.EpochEndRequest{Topic: p.Topic, Partition: p.Partition, Epoch: epoch, LeaderEpoch: -1}, func(a engine.EpochEndResponse) {
			reply(OverheadBytes, func() {
				c.record(uint64(a.EndOffset), uint64(a.Err))
				end()
			})
		})
	}, failed)
}

// newIDs asks any node for a number of producer ids. If the client gets its own id from the cluster, it uses
// one of them, like a program that has started again.
func (c *logClient) newIDs(count int, then func()) {
	l, end := c.load, c.atMost(then)
	node, failed := anyNode(l.cluster, c.draw), func(error) { end() }
	got := func(id int64) {
		c.record(uint64(id), 0)
		if id >= 0 && c.assigned {
			c.produceAs(id)
		}
		end()
	}
	if c.kafka != nil {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.Version = int16(count % 6)
		c.kafka.exchange(node, request, func(r kmsg.Response) { got(r.(*kmsg.InitProducerIDResponse).ProducerID) }, failed)
		return
	}
	l.cluster.Send(c.id, node, OverheadBytes, func(to Node, reply func(int, func())) {
		last, left := int64(-1), count
		for range count {
			to.NewProducerID(time.Duration(l.spec.AttemptTimeoutNs), func(id int64, code engine.Code) {
				if code == engine.None {
					last = id
				}
				if left--; left == 0 {
					reply(OverheadBytes, func() { got(last) })
				}
			})
		}
	}, failed)
}

// The first of the producer ids that clients choose while others get theirs from the cluster, and the first of
// those that the method stray uses. Those of the cluster are random, so they hit neither.
const (
	chosenIDs = int64(1) << 61
	strayIDs  = int64(1) << 62
)

// chosenID returns the producer id that a client chooses itself.
func (l *LogLoad) chosenID(client int) int64 {
	if l.spec.AssignedIDs > 0 {
		return chosenIDs + int64(client)
	}
	return int64(client) + 1
}

// stray sends a batch under a producer id that several clients use at the same time, like instances of a program
// that do not know of each other. Its epoch and its sequence are near the last ones that this client has used.
// The partition may store the batch, refuse it, or take it for an earlier one. So nobody can tell from the answer
// whether the batch was stored.
func (c *logClient) stray(part int, then func()) {
	at := c.begin(checker.Produce, part)
	p, s := &c.load.parts[part], &c.strays
	batch := c.batch(&c.load.ops[at])
	count := int32(len(c.load.ops[at].Values))
	switch c.draw.Pick(6) {
	case 0:
		s.epoch, s.next = int16(c.draw.Between(0, int64(s.epoch)+2)), 0
	case 1:
		s.next = producer.NextSequence(s.next, int32(c.draw.Between(-3, 3))&math.MaxInt32)
	case 2:
		s.next = math.MaxInt32 - int32(c.draw.Pick(3))
	default: // the sequence that follows
	}
	record.SetProducer(batch, strayIDs+c.draw.Between(0, 1), s.epoch, s.next)
	c.api.Produce(p.Topic, p.Partition, batch, time.Duration(c.load.spec.DeadlineNs), func(r client.ProduceResult) {
		if r.Err == engine.None {
			s.next = producer.NextSequence(s.next, count)
			r.Outcome.Err, r.Unknown, r.UnknownAttempts = engine.RequestTimedOut, true, max(r.UnknownAttempts, r.Attempts)
		}
		c.end(at, r.Outcome, nil)
		then()
	})
}

// produceAs makes the client an idempotent producer with this id in each partition.
func (c *logClient) produceAs(id int64) {
	c.producer, c.senders = id, nil
	for _, p := range c.load.parts {
		c.senders = append(c.senders, c.api.NewProducer(p.Topic, p.Partition, id, 0))
	}
}

// sequenced is a connection of an idempotent producer whose sequence numbers begin at `first`. A partition
// accepts any sequence from a producer that it does not know, and 0 follows after the largest one.
type sequenced struct {
	client.Conn
	first int32
}

// Produce sends the batch with its sequence moved. Only later epochs must begin at 0.
func (s sequenced) Produce(node env.NodeID, r engine.ProduceRequest, done func(engine.ProduceResponse, error)) {
	if h, err := record.ParseHeader(r.Batch); err == nil && h.ProducerID >= 0 && h.ProducerEpoch == 0 {
		r.Batch = append([]byte(nil), r.Batch...)
		record.SetProducer(r.Batch, h.ProducerID, 0, producer.NextSequence(s.first, h.BaseSequence))
	}
	s.Conn.Produce(node, r, done)
}
