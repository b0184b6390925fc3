package programs

import (
	"context"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
)

// packets implements net.PacketConn and net.Conn, as net.UDPConn does.
type packets struct {
	waiter
	socket      *netmodel.Socket
	network     networkName
	local       netip.AddrPort
	everywhere  bool           // the socket is at all addresses of the machine
	remote      netip.AddrPort // only if it was dialled
	waiting     []netmodel.Datagram
	refused     bool // nobody was at the remote address, and the program was not told yet
	closed      bool
	read, write deadline
}

const (
	mostPackets  = 256 // that wait for the program; later ones are lost
	packetBytes  = 65507
	packet6Bytes = 65527
)

// ListenPacket receives and sends UDP packets at an address of the machine, such as ":53". Only the machine itself
// reaches an address such as "localhost:53".
func (m *Machine) ListenPacket(network, address string) (net.PacketConn, error) {
	m.w.mu.Lock()
	defer m.w.mu.Unlock()
	p := &packets{waiter: m.newWaiter(), network: networkName(network)}
	var err error
	if p.local, err = m.bind("udp", p.network, address, p.open); err != nil {
		return nil, err
	}
	return p, nil
}

func (m *Machine) dialUDP(_ context.Context, n networkName, to netip.AddrPort) (net.Conn, error) {
	p := &packets{waiter: m.newWaiter(), network: n, remote: to}
	ip := m.w.source(m.addr, to.Addr())
	port, err := p.open(netmodel.Endpoint{Addr: m.addr}, netmodel.IP(ip.String()))
	if err != nil {
		return nil, err
	}
	p.local = netip.AddrPortFrom(ip, port)
	return p, nil
}

func (p *packets) open(at netmodel.Endpoint, ip netmodel.IP) (port uint16, err error) {
	if p.socket, err = p.p.w.sim.Net.OpenSocketAt(at, ip, p.arrived); err != nil {
		return 0, err
	}
	p.everywhere = ip == netmodel.AllIPs || ip == netmodel.AllIPv4 || ip == netmodel.AllIPv6
	return p.socket.Endpoint().Port, nil
}

func sender(d *netmodel.Datagram) netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr(string(d.FromIP)), d.From.Port)
}

func (p *packets) arrived(d netmodel.Datagram) (taken bool) {
	if p.remote.IsValid() && sender(&d) != p.remote {
		return false
	}
	if len(p.waiting) < mostPackets {
		p.waiting = append(p.waiting, d)
		p.wake()
	}
	return true
}

func (p *packets) failed(op string, to net.Addr, err error) error {
	return &net.OpError{Op: op, Net: string(p.network), Source: p.LocalAddr(), Addr: to, Err: err}
}

// unusable returns why a system call fails before it reads or writes anything.
func (p *packets) unusable(call string, d *deadline) error {
	switch {
	case p.closed:
		return net.ErrClosed
	case d.passed:
		return os.ErrDeadlineExceeded
	case p.refused:
		p.refused = false
		return os.NewSyscallError(call, syscall.ECONNREFUSED)
	}
	return nil
}

func (p *packets) ReadFrom(b []byte) (int, net.Addr, error) { return p.receive("recvfrom", b) }

func (p *packets) Read(b []byte) (int, error) {
	n, _, err := p.receive("read", b)
	return n, err
}

func (p *packets) receive(call string, b []byte) (int, net.Addr, error) {
	p.p.w.mu.Lock()
	defer p.p.w.mu.Unlock()
	if call == "read" && len(b) == 0 && !p.closed {
		return 0, nil, nil
	}
	for {
		if err := p.unusable(call, &p.read); err != nil {
			return 0, nil, p.failed("read", p.RemoteAddr(), err)
		}
		if len(p.waiting) > 0 {
			first := &p.waiting[0]
			p.waiting = p.waiting[1:]
			p.p.w.counts.OK++
			p.p.w.sim.Contact.Heard(p.p.m.addr, first.From.Addr)
			return copy(b, first.Data), p.network.addr(sender(first)), nil
		}
		p.cond.Wait()
	}
}

func (p *packets) Write(b []byte) (int, error) {
	p.p.w.mu.Lock()
	defer p.p.w.mu.Unlock()
	if err := p.send("write", b, p.remote); err != nil {
		return 0, p.failed("write", p.RemoteAddr(), err)
	}
	return len(b), nil
}

// WriteTo takes any address whose text is like those for Dial, because package net cannot resolve the names of machines.
func (p *packets) WriteTo(b []byte, to net.Addr) (int, error) {
	p.p.w.mu.Lock()
	defer p.p.w.mu.Unlock()
	switch {
	case to == nil:
		return 0, p.failed("write", nil, syscall.EINVAL)
	case p.remote.IsValid():
		return 0, p.failed("write", to, net.ErrWriteToConnected)
	}
	all, err := p.p.m.resolve(context.Background(), "udp", to.String())
	if err == nil {
		err = p.send("sendto", b, p.network.destination(all[0]))
	}
	if err != nil {
		return 0, p.failed("write", to, err)
	}
	return len(b), nil
}

func (p *packets) send(call string, b []byte, to netip.AddrPort) error {
	if err := p.unusable(call, &p.write); err != nil {
		return err
	}
	m, from := p.p.m, p.local.Addr()
	if p.everywhere && p.network.has(to.Addr()) {
		from = m.w.source(m.addr, to.Addr())
	}
	owner, exists := m.owner(to.Addr())
	switch {
	case !to.IsValid():
		return os.NewSyscallError(call, syscall.EDESTADDRREQ)
	case from.Is4() && to.Addr().Is6():
		return &net.AddrError{Err: "non-IPv4 address", Addr: to.Addr().String()}
	case from.Is6() && to.Addr().Is4():
		return os.NewSyscallError(call, syscall.ENETUNREACH)
	case len(b) > packet6Bytes, len(b) > packetBytes && from.Is4():
		return os.NewSyscallError(call, syscall.EMSGSIZE)
	case from.IsLoopback() && owner != m.addr, to.Port() == 0 && !p.remote.IsValid():
		return os.NewSyscallError(call, syscall.EINVAL)
	case !exists:
		return nil // the packet is lost
	}
	var refused func()
	if p.remote.IsValid() { // Linux tells only such sockets
		refused = func() {
			p.refused = true
			p.wake()
		}
	}
	p.socket.SendDatagram(netmodel.Datagram{
		To: netmodel.Endpoint{Addr: owner, Port: to.Port()}, FromIP: netmodel.IP(from.String()), ToIP: netmodel.IP(to.Addr().String()), Data: b,
	}, refused)
	return nil
}

func (p *packets) Close() error {
	p.p.w.mu.Lock()
	defer p.p.w.mu.Unlock()
	if p.closed {
		return p.failed("close", p.RemoteAddr(), net.ErrClosed)
	}
	p.set(&p.read, time.Time{})
	p.set(&p.write, time.Time{})
	p.closed = true
	p.socket.Close()
	return nil
}

func (p *packets) LocalAddr() net.Addr { return p.network.addr(p.local) }

func (p *packets) RemoteAddr() net.Addr {
	if !p.remote.IsValid() {
		return nil
	}
	return p.network.addr(p.remote)
}

func (p *packets) SetDeadline(t time.Time) error      { return p.setDeadlines(t, &p.read, &p.write) }
func (p *packets) SetReadDeadline(t time.Time) error  { return p.setDeadlines(t, &p.read) }
func (p *packets) SetWriteDeadline(t time.Time) error { return p.setDeadlines(t, &p.write) }

func (p *packets) setDeadlines(t time.Time, all ...*deadline) error {
	p.p.w.mu.Lock()
	defer p.p.w.mu.Unlock()
	if p.closed {
		return &net.OpError{Op: "set", Net: string(p.network), Addr: p.LocalAddr(), Err: net.ErrClosed}
	}
	for _, d := range all {
		p.set(d, t)
	}
	return nil
}
