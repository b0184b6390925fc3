package programs

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/lockstep-log/lockstep/netmodel"
)

// A machine has three kinds of addresses: the one at which others reach it, those of 127.0.0.0/8, and ::1.
var (
	loopback4 = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	loopback6 = netip.IPv6Loopback()
)

// ip returns the address at which others reach the machine: 10.0.0.1 for the first machine that may fail, 10.0.1.1 for
// the first client.
func (m *Machine) ip() netip.Addr { return m.w.ipOf(m.addr) }

func (w *World) ipOf(a netmodel.Addr) netip.Addr {
	if n := a - netmodel.ClientBase; a >= netmodel.ClientBase {
		return netip.AddrFrom4([4]byte{10, 0, byte(1 + n/255), byte(1 + n%255)})
	}
	if w.sim != nil && int(a) <= len(w.sim.Machines) { // a fault may have changed it
		return netip.AddrFrom4(w.sim.Machines[a-1].IP())
	}
	return netip.AddrFrom4([4]byte{10, 0, 0, byte(a)})
}

// source returns the address from which a machine sends to another address, unless its socket is bound to one.
func (w *World) source(from netmodel.Addr, to netip.Addr) netip.Addr {
	switch {
	case to.Is6():
		return loopback6
	case to.IsLoopback():
		return loopback4
	}
	return w.ipOf(from)
}

// owner returns the machine to which an address leads from this one.
func (m *Machine) owner(ip netip.Addr) (_ netmodel.Addr, exists bool) {
	if ip.IsLoopback() || ip == m.ip() {
		return m.addr, true
	}
	for _, all := range [...][]*Machine{m.w.machines, m.w.clients} {
		if i := slices.IndexFunc(all, func(o *Machine) bool { return o.ip() == ip }); i >= 0 {
			return all[i].addr, true
		}
	}
	return 0, false
}

// networkName is a name such as "tcp" or "udp4".
type networkName string

// is reports whether the network belongs to a protocol: "tcp" or "udp".
func (n networkName) is(protocol networkName) bool {
	return n == protocol || n == protocol+"4" || n == protocol+"6"
}

// has reports whether the network has addresses of this version of IP.
func (n networkName) has(ip netip.Addr) bool {
	return !strings.HasSuffix(string(n), map[bool]string{true: "6", false: "4"}[ip.Is4()])
}

// addr returns an address with the type that package net has for the network.
func (n networkName) addr(a netip.AddrPort) net.Addr {
	if n.is("udp") {
		return net.UDPAddrFromAddrPort(a)
	}
	return net.TCPAddrFromAddrPort(a)
}

// resolve returns what an address such as "a:80" stands for. Without a host, the result has no IP address.
func (m *Machine) resolve(ctx context.Context, n networkName, address string) (all []netip.AddrPort, _ error) {
	host, service, err := net.SplitHostPort(address)
	if err != nil && address != "" {
		return nil, err
	}
	port, err := net.LookupPort(string(n), service)
	if err != nil {
		return nil, err
	}
	if err := m.awaitResolver(ctx, host); err != nil {
		return nil, err
	}
	ips := m.lookupHost(host)
	if len(ips) == 0 {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	for _, ip := range ips {
		if !ip.IsValid() || n.has(ip) {
			all = append(all, netip.AddrPortFrom(ip, uint16(port)))
		}
	}
	if len(all) == 0 {
		return nil, &net.AddrError{Err: "no suitable address found", Addr: host}
	}
	return all, nil
}

func (m *Machine) lookupHost(host string) []netip.Addr {
	ip, err := netip.ParseAddr(host)
	switch {
	case ip == netip.IPv6Unspecified():
		return []netip.Addr{ip, netip.IPv4Unspecified()} // as in package net
	case err == nil || host == "":
		return []netip.Addr{ip.Unmap().WithZone("")}
	}
	named := func(name string) bool { return strings.EqualFold(name, strings.TrimSuffix(host, ".")) }
	if named("localhost") {
		return []netip.Addr{loopback4, loopback6}
	}
	all := slices.Concat(m.w.machines, m.w.clients)
	i := slices.IndexFunc(all, func(o *Machine) bool { return o.name == host })
	if i < 0 {
		i = slices.IndexFunc(all, func(o *Machine) bool { return named(o.name) })
	}
	if i < 0 {
		return nil
	}
	return []netip.Addr{all[i].ip()}
}

// destination returns where packets for an address go. Those for no particular host stay on the machine.
func (n networkName) destination(a netip.AddrPort) netip.AddrPort {
	switch ip := a.Addr(); {
	case ip.IsValid() && !ip.IsUnspecified():
		return a
	case ip.Is6() || !n.has(loopback4):
		return netip.AddrPortFrom(loopback6, a.Port())
	}
	return netip.AddrPortFrom(loopback4, a.Port())
}

// bind calls open for a new listener or socket of a protocol, and returns its address. For one that is at all addresses
// of the machine, this is the address at which others reach it.
func (m *Machine) bind(protocol, n networkName, address string, open func(netmodel.Endpoint, netmodel.IP) (port uint16, _ error)) (netip.AddrPort, error) {
	failed := func(at net.Addr, err error) (netip.AddrPort, error) {
		return netip.AddrPort{}, &net.OpError{Op: "listen", Net: string(n), Addr: at, Err: err}
	}
	if !n.is(protocol) {
		return failed(nil, net.UnknownNetworkError(n))
	}
	all, err := m.resolve(context.Background(), n, address)
	if err != nil {
		return failed(nil, err)
	}
	at := all[max(0, slices.IndexFunc(all, func(a netip.AddrPort) bool { return a.Addr().Is4() }))]
	if err := m.needDescriptor("socket"); err != nil {
		return failed(n.addr(at), err)
	}
	ip, bound := at.Addr(), netmodel.IP(at.Addr().String())
	switch {
	case ip.IsValid() && !ip.IsUnspecified():
		if !ip.IsLoopback() && ip != m.ip() {
			return failed(n.addr(at), os.NewSyscallError("bind", syscall.EADDRNOTAVAIL))
		}
	case !n.has(loopback4):
		ip, bound = loopback6, netmodel.AllIPv6
	case !n.has(loopback6):
		ip, bound = m.ip(), netmodel.AllIPv4
	default:
		ip, bound = m.ip(), netmodel.AllIPs
	}
	port, err := open(netmodel.Endpoint{Addr: m.addr, Port: at.Port()}, bound)
	if err != nil {
		return failed(n.addr(at), os.NewSyscallError("bind", errno(err)))
	}
	return netip.AddrPortFrom(ip, port), nil
}
