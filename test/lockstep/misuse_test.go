package lockstep_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// sum is a state whose commands can do harm.
type sum struct{ total int }

type add struct {
	N      int
	Load   []byte
	Answer int // length of the result
	Panics bool
}

func newSum() *sum { return &sum{} }

func (s *sum) Apply(a add) (string, error) {
	if a.Panics {
		panic("planted")
	}
	s.total += a.N
	return strings.Repeat("r", a.Answer), nil
}

// TestMisuse calls a node in every wrong way. Each answer must be right, and must come soon.
func TestMisuse(t *testing.T) {
	goroutines := runtime.NumGoroutine()
	var log messages
	ctx, c := limited(t), newCluster(t, newSum, func(cfg *lockstep.Config) {
		cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
	})
	for i, n := range c.nodes[:3] {
		t.Run(fmt.Sprint("node ", i+1), func(t *testing.T) { misuse(ctx, t, n) })
	}
	client, err := adapter.Connect(ctx, []string{c.configs[0].Address}, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	records := record.NewBuilder(time.Now().UnixMilli())
	records.Add(0, nil, []byte("no command"))
	if r, err := client.Produce(ctx, "state", 0, records.Build(), time.Second); err == nil && r.Err == engine.None {
		t.Error("a state accepts records, as if it were a log")
	}
	client.Close()
	total := read(ctx, t, c.nodes[0])
	t.Run("contexts end at any moment", func(t *testing.T) { endContexts(ctx, t, c, total) })
	t.Run("start", func(t *testing.T) { startWrongly(ctx, t, c) })

	_, err = c.nodes[1].Propose(ctx, "", add{Panics: true})
	if !errors.Is(err, lockstep.ErrOutcomeUnknown) {
		t.Errorf("a command that panics is answered with %v", err)
	}
	line := regexp.MustCompile(`panic: planted, at \w+/misuse_test\.go:\d+`)
	if !livetest.Eventually(func() bool { return line.MatchString(log.String()) }) {
		t.Fatalf("the log does not name the line that panicked:\n%s", log.String())
	}
	n := c.nodes[1]
	if !livetest.Eventually(func() bool { // the last copy may panic a little later
		second, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, err = n.Propose(second, "", add{N: 1})
		return errors.Is(err, context.DeadlineExceeded) && err.Error() != context.DeadlineExceeded.Error()
	}) {
		t.Errorf("without any copy that serves: %v", err)
	}
	t.Log(err)
	for i := range c.nodes[:3] {
		c.stop(i + 1)
	}
	if err := n.Stop(ctx); err != nil {
		t.Errorf("the second Stop returns %v", err)
	}
	if _, err := n.Propose(ctx, "", add{N: 1}); err == nil || !errors.Is(err, lockstep.ErrStopped) || errors.Is(err, lockstep.ErrOutcomeUnknown) {
		t.Errorf("after Stop, Propose returns %v", err)
	}
	if err := n.Read(ctx, "", func(*sum) error { return nil }); !errors.Is(err, lockstep.ErrStopped) {
		t.Errorf("after Stop, Read returns %v", err)
	}
	const others = 5 // some of other packages remain, such as a watcher of signals
	if !livetest.Eventually(func() bool { return runtime.NumGoroutine() <= goroutines+others }) {
		b := make([]byte, 1<<20)
		t.Fatalf("%d goroutines before, and %d after:\n%s", goroutines, runtime.NumGoroutine(), b[:runtime.Stack(b, true)])
	}
}

func read(ctx context.Context, t *testing.T, n *lockstep.Node[*sum, add, string]) (total int) {
	t.Helper()
	if err := n.Read(ctx, "", func(s *sum) error { total = s.total; return nil }); err != nil {
		t.Fatal(err)
	}
	return total
}

func misuse(ctx context.Context, t *testing.T, n *lockstep.Node[*sum, add, string]) {
	before := read(ctx, t, n)
	if _, err := n.Propose(ctx, "", add{N: 1, Load: make([]byte, 2<<20)}); !errors.Is(err, lockstep.ErrTooLarge) {
		t.Errorf("a command that is too large: %v", err)
	}
	if _, err := n.ProposeOnce(ctx, "", "", add{N: 1}); err == nil {
		t.Error("an empty id is accepted")
	}
	ended, cancel := context.WithCancelCause(ctx)
	cancel(errors.New("enough"))
	if _, err := n.Propose(ended, "", add{N: 1}); err == nil || err.Error() != "enough" {
		t.Errorf("with a context that has ended: %v", err)
	}
	if got := read(ctx, t, n); got != before {
		t.Errorf("refused commands have changed the state from %d to %d", before, got)
	}
	for _, size := range []int{0, 1, 1 << 20, 5 << 20} {
		if got, err := n.ProposeOnce(ctx, "", fmt.Sprint(size), add{Answer: size}); err != nil || len(got) != size {
			t.Errorf("a result of %d bytes: %d bytes, %v", size, len(got), err)
		}
	}
	func() {
		defer func() {
			if got := recover(); got != "planted" {
				t.Errorf("a panic within Read: %v", got)
			}
		}()
		_ = n.Read(ctx, "", func(*sum) error { panic("planted") })
	}()
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = n.Read(ctx, "", func(*sum) error { runtime.Goexit(); return nil }) // as t.FailNow does
	}()
	<-exited
}

// endContexts sends thousands of commands whose contexts end at any moment. If an error does not say that the
// outcome is unknown, the command must not have had an effect.
func endContexts(ctx context.Context, t *testing.T, c *testCluster[*sum, add, string], before int) {
	var done, unknown, refused atomic.Int64
	var all sync.WaitGroup
	for i := range 5000 {
		all.Go(func() {
			limited, cancel := context.WithTimeout(ctx, time.Duration(i)*200*time.Microsecond)
			defer cancel()
			_, err := c.nodes[i%3].Propose(limited, "", add{N: 1})
			switch {
			case err == nil:
				done.Add(1)
			case errors.Is(err, lockstep.ErrOutcomeUnknown):
				unknown.Add(1)
			case errors.Is(err, context.DeadlineExceeded):
				refused.Add(1)
			default:
				t.Errorf("command %d: %v", i, err)
			}
		})
	}
	all.Wait()
	got := int64(read(ctx, t, c.nodes[0]) - before)
	t.Logf("%d done, %d unknown, %d refused", done.Load(), unknown.Load(), refused.Load())
	if got < done.Load() || got > done.Load()+unknown.Load() {
		t.Errorf("%d commands have had an effect; %d were done, and the outcome of %d is unknown", got, done.Load(), unknown.Load())
	}
}

// startWrongly starts nodes that cannot run. The errors must say why.
func startWrongly(ctx context.Context, t *testing.T, c *testCluster[*sum, add, string]) {
	for expected, change := range map[string]func(*lockstep.Config){
		"Config.Dir is empty":   func(cfg *lockstep.Config) { cfg.Dir = "" },
		"Config.Nodes is empty": func(cfg *lockstep.Config) { cfg.Nodes = nil },
		"is in use; stop the process that listens there, or choose another port": func(cfg *lockstep.Config) { cfg.Dir = t.TempDir() },
		"in use by another process": func(cfg *lockstep.Config) { cfg.Listen = c.configs[4].Address },
	} {
		cfg := c.configs[0]
		change(&cfg)
		if n, err := lockstep.Start(ctx, cfg, newSum); err == nil || !strings.Contains(err.Error(), expected) {
			t.Errorf("instead of %q, Start returns %v, %v", expected, n, err)
		}
	}
	waiting, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if n, err := lockstep.Start(waiting, c.configs[3], newSum); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "the node was waiting before it formats its data directory") {
		t.Errorf("a node that the cluster does not expect: %v, %v", n, err)
	}
	c.stop(3)
	right := c.configs[2]
	c.configs[2].Partitions = 4
	c.start(3)
	if _, err := c.nodes[2].Propose(ctx, "k", add{N: 1}); err == nil || !strings.Contains(err.Error(), "Config.Partitions is 4, and the cluster was created with 1") {
		t.Errorf("with another number of partitions, Propose returns %v", err)
	}
	c.stop(3)
	c.configs[2] = right
	c.start(3)
}
