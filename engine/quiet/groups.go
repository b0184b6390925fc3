package quiet

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Reason says why a replica ticks again.
type Reason uint8

// These are the reasons that Groups passes to Host.Wake. A grant is the leader's permission for a
// follower to stop ticking (see Grant).
const (
	Asked     Reason = iota + 1 // Groups.Wake was called for the group
	Unsettled                   // a follower ticks despite its grant, or did not confirm it in time
	TakenBack                   // the leader took the grant back
	PairDown                    // the nodes of the leader and of the follower have lost contact
	Mismatch                    // the copy of the grants on the follower's node is wrong
	Void                        // the follower's node has discarded its copy of the grants
	reasons
)

// String returns the name of the reason.
func (r Reason) String() string {
	if r == 0 || r >= reasons {
		return "reason?"
	}
	return [...]string{"asked", "unsettled", "taken back", "pair down", "mismatch", "void"}[r-1]
}

// Host is the part of a node that Groups needs. Its methods must not call Groups.
type Host interface {
	// Rest makes a follower stop ticking, and returns true. If the grant does not fit the state of
	// the follower (Grant.Fits), Rest does nothing and returns false.
	Rest(from env.NodeID, g Grant) bool
	// Wake makes a replica tick again. The parameter `leader` is the node that the replica
	// followed, or 0 if the replica is a leader.
	Wake(g env.GroupID, leader env.NodeID, why Reason)
}

// Groups manages the quiescent groups of one node. It does not read a clock: the parameter `now` is
// always the node's monotonic time.
//
// The leader's node gives each follower a grant, which allows the follower to stop ticking. The
// follower's node keeps a copy of the grants that it has got. These are the invariants:
//
//  1. A group is never in both of the maps `led` and `followed`. The node's replica of a group is
//     quiescent if and only if the group is in one of them.
//  2. A group is in `led` if and only if this node has given a grant to each of its followers, and
//     has not taken it back (peer.out).
//  3. A group is in `followed` if and only if this node's copy of the grants (peer.in) has a grant
//     for the group's replica on this node, and does not list this replica as awake. This node
//     empties the copy when it loses contact with the leader's node, or when the copy turns out to
//     be wrong.
type Groups struct {
	cfg   Config
	host  Host
	peers []*peer // sorted by node
	led   map[env.GroupID]*led
	// followed has the quiescent groups with a follower on this node, each with the node of its
	// leader.
	followed map[env.GroupID]*peer
	// offers has the successful calls of Offer, oldest first. Tick removes the oldest one when all
	// followers have acknowledged it, when its group is awake again, or at its deadline.
	offers    []offer
	lastOffer uint64
}

// led is a quiescent group whose leader is on this node. The leader has given each follower a
// grant, which allows the follower to stop ticking.
type led struct {
	followers      []Follower
	unacknowledged int // number of grants that the followers' nodes have not acknowledged
	offer          uint64
}

type offer struct {
	group    env.GroupID
	number   uint64
	deadline time.Duration
}

// New returns the Groups of a node that starts. All its groups are awake.
func New(cfg Config, host Host) *Groups {
	return &Groups{cfg: cfg, host: host, led: map[env.GroupID]*led{}, followed: map[env.GroupID]*peer{}}
}

func (q *Groups) peer(node env.NodeID) *peer {
	i, found := slices.BinarySearchFunc(q.peers, node, func(p *peer, node env.NodeID) int { return cmp.Compare(p.node, node) })
	if !found {
		p := &peer{node: node, answeredAt: never, ignoreBefore: never}
		p.out.begin(1)
		p.in.begin(0)
		q.peers = slices.Insert(q.peers, i, p)
	}
	return q.peers[i]
}

// Quiet reports whether the replica of a group is quiescent.
func (q *Groups) Quiet(g env.GroupID) bool { return q.led[g] != nil || q.followed[g] != nil }

// Settled reports whether a group is quiescent on all its nodes. The result is false if the group's
// leader is not on this node.
func (q *Groups) Settled(g env.GroupID) bool { l := q.led[g]; return l != nil && l.unacknowledged == 0 }

// Offer starts to make a group quiesce. The group's leader must be on this node, and MayRest must
// have returned true for the group. If Offer returns true, the group counts as quiescent, so the
// leader must stop ticking at once. Offer returns false if the group is quiescent already. It also
// returns false if a follower's node is down, or still has to acknowledge many earlier changes of
// the grants.
func (q *Groups) Offer(now time.Duration, g env.GroupID, l Leader) bool {
	if q.Quiet(g) {
		return false
	}
	for i := range l.Followers {
		if p := q.peer(l.Followers[i].Node); !p.up || len(p.out.changes) >= q.cfg.MaxChanges/2 {
			return false
		}
	}
	q.lastOffer++
	q.led[g] = &led{followers: slices.Clone(l.Followers), unacknowledged: len(l.Followers), offer: q.lastOffer}
	for i := range l.Followers {
		f := &l.Followers[i]
		q.peer(f.Node).out.add(q.cfg.Key, Grant{Group: g, Term: l.Term, Replica: f.Replica, Index: l.Last})
	}
	q.offers = append(q.offers, offer{group: g, number: q.lastOffer, deadline: now + q.cfg.SettleTimeout})
	return true
}

// Wake wakes a group. It must be called when the group gets a request or a raft message, when the
// role, term, leader or membership of its replica changes, and when the replica stops. Heartbeats
// of the current term, and the responses to them, need no call. Wake must be called in the same
// turn of the event loop as the event, before any message is sent. Otherwise a beat could confirm a
// grant that is no longer valid.
func (q *Groups) Wake(g env.GroupID) {
	if q.led[g] != nil {
		q.wakeLed(g, Asked)
	}
	if p := q.followed[g]; p != nil {
		p.in.awake[g] = struct{}{}
		q.wakeFollowed(p, g, Asked)
	}
}

// wakeLed wakes a group whose leader is on this node. It also takes back the followers' grants, so
// that the followers tick again.
func (q *Groups) wakeLed(g env.GroupID, why Reason) {
	l := q.led[g]
	delete(q.led, g)
	for i := range l.followers {
		p := q.peer(l.followers[i].Node)
		if _, in := p.out.grants[g]; !in {
			// restartSet has already emptied the whole set for this peer.
			continue
		}
		if len(p.out.changes) >= q.cfg.MaxChanges {
			q.restartSet(p, why)
			continue
		}
		p.out.remove(q.cfg.Key, g)
	}
	q.host.Wake(g, 0, why)
}

func (q *Groups) wakeFollowed(p *peer, g env.GroupID, why Reason) {
	delete(q.followed, g)
	q.host.Wake(g, p.node, why)
}

// restartSet takes back all grants that this node has given to followers on the peer. A grant
// allows a follower to stop ticking, so restartSet also wakes the groups of these followers. A new,
// empty set of grants begins, whose number (era) is one higher.
func (q *Groups) restartSet(p *peer, why Reason) {
	before := p.out.grants
	p.out.begin(p.out.era + 1)
	for _, g := range slices.Sorted(maps.Keys(before)) {
		if q.led[g] != nil {
			q.wakeLed(g, why)
		}
	}
}

// breakMirror empties the mirror, which is this node's copy of the grants that the peer has given,
// and wakes the groups that were in it. The mirror stays empty until the peer begins a new set of
// grants.
func (q *Groups) breakMirror(p *peer, why Reason) {
	before := p.in.grants
	p.in.begin(p.in.era)
	p.in.broken = true
	for _, g := range slices.Sorted(maps.Keys(before)) {
		if q.followed[g] == p {
			q.wakeFollowed(p, g, why)
		}
	}
}

// pairDown is called when the peer counts as down. It wakes all groups with a leader on this node
// and a quiescent follower on the peer, or the other way round.
func (q *Groups) pairDown(p *peer) {
	p.up = false
	q.breakMirror(p, PairDown)
	q.restartSet(p, PairDown)
}

// PeerDown is called when the connection to a node has closed. The node counts as up again only when
// it has answered a beat (a regular message) that was sent after this call.
func (q *Groups) PeerDown(now time.Duration, node env.NodeID) {
	p := q.peer(node)
	p.ignoreBefore = now
	if p.up {
		q.pairDown(p)
	}
}

// Forget removes a node that has left the cluster.
func (q *Groups) Forget(node env.NodeID) {
	p := q.peer(node)
	q.pairDown(p)
	q.peers = slices.DeleteFunc(q.peers, func(other *peer) bool { return other == p })
}

// Tick wakes the groups of a peer that has not answered in time (peerTimeout), and the groups whose
// followers have not confirmed their grants within SettleTimeout. It must be called at every tick
// of the node, so that a dead peer is detected in time. Its cost depends on the number of peers,
// not of groups.
func (q *Groups) Tick(now time.Duration) {
	for _, p := range q.peers {
		q.expire(now, p)
	}
	for len(q.offers) > 0 {
		o := q.offers[0]
		l := q.led[o.group]
		pending := l != nil && l.offer == o.number && l.unacknowledged > 0
		if pending && o.deadline > now {
			return
		}
		q.offers = q.offers[1:]
		if pending {
			q.wakeLed(o.group, Unsettled)
		}
	}
}

func (q *Groups) expire(now time.Duration, p *peer) {
	if p.up && now-p.answeredAt > q.peerTimeout() {
		q.pairDown(p)
	}
}

// peerTimeout returns how long a peer may take to answer this node's messages (beats). A peer that
// takes longer counts as down. The result is usually PeerTimeout. It is twice as long while very
// many replicas are quiescent, because it takes much work to wake them when a peer counts as down.
// If the answer is late only because the machine is overloaded, that work would keep the machine
// overloaded.
func (q *Groups) peerTimeout() time.Duration {
	if q.cfg.Crowd > 0 && q.QuiescentCount() > q.cfg.Crowd {
		return 2 * q.cfg.PeerTimeout
	}
	return q.cfg.PeerTimeout
}

// Beat returns the regular message to send to a node now. Its slices are valid until the next call
// of any method.
func (q *Groups) Beat(now time.Duration, to env.NodeID) Beat { return q.peer(to).beat(now) }

// Up reports whether a node has answered recently.
func (q *Groups) Up(node env.NodeID) bool { return q.peer(node).up }

// Fresh returns the time at which this node sent the newest beat (a regular message) that the given
// node has answered. So the given node was alive at this time or later. If the node has answered no
// beat, the result is far in the past.
func (q *Groups) Fresh(node env.NodeID) time.Duration { return q.peer(node).answeredAt }

// QuiescentCount returns the number of quiescent replicas on this node.
func (q *Groups) QuiescentCount() int { return len(q.led) + len(q.followed) }
