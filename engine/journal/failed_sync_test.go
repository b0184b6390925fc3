package journal_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// labelled is a *testing.T that begins each failure message with a label. The label says which run
// of a test has failed.
type labelled struct {
	*testing.T
	label string
}

func (l *labelled) Fatalf(format string, args ...any) {
	l.Helper()
	l.T.Fatalf("%s: %s", l.label, fmt.Sprintf(format, args...))
}

func (l *labelled) Errorf(format string, args ...any) {
	l.Helper()
	l.T.Errorf("%s: %s", l.label, fmt.Sprintf(format, args...))
}

// failSync lets k-1 more syncs succeed. The sync after them fails, and the process ends. If
// directoriesOnly is true, only syncs of directories are counted. After the failure, *failed
// describes the failed sync.
func (w *world) failSync(k int, directoriesOnly bool) (failed *string) {
	failed = new(string)
	w.fault = func(op, name string) error {
		if op != "syncdir" && (op != "sync" || directoriesOnly) {
			return nil
		}
		k--
		if k != 0 {
			return nil
		}
		*failed, w.dying = op+" of "+name, true
		return env.ErrIO
	}
	return failed
}

// begin opens the journal and compares it with the model. It returns false if Open failed or the
// process ended early.
func (m *model) begin() bool {
	whole, err := m.tryOpen()
	if !whole || err != nil {
		return false
	}
	return m.checkAll()
}

// historyUntilFailedSync opens the journal and appends to it until the k-th sync fails. It returns
// false if all appends together need fewer than k syncs.
func (m *model) historyUntilFailedSync(tb *labelled, k int, directoriesOnly bool) bool {
	failed := m.failSync(k, directoriesOnly)
	if m.begin() {
		m.history(14)
	}
	tb.label += ", failed " + *failed
	m.kill()
	return *failed != ""
}

// TestFailedSyncAnywhere checks that nothing acknowledged is lost after a failed sync. In each run,
// a different sync fails and the process ends. The next process sees writes in the page cache that
// never became durable. It continues for a while, and then the power fails.
func TestFailedSyncAnywhere(t *testing.T) {
	ways := []loss{-1, loseAll, keepSubset}
	stride := envtest.Cases(5, 1)
	for _, l := range ways {
		for rounds := range 4 {
			for k := 1; ; k += stride {
				tb := &labelled{t, fmt.Sprintf("loss %d, sync %d, %d rounds", l, k, rounds)}
				m := newModel(newNode(tb, 3, smallConfig(), crashGroups), crashGroups)
				if !m.historyUntilFailedSync(tb, k, false) {
					break
				}
				m.recovered()
				m.history(rounds)
				for _, next := range []loss{l, loseAll} {
					m.crash(next)
					m.recovered()
					m.history(3)
				}
			}
		}
	}
}

// TestNothingIsRecycledBeforeTheNewNameIsDurable checks that a recovery recycles old files only
// after the name of the new file is durable. Otherwise a power loss could destroy the journal. In
// each run, a sync of a directory fails, and the power fails at a different operation of the next
// recovery.
func TestNothingIsRecycledBeforeTheNewNameIsDurable(t *testing.T) {
	for _, l := range []loss{loseAll, keepPrefix, keepSubset} {
		for k := 1; ; k++ {
			hit := false
			for at, whole := 0, false; !whole; at++ {
				tb := &labelled{t, fmt.Sprintf("%v, directory sync %d, recovery ends at operation %d", l, k, at)}
				m := newModel(newNode(tb, 3, smallConfig(), crashGroups), crashGroups)
				if hit = m.historyUntilFailedSync(tb, k, true); !hit {
					break
				}
				m.crashAt = m.steps + at
				whole = m.recovered()
				m.crash(l)
				m.recovered()
			}
			if !hit {
				break
			}
		}
	}
}

// TestReleasedFilesOutlastAFailedSync checks the same for the files that a new file has released, if the name of that
// file is not durable and the recovery finds no spare.
func TestReleasedFilesOutlastAFailedSync(t *testing.T) {
	whole := false
	for at := 0; !whole; at++ {
		n := newNode(t, 1, tightConfig(), 2)
		n.open()
		acked := n.fillFiles(4)
		n.settle()
		n.j.Checkpointed(1, acked, acked, 1)
		n.fault = func(op, _ string) error {
			if op == "syncdir" {
				return errors.New("input/output error")
			}
			return nil
		}
		for i := acked + 1; n.failed == nil; i++ {
			n.j.Append(1, journal.HardState{Term: 1, Commit: acked}, span(i, i, 1, strings.Repeat("w", large)), nil)
			n.settle()
		}
		n.kill()
		n.crashAt = n.steps + at
		whole = n.open()
		n.powerLoss(loseAll)
		n.crashAt = -1
		n.open()
		n.wantFenced()
	}
}

// TestSoak checks that no acknowledged data is lost in many short random runs with failed syncs and
// crashes of all kinds.
func TestSoak(t *testing.T) {
	for seed := range shorttest.Choose[uint64](50, 250) {
		soak(t, seed+1)
	}
}

func soak(t *testing.T, seed uint64) {
	tb := &labelled{t, fmt.Sprintf("seed %d", seed)}
	cfg := smallConfig()
	cfg.Spares += int(seed % 2)
	m := newModel(newNode(tb, seed, cfg, crashGroups), crashGroups)
	for range 8 {
		failed := new(string)
		switch m.rng.IntN(3) {
		case 0:
			failed = m.failSync(1+m.rng.IntN(24), false)
		case 1:
			m.crashAt = m.steps + m.rng.IntN(120)
		}
		whole, err := m.tryOpen()
		if whole && err != nil && *failed == "" {
			tb.Fatalf("open: %v", err)
		}
		if whole && err == nil && m.checkAll() {
			m.history(m.rng.IntN(8))
		}
		l := max(-1, loss(m.rng.IntN(int(losses)+2)-2))
		tb.label += fmt.Sprintf(" [%s, loss %d]", *failed, l)
		m.crash(l)
	}
	m.recovered()
	if n := len(m.disk.names); n > 40 {
		tb.Fatalf("%d files", n)
	}
}

// TestNoFileFollowsOneWhoseNameIsNotDurable checks that a process does not rely on a file whose
// name is possibly not durable. In this test, a recovery copies more than a batch into a new file,
// and the sync that would make the file's name durable fails. The next process sees the name, but a
// power loss may still remove it.
func TestNoFileFollowsOneWhoseNameIsNotDurable(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 1)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 1, 1, "a"))
	big := span(2, 2, 1, strings.Repeat("b", n.cfg.MaxBatchBytes+2000))
	n.j.Append(1, journal.HardState{}, big, nil)
	n.fault = func(op, name string) error {
		n.crashed = n.crashed || op == "sync" && strings.Contains(name, "/j-")
		return nil
	}
	n.settle()
	n.kill()

	// Open syncs the directory before it reads the files, and after it has renamed a spare. The third sync is for
	// the name of the new file.
	failed := n.failSync(3, true)
	if _, err := n.tryOpen(); !errors.Is(err, env.ErrIO) || *failed == "" {
		t.Fatalf("open after a failed directory sync (%q): %v", *failed, err)
	}
	n.kill()

	n.open()
	n.put(1, journal.HardState{}, span(3, 3, 1, "c"))
	n.powerLoss(loseAll)
	n.open()
	n.expect(1, slices.Concat(span(1, 1, 1, "a"), big, span(3, 3, 1, "c")))
}
