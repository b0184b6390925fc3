package rules

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// phasesOf returns the short phases that a fault of a schedule is aimed at.
func phasesOf(f *schedule.Fault, all []schedule.Fault) (phases []string) {
	const moment = int64(10 * time.Millisecond)
	soonAfter := func(atNs int64) bool {
		if f.On == schedule.OnCall || f.On == schedule.OnLog {
			return f.AtNs == max(atNs-1, 0)
		}
		return f.On == "" && f.AtNs >= atNs && f.AtNs < atNs+moment
	}
	if soonAfter(0) {
		phases = append(phases, "the first start")
	}
	for _, other := range all {
		restarts := slices.Contains([]string{schedule.Crash, schedule.PowerLoss, schedule.Stop}, other.Kind)
		if other.On == "" && restarts && slices.Equal(other.Nodes, f.Nodes) && soonAfter(other.AtNs+other.ForNs) {
			phases = append(phases, "a recovery")
		}
		if other.On == "" && other.Kind != schedule.SlowPlaces && (other.AtNs < f.AtNs && soonAfter(other.AtNs) || soonAfter(other.AtNs+other.ForNs)) {
			phases = append(phases, "the moment after another fault")
		}
	}
	return phases
}

func TestEachKindHitsEachPhase(t *testing.T) {
	shorttest.Skip(t)
	versions := []string{"old", "new"}
	search := Search{Servers: 3, Duration: 15 * time.Second, Settle: time.Minute, Versions: [][]string{versions, versions, versions}}
	for _, k := range schedule.Kinds() {
		if !k.ForWhole() || k.Name == schedule.SlowPlaces { // these last through all phases
			continue
		}
		search.Kinds = slices.Compact([]string{schedule.Crash, k.Name})
		hits := map[string]int{}
		for seed := range uint64(1000) {
			s := search.Schedule(seed)
			if err := schedule.PrepareWhole(&s); err != nil {
				t.Fatalf("%s, seed %d: %v", k.Name, seed, err)
			}
			for _, f := range s.Faults {
				for _, phase := range phasesOf(&f, s.Faults) {
					if f.Kind == k.Name {
						hits[phase]++
					}
				}
			}
		}
		for _, phase := range []string{"the first start", "a recovery", "the moment after another fault"} {
			if hits[phase] < 5 {
				t.Errorf("in 1000 seeds, %s hits %s %d times", k.Name, phase, hits[phase])
			}
		}
	}
}

func TestAKindThatIsAskedForIsDrawnOften(t *testing.T) {
	search := Search{Servers: 3, Duration: 15 * time.Second, Kinds: append(schedule.UsualKinds(), schedule.Rot, schedule.LostEnd)}
	seeds := 0
	for seed := range uint64(1000) {
		if slices.ContainsFunc(search.Schedule(seed).Faults, func(f schedule.Fault) bool { return f.Kind == schedule.Rot && f.Area == schedule.AreaAnyKind }) {
			seeds++
		}
	}
	if seeds < 450 {
		t.Errorf("%d of 1000 seeds have rot", seeds)
	}
}

func TestLongDelaysEndWithTheFaults(t *testing.T) {
	search := Search{Servers: 3, Warmup: time.Second, Duration: 15 * time.Second, Kinds: []string{schedule.SlowPlaces}}
	seeds := 0
	for seed := range uint64(1000) {
		s := search.Schedule(seed)
		for _, f := range s.Faults {
			if f.LatencyNs < int64(2*time.Second) {
				continue
			}
			if seeds++; f.AtNs < int64(search.Warmup) || f.ForNs <= 0 || f.AtNs+f.ForNs+f.LatencyNs > s.DurationNs {
				t.Errorf("seed %d has %+v", seed, f)
			}
		}
	}
	if seeds < 90 || seeds > 160 {
		t.Errorf("%d of 1000 seeds have delays of seconds", seeds)
	}
}
