package judge

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// This file says what keeps a replica from its background jobs.

// hindered reports whether something prevents the background jobs of a group's leader. The
// leader must be able to commit, and must know the clocks of a majority of the nodes.
func (c *Jobs) hindered(g *view.Group) bool {
	if c.excusesJobs(g, cannotCommit, !c.Working(g) || !c.commits(g)) {
		return true
	}
	_, known := c.Clocks.behindNs(g.Leader.Host)
	return c.excusesJobs(g, jobLacksStorage, lacksStorageNow(g.Leader)) || c.excusesJobs(g, timeUnknown, !known)
}

// commits reports whether a group's working leader keeps its leadership, and reaches enough fit replicas that are in sync.
func (c *Jobs) commits(g *view.Group) bool {
	h, leading, able := g.Leader.Host, &g.Leader.Current().Leading, 0
	for _, r := range g.Members {
		if r.Host.Fit() && !r.Fenced() && c.Connected(h, r.Host) && slices.Contains(leading.InSync, r.Host.ID) {
			able++
		}
	}
	return h.Fit() && !g.Leader.Current().HandsOverNow() && able >= max(g.Quorum(), g.Part.MinISR)
}

// lacksStorageNow reports whether the jobs of a running replica may fail, because there is no room, its disk returns errors,
// or files that it needs are damaged.
func lacksStorageNow(r *view.Replica) bool {
	h := r.Host
	needed := func(d diskmodel.Damage) bool {
		area, group := schedule.AreaOf(d.Name)
		return group == r.Group.ID && area != schedule.AreaIndex
	}
	return roomLackedAgo(h.Process, r.Group) <= fullMemory || h.Refused() && h.Degraded() || r.Damaged() && slices.ContainsFunc(h.OpenDamage(), needed)
}

// retryTime returns how long a replica may wait until it repeats a job that its disk has made fail.
func retryTime(r *view.Replica) time.Duration {
	if r.Host.Refused() || r.Damaged() {
		return 30 * time.Second
	}
	return 0
}

// excusesJobs applies an excuse to the oracles of the jobs that a group's leader has, and returns `holds`.
func (c *Jobs) excusesJobs(g *view.Group, e *excuse.Excuse, holds bool) bool {
	for job, oracle := range jobOracles {
		has := c.Schedule.Workload.Compacted()
		if job == retentionJob {
			has = g.Part.RetentionBytes > 0 || g.Part.RetentionMs > 0
		}
		c.found.Excuses(oracle, e, holds && has)
	}
	return holds
}

// noteFullDisks records that the process of a replica may pause the compaction of its log.
func (c *Jobs) noteFullDisks(m *view.Member) {
	h, full := m.Host, 0
	for _, r := range slices.Concat(m.Group.Members, m.Group.Others) {
		if fullAgo(r.Host, h) <= fullMemory {
			full++
		}
	}
	// A compaction that finds no room waits, too, although its node may never report a full disk.
	work := c.members.of(m)
	refused := h.RefusedRoom() && (work.fullNs == 0 || len(h.Under(schedule.FullDisk)) > 0)
	if refused || min(fullAgo(h, h), shortageAgo(h)) <= fullMemory || full > 0 && 2*full >= len(m.Group.VotersKnownTo(m)[0]) {
		work.fullNs = max(h.Local(), 1)
	}
}

// noteCompacted is called when a replica has applied the command that ends a compaction.
func (c *Jobs) noteCompacted(m *view.Member) {
	work := c.members.of(m)
	work.unwritten++
	work.compactedNs = m.Host.Local()
}

// noteWritten records that a replica has the files of all its compactions, if that is so.
func (c *Jobs) noteWritten(m *view.Member) {
	if !m.Host.Serves() {
		return
	}
	if log, ok := m.Host.Process.Node.Log(m.Group.ID); ok && !log.Compacting() {
		c.members.of(m).unwritten = 0
	}
}

// compactionWaits reports whether a leader need not begin a compaction yet. One compaction takes the time `rewrite`.
func (c *Jobs) compactionWaits(m *view.Member, rewrite time.Duration) bool {
	each := int64(min(rewrite, 500*time.Millisecond))
	work, now := c.members.of(m), m.Host.Local()
	allows := func(e *excuse.Excuse, sinceNs, plusNs int64) bool {
		return c.found.Allows(OracleBackground, e, sinceNs, plusNs) && c.found.Allows(oracleTombstones, e, sinceNs, plusNs)
	}
	return (c.noteSending(m) && allows(compactionAfterSnapshot, now-work.sentNs, 0)) ||
		(work.fullNs != 0 && allows(compactionPaused, now-work.fullNs, 0)) ||
		(work.unwritten > 1 && allows(compactionsRepeated, now-work.compactedNs, work.unwritten*each))
}

// noteSending records whether a leader sends a snapshot now. It returns false if the leader has never sent one, or has
// been sending them for longer than they can take.
func (c *Jobs) noteSending(m *view.Member) bool {
	work := c.members.of(m)
	sentNs := max(work.sentNs, m.SnapshotNs) // a snapshot may begin and end between two looks
	if len(m.Leading.Snapshots) > 0 {
		sentNs = m.Host.Local()
	}
	if work.sentNs == 0 || sentNs-work.sentNs > compactionAfterSnapshot.Limit(0) || c.Deadlines.SteadySince() == 0 {
		work.sendsFrom = c.Now()
	}
	work.sentNs = sentNs
	fetchNs := int64(c.Deadlines.stepTime(&dutyName{oracle: oracleCatchingUp, group: m.Group}))
	return sentNs != 0 && c.Now()-work.sendsFrom <= stepTime.Limit(fetchNs)
}
