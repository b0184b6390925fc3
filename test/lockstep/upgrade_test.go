package lockstep_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// scores is a state whose rules have changed: since version 1, a win counts three points instead of two.
type scores struct {
	points map[string]int
	rules  int
}

func newScores() *scores { return &scores{points: map[string]int{}} }

func (s *scores) Apply(winner string) (int, error) {
	s.points[winner] += 2
	if s.rules >= 1 {
		s.points[winner]++
	}
	return s.points[winner], nil
}

func (s *scores) Upgrade(version int) { s.rules = version }

// messages is a log that may be read while it is written.
type messages struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (m *messages) Write(p []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.b.Write(p)
}

func (m *messages) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.b.String()
}

// status returns what "adapter status" shows.
func status[S lockstep.State[C, R], C, R any](t testing.TB, c *testCluster[S, C, R]) string {
	t.Helper()
	admin, err := adapter.NewAdmin(t.Context(), []string{c.configs[0].Address})
	if err != nil {
		t.Fatal(err)
	}
	s := admin.Status(t.Context())
	return fmt.Sprintf("%+v", s.Sections())
}

// TestNewRulesDuringAnUpgrade updates one node after the other. The old rules must hold until the last one
// knows the new rules. After that, a program that does not know them must say so.
func TestNewRulesDuringAnUpgrade(t *testing.T) {
	var log messages
	ctx, c := limited(t), newCluster(t, newScores, func(cfg *lockstep.Config) {
		cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
	})
	defer func() {
		if t.Failed() {
			t.Log(log.String())
		}
	}()
	points, wins := 0, 0
	win := func(node, expected int) bool {
		t.Helper()
		wins++
		got, err := c.nodes[node-1].ProposeOnce(ctx, "", fmt.Sprint("win ", wins), "ada")
		if err != nil {
			t.Fatal(err)
		}
		gained := got - points
		points = got
		return gained == expected
	}
	restart := func(node, version int) {
		t.Helper()
		c.stop(node)
		c.configs[node-1].Version = version
		c.start(node)
	}
	for node := 1; node <= 2; node++ {
		restart(node, 1)
		for began := time.Now(); time.Since(began) < 2*time.Second; { // longer than the pause between two checks
			if !win(node, 2) {
				t.Fatalf("the new rules apply after only %d nodes were updated", node)
			}
		}
	}
	if what := "version 1 on node 1,2, version 0 on node 3; the old rules apply until all nodes run the new program"; !strings.Contains(status(t, c), what) {
		t.Errorf("the status does not say %q:\n%s", what, status(t, c))
	}
	if what := "the old rules of the state apply until all nodes know the new ones"; !strings.Contains(log.String(), what) {
		t.Errorf("the log does not say %q", what)
	}
	restart(3, 1)
	if !livetest.Eventually(func() bool { return win(1, 3) }) || !win(3, 3) {
		t.Error("the old rules still apply")
	}

	if err := c.nodes[2].Read(ctx, "", func(*scores) error { return nil }); err != nil { // node 3 has the new rules, too
		t.Fatal(err)
	}
	c.stop(3)
	c.configs[2].Version = 0
	_, err := lockstep.Start(ctx, c.configs[2], newScores)
	if what := "this program knows version 0 (Config.Version); update this node"; !errors.Is(err, lockstep.ErrCannotServe) || !strings.Contains(err.Error(), what) {
		t.Fatalf("the old program starts with %v", err)
	}
	c.configs[2].Version = 1
	if c.start(3); !win(3, 3) {
		t.Error("the old rules apply again")
	}
}
