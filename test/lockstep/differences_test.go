package lockstep_test

import (
	"context"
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

func newDiaries(t *testing.T, stop bool) diaries {
	log := new(messages)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(log.String())
		}
	})
	return diaries{newCluster(t, newDiary, func(cfg *lockstep.Config) {
		cfg.Log, cfg.Admin, cfg.StopOnDifference = slog.New(slog.NewTextHandler(log, nil)), livetest.Address(t), stop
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

// TestAClockInApplyIsReported applies a single wrong command. The state is idle afterwards. Then it follows the
// steps of docs/replicate/embedding.md to make the copies equal again.
func TestAClockInApplyIsReported(t *testing.T) {
	shorttest.Skip(t)
	const differ = "the replicas of state/0 differ"
	c := newDiaries(t, false)
	c.write(1, diaryEntry{Text: "wrong"})
	c.awaitStatus(differ, true)
	for node := 1; node <= 3; node++ {
		if !livetest.Eventually(func() bool {
			return strings.Contains(c.page(node, "/metrics"), `lockstep_partition_replicas_differ{partition="0",topic="state"} 1`)
		}) {
			t.Errorf("node %d has no metric for the difference", node)
		}
	}
	if !livetest.Eventually(func() bool { return strings.Contains(c.page(1, "/overview"), differ) }) {
		t.Error("the console does not show the difference")
	}
	if log := c.log.String(); !strings.Contains(log, `level=ERROR msg="the replicas differ`) || !strings.Contains(log, "is not that of the leader") {
		t.Error("the log does not report the difference")
	}
	if !livetest.Eventually(func() bool { return len(c.admin().Status(t.Context()).Partitions[0].ISR) == 1 }) {
		t.Errorf("copies that differ count as in sync:\n%s", status(t, c.testCluster))
	}
	c.write(2, diaryEntry{"the state goes on", time.Now()})
	chosen := c.timeOn(2, "wrong")
	if chosen.Equal(c.timeOn(1, "wrong")) || chosen.Equal(c.timeOn(3, "wrong")) {
		t.Error("a copy was outvoted")
	}

	for node := 1; node <= 3; node++ {
		c.stop(node)
		c.configs[node-1].StopOnDifference = true
		c.start(node)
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

func TestStopOnDifference(t *testing.T) {
	shorttest.Skip(t)
	c := newDiaries(t, true)
	c.write(1, diaryEntry{Text: "wrong"})
	c.awaitStatus("adapter partition choose state 0 NODE", true)
	for node := 1; node <= 3; node++ {
		var err error
		if !livetest.Eventually(func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			err = c.nodes[node-1].Read(ctx, "", func(*diary) error { return nil })
			return err != nil && strings.Contains(err.Error(), "the copies of the state differ")
		}) {
			t.Errorf("a read on node %d: %v", node, err)
		}
	}
}

// TestEqualCopiesAreNotReported compares a copy that was loaded from its disk with two that never were. A
// difference at the end shows that comparisons do take place.
func TestEqualCopiesAreNotReported(t *testing.T) {
	shorttest.Skip(t)
	c := newDiaries(t, false)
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
