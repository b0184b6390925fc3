package cluster

import (
	"maps"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/runs"
)

func (c *Cluster) result() *Result {
	history := &checker.History{
		Meta:   checker.Meta{Source: "simulation", Seed: c.Schedule.Seed, Scenario: c.Schedule.Scenario, Complete: true},
		Groups: c.CheckedGroups(),
		Logs:   c.reader.logs,
	}
	var ops []checker.Op
	if c.load != nil {
		ops = c.load.Operations()
		history.Ops = c.judge.Logs.JudgedOps(ops, c.operator.abandoned)
	}
	judged := history
	if !c.reader.readable {
		judged = nil
	}
	report, checked := c.judge.Finish(judged, c.consumers, !c.options.WithoutPorcupine)
	report = c.judge.Differences.Excuse(c.world.Report(report))

	r, o := c.world.Result(report), c.judge.Outages
	r.Unrecoverable, r.Elections, r.Probes, r.ISR, r.HistoryChecked = c.proof, int(c.count.elections), c.probed(ops), report.ISR, checked
	r.ElectionNs, r.FailoverNs, r.DisconnectedNs, r.SilencedNs = o.ElectionNs, o.FailoverNs, o.DisconnectedNs, o.SilencedNs
	r.LeftOutNs = o.LeftOutNs
	r.CrashElectionNs = o.CrashElectionNs
	r.Metrics = runs.Metrics{
		ElectionMs: runs.QuantilesOf(o.ElectionNs), FailoverMs: runs.QuantilesOf(o.FailoverNs), LeftOutMs: runs.QuantilesOf(o.LeftOutNs),
		ISRAccuracyPct: (*runs.Thousandths)(report.ISR.AccuracyMilliPercent()),
	}
	if v, ok := report.Verdict(checker.LostWrite); ok {
		r.Metrics.DataLoss = v.Violations
	}
	excused, single := c.judge.Logs.ExcusedLoss(ops, history.Logs, c.operator.abandoned)
	r.Metrics.ExcusedLoss = excused
	r.Counters["unreplicatedRecordsLost"] = uint64(single)
	r.Counters["runsWithDestroyedQuorum"] = 0
	if c.quorumDestroyed() {
		r.Counters["runsWithDestroyedQuorum"] = 1
	}
	r.Concerned = runs.Concerned(c.Schedule)
	maps.Copy(r.Counters, c.count.byName())
	if r.History != nil {
		r.History = history
	}
	return r
}

// quorumDestroyed reports whether faults have taken what a quorum had promised: a majority was lost for good, an old
// copy of a disk was believed, or damage has left a group unrecoverable.
func (c *Cluster) quorumDestroyed() bool {
	return c.TakenNs != 0 || c.Believed.HeardNs != 0 || c.proof != ""
}

// countOps counts the operations of the load so far.
func (c *Cluster) countOps() (n runs.OpCounts) {
	if own, ok := c.load.(Counter); ok {
		return own.Counts()
	}
	if c.load == nil {
		return n // the nodes have not started
	}
	ops := c.load.Operations()
	for i := range ops {
		if ops[i].Return == 0 {
			n.Unanswered++
		}
		n.Add(ops[i].Outcome)
	}
	return n
}

// probed returns how often each rare situation (runs.Probe) occurred in the run. It is called at the
// end.
func (c *Cluster) probed(ops []checker.Op) map[string]uint64 {
	if c.reader.readable && !c.OwnMachine {
		c.probes.Operations(ops, c.reader.logs)
		c.probes.Tombstones(ops, c.reader.logs)
	}
	c.probes.Network(c.world.Net.Stats())
	for _, h := range c.hosts {
		c.probes.Disk(h.Disk().Stats())
	}
	return c.probes.Reached()
}

type counts struct {
	tornTails, resyncedBytes, checkpoints, recycled, readBacks uint64
	withheld, fenced                                           uint64
	elections, leaderChanges, isrChanges, applied              uint64
}

// event counts the kinds of events that the result of a run lists.
func (n *counts) event(e *env.Event) {
	switch e.Kind {
	case env.EventTornTail:
		n.tornTails++
	case env.EventResynced:
		n.resyncedBytes += uint64(e.Length)
	case env.EventCheckpoint:
		n.checkpoints++
	case env.EventRecycled:
		n.recycled++
	case env.EventReadBack:
		n.readBacks++
	default:
	}
}

// byName returns the statistics that the engine adds to Result.Counters.
func (n *counts) byName() map[string]uint64 {
	return map[string]uint64{
		"tornTails": n.tornTails, "resyncedBytes": n.resyncedBytes, "checkpoints": n.checkpoints, "recycledFiles": n.recycled,
		"readBacks": n.readBacks, "damagesWithheld": n.withheld, "fencedReplicas": n.fenced,
		"elections": n.elections, "leaderChanges": n.leaderChanges, "isrChanges": n.isrChanges, "applied": n.applied,
	}
}
