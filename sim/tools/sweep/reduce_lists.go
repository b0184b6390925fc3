package sweep

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

func (r *reducer) removeFaults() bool {
	return remove(r, func(s *schedule.Schedule) *[]schedule.Fault { return &s.Faults })
}

func (r *reducer) removePlaces() bool {
	changed := false
	for i := range r.best.Faults {
		changed = remove(r, func(s *schedule.Schedule) *[]string { return &s.Faults[i].Places }) || changed
	}
	return changed
}

// remove removes elements from a list of the schedule. It first tries to remove all of them at once, then halves of the
// list, then smaller parts, and finally single elements. After that, no single element can be removed
// without losing the failure.
func remove[T any](r *reducer, list func(*schedule.Schedule) *[]T) bool {
	changed := false
	for size := len(*list(&r.best)); size >= 1; size = min(size/2, len(*list(&r.best))) {
		for removeGroups(r, list, size) {
			changed = true
			if size > 1 {
				break
			}
		}
	}
	return changed
}

// removeGroups goes through a list once, in groups of the given size, and tries to remove each group.
func removeGroups[T any](r *reducer, list func(*schedule.Schedule) *[]T, size int) bool {
	changed := false
	for from := 0; from < len(*list(&r.best)); {
		n := (len(*list(&r.best)) - from + size - 1) / size
		at := r.take(n, func(i int) schedule.Schedule {
			return Edited(r.best, func(s *schedule.Schedule) {
				first, all := from+i*size, list(s)
				*all = slices.Delete(*all, first, min(first+size, len(*all)))
			})
		})
		if at < 0 {
			break
		}
		changed, from = true, from+at*size
	}
	return changed
}

// lowerCounts bisects the number of disk operations that each fault waits for. Halving alone, which weakens faults,
// would leave up to twice as many as the failure needs.
func (r *reducer) lowerCounts() bool {
	changed := false
	for i := range r.best.Faults {
		for tooFew := r.best.Faults[i].Nth / 2; r.best.Faults[i].On == schedule.OnIO && r.best.Faults[i].Nth-tooFew > 1; {
			middle := (tooFew + r.best.Faults[i].Nth) / 2
			if r.edits([]Edit{func(s *schedule.Schedule) { s.Faults[i].Nth = middle }}) {
				changed = true
			} else {
				tooFew = middle
			}
		}
	}
	return changed
}
