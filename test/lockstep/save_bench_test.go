//go:build unix

package lockstep_test

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// catalog is a large state. Each of its keys takes about 200 bytes when it is saved.
type catalog struct{ texts map[string]string }

type addition struct {
	Keys    int
	Padding []byte // a large command makes a checkpoint due
}

func (c *catalog) Apply(a addition) (int, error) {
	for i := range a.Keys {
		c.texts[fmt.Sprintf("key-%012d", i)] = strings.Repeat("x", 180)
	}
	return 0, nil
}

// BenchmarkSave lets one node save a million keys, as one state and as ten at the same time. Meanwhile, a caller sends
// commands to all states. The memory is that of the whole process.
func BenchmarkSave(b *testing.B) {
	for _, states := range []int{1, 10} {
		b.Run(fmt.Sprint(states, " states"), func(b *testing.B) { benchmarkSave(b, states) })
	}
}

func benchmarkSave(b *testing.B, states int) {
	cfg := lockstep.Local(b.TempDir(), 1)[0]
	cfg.Admin, cfg.Nodes, cfg.Partitions, cfg.Tuning.CheckpointBytes = "", []string{livetest.Address(b)}, states, 256<<10
	n, err := lockstep.Start(b.Context(), cfg, func() *catalog { return &catalog{map[string]string{}} })
	if err != nil {
		b.Fatal(err)
	}
	defer func() { _ = n.Stop(b.Context()) }()
	keys, err := n.PartitionKeys(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	var longest time.Duration
	proposeToAll := func(a addition) {
		took := make(chan time.Duration)
		for _, key := range keys {
			go func() {
				began := time.Now()
				if _, err := n.ProposeOnce(b.Context(), key, began.String(), a); err != nil {
					b.Error(err)
				}
				took <- time.Since(began)
			}()
		}
		for range keys {
			longest = max(longest, <-took)
		}
	}
	proposeToAll(addition{Keys: 1_000_000 / states})
	debug.FreeOSMemory()
	before, processor := memoryInUse(), processorTime()
	peak := before
	longest = 0
	for b.Loop() {
		old := newestCheckpoints(cfg.Dir)
		proposeToAll(addition{Padding: make([]byte, 256<<10)})
		for newestCheckpoints(cfg.Dir) < old+int64(states) {
			proposeToAll(addition{})
			peak = max(peak, memoryInUse())
			time.Sleep(20 * time.Millisecond) //nolint:forbidigo // this is the pace of the caller
		}
	}
	b.ReportMetric(before, "MB-before")
	b.ReportMetric(peak, "MB-peak")
	b.ReportMetric((processorTime()-processor).Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(longest.Seconds(), "longest-pause-s")
}

// newestCheckpoints returns the sum of the ids of the newest checkpoint in each directory.
func newestCheckpoints(dir string) (sum int64) {
	newest := map[string]int64{}
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		digits, _ := strings.CutSuffix(strings.TrimPrefix(filepath.Base(path), "checkpoint-"), ".state")
		if id, err := strconv.ParseInt(digits, 16, 64); err == nil && strings.HasSuffix(path, ".state") {
			newest[filepath.Dir(path)] = id
		}
		return nil
	})
	for _, id := range newest {
		sum += id
	}
	return sum
}

// memoryInUse returns the MB that Go has taken from the system. It gives them back slowly, so a short peak shows later.
func memoryInUse() float64 {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return float64(s[0].Value.Uint64()-s[1].Value.Uint64()) / 1e6
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for wrong arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
