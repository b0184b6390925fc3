package scenarios

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// traced runs a schedule and appends the events of the run to `events`. It ends the load soon after
// untilNs, because later events do not matter.
func traced(t *testing.T, s cluster.Schedule, untilNs int64, events []sim.Event) ([]sim.Event, *cluster.Result) {
	t.Helper()
	// DurationNs is counted from the start of the run, but untilNs from the start of the load, which
	// is a little later. Therefore some seconds are added.
	s.DurationNs = untilNs + int64(4*time.Second)
	r, err := cluster.Run(s, cluster.Options{
		WithoutPorcupine: true,
		Sink:             func(e sim.Event) { events = append(events, e) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return events, r
}

// before returns the events before a time.
func before(events []sim.Event, ns int64) []sim.Event {
	n, _ := slices.BinarySearchFunc(events, ns, func(e sim.Event, ns int64) int { return int(e.At - ns) })
	return events[:n]
}

// TestRemovingAFaultKeepsEarlierEvents removes one fault from each of many schedules of the
// scenario "mixed". The events before the time of that fault must not change. Otherwise shrinking
// would change the whole run with every fault that it removes.
func TestRemovingAFaultKeepsEarlierEvents(t *testing.T) {
	shorttest.Skip(t)
	seeds := uint64(envtest.Cases(5, 100))
	var with, without []sim.Event
	changed := uint64(0)
	for seed := uint64(1); seed <= seeds; seed++ {
		s := everything(seed)
		draw := sim.NewRand(seed, "removal", 0)
		// If possible, remove a fault of the first 15 s, so that the test is fast.
		early := slices.IndexFunc(s.Faults, func(f cluster.Fault) bool { return f.AtNs > int64(15*time.Second) })
		if early < 1 {
			early = len(s.Faults)
		}
		gone := draw.Pick(early)
		f := s.Faults[gone]
		var r *cluster.Result
		with, r = traced(t, s, f.AtNs, with[:0])
		s.Faults = slices.Delete(slices.Clone(s.Faults), gone, gone+1)
		without, _ = traced(t, s, f.AtNs, without[:0])

		struck := r.LoadedNs + f.AtNs
		past, again := before(with, struck), before(without, struck)
		if r.LoadedNs > int64(3*time.Second) {
			t.Fatalf("seed %d: the load began only at %v, after which the fault is not reached", seed, time.Duration(r.LoadedNs))
		}
		if len(past) < 500 {
			t.Fatalf("seed %d: only %d events before %v", seed, len(past), time.Duration(struck))
		}
		for i, e := range past {
			if i >= len(again) || again[i] != e {
				t.Fatalf("seed %d: without fault %d (%s at %v) event %d at %v is another", seed, gone, f.Kind, time.Duration(struck), e.Seq, time.Duration(e.At))
			}
		}
		if len(again) != len(past) {
			t.Errorf("seed %d: %d events before the fault, %d without it", seed, len(past), len(again))
		}
		if !slices.Equal(with, without) {
			changed++
		}
	}
	if changed < seeds*6/10 {
		t.Errorf("the fault made a difference in %d of %d seeds: too few to prove anything", changed, seeds)
	}
}
