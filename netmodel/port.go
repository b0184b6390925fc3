package netmodel

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// port implements env.Network for one process.
type port struct {
	net      *Net
	addr     Addr
	exec     func(func())
	receiver env.Receiver
	dead     bool
	// peers are the ports that this port has a connection with, even if the link is cut.
	peers []*port
}

func (p *port) knows(peer *port) bool { return slices.Contains(p.peers, peer) }

// know adds a peer and removes the peers that have died.
func (p *port) know(peer *port) {
	p.peers = slices.DeleteFunc(p.peers, func(old *port) bool { return old.dead })
	p.peers = append(p.peers, peer)
}

// forget removes the connection between this port and the running process at the given address.
// Both sides forget it.
func (p *port) forget(addr Addr) {
	for i, peer := range p.peers {
		if peer.addr == addr && !peer.dead {
			p.peers = slices.Delete(p.peers, i, i+1)
			peer.peers = slices.DeleteFunc(peer.peers, func(other *port) bool { return other == p })
			return
		}
	}
}

func (p *port) Attach(r env.Receiver) {
	if p.receiver != nil {
		panic("netmodel: a second receiver")
	}
	p.receiver = r
	if p.dead {
		return
	}
	for _, peer := range p.net.ports {
		p.net.connect(p, peer)
	}
}

func (p *port) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	frame := env.Join(pieces)
	if p.dead {
		return
	}
	if lane >= env.Lanes {
		panic("netmodel: no such lane")
	}
	n := p.net
	n.stats.Sent++
	l, sum := n.link(p.addr, Addr(to)), sim.Sum(frame)
	peer := n.port(Addr(to))
	if peer == nil || peer.receiver == nil || peer == p {
		n.stats.Unreachable++
		l.record(lane, Unreachable, 0, len(frame), sum)
		return
	}
	fate := l.fate(n, len(frame))
	if fate >= Lost {
		l.record(lane, fate, 0, len(frame), sum)
		return
	}
	d := n.delivery(l, lane)
	d.to, d.frame, d.bytes, d.sum, d.fate = peer, frame, len(frame), sum, fate
	d.dispatch()
}

// fate decides whether a frame is lost, damaged, duplicated or reordered, or simply arrives. It
// also updates the statistics.
func (l *link) fate(n *Net, bytes int) Fate {
	switch k := l.knobs; {
	case l.cuts > 0:
		n.stats.Cut++
		return CutOff
	case n.scheduler.Now() < l.opens:
		n.stats.Reset++
		return WasReset
	case k.tooLarge(bytes), l.rand.PPM(k.LossPPM):
		n.stats.Lost++
		return Lost
	case l.rand.PPM(k.CorruptPPM):
		n.stats.Corrupted++
		return Corrupted
	case l.rand.PPM(k.DuplicatePPM):
		n.stats.Duplicated++
		return Duplicated
	case l.rand.PPM(k.ReorderPPM):
		n.stats.Reordered++
		return Reordered
	}
	return Arrives
}
