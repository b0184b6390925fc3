package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
)

// watchedNode passes requests of clients to a node. It also reports the node's answers to the
// oracles, and to the prober, which counts rare situations.
type watchedNode struct {
	kafka.Node
	p *process
}

func (p *process) watched() watchedNode { return watchedNode{p.node, p} }

// Produce passes the request to the node, and reports the answer to the oracles and the prober.
func (n watchedNode) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	c := n.p.c
	judge := c.judge.Answers.Produce(n.p.Process, &r)
	n.p.node.Produce(r, func(a engine.ProduceResponse) {
		c.probes.Refused(a.Err, n.p.node)
		c.probes.Produced(a.Err)
		judge(&a)
		done(a)
	})
}

// Fetch passes the request to the node, and reports the answer to the oracles and the prober.
func (n watchedNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	c := n.p.c
	askedNs, judge := c.Now(), c.judge.Answers.Fetch(n.p.Process, &r)
	n.p.node.Fetch(r, func(a engine.FetchResponse) {
		c.probes.Fetched(&r, &a, c.Now()-askedNs)
		n.fromOldSegment(&r, &a)
		judge(&a)
		done(a)
	})
}

// fromOldSegment is called when a node has answered a fetch. It counts the answers for which the
// node read an old segment, because the compacted one was not on the disk yet.
func (n watchedNode) fromOldSegment(r *engine.FetchRequest, a *engine.FetchResponse) {
	if !n.p.c.Schedule.Workload.Compacted() || a.Err != engine.None || len(a.Batches) == 0 {
		return
	}
	for _, g := range n.p.c.Groups {
		if g.Part.Topic == r.Topic && g.Part.Partition == r.Partition && r.Offset < g.CompactedTo {
			log := n.p.Host.Process.LogOf(g)
			n.p.c.probes.ReachIf(log != nil && log.Compacting(), probes.StandInRead)
		}
	}
}

// ListOffsets passes the request to the node, and reports the answer to the oracles.
func (n watchedNode) ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	judge := n.p.c.judge.Answers.ListOffsets(n.p.Process, &r)
	n.p.node.ListOffsets(r, func(a engine.ListOffsetsResponse) {
		judge(&a)
		done(a)
	})
}

// DeleteRecords passes the request to the node, and reports the answer to the oracles and the prober.
func (n watchedNode) DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	judge := n.p.c.judge.Answers.DeleteRecords(n.p.Process, &r)
	n.p.node.DeleteRecords(r, func(a engine.DeleteRecordsResponse) {
		n.p.c.probes.Deleted(&r, &a)
		judge(&a)
		done(a)
	})
}

// EpochEnd passes the request to the node, and reports the answer to the oracle.
func (n watchedNode) EpochEnd(r engine.EpochEndRequest, done func(engine.EpochEndResponse)) {
	judge := n.p.c.judge.Answers.EpochEnd(n.p.Process, &r)
	n.p.node.EpochEnd(r, func(a engine.EpochEndResponse) {
		judge(&a)
		done(a)
	})
}

// NewProducerID passes the request to the node, and reports the answer to the oracle.
func (n watchedNode) NewProducerID(timeout time.Duration, done func(id int64, code engine.Code)) {
	judge := n.p.c.judge.Answers.ProducerID(n.p.Process)
	n.p.node.NewProducerID(timeout, func(id int64, code engine.Code) {
		judge(id, code)
		done(id, code)
	})
}

// kafkaListener answers requests in Kafka's protocol for a process. A real node does this on a
// socket.
type kafkaListener struct {
	server *kafka.Server
	opener record.Opener
}

// requestTakes is the time that a node spends with each Kafka request, as far as quotas are concerned.
const requestTakes = 5 * time.Millisecond

// AnswerKafka implements clients.Node.
func (n watchedNode) AnswerKafka(on *clients.Connection, b []byte, done func(answer []byte)) (accepted bool) {
	var session *kafka.FetchSession
	if on != nil {
		server := n.listener().server
		if on.Server != nil && on.Server != server {
			return false
		}
		on.Server = server
		session = &on.Session
	}
	n.answerKafka(b, 0, session, func(answer []byte, _ bool) { done(answer) })
	return true
}

func (n watchedNode) listener() *kafkaListener {
	p := n.p
	if p.kafka == nil {
		p.kafka = &kafkaListener{server: kafka.NewServer(n, p.node.Guide())}
		p.kafka.server.Clock = p.of.Clock()
		p.kafka.server.Protected = true
		p.kafka.server.SuperUsers = []string{access.UserPrefix + clients.SuperUser}
	}
	return p.kafka
}

// answerKafka answers a request on a connection of the given age. The request does not begin with its length. It also
// tells done() whether to close the connection instead of sending the answer.
func (n watchedNode) answerKafka(
	b []byte, age time.Duration, session *kafka.FetchSession, done func(answer []byte, closes bool),
) {
	p := n.p
	l := n.listener()
	r, err := kafka.ReadRequest(b)
	if err != nil {
		p.c.found.Violate(clientside.OracleKafka, "a node cannot read a client's request: "+err.Error())
		return
	}
	name, host, _ := strings.Cut(r.Client, "@")
	r.Principal, r.Host, r.Spent = access.UserPrefix+name, host, requestTakes
	r.Age = age
	r.Session = session
	r.Open(&l.opener)
	judge := p.c.judge.Kafka.Asked(p.Process, r, b)
	l.server.Handle(r, func(a *kafka.Response) {
		if a == nil {
			p.c.found.Violate(clientside.OracleKafka, "a node gives no response although the client waits for one")
			return
		}
		a.Finish()
		judge(a)
		b := slices.Concat(a.Pieces(nil)...)
		closes := a.Close
		a.Release()
		done(b, closes)
	})
}
