package lockstep_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// diary keeps a time for each text. It makes the mistake of reading the clock if a command has no time.
type diary struct{ entries map[string]time.Time }

type diaryEntry struct {
	Text string
	At   time.Time
}

func newDiary() *diary { return &diary{entries: map[string]time.Time{}} }

func (d *diary) Apply(e diaryEntry) (int, error) {
	if e.At.IsZero() {
		e.At = time.Now()
	}
	d.entries[e.Text] = e.At
	return len(d.entries), nil
}

type diaries struct {
	*testCluster[*diary, diaryEntry, int]
	log *messages
}

func newDiaries(t *testing.T) diaries {
	log := new(messages)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(log.String())
		}
	})
	return diaries{newCluster(t, newDiary, func(cfg *lockstep.Config) {
		cfg.Log = slog.New(slog.NewTextHandler(log, nil))
		cfg.Admin = livetest.Address(t)
	}), log}
}

func (c diaries) write(node int, e diaryEntry) {
	c.t.Helper()
	if _, err := c.nodes[node-1].ProposeOnce(limited(c.t), "", e.Text, e); err != nil {
		c.t.Fatal(err)
	}
}

func (c diaries) awaitStatus(part string, has bool) {
	c.t.Helper()
	if !livetest.Eventually(func() bool { return strings.Contains(status(c.t, c.testCluster), part) == has }) {
		c.t.Fatalf("the status should have %q: %v\n%s", part, has, status(c.t, c.testCluster))
	}
}

func (c diaries) page(node int, path string) string {
	c.t.Helper()
	r, err := http.Get("http://" + c.configs[node-1].Admin + path)
	if err != nil {
		c.t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	b, _ := io.ReadAll(r.Body)
	return string(b)
}

func (c diaries) admin() *adapter.Admin {
	c.t.Helper()
	admin, err := adapter.NewAdmin(c.t.Context(), []string{c.configs[0].Address})
	if err != nil {
		c.t.Fatal(err)
	}
	return admin
}

func (c diaries) timeOn(node int, text string) (at time.Time) {
	c.t.Helper()
	if err := c.nodes[node-1].Read(limited(c.t), "", func(d *diary) error { at = d.entries[text]; return nil }); err != nil {
		c.t.Fatal(err)
	}
	return at
}

// refusesRequests checks that a node's requests end by themselves, and say how to go on.
func (c diaries) refusesRequests(node int) {
	c.t.Helper()
	n := c.nodes[node-1]
	ctx := limited(c.t)
	read := func(*diary) error { return nil }
	if !livetest.Eventually(func() bool { return errors.Is(n.ReadStale(ctx, "", read), lockstep.ErrCopiesDiffer) }) {
		c.t.Fatalf("node %d does not stop", node)
	}
	e := diaryEntry{"refused", time.Now()}
	for i, err := range []error{
		n.Read(ctx, "", read), n.WaitUntil(ctx, "", func(*diary) bool { return true }), n.Backup(ctx, io.Discard),
		errorOf(n.Propose(ctx, "", e)), errorOf(n.ProposeOnce(ctx, "", e.Text, e)),
	} {
		if !errors.Is(err, lockstep.ErrCopiesDiffer) || errors.Is(err, lockstep.ErrOutcomeUnknown) ||
			!strings.Contains(err.Error(), "adapter partition choose state 0 NODE") {
			c.t.Errorf("request %d on node %d: %v", i, node, err)
		}
	}
}

func (c diaries) stoppedTimeOn(node int, text string) (at time.Time) {
	c.t.Helper()
	read := func(d *diary) error { at = d.entries[text]; return nil }
	if !livetest.Eventually(func() bool { return c.nodes[node-1].ReadStopped(limited(c.t), "", read) == nil }) {
		c.t.Fatalf("node %d has no stopped copy", node)
	}
	return at
}

// TestAClockInApplyStopsTheState applies a single wrong command. The state is idle afterwards. Then it follows the
// steps of docs/replicate/embedding.md to make the copies equal again.
func TestAClockInApplyStopsTheState(t *testing.T) {
	shorttest.Skip(t)
	const differ = "adapter partition choose state 0 NODE"
	c := newDiaries(t)
	if c.nodes[0].ReadStopped(limited(t), "", func(*diary) error { return nil }) == nil {
		t.Error("a copy that has not stopped is read")
	}
	c.write(1, diaryEntry{Text: "wrong"})
	c.awaitStatus(differ, true)
	for node := 1; node <= 3; node++ {
		if !livetest.Eventually(func() bool {
			return strings.Contains(c.page(node, "/metrics"), `lockstep_partition_replicas_differ{partition="0",topic="state"} 1`)
		}) {
			t.Errorf("node %d has no metric for the difference", node)
		}
	}
	if !livetest.Eventually(func() bool { return strings.Contains(c.page(1, "/overview"), "of state/0 differ") }) {
		t.Error("the console does not show the difference")
	}
	if !strings.Contains(c.log.String(), `level=ERROR msg="the replicas differ`) {
		t.Error("the log does not report the difference")
	}
	for node := 1; node <= 3; node++ {
		c.refusesRequests(node)
	}
	chosen := c.stoppedTimeOn(2, "wrong")
	if chosen.Equal(c.stoppedTimeOn(1, "wrong")) || chosen.Equal(c.stoppedTimeOn(3, "wrong")) {
		t.Error("a copy was outvoted")
	}

	for node := 1; node <= 3; node++ {
		c.stop(node)
		c.start(node)
		c.refusesRequests(node)
	}
	if got := c.stoppedTimeOn(2, "wrong"); !got.Equal(chosen) {
		t.Errorf("after a restart, the stopped copy has %v instead of %v", got, chosen)
	}
	if !livetest.Eventually(func() bool { return c.admin().ChooseReplica(t.Context(), "state", 0, 2, false) == nil }) {
		t.Fatalf("no copy can be chosen:\n%s", status(t, c.testCluster))
	}
	c.awaitStatus(differ, false)
	c.write(3, diaryEntry{"after the choice", time.Now()})
	for node := 1; node <= 3; node++ {
		if got := c.timeOn(node, "wrong"); !got.Equal(chosen) {
			t.Errorf("node %d has %v instead of %v", node, got, chosen)
		}
	}
}

// TestEqualCopiesAreNotReported compares a copy that was loaded from its disk with two that never were. A
// difference at the end shows that comparisons do take place.
func TestEqualCopiesAreNotReported(t *testing.T) {
	shorttest.Skip(t)
	c := newDiaries(t)
	began := time.Now()
	for i := 0; i < 20 || time.Since(began) < 3*time.Second; i++ {
		if c.write(1, diaryEntry{fmt.Sprint(i), time.Now()}); i == 10 {
			c.stop(3)
			c.start(3)
			began = time.Now()
		}
	}
	if strings.Contains(c.log.String(), "replicas differ") {
		t.Fatal("equal copies are reported")
	}
	c.write(1, diaryEntry{Text: "wrong"})
	c.awaitStatus("differ", true)
}

// archive is a large state. It measures how long its checksums take.
type archive struct{ pages [][]byte }

var summingNs atomic.Int64

func (a *archive) Apply(page int) (int, error) {
	a.pages[page%len(a.pages)][0]++
	return 0, nil
}

func (a *archive) Fingerprint() (sum uint64) {
	began := time.Now()
	for _, p := range a.pages {
		sum += uint64(crc32.ChecksumIEEE(p))
	}
	summingNs.Add(int64(time.Since(began)))
	return sum
}

// BenchmarkProposeWhileComparing reports which share of its time a node spends on the comparison of a state. Use a
// long -benchtime, such as 20s, because a large state is compared only every few seconds.
func BenchmarkProposeWhileComparing(b *testing.B) {
	for _, pages := range []int{10, 500_000} {
		b.Run(fmt.Sprint(pages*100, " bytes"), func(b *testing.B) {
			c := newCluster(b, func() *archive {
				a := &archive{make([][]byte, pages)}
				for i := range a.pages {
					a.pages[i] = make([]byte, 100)
				}
				return a
			}, func(cfg *lockstep.Config) { cfg.Tuning.JournalFileBytes = 0 })
			const writers = 64
			summingNs.Store(0)
			for b.Loop() {
				var all sync.WaitGroup
				for i := range writers {
					all.Go(func() {
						if _, err := c.nodes[i%3].ProposeOnce(b.Context(), "", fmt.Sprint(i, time.Now()), i); err != nil {
							b.Error(err)
						}
					})
				}
				all.Wait()
			}
			b.ReportMetric(float64(b.N*writers)/b.Elapsed().Seconds(), "commands/s")
			b.ReportMetric(100*float64(summingNs.Load())/3/float64(b.Elapsed()), "%comparing")
		})
	}
}
