package lockstep_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// misnamed is sum after its field was renamed without a tag.
type misnamed struct{ amount int }

func (m *misnamed) Apply(a add) (string, error) { m.amount += a.N; return "", nil }
func newMisnamed() *misnamed                    { return new(misnamed) }

// watched gives nodes a port for HTTP, and no log.
func watched(t *testing.T) func(*lockstep.Config) {
	return func(cfg *lockstep.Config) { cfg.Admin, cfg.Log = livetest.Address(t), slog.New(slog.DiscardHandler) }
}

// page returns the status and the text of a page of a node.
func page(t *testing.T, cfg lockstep.Config, path string) string {
	t.Helper()
	r, err := http.Get("http://" + cfg.Admin + path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(r.StatusCode, " ", string(body))
}

// startAs starts a node with another program than that of its cluster.
func startAs[S lockstep.State[C, R], C, R any](t *testing.T, cfg lockstep.Config, newState func() S) *lockstep.Node[S, C, R] {
	t.Helper()
	n, err := lockstep.Start(limited(t), cfg, newState)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Stop(context.Background()) })
	return n
}

// saysSo checks that Wait, /readyz and the status all give the reason why a node cannot serve.
func saysSo(t *testing.T, cfg lockstep.Config, wait func() error, reason string) {
	t.Helper()
	waited := make(chan error, 1)
	go func() { waited <- wait() }()
	select {
	case err := <-waited:
		if !errors.Is(err, lockstep.ErrCannotServe) || !strings.Contains(err.Error(), reason) {
			t.Errorf("Wait returns %v", err)
		}
	case <-time.After(40 * time.Second):
		t.Fatal("Wait does not return")
	}
	if got := page(t, cfg, "/readyz"); !strings.HasPrefix(got, "503") || !strings.Contains(got, reason) {
		t.Errorf("/readyz answers %s", got)
	}
	var s adapter.Status
	if !livetest.Eventually(func() bool {
		s, _ = adapter.AskStatus(t.Context(), []string{cfg.Address})
		return len(s.Nodes) >= cfg.Node && strings.Contains(s.Nodes[cfg.Node-1].CannotServe, reason)
	}) {
		t.Errorf("the status is %+v", s.Sections())
	}
}

// sumOf42 returns a cluster in which each node has a copy with this sum.
func sumOf42(t *testing.T, change func(*lockstep.Config)) *testCluster[*sum, add, string] {
	t.Helper()
	c := newCluster(t, newSum, func(cfg *lockstep.Config) {
		if watched(t)(cfg); change != nil {
			change(cfg)
		}
	})
	if _, err := c.nodes[0].ProposeOnce(limited(t), "", "first", add{N: 42}); err != nil {
		t.Fatal(err)
	}
	for i, n := range c.nodes[:3] {
		if !livetest.Eventually(func() bool {
			s, _ := adapter.AskStatus(t.Context(), []string{c.configs[i].Address})
			return len(s.Partitions) > 0 && len(s.Partitions[0].ISR) == 3 && page(t, c.configs[i], "/readyz") == "200 ok\n"
		}) {
			t.Fatalf("node %d is not ready", i+1)
		}
		read(limited(t), t, n)
	}
	return c
}

func TestStartRefusesAStateThatItCannotRead(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	c := sumOf42(t, nil)
	c.stop(3)
	_, err := lockstep.Start(limited(t), c.configs[2], newMisnamed)
	if !errors.Is(err, lockstep.ErrCannotServe) || !strings.Contains(err.Error(), `"total"`) {
		t.Fatalf("Start returns %v", err)
	}
	if got := read(limited(t), t, c.start(3)); got != 42 {
		t.Errorf("after the rollback, the sum is %d", got)
	}
}

// TestARefusedStartSavesNothing has a state that the wrong program cannot read, and one that it can, because all commands
// of that state are still in the log. If the program saved it, no program could read both.
func TestARefusedStartSavesNothing(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	ctx, cfg := limited(t), lockstep.Config{Dir: t.TempDir(), Node: 1, Nodes: []string{livetest.Address(t)}, Partitions: 2}
	watched(t)(&cfg)
	n := startAs(t, cfg, newSum)
	keys, err := n.PartitionKeys(ctx)
	noErrors(t, err, errorOf(n.ProposeOnce(ctx, keys[0], "saved", add{N: 1})), n.Stop(ctx))
	n = startAs(t, cfg, newSum)
	for _, id := range []string{"logged", "makes the commit of the first one durable"} {
		noErrors(t, errorOf(n.ProposeOnce(ctx, keys[1], id, add{N: 1})))
	}
	var crashed string
	livetest.Eventually(func() bool { // the node may rename a file meanwhile
		crashed = t.TempDir()
		err = os.CopyFS(filepath.Join(crashed, "data"), os.DirFS(filepath.Join(cfg.Dir, "data")))
		return err == nil
	})
	noErrors(t, err, n.Stop(ctx))
	cfg.Dir = crashed
	if _, err := lockstep.Start(ctx, cfg, newMisnamed); !errors.Is(err, lockstep.ErrCannotServe) {
		t.Fatalf("Start returns %v", err)
	}
	// The file would say that nodes of release 741a8ce1 have the commands of the wrong program.
	if _, err := os.Stat(filepath.Join(crashed, "lockstep-commands.json")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the refused program has left its commands behind (%v)", err)
	}
	noErrors(t, startAs(t, cfg, newSum).Read(ctx, keys[1], func(s *sum) error {
		if s.total != 2 {
			return fmt.Errorf("after the rollback, the sum is %d", s.total)
		}
		return nil
	}))
}

func TestAPanicInApplyIsReported(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	c := sumOf42(t, func(cfg *lockstep.Config) { cfg.Partitions = 2 })
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	_, _ = c.nodes[0].Propose(ctx, "a", add{Panics: true})
	failed := 0
	for i, cfg := range c.configs[:3] { // the last copy may never learn that the command is committed, and has no leader then
		if !livetest.Eventually(func() bool {
			answer := page(t, cfg, "/readyz")
			if strings.Contains(answer, "planted") {
				failed = i
			}
			return strings.Contains(answer, "planted") || strings.Contains(answer, "has no leader")
		}) {
			t.Fatalf("node %d is ready", i+1)
		}
	}
	saysSo(t, c.configs[failed], c.nodes[failed].Wait, "panic: planted")
	if _, err := c.nodes[failed].ProposeOnce(limited(t), "b", "other", add{N: 1}); err != nil {
		t.Errorf("the other state does not go on: %v", err)
	}
	stopped := c.nodes[failed]
	c.stop(failed + 1)
	for range 30 {
		if err := stopped.Wait(); err != nil {
			t.Fatalf("Wait after Stop: %v", err)
		}
	}
}

// deaf is a program whose commands have nothing in common with those of sum.
type deaf struct{ total int }

func (d *deaf) Apply(c struct{ Other int }) (string, error) { d.total += c.Other; return "", nil }

// TestWhatANodeLearnsAfterItsStart starts programs that can read their own directory, but not what has happened since.
func TestWhatANodeLearnsAfterItsStart(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	t.Run("a command", func(t *testing.T) {
		t.Parallel()
		c := sumOf42(t, nil)
		c.stop(3)
		if _, err := c.nodes[0].ProposeOnce(limited(t), "", "second", add{N: 1}); err != nil {
			t.Fatal(err)
		}
		saysSo(t, c.configs[2], startAs(t, c.configs[2], func() *deaf { return new(deaf) }).Wait, "cannot read a command")
	})
	t.Run("new rules", func(t *testing.T) {
		t.Parallel()
		c := newCluster(t, newScores, func(cfg *lockstep.Config) { watched(t)(cfg); cfg.Version = 1 })
		rules := 0
		if !livetest.Eventually(func() bool {
			return c.nodes[2].Read(t.Context(), "", func(s *scores) error { rules = s.rules; return nil }) == nil && rules == 1
		}) {
			t.Fatal("the old rules still apply")
		}
		c.stop(3)
		c.configs[2].Dir, c.configs[2].Version = t.TempDir(), 0
		saysSo(t, c.configs[2], c.start(3).Wait, "update this node")
	})
	t.Run("a snapshot", func(t *testing.T) {
		t.Parallel()
		c := sumOf42(t, func(cfg *lockstep.Config) {
			cfg.Tuning = adapter.TuningConfig{JournalFileBytes: 4 << 20, MaxBatchBytes: 32 << 10, CheckpointBytes: 64 << 10}
			cfg.Tuning.JournalRetainBytes = 1
		})
		c.stop(3)
		for i := range 500 { // until the journals have dropped their first files
			if _, err := c.nodes[0].ProposeOnce(limited(t), "", fmt.Sprint(i), add{Load: make([]byte, 30<<10)}); err != nil {
				t.Fatal(err)
			}
		}
		c.configs[2].Dir = t.TempDir()
		saysSo(t, c.configs[2], startAs(t, c.configs[2], newMisnamed).Wait, `"total"`)
	})
	t.Run("the number of partitions", func(t *testing.T) {
		t.Parallel()
		c := sumOf42(t, nil)
		c.stop(3)
		c.configs[2].Partitions = 4
		saysSo(t, c.configs[2], c.start(3).Wait, "the cluster was created with 1")
	})
}

// picky refuses negative numbers.
type picky struct{ total int }

func (p *picky) Apply(n int) (int, error) {
	if n < 0 {
		return 0, context.Canceled // an error of Apply is a rejection, whatever its text
	}
	p.total += n
	return p.total, nil
}

func TestMetricsOfRequests(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	ctx := limited(t)
	cfg := local(t, 1)[0]
	cfg.Nodes = []string{livetest.Address(t)}
	watched(t)(&cfg)
	n := startAs(t, cfg, func() *picky { return new(picky) })
	ended, cancel := context.WithCancel(ctx)
	cancel()
	for i, command := range []int{1, 2, -1} {
		_, _ = n.ProposeOnce(ctx, "", fmt.Sprint(i), command)
	}
	_, _ = n.Propose(ended, "", 1)
	_, _ = n.ProposeOnce(ctx, "", strings.Repeat("x", 2<<20), 1)
	_ = n.Read(ctx, "", func(*picky) error { return io.EOF })
	_ = n.Read(ended, "", func(*picky) error { return nil })
	got := page(t, cfg, "/metrics")
	for _, line := range []string{
		`proposals_total{outcome="ok"} 2`, `proposals_total{outcome="rejected"} 1`, `proposals_total{outcome="timeout"} 1`,
		`proposals_total{outcome="failed"} 1`, `proposals_total{outcome="unknown"} 0`, `proposal_seconds_count 5`,
		`reads_total{outcome="ok"} 1`, `reads_total{outcome="timeout"} 1`, `read_seconds_count 2`,
	} {
		if !strings.Contains(got, "\nlockstep_"+line+"\n") {
			t.Errorf("the metrics lack %s", line)
		}
	}
}
