//go:build linux && (amd64 || arm64)

package linux

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// tcpSocket is a listener, one end of a connection, or not yet either.
type tcpSocket struct {
	byteStream
	inet

	listener *listener
	conn     *netmodel.Conn
	dialling bool
	untold   bool // connect has not returned how the dialling has ended
}

// listener is a port at which one socket listens, or several with SO_REUSEPORT. Whichever asks first gets a connection.
type listener struct {
	*netmodel.Listener

	sockets []*tcpSocket
}

func (l *listener) notify() {
	for _, s := range slices.Clone(l.sockets) {
		s.readable()
	}
}

// applyBacklogs gives the port the room of all its sockets. On Linux, each holds one more than its backlog.
func (l *listener) applyBacklogs() {
	most := 0
	for _, s := range l.sockets {
		most += s.backlog + 1
	}
	l.SetBacklog(most)
}

func newTCP(m *Machine, family int) *tcpSocket {
	s := &tcpSocket{byteStream: byteStream{poller: m.newPoller(), posts: true}}
	s.socketOptions = socketOptions{family: family, kind: unix.SOCK_STREAM, protocol: unix.IPPROTO_TCP}
	s.failed = s.tellLoss
	return s
}

// bind does not reserve the port. So, as on Linux with SO_REUSEADDR, it is listen that fails for the second socket.
func (s *tcpSocket) bind(_ *Process, address []byte) unix.Errno {
	at, err := s.bindable(s.m, address)
	if err == 0 {
		err = s.listenAt(at)
	}
	if err == 0 {
		s.stopListening()
	}
	return err
}

func (s *tcpSocket) listenAt(at netip.AddrPort) unix.Errno {
	shared, reuses := s.m.network.reused, s.number(reusePort) != 0
	l := shared[at]
	if l == nil || !reuses {
		l = &listener{}
		var err error
		if l.Listener, err = s.m.Net.ListenAt(netmodel.Endpoint{Addr: s.m.Addr, Port: at.Port()}, s.covered(at.Addr()), l.notify); err != nil {
			return errnoOfNet(err)
		}
	}
	l.sockets = append(l.sockets, s)
	s.listener, s.local = l, netip.AddrPortFrom(at.Addr(), l.Endpoint().Port)
	if reuses {
		shared[s.local] = l
	}
	return 0
}

func (s *tcpSocket) stopListening() {
	l := s.listener
	s.listener = nil
	l.sockets = slices.DeleteFunc(l.sockets, func(other *tcpSocket) bool { return other == s })
	l.applyBacklogs()
	if len(l.sockets) == 0 {
		delete(s.m.network.reused, s.local)
		l.Close()
	}
}

func (s *tcpSocket) listen() (err unix.Errno) {
	switch {
	case s.conn != nil:
		return unix.EINVAL
	case s.listener != nil:
	case s.local.IsValid():
		err = s.listenAt(s.local)
	default:
		err = s.listenAt(s.anywhere())
	}
	if err == 0 {
		s.listener.applyBacklogs()
	}
	return err
}

func (s *tcpSocket) accept(c *Call, got func(socket)) {
	s.attempt(&s.reading, c, 0, func() bool {
		if s.listener == nil {
			c.Fail(unix.EINVAL)
			return true
		}
		conn := s.listener.Accept()
		if conn == nil {
			return false
		}
		s.m.Heard(conn.Remote().Addr)
		t := newTCP(s.m, s.family)
		t.values = maps.Clone(s.values)
		applyTimeouts(t)
		t.local, t.remote = addressOf(conn.IP(), conn.Local()), addressOf(conn.FromIP(), conn.Remote())
		t.attach(conn)
		got(t)
		return true
	})
}

func (s *tcpSocket) attach(conn *netmodel.Conn) {
	s.conn, s.link = conn, conn
	conn.SetNotify(s.update)
	conn.SetUnread(s.unread)
	conn.SetPatience(s.patience())
}

func (s *tcpSocket) connect(c *Call, address []byte) {
	to, err := s.parse(address)
	switch {
	case s.dialling:
		err = unix.EALREADY
	case s.untold:
		s.untold, err = false, s.takeError()
		if err == 0 && s.conn.Broken() {
			err = unix.ECONNABORTED
		}
	case s.conn != nil || s.listener != nil:
		err = unix.EISCONN
	case err == 0:
		s.dial(c, to)
		return
	}
	c.Fail(err)
}

func (s *tcpSocket) dial(c *Call, to netip.AddrPort) {
	way, err := s.pathTo(s.m, to)
	if err != 0 {
		s.tellDialled(to, err)
		c.Fail(err)
		return
	}
	if way.to == resolverAddress {
		way.end = s.m.resolverEndpoint()
	}
	from := netmodel.Endpoint{Addr: s.m.Addr, Port: s.local.Port()}
	s.attach(s.m.Net.DialFrom(from, netmodel.IP(way.from.String()), way.end, netmodel.IP(way.to.Addr().String()), func(err error) {
		s.dialling = false
		s.tellDialled(way.to, errnoOfNet(err))
		s.update()
	}))
	s.link = &dialledConn{s.conn, &s.dialling}
	s.dialling, s.local, s.remote = true, netip.AddrPortFrom(way.from, s.conn.Local().Port), way.to
	if !s.d.blocks() {
		s.untold = true
		s.d.starved |= canWrite
		s.d.fills++
		c.Fail(unix.EINPROGRESS)
		return
	}
	s.attempt(&s.writing, c, 0, func() bool {
		if !s.dialling {
			c.Fail(s.takeError())
		}
		return !s.dialling
	})
}

// dialledConn takes no data before the connection exists.
type dialledConn struct {
	*netmodel.Conn

	dialling *bool
}

func (c *dialledConn) Room() (bytes int, open bool) {
	if *c.dialling {
		return 0, true
	}
	return c.Conn.Room()
}

func (c *dialledConn) Write(b []byte) (int, error) {
	if *c.dialling {
		return 0, nil
	}
	return c.Conn.Write(b)
}

func (s *tcpSocket) tellDialled(to netip.AddrPort, err unix.Errno) {
	if err != 0 {
		s.failed = nil // there was no connection to lose
		s.m.Connection(fmt.Sprintf("cannot connect to %s: %v", nameOf(s.m, to), err))
		return
	}
	s.failed = s.tellLoss
	s.m.Connection(timeline.ConnectsTo + nameOf(s.m, to))
}

// tellLoss tells that the connection was reset or has timed out. Other errors are the program's own doing.
func (s *tcpSocket) tellLoss(err error) {
	if errors.Is(err, netmodel.ErrReset) || errors.Is(err, netmodel.ErrTimedOut) {
		host, _ := s.m.route(s.remote.Addr())
		s.m.Connection(fmt.Sprintf("loses a connection with %s: %v", host.Name, errnoOfNet(err)))
	}
}

func (s *tcpSocket) poll() events {
	switch {
	case s.listener != nil && s.listener.Waiting() > 0:
		return canRead
	case s.listener != nil || s.dialling:
		return 0
	case s.conn != nil && s.conn.HasError():
		return s.byteStream.poll() | inError
	}
	return s.byteStream.poll()
}

func (s *tcpSocket) peer() []byte {
	if s.conn == nil || s.dialling || s.conn.Broken() {
		return nil
	}
	return s.format(s.remote)
}

func (s *tcpSocket) takeError() unix.Errno {
	if s.conn == nil {
		return 0
	}
	err := s.conn.TakeError()
	if s.failed != nil {
		s.failed(err)
	}
	return errnoOfNet(err)
}

func (s *tcpSocket) shutdown(reading, writing bool) unix.Errno {
	switch {
	case s.listener != nil:
		if reading {
			s.stopListening()
			s.listens = false
			s.readable()
		}
		return 0
	case s.peer() == nil:
		return unix.ENOTCONN
	}
	return s.byteStream.shutdown(reading, writing)
}

func (s *tcpSocket) close(*description) {
	switch {
	case s.listener != nil:
		s.stopListening()
	case s.conn != nil:
		if s.resets() {
			s.conn.SetUnread(func() bool { return true }) // unlike Abort, Close first sends what was written
		}
		s.conn.Close()
	}
	s.abandon()
}
