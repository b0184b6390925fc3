package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// reporting is a log that calls a function when it begins to open.
type reporting struct {
	*wal.Log
	opens func()
}

func (r *reporting) Open(done func(machine.Checkpoint, error)) {
	r.opens()
	r.Log.Open(done)
}

// TestAReplicaThatIsFencedDuringItsRecoveryIsReplaced checks a replica that is fenced while it
// recovers, because the journal finds damage. The node must replace it. If the node treated it as
// serving, the group would lack a member until the next start.
func TestAReplicaThatIsFencedDuringItsRecoveryIsReplaced(t *testing.T) {
	for name, c := range map[string]struct {
		lostSegment bool // a segment is lost, so the log is opened again after the segment was fetched
		damagedAt   int  // the journal finds damage while the log is opened for the damagedAt-th time
	}{
		"at the start of the node": {false, 1},
		"after a repair":           {true, 2},
	} {
		t.Run(name, func(t *testing.T) {
			var h *host
			opens := 0
			w := newWorld(t, 3, func(cfg *engine.Config) {
				smallFiles(cfg)
				made := *cfg
				cfg.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
					return &reporting{newLog(&made, s), func() {
						if h == nil || made.Node != h.id {
							return
						}
						if opens++; opens == c.damagedAt {
							engine.ReportDamage(h.node, s.Partition.Group, journal.ErrDamaged)
						}
					}}
				}
			})
			w.formatAndStart()
			n := w.fill(t, 0, 20)
			damaged := follower(w)
			damaged.crash()
			if c.lostSegment {
				damaged.disk.LoseEntry(damaged.file(t, "groups/1/0", ".log"))
			}
			h = damaged
			h.start()
			w.whole(t)
			w.needs(t, h, n)
			if opens <= c.damagedAt {
				t.Errorf("the log was opened %d times", opens)
			}
			if err := h.node.Check(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestAReplicaThatIsFencedWhileItWaitsForRoomIsReplaced checks a log that cannot be opened because
// the disk is full. A task waits to open it again. During the wait the replica is fenced, and a
// second task replaces it and opens the log. The first task must then do nothing.
func TestAReplicaThatIsFencedWhileItWaitsForRoomIsReplaced(t *testing.T) {
	var h *host
	refused := false
	w := newWorld(t, 3, func(cfg *engine.Config) {
		smallFiles(cfg)
		made := *cfg
		cfg.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
			l := newLog(&made, s)
			if h == nil || made.Node != h.id || refused {
				return l
			}
			refused = true
			return full{l}
		}
	})
	w.formatAndStart()
	n := w.fill(t, 0, 20)
	follower := follower(w)
	follower.crash()
	h = follower
	h.start()
	w.until(func() bool { return h.node.Ready() }, "start")
	h.do(func() { engine.ReportDamage(h.node, 1, journal.ErrDamaged) })
	w.until(func() bool {
		if err := h.node.Check(); err != nil {
			t.Fatal(err)
		}
		return w.isWhole()
	}, "whole cluster")
	w.needs(t, h, n)
	if got := h.traced(env.EventReplica); got != 1 {
		t.Errorf("the replica was replaced %d times", got)
	}
}

// This log finds no room on the disk when it opens.
type full struct{ *wal.Log }

func (full) Open(done func(machine.Checkpoint, error)) { done(machine.Checkpoint{}, env.ErrNoSpace) }

// A log that has lost its checkpoint keeps its segments for a snapshot. But the leader sends entries, and then nothing
// more is written.
func TestOldSegmentsGoIfAReplicaCatchesUpWithoutASnapshot(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.CheckpointBytes = 1 << 20
	})
	w.formatAndStart()
	w.fill(t, 0, 40)
	h := follower(w)
	h.stopsWithin(t, 5*time.Second)
	want := h.filesOf(1, ".log")
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "groups/1/checkpoint-") {
			h.disk.Rot(name, 70, 1)
		}
	}
	h.start()
	w.until(func() bool { return h.traced(env.EventReplica) > 0 }, "new replica")
	w.whole(t)
	w.sleep(5 * time.Second)
	if h.traced(env.EventSnapshot) > 0 {
		t.Fatal("the replica has got a snapshot")
	}
	if got := h.filesOf(1, ".log"); got != want {
		t.Errorf("the node has %d segments, want %d", got, want)
	}
}

func TestAReplicaOpensSoonAfterItsDiskHasRoomAgain(t *testing.T) {
	noRoom := false
	w := newWorld(t, 1, func(cfg *engine.Config) {
		cfg.LostEvery = 10 * time.Second
		made := *cfg
		cfg.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
			if noRoom {
				return full{newLog(&made, s)}
			}
			return newLog(&made, s)
		}
	})
	w.formatAndStart()
	h := w.leader()
	noRoom = true
	w.restartAll()
	w.until(func() bool { return h.node.Ready() }, "start")
	noRoom = false
	if took := w.took(w.isWhole, "replica"); took == 0 || took > 3*time.Second {
		t.Errorf("the replica has served after %v", took)
	}
}

// The journal must fence all groups of the node. It can do so only if it knows them, even if there are none.
func TestANodeWithoutReplicasStartsAfterItHasLostItsJournalFile(t *testing.T) {
	w := newWorld(t, 4, func(c *engine.Config) {
		p := &c.Topology.Partitions[0]
		p.Replicas = p.Replicas[:3]
	})
	w.formatAndStart()
	h := w.nodes[3]
	w.until(func() bool { return h.node.Ready() }, "start")
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			h.disk.LoseEntry(name)
		}
	}
	h.start()
	if w.sleep(5 * time.Second); !h.node.Ready() || h.failed != nil {
		t.Errorf("the node does not start: %v", h.failed)
	}
}
