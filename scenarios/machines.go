package scenarios

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// forMachines names the scenarios that also make sense for state machines other than the log.
var forMachines = []string{
	"mixed", "leader-election", "network-partition", "crash-recovery", "slow-follower", "load-with-failover",
	"kill-restart-ack-powerloss", "power-loss-all", "part-kill", "rot-part-kill", "paused-leader", "damaged", "beyond",
	"journal-reclaim", "rot-in-journal", "recycled-torn", "full-disk", "lost-disk", "unreadable-tail",
	"crashpoints-append", "crashpoints-roll",
}

// Machines returns the scenarios for a state machine of your own. They have all kinds of faults,
// but no features that only logs have, such as retention and unreplicated partitions.
func Machines() []Scenario {
	all := slices.DeleteFunc(All(), func(s Scenario) bool { return !slices.Contains(forMachines, s.Name) })
	for i, s := range all {
		all[i].Schedule = func(seed uint64) cluster.Schedule { return withoutLogs(s.Schedule(seed)) }
		if s.Name == "mixed" {
			all[i].Schedule = func(seed uint64) cluster.Schedule {
				s := withoutLogs(everything(seed)) // the other seeds are about logs
				mostlyManaged(&s)
				return s
			}
		}
		if s.Name == "network-partition" {
			all[i].Check = nil // this check looks at produce requests, which only logs get
		}
	}
	return all
}

// smallCommands is a ratio of sizes: a record batch is roughly this many times as large as a
// command of a custom state machine. The amount of data between two checkpoints is divided by this
// ratio, so that checkpoints are as frequent as with logs.
const smallCommands = 16

// withoutLogs removes the settings and faults that only apply to logs.
func withoutLogs(s cluster.Schedule) cluster.Schedule {
	for i := range s.Faults {
		if f := &s.Faults[i]; f.Group > uint64(s.Partitions) {
			f.Group = 1 + f.Group%uint64(s.Partitions)
		}
		s.Faults[i].Unreplicated = false
	}
	s.Unreplicated = 0
	s.Workload.ConsumerGroups, s.Workload.GroupMembers, s.Workload.ConsumerProtocolGroups = 0, 0, 0
	s.Workload.AdminRequestsPerMinute, s.Workload.TransactionalIDs = 0, 0
	s.Engine.CheckpointBytes /= smallCommands
	s.Engine.RetentionBytes, s.Engine.RetentionNs, s.Workload.DeletesPerMinute = 0, 0, 0
	return s
}
