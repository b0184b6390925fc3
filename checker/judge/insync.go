package judge

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

const roundTrips = "some round trips and a commit"

var (
	leaderIsNew = excuse.Declare(excuse.Excuse{
		Name: "isr-leader-new", Oracles: []string{checker.ISRAccuracy},
		When: "the leader has only just begun to work, or the members have only just changed", For: toleranceBase, Plus: roundTrips,
	})
	groupSlowed = excuse.Declare(excuse.Excuse{
		Name: "isr-group-slowed", Oracles: []string{checker.ISRAccuracy},
		When: "a fault has slowed down a link or a disk of the group", For: 2 * toleranceBase, Plus: "twice " + roundTrips,
	})
	followerReturns = excuse.Declare(excuse.Excuse{
		Name: "isr-follower-returns", Oracles: []string{checker.ISRAccuracy},
		When: "a replica has only just caught up or been elected, or the leader could not commit its return, or write it to its own disk", For: toleranceBase, Plus: roundTrips,
	})
	followerLags = excuse.Declare(excuse.Excuse{
		Name: "isr-follower-lags", Oracles: []string{checker.ISRAccuracy}, When: "the follower has only just fallen behind",
		For: toleranceBase, Plus: "the lag that the in-sync set allows, or the time to notice that a node is gone, and " + roundTrips,
	})
)

// Leader identifies a period in which a leader works without interruption.
type Leader struct {
	Node env.NodeID
	Boot uint64 // number of the node's process
	Term uint64
}

// Sight is what the simulator sees of a group at one moment, while its leader works.
type Sight struct {
	Leader    Leader
	Now       view.Instant  // the time of the leader's clock
	Log       *view.Entries // the leader's log
	Commit    uint64        // the leader's commit index
	OwnFirst  uint64        // index of the leader's first entry of its own term
	Disturbed bool          // faults delay the group's messages or disks
	Members   []Member
	Excuses   *excuse.Tally

	LagNs       int64 // how long a replica in the in-sync set may be behind
	UnheardNs   int64 // how long the leader may need to notice that a follower is gone
	ToleranceNs int64 // how late the leader may notice that a follower has caught up or fallen behind
}

// allows applies an excuse of isr-accuracy that lasts for the given time.
func (s *Sight) allows(e *excuse.Excuse, sinceNs, lastsNs int64) bool {
	return s.Excuses.Allows(checker.ISRAccuracy, e, sinceNs, lastsNs-int64(e.For))
}

// durableOn returns up to which index a member may have the leader's entries on its disk. A member that has never had one of
// the leader's term may have a long log all the same, which the leader has yet to replace. But committed entries are
// never replaced. They may be from a snapshot that a process installed just before it ended, without reporting it.
func (s *Sight) durableOn(m *Member) uint64 {
	if m.Log.Term < s.Leader.Term && s.OwnFirst > 0 {
		return min(m.Log.Durable, max(s.OwnFirst-1, m.Commit))
	}
	return m.Log.Durable
}

// Member is what the simulator sees of a member of a group.
type Member struct {
	Node    env.NodeID
	Log     *view.Entries
	Commit  uint64 // the member's commit index, or 0 if it does not run or is fenced
	Heard   bool   // the leader receives the messages of the member
	Healthy bool   // the member serves, and is connected with the leader in both directions
	Learner bool   // the member has no vote
	Fenced  bool   // the node does not use the replica
	Leaves  bool   // the node stops or is down, so it may have asked to be removed from the set
	Damaged bool   // the member may have lost entries, so the truth is not known
}

func (m *Member) canBeInSync() bool { return m.Healthy && !m.Learner }

// watch records when a follower was really caught up with its leader. A new watch begins when the
// leader changes, or when the leader works again after an interruption.
type watch struct {
	caughtUp view.Instant // the last moment at which the follower certainly had all entries of the leader
	// goodSince is the time since which every check has found the follower healthy and caught up.
	// It is -1 if the last check has found a problem. Once goodSince is longer ago than the
	// tolerance (see Sight.ToleranceNs), the follower must be in the in-sync set. But a stuck
	// leader cannot add the follower to the set, because the leader cannot commit the change (see
	// Tenure.stuck). So as long as the tolerance has not passed, each check that finds the leader
	// stuck sets goodSince to the current time. The tolerance then begins again.
	goodSince sim.Time

	// known is a moment at which the follower was caught up, and of which the leader must have heard. The follower has to stay
	// in the set for the whole lag after it. The value of `next` takes its place once the follower has been well for the tolerance.
	known, next view.Instant
	nextSince   sim.Time
}

// isWell is called whenever the follower must be in the in-sync set because it is healthy and caught up.
func (w *watch) isWell(s *Sight) {
	if w.nextSince >= w.goodSince {
		if s.Now.True-w.nextSince < s.ToleranceNs {
			return
		}
		w.known = w.next
	}
	w.next = w.caughtUp
	w.nextSince = s.Now.True
}

// mustStay reports whether the follower cannot have lagged for as long as the in-sync set allows. Leaders measure that in
// coarse steps, for which a sixteenth is left out.
func (w *watch) mustStay(s *Sight) bool {
	return w.known.True != 0 && s.Now.Local-w.known.Local < s.LagNs-s.LagNs/16
}

// Tenure is a period in which a leader works without interruption. It also contains the real state
// of the leader's followers.
type Tenure struct {
	leader  Leader   // zero if no leader works
	since   sim.Time // the in-sync set is judged only from this time on
	watches []watch  // one for each member of the group, in the order of Sight.Members
	badAt   sim.Time // when a fault last slowed down a link or a disk of the group; -1 if none did
	// stuck is true if the leader has had an uncommitted entry for a long time, and cannot commit it,
	// because too few members have it. For example, this happens if one follower is paused and the
	// other one refuses the entry because of its size, or if the disks still write earlier entries.
	// It is also true if the leader's own disk lacks such an entry, because it applies only durable ones.
	stuck bool
	// joinSince is like watch.goodSince, for the leader itself: one that was elected from outside the set has to commit its
	// own return. It is 0 if the leader was not stuck at the beginning.
	joinSince sim.Time
}

// End is called when the group has no working leader.
func (t *Tenure) End() { t.leader = Leader{} }

// Look finds out which followers of a group have really caught up with the leader.
func (t *Tenure) Look(s *Sight) {
	now := s.Now.True
	if t.leader != s.Leader {
		*t = Tenure{leader: s.Leader, since: now, watches: make([]watch, len(s.Members)), badAt: -1}
		for i := range t.watches {
			t.watches[i] = watch{caughtUp: s.Now, goodSince: -1}
		}
	}
	if s.Disturbed {
		t.badAt = now
	}
	appended, _ := s.Log.CaughtUpAt(s.Now, min(s.committable(), s.Log.Durable)) // of the oldest entry that cannot be applied yet
	t.stuck = now-appended.True > s.ToleranceNs/2
	for i := range s.Members {
		if m := &s.Members[i]; m.Node != s.Leader.Node {
			t.look(&t.watches[i], s, m)
		}
	}
	if t.stuck && now-max(t.since, t.joinSince) <= s.ToleranceNs {
		t.joinSince = now
	}
}

// committable returns the highest index that the leader has committed or can commit. For that, the entry must be
// durable on a quorum of members that run and are connected to the leader.
func (s *Sight) committable() uint64 {
	index := s.Commit
	for i := range s.Members {
		if durable := s.durableOn(&s.Members[i]); durable > index && s.onQuorum(durable) {
			index = durable
		}
	}
	return index
}

func (s *Sight) onQuorum(index uint64) bool {
	var voters, have int
	for i := range s.Members {
		m := &s.Members[i]
		if !m.Learner {
			voters++
		}
		if s.durableOn(m) >= index && m.canBeInSync() && !m.Fenced {
			have++
		}
	}
	return have > voters/2
}

// look compares a follower with the leader, and updates w, the watch of this follower.
func (t *Tenure) look(w *watch, s *Sight, m *Member) {
	now := s.Now.True
	if m.Heard {
		if at, known := s.Log.CaughtUpAt(s.Now, s.durableOn(m)); known && at.True > w.caughtUp.True {
			w.caughtUp = at
		}
	}
	inReach := m.canBeInSync() && now-w.caughtUp.True <= s.LagNs/2 && s.durableOn(m) >= s.Commit
	if m.Leaves || m.Fenced {
		w.known = view.Instant{}
	}
	switch {
	case !inReach:
		w.goodSince = -1
	case w.goodSince < 0, t.stuck && now-w.goodSince <= s.ToleranceNs:
		w.goodSince = now
	}
}

// Settled reports whether the leader has worked for long enough without disturbance, so that its in-sync set
// can be judged.
func (t *Tenure) Settled(s *Sight) bool {
	now := s.Now.True
	return (t.badAt < 0 || !s.allows(groupSlowed, now-t.badAt, 2*s.ToleranceNs)) && !s.allows(leaderIsNew, now-t.since, s.ToleranceNs)
}

// Postpone makes Settled return false for a while.
func (t *Tenure) Postpone(s *Sight) { t.since = s.Now.True }

// Truth appends the real state of each member to a list.
func (t *Tenure) Truth(list []checker.MemberTruth, s *Sight) []checker.MemberTruth {
	for i := range s.Members {
		m, w, state := &s.Members[i], &t.watches[i], checker.Undecided
		switch {
		case s.Excuses.Excuses(checker.ISRAccuracy, dataDamaged, m.Damaged):
		case m.Node == s.Leader.Node:
			if t.joinSince == 0 || !s.allows(followerReturns, s.Now.True-t.joinSince, s.ToleranceNs) {
				state = checker.InSync
			}
		case w.goodSince >= 0 && !s.allows(followerReturns, s.Now.True-w.goodSince, s.ToleranceNs):
			state = checker.InSync
			w.isWell(s)
		case w.mustStay(s):
			state = checker.InSync
		case w.goodSince < 0 && !s.allows(followerLags, s.Now.Local-w.caughtUp.Local, max(s.LagNs, s.UnheardNs)+s.ToleranceNs):
			state = checker.OutOfSync
		}
		list = append(list, checker.MemberTruth{Node: uint64(m.Node), State: state})
	}
	return list
}
