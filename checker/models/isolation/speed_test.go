package isolation

import (
	"cmp"
	"runtime"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/processes"
)

// BenchmarkTransactions records and checks 100,000 transactions, and then ten times as many. The processor time includes
// the toy database that makes them. Run it with GOMAXPROCS=1. The memory is only right for the first history of a process.
func BenchmarkTransactions(b *testing.B) {
	for _, c := range []struct {
		name      string
		flaws     flaws
		anomalies int // at least
	}{
		{"valid", flaws{wide: true, lags: true, standby: true}, 0},
		{"anomalies", flaws{wide: true, lags: true, readsLatest: true, checksNoReads: true, checksNoWrites: true}, 4},
	} {
		b.Run(c.name, func(b *testing.B) {
			measure := func(transactions int) time.Duration {
				runtime.GC()
				before := processes.ProcessorTime()
				found, _ := play(c.flaws, 1, transactions).Check(levelNamed("strict-serializable"))
				if len(found) < c.anomalies || c.anomalies == 0 && len(found) > 0 {
					b.Fatal(names(found))
				}
				return processes.ProcessorTime() - before
			}
			var small, large time.Duration
			var memory int64
			for b.Loop() {
				for range 5 { // the short time varies more
					small += measure(100_000) / 5
				}
				memory = cmp.Or(memory, processes.PeakMemory())
				large += measure(1_000_000)
			}
			b.ReportMetric(100_000*float64(b.N)/small.Seconds(), "transactions/s")
			b.ReportMetric(float64(memory>>20), "MiB")
			b.ReportMetric(float64(large)/float64(small), "times-as-long-for-10x")
		})
	}
}
