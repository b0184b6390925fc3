package oracles

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
)

func TestTruthKnowsWhenALogWasWhole(t *testing.T) {
	var l Log
	l.Recovered(Instant{}, 10)
	for i := range int64(5) {
		// The host's clock advances by only 1 ns per second, so the test notices if the true time
		// and the clock's time are confused.
		l.Entry(Instant{(i + 1) * int64(time.Second), i}, uint64(11+i))
	}
	for _, c := range []struct {
		index uint64
		want  int64
	}{{15, 99}, {14, 5}, {11, 2}, {10, 1}, {9, -1}} {
		want := Instant{c.want * int64(time.Second), c.want - 1}
		if got, known := l.caughtUpAt(Instant{99 * int64(time.Second), 98}, c.index); known != (c.want >= 0) || known && got != want {
			t.Errorf("a log up to %d was whole at %v, want %v, known %v", c.index, got, want, known)
		}
	}
	l.Persisted(13)
	l.Entry(Instant{int64(6 * time.Second), 5}, 12) // replaces entry 12 and removes the later ones
	if l.End != 12 || l.Durable != 11 {
		t.Errorf("the log ends at %d and is durable to %d", l.End, l.Durable)
	}
}

// TestReturnWaitsForTheDisks gives a leader 100 entries at once, of which it commits few. It has to take its followers
// back only if the disks have all of them, because the entry for the return comes last.
func TestReturnWaitsForTheDisks(t *testing.T) {
	for _, c := range []struct {
		durable uint64
		want    checker.MemberState
	}{{10, checker.Undecided}, {50, checker.Undecided}, {100, checker.InSync}} {
		var l Log
		l.Recovered(Instant{}, 0)
		l.Entry(Instant{True: int64(time.Second)}, 100)
		l.Persisted(c.durable)
		s := &Sight{Leader: Leader{Node: 1}, Log: &l, Commit: 10, LagNs: int64(10 * time.Second), ToleranceNs: int64(time.Second)}
		for node := range env.NodeID(3) {
			s.Members = append(s.Members, Member{Node: node + 1, Log: &l, Heard: true, Healthy: true})
		}
		var tenure Tenure
		for now := time.Second; now < 3*time.Second; now += 150 * time.Millisecond {
			s.Now = Instant{int64(now), int64(now)}
			tenure.Look(s)
		}
		if got := tenure.Truth(nil, s)[1].State; got != c.want {
			t.Errorf("with %d durable entries, the state of a follower is %v, want %v", c.durable, got, c.want)
		}
	}
}
