package engine

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// A node that has started finds out when each of its replicas has caught up. The replica cannot tell by
// itself: its in-sync set may be from before the start, and a heartbeat does not show how long the leader's
// log is. So the node asks the leader for a read index, which a majority confirms. A replica has caught up
// if it applies this index soon, and is then a voter and in sync.

const (
	// leaderlessAfter is how long a group may give no sign of a leader until the node stops waiting for it.
	leaderlessAfter = 5 * time.Second
	// leaderlessAsks is how often a replica must have had time to ask whether it was removed, before its group counts as
	// leaderless. A removed replica hears from no leader either. The leader answers the second request at the earliest.
	leaderlessAsks = 5
	// admittedWithin is how long the node waits for the vote and the place in the in-sync set of a replica
	// that keeps up. It may need other nodes for these, for example while its partition moves.
	admittedWithin = 25 * time.Second
	// indexEvery is the pause before the node asks for the next read index of a group.
	indexEvery = 200 * time.Millisecond
	// indexesAtOnce limits the requests for read indexes that have no answer yet.
	indexesAtOnce = 256
)

// catchUp has the replicas for which a node waits after its start.
type catchUp struct {
	listed  bool // the list `behind` was made
	ended   bool
	behind  []*laggard
	turn    int // index in `behind` of the replica for which the node asks first
	indexes int // number of requests without an answer
	stall   stall
}

// laggard is a replica that has not caught up since the start of its node.
type laggard struct {
	group env.GroupID

	asking   bool
	answered time.Duration // when the last request for a read index ended; 0 before the first one
	index    uint64        // its result; 0 if it has failed
	keepsUp  time.Duration // since when the replica reaches in time each index that it gets; otherwise 0
	reached  time.Duration // when it last had applied a fresh index

	progress   progress
	applied    uint64
	alive      time.Duration // when the group last gave a sign of a leader
	leaderless bool          // a request has failed after a long time without such a sign
}

// CatchingUp says for what the node waits after its start, or returns "" once all its replicas have caught
// up or cannot. A replica cannot if its group has no leader, or if it is out of service for good. From then
// on the result stays "", whatever happens to other nodes.
func (n *Node) CatchingUp() string {
	c := &n.knows.catchUp
	switch {
	case c.ended:
		return ""
	case !c.listed && n.metadataLags(n.env.Clock.Monotonic()-leaderlessAfter):
		return n.waitsFor(n.describeMetadata())
	case !c.listed:
		return "the node does not know yet which replicas it should have"
	}
	var names []string
	for _, l := range c.behind {
		if !l.leaderless {
			names = append(names, n.describeLaggard(l))
		}
	}
	return n.waitsFor(metadata.Enumerate(names))
}

func (n *Node) describeLaggard(l *laggard) string {
	name, p := "the metadata", n.byGroup[l.group]
	switch s := n.Cluster(); {
	case s == nil:
		name = fmt.Sprintf("%s/%d", p.spec.Topic, p.spec.Partition)
	case s.Partition(l.group) != nil:
		name = s.Names([]*metadata.Partition{s.Partition(l.group)})
	case l.group != metadataGroup:
		name = "a deleted partition"
	}
	switch {
	case p == nil:
		return name + " (not created yet)"
	case !p.serves():
		return fmt.Sprintf("%s (%s)", name, p.phase.state())
	case l.keepsUp != 0:
		return name + " (not in the in-sync set yet)"
	case l.index > p.replica.AppliedIndex():
		return fmt.Sprintf("%s (at entry %d of %d)", name, p.replica.AppliedIndex(), l.index)
	default:
		return name + " (no answer from a leader yet)"
	}
}

// reviewCatchUp is called at each tick.
func (n *Node) reviewCatchUp() {
	c, now := &n.knows.catchUp, n.env.Clock.Monotonic()
	if c.ended || !n.Ready() {
		return
	}
	n.reviewStall(now)
	if !c.listed && !n.listLaggards(now) {
		return
	}
	c.behind = slices.DeleteFunc(c.behind, func(l *laggard) bool { return !n.needsReplica(l.group) || n.hasCaughtUp(l, now) })
	if !slices.ContainsFunc(c.behind, func(l *laggard) bool { return !l.leaderless }) {
		c.ended, c.behind = true, nil
		return
	}
	for range c.behind {
		if c.indexes >= min(indexesAtOnce, max(n.cfg.MaxWaiters/2, 1)) {
			return
		}
		c.turn = (c.turn + 1) % len(c.behind)
		if l := c.behind[c.turn]; n.needsIndex(l, now) {
			n.askForIndex(l)
		}
	}
}

// listLaggards lists the replicas that the node has or should have. It returns false until the node has had
// the newest metadata. Later partitions do not count, or a cluster that creates topics might never be ready.
func (n *Node) listLaggards(now time.Duration) bool {
	var groups []env.GroupID
	if m := n.managed; m != nil {
		if m.state == nil || m.caughtUp != m.home.opens {
			return false
		}
		for p := range m.current().GroupsOn(n.cfg.Node) {
			if !p.Unreplicated && n.byGroup[p.Group] == nil {
				groups = append(groups, p.Group)
			}
		}
	}
	for _, p := range n.replicated {
		groups = append(groups, p.spec.Group)
	}
	slices.Sort(groups)
	c := &n.knows.catchUp
	for _, g := range groups {
		c.behind = append(c.behind, &laggard{group: g, alive: now})
	}
	c.listed, c.stall.since = true, now
	return true
}

// needsReplica reports whether the node has or will have a replica of the group that can serve.
func (n *Node) needsReplica(g env.GroupID) bool {
	p := n.byGroup[g]
	if p != nil && (p.phase == phaseAbandoned || (p.phase == phaseFenced && !replaceable(p.why))) {
		return false
	}
	if n.managed == nil || g == metadataGroup {
		return true
	}
	s := n.managed.current()
	placed := s.Partition(g)
	if placed == nil || s.TopicByID(placed.Topic).Deleting {
		return false
	}
	// A replica that moves away counts as long as it votes.
	return slices.Contains(placed.Wish, n.cfg.Node) || p != nil && !p.ended && p.serves() && p.votes() && slices.Contains(placed.Before, n.cfg.Node)
}

func (p *partition) votes() bool {
	m, is := p.replica.Membership().Member(p.self())
	return is && !m.Learner
}

// hasCaughtUp compares a replica with its last read index, and notes signs of a leader.
func (n *Node) hasCaughtUp(l *laggard, now time.Duration) bool {
	p := n.byGroup[l.group]
	if p == nil || !p.serves() {
		l.keepsUp = 0
		return false
	}
	applied := p.replica.AppliedIndex()
	// A leader cannot give a read index before it has committed an entry, for which it may need this replica.
	// Only a voter notices that its leader is gone, so a learner must have heard it lately.
	hasLeader := p.leader() != 0 && (p.votes() || p.replica.LeaderSilentFor() < n.transferTimeout())
	if applied != l.applied || hasLeader {
		l.applied, l.alive, l.leaderless = applied, now, false
	}
	switch fresh := l.index != 0 && now-l.answered <= n.freshFor(l); {
	case fresh && applied >= l.index:
		l.keepsUp = cmp.Or(l.keepsUp, now)
		l.reached = now
	case fresh:
		return false
	case applied < l.index || now-l.reached > 2*leaderlessAfter:
		l.keepsUp = 0
		return false
	default: // a request was lost, which says nothing about the replica, and the next one has time left
		return l.keepsUp != 0 && now-l.keepsUp >= admittedWithin
	}
	if m := n.managed; m != nil && p == m.home && !p.votes() && !slices.Contains(p.wish().Voters, n.cfg.Node) {
		return true // the metadata group has enough voters without this node
	}
	return p.votes() && slices.Contains(p.replica.InSync(nil), n.cfg.Node) || now-l.keepsUp >= admittedWithin
}

// freshFor returns how soon a replica has to reach a read index. If it takes longer, its leader may remove
// it from the in-sync set at a later index.
func (n *Node) freshFor(l *laggard) time.Duration {
	lag := n.cfg.ISRLag
	if p := n.byGroup[l.group]; p != nil {
		lag = p.lag()
	}
	return max(lag/2, indexEvery+2*n.cfg.Tick)
}

func (n *Node) needsIndex(l *laggard, now time.Duration) bool {
	pause := indexEvery
	if p := n.byGroup[l.group]; l.index != 0 && (p == nil || !p.serves() || p.replica.AppliedIndex() < l.index) {
		pause = n.freshFor(l)
	}
	return !l.asking && (l.answered == 0 || now-l.answered >= pause)
}

func (n *Node) askForIndex(l *laggard) {
	c := &n.knows.catchUp
	l.asking = true
	c.indexes++
	answer := func(r ProposeResponse) {
		c.indexes--
		now := n.env.Clock.Monotonic()
		l.asking, l.answered, l.index = false, now, 0
		if r.Err == None {
			l.index, l.alive = r.Index, now
		}
		l.leaderless = now-l.alive >= max(leaderlessAfter, leaderlessAsks*n.cfg.LostEvery)
	}
	switch p := n.byGroup[l.group]; {
	case n.managed != nil && p == n.managed.home:
		n.ClusterBarrier(leaderlessAfter, func(c Code) { answer(ProposeResponse{Err: c, Index: p.replica.AppliedIndex()}) })
	case p != nil && p.phase == phaseDiffers:
		// If another replica was chosen while this node was away, it says so before the group counts as leaderless.
		answer(ProposeResponse{Err: LeaderNotAvailable})
	case p != nil && p.serves() && p.replica.Current() && n.givesNoIndex(p.leader()):
		answer(ProposeResponse{Index: p.replica.AppliedIndex()}) // the vote and the in-sync set have to do
	default:
		n.ReadIndex(l.group, leaderlessAfter, answer)
	}
}

// givesNoIndex reports whether a node runs, but with a release that does not know the request.
func (n *Node) givesNoIndex(node env.NodeID) bool {
	now := n.env.Clock.Monotonic()
	runs := node != n.cfg.Node && n.peers.ConnectedAndHeardWithin(node, peers.MissedAfter, now)
	return runs && !n.maySoonAnnounce(node, now) && !n.peers.Knows(node, announce.Requests)
}
