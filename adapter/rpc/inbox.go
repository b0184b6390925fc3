package rpc

import (
	"context"
	"sync"

	"github.com/lockstep-log/lockstep/engine/env"
)

// notice is a message from a stream's goroutine to the event loop.
type notice struct {
	kind    noticeKind
	lane    env.Lane
	peer    *peer
	session uint64
	process uint64                  // identifies the peer's process; set at the start of a session
	address string                  // address at which the peer accepted our session
	end     context.CancelCauseFunc // function that ends the session that this node has opened
	frames  [][]byte
	bytes   int // total size of frames
}

type noticeKind uint8

const (
	noticeFrames  noticeKind = iota // frames have arrived
	noticeInUp                      // the peer has opened a stream to this node
	noticeInDown                    // a stream that the peer had opened has ended
	noticeOutUp                     // the peer has accepted the session that this node has opened
	noticeOutDown                   // the session that this node had opened has ended
)

// turnBytes is the size of the waiting frames from which only urgent ones are added. It keeps the turns of the event
// loop short on a node that lags, so that heartbeats are answered in time.
const turnBytes = 2 << 20

// inbox collects the notices of all streams in order, and passes them to the event loop, which
// takes all waiting notices at once.
type inbox struct {
	limit  int // maximum size of the waiting frames, in bytes
	submit func() bool

	mu      sync.Mutex
	room    sync.Cond // signalled when the event loop has taken the notices, or the inbox was closed
	waiting []notice
	bytes   int
	closed  bool

	// taken is the slice that the last call of the method `take` returned. The next call reuses its
	// memory for new notices. This field must only be used on the event loop.
	taken []notice
}

// put adds a notice. If the notice contains frames, the call blocks while the inbox is full. The
// result is false if the inbox is closed.
func (b *inbox) put(n notice) bool {
	first, ok := b.add(n)
	return ok && (!first || b.submit())
}

// add is like put, but does not inform the event loop. The caller must do this if first is true.
func (b *inbox) add(n notice) (first, ok bool) {
	b.mu.Lock()
	limit := b.limit
	if n.lane != env.Urgent {
		limit = min(limit, turnBytes)
	}
	for n.bytes > 0 && b.bytes >= limit && !b.closed {
		b.room.Wait()
	}
	defer b.mu.Unlock()
	if b.closed {
		return false, false
	}
	b.waiting = append(b.waiting, n)
	b.bytes += n.bytes
	return len(b.waiting) == 1, true
}

// take removes and returns all notices. It must be called on the event loop. The returned slice is
// valid until the next call.
func (b *inbox) take() []notice {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.taken)
	b.taken, b.waiting = b.waiting, b.taken[:0]
	if b.bytes >= min(b.limit, turnBytes) {
		b.room.Broadcast()
	}
	b.bytes = 0
	return b.taken
}

// close drops all notices, and wakes all callers that wait in the method `put`.
func (b *inbox) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	b.waiting, b.bytes = nil, 0
	b.room.Broadcast()
}
