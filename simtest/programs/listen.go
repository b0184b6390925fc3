package programs

import (
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
)

// listener implements net.Listener. It also has the method SetDeadline of net.TCPListener.
type listener struct {
	waiter
	tcp     *netmodel.Listener
	network networkName
	at      netip.AddrPort
	accept  deadline
	closed  bool
}

// Listen accepts connections at an address of the machine, such as ":80". Only the machine itself reaches an address
// such as "localhost:80".
func (m *Machine) Listen(network, address string) (net.Listener, error) {
	m.w.mu.Lock()
	defer m.w.mu.Unlock()
	l := &listener{waiter: m.newWaiter(), network: networkName(network)}
	var err error
	l.at, err = m.bind("tcp", l.network, address, func(at netmodel.Endpoint, ip netmodel.IP) (_ uint16, err error) {
		if l.tcp, err = m.w.sim.Net.ListenAt(at, ip, l.wake); err != nil {
			return 0, err
		}
		return l.tcp.Endpoint().Port, nil
	})
	if err != nil {
		return nil, err
	}
	return l, nil
}

func (l *listener) failed(op string, err error) error {
	return &net.OpError{Op: op, Net: string(l.network), Addr: l.Addr(), Err: err}
}

func (l *listener) Accept() (net.Conn, error) {
	l.p.w.mu.Lock()
	defer l.p.w.mu.Unlock()
	for {
		switch {
		case l.closed:
			return nil, l.failed("accept", net.ErrClosed)
		case l.accept.passed:
			return nil, l.failed("accept", os.ErrDeadlineExceeded)
		}
		if err := l.p.m.needDescriptor("accept4"); err != nil {
			l.pause()
			return nil, l.failed("accept", err)
		}
		if tcp := l.tcp.Accept(); tcp != nil {
			ip, from := netip.MustParseAddr(string(tcp.IP())), tcp.Remote()
			c := &conn{
				waiter: l.p.m.newWaiter(), tcp: tcp, network: l.network,
				local: netip.AddrPortFrom(ip, l.at.Port()), remote: netip.AddrPortFrom(l.p.w.source(from.Addr, ip), from.Port),
			}
			tcp.SetNotify(c.wake)
			return c, nil
		}
		l.cond.Wait()
	}
}

// pause lets a little time pass. Otherwise a server that repeats a failed Accept at once would never see the end of the fault.
func (l *listener) pause() {
	over := false
	l.p.w.sim.Scheduler.After(time.Millisecond, func() {
		over = true
		l.wake()
	})
	for !over {
		l.cond.Wait()
	}
}

// SetDeadline sets the time from which Accept fails.
func (l *listener) SetDeadline(t time.Time) error {
	l.p.w.mu.Lock()
	defer l.p.w.mu.Unlock()
	if l.closed {
		return l.failed("set", net.ErrClosed)
	}
	l.set(&l.accept, t)
	return nil
}

func (l *listener) Close() error {
	l.p.w.mu.Lock()
	defer l.p.w.mu.Unlock()
	if l.closed {
		return l.failed("close", net.ErrClosed)
	}
	l.closed = true
	l.tcp.Close()
	l.set(&l.accept, time.Time{})
	return nil
}

func (l *listener) Addr() net.Addr { return l.network.addr(l.at) }
