package runs

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Subject is what a run must do to concern an oracle, such as compacting. It is a property of the schedule, and not
// the oracle's own precondition. A sweep measures in how many of these runs the oracle could have failed.
type Subject struct {
	Runs string // in words, such as "runs that compact"
	In   func(*schedule.Schedule) bool
}

// The subjects that oracles of several packages have.
var (
	// EveryRun is the subject of an oracle that declares none.
	EveryRun = Subject{"every run", func(*schedule.Schedule) bool { return true }}
	// Unmeasured is for an oracle that guards the run as a whole, such as a limit of memory. It makes no checks that
	// could be counted or skipped, so a sweep shows no share for it.
	Unmeasured = Subject{"every run, as a whole", func(*schedule.Schedule) bool { return false }}

	Managed        = Subject{"runs of a managed cluster", func(s *schedule.Schedule) bool { return s.Managed }}
	Compacting     = Subject{"runs that compact", func(s *schedule.Schedule) bool { return s.Workload.Compacted() }}
	KafkaClients   = Subject{"runs with Kafka clients", func(s *schedule.Schedule) bool { return s.Workload.KafkaClients > 0 }}
	Transactions   = Subject{"runs with transactions", func(s *schedule.Schedule) bool { return s.Workload.TransactionalIDs > 0 }}
	ConsumerGroups = Subject{"runs with consumer groups", func(s *schedule.Schedule) bool { return s.Workload.ConsumerGroups > 0 }}
	Administration = Subject{"runs with an administrator", func(s *schedule.Schedule) bool { return s.Workload.AdminRequestsPerMinute > 0 }}
	Quiescing      = Subject{"runs in which idle groups quiesce", func(s *schedule.Schedule) bool { return s.Engine.IdleNs > 0 }}
	DamagedDisks   = Subject{"runs that damage disks", func(s *schedule.Schedule) bool {
		return slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return schedule.KindOf(f.Kind).Damages })
	}}
)

// HasFault reports whether a schedule has a fault of one of these kinds.
func HasFault(s *schedule.Schedule, kinds ...string) bool {
	return slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return slices.Contains(kinds, f.Kind) })
}

var (
	replicated     = Subject{"runs with replicated partitions", func(s *schedule.Schedule) bool { return s.Replication > 1 }}
	losingReplicas = Subject{"runs that move replicas or lose their disks", func(s *schedule.Schedule) bool {
		return HasFault(s, schedule.LostDisk, schedule.LoseNode, schedule.Reassign, schedule.DrainNode, schedule.Decommission)
	}}
)

// subjects has the subject of each oracle that has one. Those of package checker stand here, because that package knows
// no schedules.
var subjects = map[string]Subject{
	checker.Hang:             Unmeasured,
	checker.Memory:           Unmeasured,
	checker.NothingProven:    Unmeasured,
	checker.Nondeterminism:   Unmeasured,
	checker.Compaction:       Compacting,
	checker.GroupOwnership:   ConsumerGroups,
	checker.CommittedOffsets: ConsumerGroups,
	checker.GroupProgress:    ConsumerGroups,
	checker.Rest:             Quiescing,
	checker.DamageRepaired:   DamagedDisks,
	checker.ReplicasEqual:    replicated,
	checker.GroupState:       replicated,
	checker.ISRAccuracy:      replicated,
	checker.FencedSpeaks:     losingReplicas,
	checker.SnapshotSafety:   losingReplicas,
	checker.Membership:       losingReplicas,
	checker.RecoveredState: {"runs that restart nodes", func(s *schedule.Schedule) bool {
		return s.Restart != "" || HasFault(s, schedule.Crash, schedule.PowerLoss, schedule.Stop)
	}},
	checker.ProducerOrder:  {"runs with idempotent producers", func(s *schedule.Schedule) bool { return s.Workload.Producers > 0 }},
	checker.JournalBounded: {"runs with a small limit for journals", func(s *schedule.Schedule) bool { return s.Engine.JournalMaxBytes > 0 }},
	checker.Retention: {"runs that delete records", func(s *schedule.Schedule) bool {
		return s.Engine.RetentionBytes > 0 || s.Engine.RetentionNs > 0 || s.Workload.DeletesPerMinute > 0
	}},
}

// Declare is checker.Declare for an oracle that has a subject.
func Declare(subject Subject, o checker.Oracle) (name string) {
	subjects[o.Name] = subject
	return checker.Declare(o)
}

// SubjectOf returns the subject of an oracle.
func SubjectOf(oracle string) Subject {
	if s, ok := subjects[oracle]; ok {
		return s
	}
	return EveryRun
}

// Concerned returns the names of the oracles whose subject a schedule has.
func Concerned(s *schedule.Schedule) (oracles []string) {
	for _, o := range checker.AllOracles() {
		if SubjectOf(o.Name).In(s) {
			oracles = append(oracles, o.Name)
		}
	}
	return oracles
}
