//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// network is what the sockets and pipes of a machine share.
type network struct {
	named  map[unixName]socket          // the Unix sockets that are bound
	reused map[netip.AddrPort]*listener // those with SO_REUSEPORT
	stale  []func()                     // see settle
	made   uint64                       // how many sockets and pipes there have been

	resolver *netmodel.Listener // nil until a program asks the resolver over TCP
}

// loopbackDelay is how long a packet takes that does not leave its machine.
const loopbackDelay = 10 * time.Microsecond

// connect prepares the network of a new machine. The faults of links do not apply to its loopback.
func (m *Machine) connect() {
	m.network.named = map[unixName]socket{}
	m.network.reused = map[netip.AddrPort]*listener{}
	m.Net.SetLink(m.Addr, m.Addr, netmodel.Link{Base: loopbackDelay})
}

// later notes that one end of a pipe or a Unix socket has changed what the other end can do.
func (n *network) later(update func()) { n.stale = append(n.stale, update) }

// settle calls the functions that were given to later. So no end is updated in the middle of its own call.
func (n *network) settle() {
	for len(n.stale) > 0 {
		update := n.stale[0]
		n.stale = n.stale[1:]
		update()
	}
}

var loopback4 = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// route returns the machine to which an address leads from this one, or has led.
func (m *Machine) route(ip netip.Addr) (_ Host, exists bool) {
	if ip.IsLoopback() {
		return m.Host, true
	}
	for _, h := range m.Hosts {
		if h.IP == ip || slices.Contains(h.Former, ip) {
			return h, true
		}
	}
	return Host{}, false
}

// nameOf returns an address as the story shows it.
func nameOf(m *Machine, a netip.AddrPort) string {
	if h, exists := m.route(a.Addr()); exists && !a.Addr().IsLoopback() {
		if h.IP != a.Addr() {
			h.Name = timeline.OldAddressOf + h.Name
		}
		return fmt.Sprintf("%s:%d", h.Name, a.Port())
	}
	return a.String()
}

// errnoOfNet returns the number for an error of netmodel or of a localEnd. It is 0 for nil and io.EOF.
func errnoOfNet(err error) unix.Errno {
	switch {
	case errors.Is(err, netmodel.ErrPipe): // even if a reset has caused it
		return unix.EPIPE
	case errors.Is(err, netmodel.ErrRefused):
		return unix.ECONNREFUSED
	case errors.Is(err, netmodel.ErrReset):
		return unix.ECONNRESET
	case errors.Is(err, netmodel.ErrTimedOut):
		return unix.ETIMEDOUT
	case errors.Is(err, netmodel.ErrNoRoute):
		return unix.EHOSTUNREACH
	case errors.Is(err, netmodel.ErrInUse):
		return unix.EADDRINUSE
	}
	return 0
}

// inet is what sockets of TCP and UDP have in common. Its addresses have IPv4 in the short form, also for AF_INET6.
type inet struct {
	socketOptions

	local  netip.AddrPort // its address is not valid before the socket is bound or connected
	remote netip.AddrPort
}

// parse returns the address in a sockaddr.
func (s *inet) parse(raw []byte) (a netip.AddrPort, err unix.Errno) {
	var ip netip.Addr
	switch family := familyOf(raw); {
	case len(raw) < unix.SizeofSockaddrInet4 || s.family == unix.AF_INET6 && family == s.family && len(raw) < 24:
		return a, unix.EINVAL
	case family != s.family:
		return a, unix.EAFNOSUPPORT
	case family == unix.AF_INET:
		ip = netip.AddrFrom4([4]byte(raw[4:]))
	default:
		if ip = netip.AddrFrom16([16]byte(raw[8:])).Unmap(); ip.Is4() && s.onlyIPv6() {
			return a, unix.ENETUNREACH
		}
	}
	return netip.AddrPortFrom(ip, binary.BigEndian.Uint16(raw[2:])), 0
}

// format returns the sockaddr for an address.
func (s *inet) format(a netip.AddrPort) []byte {
	raw := make([]byte, unix.SizeofSockaddrInet6)
	binary.NativeEndian.PutUint16(raw, uint16(s.family))
	binary.BigEndian.PutUint16(raw[2:], a.Port())
	if s.family == unix.AF_INET {
		copy(raw[4:], a.Addr().AsSlice())
		return raw[:unix.SizeofSockaddrInet4]
	}
	ip := a.Addr().As16()
	copy(raw[8:], ip[:])
	return raw
}

func (s *inet) name() []byte { return s.format(s.local) }

func (s *inet) onlyIPv6() bool {
	return ValueOf[int32](s.values[socketOption{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}]) != 0
}

// bindable returns the address in a sockaddr, if the socket may be bound to it.
func (s *inet) bindable(m *Machine, raw []byte) (a netip.AddrPort, err unix.Errno) {
	a, err = s.parse(raw)
	switch ip := a.Addr(); {
	case err == unix.ENETUNREACH || s.local.IsValid():
		return a, unix.EINVAL
	case err == 0 && !ip.IsUnspecified() && !ip.IsLoopback() && ip != m.IP:
		return a, unix.EADDRNOTAVAIL
	}
	return a, err
}

// anywhere returns the address of a socket that is used without having been bound.
func (s *inet) anywhere() netip.AddrPort {
	if s.family == unix.AF_INET {
		return netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
	}
	return netip.AddrPortFrom(netip.IPv6Unspecified(), 0)
}

// covered returns the addresses at which the socket receives if it is bound to ip.
func (s *inet) covered(ip netip.Addr) netmodel.IP {
	if ip == netip.IPv6Unspecified() && !s.onlyIPv6() {
		return netmodel.AllIPs
	}
	return netmodel.IP(ip.String())
}

// netPath is the way of a packet.
type netPath struct {
	from netip.Addr
	to   netip.AddrPort
	end  netmodel.Endpoint
}

// pathTo returns the way from the socket to an address.
func (s *inet) pathTo(m *Machine, to netip.AddrPort) (netPath, unix.Errno) {
	switch to.Addr() {
	case netip.IPv4Unspecified():
		to = netip.AddrPortFrom(loopback4, to.Port())
	case netip.IPv6Unspecified():
		to = netip.AddrPortFrom(netip.IPv6Loopback(), to.Port())
	}
	host, exists := m.route(to.Addr())
	way := netPath{s.local.Addr(), to, netmodel.Endpoint{Addr: host.Addr, Port: to.Port()}}
	switch bound := way.from.IsValid() && !way.from.IsUnspecified(); {
	case !exists || bound && way.from.Is4() != to.Addr().Is4():
		return way, unix.ENETUNREACH
	case bound && way.from.IsLoopback() && host.Addr != m.Addr:
		return way, unix.EINVAL
	case bound:
	case to.Addr().Is6():
		way.from = netip.IPv6Loopback()
	case to.Addr().IsLoopback():
		way.from = loopback4
	default:
		way.from = m.IP
	}
	return way, 0
}

// addressOf returns an address of netmodel as one of package netip.
func addressOf(ip netmodel.IP, at netmodel.Endpoint) netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr(string(ip)), at.Port)
}

// familyOf returns the family of a sockaddr.
func familyOf(raw []byte) int { return int(ValueOf[uint16](raw)) }
