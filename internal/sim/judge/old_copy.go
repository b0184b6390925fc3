package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
)

var oracleOldCopy = checker.Declare(checker.Oracle{
	Name: "old-copy-refused", About: "a node that has seen another node further ahead than a snapshot of its disk does not accept a process on that snapshot",
	Meaning: "A node relies on another one that has forgotten votes or entries, although it could have known.",
	Unless:  "the node has restarted, and had no time or no sound disk to store what it knew",
})

// Accepts is called for each frame that a node sends to another one whose restored snapshot it must recognize. If the
// frame names a process on that snapshot as the one that the node accepts, `accepts` is true.
func (c *Differences) Accepts(node, other env.NodeID, accepts bool) {
	problem := ""
	if accepts {
		problem = fmt.Sprintf("node %d accepts node %d, which runs on a snapshot, although it has seen that node further ahead", node, other)
	}
	c.found.Rule(oracleOldCopy, problem)
}

// These oracles cannot hold after an old copy was believed. The first list judges what replicas do from then on. The
// second one judges the answers to clients, including those that were given between the copy and its return.
var (
	voidForReplicas = []string{
		"election-safety", "leader-completeness", "log-matching", "state-machine-safety", "replicas-equal",
		"group-state", "log-state", "log-answers", "recency",
	}
	voidForClients = []string{"lost-write", "aborted-read", "inconsistent-offsets", "linearizability", "retention", "monotone-high-watermark"}
)

// Excuse removes the violations that a believed old copy explains. An oracle that was violated too early keeps all.
func (c *Differences) Excuse(report checker.Report) checker.Report {
	b := c.Believed
	if b.HeardNs == 0 {
		return report
	}
	for i := range report.Verdicts {
		oracle, since := report.Verdicts[i].Oracle, b.HeardNs
		if slices.Contains(voidForClients, oracle) {
			since = b.CopiedNs
		} else if !slices.Contains(voidForReplicas, oracle) {
			continue
		}
		early := func(v checker.Violation) bool { return v.Oracle == oracle && v.AtNs != 0 && v.AtNs < since }
		if !slices.ContainsFunc(report.Violations, early) {
			report.Verdicts[i].Violations = 0
			report.Violations = slices.DeleteFunc(report.Violations, func(v checker.Violation) bool { return v.Oracle == oracle })
		}
	}
	return report
}
