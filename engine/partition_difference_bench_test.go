//go:build unix

package engine_test

import (
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// uncompared is a log that is no machine.Comparer, because its field hides the method Digest.
type uncompared struct {
	*wal.Log
	Digest struct{}
}

// BenchmarkComparison measures what the comparison of replicas adds to the processor time that three nodes need for
// produce requests, on simulated disks and networks. Two clusters take turns, one of them without comparisons, and
// the result is the median of their ratios. A comparison costs the same for any number of records, so it weighs most
// in a partition that gets few.
func BenchmarkComparison(b *testing.B) {
	for name, perSecond := range map[string]int{"busy": 50, "slow": 2} {
		b.Run(name, func(b *testing.B) {
			with, without := producing(b, true, perSecond), producing(b, false, perSecond)
			defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection would fall into the turn of one cluster
			var ratios []float64
			for b.Loop() {
				if len(ratios)%16 == 0 {
					runtime.GC()
				}
				first, second, third, last := with(), without(), without(), with() // the order favors neither
				ratios = append(ratios, float64(first+last)/float64(second+third))
			}
			slices.Sort(ratios)
			b.ReportMetric(100*(ratios[len(ratios)/2]-1), "%-added")
		})
	}
}

// producing starts a cluster. The result produces batches of 1 KiB for two seconds of virtual time, which is the
// time between two comparisons, and returns the processor time.
func producing(b *testing.B, compared bool, perSecond int) func() time.Duration {
	w := newWorld(b, 3, func(c *engine.Config) {
		settings := c.Log
		c.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
			log := wal.New(s.Env, s.Tasks, wal.Config{Dir: s.Dir, Genesis: settings}, s.Fail)
			if compared {
				return struct{ *wal.Log }{log} // the engine treats a bare log in other ways, too
			}
			return uncompared{Log: log}
		}
	})
	w.formatAndStart()
	leader := w.leader()
	request := engine.ProduceRequest{Topic: "t", Batch: batch(strings.Repeat("x", 1<<10)), LeaderEpoch: -1}
	answered := func(r engine.ProduceResponse) {
		if r.Err != engine.None {
			b.Fatal(r.Err)
		}
	}
	return func() time.Duration {
		for _, h := range w.nodes {
			h.events = h.events[:0]
		}
		began := processorTime(b)
		for range 2 * perSecond {
			leader.do(func() { leader.node.Produce(request, answered) })
			w.sleep(time.Second / time.Duration(perSecond))
		}
		return processorTime(b) - began
	}
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
