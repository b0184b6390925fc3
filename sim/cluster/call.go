package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Errors that a client can get for a request. If a link is cut or loses a message, the client gets
// neither an answer nor an error.
var (
	errRefused = fmt.Errorf("connection refused: %w", client.ErrNotSent)
	errReset   = errors.New("connection reset")
)

// resetBytes is the size of the packet that refuses or resets a connection.
const resetBytes = 40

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

	attempt *runs.Attempt // nil if nobody observes the run
}

// forgetAsked is how long a request without an answer is kept. No client waits that long.
const forgetAsked = sim.Time(time.Minute)

func (h *host) newRequest(client netmodel.Addr, failed func(error)) *request {
	now := h.c.Now()
	h.c.world.Livelock.Requests++
	if n := len(h.requests); n == cap(h.requests) {
		h.requests = slices.DeleteFunc(h.requests, func(a *request) bool { return a.over || now-a.at > forgetAsked })
	}
	a := &request{host: h, client: client, at: now}
	a.failed = func(err error) {
		a.attempt.Ends(h.c.Now(), err)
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
		a.attempt.Ends(a.host.c.Now(), nil)
		deliver()
	}
}

// watchCalls lets the connections of clients break when faults reset them, and when a process ends.
func (c *Cluster) watchCalls(w *world.Watch) {
	w.Crashed = func(m *world.Machine) {
		h := c.host(m.ID)
		h.killed.reset()
		h.killed = nil
	}
	w.ClientsReset = func(m *world.Machine) {
		h := c.host(m.ID)
		h.resetClients()
		if h.process != nil {
			h.process.reset()
		}
	}
}

// resetClients resets the connections of all clients to a host. Each waiting
// client gets an error, even if its request or the answer is still on its way.
func (h *host) resetClients() {
	c, all := h.c, h.requests
	h.requests = nil
	for _, a := range all {
		if !a.over && c.Now()-a.at <= forgetAsked {
			a.over = true
			c.probes.Reach(probes.ConnectionReset)
			c.world.Net.Transfer(h.Addr(), a.client, resetBytes, func() { a.failed(errReset) })
		}
	}
}

// call implements World.Call. It also returns the Attempt that the observer got, or nil if there is
// no observer.
func (c *Cluster) call(from int, to env.NodeID, bytes int, invoke func(n *engine.Node, reply func(bytes int, deliver func())), failed func(error)) *runs.Attempt {
	return c.callAt(anyPort, from, to, bytes, invoke, failed)
}

func anyPort(*engine.Node) bool { return true }

// callAt is like call, for a port at which a node that serves accepts requests only while open() returns true.
func (c *Cluster) callAt(open func(*engine.Node) bool, from int, to env.NodeID, bytes int, invoke func(n *engine.Node, reply func(bytes int, deliver func())), failed func(error)) *runs.Attempt {
	addr, h := world.ClientAddr(from), c.hosts[to-1]
	a := h.newRequest(addr, failed)
	a.attempt = c.world.Attempt(from, to)
	failed = func(err error) { a.end(func() { a.failed(err) }) }
	c.world.Net.Transfer(addr, h.Addr(), bytes, func() {
		p := h.process
		switch {
		case h.Unpowered():
			return
		case p == nil, !p.Ready(), !open(p.node):
			c.world.Net.Transfer(h.Addr(), addr, resetBytes, func() { failed(errRefused) })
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
	t.process.c.world.Net.Transfer(t.process.host.Addr(), t.client, bytes, func() { t.request.end(deliver) })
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
func (p *process) reset() {
	c, calls := p.c, p.calls
	p.calls = nil
	for _, t := range calls {
		t.index, t.closed = -1, true
		if t.request.over {
			continue
		}
		c.probes.Reach(probes.ConnectionReset)
		c.world.Net.Transfer(p.host.Addr(), t.client, resetBytes, func() { t.failed(errReset) })
	}
}
