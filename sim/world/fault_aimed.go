package world

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// aimed is a fault that waits for a machine's program to reach a place: a system call in its code, or a line of its log.
// Each place counts only once, so one that the program seldom reaches is struck as often as one in its inner loop.
type aimed struct {
	fault *schedule.Fault
	left  int
	seen  map[string]bool
}

// counts reports whether a place counts for the fault.
func (a *aimed) counts(place string) bool {
	if a.fault.Where != "" {
		return NamesPlace(a.fault.Where, place)
	}
	seen := a.seen[place]
	a.seen[place] = true
	return !seen && place != ""
}

// NamesPlace reports whether a place contains a text. A number at the end of the text must be whole, so "a.go:12" does not
// name line 123. A text with callers may leave out all line numbers.
func NamesPlace(text, place string) bool {
	if (strings.Contains(text, " from ") || strings.Contains(place, "+0x")) && strings.Contains(schedule.StableSite(place), text) {
		return true
	}
	digit := func(c byte) bool { return '0' <= c && c <= '9' }
	for {
		i := strings.Index(place, text)
		if end := i + len(text); i < 0 || end == len(place) || !digit(place[end]) || !digit(place[end-1]) {
			return i >= 0
		}
		place = place[i+1:]
	}
}

// Awaits reports whether a fault waits for places of a kind, which is schedule.OnCall or schedule.OnLog.
func (m *Machine) Awaits(on string) bool {
	return slices.ContainsFunc(m.aimed, func(a *aimed) bool { return a.fault.On == on })
}

// Reach counts a place for all faults that wait for its kind. A fault begins in an event of its own, so the caller goes
// on undisturbed.
func (m *Machine) Reach(on, place string) {
	w := m.w
	m.aimed = slices.DeleteFunc(m.aimed, func(a *aimed) bool {
		if a.fault.On != on || !a.counts(place) {
			return false
		}
		if a.left--; a.left > 0 {
			return false
		}
		named := *a.fault
		named.Where = place
		w.plannedAs[&named] = a.fault
		for i := range w.Schedule.Faults {
			if &w.Schedule.Faults[i] == a.fault {
				w.wheres[i] = place
			}
		}
		if named.HoldsSyncs {
			m.disk.HoldSyncs(w.Now() + named.DelayNs)
		}
		w.Scheduler.After(time.Duration(named.DelayNs), func() {
			w.Begin(&named, []*Machine{m})
			if w.inVain[&named] {
				w.inVain[a.fault] = true
			}
		})
		return true
	})
}
