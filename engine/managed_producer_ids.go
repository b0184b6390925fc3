package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// producerBlock is how many producer ids a node reserves at a time. If the node stops, the ids that
// it has not given out are lost.
const producerBlock = 1000

// producerIDs are the ids that this node has reserved and not given out yet, and the callers that
// wait for ids.
type producerIDs struct {
	next, end uint64
	waiting   []func(id int64, code Code)
}

// NewProducerID returns a producer id that no other producer has or will have, as Kafka's
// InitProducerId does. Its epoch is 0. A static cluster has no replicated state in which ids could
// be counted, so there the id is 62 random bits.
func (n *Node) NewProducerID(timeout time.Duration, done func(id int64, code Code)) {
	m := n.managed
	switch {
	case !n.Ready():
		done(-1, NotController)
	case m == nil:
		done(int64(n.env.Entropy.Uint64()>>2)+1, None)
	case m.producers.next < m.producers.end:
		m.producers.next++
		done(int64(m.producers.next-1), None)
	case n.CutOff(): // the client should not wait here, but ask another node
		done(-1, RequestTimedOut)
	case len(m.producers.waiting) >= n.cfg.MaxWaiters:
		done(-1, ThrottlingQuotaExceeded)
	default:
		m.producers.waiting = append(m.producers.waiting, done)
		if len(m.producers.waiting) == 1 {
			m.allocate(timeout)
		}
	}
}

// allocate asks the controller for another block of ids.
func (m *managed) allocate(timeout time.Duration) {
	m.ask(metadata.AllocateProducers{Count: producerBlock}, timeout, m.allocated)
}

// allocated is called when the controller has answered a request for a block of producer ids, or
// has not answered in time. It answers the callers that wait for an id. If the block has fewer ids
// than there are callers, the remaining callers wait for the next block.
func (m *managed) allocated(o *wire.Control) {
	ids, code := &m.producers, RequestTimedOut
	if o != nil && o.Code != wire.OK {
		code = Code(o.ErrorCode())
	}
	allocated := false
	if o != nil && o.Code == wire.OK {
		if answer, err := metadata.DecodeAnswer(o.Data); err == nil {
			if block, ok := answer.(metadata.Producers); ok {
				ids.next, ids.end = block.First, block.First+uint64(block.Count)
				allocated = block.Count > 0
			}
		}
	}
	waiting := ids.waiting
	ids.waiting = nil
	for i, done := range waiting {
		switch {
		case ids.next != ids.end:
			ids.next++
			done(int64(ids.next-1), None)
		case allocated:
			// A callback above may have called NewProducerID after the block was used up. That call
			// has then requested the next block, and waits in ids.waiting. If ids.waiting is empty,
			// the next block must still be requested.
			first := len(ids.waiting) == 0
			ids.waiting = append(slices.Clone(waiting[i:]), ids.waiting...)
			if first {
				m.allocate(0)
			}
			return
		default:
			done(-1, code)
		}
	}
}
