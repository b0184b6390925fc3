//go:build linux && (amd64 || arm64)

package linux

import (
	"io"
	"slices"

	"golang.org/x/sys/unix"
)

// transport is one end of a stream of bytes. Its methods are those of netmodel.Conn, and never wait.
type transport interface {
	io.ReadWriter
	Available() int
	Ended() bool
	Room() (bytes int, open bool)
	CloseWrite()
}

// byteStream reads and writes a connection or a pipe. While the description has one descriptor, it reads ahead into
// that descriptor's Stream.
//
// The bytes that the program has not read are, in this order, in the Stream, in held and in the transport.
type byteStream struct {
	poller

	link     transport   // nil without a connection
	failed   func(error) // is told the errors that the program gets; may be nil
	posts    bool        // the program may write without waiting. Otherwise it sees the effect of a write at once
	most     func() int  // limits a read; may be nil
	readShut bool

	fast  bool // ahead is in use
	ahead Stream
	again bool // what ahead was last told
	held  []byte
}

func (s *byteStream) changed(d *description) {
	s.d = d
	if s.fast && len(d.fds) > 1 {
		s.held = slices.Concat(s.ahead.Buffered(), s.held)
		s.d.starved |= canRead
		s.ahead.Reset(true)
	}
	s.ahead = d.fds[0].stream
	s.fast = len(d.fds) == 1 && s.ahead != nil
	s.update()
}

// buffered returns the unread bytes in the Stream.
func (s *byteStream) buffered() []byte {
	if !s.fast {
		return nil
	}
	return s.ahead.Buffered()
}

// unread reports whether bytes have left the transport that the program has not read.
func (s *byteStream) unread() bool { return len(s.held)+len(s.buffered()) > 0 }

// update must be called after each change. It lets the program go on as far as it can.
func (s *byteStream) update() {
	if s.d == nil || s.link == nil {
		return
	}
	if s.again && len(s.buffered()) == 0 {
		s.d.starved |= canRead // the program has not needed a call to get EAGAIN
	}
	s.reading.blocked.retryInOrder()
	s.writing.blocked.retryInOrder()
	if s.fast {
		s.readAhead()
	}
	waits := len(s.held) > 0 || s.link.Available() > 0 || s.ended()
	room, open := s.link.Room()
	s.again = s.fast && !waits && !s.d.blocks()
	if s.fast {
		s.ahead.SetAgain(s.again)
		if s.posts {
			s.ahead.SetRoom(room)
		}
	}
	if waits || len(s.buffered()) > 0 {
		s.readable()
	}
	if room > 0 || !open {
		s.writable()
	} else {
		s.d.fills++
	}
}

// updateAll is update for the end of a call, which may also have changed the other end.
func (s *byteStream) updateAll() {
	s.update()
	s.m.network.settle()
}

func (s *byteStream) ended() bool { return s.readShut || s.link.Ended() }

// poll answers as Linux does for a socket.
func (s *byteStream) poll() (has events) {
	if s.link == nil {
		return canWrite | hungUp
	}
	room, open := s.link.Room()
	if s.unread() || s.link.Available() > 0 {
		has |= canRead
	}
	if s.ended() {
		has |= canRead | peerDone
	}
	if room > 0 || !open {
		has |= canWrite
	}
	if s.ended() && !open {
		has |= hungUp
	}
	return has
}

// available returns how many bytes a read can get now.
func (s *byteStream) available() int {
	if s.link == nil {
		return 0
	}
	return len(s.buffered()) + len(s.held) + s.link.Available()
}

func (s *byteStream) readAhead() {
	if len(s.reading.blocked) > 0 || len(s.held)+s.link.Available() == 0 {
		return
	}
	space := s.ahead.Space()
	n := copy(space, s.held)
	if s.held = s.held[n:]; n < len(space) && s.link.Available() > 0 {
		more, _ := s.link.Read(space[n:]) // available bytes come without an error
		n += more
	}
	s.ahead.Filled(n)
}

func (s *byteStream) read(c *Call, _ *description, into buffers) {
	s.receive(receipt{call: c, into: into})
}

func (s *byteStream) receive(r receipt) {
	switch {
	case s.link == nil:
		r.call.Fail(unix.ENOTCONN)
	case r.flags&unix.MSG_OOB != 0:
		r.call.Fail(unix.EINVAL)
	default:
		s.attempt(&s.reading, r.call, r.flags, func() bool { return s.take(r) })
		s.updateAll()
	}
}

// take ends a call that receives, unless it has to wait.
func (s *byteStream) take(r receipt) bool {
	want, first := r.into.size(), s.buffered()
	if s.most != nil {
		want = min(want, s.most())
	}
	if more := min(want-len(first)-len(s.held), s.link.Available()); more > 0 {
		s.held = append(s.held, make([]byte, more)...)
		_, _ = s.link.Read(s.held[len(s.held)-more:]) // available bytes come without an error
	}
	n := min(want, len(first)+len(s.held))
	if all := r.flags&unix.MSG_WAITALL != 0 && s.blocks(r.flags); n < want && (n == 0 || all) && !s.ended() {
		return false
	}
	if n == 0 && want > 0 {
		if _, err := s.link.Read(nil); errnoOfNet(err) != 0 {
			s.fail(r.call, err)
			return true
		}
	}
	first = first[:min(n, len(first))]
	data := s.held[:n-len(first)]
	if r.flags&unix.MSG_PEEK == 0 {
		if s.held = s.held[len(data):]; s.fast {
			s.ahead.Discard(len(first))
		}
	}
	if len(first) > 0 {
		data = slices.Concat(first, data)
	}
	r.end(r.into.put(r.call, data), nil, 0)
	return true
}

func (s *byteStream) fail(c *Call, err error) {
	if s.failed != nil {
		s.failed(err)
	}
	c.Fail(errnoOfNet(err))
}

func (s *byteStream) write(c *Call, _ *description, data []byte) { s.send(c, data, nil, 0) }

func (s *byteStream) send(c *Call, data, _ []byte, flags int) {
	switch {
	case s.link == nil:
		c.Fail(unix.EPIPE)
		return
	case flags&unix.MSG_OOB != 0:
		c.refuse("sending urgent data (MSG_OOB)", unix.EOPNOTSUPP)
		return
	}
	whole := s.blocks(flags) || c.Posted
	if room, _ := s.link.Room(); whole && (len(data) > room || len(s.writing.blocked) > 0) {
		data = slices.Clone(data)
	}
	s.attempt(&s.writing, c, flags, func() bool {
		if _, open := s.link.Room(); !open && (c.done > 0 || c.Posted) {
			c.Return(int64(c.done)) // the next call gets the error
			return true
		}
		n, err := s.link.Write(data[c.done:])
		c.done += n
		switch {
		case err != nil:
			s.fail(c, err)
		case c.done == len(data) || c.done > 0 && !whole:
			c.Return(int64(c.done))
		default:
			return false
		}
		return true
	})
	s.updateAll()
}

func (s *byteStream) shutdown(reading, writing bool) unix.Errno {
	if s.link == nil {
		return unix.ENOTCONN
	}
	if s.readShut = s.readShut || reading; writing {
		s.link.CloseWrite()
	}
	s.updateAll()
	return 0
}

// abandon forgets the Stream, which the next descriptor with this number gets.
func (s *byteStream) abandon() {
	s.poller.abandon()
	s.fast, s.held = false, nil
}
