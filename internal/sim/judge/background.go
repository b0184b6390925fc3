package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/view"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/sim"
)

// OracleBackground is the oracle for the work that nobody waits for: retention, compaction, the removal of
// tombstones, and checkpoints. If such a job is stuck, nothing wrong is written and nobody gets a wrong
// answer, so no other oracle notices it.
//
// The oracle looks at the segments of each leader, and asks the model of the log what is in them. If a job
// has been due for longer than its limit, that is a violation. The limit follows from how often nodes look
// for work, and from the delays of their disks and links. It begins anew whenever a fault stands in the way
// of the job, or a new leader takes over.
const OracleBackground = "background-jobs"

var _ = checker.Declare(checker.Oracle{
	Name: OracleBackground, About: "retention, compaction, the removal of tombstones and checkpoints end soon after they are due",
	Meaning: "A node has stopped deleting, compacting or saving records, so its disk would become full.",
	Unless:  "a disk was full within the last ten minutes (compaction), or is damaged",
})

// The background jobs of a leader, as indexes of leaderWork.jobs.
const (
	retentionJob = iota
	compactionJob
	tombstoneJob
	leaderJobs
)

var jobNames = [leaderJobs]string{"retention", "compaction", "the removal of tombstones"}

// Jobs is the state of the oracle OracleBackground.
type Jobs struct {
	*Judge
	groups  perGroup[leaderWork]
	members perMember[memberWork]
}

// leaderWork is the background work of a group's leader.
type leaderWork struct {
	jobs   [leaderJobs]job
	active active
	sealed sealed
}

// memberWork is the background work of each replica.
type memberWork struct {
	saved uint64 // index of the newest checkpoint
	saves job    // the next checkpoint
}

// forget is called when the jobs of a group begin anew.
func (c *Jobs) forget(g *view.Group) {
	work := c.groups.of(g)
	work.jobs, work.active = [leaderJobs]job{}, active{}
}

// job says since when a background job is due.
type job struct {
	sinceNs  int64  // by the clock of the node; 0 if it is not due
	progress uint64 // grows when the job has done something
	told     bool   // a violation was reported
}

// look updates the job, and returns how long it has been due.
func (j *job) look(due bool, progress uint64, nowNs int64) time.Duration {
	if !due || j.sinceNs == 0 || j.progress != progress {
		*j = job{progress: progress, told: j.told && due}
		if due {
			j.sinceNs = max(nowNs, 1)
		}
	}
	return time.Duration(nowNs - j.sinceNs)
}

const (
	// jobsEvery is how often the run looks at the background jobs.
	jobsEvery = sim.Time(450 * time.Millisecond)
	// learnTheTime is how long a leader needs after a start until it knows the time of day.
	learnTheTime = 4 * time.Second
	// suspicious is how long a job must be due until the end of a run waits for it.
	suspicious = 2500 * time.Millisecond
	// fullDiskMemory is how long no compaction begins after a disk was full.
	fullDiskMemory = int64(10*time.Minute) + fullMemory
)

// judgeJobs looks at the background jobs of a group's leader, and at the checkpoints of all its members.
func (c *Jobs) judgeJobs(g *view.Group) {
	if c.model(g).Partition == nil || g.Deleted || g.Unreplicated != nil {
		return
	}
	for _, r := range g.Members {
		c.judgeCheckpoints(g, r)
	}
	log := c.leadingLog(g)
	if log == nil {
		c.forget(g)
		return
	}
	h := g.Leader.Host
	now, limit := h.Local(), c.jobPatience()+4*c.Leaders.electionTime(g)
	rewrite := limit + c.rewriteTime(log)
	segments := log.Segments()
	_, compacted := c.model(g).Compacted()
	compacts := c.Schedule.Workload.Compacted()
	if compacts {
		limit += rewrite // retention waits for a compaction, which it would cancel
	}
	if compactsNot(g, c.Now()) {
		compacts = false
	}
	if compacts {
		c.judgeActive(g, segments, limit)
		compacted += c.groups.of(g).sealed.look(log.StartOffset(), segments)
	}
	for i, one := range [leaderJobs]struct {
		due      bool
		progress uint64
		limit    time.Duration
	}{
		retentionJob:  {c.exceeds(g, log.Settings(), segments), uint64(log.StartOffset()), limit},
		compactionJob: {compacts && c.dirty(g, segments), compacted, rewrite},
		tombstoneJob:  {compacts && c.outlived(g), 0, 2 * rewrite},
	} {
		c.found.Count(OracleBackground, 1)
		j := &c.groups.of(g).jobs[i]
		if took := j.look(one.due, one.progress, now); took > one.limit && one.due && !j.told {
			j.told = true
			c.found.Violate(OracleBackground, fmt.Sprintf("group %d: %s has been due on node %d for %v", g.ID, jobNames[i], h.ID, one.limit.Round(time.Second)))
		}
	}
}

// sealed counts how often retention has deleted all sealed segments of a log at once. They need no compaction
// then, and the next ones have the whole time.
type sealed struct {
	end     int64 // where they ended at the last look; 0 if there were none
	deleted uint64
}

func (s *sealed) look(start int64, segments []wal.SegmentInfo) uint64 {
	if s.end > 0 && start >= s.end {
		s.deleted++
	}
	if s.end = 0; len(segments) > 1 {
		s.end = segments[len(segments)-2].End
	}
	return s.deleted
}

// active is the newest segment of a leader's log, as the run has seen it.
type active struct {
	base    int64
	sinceNs int64 // when the run saw it first, by the clock of the leader; 0 if there is none
	lateEnd int64 // end of the log when the segment should have ended; 0 if it should not yet
}

// jobPatience returns the part of a job's limit that depends on neither disks nor links. Leaders look for work
// regularly, and try again some time after a failure.
func (c *Jobs) jobPatience() time.Duration {
	every := cmp.Or(time.Duration(c.Schedule.Limits["RetentionEvery"]), view.RetentionEvery)
	return learnTheTime + 2*(every+c.lostEvery())
}

// lostEvery returns how often nodes repeat requests and steps that may have failed.
func (c *Jobs) lostEvery() time.Duration {
	return cmp.Or(time.Duration(c.Schedule.Limits["LostEvery"]), engine.DefaultConfig().LostEvery)
}

// judgeActive checks that the newest segment of a compacted log ends soon after segment.ms, since compaction
// leaves that segment out. The next batch then begins another segment.
func (c *Jobs) judgeActive(g *view.Group, segments []wal.SegmentInfo, limit time.Duration) {
	if len(segments) == 0 || c.Schedule.Engine.SegmentNs == 0 {
		return
	}
	newest, a, now := segments[len(segments)-1], &c.groups.of(g).active, g.Leader.Host.Local()
	behind, _ := c.Clocks.behindNs(g.Leader.Host)
	c.found.Count(OracleBackground, 1)
	switch {
	case a.sinceNs == 0 || a.base != newest.Base:
		*a = active{base: newest.Base, sinceNs: max(now, 1)}
	case now-a.sinceNs <= c.Schedule.Engine.SegmentNs+behind+c.Clocks.slackNs()+int64(limit):
	case a.lateEnd == 0:
		a.lateEnd = newest.End
	case newest.End > a.lateEnd:
		c.found.Violate(OracleBackground, fmt.Sprintf("group %d: the segment at offset %d still grows on node %d, although it is %v old",
			g.ID, a.base, g.Leader.Host.ID, time.Duration(now-a.sinceNs).Round(time.Second)))
		a.lateEnd = math.MaxInt64
	}
}

// leadingLog returns the log of a group's leader if nothing prevents its background jobs, otherwise nil. The
// leader must be able to commit, and must know the clocks of a majority of the nodes.
func (c *Jobs) leadingLog(g *view.Group) view.Log {
	if !c.Working(g) || !c.Outages.servable(g, true) {
		return nil
	}
	h, m := g.Leader.Host, g.Leader.Current()
	if c.Answers.lacksStorage(h.Process, g) || len(m.Leading.InSync) < g.Part.MinISR || m.Leading.HandsOver {
		return nil
	}
	if _, known := c.Clocks.behindNs(h); !known {
		return nil
	}
	log, _ := h.Process.Node.Log(g.ID)
	return log
}

// rewriteTime returns how long a node needs to compact its logs, one after the other. Each segment is read
// twice, written and synced.
func (c *Jobs) rewriteTime(log view.Log) time.Duration {
	const operations = 8
	d := &c.Schedule.Disk
	one := time.Duration(d.WriteNs + d.SyncNs + 2*d.JitterNs + d.TailNs)
	return operations * one * time.Duration(len(log.Segments())*max(len(c.Loaded), 1))
}

// exceeds reports whether retention has to delete the oldest segment. Retention by size does so if the
// others have enough bytes, and retention by time if all records of the segment are too old.
func (c *Jobs) exceeds(g *view.Group, set wal.Settings, segments []wal.SegmentInfo) bool {
	if len(segments) == 0 {
		return false
	}
	newer := int64(0)
	for _, s := range segments[1:] {
		newer += s.Bytes
	}
	if set.RetentionBytes > 0 && len(segments) > 1 && newer >= set.RetentionBytes {
		return true
	}
	// Nodes use the earliest time that may be right. So records may stay longer, by as much as that time is
	// behind, or as the clock of the leader stood still.
	behind, _ := c.Clocks.behindNs(g.Leader.Host)
	beforeMs := (world.EpochNs+c.Now()-behind-g.Leader.Host.Clock().WallLost()-c.Clocks.slackNs())/million - set.RetentionMs
	largest, untimed := c.model(g).Largest(segments[0].Base, segments[0].End)
	return set.RetentionMs > 0 && !untimed && largest != math.MinInt64 && largest < beforeMs
}

// dirty reports whether the sealed segments of a log have enough records that were never compacted.
func (c *Jobs) dirty(g *view.Group, segments []wal.SegmentInfo) bool {
	clean, _ := c.model(g).Compacted()
	behind, _ := c.Clocks.behindNs(g.Leader.Host)
	youngMs := (world.EpochNs+c.Now()-behind-g.Leader.Host.Clock().WallLost()-c.Clocks.slackNs())/million - c.compactionLag()
	all, dirty := int64(0), int64(0)
	for _, s := range segments[:max(len(segments)-1, 0)] {
		if largest, untimed := c.model(g).Largest(s.Base, s.End); s.End > c.model(g).Decided() || c.compactionLag() > 0 && (untimed || largest > youngMs) {
			break
		}
		if all += s.Bytes; s.End > clean {
			dirty += s.Bytes
		}
	}
	ratio := int64(c.Schedule.Engine.MinDirtyPPM)
	if ratio == 0 {
		ratio = million / 2
	}
	return dirty > 0 && dirty*million > all*ratio
}

// compactionLag returns min.compaction.lag.ms of the load's topics.
func (c *Jobs) compactionLag() int64 {
	ms, _ := strconv.ParseInt(c.Schedule.TopicSettings["min.compaction.lag.ms"], 10, 64) // 0 if it is not set
	return ms
}

// tombstonesStay returns delete.retention.ms of the load's topics.
func (c *Jobs) tombstonesStay() int64 {
	return cmp.Or(c.Schedule.Engine.DeleteRetentionNs/million, (24 * time.Hour).Milliseconds())
}

// outlived reports whether the log has a tombstone that a compaction should have removed by now. The file
// tombstones.go says how long it may stay.
func (c *Jobs) outlived(g *view.Group) bool {
	stays := c.Schedule.Engine.DeleteRetentionNs
	if stays == 0 || len(c.Logs.groups.of(g).compactionEnds) == 0 {
		return false
	}
	late := c.Clocks.lateNs()
	for _, end := range c.Logs.groups.of(g).compactionEnds {
		if c.Now()-end.At <= 2*stays+c.compactionLag()*million+late+c.Clocks.slackNs() {
			return false
		}
		if c.model(g).Tombstone(end.Offset - 1) {
			return true
		}
	}
	return false
}

// compactsNot reports whether a full disk still prevents the compaction of a log. A compaction needs room
// before it frees any, so nodes wait. They also do if the replica on that disk has left the group since.
func compactsNot(g *view.Group, now sim.Time) bool {
	wasFull := func(r *view.Replica) bool {
		h := r.Host
		return len(h.FullAt) > 0 && h.Clock().Local(now)-h.FullAt[h.ID-1] <= fullDiskMemory
	}
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return wasFull(r) || r.Host.ShortageEnd() != 0 }) ||
		slices.ContainsFunc(g.Others, wasFull)
}

// judgeCheckpoints checks that a replica makes a checkpoint soon after it has applied enough entries. Without
// checkpoints, the journal could not reuse its files.
func (c *Jobs) judgeCheckpoints(g *view.Group, r *view.Replica) {
	m := r.Current()
	if m == nil {
		return
	}
	h := r.Host
	if !h.Fit() || m.Fenced || c.Answers.lacksStorage(h.Process, g) || len(h.Under(schedule.Shortage)) > 0 {
		c.members.of(m).saves = job{}
		return
	}
	bytes, limit := c.model(g).Bytes(c.members.of(m).saved, m.Applied), c.checkpointBytes()
	late := c.jobPatience() + c.Leaders.electionTime(g)
	c.found.Count(OracleBackground, 1)
	if took := c.members.of(m).saves.look(bytes > 2*limit, c.members.of(m).saved, h.Local()); took > late && c.members.of(m).saves.sinceNs > 0 && !c.members.of(m).saves.told {
		c.members.of(m).saves.told = true
		c.found.Violate(OracleBackground, fmt.Sprintf("group %d: a checkpoint has been due on node %d for %v: %d bytes were applied since the last one", g.ID, h.ID, late.Round(time.Second), bytes))
	}
}

// checkpointBytes returns after how many bytes of entries a replica makes a checkpoint.
func (c *Jobs) checkpointBytes() int64 {
	if b := c.Schedule.Engine.CheckpointBytes; b > 0 {
		return b
	}
	return engine.DefaultConfig().CheckpointBytes
}

// noteSaved is called when a replica has made a checkpoint, or has started from one.
func (c *Jobs) noteSaved(m *view.Member, e *env.Event) {
	switch e.Kind {
	case env.EventCheckpoint, env.EventSnapshot:
		c.members.of(m).saved = e.Index
	case env.EventRecovered:
		c.members.of(m).saved = e.CheckpointIndex()
	default:
	}
}

// unfinishedJob returns a background job that has been due for a while, or "". At the end of a run, the
// cluster must not settle before it is done or late.
func (c *Jobs) unfinishedJob() string {
	for _, g := range c.Groups {
		for i, j := range c.groups.of(g).jobs {
			if took := c.jobTook(g, &j); took > suspicious && !j.told {
				return fmt.Sprintf("group %d: %s is due", g.ID, jobNames[i])
			}
		}
	}
	return ""
}

func (c *Jobs) jobTook(g *view.Group, j *job) time.Duration {
	if j.sinceNs == 0 || g.Leader == nil || g.Deleted {
		return 0
	}
	return time.Duration(g.Leader.Host.Local() - j.sinceNs)
}
