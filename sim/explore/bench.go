package explore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Reference is a scenario whose cost is compared between versions of the program. It must therefore
// always draw the same faults from a seed.
type Reference struct {
	Name     string // such as "R1"
	Scenario scenarios.Scenario
	Seeds    int // how many seeds are enough for a measurement
}

// References lists the reference workloads.
func References() []Reference {
	seeds := []int{100, 20, 2} // fewer seeds for the later workloads, because they cost more
	var all []Reference
	for i, s := range scenarios.References() {
		all = append(all, Reference{strings.ToUpper(strings.TrimPrefix(s.Name, "bench-")), s, seeds[i]})
	}
	return all
}

// Measurement is the cost of a reference workload in this process.
type Measurement struct {
	Reference string  `json:"reference"`
	Seeds     int     `json:"seeds"`
	Failed    int     `json:"failed"`
	P50Ms     float64 `json:"p50Ms"` // median of the real time of a run
	P99Ms     float64 `json:"p99Ms"`
	MeanMs    float64 `json:"meanMs"`
	// ProcessorMs is the mean processor time of a run. RaftMs is the processor time that the Raft
	// library alone needs for the same groups, ticks and operations: see runBareRaft. The ratio of the
	// two can be compared between machines.
	ProcessorMs    float64 `json:"processorMs"`
	RaftMs         float64 `json:"raftMs"`
	EventsPerSec   float64 `json:"eventsPerSecond"`
	VirtualPerReal float64 `json:"virtualPerReal"`
	OKPct          float64 `json:"okPct"` // percentage of the operations that succeeded
	PeakBytes      int64   `json:"peakBytes"`
	// Hashes is a digest of the trace hashes of all runs. An optimization must not change it.
	Hashes sweep.Hash `json:"hashes"`
}

// Measure runs seeds 1 to n of a reference workload, after a first run that is not
// counted. If ctx ends, it stops after the current run. The caller must set GOMAXPROCS
// to 1, since the results are those of one core.
func (r *Registry) Measure(ctx context.Context, ref Reference, n int) (*Measurement, error) {
	registry := r.Tools()
	if _, err := registry.Run(ref.Scenario.Schedule(0), Recording{}); err != nil {
		return nil, err
	}
	m := &Measurement{Reference: ref.Name}
	walls := make([]int64, 0, n)
	var events uint64
	var virtual, wall int64
	var succeeded, sent int
	var simulated, alone time.Duration
	for seed := uint64(0); seed < uint64(n) && (seed == 0 || ctx.Err() == nil); seed++ {
		schedule := ref.Scenario.Schedule(seed + 1)
		sweep.CollectBetweenRuns()
		start := processes.ProcessorTime()
		out, err := registry.Run(schedule, Recording{})
		if err != nil {
			return nil, fmt.Errorf("%s, seed %d: %w", ref.Name, seed+1, err)
		}
		simulated += processes.ProcessorTime() - start
		sweep.CollectBetweenRuns()
		start = processes.ProcessorTime()
		if _, err := runBareRaft(&schedule); err != nil {
			return nil, fmt.Errorf("%s: the Raft library alone: %w", ref.Name, err)
		}
		alone += processes.ProcessorTime() - start
		if !out.Passed {
			m.Failed++
		}
		walls = append(walls, out.WallNs)
		events += out.Events
		virtual += out.VirtualNs
		wall += out.WallNs
		succeeded, sent = succeeded+out.Ops.OK, sent+out.Ops.Total()
		m.Hashes += sweep.Hash(sweep.MixJob(Job{Scenario: ref.Name, Seed: seed + 1}, out.Hash))
	}
	slices.Sort(walls)
	m.Seeds = len(walls)
	m.P50Ms = float64(walls[(m.Seeds-1)/2]) / 1e6
	m.P99Ms = float64(walls[(m.Seeds-1)*99/100]) / 1e6
	m.MeanMs = float64(wall) / float64(m.Seeds) / 1e6
	m.ProcessorMs = simulated.Seconds() * 1e3 / float64(m.Seeds)
	m.RaftMs = alone.Seconds() * 1e3 / float64(m.Seeds)
	m.EventsPerSec = float64(events) / (float64(wall) / 1e9)
	m.VirtualPerReal = float64(virtual) / float64(wall)
	m.OKPct = 100 * float64(succeeded) / float64(max(sent, 1))
	m.PeakBytes = processes.PeakMemory()
	return m, nil
}
