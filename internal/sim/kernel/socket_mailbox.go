//go:build linux && (amd64 || arm64)

package kernel

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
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

func (m *mailbox) full() bool { return m.bytes >= socketBufferBytes }

// deliver adds a datagram, and keeps its memory.
func (m *mailbox) deliver(d datagram) {
	m.queue = append(m.queue, d)
	m.bytes += len(d.data) + datagramOverhead
	m.readable()
}

func (m *mailbox) takeError() (err unix.Errno) {
	err, m.err = m.err, 0
	return err
}

func (m *mailbox) read(c *native.Call, _ *description, into buffers) {
	m.receive(receipt{call: c, into: into})
}

func (m *mailbox) receive(r receipt) {
	m.attempt(&m.reading, r.call, r.flags, func() bool {
		switch {
		case m.err != 0:
			r.call.Fail(m.takeError())
		case len(m.queue) > 0:
			m.take(r)
		case m.readShut && m.blocks(r.flags):
			r.end(0, nil, 0)
		default:
			return false
		}
		return true
	})
	m.wakeSenders()
}

func (m *mailbox) take(r receipt) {
	d := m.queue[0]
	if d.sender != 0 {
		m.p.Heard(d.sender)
	}
	if r.flags&unix.MSG_PEEK == 0 {
		m.queue, m.bytes = m.queue[1:], m.bytes-len(d.data)-datagramOverhead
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

func (m *mailbox) wakeSenders() {
	senders := m.senders
	m.senders = nil
	for _, s := range senders {
		s.writable()
	}
}

func (m *mailbox) stopReading() {
	m.readShut = true
	m.readable()
}
