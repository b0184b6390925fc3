package sweep

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// An aimed run has a scenario of its own, such as "whole+crash-5f3a09c1", whose name has the kind of the fault and the
// digest of the step. So a scenario and a seed identify it, like any other run. The name may go on with the number of a
// later occurrence than the first, and with the mode of a power loss, as in "whole+power-loss-5f3a09c1-7-length".

// lostLength is the one mode of a power loss that only aimed runs have.
var lostLength = schedule.ModeName(diskmodel.LoseLength)

var aimedName = regexp.MustCompile(`^([^+]+)\+([a-z-]+)-([0-9a-f]{8})` +
	`(?:-([1-9][0-9]{0,7}))?(?:-(` + lostLength + `))?$`)

// aimedJob returns the run that repeats a seed with a fault at the nth occurrence of a step. The mode may be empty.
func aimedJob(seed Job, kind, digest string, nth int, mode string) Job {
	seed.Scenario += "+" + kind + "-" + digest
	if nth > 1 {
		seed.Scenario += fmt.Sprint("-", nth)
	}
	if mode != "" {
		seed.Scenario += "-" + mode
	}
	return seed
}

// parseAimed splits the name of an aimed run's scenario. It returns false for any other name.
func parseAimed(name string) (base, kind, digest string, ok bool) {
	parts := aimedName.FindStringSubmatch(name)
	if parts == nil || !slices.Contains(schedule.KindsAtSteps, parts[2]) {
		return "", "", "", false
	}
	return parts[1], parts[2], parts[3], true
}

// BaseScenario returns the scenario whose seed an aimed run repeats. Any other name stays as it is.
func BaseScenario(name string) string {
	base, _, _, _ := parseAimed(name)
	return cmp.Or(base, name)
}

// seedOf returns the run of the seed that an aimed run repeats. Any other job stays as it is.
func seedOf(job Job) Job { return Job{Scenario: BaseScenario(job.Scenario), Seed: job.Seed} }

// countSeeds counts runs as all figures of a report do: the aimed runs of a seed count as one with it.
func countSeeds(jobs []Job) int {
	seeds := map[Job]bool{}
	for _, job := range jobs {
		seeds[seedOf(job)] = true
	}
	return len(seeds)
}

// SeedText returns a text such as "seed 7". That of an aimed run has its scenario, without which the seed passes.
func SeedText(job Job) string {
	if BaseScenario(job.Scenario) != job.Scenario {
		return fmt.Sprintf("seed %d of %s", job.Seed, job.Scenario)
	}
	return fmt.Sprint("seed ", job.Seed)
}

// aimedScenario returns the scenario of an aimed run.
func (r *Registry) aimedScenario(name string) (runs.Scenario, bool) {
	base, kind, digest, ok := parseAimed(name)
	if !ok || r.AddAimed == nil {
		return runs.Scenario{}, false
	}
	scenario, err := r.Lookup(base)
	draw := scenario.Schedule
	scenario.Name = name
	scenario.Schedule = func(seed uint64) schedule.Schedule {
		s := draw(seed)
		s.Scenario = name
		before := len(s.Faults)
		if r.AddAimed(&s, kind, digest); len(s.Faults) > before {
			f := &s.Faults[before]
			parts := aimedName.FindStringSubmatch(name)
			f.Nth, _ = strconv.Atoi(parts[4]) // it is empty for the first occurrence
			f.Mode = cmp.Or(parts[5], f.Mode)
		}
		return s
	}
	return scenario, err == nil
}
