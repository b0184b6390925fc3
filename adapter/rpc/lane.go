package rpc

import (
	"bytes"
	"context"
	"sync"

	"github.com/lockstep-log/lockstep/engine/env"
)

// messageBytes limits the total size of the frames in one gRPC message. A frame that is larger than this
// gets a message of its own. Combining many small frames saves the cost of separate messages. A higher
// limit would only delay the first frame.
const messageBytes = 256 << 10

// outgoing is a frame that is to be sent.
type outgoing struct {
	first []byte
	rest  [][]byte // further pieces, if it has several
	size  int
}

// whole returns the frame in one piece.
func (f outgoing) whole() []byte {
	if len(f.rest) == 0 {
		return f.first
	}
	return bytes.Join(append([][]byte{f.first}, f.rest...), nil)
}

// cost returns how much a frame counts towards the limits. It includes a constant, so that the
// number of tiny frames is limited, too.
func cost(frame outgoing) int { return frame.size + 32 }

// laneQueue holds the frames of one lane while they wait to be sent to a peer. Each lane carries
// one kind of frames, and has its own stream (see env.Lane). The event loop adds frames to the
// queue, and the goroutine that writes the stream takes them. The queue is only open while there is
// a session.
type laneQueue struct {
	lane  env.Lane
	limit int // maximum size of the waiting frames, in bytes
	count *counters
	wake  chan struct{} // contains a token if frames were added

	mu     sync.Mutex
	open   bool
	frames []outgoing
	head   int // frames[:head] have been taken
	bytes  int // size of frames[head:]

	// If direct is not nil, the method push sends small frames itself while the goroutine that writes waits for
	// frames (idle). If it could send only a part of a frame, that frame is the first one in the queue, and
	// partial is the size of the part, including the frame's length.
	direct  *directSender
	idle    bool
	partial int
}

func newLaneQueue(lane env.Lane, limit int, count *counters) *laneQueue {
	return &laneQueue{lane: lane, limit: limit, count: count, wake: make(chan struct{}, 1)}
}

// push adds a frame. If the queue is closed, it drops the frame. If the queue is full, it drops
// this frame or older ones, as described in the package comment.
func (q *laneQueue) push(frame outgoing) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.open {
		q.count.down.Add(1)
		return
	}
	if q.direct != nil && q.idle && frame.size <= inlineBytes {
		if q.partial = q.direct.sendNow(frame); q.partial == 4+frame.size {
			q.partial = 0
			q.count.sent[q.lane].Add(1)
			q.count.sentBytes[q.lane].Add(uint64(frame.size))
			return
		}
	}
	q.idle = false
	for q.bytes > 0 && q.bytes+cost(frame) > q.limit {
		q.count.full[q.lane].Add(1)
		if q.lane != env.Urgent || q.partial > 0 {
			return
		}
		q.pop()
	}
	if q.head > 0 && q.head == len(q.frames) {
		q.frames, q.head = q.frames[:0], 0
	}
	q.frames = append(q.frames, frame)
	q.bytes += cost(frame)
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// pop removes the oldest frame. The caller must hold mu, and the queue must not be empty.
func (q *laneQueue) pop() outgoing {
	frame := q.frames[q.head]
	q.frames[q.head] = outgoing{}
	q.head++
	q.bytes -= cost(frame)
	return frame
}

// take waits until the queue has frames, and appends the oldest ones to dst, up to about messageBytes.
// It appends at least one frame, unless ctx has ended. partial is how much of the first one was sent already.
func (q *laneQueue) take(ctx context.Context, dst []outgoing) (frames []outgoing, partial int) {
	for {
		if dst, partial = q.takeNow(dst); len(dst) > 0 {
			return dst, partial
		}
		select {
		case <-q.wake:
		case <-ctx.Done():
			return dst, 0
		}
	}
}

func (q *laneQueue) takeNow(dst []outgoing) (frames []outgoing, partial int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.idle = q.head == len(q.frames)
	partial, q.partial = q.partial, 0
	for n := 0; q.head < len(q.frames) && (n == 0 || n+cost(q.frames[q.head]) <= messageBytes); {
		frame := q.pop()
		n += cost(frame)
		dst = append(dst, frame)
	}
	q.compact()
	return dst, partial
}

// compact removes the slots of taken frames from the slice. If the queue never becomes empty, the
// slice would otherwise grow forever.
func (q *laneQueue) compact() {
	if q.head < 1024 || q.head*2 < len(q.frames) {
		return
	}
	kept := copy(q.frames, q.frames[q.head:])
	clear(q.frames[kept:])
	q.frames, q.head = q.frames[:kept], 0
}

// setOpen opens the queue for a session, or closes it and drops its frames. direct is nil if there is no direct
// connection.
func (q *laneQueue) setOpen(open bool, direct *directSender) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.open, q.direct, q.idle, q.partial = open, direct, false, 0
	q.count.down.Add(uint64(len(q.frames) - q.head))
	clear(q.frames)
	q.frames, q.head, q.bytes = q.frames[:0], 0, 0
}
