//go:build linux && (amd64 || arm64)

package linux

import (
	"io"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
)

// localEnd is the transport of a pipe or a Unix socket.
type localEnd struct {
	other  *localEnd
	notify func()
	limit  int // for in

	in      []byte
	atomic  int   // a write of up to so many bytes is never split
	arrived int64 // how many bytes have been added to in
	ended   bool  // nothing is added to in any more
	err     error // for the next Read that finds no bytes
}

const pipeBytes = 64 << 10

// joinStreams connects two streams of a machine. Each direction holds so many bytes.
func joinStreams(a, b *byteStream, limit int) (ofA, ofB *localEnd) {
	end := func(s *byteStream) *localEnd {
		e := &localEnd{limit: limit, notify: func() { s.m.network.later(s.update) }}
		s.link = e
		return e
	}
	ofA, ofB = end(a), end(b)
	ofA.other, ofB.other = ofB, ofA
	return ofA, ofB
}

func (e *localEnd) Available() int { return len(e.in) }

func (e *localEnd) Ended() bool { return e.ended }

func (e *localEnd) Room() (bytes int, open bool) {
	if e.other.ended {
		return 0, false
	}
	if room := e.limit - len(e.other.in); room >= e.atomic {
		return room, true
	}
	return 0, true
}

func (e *localEnd) Read(b []byte) (int, error) {
	switch {
	case len(e.in) > 0:
		n := copy(b, e.in)
		e.in = e.in[n:]
		e.other.notify()
		return n, nil
	case e.err != nil:
		return 0, e.takeError()
	case e.ended:
		return 0, io.EOF
	}
	return 0, nil
}

func (e *localEnd) takeError() (err error) {
	err, e.err = e.err, nil
	return err
}

func (e *localEnd) Write(b []byte) (int, error) {
	if e.other.ended {
		return 0, netmodel.ErrPipe
	}
	n := min(len(b), e.limit-len(e.other.in))
	if n < len(b) && len(b) <= e.atomic {
		return 0, nil
	}
	if n > 0 {
		e.other.in = append(e.other.in, b[:n]...)
		e.other.arrived += int64(n)
		e.other.notify()
	}
	return n, nil
}

func (e *localEnd) CloseWrite() {
	e.other.ended = true
	e.other.notify()
}

// closeRead makes the writes of the other end fail.
func (e *localEnd) closeRead() {
	e.ended = true
	e.other.notify()
}

func (e *localEnd) close() {
	e.in = nil
	e.closeRead()
	e.CloseWrite()
}

// pipeEnd is the end of a pipe for reading or that for writing.
type pipeEnd struct {
	byteStream

	end    *localEnd
	writes bool
}

func sysPipe2(p *Process, c *Call) {
	flags := c.Int(1)
	if flags&^(unix.O_NONBLOCK|unix.O_CLOEXEC) != 0 {
		c.refuse("pipe2 with O_DIRECT or a newer flag", unix.EINVAL)
		return
	}
	both := p.newPoller()
	r, w := &pipeEnd{byteStream: byteStream{poller: both}}, &pipeEnd{byteStream: byteStream{poller: both}, writes: true}
	r.end, w.end = joinStreams(&r.byteStream, &w.byteStream, pipeBytes)
	w.end.atomic = pageBytes
	r.end.CloseWrite() // so each read of the wrong end arrives as a call
	installPair(p, c, c.Args[0], [2]object{r, w}, [2]int{flags | unix.O_RDONLY, flags | unix.O_WRONLY})
}

func (e *pipeEnd) read(c *Call, d *description, into buffers) {
	if e.writes {
		c.Fail(unix.EBADF)
		return
	}
	e.byteStream.read(c, d, into)
}

func (e *pipeEnd) write(c *Call, d *description, data []byte) {
	if !e.writes {
		c.Fail(unix.EBADF)
		return
	}
	e.byteStream.write(c, d, data)
}

func (e *pipeEnd) poll() (has events) {
	if e.writes {
		room, open := e.end.Room()
		if !open {
			return canWrite | inError
		}
		if room > 0 {
			has |= canWrite
		}
		return has
	}
	if e.unread() || e.end.Available() > 0 {
		has |= canRead
	}
	if e.ended() {
		has |= hungUp
	}
	return has
}

// control reads and sets the capacity.
func (e *pipeEnd) control(c *Call, _ *description) {
	const mostBytes = 1 << 20 // as in fs.pipe-max-size
	size := pageBytes
	for size < c.Int(2) {
		size *= 2
	}
	switch {
	case c.Int(1) == unix.F_GETPIPE_SZ:
		c.Return(int64(e.end.limit))
	case c.Int(1) != unix.F_SETPIPE_SZ:
		c.refuseCommand()
	case size > mostBytes:
		c.Fail(unix.EPERM)
	case size < e.end.Available()+e.end.other.Available():
		c.Fail(unix.EBUSY)
	default:
		e.end.limit = size
		e.end.other.limit = size
		e.end.other.notify()
		e.updateAll()
		c.Return(int64(size))
	}
}

func (e *pipeEnd) stat() unix.Stat_t {
	stat := e.poller.stat()
	stat.Mode = unix.S_IFIFO | 0o600
	return stat
}

func (e *pipeEnd) close(*description) {
	e.end.close()
	e.abandon()
	e.m.network.settle()
}
