package judge

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/clocks"
)

// TestMajorityError compares the times that the oracles expect nodes to believe with those that nodes compute.
func TestMajorityError(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		n := 1 + r.IntN(6)
		behind := []int64{r.Int64N(100)}
		var others []clocks.Clock
		own := clocks.Clock{Wall: time.Duration(-behind[0])}
		for range r.IntN(n) {
			behind = append(behind, r.Int64N(100)-50)
			others = append(others, clocks.Clock{Wall: time.Duration(-behind[len(behind)-1])})
		}
		var c clocks.Clocks
		c.Set(others, n-len(behind))
		want := c.Read(own)
		if got, known := majorityError(behind, n); known != want.Known || known && got != int64(-want.Earliest) {
			t.Fatalf("%d clocks, behind by %v: %d, %v, want %+v", n, behind, got, known, want)
		}
		for i := range behind {
			behind[i] = -behind[i]
		}
		if got, known := majorityError(behind, n); known && got != int64(want.Latest) {
			t.Fatalf("%d clocks, ahead by %v: %d, want %+v", n, behind, got, want)
		}
	}
}

// TestOnlyTimeWithRequestsCounts checks that the time of a failover includes only the time in which a
// client waits for the answer to a produce request.
func TestOnlyTimeWithRequestsCounts(t *testing.T) {
	produce := func(call, end int64) checker.Op {
		return checker.Op{Kind: checker.Produce, Topic: "log", Partition: 1, CallNs: call, Return: uint64(end), ReturnNs: end}
	}
	elsewhere, read := produce(100, 900), produce(100, 900)
	elsewhere.Partition, read.Kind = 2, checker.Fetch
	for name, test := range map[string]struct {
		ops  []checker.Op
		want int64
	}{
		"nobody asked":                {[]checker.Op{elsewhere, read}, 0},
		"asked before, still waiting": {[]checker.Op{produce(50, 0)}, 900},
		"asked during the failover":   {[]checker.Op{produce(400, 0)}, 600},
		"gave up, and asked later":    {[]checker.Op{produce(50, 200), produce(950, 0)}, 150},
		"overlapping":                 {[]checker.Op{produce(50, 300), produce(200, 250), produce(250, 500)}, 400},
		"over before":                 {[]checker.Op{produce(10, 90), produce(950, 2000)}, 50},
	} {
		if got := waitedNs(test.ops, &engine.Partition{Topic: "log", Partition: 1}, 100, 1000); got != test.want {
			t.Errorf("%s: %d, want %d", name, got, test.want)
		}
	}
}
