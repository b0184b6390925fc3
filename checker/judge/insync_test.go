package judge

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// TestReturnWaitsForTheDisks gives a leader 100 entries at once, of which it commits few. It has to take its followers
// back only if the disks have all of them, because the entry for the return comes last.
func TestReturnWaitsForTheDisks(t *testing.T) {
	for _, c := range []struct {
		durable uint64
		want    checker.MemberState
	}{{10, checker.Undecided}, {50, checker.Undecided}, {100, checker.InSync}} {
		var l view.Entries
		l.Recovered(view.Instant{}, 0)
		l.Entry(view.Instant{True: int64(time.Second)}, 100)
		l.Persisted(c.durable)
		s := &Sight{Leader: Leader{Node: 1}, Log: &l, Commit: 10, LagNs: int64(10 * time.Second), ToleranceNs: int64(time.Second)}
		for node := range env.NodeID(3) {
			s.Members = append(s.Members, Member{Node: node + 1, Log: &l, Heard: true, Healthy: true})
		}
		var tenure Tenure
		for now := time.Second; now < 3*time.Second; now += 150 * time.Millisecond {
			s.Now = view.Instant{True: int64(now), Local: int64(now)}
			tenure.Look(s)
		}
		if got := tenure.Truth(nil, s)[1].State; got != c.want {
			t.Errorf("with %d durable entries, the state of a follower is %v, want %v", c.durable, got, c.want)
		}
	}
}

func TestEntriesOfAnEarlierTermDoNotCountAsCaughtUp(t *testing.T) {
	s := &Sight{Leader: Leader{Term: 3}, OwnFirst: 8}
	for term, want := range map[uint64]uint64{2: 7, 3: 20} {
		if got := s.durableOn(&Member{Log: &view.Entries{Term: term, Durable: 20}}); got != want {
			t.Errorf("a log of term %d counts up to %d, want %d", term, got, want)
		}
	}
}

func TestACommittedEntryCountsAsCaughtUpWhateverItsTerm(t *testing.T) {
	s := &Sight{Leader: Leader{Term: 3}, OwnFirst: 8}
	for commit, want := range map[uint64]uint64{5: 7, 9: 9, 30: 20} {
		if got := s.durableOn(&Member{Log: &view.Entries{Term: 2, Durable: 20}, Commit: commit}); got != want {
			t.Errorf("a log that is committed up to %d counts up to %d, want %d", commit, got, want)
		}
	}
}

// TestLearnersNeedNotBeInSync gives all members all entries. Only those with a vote must be in the set, and only they
// are needed for a commit.
func TestLearnersNeedNotBeInSync(t *testing.T) {
	var l view.Entries
	l.Recovered(view.Instant{}, 0)
	l.Entry(view.Instant{True: int64(time.Second)}, 100)
	l.Persisted(100)
	s := &Sight{Leader: Leader{Node: 1}, Log: &l, Commit: 100, LagNs: 10e9, ToleranceNs: 1e9}
	for node := range env.NodeID(4) {
		s.Members = append(s.Members, Member{Node: node + 1, Log: &l, Heard: true, Healthy: true, Learner: node >= 2})
	}
	var tenure Tenure
	for now := time.Second; now < 3*time.Second; now += 150 * time.Millisecond {
		s.Now = view.Instant{True: int64(now), Local: int64(now)}
		tenure.Look(s)
	}
	if truth := tenure.Truth(nil, s); truth[1].State != checker.InSync || truth[2].State == checker.InSync {
		t.Errorf("a voter is %v, and a learner is %v", truth[1].State, truth[2].State)
	}
	if !s.onQuorum(100) {
		t.Error("both voters are no quorum")
	}
}
