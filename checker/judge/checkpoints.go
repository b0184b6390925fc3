package judge

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleCheckpoints is the oracle for checkpoints. Without them, the journal could not reuse its files.
var oracleCheckpoints = runs.Declare(runs.Subject{Runs: "runs with frequent checkpoints", In: func(s *schedule.Schedule) bool {
	return s.Engine.CheckpointBytes > 0
}}, checker.Oracle{
	Name: "timely-checkpoints", About: "a replica makes a checkpoint soon after it has applied enough entries, and journals give up the files that they do not need",
	Meaning: "A node has stopped saving its replicas or releasing journal files, so its disk would become full.",
	Minor:   true,
})

var (
	cannotSave = excuse.Declare(excuse.Excuse{
		Name: "replica-cannot-save", Oracles: []string{oracleCheckpoints}, When: "the replica is fenced, or its node or disk does not work",
		Until: "it works again",
	})
	// spareFiles is well above the four files from which on a node forces checkpoints.
	spareFiles = excuse.Declare(excuse.Excuse{
		Name: "spare-journal-files", Oracles: []string{oracleCheckpoints},
		When: "a journal has few files in addition to those that it keeps for slow followers", UpTo: 20, Unit: "files", Plus: "its spare files",
	})
)

// checkpoints is what the oracle knows about the checkpoints of a replica.
type checkpoints struct {
	from  uint64 // index of the checkpoint whose successor the oracle waits for
	saves timer
}

// judgeCheckpoints checks that a replica makes a checkpoint soon after it has applied enough entries.
func (c *Jobs) judgeCheckpoints(g *view.Group, r *view.Replica) {
	m := r.Current()
	if m == nil {
		return
	}
	h, own := r.Host, c.members.of(m)
	if c.found.Excuses(oracleCheckpoints, cannotSave, !h.Fit() || m.Fenced) ||
		c.found.Excuses(oracleCheckpoints, jobLacksStorage, lacksStorageNow(r) || len(h.Under(schedule.Shortage)) > 0) {
		own.saves.Reset()
		return
	}
	bytes := c.model(g).Bytes(own.from, m.Applied)
	task := excuse.Task{NowNs: h.Local(), Due: bytes > 2*c.checkpointBytes(), Progress: m.Saved}
	if task.Due {
		task.PlusNs = int64(c.jobRounds() + c.Leaders.electionTime(g) + retryTime(r) + c.directoryTime(h, bytes))
		if own.saves.due && own.from == m.Saved { // a disk that is fast again does not make up for lost time
			task.PlusNs = max(task.PlusNs, own.saves.plusNs)
		}
		own.from = m.Saved
	}
	if c.late(&own.saves, oracleCheckpoints, jobTime, task) {
		c.found.Violate(oracleCheckpoints, fmt.Sprintf("group %d: a checkpoint has been due on node %d for %v: %d bytes were applied since the last one",
			g.ID, h.ID, own.saves.allowed().Round(time.Second), bytes))
	}
}

// directoryTime returns what a slow disk adds to a checkpoint of so many bytes. A disk does one operation on its
// directories at a time, so each may wait for one of every client, whose fetches open segments, and for those of the
// snapshots that the node fetches.
func (c *Jobs) directoryTime(h *view.Host, bytes int64) time.Duration {
	const (
		// The directory is synced twice. Each of the two copies is created and renamed, and its predecessor is removed.
		always = 2 + 2*3
		// Each new segment gets an index file. The engine starts a further task for so many of them, up to a limit.
		indexesOfATask, mostTasks = 32, 8
		// A node fetches or verifies so many files of a snapshot at once.
		filesOfASnapshot = 8
	)
	indexes := int64(1) // of the task that has most
	if size := c.Schedule.Engine.SegmentBytes; size > 0 {
		segments := 1 + bytes/size
		indexes = max(min(segments, indexesOfATask), segments/mostTasks)
	}
	queue := int64(1 + c.Schedule.Workload.Clients)
	for _, g := range c.Groups {
		if h.Disk().Size(groupDir(g)+"/"+ship.Prefix+"manifest") > 0 {
			queue += filesOfASnapshot
		}
	}
	return time.Duration((always + indexes) * queue * h.SlowNs())
}

// keepsFiles reports whether a host's journal has more files than it can need.
func (c *Jobs) keepsFiles(h *view.Host) bool {
	cfg := &c.Journals
	return h.Disk().SizeOf(view.JournalDir) > cfg.RetainBytes+spareFiles.Limit(int64(cfg.Spares))*cfg.FileBytes
}

// checkpointBytes returns after how many bytes of entries a replica makes a checkpoint.
func (c *Jobs) checkpointBytes() int64 {
	if b := c.Schedule.Engine.CheckpointBytes; b > 0 {
		return b
	}
	return engine.DefaultConfig().CheckpointBytes
}

// noteStart is called for events of a replica, and notes the checkpoint or snapshot from which it starts.
func (c *Jobs) noteStart(m *view.Member, e *env.Event) {
	switch own := c.members.of(m); e.Kind {
	case env.EventSnapshot:
		own.from = e.Index
	case env.EventRecovered:
		own.from = e.CheckpointIndex()
	default:
	}
}
