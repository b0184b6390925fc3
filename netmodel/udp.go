package netmodel

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// Socket sends and receives datagrams. They may get lost, arrive twice or overtake each other. One that is damaged counts
// as lost.
type Socket struct {
	net  *Net
	addr Addr
	binding
	receive func(Datagram) (taken bool)
}

// Datagram is a packet of UDP.
type Datagram struct {
	From, To     Endpoint
	FromIP, ToIP IP
	Data         []byte
}

// OpenSocket opens a socket at all IP addresses of a machine. Port 0 chooses a free one. The function receive gets each
// datagram, and may keep it.
func (n *Net) OpenSocket(at Endpoint, receive func(from Endpoint, data []byte)) (*Socket, error) {
	return n.OpenSocketAt(at, AllIPs, func(d Datagram) bool {
		receive(d.From, d.Data)
		return true
	})
}

// OpenSocketAt is like OpenSocket, for only some IP addresses. If receive does not take a datagram, it is as if there
// were no socket.
func (n *Net) OpenSocketAt(at Endpoint, ip IP, receive func(Datagram) (taken bool)) (*Socket, error) {
	m := n.stack(at.Addr)
	s := &Socket{net: n, addr: at.Addr, binding: binding{ip, at.Port}, receive: receive}
	for s.port == 0 || first(m.sockets, func(o *Socket) bool { return o.overlaps(s.binding) }) != nil {
		if at.Port != 0 {
			return nil, ErrInUse
		}
		s.port = m.freePort()
	}
	m.sockets = append(m.sockets, s)
	return s, nil
}

// Endpoint returns the address of the socket.
func (s *Socket) Endpoint() Endpoint { return Endpoint{s.addr, s.port} }

// Send sends a datagram.
func (s *Socket) Send(to Endpoint, data []byte) { s.SendDatagram(Datagram{To: to, Data: data}, nil) }

// SendDatagram sends a datagram from this socket. If the other machine has no socket for it, and refused is not nil, it
// answers as ICMP does, and refused is called when this answer arrives.
func (s *Socket) SendDatagram(d Datagram, refused func()) {
	d.From, d.Data = s.Endpoint(), slices.Clone(d.Data)
	l := s.net.link(s.addr, d.To.Addr)
	fate := l.datagramFate(s.net, headBytes+len(d.Data))
	l.transfer(fate, headBytes+len(d.Data), sim.Sum(d.Data), func() {
		d := d
		if fate == Duplicated {
			d.Data = slices.Clone(d.Data) // the receiver may keep each copy
		}
		m := s.net.stack(d.To.Addr)
		if m.off || m.hasLeft(d.ToIP) {
			return
		}
		to := first(m.sockets, func(o *Socket) bool { return o.gets(binding{d.ToIP, d.To.Port}) })
		if (to == nil || !to.receive(d)) && refused != nil {
			s.net.packet(d.To.Addr, s.addr, 0, 0, refused)
		}
	})
}

// Close frees the address.
func (s *Socket) Close() {
	m := s.net.stack(s.addr)
	m.sockets = slices.DeleteFunc(m.sockets, func(o *Socket) bool { return o == s })
}
