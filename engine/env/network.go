package env

import "bytes"

// Lane is one of several queues to the same peer. They are separate, so that bulk data never delays
// a vote.
type Lane uint8

// The lanes, most urgent first.
const (
	Urgent Lane = iota // votes, heartbeats, read-index rounds
	Append             // log entries and their acknowledgements
	Bulk               // snapshots
	Lanes              // number of lanes
)

// String names the lane.
func (l Lane) String() string {
	switch l {
	case Urgent:
		return "urgent"
	case Append:
		return "append"
	case Bulk:
		return "bulk"
	default:
		return "lane?"
	}
}

// Network sends frames to other nodes. It may lose, duplicate, delay, reorder and damage them.
// Without faults each frame arrives once and intact, and the frames of one lane to one peer arrive
// in order as long as the connection lasts. A full lane does not block the other lanes for long:
// each of them makes progress.
type Network interface {
	// Attach sets the receiver, which gets all frames and notices. It must be called once, before
	// the first Send. A second call panics. Before the call, arriving frames are dropped, and no
	// peer is told that this node is up.
	Attach(r Receiver)

	// Send queues the frame that consists of the pieces, and returns at once. Neither they nor their list may change
	// afterwards, because the network may keep them and may pass the same bytes to several receivers. A frame may have
	// from 0 bytes to 8 MiB. It is dropped without any report if the peer is unknown or is the node itself, or if the
	// lane's queue has no room. Send may be called inside a callback.
	Send(to NodeID, lane Lane, pieces ...[]byte)
}

// Join returns the frame that consists of the pieces. It does not copy a single piece.
func Join(pieces [][]byte) []byte {
	if len(pieces) == 1 {
		return pieces[0]
	}
	return bytes.Join(pieces, nil)
}

// Receiver has the callbacks of the network. They run on the event loop, one at a time, and never
// inside Attach or Send.
type Receiver interface {
	// Receive delivers a frame. The receiver may keep the frame and must not change it. The sender
	// and the network do not change it either. The frame may be damaged, and may come from a node
	// other than `from`. If a node restarts, its new process never receives frames that were sent
	// to the old one.
	Receive(from NodeID, lane Lane, frame []byte)

	// PeerUp and PeerDown report that the connection to a peer was made or closed. They are only
	// hints. If a peer loses its power, there may be no PeerDown, not even before the next PeerUp.
	//
	// When PeerUp is called, the peer already has a receiver. Frames that are sent to it, even
	// inside PeerUp, arrive unless there is a fault. Frames from the peer may arrive before PeerUp.
	PeerUp(peer NodeID)
	PeerDown(peer NodeID)
}
