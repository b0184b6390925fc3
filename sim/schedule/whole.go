package schedule

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// WholeScenario is the scenario of the schedules that seeds give whole programs.
const WholeScenario = "whole"

// PrepareWhole is Prepare for a run of whole programs. They can have the faults of other programs, and a few more: see
// Kind.ForWhole.
func PrepareWhole(s *Schedule) error { return PrepareFor(s, (*Kind).ForWhole) }

// PrepareFor is Prepare for programs that can have the given kinds of faults.
func PrepareFor(s *Schedule, possible func(*Kind) bool) error {
	if err := s.Validate(); err != nil {
		return err
	}
	s.fill()
	return s.prepareForPrograms(possible)
}

// mostlyWhole reports whether a fault of this kind suggests that its schedule is meant for a cluster file.
func (k *Kind) mostlyWhole() bool { return k.Runs == Whole || k.Runs == TestsOrWhole }

// onlyForWhole returns the error for the fault with the index i in a run that has no whole programs.
func onlyForWhole(i int, f *Fault) error {
	if KindOf(f.Kind).Runs == TestsOrWhole {
		return fmt.Errorf("schedule: faults[%d].kind: %q is only for whole programs and simtest/programs, so the command needs their cluster file or their test", i, f.Kind)
	}
	return fmt.Errorf("schedule: faults[%d].kind: %q is only for whole programs, so the command needs their cluster file", i, f.Kind)
}

// drawSlowPlaces draws a share from 0.1% to 10% and a longest delay from 1 ms to 300 ms. Each order of magnitude is
// about as likely as the others.
func drawSlowPlaces(f *Fault, draw *sim.Rand) {
	f.SlowPPM = []uint64{1_000, 3_000, 10_000, 30_000, 100_000}[draw.Pick(5)]
	f.LatencyNs = []int64{1, 3, 10, 30, 100, 300}[draw.Pick(6)] * int64(time.Millisecond)
}

// placeForm is the form of an element of Fault.Places: a line of a Go file, or an offset in a function or a library.
var placeForm = regexp.MustCompile(`^.+(:\d+|\+0x[0-9a-f]+( in .+)?)$`)

func checkSlowPlaces(f *Fault, _ *Engine) (field, problem string) {
	switch {
	case f.LatencyNs == 0:
		return ".latencyNs", "0 means no delay, so the fault has no effect"
	case (f.SlowPPM == 0) == (len(f.Places) == 0):
		return ".places", "give either places or slowPPM"
	}
	for i, place := range f.Places {
		at, caller, called := strings.Cut(place, " from ")
		if !placeForm.MatchString(at) || called && !placeForm.MatchString(caller) {
			return fmt.Sprintf(".places[%d]", i), fmt.Sprintf(`%q is neither "file:line" nor "file:line from file:line"`, place)
		}
	}
	return "", ""
}

// placesText describes which places are slow. It names them if they are few.
func placesText(f *Fault) string {
	where := strings.Join(f.Places, " and at ")
	switch {
	case len(f.Places) == 0:
		where = Percent(f.SlowPPM) + " of the locks, channels and atomic operations"
	case len(f.Places) > 3:
		where = fmt.Sprintf("%d locks, channels and atomic operations", len(f.Places))
	}
	return fmt.Sprintf(", up to %v at %s", Rounded(f.LatencyNs), where)
}
