package engine_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// failSync makes the n-th sync from now on fail, of a file or of a directory.
func (h *host) failSync(n int) {
	h.disk.FailNextSync(0)
	if n == 1 {
		h.disk.FailNextSync(1)
		return
	}
	h.disk.Observe(func(s diskmodel.Step) {
		if s.Kind != diskmodel.StepSync && s.Kind != diskmodel.StepSyncDir {
			return
		}
		if n--; n == 1 {
			h.disk.FailNextSync(1)
		}
	})
}

// TestASyncFailsWhileLogsAreCreated lets each sync fail in turn while a node creates the logs of a
// topic. The node stops, and completes the creation after a restart. Names that the failed sync
// should have made durable are still visible then, but no later sync makes them durable. No record
// that is acknowledged afterwards may be lost when the power fails.
func TestASyncFailsWhileLogsAreCreated(t *testing.T) {
	shorttest.Skip(t)
	for name, topic := range map[string]metadata.CreateTopic{
		"unreplicated": {Name: "a", Partitions: 3, Factor: 1, Unreplicated: true},
		"replicated":   {Name: "a", Partitions: 3, Factor: 1},
	} {
		t.Run(name, func(t *testing.T) {
			for n := 1; createWithFailedSync(t, topic, n); n++ {
			}
		})
	}
}

// createWithFailedSync creates a topic while the n-th sync fails. It reports whether the node did so
// many syncs before the topic was served.
func createWithFailedSync(t *testing.T, topic metadata.CreateTopic, n int) bool {
	t.Helper()
	w := newManaged(t, 1, nil)
	w.formatAndStart()
	w.active(1)
	h := w.nodes[0]
	serves := func() bool {
		if !h.node.Ready() || h.node.Cluster() == nil || h.node.Cluster().Topic(topic.Name) == nil {
			return false
		}
		for i := range topic.Partitions {
			if s := h.statusOf(topic.Name, i); s.State != engine.StateServing || s.Leader != h.id {
				return false
			}
		}
		return true
	}
	h.failSync(n)
	h.do(func() { h.node.Administer(topic, 0, func(engine.AdminResponse) {}) })
	w.until(func() bool { return h.failed != nil || serves() }, "topic or failure")
	failed := h.failed
	h.disk.Observe(nil)
	h.disk.FailNextSync(0)
	if failed == nil {
		return false
	}
	h.crash()
	h.start()
	w.try(topic) // the first command may be lost
	w.until(serves, "topic after a restart")
	for i := range topic.Partitions {
		w.produce(topic.Name, i, "one")
	}
	h.crash()
	h.disk.PowerLoss(diskmodel.LoseAll)
	h.start()
	w.until(func() bool { return h.node.Ready() }, "ready node")
	for i := range topic.Partitions {
		if s := h.statusOf(topic.Name, i); s.Fenced != "" {
			t.Errorf("sync %d failed (%v). After a power loss partition %d is out of service: %s", n, failed, i, s.Fenced)
			return true
		}
	}
	for i := range topic.Partitions {
		if at := w.produce(topic.Name, i, "two"); at != 1 {
			t.Errorf("sync %d failed (%v). After a power loss the second record of partition %d is at offset %d", n, failed, i, at)
		}
	}
	return true
}

// TestASyncFailsAfterAnotherNewLogLackedRoom lets one log of a new topic find the disk full. After that, a sync of
// another one fails. The node must stop, although this is not the first error.
func TestASyncFailsAfterAnotherNewLogLackedRoom(t *testing.T) {
	w := newManaged(t, 1, nil)
	w.formatAndStart()
	w.active(1)
	h := w.nodes[0]
	var lackedRoom, syncFailed bool
	h.disk.Observe(func(s diskmodel.Step) {
		switch {
		case !strings.HasPrefix(s.Name, "groups/") || strings.HasPrefix(s.Name, "groups/1/") || syncFailed:
		case errors.Is(s.Err, env.ErrNoSpace):
			lackedRoom = true
			h.disk.SetFull(false)
		case errors.Is(s.Err, env.ErrIO):
			syncFailed = true
		case s.Kind == diskmodel.StepWrite && !lackedRoom:
			h.disk.SetFull(true)
		case s.Kind == diskmodel.StepRename:
			h.disk.FailNextSync(1)
		}
	})
	h.do(func() {
		h.node.Administer(metadata.CreateTopic{Name: "a", Partitions: 2, Factor: 1}, 0, func(engine.AdminResponse) {})
	})
	w.until(func() bool { return syncFailed }, "failed sync")
	w.until(func() bool { return h.failed != nil }, "stop of the node")
	if !errors.Is(h.failed, env.ErrIO) {
		t.Errorf("the node has stopped with %v, want the error of the sync", h.failed)
	}
}

// TestASyncFailsWhileTheJournalIsReplaced removes the journal of a node, and lets each sync of the
// next start fail in turn. The start after that must make the new journal durable, with its directory.
func TestASyncFailsWhileTheJournalIsReplaced(t *testing.T) {
	for n, failed := 1, true; failed; n++ {
		w := newWorld(t, 1, nil)
		w.formatAndStart()
		w.leader()
		h := w.nodes[0]
		h.crash()
		h.removeJournal()
		h.failSync(n)
		h.start()
		w.until(func() bool { return h.failed != nil || h.node.Ready() }, "start or failure")
		failed = h.failed != nil
		h.disk.Observe(nil)
		h.disk.FailNextSync(0)
		h.crash()
		h.start()
		w.until(func() bool { return h.node.Ready() }, "ready node")
		h.crash()
		h.disk.PowerLoss(diskmodel.LoseAll)
		if h.journalFiles() == 0 {
			t.Errorf("sync %d failed, and the power loss took the journal: %v", n, h.disk.Files())
		}
	}
}

// removeJournal removes the directory of the journal. No process may be running.
func (h *host) removeJournal() {
	disk := h.env().Disk
	var tasks env.Tasks
	done := false
	h.do(func() {
		tasks.Go("remove", func(t *env.Task) {
			names, err := t.List(disk, "journal")
			for _, name := range names {
				err = errors.Join(err, t.Remove(disk, "journal/"+name))
			}
			if err = errors.Join(err, t.Remove(disk, "journal"), t.SyncDir(disk, ".")); err != nil {
				h.w.t.Error(err)
			}
			done = true
		})
	})
	h.w.until(func() bool { return done }, "removal")
	h.loop.End()
}
