package readiness

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
)

// A node that has started finds out when each of its replicas has caught up. The replica cannot tell by
// itself: its in-sync set may be from before the start, and a heartbeat does not show how long the leader's
// log is. So the node asks the leader for a read index, which a majority confirms. A replica has caught up
// if it applies this index soon, and is then a voter and in sync.

const (
	// leaderlessAfter is how long a group may give no sign of a leader until the node stops waiting for it.
	leaderlessAfter = 5 * time.Second
	// leaderlessAsks is how often a replica must have had time to ask whether it was removed, before its group counts
	// as leaderless. A removed replica hears from no leader either. The leader answers the second request at the
	// earliest.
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

func (t *Tracker) reviewCatchUp() {
	c := &t.catchUp
	if c.ended {
		return
	}
	now := t.view.Now()
	t.reviewStall(now)
	if !c.listed && !t.listLaggards(now) {
		return
	}
	c.behind = slices.DeleteFunc(c.behind, func(l *laggard) bool {
		r, _ := t.view.Replica(l.group)
		return !t.needsReplica(l.group, &r) || t.hasCaughtUp(l, &r, now)
	})
	if !slices.ContainsFunc(c.behind, func(l *laggard) bool { return !l.leaderless }) {
		c.ended = true
		c.behind = nil
		return
	}
	for range c.behind {
		if c.indexes >= min(indexesAtOnce, max(t.cfg.MaxWaiters/2, 1)) {
			return
		}
		c.turn = (c.turn + 1) % len(c.behind)
		t.askForIndexIfDue(c.behind[c.turn], now)
	}
}

// listLaggards lists the replicas that the node has or should have. It returns false until the node has had
// the newest metadata. Later partitions do not count, or a cluster that creates topics might never be ready.
func (t *Tracker) listLaggards(now time.Duration) bool {
	var groups []env.GroupID
	if t.view.Managed() {
		if !t.env.Metadata.Synced() {
			return false
		}
		for p := range t.view.Cluster().GroupsOn(t.view.Self) {
			if !p.Unreplicated {
				groups = append(groups, p.Group)
			}
		}
	}
	for r := range t.view.Replicas {
		if !r.Unreplicated {
			groups = append(groups, r.Group)
		}
	}
	slices.Sort(groups)
	for _, g := range slices.Compact(groups) {
		t.catchUp.behind = append(t.catchUp.behind, &laggard{group: g, alive: now})
	}
	t.catchUp.listed = true
	t.stall.since = now
	return true
}

// needsReplica reports whether the node has or will have a replica of the group that can serve.
func (t *Tracker) needsReplica(g env.GroupID, r *nodeview.Replica) bool {
	if r.OutOfService {
		return false
	}
	if !t.view.Managed() || g == t.view.MetadataGroup {
		return true
	}
	s := t.view.Cluster()
	p := s.Partition(g)
	if p == nil || s.TopicByID(p.Topic).Deleting {
		return false
	}
	// A replica that moves away counts as long as it votes.
	return slices.Contains(p.Targets, t.view.Self) || (r.Voter && !r.Removed && slices.Contains(p.Before, t.view.Self))
}

// hasCaughtUp compares a replica with its last read index, and notes signs of a leader.
func (t *Tracker) hasCaughtUp(l *laggard, r *nodeview.Replica, now time.Duration) bool {
	if !r.Serves {
		l.keepsUp = 0
		return false
	}
	// A leader cannot give a read index before it has committed an entry, for which it may need this replica.
	// Only a voter notices that its leader is gone, so a learner must have heard it lately.
	hasLeader := r.Leader != 0 && (r.Voter || r.LeaderSilence < t.cfg.LeaderTimeout)
	if r.Applied != l.applied || hasLeader {
		l.applied = r.Applied
		l.alive = now
		l.leaderless = false
	}
	switch fresh := l.index != 0 && now-l.answered <= t.freshFor(r.MaxLag); {
	case fresh && r.Applied >= l.index:
		l.keepsUp = cmp.Or(l.keepsUp, now)
		l.reached = now
	case fresh:
		return false
	case r.Applied < l.index || now-l.reached > 2*leaderlessAfter:
		l.keepsUp = 0
		return false
	default: // a request was lost, which says nothing about the replica, and the next one has time left
		return l.keepsUp != 0 && now-l.keepsUp >= admittedWithin
	}
	if l.group == t.view.MetadataGroup && !r.Voter && !t.env.Metadata.ShouldVote() {
		return true // the metadata group has enough voters without this node
	}
	return (r.Voter && r.InSync) || now-l.keepsUp >= admittedWithin
}

// freshFor returns how soon a replica has to reach a read index. If it takes longer, its leader may remove
// it from the in-sync set at a later index.
func (t *Tracker) freshFor(maxLag time.Duration) time.Duration {
	return max(maxLag/2, indexEvery+2*t.cfg.Tick)
}

// askForIndexIfDue asks for the next read index of a group, unless the replica still has time to reach the last one.
func (t *Tracker) askForIndexIfDue(l *laggard, now time.Duration) {
	if l.asking || (l.answered != 0 && now-l.answered < indexEvery) { // no pause is shorter
		return
	}
	r, exists := t.view.Replica(l.group)
	pause := indexEvery
	switch {
	case l.index == 0: // there is no index to reach
	case !exists:
		pause = t.freshFor(t.cfg.ISRLag)
	case !r.Serves || r.Applied < l.index:
		pause = t.freshFor(r.MaxLag)
	}
	if l.answered != 0 && now-l.answered < pause {
		return
	}
	l.asking = true
	t.catchUp.indexes++
	switch {
	case l.group == t.view.MetadataGroup:
		t.env.Metadata.Barrier(leaderlessAfter, func(ok bool) { t.noteIndex(l, t.view.MetadataReplica().Applied, ok) })
	case r.Differs:
		// If another replica was chosen while this node was away, it says so before the group counts as leaderless.
		t.noteIndex(l, 0, false)
	default:
		t.env.ReadIndex(l.group, leaderlessAfter, func(index uint64, ok bool) { t.noteIndex(l, index, ok) })
	}
}

// noteIndex takes the answer to a request for a read index.
func (t *Tracker) noteIndex(l *laggard, index uint64, ok bool) {
	now := t.view.Now()
	t.catchUp.indexes--
	l.asking = false
	l.answered = now
	l.index = 0
	if ok {
		l.index = index
		l.alive = now
	}
	l.leaderless = now-l.alive >= max(leaderlessAfter, leaderlessAsks*t.cfg.LostEvery)
}
