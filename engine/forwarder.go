package engine

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// forwarder brings the requests for a user's own state machine to the leader of its group, and the answers back. It
// owns the requests that wait for an answer, the leaders that answers have named, and on a leader the large answers
// that other nodes still fetch. This file has the side that asks, and forwarder_answers.go the side that answers.
//
// A request is sent at most once. If there is no answer, the caller learns that its command may have been executed.
// A request that certainly could not arrive is refused instead, so that the caller may repeat it.
type forwarder struct {
	forwarderEnv

	lastID  uint64      // of the newest request; 0 if there was none
	waiting []forwarded // sorted by id
	hints   map[env.GroupID]env.NodeID

	unsent      []unsentAnswer // oldest first
	unsentBytes int
}

// forwarderEnv has the limits of a forwarder, and all that it needs from its node.
type forwarderEnv struct {
	self           env.NodeID
	maxWaiting     int
	maxDataBytes   int // of a command, and of a piece of an answer
	defaultTimeout time.Duration

	clock   env.Clock
	entropy env.Entropy
	peers   forwarderPeers
	dropped *drops.Counts

	ready func() bool
	send  func(to env.NodeID, m wire.Message)
	// knownLeader returns the leader of a group, which may be known to be 0. hint is the leader that the last answer
	// has named, or 0.
	knownLeader func(g env.GroupID, hint env.NodeID) (leader env.NodeID, known bool)
	// replicaNodes returns the nodes that should have a replica of a group, in a new slice.
	replicaNodes func(env.GroupID) []env.NodeID
	// serve carries out a request on this node, or refuses it if this node does not lead the group.
	serve func(from env.NodeID, g env.GroupID, r wire.Request, done func(ProposeResponse))
}

// forwarderPeers is the part of peers.Table that a forwarder uses.
type forwarderPeers interface {
	HasAnnounced(env.NodeID) bool
	IsDisconnected(env.NodeID) bool
	FirstArrival(from env.NodeID, id uint64) bool
}

// forwarded is a request that was sent and is not answered yet.
type forwarded struct {
	id       uint64
	group    env.GroupID
	to       env.NodeID
	sent     time.Duration
	deadline time.Duration
	awaits   uint64 // the index, if the request is of the kind wire.AwaitIndex
	begun    []byte // the first pieces of a large answer
	done     func(ProposeResponse)
}

// replacedAfter is how long a node still waits for the answer of a leader that was replaced. The answer may
// already be on its way.
const replacedAfter = 500 * time.Millisecond

func newForwarder(e forwarderEnv) *forwarder {
	return &forwarder{forwarderEnv: e, hints: map[env.GroupID]env.NodeID{}}
}

// request has the leader of a group serve r, on this node or on another one. It chooses r.ID itself.
func (f *forwarder) request(g env.GroupID, r wire.Request, done func(ProposeResponse)) {
	switch leader := f.leaderOf(g); {
	case !f.ready():
		done(ProposeResponse{Err: NotLeaderOrFollower})
	case leader == f.self:
		f.serve(f.self, g, r, done)
	case leader == 0:
		done(ProposeResponse{Err: LeaderNotAvailable})
	case len(f.waiting) >= f.maxWaiting:
		done(ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: leader})
	case len(r.Data) > f.maxDataBytes:
		done(ProposeResponse{Err: MessageTooLarge, Leader: leader})
	case !f.peers.HasAnnounced(leader) || f.peers.IsDisconnected(leader):
		// Without a connection the request would be lost, and nobody could say whether it was executed.
		delete(f.hints, g)
		done(ProposeResponse{Err: LeaderNotAvailable, Leader: leader})
	default:
		f.forward(leader, g, r, done)
	}
}

func (f *forwarder) forward(to env.NodeID, g env.GroupID, r wire.Request, done func(ProposeResponse)) {
	if f.lastID == 0 {
		f.lastID = f.entropy.Uint64() >> 1 // answers to an earlier process of this node must not match
	}
	f.lastID++
	r.ID = f.lastID
	r.Timeout = min(orDefault(r.Timeout, f.defaultTimeout), maxWait)
	now := f.clock.Monotonic()
	one := forwarded{id: r.ID, group: g, to: to, sent: now, deadline: now + r.Timeout, done: done}
	if r.Kind == wire.AwaitIndex {
		one.awaits, _ = binary.Uvarint(r.Data)
	}
	f.waiting = append(f.waiting, one)
	f.send(to, wire.Message{Group: g, Control: &r})
}

// joinAwait reports whether a request already awaits this index of the group. If so, done gets its answer, too. So
// any number of such callers leave room for other requests.
func (f *forwarder) joinAwait(g env.GroupID, index uint64, done func(ProposeResponse)) bool {
	i := slices.IndexFunc(f.waiting, func(one forwarded) bool { return one.group == g && one.awaits == index })
	if i < 0 || index == 0 {
		return false
	}
	first := f.waiting[i].done
	f.waiting[i].done = func(r ProposeResponse) {
		first(r)
		done(r)
	}
	return true
}

// leaderOf returns the node that leads a group, or 0 if there is none to ask. If this node does not know the leader,
// the result is another node with a replica, whose answer will name the leader.
func (f *forwarder) leaderOf(g env.GroupID) env.NodeID {
	if leader, known := f.knownLeader(g, f.hints[g]); known {
		return leader
	}
	others := slices.DeleteFunc(f.replicaNodes(g), func(id env.NodeID) bool {
		return id == f.self || f.peers.IsDisconnected(id)
	})
	if len(others) == 0 {
		return 0
	}
	return others[f.lastID%uint64(len(others))]
}

// receiveAnswer handles the answer to a forwarded request, or a piece of it.
func (f *forwarder) receiveAnswer(from env.NodeID, g env.GroupID, a *wire.Answer) {
	i, found := slices.BinarySearchFunc(f.waiting, a.ID, func(one forwarded, id uint64) int {
		return cmp.Compare(one.id, id)
	})
	if !found { // the request has timed out
		f.dropped.Add(drops.MessageLate, uint64(from))
		return
	}
	var data []byte
	switch {
	case !a.IsPiece():
		data = slices.Clone(a.Data)
	case f.addPiece(g, &f.waiting[i], a):
		data = f.waiting[i].begun
	default:
		return
	}
	one := f.waiting[i]
	f.waiting = slices.Delete(f.waiting, i, i+1)
	f.hints[one.group] = a.Leader
	one.done(responseOf(a, data))
}

// addPiece adds a piece to those that have arrived, and reports whether the answer is whole. If not, it asks for the
// next piece.
func (f *forwarder) addPiece(g env.GroupID, one *forwarded, piece *wire.Answer) bool {
	if piece.Position != int64(len(one.begun)) {
		return false // a repeated message
	}
	one.begun = append(one.begun, piece.Data...)
	if int64(len(one.begun)) >= piece.TotalBytes {
		return true
	}
	one.deadline = f.clock.Monotonic() + pieceTime
	next := &wire.Request{ID: one.id, Kind: wire.NextPiece, Position: int64(len(one.begun))}
	f.send(one.to, wire.Message{Group: g, Control: next})
	return false
}

// tick gives up the requests that will probably get no answer, and the answers that nobody fetches.
func (f *forwarder) tick(now time.Duration) {
	f.giveUp(func(one forwarded) bool { return now >= one.deadline || f.wentToFormerLeader(one, now) })
	f.expireUnsent(now)
}

func (f *forwarder) wentToFormerLeader(one forwarded, now time.Duration) bool {
	if now < one.sent+replacedAfter {
		return false
	}
	leader, _ := f.knownLeader(one.group, f.hints[one.group])
	return leader != 0 && leader != one.to
}

// peerLost gives up the requests to a node that has restarted, or whose connection has closed.
func (f *forwarder) peerLost(node env.NodeID) {
	f.giveUp(func(one forwarded) bool { return one.to == node })
}

// stop gives up all requests.
func (f *forwarder) stop() { f.giveUp(func(forwarded) bool { return true }) }

// giveUp tells the callers of the lost requests that the outcome is unknown. They may make new requests at once.
func (f *forwarder) giveUp(lost func(forwarded) bool) {
	var given []forwarded
	f.waiting = slices.DeleteFunc(f.waiting, func(one forwarded) bool {
		if !lost(one) {
			return false
		}
		given = append(given, one)
		return true
	})
	for _, one := range given {
		delete(f.hints, one.group)
		one.done(ProposeResponse{Err: RequestTimedOut, Unknown: true})
	}
}
