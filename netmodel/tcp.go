package netmodel

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Errors of connections.
var (
	ErrRefused  = errors.New("connection refused")
	ErrReset    = errors.New("connection reset by peer")
	ErrTimedOut = errors.New("connection timed out")
	ErrInUse    = errors.New("address already in use")
	ErrNoRoute  = errors.New("no route to host")
	ErrPipe     = errors.New("broken pipe")

	// errClosedAndReset is for a reset from an end that had closed the connection before. Linux calls that a broken pipe.
	errClosedAndReset = fmt.Errorf("%w: %w", ErrPipe, ErrReset)
)

// Endpoint is one end of a connection.
type Endpoint struct {
	Addr Addr
	Port uint16
}

// These values are those of Linux.
const (
	firstPort  = 32768 // of those that are given to dialling programs
	lastPort   = 60999
	backlog    = 4096 // connections that wait for Listener.Accept
	synTimeout = time.Second
	synRetries = 6
	headBytes  = 40 // of each packet
)

// stack is what an operating system knows about its connections.
type stack struct {
	off       bool // without power
	listeners []*Listener
	conns     []*Conn // in the order in which they were made
	sockets   []*Socket
	port      uint16 // the last one that was given to a dialling program
	moves     int    // how often the machine has got another address
	former    []IP   // the addresses that it has left
}

func (n *Net) stack(a Addr) *stack {
	m := n.stacks[a]
	if m == nil {
		m = &stack{port: firstPort - 1}
		n.stacks[a] = m
	}
	return m
}

// freePort returns a port that nothing uses.
func (m *stack) freePort() uint16 {
	for {
		if m.port++; m.port > lastPort {
			m.port = firstPort
		}
		if m.overlapping(binding{AllIPs, m.port}) == nil && !slices.ContainsFunc(m.conns, func(c *Conn) bool { return c.local.Port == m.port }) {
			return m.port
		}
	}
}

// overlapping returns a listener that is in the way of a new one, or nil.
func (m *stack) overlapping(b binding) *Listener {
	return first(m.listeners, func(l *Listener) bool { return l.overlaps(b) })
}

// PowerOn starts a machine after PowerOff. It knows nothing about its earlier connections.
func (n *Net) PowerOn(node env.NodeID) { n.stack(Addr(node)).off = false }

// die ends the listeners and connections of a process. With power, the operating system closes them.
func (n *Net) die(a Addr, power bool) {
	m := n.stack(a)
	m.off = !power
	if !power {
		for _, c := range slices.Clone(m.conns) {
			c.forget()
		}
	}
	listeners := m.listeners
	m.listeners, m.sockets = nil, nil
	slices.SortStableFunc(listeners, func(a, b *Listener) int { return cmp.Compare(a.port, b.port) })
	for _, l := range listeners {
		l.discard()
	}
	for _, c := range slices.Clone(m.conns) {
		c.notify = func() {}
		c.Close()
	}
}

// resetConns breaks the connections between two addresses at both ends.
func (n *Net) resetConns(a, b Addr) {
	if m := n.stacks[a]; m != nil {
		for _, c := range slices.Clone(m.conns) {
			if c.remote.Addr == b {
				n.link(a, b).uses++
				c.fail(ErrReset)
				if c.peer != nil {
					c.peer.fail(ErrReset)
				}
			}
		}
	}
}

// Silence makes all present connections between two addresses carry nothing any more, in either direction and
// for good, as when a firewall between them has forgotten the connections. New ones work.
func (n *Net) Silence(a, b Addr) {
	for _, one := range [...][2]Addr{{a, b}, {b, a}} {
		if m := n.stacks[one[0]]; m != nil {
			for _, c := range m.conns {
				if !c.silent && c.remote.Addr == one[1] && c.dialled == nil && c.listener == nil {
					c.silent = true
					n.link(one[0], one[1]).uses++
				}
			}
		}
	}
}

// Listener accepts connections.
type Listener struct {
	net  *Net
	addr Addr
	binding
	waiting []*Conn
	most    int    // that may wait; 0 without SetBacklog
	notify  func() // called when a connection waits
	closed  bool
}

// Listen accepts connections at all IP addresses of a machine. Port 0 chooses a free one.
func (n *Net) Listen(at Endpoint, notify func()) (*Listener, error) {
	return n.ListenAt(at, AllIPs, notify)
}

// ListenAt is like Listen, for only some IP addresses.
func (n *Net) ListenAt(at Endpoint, ip IP, notify func()) (*Listener, error) {
	m := n.stack(at.Addr)
	if at.Port == 0 {
		at.Port = m.freePort()
	}
	l := &Listener{net: n, addr: at.Addr, binding: binding{ip, at.Port}, notify: notify}
	if m.overlapping(l.binding) != nil {
		return nil, ErrInUse
	}
	m.listeners = append(m.listeners, l)
	return l, nil
}

// Endpoint returns where the listener listens.
func (l *Listener) Endpoint() Endpoint { return Endpoint{l.addr, l.port} }

// Waiting returns how many connections wait for Accept.
func (l *Listener) Waiting() int { return len(l.waiting) }

// SetBacklog sets how many connections may wait for Accept. As on Linux, the packets of further ones are dropped, so they
// are sent again later.
func (l *Listener) SetBacklog(most int) { l.most = max(most, 1) }

// admits reports whether there is room for a new connection. Within a machine, Linux completes a handshake at once, so
// there those count too that are under way.
func (l *Listener) admits(c *Conn) bool {
	n := len(l.waiting)
	if l.most > 0 && c.local.Addr == l.addr {
		for _, other := range l.net.stack(l.addr).conns {
			if other.listener == l && other.remote.Addr == l.addr {
				n++
			}
		}
	}
	return n < cmp.Or(l.most, backlog)
}

// Accept returns the next connection, or nil if none waits.
func (l *Listener) Accept() *Conn {
	if len(l.waiting) == 0 {
		return nil
	}
	c := l.waiting[0]
	l.waiting = l.waiting[1:]
	return c
}

// Close resets the connections that nobody has accepted.
func (l *Listener) Close() {
	if !l.closed {
		m := l.net.stack(l.addr)
		m.listeners = slices.DeleteFunc(m.listeners, func(o *Listener) bool { return o == l })
		l.discard()
	}
}

func (l *Listener) discard() {
	l.closed = true
	for _, c := range l.waiting {
		c.Abort()
	}
	l.waiting = nil
}

// Dial connects an address with a listener, and calls done. If the listener's machine does not answer, this takes
// two minutes.
func (n *Net) Dial(from Addr, to Endpoint, done func(error)) *Conn {
	return n.DialAt(from, to, AllIPs, done)
}

// DialAt is like Dial, and also reaches a listener that is only at this IP address of its machine.
func (n *Net) DialAt(from Addr, to Endpoint, ip IP, done func(error)) *Conn {
	return n.DialFrom(Endpoint{Addr: from}, AllIPs, to, ip, done)
}

// DialFrom is like DialAt, from a certain port and IP address. Port 0 chooses a free one.
func (n *Net) DialFrom(from Endpoint, fromIP IP, to Endpoint, ip IP, done func(error)) *Conn {
	m := n.stack(from.Addr)
	if from.Port == 0 {
		from.Port = m.freePort()
	}
	c := n.newConn(m, from, to)
	c.fromIP, c.ip, c.dialled = fromIP, ip, done
	c.outgoing = true
	c.syn()
	return c
}

// syn asks for the connection, and asks again as long as there is no answer.
func (c *Conn) syn() {
	if c.tries >= noRouteTries && c.net.stack(c.remote.Addr).hasLeft(c.ip) {
		c.fail(ErrNoRoute)
		return
	}
	if c.tries > synRetries {
		c.fail(ErrTimedOut)
		return
	}
	c.timer = c.net.scheduler.After(synTimeout<<c.tries, c.syn)
	c.tries++
	c.transmit(0, 0, func() { c.net.asked(c) })
}

// asked is called when the request for a connection reaches the other machine.
func (n *Net) asked(c *Conn) {
	m := n.stack(c.remote.Addr)
	l := first(m.listeners, func(l *Listener) bool { return l.gets(binding{c.ip, c.remote.Port}) })
	switch {
	case m.off || m.hasLeft(c.ip):
		return
	case c.peer != nil && c.peer.gone:
		c.peer.refuse()
		return
	case c.peer != nil: // the answer was lost
	case l == nil:
		n.packet(c.remote.Addr, c.local.Addr, 0, 0, func() { c.fail(ErrRefused) })
		return
	case !l.admits(c):
		return
	default:
		c.peer = n.newConn(m, c.remote, c.local)
		c.peer.peer, c.peer.ip, c.peer.fromIP = c, c.ip, c.fromIP
		c.peer.listener = l
		c.peer.confirm()
		return
	}
	c.peer.transmit(0, 0, c.established)
}

// confirm answers a request for a connection, and answers again as long as the other end does not react.
func (c *Conn) confirm() {
	if c.tries > synRetries {
		c.forget()
		return
	}
	c.timer = c.net.scheduler.After(synTimeout<<c.tries, c.confirm)
	c.tries++
	c.transmit(0, 0, c.peer.established)
}

// established is called at the end that has dialled.
func (c *Conn) established() {
	if !c.present() {
		return
	}
	c.transmit(0, 0, c.peer.accepted)
	if done := c.dialled; done != nil {
		c.dialled = nil
		if c.net.connected != nil {
			c.tap = c.net.connected(c)
			c.peer.tap = c.tap
		}
		c.open()
		done(nil)
	}
}

// accepted is called at the end that listens, when the other end has confirmed the connection or sent data.
func (c *Conn) accepted() {
	l := c.listener
	if l == nil || c.gone {
		return
	}
	if l.most > 0 && len(l.waiting) >= l.most {
		return // confirm asks again
	}
	c.listener = nil
	if l.closed {
		c.Abort()
		return
	}
	c.open()
	l.waiting = append(l.waiting, c)
	l.notify()
}

// open is called when the connection exists, from the view of this end.
func (c *Conn) open() {
	c.timer.Stop()
	c.tries = 0
	c.since = c.net.scheduler.Now()
	c.waitsFrom = c.net.scheduler.Now()
	c.await()
	c.push()
}

// packet sends a packet, which may get lost.
func (n *Net) packet(from, to Addr, bytes int, sum uint64, arrived func()) {
	n.transfer(from, to, headBytes+bytes, sum, arrived)
}

// transmit sends a packet of the connection.
func (c *Conn) transmit(bytes int, sum uint64, arrived func()) {
	if !c.silent {
		c.lastSent = c.net.scheduler.Now()
		c.net.packet(c.local.Addr, c.remote.Addr, bytes, sum, arrived)
	}
}

func (n *Net) newConn(m *stack, local, remote Endpoint) *Conn {
	c := &Conn{net: n, local: local, remote: remote, notify: func() {}, patience: goPatience, moves: m.moves}
	c.limit, c.offered = bufferBytes, bufferBytes
	m.conns = append(m.conns, c)
	return c
}
