package netmodel

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// Addr is the address of a node or a client. The address of a node is its NodeID. The address of
// the client with number n is ClientBase + n.
type Addr uint64

// ClientBase is the lowest address of a client. All nodes have lower addresses.
const ClientBase Addr = 1 << 32

// Config has the settings of a network.
type Config struct {
	Default Link `json:"default"`
}

// DefaultConfig returns the settings of a network without faults.
func DefaultConfig() Config { return Config{Default: DefaultLink()} }

// Net is the network between all nodes and clients of one run.
type Net struct {
	scheduler *sim.Scheduler
	def       Link
	links     map[pair]*link
	made      []*link // all links, in the order in which they were first used
	ports     []*port // the ports of the running processes, ordered by address
	idle      []*delivery
	stats     Stats

	stacks    map[Addr]*stack // those that have listened or dialled
	connected func(*Conn) Tap // see SetTap; may be nil
}

// Stats counts frames and transfers.
type Stats struct {
	Sent        uint64
	Delivered   uint64
	Lost        uint64 // dropped because of Link.LossPPM
	Duplicated  uint64
	Reordered   uint64
	Corrupted   uint64
	Cut         uint64 // sent on a cut link, or under way when it was cut
	Unreachable uint64 // the receiver was not attached, or died before the frame arrived
	QueueFull   uint64 // did not fit the queue of a link with limited bandwidth
	Reset       uint64 // lost because Net.Reset closed the connection, or sent before it was open again
	Abandoned   uint64 // frames that waited for bandwidth when their sender died
	Queued      uint64 // waited for bandwidth; their later fate is counted, too
	Held        uint64 // held back by Clog; their later fate is counted, too
}

// New returns a network that no node is attached to.
func New(k *sim.Scheduler, cfg Config) *Net {
	return &Net{scheduler: k, def: cfg.Default, links: map[pair]*link{}, stacks: map[Addr]*stack{}}
}

// Stats returns the counters of the run so far.
func (n *Net) Stats() Stats { return n.stats }

// Attach connects a new process of a node to the network, and returns the env.Network that this
// process uses. The env.Network of the node's previous process no longer works. The network does
// not call the process's env.Receiver directly, but passes each call as a function to `exec`.
// `exec` may delay this function, and must drop it once the process is dead.
func (n *Net) Attach(node env.NodeID, exec func(f func())) env.Network {
	addr := Addr(node)
	n.detach(addr)
	p := &port{net: n, addr: addr, exec: exec}
	at, _ := n.find(addr)
	n.ports = slices.Insert(n.ports, at, p)
	return p
}

// Close models the crash of a node's process. Its connections close, its peers get PeerDown, and
// messages under way to it are lost.
func (n *Net) Close(node env.NodeID) {
	n.die(Addr(node), true)
	dead := n.detach(Addr(node))
	if dead == nil || dead.receiver == nil {
		return
	}
	for _, peer := range n.ports {
		if dead.knows(peer) {
			n.notify(dead.addr, peer, false)
		}
	}
}

// PowerOff models a power loss of a node. It is like Close, but the peers get no PeerDown.
func (n *Net) PowerOff(node env.NodeID) {
	n.die(Addr(node), false)
	n.detach(Addr(node))
}

// Connected reports whether both addresses are attached and neither direction between them is
// cut. Clients count as attached. A clogged link is not cut.
func (n *Net) Connected(a, b Addr) bool {
	return n.present(a) && n.present(b) && !n.severed(a, b)
}

func (n *Net) present(a Addr) bool {
	return a >= ClientBase || n.port(a) != nil
}

// port returns the port of the running process at an address, or nil.
func (n *Net) port(addr Addr) *port {
	if i, found := n.find(addr); found {
		return n.ports[i]
	}
	return nil
}

func (n *Net) find(addr Addr) (int, bool) {
	return slices.BinarySearchFunc(n.ports, addr, func(p *port, a Addr) int { return cmp.Compare(p.addr, a) })
}

func (n *Net) detach(addr Addr) *port {
	i, found := n.find(addr)
	if !found {
		return nil
	}
	p := n.ports[i]
	p.dead = true
	n.ports = slices.Delete(n.ports, i, i+1)
	n.unqueue(p)
	return p
}

// unqueue drops the waiting frames from and to a process that has died. In a live cluster, these
// frames wait in the memory of the sender, and the sender drops them if the receiver dies.
func (n *Net) unqueue(dead *port) {
	for _, l := range n.made {
		if l.from == dead.addr {
			l.discard(Abandoned, func(d *delivery) bool { return d.to != nil })
		} else if l.to == dead.addr {
			l.discard(Unreachable, func(d *delivery) bool { return d.to == dead })
		}
	}
}

// reconnect connects two attached nodes, if they are not connected and neither direction is cut.
func (n *Net) reconnect(a, b Addr) {
	if from, to := n.port(a), n.port(b); from != nil && to != nil {
		n.connect(from, to)
	}
}

func (n *Net) connect(a, b *port) {
	if a == b || a.receiver == nil || b.receiver == nil || a.knows(b) || n.severed(a.addr, b.addr) || n.opening(a.addr, b.addr) {
		return
	}
	a.know(b)
	b.know(a)
	n.notify(a.addr, b, true)
	n.notify(b.addr, a, true)
}

// notify tells a process that a peer is up or down. The notice arrives after the link's delay.
func (n *Net) notify(peer Addr, to *port, up bool) {
	l := n.link(peer, to.addr)
	if l.cuts > 0 {
		return
	}
	d := n.delivery(l, notices)
	d.to, d.up = to, up
	n.scheduler.At(l.inOrder(notices, n.scheduler.Now()+sim.Time(l.latency(0))), d.expire)
}
