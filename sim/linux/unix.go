//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
)

// unixName is what a Unix socket is bound to: a name that begins with a zero, or a file.
type unixName struct {
	abstract string
	inode    uint64
}

// unixBinding is what both kinds of Unix sockets have.
type unixBinding struct {
	socketOptions

	path  string // as the program has given it
	bound unixName
}

// unixPath returns the path in a sockaddr.
func unixPath(address []byte) (string, unix.Errno) {
	if familyOf(address) != unix.AF_UNIX || len(address) < 2 || len(address) > unix.SizeofSockaddrUnix {
		return "", unix.EINVAL
	}
	path := address[2:]
	if end := bytes.IndexByte(path, 0); end > 0 {
		path = path[:end]
	}
	return string(path), 0
}

func (b *unixBinding) name() []byte {
	address := append(binary.NativeEndian.AppendUint16(nil, unix.AF_UNIX), b.path...)
	if b.path != "" && b.path[0] != 0 {
		address = append(address, 0)
	}
	return address
}

// register binds s, whose binding this is.
func (b *unixBinding) register(p *Process, s socket, address []byte) unix.Errno {
	path, err := unixPath(address)
	if err != 0 || b.path != "" {
		return unix.EINVAL
	}
	if path == "" {
		path = fmt.Sprintf("\x00%05x", s.stat().Ino)
	}
	name := unixName{abstract: path}
	if path[0] != 0 {
		if name.inode, err = makeSocketFile(p, path); err != 0 {
			return err
		}
		name.abstract = ""
	}
	if p.network.named[name] != nil {
		return unix.EADDRINUSE
	}
	b.path, b.bound, p.network.named[name] = path, name, s
	return 0
}

func (b *unixBinding) unregister(m *Machine) { delete(m.network.named, b.bound) }

// findUnix returns the socket that is bound to an address.
func findUnix[S socket](p *Process, address []byte) (found S, err unix.Errno) {
	path, err := unixPath(address)
	if err != 0 || path == "" {
		return found, unix.EINVAL
	}
	name := unixName{abstract: path}
	if path[0] != 0 {
		if name.inode, err = findSocketFile(p, path); err != 0 {
			return found, err
		}
		name.abstract = ""
	}
	s := p.network.named[name]
	found, fits := s.(S)
	switch {
	case fits:
		return found, 0
	case s == nil || path[0] == 0:
		return found, unix.ECONNREFUSED
	}
	return found, unix.EPROTOTYPE
}

func sysSocketpair(p *Process, c *Call) {
	var pair [2]object
	switch kind := c.Int(1) &^ socketFlags; {
	case c.Int(0) != unix.AF_UNIX:
		c.Fail(unix.EOPNOTSUPP)
		return
	case kind == unix.SOCK_STREAM:
		a := newUnixStream(p.Machine)
		b := newUnixStream(p.Machine)
		a.identity, b.identity = p.identity(), p.identity()
		a.join(b)
		pair = [2]object{a, b}
	case kind == unix.SOCK_DGRAM:
		a := newUnixDatagrams(p.Machine)
		b := newUnixDatagrams(p.Machine)
		a.other, b.other = b, a
		pair = [2]object{a, b}
	default:
		c.refuse("a pair of sockets of type "+socketTypeNames.of(kind), unix.EPROTONOSUPPORT)
		return
	}
	flags := unix.O_RDWR | c.Int(1)&socketFlags
	installPair(p, c, c.Args[3], pair, [2]int{flags, flags})
}

// unixStream is a Unix socket of the type SOCK_STREAM.
type unixStream struct {
	byteStream
	unixBinding

	identity unix.Ucred // of the process that has bound or connected it
	end      *localEnd  // nil without a connection
	other    *unixStream
	waiting  []*unixStream // for accept
	dialling waiters       // the calls of connect for which the backlog has no room
	rights   []rights      // that were sent to it
}

func newUnixStream(m *Machine) *unixStream {
	s := &unixStream{byteStream: byteStream{poller: m.newPoller()}}
	s.family, s.kind, s.most = unix.AF_UNIX, unix.SOCK_STREAM, s.untilRights
	return s
}

func (s *unixStream) join(other *unixStream) {
	s.end, other.end = joinStreams(&s.byteStream, &other.byteStream, socketBufferBytes)
	s.other, other.other = other, s
}

// identity returns what SO_PEERCRED tells others about the process.
func (p *Process) identity() unix.Ucred {
	return unix.Ucred{Pid: int32(p.ID), Uid: p.user.effective(), Gid: p.group.effective()}
}

func (s *unixStream) bind(p *Process, address []byte) unix.Errno {
	s.identity = p.identity()
	return s.register(p, s, address)
}

func (s *unixStream) listen() unix.Errno {
	if s.path == "" || s.end != nil {
		return unix.EINVAL
	}
	return 0
}

func (s *unixStream) accept(c *Call, got func(socket)) {
	s.attempt(&s.reading, c, 0, func() bool {
		if len(s.waiting) == 0 {
			return false
		}
		next := s.waiting[0]
		s.waiting = s.waiting[1:]
		got(next)
		return true
	})
	s.dialling.retryInOrder()
	s.m.network.settle()
}

func (s *unixStream) connect(c *Call, address []byte) {
	listener, err := findUnix[*unixStream](c.process(), address)
	if err != 0 {
		c.Fail(err)
		return
	}
	listener.dialling.attempt(c, func() bool {
		if err := s.enter(c, listener); err != unix.EAGAIN || !s.d.blocks() {
			c.Fail(err)
		}
		return c.ended
	})
	if s.writing.timeout > 0 {
		c.limit(s.writing.timeout, func() { c.Fail(unix.EAGAIN) })
	}
}

// enter adds a connection to the queue of a listener.
func (s *unixStream) enter(c *Call, listener *unixStream) (err unix.Errno) {
	switch {
	case s.d == nil:
		err = unix.EBADF
	case !listener.listens:
		err = unix.ECONNREFUSED
	case s.end != nil:
		err = unix.EISCONN
	case s.listens:
		err = unix.EINVAL
	case len(listener.waiting) > listener.backlog:
		err = unix.EAGAIN
	default:
		accepted := newUnixStream(s.m)
		accepted.path, accepted.identity, s.identity = listener.path, listener.identity, c.process().identity()
		s.join(accepted)
		listener.waiting = append(listener.waiting, accepted)
		listener.readable()
		s.updateAll()
	}
	return err
}

func (s *unixStream) poll() events {
	switch {
	case len(s.waiting) > 0:
		return canRead
	case s.listens:
		return 0
	case s.end != nil && s.end.err != nil:
		return s.byteStream.poll() | inError
	}
	return s.byteStream.poll()
}

func (s *unixStream) peer() []byte {
	if s.other == nil {
		return nil
	}
	return s.other.name()
}

func (s *unixStream) takeError() unix.Errno {
	if s.end == nil {
		return 0
	}
	return errnoOfNet(s.end.takeError())
}

func (s *unixStream) shutdown(reading, writing bool) unix.Errno {
	if reading && s.end != nil {
		s.end.closeRead()
	}
	return s.byteStream.shutdown(reading, writing)
}

func (s *unixStream) close(*description) {
	s.unregister(s.m)
	s.dialling.fail(unix.ECONNREFUSED)
	for _, r := range s.rights {
		r.drop()
	}
	for _, unaccepted := range s.waiting {
		unaccepted.other.end.err = netmodel.ErrReset
		unaccepted.end.close()
	}
	if s.end != nil {
		if s.unread() || s.end.Available() > 0 {
			s.other.end.err = netmodel.ErrReset
		}
		s.end.close()
	}
	s.abandon()
	s.m.network.settle()
}

// unixDatagrams is a Unix socket of the type SOCK_DGRAM. Its senders wait while its mailbox is full.
type unixDatagrams struct {
	mailbox
	unixBinding

	other     *unixDatagrams
	writeShut bool
}

func newUnixDatagrams(m *Machine) *unixDatagrams {
	s := &unixDatagrams{mailbox: mailbox{poller: m.newPoller()}}
	s.family, s.kind = unix.AF_UNIX, unix.SOCK_DGRAM
	return s
}

func (s *unixDatagrams) bind(p *Process, address []byte) unix.Errno { return s.register(p, s, address) }

func (s *unixDatagrams) connect(c *Call, address []byte) {
	other, err := findUnix[*unixDatagrams](c.process(), address)
	if err == 0 {
		s.other = other
	}
	c.Fail(err)
}

func (s *unixDatagrams) peer() []byte {
	if s.other == nil {
		return nil
	}
	return s.other.name()
}

func (s *unixDatagrams) poll() events {
	if to := s.other; to != nil && to.d != nil && to.full() {
		to.awaitRoom(&s.poller)
		return s.mailbox.poll() &^ canWrite
	}
	return s.mailbox.poll()
}

func (s *unixDatagrams) write(c *Call, _ *description, data []byte) { s.send(c, data, nil, 0) }

func (s *unixDatagrams) send(c *Call, data, address []byte, flags int) {
	to, err := s.other, unix.Errno(0)
	switch {
	case len(data) > socketBufferBytes:
		err = unix.EMSGSIZE
	case len(address) > 0:
		to, err = findUnix[*unixDatagrams](c.process(), address)
	case to == nil:
		err = unix.ENOTCONN
	}
	if err != 0 {
		c.Fail(err)
		return
	}
	d := datagram{data: slices.Clone(data)}
	if s.path != "" {
		d.from = s.name()
	}
	s.attempt(&s.writing, c, flags, func() bool {
		switch {
		case to.d == nil:
			c.Fail(unix.ECONNREFUSED)
		case s.writeShut || to.readShut:
			c.Fail(unix.EPIPE)
		case to.other != nil && to.other != s:
			c.Fail(unix.EPERM)
		case to.full():
			to.awaitRoom(&s.poller)
			return false
		default:
			to.deliver(d)
			c.Return(int64(len(d.data)))
		}
		return true
	})
}

func (s *unixDatagrams) shutdown(reading, writing bool) unix.Errno {
	if s.writeShut = s.writeShut || writing; reading {
		s.stopReading()
	}
	return 0
}

func (s *unixDatagrams) close(*description) {
	s.unregister(s.m)
	s.abandon()
	s.wakeSenders()
}
