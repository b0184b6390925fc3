package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// Scenario makes schedules that test a behaviour.
type Scenario struct {
	Name  string
	About string // description in one line
	// Extra is set for scenarios that take long or go beyond what the engine promises. A sweep over
	// all scenarios leaves them out.
	Extra bool
	// MustViolate is set for a scenario that breaks an assumption of the engine. It names the
	// oracle that must report a violation in every run. The run fails if this oracle reports none,
	// or if another oracle reports any.
	MustViolate string
	// Schedule returns the schedule for a seed.
	Schedule func(seed uint64) cluster.Schedule
	// Check looks for violations that the oracles cannot find. It is nil if the oracles are enough.
	// The result that is passed to Check contains the history.
	Check func(*cluster.Result) []checker.Violation
}

// ErrUnknown is the error of Lookup for a name that no scenario has.
var ErrUnknown = errors.New("unknown scenario")

// All returns all scenarios. The first one is the default.
func All() []Scenario {
	return slices.Concat([]Scenario{
		mixed(), managed(), benchR1(), consumerGroups(), consumerProtocol(), transactions(),
		leaderElection(), networkPartition(), crashRecovery(), slowFollower(), loadWithFailover(),
		killRestartAck(), powerLossAll(), partKill(), rotPartKill(), pausedLeader(), suspendedLeader(), suspendedLeaderWithLeases(), wrongClock(),
		leasesUnderDrift(), leasesBeyondDrift(), delayedTransfer(), idleGroups(), stalledLeader(), retries(), lonelyCandidate(), lateAnswers(), unprovenLeader(), hastyChanges(), absentVoters(), oneReplica(), growingCluster(), givenUp(), lastCopy(), oldCopy(), diskSnapshot(), unnoticedSnapshot(), differingReplicas(),
		damaged(), beyond(), largeBatches(), overload(),
	}, storage(), crashPointScenarios())
}

// Lookup returns the scenario with this name, or the default one for "".
func Lookup(name string) (Scenario, error) {
	all := All()
	if name == "" {
		return all[0], nil
	}
	names := make([]string, len(all))
	for i, sc := range all {
		if sc.Name == name {
			return sc, nil
		}
		names[i] = sc.Name
	}
	return Scenario{}, fmt.Errorf("%w %q; there are %s", ErrUnknown, name, strings.Join(names, ", "))
}

// Run runs a schedule, and then the scenario's own check. The schedule may differ from those that
// the scenario makes, for example because it was shrunk.
func Run(sc Scenario, s cluster.Schedule, o cluster.Options) (*cluster.Result, error) {
	keep := o.KeepHistory
	o.KeepHistory = keep || sc.Check != nil
	r, err := cluster.Run(s, o)
	if err != nil {
		return nil, err
	}
	if sc.MustViolate != "" && !r.Expect(sc.MustViolate) {
		r.Fail(checker.Violation{Oracle: sc.Name, Message: "the schedule breaks what the engine relies on, and " + sc.MustViolate + " sees nothing wrong"})
	}
	if sc.Check != nil {
		found := sc.Check(r)
		r.Fail(found...)
		r.Oracles = append(r.Oracles, checker.Verdict{Oracle: sc.Name, Checked: 1, Violations: len(found)})
	}
	if r.Passed && !keep {
		r.History = nil
	}
	return r, nil
}
