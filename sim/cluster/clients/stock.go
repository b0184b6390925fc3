package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// The versions of the requests of stock producers. They have leader epochs, and refusals can name the leader (KIP-951).
const stockProduceVersion, stockMetadataVersion = 10, 12

// pause is a kind of pause that a library makes by its own settings.
type pause int

const (
	retryPause pause = iota
	refreshPause
	reconnectPause
	pauseKinds
)

// stockProducer is a process that writes to one partition with a Kafka library as it comes. It sends one batch at a
// time, with acks=all. Unlike engine/client, it believes what a node tells it, and tries no other node of its own accord.
type stockProducer struct {
	c         Cluster
	client    int
	library   *library
	draw      *sim.Rand
	topic     string
	partition int32

	conns       []*stockConn
	correlation int32
	known       stockMetadata
	batch       *stockBatch // nil if the producer has nothing to send

	wake    sim.Timer
	wakeNs  sim.Time
	longest [pauseKinds]time.Duration // the longest pauses since the last acknowledgement
	trail   []string                  // what the producer has last been told since then
	closed  bool
}

// stockBatch is a batch that has not been acknowledged.
type stockBatch struct {
	bytes    []byte
	done     func(client.ProduceResult)
	outcome  client.Outcome
	sent     bool     // a request with it has no answer yet
	parked   bool     // see library.parks
	failures int      // see library.retry
	retryNs  sim.Time // it is not sent again before then
}

func newStockProducer(c Cluster, number int, l *library, draw *sim.Rand, part *engine.Partition) *stockProducer {
	p := &stockProducer{c: c, client: number, library: l, draw: draw, topic: part.Topic, partition: part.Partition}
	p.known = stockMetadata{epoch: -1, wanted: true, firstLooks: l.firstLooks, seed: draw.Pick(len(c.Nodes()))}
	return p
}

func (p *stockProducer) now() sim.Time { return p.c.Scheduler().Now() }

// maxTrail limits stockProducer.trail.
const maxTrail = 12

// note adds to the trail.
func (p *stockProducer) note(node env.NodeID, what string) {
	line := fmt.Sprintf("%v node %d: %s", time.Duration(p.now()).Round(time.Millisecond), node, what)
	p.trail = append(p.trail[max(len(p.trail)+1-maxTrail, 0):], line)
}

// produce sends a batch until it is acknowledged or refused for good, or the producer is closed.
func (p *stockProducer) produce(batch []byte, done func(client.ProduceResult)) {
	p.batch = &stockBatch{bytes: batch, done: done}
	p.step()
}

// close ends the process. A batch without an acknowledgement ends with a timeout.
func (p *stockProducer) close() {
	p.closed = true
	p.wake.Stop()
	for _, c := range p.conns {
		c.close(errHungUp)
	}
	if p.batch != nil {
		p.finish(engine.RequestTimedOut, -1)
	}
}

// step does what is due. It is called after each event, and at the end of a pause.
func (p *stockProducer) step() {
	if p.closed {
		return
	}
	p.wake.Stop()
	if b := p.batch; b != nil && !b.sent && !b.parked && p.known.leader != 0 && !p.pauses(retryPause, b.retryNs) {
		if c := p.conn(p.known.leader, p.library.parks); c.open() {
			p.send(c, b)
		}
	}
	p.refresh()
}

// pauses reports whether a pause still lasts. If so, step is called again no later than at its end.
func (p *stockProducer) pauses(kind pause, untilNs sim.Time) bool {
	if untilNs <= p.now() {
		return false
	}
	p.longest[kind] = max(p.longest[kind], time.Duration(untilNs-p.now()))
	if !p.wake.Pending() || untilNs < p.wakeNs {
		p.wake.Stop()
		p.wake = p.c.Scheduler().At(untilNs, p.step)
		p.wakeNs = untilNs
	}
	return true
}

func (p *stockProducer) conn(node env.NodeID, forBatches bool) *stockConn {
	i := slices.IndexFunc(p.conns, func(c *stockConn) bool { return c.node == node && c.forBatches == forBatches })
	if i < 0 {
		i = len(p.conns)
		p.conns = append(p.conns, &stockConn{p: p, node: node, forBatches: forBatches})
	}
	return p.conns[i]
}

func (p *stockProducer) send(c *stockConn, b *stockBatch) {
	request := kmsg.NewPtrProduceRequest()
	request.Version = stockProduceVersion
	request.Acks = -1
	request.TimeoutMillis = int32(p.library.produceTimeout.Milliseconds())
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic: p.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.partition, Records: b.bytes}},
	}}
	b.sent = true
	b.outcome.Node = c.node
	b.outcome.Attempts++
	var attempt *runs.Attempt
	attempt = c.send(request, func(body kmsg.Response) {
		b.sent = false
		response, ok := body.(*kmsg.ProduceResponse)
		if !ok {
			b.outcome.UnknownAttempts++
			p.retryLater()
			return
		}
		a := &response.Topics[0].Partitions[0]
		receives(attempt, engine.Code(a.ErrorCode), a.BaseOffset)
		p.produced(a)
	})
	requests(attempt, checker.Produce, p.topic, p.partition, -1)
	if attempt != nil {
		attempt.Batch = slices.Clone(b.bytes)
	}
}

// produced is called with the answer to the batch.
func (p *stockProducer) produced(a *kmsg.ProduceResponseTopicPartition) {
	b := p.batch
	code := engine.Code(a.ErrorCode)
	if perhapsWritten(code) {
		b.outcome.UnknownAttempts++
	}
	if !code.Retriable() {
		p.finish(code, a.BaseOffset)
		return
	}
	hint, epoch := leaderIn(a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch)
	p.note(b.outcome.Node, fmt.Sprintf("%v, %s", code, leaderText(hint, epoch)))
	switch {
	case p.takeHint(hint, epoch):
	case p.library.parks && hint == 0:
		p.park()
	default:
		p.retryLater()
	}
	if !p.library.parks && doubtsLeader(code) {
		p.wantMetadata()
	}
}

func leaderText(leader env.NodeID, epoch int32) string {
	if leader == 0 {
		return "no leader"
	}
	return fmt.Sprintf("leader %d in epoch %d", leader, epoch)
}

// doubtsLeader reports whether librdkafka and Java's client ask for metadata after a refusal that may be repeated.
func doubtsLeader(code engine.Code) bool {
	return !perhapsWritten(code) && code != engine.NotEnoughReplicas && code != engine.ThrottlingQuotaExceeded
}

func (p *stockProducer) retryLater() {
	b := p.batch
	b.failures++
	b.retryNs = p.now() + sim.Time(p.library.retry.after(b.failures, p.draw))
	if p.library.parks && p.now() >= p.known.refreshNs {
		p.wantMetadata()
	}
}

func (p *stockProducer) park() {
	p.batch.parked = true
	p.wantMetadata()
}

func (p *stockProducer) finish(code engine.Code, offset int64) {
	b := p.batch
	p.batch = nil
	if code == engine.None {
		clear(p.longest[:])
		p.trail = nil
	}
	b.outcome.Err = code
	b.outcome.Unknown = code != engine.None && b.outcome.UnknownAttempts > 0
	b.done(client.ProduceResult{Outcome: b.outcome, BaseOffset: offset})
}

// disconnected is called when a connection has ended or was refused.
func (p *stockProducer) disconnected(c *stockConn, wasUp bool) {
	if c == p.known.source {
		p.notAnswered()
	}
	switch l := p.library; {
	case l.parks:
		if c.forBatches && !wasUp && p.batch != nil && c.node == p.known.leader {
			p.park()
		}
	case wasUp || l.rescan == 0:
		p.wantMetadata()
	}
}
