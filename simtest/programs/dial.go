package programs

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
)

// Dial is like DialContext, without a context.
func (m *Machine) Dial(network, address string) (net.Conn, error) {
	return m.DialContext(context.Background(), network, address)
}

// DialContext connects another machine, by its name or its address, with TCP or UDP.
func (m *Machine) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	m.w.mu.Lock()
	defer m.w.mu.Unlock()
	return m.dial(ctx, networkName(network), address)
}

// dial tries each address of the host, and returns the first error if none works.
func (m *Machine) dial(ctx context.Context, n networkName, address string) (net.Conn, error) {
	failed := func(to net.Addr, err error) error {
		return &net.OpError{Op: "dial", Net: string(n), Addr: to, Err: err}
	}
	connect := m.dialTCP
	switch {
	case n.is("udp"):
		connect = m.dialUDP
	case !n.is("tcp"):
		return nil, failed(nil, net.UnknownNetworkError(n))
	}
	if address == "" {
		return nil, failed(nil, errors.New("missing address"))
	}
	all, err := m.resolve(ctx, n, address)
	if err != nil {
		return nil, failed(nil, err)
	}
	var first error
	for _, a := range all {
		if ctx.Err() != nil {
			return nil, failed(n.addr(a), contextError(ctx))
		}
		if err := m.needDescriptor("socket"); err != nil {
			return nil, failed(n.addr(a), err)
		}
		c, err := connect(ctx, n, n.destination(a))
		if err == nil {
			return c, nil
		}
		first = cmp.Or(first, failed(n.addr(a), err))
	}
	m.dialled(n.destination(all[0]), first)
	return nil, first
}

// needDescriptor returns the error of a system call that opens a socket during a shortage of descriptors.
func (m *Machine) needDescriptor(call string) error {
	if m.rules.Device().RefusesDescriptor() {
		return os.NewSyscallError(call, syscall.EMFILE)
	}
	return nil
}

// noRouteAfter is how long Linux looks for a machine with an address.
const noRouteAfter = 3 * time.Second

func (m *Machine) dialTCP(ctx context.Context, n networkName, to netip.AddrPort) (net.Conn, error) {
	c := &conn{waiter: m.newWaiter(), network: n, remote: to}
	over := false
	var err error
	done := func(e error) {
		over, err = true, e
		c.wake()
	}
	if owner, exists := m.owner(to.Addr()); exists {
		c.tcp = m.w.sim.Net.DialAt(m.addr, netmodel.Endpoint{Addr: owner, Port: to.Port()}, netmodel.IP(to.Addr().String()), done)
	} else {
		defer m.w.sim.Scheduler.After(noRouteAfter, func() { done(syscall.EHOSTUNREACH) }).Stop()
	}
	defer context.AfterFunc(ctx, func() {
		m.w.mu.Lock()
		defer m.w.mu.Unlock()
		c.cond.Broadcast()
	})()
	for !over && ctx.Err() == nil {
		c.cond.Wait()
	}
	switch {
	case !over:
		if c.tcp != nil {
			c.tcp.Abort()
		}
		return nil, contextError(ctx)
	case err != nil:
		return nil, os.NewSyscallError("connect", errno(err))
	}
	c.local = netip.AddrPortFrom(m.w.source(m.addr, to.Addr()), c.tcp.Local().Port)
	m.dialled(to, nil)
	m.w.counts.OK++
	m.w.sim.Contact.Heard(c.tcp.Remote().Addr, m.addr)
	c.tcp.SetNotify(c.wake)
	return c, nil
}

// contextError returns what package net makes of the end of a context.
func contextError(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return timeoutError{}
	}
	return canceledError{}
}

// timeoutError matches both errors that package net returns for a dial that takes too long. There, chance decides
// between them.
type timeoutError struct{}

func (timeoutError) Error() string   { return "i/o timeout" }
func (timeoutError) Timeout() bool   { return true }
func (timeoutError) Temporary() bool { return true }

func (timeoutError) Is(err error) bool {
	return err == context.DeadlineExceeded || err == os.ErrDeadlineExceeded
}

type canceledError struct{}

func (canceledError) Error() string     { return "operation was canceled" }
func (canceledError) Is(err error) bool { return err == context.Canceled }
