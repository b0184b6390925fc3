package engine_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// TestFormatAfterAFailedFormat lets each sync of a Format fail in turn (see formatsAgain).
func TestFormatAfterAFailedFormat(t *testing.T) {
	formatsAgain(t, func(h *host, n int) (failed bool) {
		h.failSync(n)
		failed = h.format() != nil
		h.disk.Observe(nil)
		h.disk.FailNextSync(0)
		return failed
	})
}

// TestFormatAfterAKilledFormat is like TestFormatAfterAFailedFormat, but the process is killed when the sync
// fails, before it can remove what it has created.
func TestFormatAfterAKilledFormat(t *testing.T) { formatsAgain(t, (*host).killedFormat) }

// formatsAgain interrupts a Format at each of its syncs in turn. The function `interrupted` returns false
// if Format has ended before its n-th sync. The topology then gets another group, so the files of the first
// Format do not matter. Unless it has made a journal file, a second Format must succeed, and its files must
// survive a power loss.
func formatsAgain(t *testing.T, interrupted func(h *host, n int) bool) {
	t.Helper()
	repeated := 0
	for n, again := 1, true; again; n++ {
		w := newWorld(t, 1, nil)
		h := w.nodes[0]
		again = interrupted(h, n)
		w.tune = func(c *engine.Config) { c.Topology.Partitions[0].Group = 2 }
		err := h.format()
		if h.journalFiles() > 0 && errors.Is(err, engine.ErrFormatted) {
			continue
		}
		if err != nil {
			t.Errorf("interrupted at sync %d, and the next format returns: %v; the disk has %v", n, err, h.disk.Files())
			continue
		}
		repeated++
		h.disk.PowerLoss(diskmodel.LoseAll)
		h.start()
		w.until(func() bool { return h.failed != nil || h.node.Ready() }, "start or failure")
		if s := h.node.Status(2); s.State != engine.StateServing {
			t.Errorf("interrupted at sync %d. After another format and a power loss: %v, %+v", n, h.failed, s)
		}
	}
	if repeated == 0 {
		t.Error("no format was repeated")
	}
}

// killedFormat lets the n-th sync of a Format fail and ends the process at once. It returns false if Format
// has ended earlier.
func (h *host) killedFormat(n int) (killed bool) {
	if n == 1 {
		h.disk.FailNextSync(1)
	}
	h.disk.Observe(func(s diskmodel.Step) {
		if s.Kind != diskmodel.StepSync && s.Kind != diskmodel.StepSyncDir {
			return
		}
		if killed = killed || s.Err != nil; killed {
			h.disk.Crash()
		} else if n--; n == 1 {
			h.disk.FailNextSync(1)
		}
	})
	e, done := h.env(), false
	var tasks env.Tasks
	h.do(func() {
		tasks.Go("format", func(t *env.Task) {
			_ = engine.Format(t, e, h.w.config(h.id), engine.FormatFirst)
			done = true
		})
	})
	h.w.until(func() bool { return done || killed }, "format or its end")
	h.disk.Observe(nil)
	h.disk.FailNextSync(0)
	h.loop.End()
	return killed
}

// TestAStoppedFormatLeavesNoTask stops the task of Format while a state machine is being formatted. A task of the
// state machine that stayed would keep the memory of a whole simulation.
func TestAStoppedFormatLeavesNoTask(t *testing.T) {
	h := newWorld(t, 1, nil).nodes[0]
	var own env.Tasks
	var ofMachine *env.Tasks
	e, cfg := h.env(), h.w.config(h.id)
	cfg.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
		ofMachine = s.Tasks
		return wal.New(s.Env, s.Tasks, wal.Config{Dir: s.Dir, Genesis: cfg.Log}, s.Fail)
	}
	h.do(func() {
		own.Go("format", func(task *env.Task) { t.Error("Format has ended:", engine.Format(task, e, cfg, engine.FormatFirst)) })
	})
	h.w.until(func() bool { return ofMachine != nil && ofMachine.Live() > 0 }, "task of the state machine")
	h.do(own.Stop)
	if n := ofMachine.Live(); n > 0 {
		t.Errorf("%d tasks are left", n)
	}
}

// TestFormatChangesNothingBesideAWitness formats the disk of a node that has lost all files except for
// spares and the witness. The witness shows that the journal had files, so Format must change nothing.
// If it made empty logs, the next start could serve them, and would not report the loss.
func TestFormatChangesNothingBesideAWitness(t *testing.T) {
	_, h := alone(t)
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") || strings.HasPrefix(name, "groups/") {
			h.disk.LoseEntry(name)
		}
	}
	before := h.disk.Files()
	if len(before) < 2 || !slices.Contains(before, "journal.witness") {
		t.Fatalf("the disk has %v, want spares and a witness", before)
	}
	if err := h.format(); !errors.Is(err, engine.ErrFormatted) {
		t.Errorf("format: %v, want ErrFormatted", err)
	}
	if after := h.disk.Files(); !slices.Equal(after, before) {
		t.Errorf("the disk had %v, and has %v after the refused format", before, after)
	}
}
