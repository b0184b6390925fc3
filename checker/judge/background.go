package judge

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// OracleBackground is the oracle for compaction. It and the three oracles below judge work that nobody waits for. If such
// a job is stuck, nothing wrong is written and nobody gets a wrong answer, so no other oracle notices it.
//
// The oracles look at the segments of each leader, and ask the model of the log what is in them. If a job
// has been due for longer than its limit, that is a violation. The limit follows from how often nodes look
// for work, and from the delays of their disks and links. It begins anew whenever a fault stands in the way
// of the job, or a new leader takes over.
const OracleBackground = "background-jobs"

var (
	_ = runs.Declare(runs.Compacting, checker.Oracle{
		Name: OracleBackground, About: "a log is compacted soon after that is due",
		Meaning: "A node has stopped compacting a log, so its disk would become full.",
		Minor:   true,
	})
	oracleSegmentsEnd = runs.Declare(runs.Subject{Runs: "runs that compact and limit the age of segments", In: func(s *schedule.Schedule) bool {
		return s.Workload.Compacted() && s.Engine.SegmentNs > 0
	}}, checker.Oracle{
		Name: "timely-segments", About: "the newest segment of a compacted log ends soon after segment.ms",
		Meaning: "A node keeps writing to one segment, which compaction leaves out.",
		Minor:   true,
	})
	oracleTombstones = runs.Declare(runs.Subject{Runs: "runs that compact and write tombstones", In: func(s *schedule.Schedule) bool {
		return s.Workload.Compacted() && s.Workload.TombstonePPM > 0 && s.Engine.DeleteRetentionNs > 0
	}}, checker.Oracle{
		Name: "timely-tombstones", About: "compaction removes tombstones soon after delete.retention.ms",
		Meaning: "A node keeps tombstones forever, so its disk would become full.",
		Minor:   true,
	})
	oracleTimelyRetention = runs.Declare(runs.Subject{Runs: "runs that limit the size or age of logs", In: func(s *schedule.Schedule) bool {
		return (s.Engine.RetentionBytes > 0 || s.Engine.RetentionNs > 0) && s.Workload.CleanupPolicy != schedule.CleanupCompact
	}}, checker.Oracle{
		Name: "timely-retention", About: "the oldest segment of a log is deleted soon after the log exceeds its limit of size or age",
		Meaning: "A node has stopped deleting old records, so its disk would become full.",
		Minor:   true,
	})
)

// The background jobs of a leader, as indexes of leaderWork.jobs.
const (
	retentionJob = iota
	compactionJob
	tombstoneJob
	segmentJob
	leaderJobs
)

var (
	jobNames   = [leaderJobs]string{"retention", "compaction", "the removal of tombstones", "the end of the newest segment"}
	jobOracles = [leaderJobs]string{oracleTimelyRetention, OracleBackground, oracleTombstones, oracleSegmentsEnd}
)

var (
	jobTime = excuse.Declare(excuse.Excuse{
		Name: "job-time", Oracles: append(jobOracles[:], oracleCheckpoints), When: "the job has only just become due",
		For: learnTheTime,
		Plus: "two rounds in which nodes look for work and repeat what has failed, the time for the job's messages " +
			"and writes, that for which a segment or a tombstone may stay, and 30 s if the disk has failed before; " +
			"on a slow disk, each operation of a checkpoint on its directory may wait for one of every client, " +
			"and for eight of each snapshot that the node fetches",
	})
	jobOutlastsRun = excuse.Declare(excuse.Excuse{
		Name: "job-outlasts-run", Oracles: append(jobOracles[:], oracleCheckpoints),
		When: "a job may take longer than the two minutes for which the end of a run waits", Until: excuse.EndOfRun,
	})
	cannotCommit = excuse.Declare(excuse.Excuse{
		Name: "leader-cannot-commit", Oracles: jobOracles[:], When: "the log has no leader with enough working replicas in sync",
		Until: "it has one",
	})
	jobLacksStorage = excuse.Declare(excuse.Excuse{
		Name: "job-lacks-storage", Oracles: append(jobOracles[:], oracleCheckpoints),
		When:  "the node's disk is full or returns errors, files of the replica are damaged, or half of the disks of the group are full",
		Until: "the disks have had room for 6 s, the errors end, and the files are repaired",
	})
	timeUnknown = excuse.Declare(excuse.Excuse{
		Name: "leader-lacks-clocks", Oracles: jobOracles[:], When: "the leader cannot know the clocks of a majority of the nodes",
		Until: "it reaches a majority",
	})
	// compactionPaused is the wait of a process that has seen full disks: a compaction needs room before it frees any.
	compactionPaused = excuse.Declare(excuse.Excuse{
		Name: "compaction-paused", Oracles: []string{OracleBackground, oracleTombstones},
		When: "the leader's process has found its own disk full, or those of half of the voters", For: 10 * time.Minute,
		EngineLimit: true,
	})
	compactionAfterSnapshot = excuse.Declare(excuse.Excuse{
		Name: "compaction-after-snapshot", Oracles: []string{OracleBackground, oracleTombstones},
		When: "the leader has just been sending a snapshot, whose files a compaction would delete, and has " +
			"not been sending snapshots without a fault for longer than `step-time` gives a replica to fetch the log",
		For: 3 * time.Second,
	})
	compactionsRepeated = excuse.Declare(excuse.Excuse{
		Name: "compactions-repeated", Oracles: []string{OracleBackground, oracleTombstones},
		When:        "the leader has applied several compactions without having written their files, as a new replica does, and still lacks some",
		Plus:        "the time that its disk needs for each of them, but at most 0.5 s",
		EngineLimit: true,
	})
)

// Jobs is the state of the oracles for background jobs and checkpoints.
type Jobs struct {
	*Judge
	groups  perGroup[leaderWork]
	members perMember[memberWork]
}

// leaderWork is the background work of a group's leader.
type leaderWork struct {
	jobs   [leaderJobs]timer
	done   [leaderJobs]bool // the job has been done since the last look
	sealed sealed
	ended  wal.SegmentInfo // the newest segment when the log first said that it has ended
	slowNs int64           // the largest delay that faults have added to the leader's disk while a compaction was due
}

// memberWork is the background work of each replica.
type memberWork struct {
	checkpoints
	fullNs int64 // when the process last had a reason to pause compactions, by its clock; 0 if it never had

	sendsFrom sim.Time // when the present series of snapshots began
	sentNs    int64    // when the replica was last seen to send a snapshot, by its clock; 0 if it never was

	unwritten   int64 // how many compactions the replica has applied since it last had all their files
	compactedNs int64 // when it applied the last one, by its clock
}

// forget is called when the jobs of a group begin anew.
func (c *Jobs) forget(g *view.Group) {
	work := c.groups.of(g)
	*work = leaderWork{sealed: work.sealed}
}

// noteDone is called when a node does a job. So the job was due, even if the oracle has not seen that.
func (c *Jobs) noteDone(p *view.Process, g *view.Group, job int) {
	if g.LeaderHost() == p.Host {
		c.groups.of(g).done[job] = true
	}
}

const (
	// jobsEvery is how often the run looks at the background jobs.
	jobsEvery = sim.Time(450 * time.Millisecond)
	// learnTheTime is how long a leader needs after a start until it knows the time of day.
	learnTheTime = 4 * time.Second
	// suspicious is how long a job must be due until the end of a run waits for it.
	suspicious = 2500 * time.Millisecond
)

// judgeJobs looks at the background jobs of a group's leader, and at the checkpoints of all its members.
func (c *Jobs) judgeJobs(g *view.Group) {
	if c.model(g).Partition == nil || g.Deleted || g.Unreplicated != nil {
		return
	}
	for _, r := range g.Members {
		c.judgeCheckpoints(g, r)
	}
	compacts, work := c.Schedule.Workload.Compacted(), c.groups.of(g)
	if compacts {
		eachMember(g, c.noteFullDisks)
		eachMember(g, c.noteWritten)
	}
	if c.hindered(g) {
		c.forget(g)
		return
	}
	h := g.Leader.Host
	log, isLog := h.Process.Node.Log(g.ID)
	if !isLog {
		c.forget(g)
		return
	}
	if !work.jobs[compactionJob].due {
		work.slowNs = 0
	}
	work.slowNs = max(work.slowNs, h.SlowNs())
	limit := c.jobRounds() + 4*c.Leaders.electionTime(g)
	rewrite := limit + c.rewriteTime(log, work.slowNs) + retryTime(g.Leader)
	if compacts {
		limit += learnTheTime + rewrite // retention waits for a compaction, which it would cancel
	}
	segments := log.Segments()
	c.judgeJob(g, retentionJob, excuse.Task{Due: c.exceeds(g, log.Settings(), segments), Progress: uint64(log.StartOffset()), PlusNs: int64(limit)})
	if !compacts {
		return
	}
	c.judgeJob(g, segmentJob, c.segmentTask(g, log, segments, limit))
	if c.compactionWaits(g.Leader.Current(), c.rewriteTime(log, h.SlowNs())) {
		work.jobs[compactionJob].Reset()
		work.jobs[tombstoneJob].Reset()
		work.done[compactionJob] = false
		return
	}
	_, compacted := c.model(g).Compacted()
	segments = closedSegments(log, segments)
	compacted += work.sealed.look(log.StartOffset(), segments)
	c.judgeJob(g, compactionJob, excuse.Task{Due: c.dirty(g, segments), Progress: compacted, PlusNs: int64(rewrite)})
	c.judgeJob(g, tombstoneJob, c.tombstoneTask(g, learnTheTime+2*rewrite))
}

// judgeJob looks at one job of a group's leader.
func (c *Jobs) judgeJob(g *view.Group, job int, task excuse.Task) {
	work, h := c.groups.of(g), g.Leader.Host
	t := &work.jobs[job]
	task.NowNs = h.Local()
	if work.done[job] && !task.Due {
		was := task
		was.Due = true
		c.late(t, jobOracles[job], jobTime, was)
	}
	work.done[job] = false
	if c.late(t, jobOracles[job], jobTime, task) {
		c.found.Violate(jobOracles[job], fmt.Sprintf("group %d: %s has been due on node %d for %v", g.ID, jobNames[job], h.ID, t.allowed().Round(time.Second)))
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
	s.end = 0
	if len(segments) > 0 {
		s.end = segments[len(segments)-1].End
	}
	return s.deleted
}

// jobRounds returns the part of a job's limit in which leaders look for work, and try again after a failure.
func (c *Jobs) jobRounds() time.Duration {
	return 2 * (c.timeLimit("RetentionEvery", view.RetentionEvery) + c.lostEvery())
}

// lostEvery returns how often nodes repeat requests and steps that may have failed.
func (c *Jobs) lostEvery() time.Duration {
	return c.timeLimit("LostEvery", engine.DefaultConfig().LostEvery)
}

// rewriteTime returns how long a node needs to compact its logs, one after the other. Each segment is read
// twice, written and synced. A slow disk adds slowNs to each operation.
func (c *Jobs) rewriteTime(log view.Log, slowNs int64) time.Duration {
	const operations = 8
	d := &c.Schedule.Disk
	one := time.Duration(d.WriteNs + d.SyncNs + 2*d.JitterNs + d.TailNs + slowNs)
	return operations * one * time.Duration(len(log.Segments())*max(len(c.Loaded), 1))
}

// unfinishedJob returns a background job that has been due for a while, or "". At the end of a run, the
// cluster must not settle before it is done or late. A job that the disk may have made fail can rightly take longer
// than the recovery may, so only Watch waits for it.
func (c *Jobs) unfinishedJob() string {
	for _, g := range c.Groups {
		if g.Leader == nil || g.Deleted || retryTime(g.Leader) > 0 {
			continue
		}
		for i := range segmentJob { // the newest segment is young nearly all the time
			t := &c.groups.of(g).jobs[i]
			if t.Waiting(g.Leader.Host.Local()) > int64(suspicious) && (i != tombstoneJob || c.tombstoneEarly(g) < -int64(suspicious)) {
				return fmt.Sprintf("group %d: %s is due", g.ID, jobNames[i])
			}
		}
	}
	return ""
}

// longestWait is how long a run with chores waits for jobs at most. Jobs may take longer if clocks are far off.
const longestWait = 2 * time.Minute

// Watch returns a function that reports whether the wait for the background jobs is over, because none is due that
// could become late within longestWait. The jobs include the end of the newest segment only if `segments` is true.
func (c *Jobs) Watch(segments bool) (over func() bool) {
	begun := c.Now()
	return func() bool {
		waited, due := time.Duration(c.Now()-begun), c.jobsNs <= begun // the oracles must have looked since
		c.eachJob(segments, func(t *timer) { due = due || t.due && t.allowed() < longestWait })
		if due && waited <= longestWait && !c.found.Failed() {
			return false
		}
		c.eachJob(segments, func(t *timer) {
			if t.due {
				c.found.Excuses(t.oracle, jobOutlastsRun, true)
			}
		})
		if due {
			return true
		}
		c.eachJob(segments, func(t *timer) { c.awaited(t, longestWait) })
		return true
	}
}

func (c *Jobs) eachJob(segments bool, f func(*timer)) {
	for _, g := range c.Groups {
		if g.Deleted {
			continue
		}
		for job := range leaderJobs {
			if job != segmentJob || segments {
				f(&c.groups.of(g).jobs[job])
			}
		}
		for _, r := range g.Members {
			if m := r.Current(); m != nil {
				f(&c.members.of(m).saves)
			}
		}
	}
}
