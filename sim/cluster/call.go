package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/judge/accessmodel"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Errors that a client can get for a request. If a link is cut or loses a message, the client gets
// neither an answer nor an error.
var (
	errRefused = fmt.Errorf("connection refused: %w", client.ErrNotSent)
	errReset   = errors.New("connection reset")
)

// resetBytes is the size of the packet that refuses or resets a connection.
const resetBytes = 40

// clientAddr returns the address of client n, counted from 0.
func clientAddr(n int) netmodel.Addr { return netmodel.ClientBase + netmodel.Addr(n) }

// pendingCall is a request that a process has received but not answered yet.
type pendingCall struct {
	process *process
	request *request
	client  netmodel.Addr
	index   int // position in process.calls; -1 if the request was answered or its connection reset
	closed  bool
	failed  func(error)
}

// request is a request of a client to a host. It begins when the client sends it and ends when the
// answer or an error reaches the client. If the request or its answer is lost, the host still
// remembers the request for a time (forgetAsked). If the connection is reset in that time, the
// client gets an error.
type request struct {
	host   *host
	client netmodel.Addr
	at     sim.Time
	failed func(error)
	over   bool

	attempt *Attempt // nil if nobody observes the run
}

// forgetAsked is how long a request without an answer is kept. No client waits that long.
const forgetAsked = sim.Time(time.Minute)

func (h *host) newRequest(client netmodel.Addr, failed func(error)) *request {
	now := h.c.k.Now()
	h.c.livelock.Requests++
	if n := len(h.requests); n == cap(h.requests) {
		h.requests = slices.DeleteFunc(h.requests, func(a *request) bool { return a.over || now-a.at > forgetAsked })
	}
	a := &request{host: h, client: client, at: now}
	a.failed = func(err error) {
		a.attempt.Ends(h.c.k.Now(), err)
		failed(err)
	}
	h.requests = append(h.requests, a)
	return a
}

// end ends the request and calls `deliver`, which gives the answer or the error to the client. It
// does nothing if the request has already ended.
func (a *request) end(deliver func()) {
	if !a.over {
		a.over = true
		a.attempt.Ends(a.host.c.k.Now(), nil)
		deliver()
	}
}

// resetClients resets the connections of all clients to a host. Each waiting
// client gets an error, even if its request or the answer is still on its way.
func (c *Cluster) resetClients(h *host) {
	all := h.requests
	h.requests = nil
	for _, a := range all {
		if !a.over && c.k.Now()-a.at <= forgetAsked {
			a.over = true
			c.probes.Reach(probes.ConnectionReset)
			c.net.Transfer(h.addr(), a.client, resetBytes, func() { a.failed(errReset) })
		}
	}
}

// call implements World.Call. It also returns the Attempt that the observer got, or nil if there is
// no observer.
func (c *Cluster) call(from int, to env.NodeID, bytes int, invoke func(n *engine.Node, reply func(bytes int, deliver func())), failed func(error)) *Attempt {
	addr, h := clientAddr(from), c.hosts[to-1]
	a := h.newRequest(addr, failed)
	a.attempt = c.attempt(from, to)
	failed = func(err error) { a.end(func() { a.failed(err) }) }
	c.net.Transfer(addr, h.addr(), bytes, func() {
		p := h.process
		switch {
		case h.unpowered:
			return
		case p == nil, !p.ready:
			c.net.Transfer(h.addr(), addr, resetBytes, func() { failed(errRefused) })
			c.probes.Reach(probes.ConnectionRefused)
			return
		}
		t := &pendingCall{process: p, request: a, client: addr, index: len(p.calls), failed: failed}
		p.calls = append(p.calls, t)
		p.loop.Do(func() { invoke(p.node, t.reply) })
	})
	return a.attempt
}

func (t *pendingCall) reply(bytes int, deliver func()) {
	if t.closed {
		return
	}
	if t.index < 0 {
		panic("cluster: a request was answered twice")
	}
	t.forget()
	t.process.c.net.Transfer(t.process.host.addr(), t.client, bytes, func() { t.request.end(deliver) })
}

func (t *pendingCall) forget() {
	calls := t.process.calls
	last := len(calls) - 1
	moved := calls[last]
	calls[t.index], moved.index = moved, t.index
	calls[last] = nil
	t.process.calls = calls[:last]
	t.index = -1
}

// reset closes the client connections of a process that has ended. Clients that wait for an answer
// get an error.
func (c *Cluster) reset(p *process) {
	calls := p.calls
	p.calls = nil
	for _, t := range calls {
		t.index, t.closed = -1, true
		if t.request.over {
			continue
		}
		c.probes.Reach(probes.ConnectionReset)
		c.net.Transfer(p.host.addr(), t.client, resetBytes, func() { t.failed(errReset) })
	}
}

// watchedNode passes requests of clients to a node. It also reports the node's answers to the
// oracles, and to the prober, which counts rare situations.
type watchedNode struct {
	*engine.Node
	c  *Cluster
	id env.NodeID
}

// clock returns what the clock of the node's machine shows.
func (n watchedNode) clock() int64 { return n.c.hosts[n.id-1].clock.local(n.c.k.Now()) }

// Produce passes the request to the node, and reports the answer to the oracles and the prober.
func (n watchedNode) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	asked := n.clock()
	n.Node.Produce(r, func(a engine.ProduceResponse) {
		n.c.judgeAppendTime(&a)
		n.c.probes.Refused(a.Err, n.Node)
		n.c.probes.Produced(a.Err)
		n.judgeRefusal(&r, a.Err)
		n.c.judgeAnswer(n.id, &clientAnswer{checker.Produce, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.Timeout), -1, endOfBatch(r.Batch, &a)})
		done(a)
	})
}

// Fetch passes the request to the node, and reports the answer to the oracles and the prober.
func (n watchedNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	askedNs, asked, atOnce := n.c.k.Now(), n.clock(), n.mustNotWait(&r)
	q := n.asks(r.Topic, r.Partition)
	n.Node.Fetch(r, func(a engine.FetchResponse) {
		n.c.toldEnd(n.id, r.Topic, r.Partition, a.Err, a.HighWatermark)
		n.c.probes.Fetched(&r, &a, n.c.k.Now()-askedNs)
		n.fromOldSegment(&r, &a)
		n.judgeTurn(&r, &a)
		q.judge(a.Err, func() string { return fmt.Sprintf("the answer to a fetch at offset %d", r.Offset) },
			func(m *logmodel.Partition) string {
				return cmp.Or(q.wrongLimits(a.LogStart, a.HighWatermark), m.WrongBatches(q.asked, r.Offset, a.Batches))
			})
		n.c.judgeAnswer(n.id, &clientAnswer{checker.Fetch, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.MaxWait), r.Offset, a.HighWatermark})
		if atOnce {
			n.judgeWait(&a, asked)
		}
		done(a)
	})
}

// ListOffsets passes the request to the node, and reports the answer to the oracles.
func (n watchedNode) ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	asked, q := n.clock(), n.asks(r.Topic, r.Partition)
	n.Node.ListOffsets(r, func(a engine.ListOffsetsResponse) {
		end := int64(-1)
		if r.Timestamp == engine.Latest {
			end = a.Offset
			n.c.toldEnd(n.id, r.Topic, r.Partition, a.Err, a.Offset)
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
		n.c.judgeAnswer(n.id, &clientAnswer{checker.ListOffsets, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.Timeout), -1, end})
		done(a)
	})
}

// DeleteRecords passes the request to the node, and reports the answer to the oracles and the prober.
func (n watchedNode) DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	asked := n.clock()
	n.Node.DeleteRecords(r, func(a engine.DeleteRecordsResponse) {
		n.c.probes.Deleted(&r, &a)
		n.c.judgeAnswer(n.id, &clientAnswer{checker.DeleteRecords, r.Topic, r.Partition, a.Err, a.LeaderEpoch, asked, int64(r.Timeout), r.Offset, -1})
		done(a)
	})
}

// AnswerKafka answers a request in Kafka's protocol.
func (n watchedNode) AnswerKafka(b []byte, done func(answer []byte)) {
	n.c.hosts[n.id-1].process.answerKafka(b, done)
}

// kafkaListener answers requests in Kafka's protocol for a process. A real node does this on a
// socket.
type kafkaListener struct {
	server *kafka.Server
	opener record.Opener
	meter  accessmodel.Meter
	doubts doubts
}

// requestTakes is the time that a node spends with each Kafka request, as far as quotas are concerned.
const requestTakes = 5 * time.Millisecond

// answerKafka answers a Kafka request. The parameter b contains the request without the length that
// precedes it on a connection. answerKafka must be called on the event loop of the process.
func (p *process) answerKafka(b []byte, done func(answer []byte)) {
	if p.kafka == nil {
		p.kafka = &kafkaListener{server: kafka.NewServer(watchedNode{p.node, p.c, p.host.id})}
		p.kafka.server.Clock = (*clock)(p)
		p.kafka.server.Protected, p.kafka.server.SuperUsers = true, []string{access.UserPrefix + clients.SuperUser}
	}
	r, err := kafka.ReadRequest(b)
	if err != nil {
		p.c.found.Violate(clients.OracleKafka, "a node cannot read a client's request: "+err.Error())
		return
	}
	name, host, _ := strings.Cut(r.Client, "@")
	r.Principal, r.Host, r.Spent = access.UserPrefix+name, host, requestTakes
	r.Open(&p.kafka.opener)
	judge, doubts := p.judges(r, b), p.kafka.doubts.count
	p.kafka.server.Handle(r, func(a *kafka.Response) {
		if a == nil {
			p.c.found.Violate(clients.OracleKafka, "a node gives no response although the client waits for one")
			return
		}
		a.Finish()
		p.judgePause(r, a)
		p.judgeResponse(doubts, a.Body)
		judge(a.Body)
		b := a.AppendTo(nil)
		a.Release()
		done(b)
	})
}

// judges returns a function that tells the oracles about the answer to a request, which has the bytes b.
func (p *process) judges(r *kafka.Request, b []byte) func(kmsg.Response) {
	judge, ordinary := func(kmsg.Response) {}, r.Principal != access.UserPrefix+clients.SuperUser
	if r.Body == nil {
		return judge
	}
	body := r.Body
	if ordinary {
		again, _ := kafka.ReadRequest(b) // the server removes from r.Body what the user may not do
		body = again.Body
	}
	if _, offsets := body.(*kmsg.OffsetFetchRequest); p.c.groupModel != nil && (!ordinary || !offsets) { // an ordinary user may not see all offsets
		judge = p.c.groupModel.Asked(p.host.id, body)
	}
	if !ordinary {
		return judge
	}
	before := p.accessRules()
	return func(a kmsg.Response) {
		judge(a)
		now := p.accessRules()
		if len(now) != len(before) || len(now) > 0 && &now[0] != &before[0] {
			return // the rules have changed, so both the old and the new ones may have decided
		}
		seen, u := body.ResponseKind(), accessmodel.User{Principal: r.Principal, Host: r.Host, Rules: now}
		if err := seen.ReadFrom(a.AppendTo(nil)); err != nil {
			p.c.found.Rule(accessmodel.Oracle, err.Error())
			return
		}
		problem := u.Judge(body, seen)
		if problem != "" {
			problem = fmt.Sprintf("%s from %q, %s version %d: %s", r.Principal, r.Host, kmsg.NameForKey(r.Key), r.Version, problem)
		}
		p.c.found.Rule(accessmodel.Oracle, problem)
	}
}

// judgePause tells the oracle for quotas how long a client has to pause after a request.
func (p *process) judgePause(r *kafka.Request, a *kafka.Response) {
	used := accessmodel.Used{quota.RequestTime: int64(r.Spent)}
	switch kmsg.Key(r.Key) {
	case kmsg.Produce:
		used[quota.ProducedBytes] = int64(r.Size)
	case kmsg.Fetch:
		used[quota.FetchedBytes] = int64(a.RecordBytes())
	default:
	}
	var quotas []quota.Quota
	if state := p.node.Cluster(); state != nil {
		quotas = state.Quotas().All()
	}
	problem := p.kafka.meter.Judge((*clock)(p).Monotonic(), quotas, strings.TrimPrefix(r.Principal, access.UserPrefix), r.Client, used, a.Pause)
	if told, ok := a.Body.(kmsg.ThrottleResponse); ok && problem == "" {
		if ms, _ := told.Throttle(); int64(ms) != a.Pause.Milliseconds() {
			problem = fmt.Sprintf("a client that has to pause for %v is told %d ms", a.Pause, ms)
		}
	}
	p.c.found.Rule(accessmodel.OracleQuotas, problem)
}

// accessRules returns the access rules that the node knows. It is the same list until the rules change.
func (p *process) accessRules() []access.Rule {
	if state := p.node.Cluster(); state != nil {
		return state.Rules().All()
	}
	return nil
}
