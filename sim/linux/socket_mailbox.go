//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
)

// mailbox has the datagrams that a socket has got.
type mailbox struct {
	poller

	queue    []datagram
	bytes    int        // that the queue counts for
	err      unix.Errno // for the next call
	readShut bool
	senders  []*poller // that wait for room
}

type datagram struct {
	from, data []byte
	sender     netmodel.Addr // 0 for a Unix socket
}

// datagramOverhead is about what Linux counts for a datagram besides its data.
const datagramOverhead = 768

func (b *mailbox) full() bool { return b.bytes >= socketBufferBytes }

// deliver adds a datagram, and keeps its memory.
func (b *mailbox) deliver(d datagram) {
	b.queue = append(b.queue, d)
	b.bytes += len(d.data) + datagramOverhead
	b.readable()
}

func (b *mailbox) poll() events {
	has := canWrite
	if len(b.queue) > 0 {
		has |= canRead
	}
	if b.readShut {
		has |= canRead | peerDone
	}
	if b.err != 0 {
		has |= inError
	}
	return has
}

// available returns the length of the next datagram.
func (b *mailbox) available() int {
	if len(b.queue) == 0 {
		return 0
	}
	return len(b.queue[0].data)
}

func (b *mailbox) takeError() (err unix.Errno) {
	err, b.err = b.err, 0
	return err
}

func (b *mailbox) read(c *Call, _ *description, into buffers) {
	b.receive(receipt{call: c, into: into})
}

func (b *mailbox) receive(r receipt) {
	b.attempt(&b.reading, r.call, r.flags, func() bool {
		switch {
		case b.err != 0:
			r.call.Fail(b.takeError())
		case len(b.queue) > 0:
			b.take(r)
		case b.readShut && b.blocks(r.flags):
			r.end(0, nil, 0)
		default:
			return false
		}
		return true
	})
	b.wakeSenders()
}

func (b *mailbox) take(r receipt) {
	d := b.queue[0]
	if d.sender != 0 {
		b.m.Heard(d.sender)
	}
	if r.flags&unix.MSG_PEEK == 0 {
		b.queue, b.bytes = b.queue[1:], b.bytes-len(d.data)-datagramOverhead
	}
	n, flags := r.into.put(r.call, d.data), int32(0)
	if n < len(d.data) {
		flags = unix.MSG_TRUNC
	}
	if r.flags&unix.MSG_TRUNC != 0 {
		n = len(d.data)
	}
	r.end(n, d.from, flags)
}

// awaitRoom lets the next call of wakeSenders wake a sender.
func (b *mailbox) awaitRoom(sender *poller) {
	if !slices.Contains(b.senders, sender) {
		b.senders = append(b.senders, sender)
	}
}

func (b *mailbox) wakeSenders() {
	senders := b.senders
	b.senders = nil
	for _, s := range senders {
		s.writable()
	}
}

func (b *mailbox) stopReading() {
	b.readShut = true
	b.readable()
}
