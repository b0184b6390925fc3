package isr

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	maxSamples = 256
	// mostRemembered limits what a slow acknowledgement adds to Tracker.Took once another one has followed. A longer
	// time was an outage, which says nothing about the speed of the follower afterwards.
	mostRemembered = 2 * time.Second
	// resolution is the number of parts into which the lag limit is divided. The leader records the
	// growth of its log at most about once in each part.
	resolution = 64
	// never is a time further in the past than any lag limit. It marks a follower that was never
	// caught up. It is not the smallest possible value, because subtracting that value from another
	// time would overflow.
	never = time.Duration(math.MinInt64 / 4)
)

// Tracker has the progress of a leader's followers, during one term.
type Tracker struct {
	lag       time.Duration
	self      env.ReplicaID
	followers []follower // the leader's followers, sorted by id
	// growth says when the leader's log grew, oldest first. Nothing is known about the time before
	// the first sample.
	growth []sample
	end    uint64
}

type follower struct {
	id       env.ReplicaID
	match    uint64
	heard    time.Duration // when the follower last answered; see LastHeard if it never did
	caughtUp time.Duration // when the follower last had the leader's whole log
	took     time.Duration // how long the follower takes to acknowledge new entries; see Tracker.Took
	learner  bool          // the follower has no vote and is never in the in-sync set

	// timed and timedAt serve to measure how fast the follower is (Tracker.Took). timed is the
	// index of an entry that the follower has not acknowledged yet, and timedAt is when the
	// leader's log got this entry. If timed is 0, the next new entry will be measured. The times in
	// Tracker.growth cannot be used, because they are too far apart if the lag limit is long.
	timed   uint64
	timedAt time.Duration
}

// sample is a time at which the leader's log grew, together with the last index of the log. If the
// log grows again shortly afterwards, Grew raises this index and adds no other sample.
type sample struct {
	at  time.Duration
	end uint64
}

// NewTracker returns the tracker for a term that begins at the time `now`. The parameter `all` has
// the group's voters, and `end` is the last index of the leader's log. Members of the replicated
// in-sync set count as caught up at the time `now`. Other followers count as caught up only once
// they have the leader's whole log.
func NewTracker(now, lag time.Duration, self env.ReplicaID, all []env.ReplicaID, state State, end uint64) *Tracker {
	t := &Tracker{lag: lag, self: self, end: end, growth: []sample{{at: now, end: end}}}
	for _, id := range all {
		if id == self {
			continue
		}
		f := follower{id: id, heard: now, caughtUp: never, timed: end, timedAt: now}
		if state.Contains(id) {
			f.caughtUp = now
		}
		t.followers = append(t.followers, f)
	}
	slices.SortFunc(t.followers, func(a, b follower) int { return cmp.Compare(a.id, b.id) })
	return t
}

// SetFollowers sets the followers after a change of the group's members. New followers count as in
// sync only after they have caught up. Learners are tracked, but Wanted never returns them.
func (t *Tracker) SetFollowers(voters, learners []env.ReplicaID) {
	before := t.followers
	t.followers = nil
	for _, list := range [...]struct {
		ids     []env.ReplicaID
		learner bool
	}{{voters, false}, {learners, true}} {
		for _, id := range list.ids {
			if id == t.self {
				continue
			}
			f := follower{id: id, heard: never, caughtUp: never}
			if i, ok := slices.BinarySearchFunc(before, id, compareFollower); ok {
				f = before[i]
			}
			f.learner = list.learner
			t.followers = append(t.followers, f)
		}
	}
	slices.SortFunc(t.followers, func(a, b follower) int { return cmp.Compare(a.id, b.id) })
}

func compareFollower(f follower, id env.ReplicaID) int { return cmp.Compare(f.id, id) }

// CaughtUp returns the last time at which a follower is known to have had the leader's whole log.
// If there was no such time, the result is far in the past.
func (t *Tracker) CaughtUp(id env.ReplicaID) time.Duration {
	if i, ok := slices.BinarySearchFunc(t.followers, id, compareFollower); ok {
		return t.followers[i].caughtUp
	}
	return never
}

// LastHeard returns the time at which a follower last answered. If the follower has not answered in
// this term, the result is the beginning of the term. But if the follower was added during the term
// and has not answered yet, the result is far in the past.
func (t *Tracker) LastHeard(id env.ReplicaID) time.Duration {
	if i, ok := slices.BinarySearchFunc(t.followers, id, compareFollower); ok {
		return t.followers[i].heard
	}
	return never
}

// Grew must be called when the leader's log has grown. The parameter `end` is its last index.
func (t *Tracker) Grew(now time.Duration, end uint64) {
	if end <= t.end {
		return
	}
	t.end = end
	for i := range t.followers {
		if f := &t.followers[i]; f.timed == 0 {
			f.timed, f.timedAt = end, now
		}
	}
	if n := len(t.growth); n > 1 && now-t.growth[n-1].at < t.lag/resolution {
		// The last sample is too recent to add another one, so the new entries get the time of that
		// sample. A follower that lacks them seems to lag for longer than it does, by at most 1/64
		// of the lag limit.
		t.growth[n-1].end = end
		return
	}
	if len(t.growth) == maxSamples {
		t.growth = slices.Delete(t.growth, 0, maxSamples/2)
	}
	t.growth = append(t.growth, sample{at: now, end: end})
}

// Heard records an answer of this term from a follower. The follower's log is durable up to the
// index `match`, and is equal to the leader's log up to there. If the leader's log is longer, the
// follower has been behind since the leader appended the entry after `match`.
func (t *Tracker) Heard(now time.Duration, id env.ReplicaID, match uint64) {
	i, ok := slices.BinarySearchFunc(t.followers, id, compareFollower)
	if !ok {
		return
	}
	f := &t.followers[i]
	if f.timed != 0 && match >= f.timed {
		f.took = max(now-f.timedAt, min(f.took, mostRemembered)*3/4)
		f.timed = 0
	}
	f.match, f.heard = max(f.match, match), max(f.heard, now)
	f.caughtUp = max(f.caughtUp, t.caughtUpAt(now, f.match))
}

// Left records that a follower stops, so that it is not in sync. Heard undoes that, so the caller has to repeat it.
func (t *Tracker) Left(id env.ReplicaID) {
	if i, ok := slices.BinarySearchFunc(t.followers, id, compareFollower); ok {
		t.followers[i].caughtUp = never
	}
}

// caughtUpAt returns the last time at which a follower had the leader's whole log. The parameter
// `match` is the index up to which the follower's log is durable.
func (t *Tracker) caughtUpAt(now time.Duration, match uint64) time.Duration {
	if match >= t.end {
		return now
	}
	if match < t.growth[0].end {
		return never
	}
	i := sort.Search(len(t.growth), func(i int) bool { return t.growth[i].end > match })
	return min(now, t.growth[i].at)
}

// Took returns how long a follower takes to store new entries and to acknowledge them. After a slow
// acknowledgement, the result decreases only gradually when later ones are fast. The result is 0 if
// the follower has not acknowledged any entry in this term.
func (t *Tracker) Took(id env.ReplicaID) time.Duration {
	if i, ok := slices.BinarySearchFunc(t.followers, id, compareFollower); ok {
		return t.followers[i].took
	}
	return 0
}

// Quick reports whether a follower acknowledges entries within the limit. Unlike Took, it also notices a follower that has
// stopped acknowledging them.
func (t *Tracker) Quick(now time.Duration, id env.ReplicaID, limit time.Duration) bool {
	i, ok := slices.BinarySearchFunc(t.followers, id, compareFollower)
	if !ok {
		return false
	}
	f := &t.followers[i]
	return f.took < limit && (f.timed == 0 || now-f.timedAt < limit)
}

// inSync reports whether no more than the lag limit has passed since the follower last had the
// leader's whole log.
func (t *Tracker) inSync(now time.Duration, f *follower) bool { return now-f.caughtUp <= t.lag }

// InForce appends to dst the members of the replicated in-sync set that are not lagging, sorted by
// id. Only these members count for acknowledgements. The leader itself never lags.
func (t *Tracker) InForce(dst []env.ReplicaID, now time.Duration, state State) []env.ReplicaID {
	for _, id := range state.Members {
		if id == t.self || t.follows(now, id) {
			dst = append(dst, id)
		}
	}
	return dst
}

func (t *Tracker) follows(now time.Duration, id env.ReplicaID) bool {
	for i := range t.followers {
		if t.followers[i].id == id {
			return t.inSync(now, &t.followers[i])
		}
	}
	return false
}

// Wanted appends to dst the members that the replicated in-sync set should have, sorted. These are
// the leader and the voters that are not lagging. A voter that is not in the set yet must also have
// all committed entries.
func (t *Tracker) Wanted(dst []env.ReplicaID, now time.Duration, state State, commit uint64) []env.ReplicaID {
	dst = append(dst, t.self)
	for i := range t.followers {
		f := &t.followers[i]
		if !f.learner && t.inSync(now, f) && (state.Contains(f.id) || f.match >= commit) {
			dst = append(dst, f.id)
		}
	}
	slices.Sort(dst)
	return dst
}

// AckIndex returns the highest index that is durable on the leader and on at least minISR-1 other
// members of the set in force. If this set has fewer than minISR members, the result is 0. The
// parameter `matches` has the last durable index of each member of the set, including the leader
// (see Tracker.InForce). The parameter `self` is the last durable index of the leader. AckIndex
// sorts `matches`.
func AckIndex(matches []uint64, self uint64, minISR int) uint64 {
	if minISR < 1 || len(matches) < minISR {
		return 0
	}
	slices.Sort(matches)
	return min(self, matches[len(matches)-minISR])
}

// SetLag changes the lag limit. The remembered samples stay.
func (t *Tracker) SetLag(lag time.Duration) { t.lag = lag }
