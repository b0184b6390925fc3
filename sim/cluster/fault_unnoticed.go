package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/sim"
)

// With Fault.Unnoticed, nodes that know no better rely on an old copy. No protocol can then keep what was
// acknowledged after the copy was made, and replicas may come to differ. Everything else must still hold: what
// was acknowledged before survives, no node panics, differences are reported, and the cluster recovers.

// believed says since when the promises of raft are void. It is zero as long as nobody has relied on an old copy.
type believed struct {
	copiedNs sim.Time // when the copy was made
	heardNs  sim.Time // when a node that could not recognize it got its first message of raft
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

// believe is called for each frame of an old copy that reaches a node that cannot recognize it.
func (c *Cluster) believe(sender *host, f *wire.Frame) {
	if !slices.ContainsFunc(f.Messages, func(m wire.Message) bool { return m.Raft != nil }) {
		return
	}
	if b := &c.believed; b.heardNs == 0 {
		b.heardNs, b.copiedNs = c.k.Now(), sender.old.copiedNs
		c.probes.Reach(probes.OldCopyBelieved)
	}
	c.believed.copiedNs = min(c.believed.copiedNs, sender.old.copiedNs)
}

// excuse removes the violations that a believed old copy explains. An oracle that was violated too early keeps all.
func (b believed) excuse(report checker.Report) checker.Report {
	if b.heardNs == 0 {
		return report
	}
	for i := range report.Verdicts {
		oracle, since := report.Verdicts[i].Oracle, b.heardNs
		if slices.Contains(voidForClients, oracle) {
			since = b.copiedNs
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
