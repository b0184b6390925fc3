package rpc

import (
	"sync/atomic"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// Stats counts frames since the network was created.
type Stats struct {
	// Sent counts frames that were passed to a connection. If the connection breaks, some of them may not arrive.
	Sent      [env.Lanes]uint64
	SentBytes [env.Lanes]uint64
	// Received counts frames that were passed to the receiver.
	Received      [env.Lanes]uint64
	ReceivedBytes [env.Lanes]uint64

	// The following fields count dropped frames by reason.
	DroppedFull     [env.Lanes]uint64 // the queue of frames for the peer was full
	DroppedUnknown  uint64            // the peer does not exist
	DroppedDown     uint64            // the peer was not connected, or the session broke
	DroppedTooLarge uint64            // the frame exceeds FrameBytes or the peer's limit
	DroppedEarly    uint64            // the frame was received before Attach

	// Sessions counts how often a peer has accepted a session from this node. Reconnects count,
	// too.
	Sessions uint64
	// Refused counts the streams of peers that this node has refused.
	Refused uint64
}

// counters holds the values for Stats. Several goroutines update them.
type counters struct {
	sent, sentBytes, received, receivedBytes, full [env.Lanes]atomic.Uint64

	unknown, down, tooLarge, early, sessions, refused atomic.Uint64

	oversized atomic.Uint64 // received frames that exceed this node's limit
}

// Stats returns the counters. It may be called from any goroutine.
func (n *Network) Stats() Stats {
	c := &n.counters
	s := Stats{
		DroppedUnknown:  c.unknown.Load(),
		DroppedDown:     c.down.Load(),
		DroppedTooLarge: c.tooLarge.Load(),
		DroppedEarly:    c.early.Load(),
		Sessions:        c.sessions.Load(),
		Refused:         c.refused.Load(),
	}
	for lane := range env.Lanes {
		s.Sent[lane] = c.sent[lane].Load()
		s.SentBytes[lane] = c.sentBytes[lane].Load()
		s.Received[lane] = c.received[lane].Load()
		s.ReceivedBytes[lane] = c.receivedBytes[lane].Load()
		s.DroppedFull[lane] = c.full[lane].Load()
	}
	return s
}

// Dropped counts the frames that the network has dropped. It may be called from any goroutine.
func (n *Network) Dropped() (all drops.Counts) {
	s := n.Stats()
	for _, full := range s.DroppedFull {
		all[drops.FrameQueueFull].Total += full
	}
	all[drops.FrameUnknownPeer].Total = s.DroppedUnknown
	all[drops.FramePeerDown].Total = s.DroppedDown
	all[drops.FrameTooLarge].Total = s.DroppedTooLarge + n.counters.oversized.Load()
	all[drops.FrameEarly].Total = s.DroppedEarly
	return all
}

// Dropped counts the requests and connections that the server with these budgets has dropped.
func (b *Budgets) Dropped() drops.Counts { return b.connections.dropped.Load() }
