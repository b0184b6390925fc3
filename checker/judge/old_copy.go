package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var oracleOldCopy = runs.Declare(restoresSnapshots, checker.Oracle{
	Name: "old-copy-refused", About: "a node that has seen another node further ahead than a snapshot of its disk does not accept a process on that snapshot",
	Meaning: "A node relies on another one that has forgotten votes or entries, although it could have known.",
})

var restoresSnapshots = runs.Subject{Runs: "runs that restore a snapshot of a running node's disk", In: func(s *schedule.Schedule) bool {
	return slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.Kind == schedule.OldCopy && f.Running })
}}

var (
	progressForgotten = excuse.Declare(excuse.Excuse{
		Name: "progress-forgotten", Oracles: []string{oracleOldCopy},
		When: "the node has restarted, and had less than two seconds or no sound disk to store what it had seen", Until: excuse.EndOfRun,
		EngineLimit: true,
	})
	snapshotBlurred = excuse.Declare(excuse.Excuse{
		Name: "snapshot-blurred", Oracles: []string{oracleOldCopy},
		When: "damage or a start after a fence may hide where the snapshot ends, " +
			"or its node leaves the cluster and is forgotten",
		Until: excuse.EndOfRun,
	})
)

// Recognition says whether a node that has seen another one further ahead must recognize its restored snapshot. It must
// if all fields are false.
type Recognition struct {
	Forgotten bool // see the excuse progress-forgotten
	Blurred   bool // see the excuse snapshot-blurred
}

// Accepts is called for each frame that a node sends to a restored snapshot of a node that it has seen further ahead. If
// the frame names a process on that snapshot as the one that the node accepts, `accepts` is true.
func (c *Differences) Accepts(node, other env.NodeID, r Recognition, accepts bool) {
	if c.found.Excuses(oracleOldCopy, snapshotBlurred, r.Blurred) ||
		c.found.Excuses(oracleOldCopy, progressForgotten, r.Forgotten) {
		return
	}
	problem := ""
	if accepts {
		problem = fmt.Sprintf("node %d accepts node %d, which runs on a snapshot, although it has seen that node further ahead", node, other)
	}
	c.found.Rule(oracleOldCopy, problem)
}

// Believe is called when a node relies on a replica that runs on an old copy.
func (c *Differences) Believe(g env.GroupID, id env.ReplicaID) {
	c.monitor.Believe(uint64(g), uint64(id))
}

// These oracles cannot hold after an old copy was believed. The first excuse is for what replicas do from then on. The
// second one is for the answers to clients, including those that were given between the copy and its return.
var (
	voidForReplicas = excuse.Declare(excuse.Excuse{
		Name: "old-copy-believed",
		Oracles: []string{
			checker.ElectionSafety, checker.LeaderCompleteness, checker.LogMatching, checker.StateMachineSafety, checker.ReplicasEqual,
			checker.Configuration, checker.GroupState, OracleLogState, OracleLogAnswers, checker.Recency, OracleLeases,
		},
		When: "a node that could not recognize an old copy of a disk has got its messages of raft", Until: excuse.EndOfRun,
	})
	voidForClients = excuse.Declare(excuse.Excuse{
		Name: "since-old-copy",
		Oracles: []string{
			checker.LostWrite, checker.AbortedRead, checker.InconsistentOffsets, checker.Linearizability, checker.Retention, checker.MonotoneHighWatermark,
		},
		When: "the answer was given after a disk was copied, and a node has later relied on that copy", Until: excuse.EndOfRun,
	})
)

// Excuse removes the violations that a believed old copy explains. An oracle that was violated too early keeps all.
func (c *Differences) Excuse(report checker.Report) checker.Report {
	b := c.Believed
	if b.HeardNs == 0 {
		return report
	}
	var tally excuse.Tally // the report has the costs of c.found already
	void := func(e *excuse.Excuse, since sim.Time) {
		for i := range report.Verdicts {
			oracle := report.Verdicts[i].Oracle
			early := func(v checker.Violation) bool { return v.Oracle == oracle && v.AtNs != 0 && v.AtNs < since }
			if slices.Contains(e.Oracles, oracle) && tally.Excuses(oracle, e, !slices.ContainsFunc(report.Violations, early)) {
				report.Verdicts[i].Violations = 0
				if oracle == checker.ReplicasEqual { // its violations have no time, so none could have stayed
					report.Verdicts[i].Checked = 0
				}
				report.Violations = slices.DeleteFunc(report.Violations, func(v checker.Violation) bool { return v.Oracle == oracle })
			}
		}
	}
	void(voidForReplicas, b.HeardNs)
	void(voidForClients, b.CopiedNs)
	report.Excused = excuse.Sum(report.Excused, tally.Costs())
	return report
}
