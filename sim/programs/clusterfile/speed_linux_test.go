//go:build amd64 || arm64

package clusterfile

import (
	"io"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	events "github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// processorTime returns the processor time of this process, or of its children that have ended.
func processorTime(b *testing.B, who int) time.Duration {
	b.Helper()
	var used syscall.Rusage
	if err := syscall.Getrusage(who, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkExamples reports how much faster than real time the seeds from 1 on are simulated, by the processor time of
// all processes together, and the simulator's share of that time. It also reports which share of the real time passes
// before the clients start.
func BenchmarkExamples(b *testing.B) {
	benchmarkExamples(b, "etcd/cluster.yaml", "etcd/idle.yaml", "nats/cluster.yaml")
}

// BenchmarkAnyProgram is the same for examples that need the packages which their READMEs name.
func BenchmarkAnyProgram(b *testing.B) {
	benchmarkExamples(b, "shop/cluster.yaml", "postgres/cluster.yaml", "sentinel/cluster.yaml", "node/cluster.yaml")
}

func benchmarkExamples(b *testing.B, files ...string) {
	for _, file := range files {
		b.Run(file, func(b *testing.B) {
			r, release, err := Open(b.Context(), filepath.Join("../../../examples", file), io.Discard)
			if err != nil {
				b.Fatal(err)
			}
			defer release()
			host, programs := -processorTime(b, syscall.RUSAGE_SELF), -processorTime(b, syscall.RUSAGE_CHILDREN)
			var virtualNs int64
			var startUp time.Duration
			for seed := uint64(1); b.Loop(); seed++ {
				s, began := r.Scenarios[0].Schedule(seed), time.Now()
				clientRuns := sync.OnceFunc(func() { startUp += time.Since(began) })
				result, err := r.Guest(s, runs.Options{Sink: func(e events.Event) {
					if e.Kind == events.KindTrace && e.C == timeline.TraceRan && e.A>>8 > uint64(s.Nodes) {
						clientRuns()
					}
				}})
				if err != nil {
					b.Fatal(err)
				}
				virtualNs += result.VirtualNs
			}
			host += processorTime(b, syscall.RUSAGE_SELF)
			programs += processorTime(b, syscall.RUSAGE_CHILDREN)
			b.ReportMetric(float64(virtualNs)/float64(host+programs), "x-real-time")
			b.ReportMetric((host+programs).Seconds()/float64(b.N), "cpu-s/run")
			b.ReportMetric(100*float64(host)/float64(host+programs), "%-host")
			b.ReportMetric(100*float64(startUp)/float64(b.Elapsed()), "%-start-up")
		})
	}
}
