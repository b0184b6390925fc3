package judge

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleSyncedFiles is the oracle for what a program must do with any file that it relies on. Breaking these rules does
// harm only if a power loss or an error of the disk follows at the right moment, so the oracle does not wait for that.
var oracleSyncedFiles = checker.Declare(checker.Oracle{
	Name:    "synced-files",
	About:   "a file other than an index is synced before it is renamed, and is not closed between a write and the sync that covers it; a node whose sync has failed stops",
	Meaning: "A node relies on bytes that a power loss, or an error of the disk, could have destroyed without its knowledge.",
})

var (
	stopsSoon = excuse.Declare(excuse.Excuse{
		Name: "sync-just-failed", Oracles: []string{oracleSyncedFiles}, When: "the node has only just got the error of a sync, or its disk was slow or stalled until just now", For: 200 * time.Millisecond,
	})
	ownFiles = excuse.Declare(excuse.Excuse{
		Name: "own-files", Oracles: []string{oracleSyncedFiles, oracleCheckpointFiles},
		When: "the files may be those of a user's state machine, which has its own rules", Until: excuse.EndOfRun,
	})
)

// groupsDir has a directory for each replica of a node.
const groupsDir = "groups"

// Files has the oracles that judge each operation with which a node changes its disk.
type Files struct {
	*Judge
	processes perProcess[filesOfProcess]
	parsed    perGroup[parsedCheckpoint]
}

type filesOfProcess struct {
	failed  string // the first file or directory whose sync has failed
	stops   timer
	leaving map[string]bool // the directories of replicas that the process has begun to remove
}

// Changed is called after each operation that changes a disk.
func (c *Files) Changed(p *view.Process, s *diskmodel.Step) {
	c.Rehearsals.changed(p, s)
	if own := c.OwnMachine && strings.HasPrefix(s.Name, groupsDir+"/"); !c.found.Excuses(oracleSyncedFiles, ownFiles, own) {
		c.judgeSynced(p, s)
		c.judgeCheckpointFiles(p, s)
	}
}

func (c *Files) judgeSynced(p *view.Process, s *diskmodel.Step) {
	problem := ""
	switch syncs := s.Kind == diskmodel.StepSync || s.Kind == diskmodel.StepSyncDir; {
	case syncs && errors.Is(s.Err, env.ErrIO):
		if own := c.processes.of(p); own.failed == "" {
			own.failed = path.Clean(s.Name)
		}
		return
	case s.Err != nil, strings.Contains(s.Name, ".index"): // a torn index is detected and built again
		return
	case s.Kind == diskmodel.StepSync:
		if s.Reopened {
			problem = fmt.Sprintf("node %d syncs writes to %s that it made before it closed the file, so it might not learn that they have failed", p.Host.ID, s.Name)
		}
	case s.Kind == diskmodel.StepRename && !strings.HasPrefix(s.To, view.JournalDir+"/spare-"): // the content of a spare is void
		if s.Unsynced {
			problem = fmt.Sprintf("node %d renames %s to %s although the file has unsynced changes", p.Host.ID, s.Name, s.To)
		}
	default:
		return
	}
	c.found.Rule(oracleSyncedFiles, problem)
}

// judgeFailedSync is called regularly. A later sync succeeds without writing what a failed one has lost, so a node that
// goes on cannot know what is durable.
func (c *Files) judgeFailedSync(h *view.Host) {
	if !h.RunsNode() {
		return
	}
	own := c.processes.of(h.Process)
	// Work on several files at once may report an error only when all of its operations have ended.
	waits := h.Paused() || h.SlowNs() > 0 || len(h.Under(schedule.StallDisk)) > 0
	if c.late(&own.stops, oracleSyncedFiles, stopsSoon, excuse.Task{NowNs: c.Now(), Due: own.failed != "" && !waits}) {
		c.found.Violate(oracleSyncedFiles, fmt.Sprintf("node %d goes on although a sync of %s has failed", h.ID, own.failed))
	}
}
