package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// uncompared is a log that is no machine.Comparer, because its field hides the method Digest.
type uncompared struct {
	*wal.Log
	Digest struct{}
}

// BenchmarkComparison measures what the comparison of replicas adds to the time that three nodes need for produce
// requests. Disks and networks are simulated, so all of it is processor time. Two clusters take turns, one of them
// without comparisons, and the fastest tenth of the turns counts, which other programs have not disturbed.
// A comparison costs the same for any number of records, so it weighs most in a partition that gets few.
func BenchmarkComparison(b *testing.B) {
	for name, perSecond := range map[string]int{"busy": 50, "slow": 2} {
		b.Run(name, func(b *testing.B) {
			with, without := producing(b, true, perSecond), producing(b, false, perSecond)
			var compared, plain []time.Duration
			for b.Loop() {
				compared, plain = append(compared, with()), append(plain, without(), without())
				compared = append(compared, with()) // so that the order favors neither
			}
			slices.Sort(compared)
			slices.Sort(plain)
			b.ReportMetric(100*(float64(compared[len(compared)/10])/float64(plain[len(plain)/10])-1), "%-added")
		})
	}
}

// producing starts a cluster. The result produces batches of 1 KiB for two seconds of virtual time, which is the
// time between two comparisons, and returns how long that really took.
func producing(b *testing.B, compared bool, perSecond int) func() time.Duration {
	w := newWorld(b, 3, func(c *engine.Config) {
		settings := c.Log
		c.NewMachine = func(s engine.MachineSpec) engine.StateMachine {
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
		began := time.Now()
		for range 2 * perSecond {
			leader.do(func() { leader.node.Produce(request, answered) })
			w.sleep(time.Second / time.Duration(perSecond))
		}
		return time.Since(began)
	}
}
