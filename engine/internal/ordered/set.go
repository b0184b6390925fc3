package ordered

import (
	"maps"
	"slices"
)

// Set lists names in ascending order, and sorts only those that have changed since the last list. The zero value
// is ready to use.
type Set struct {
	sorted  []string
	changed map[string]bool // true for a name that `sorted` lacks, false for one that has to leave it
}

// Add adds a name that the set does not have.
func (s *Set) Add(name string) {
	if n := len(s.sorted); len(s.changed) == 0 && (n == 0 || s.sorted[n-1] < name) {
		s.sorted = append(s.sorted, name)
		return
	}
	s.change(name, true)
}

// Remove removes a name that the set has.
func (s *Set) Remove(name string) { s.change(name, false) }

func (s *Set) change(name string, added bool) {
	switch _, undone := s.changed[name]; {
	case undone:
		delete(s.changed, name)
	case s.changed == nil:
		s.changed = map[string]bool{name: added}
	default:
		s.changed[name] = added
	}
}

// All returns the names. The caller must not change them, and later changes of the set do not either.
func (s *Set) All() []string {
	if len(s.changed) > 0 {
		rest, merged := s.sorted, make([]string, 0, len(s.sorted)+len(s.changed))
		for _, name := range slices.Sorted(maps.Keys(s.changed)) {
			at, _ := slices.BinarySearch(rest, name)
			if merged, rest = append(merged, rest[:at]...), rest[at:]; s.changed[name] {
				merged = append(merged, name)
			} else {
				rest = rest[1:]
			}
		}
		s.sorted, s.changed = append(merged, rest...), nil
	}
	return slices.Clip(s.sorted)
}
