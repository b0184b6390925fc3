//go:build linux && (amd64 || arm64)

package linux

import (
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
)

// udpSocket is a socket of UDP. It drops what arrives while its mailbox is full.
type udpSocket struct {
	mailbox
	inet

	port      *netmodel.Socket // nil before the socket is bound
	writeShut bool
	closed    bool
}

// The most data in a datagram.
const (
	udpBytes4 = 65507
	udpBytes6 = 65527
)

func newUDP(m *Machine, family int) *udpSocket {
	s := &udpSocket{mailbox: mailbox{poller: m.newPoller()}}
	s.socketOptions = socketOptions{family: family, kind: unix.SOCK_DGRAM, protocol: unix.IPPROTO_UDP}
	return s
}

func (s *udpSocket) bind(_ *Process, address []byte) unix.Errno {
	at, err := s.bindable(s.m, address)
	if err != 0 {
		return err
	}
	return s.open(at)
}

func (s *udpSocket) open(at netip.AddrPort) unix.Errno {
	port, err := s.m.Net.OpenSocketAt(netmodel.Endpoint{Addr: s.m.Addr, Port: at.Port()}, s.covered(at.Addr()), s.arrived)
	if err == nil {
		s.port, s.local = port, netip.AddrPortFrom(at.Addr(), port.Endpoint().Port)
	}
	return errnoOfNet(err)
}

func (s *udpSocket) arrived(d netmodel.Datagram) (taken bool) {
	from := addressOf(d.FromIP, d.From)
	if s.remote.IsValid() && from != s.remote {
		return false
	}
	if !s.full() {
		s.deliver(datagram{from: s.format(from), data: d.Data, sender: d.From.Addr})
	}
	return true
}

// prepare returns the way to an address, or to the peer if there is none. It binds the socket if that is still needed.
func (s *udpSocket) prepare(address []byte) (way netPath, err unix.Errno) {
	to := s.remote
	if len(address) > 0 {
		to, err = s.parse(address)
	} else if !to.IsValid() {
		err = unix.EDESTADDRREQ
	}
	if err == 0 && s.port == nil {
		err = s.open(s.anywhere())
	}
	if err != 0 {
		return way, err
	}
	return s.pathTo(s.m, to)
}

func (s *udpSocket) connect(c *Call, address []byte) {
	if familyOf(address) == unix.AF_UNSPEC {
		s.remote = netip.AddrPort{}
		c.Return(0)
		return
	}
	way, err := s.prepare(address)
	if err == 0 {
		s.local, s.remote = netip.AddrPortFrom(way.from, s.local.Port()), way.to
	}
	c.Fail(err)
}

func (s *udpSocket) peer() []byte {
	if !s.remote.IsValid() {
		return nil
	}
	return s.format(s.remote)
}

func (s *udpSocket) write(c *Call, _ *description, data []byte) { s.send(c, data, nil, 0) }

func (s *udpSocket) send(c *Call, data, address []byte, _ int) {
	switch way, err := s.prepare(address); {
	case err != 0:
		c.Fail(err)
	case len(data) > udpBytes6 || len(data) > udpBytes4 && way.from.Is4():
		c.Fail(unix.EMSGSIZE)
	case s.err != 0:
		c.Fail(s.takeError())
	case s.writeShut:
		c.Fail(unix.EPIPE)
	case way.to == resolverAddress:
		s.askResolver(data)
		c.Return(int64(len(data)))
	default:
		var refused func()
		if way.to == s.remote { // Linux tells only a connected socket
			refused = s.refused
		}
		from, to := netmodel.IP(way.from.String()), netmodel.IP(way.to.Addr().String())
		s.port.SendDatagram(netmodel.Datagram{To: way.end, FromIP: from, ToIP: to, Data: data}, refused)
		c.Return(int64(len(data)))
	}
}

func (s *udpSocket) refused() {
	s.err = unix.ECONNREFUSED
	s.readable()
}

func (s *udpSocket) shutdown(reading, writing bool) unix.Errno {
	if s.writeShut = s.writeShut || writing; reading {
		s.stopReading()
	}
	if !s.remote.IsValid() {
		return unix.ENOTCONN
	}
	return 0
}

func (s *udpSocket) close(*description) {
	s.closed = true
	if s.port != nil {
		s.port.Close()
	}
	s.abandon()
}
