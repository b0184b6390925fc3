package programs

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
)

// waiter lets goroutines of a process wait for something in the simulation.
type waiter struct {
	p    *process
	cond *sync.Cond
	told bool // the goroutines will be woken
	tell func()
}

func (m *Machine) newWaiter() waiter {
	return waiter{p: m.process, cond: sync.NewCond(&m.w.mu)}
}

// wake is called by the simulation.
func (w *waiter) wake() {
	if w.told {
		return
	}
	if w.tell == nil {
		w.tell = func() {
			w.told = false
			w.cond.Broadcast()
		}
	}
	w.told = true
	w.p.wake(w.tell)
}

func errno(err error) error {
	switch {
	case errors.Is(err, netmodel.ErrPipe): // even if a reset has caused it
		return syscall.EPIPE
	case errors.Is(err, netmodel.ErrRefused):
		return syscall.ECONNREFUSED
	case errors.Is(err, netmodel.ErrReset):
		return syscall.ECONNRESET
	case errors.Is(err, netmodel.ErrTimedOut):
		return syscall.ETIMEDOUT
	case errors.Is(err, netmodel.ErrNoRoute):
		return syscall.EHOSTUNREACH
	case errors.Is(err, netmodel.ErrInUse):
		return syscall.EADDRINUSE
	}
	return err
}

// conn implements net.Conn. It also has the methods CloseWrite and SetKeepAlive of net.TCPConn.
type conn struct {
	waiter
	tcp           *netmodel.Conn
	network       networkName
	local, remote netip.AddrPort
	closed        bool
	read, write   deadline
	writing       sync.Mutex // held by Write, so that what several goroutines write does not mix
}

// deadline is the time at which reads or writes fail.
type deadline struct {
	timer  *time.Timer
	passed bool
}

// set changes a deadline of goroutines that wait.
func (w *waiter) set(d *deadline, t time.Time) {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
	left := time.Until(t)
	if d.passed = !t.IsZero() && left <= 0; !t.IsZero() && left > 0 {
		var timer *time.Timer
		timer = time.AfterFunc(left, func() {
			w.p.w.mu.Lock()
			defer w.p.w.mu.Unlock()
			if d.timer == timer {
				d.passed = true
				w.cond.Broadcast()
			}
		})
		d.timer = timer
	}
	w.cond.Broadcast()
}

func (c *conn) SetDeadline(t time.Time) error      { return c.setDeadlines(t, &c.read, &c.write) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.setDeadlines(t, &c.read) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(t, &c.write) }

func (c *conn) setDeadlines(t time.Time, all ...*deadline) error {
	c.p.w.mu.Lock()
	defer c.p.w.mu.Unlock()
	if c.closed {
		return &net.OpError{Op: "set", Net: string(c.network), Addr: c.LocalAddr(), Err: net.ErrClosed}
	}
	for _, d := range all {
		c.set(d, t)
	}
	return nil
}

func (c *conn) failed(op string, err error) error {
	c.broken(err)
	if errors.Is(err, io.EOF) {
		return io.EOF
	}
	if known := errno(err); known != err { //nolint:errorlint // an error that errno does not know stays the same
		err = os.NewSyscallError(op, known)
	}
	return &net.OpError{Op: op, Net: string(c.network), Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

func (c *conn) Read(b []byte) (int, error) {
	c.p.w.mu.Lock()
	defer c.p.w.mu.Unlock()
	if len(b) == 0 && !c.closed {
		return 0, nil
	}
	for {
		if err := c.unusable(&c.read); err != nil {
			return 0, c.failed("read", err)
		}
		n, err := c.tcp.Read(b)
		if err != nil {
			return n, c.failed("read", err)
		}
		if n > 0 {
			return n, nil
		}
		c.cond.Wait()
	}
}

func (c *conn) unusable(d *deadline) error {
	switch {
	case c.closed:
		return net.ErrClosed
	case d.passed:
		return os.ErrDeadlineExceeded
	}
	return nil
}

func (c *conn) Write(b []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	c.p.w.mu.Lock()
	defer c.p.w.mu.Unlock()
	written := 0
	for {
		if err := c.unusable(&c.write); err != nil {
			return written, c.failed("write", err)
		}
		n, err := c.tcp.Write(b[written:])
		written += n
		if err != nil {
			return written, c.failed("write", err)
		}
		if written == len(b) {
			return written, nil
		}
		c.cond.Wait()
	}
}

func (c *conn) Close() error {
	c.p.w.mu.Lock()
	defer c.p.w.mu.Unlock()
	if c.closed {
		return c.failed("close", net.ErrClosed)
	}
	c.set(&c.read, time.Time{})
	c.set(&c.write, time.Time{})
	c.closed = true
	c.tcp.Close()
	return nil
}

// CloseWrite tells the other end that no more data follows.
func (c *conn) CloseWrite() error {
	c.p.w.mu.Lock()
	defer c.p.w.mu.Unlock()
	if c.closed {
		return c.failed("close", net.ErrClosed)
	}
	c.tcp.CloseWrite()
	return nil
}

// SetKeepAlive turns TCP keep-alive off, or on again.
func (c *conn) SetKeepAlive(on bool) error {
	c.p.w.mu.Lock()
	defer c.p.w.mu.Unlock()
	if c.closed {
		return c.failed("set", net.ErrClosed)
	}
	var p netmodel.Patience
	if on {
		p = netmodel.DefaultPatience()
	}
	c.tcp.SetPatience(p)
	return nil
}

func (c *conn) LocalAddr() net.Addr  { return c.network.addr(c.local) }
func (c *conn) RemoteAddr() net.Addr { return c.network.addr(c.remote) }
