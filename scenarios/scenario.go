package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Scenario makes schedules that test a behaviour. It needs a Name and the function Schedule, which returns the schedule
// for a seed. The function Check may look for violations that the oracles cannot find.
type Scenario = runs.Scenario

// ErrUnknown is the error of Lookup for a name that no scenario has.
var ErrUnknown = errors.New("unknown scenario")

// All returns all scenarios. The first one is the default.
func All() []Scenario {
	return slices.Concat([]Scenario{
		mixed(), managed(), benchR1(), consumerGroups(), consumerProtocol(), transactions(),
		leaderElection(), networkPartition(), crashRecovery(), slowFollower(), followerReads(), loadWithFailover(), partialFaults(),
		killRestartAck(), powerLossAll(), partKill(), rotPartKill(), pausedLeader(), suspendedLeader(), suspendedLeaderWithLeases(), wrongClock(),
		leasesUnderDrift(), leasesBeyondDrift(), delayedTransfer(), idleGroups(), stalledLeader(), retries(), lonelyCandidate(), lateAnswers(), unprovenLeader(), hastyChanges(), absentVoters(), oneReplica(), growingCluster(), givenUp(), lastCopy(), oldCopy(), diskSnapshot(), unnoticedSnapshot(), differingReplicas(),
		damaged(), beyond(), largeBatches(), overload(), busyPartitions(),
	}, storage(), drillScenarios(), crashPointScenarios())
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
	return runs.RunScenario(sc, o.Run, s, o.Observation())
}
