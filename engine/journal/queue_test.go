package journal_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/journal"
)

func TestAVotePassesTheBacklogOfAnotherGroup(t *testing.T) {
	const backlog = 40
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	var durable, beforeOwnVote, beforeOtherVote uint64
	for i := uint64(1); i <= backlog; i++ {
		n.j.Append(1, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("w", large)), func() {
			if durable++; durable != i {
				t.Errorf("append %d is durable as number %d", i, durable)
			}
		})
	}
	beforeOtherVote = backlog
	n.j.Append(1, journal.HardState{Term: 2, Vote: 1}, nil, func() { beforeOwnVote = durable })
	n.j.Append(2, journal.HardState{Term: 2, Vote: 1}, nil, func() { beforeOtherVote = durable })
	n.run(func() bool { return beforeOwnVote > 0 })
	if beforeOtherVote > 0 || beforeOwnVote != backlog {
		t.Errorf("the votes have waited for %d appends of another group, and for %d of their own", beforeOtherVote, beforeOwnVote)
	}
}

func TestSmallAppendsDoNotStarveALargeOne(t *testing.T) {
	const entries, small = 10, 100
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	var last uint64
	var done bool
	var more func()
	more = func() {
		if last++; !done && last < 10_000 {
			n.j.Append(2, journal.HardState{Term: 1}, span(last, last, 1, strings.Repeat("s", small)), more)
		}
	}
	n.j.Append(1, journal.HardState{Term: 1}, span(1, entries, 1, strings.Repeat("w", large)), func() { done = true })
	for range 100 {
		more()
	}
	n.run(func() bool { return done })
	if passed := last - 100; passed*small > entries*large {
		t.Errorf("%d small appends have passed the large one", passed)
	}
}

// A node that is an old copy fences all its groups, and waits only once.
func TestDrainedWaitsForTheBacklogOfOtherGroups(t *testing.T) {
	const backlog = 40
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	durable := 0
	for i := uint64(1); i <= backlog; i++ {
		n.j.Append(2, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("w", large)), func() { durable++ })
	}
	before := -1
	n.j.Drained(1, func() { before = durable })
	n.run(func() bool { return before >= 0 })
	if before != backlog {
		t.Errorf("%d of %d appends are durable", before, backlog)
	}
}
