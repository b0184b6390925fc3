package groupmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
)

const (
	// replicationTakes is how long a coordinator waits for the replication of a change before it gives up.
	replicationTakes = 5 * time.Second
	// slack is how late a coordinator may do something in calm times: it needs time for its event loop, for the
	// replication, and until the model looks again.
	slack = 2 * time.Second
)

var (
	progress  = []string{checker.GroupProgress}
	offsets   = []string{checker.CommittedOffsets}
	ownership = []string{checker.GroupOwnership}
)

// The excuses for what must happen in time.
var (
	disturbed = excuse.Declare(excuse.Excuse{
		Name: "coordinator-disturbed", Oracles: []string{checker.GroupProgress, checker.CommittedOffsets},
		When: "a fault affects the coordinator or its followers, which suspends the time limits", Until: "the fault ends, when the time starts over",
	})
	answerTime = excuse.Declare(excuse.Excuse{
		Name: "coordinator-answers", Oracles: progress, When: "a request has only just reached the coordinator",
		For: replicationTakes + slack, Plus: "as much as the longest rebalance timeout exceeds five seconds, for a member that joins",
	})
	removalTime = excuse.Declare(excuse.Excuse{
		Name: "member-removal", Oracles: progress, When: "the session or the rebalance timeout of a member has only just ended",
		For: slack, Plus: "three rebalance timeouts while members join a classic group, or five seconds for proposals from before a fault ended",
	})
	assignmentTime = excuse.Declare(excuse.Excuse{
		Name: "target-assignment", Oracles: progress, When: "the metadata has changed or a fault has ended, and not all members may have been heard since",
		For: replicationTakes + slack, Plus: "one session timeout",
	})
	// expiryTime allows for coordinators that look for old offsets every second, and need the clocks of a majority, which
	// nodes announce every two seconds.
	expiryTime = excuse.Declare(excuse.Excuse{
		Name: "offset-expiry", Oracles: offsets, When: "an offset has only just expired",
		For: 10 * time.Second, Plus: "as much as any clock is or was wrong or has drifted, and a second",
	})
)

// The excuses for changes and answers.
var (
	earlyExpiry = excuse.Declare(excuse.Excuse{
		Name: "early-expiry", Oracles: offsets, When: "an offset or a group expires too early", Plus: "as much as the clocks of a majority are or were wrong or have drifted, and a second",
	})
	// lateRemoval lasts as long as the replication of a removal may take while the disks of a majority stand still.
	lateRemoval = excuse.Declare(excuse.Excuse{
		Name: "late-removal", Oracles: offsets, When: "members have used a group after the coordinator may have decided to remove its offsets", For: 20 * time.Second,
		EngineLimit: true,
	})
	failedChange = excuse.Declare(excuse.Excuse{
		Name: "failed-group-change", Oracles: []string{checker.GroupOwnership, checker.CommittedOffsets},
		When: "a request whose replication was reported as failed still takes effect", For: 2 * time.Minute, Plus: "the time until a process exits",
	})
	unreplicatedLeave = excuse.Declare(excuse.Excuse{
		Name: "leave-not-replicated", Oracles: ownership,
		When: "a member is told that it has left, and the coordinator may have given up the replication, after four seconds or for lack of room", Until: "the next answer",
		EngineLimit: true,
	})
	rebalancing = excuse.Declare(excuse.Excuse{
		Name: "classic-rebalance", Oracles: []string{checker.GroupOwnership, checker.CommittedOffsets},
		When: "members of the classic protocol may be joining, which is replicated only at the end of the rebalance", Until: "the group is stable, or for the expiry of offsets until it is empty",
	})
	overlapping = excuse.Declare(excuse.Excuse{
		Name: "heartbeats-overlap", Oracles: []string{checker.GroupOwnership, checker.CommittedOffsets},
		When: "other heartbeats of the consumer protocol may have changed the group while a request waited", Until: "they are answered",
	})
	coordinatorUnseen = excuse.Declare(excuse.Excuse{
		Name: "coordinator-unseen", Oracles: []string{checker.GroupOwnership, checker.CommittedOffsets},
		When: "an entry is from a leader that has committed nothing itself", Until: "the next term",
	})
)

// allows applies an excuse with a time limit.
func (m *Model) allows(oracle string, e *excuse.Excuse, elapsed, plus time.Duration) bool {
	return m.Excuses.Allows(oracle, e, int64(elapsed), int64(plus))
}

// overdue reports whether something that is late by this much has exceeded its limit.
func (m *Model) overdue(oracle string, limit *excuse.Excuse, late, plus time.Duration) bool {
	return late > 0 && !m.allows(oracle, limit, late, plus)
}

// skips applies an excuse for all its oracles at once, and returns `holds`.
func (m *Model) skips(e *excuse.Excuse, holds bool) bool {
	for _, oracle := range e.Oracles {
		m.Excuses.Excuses(oracle, e, holds)
	}
	return holds
}
