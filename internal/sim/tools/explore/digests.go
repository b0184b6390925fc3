package explore

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
)

// OtherPrograms returns a warning that names how the programs with which a schedule was made differ from the present ones.
// It returns "" if they are the same, or if the schedule has no digests.
func (r *Registry) OtherPrograms(s *schedule.Schedule) string {
	if len(s.Digests) == 0 {
		return ""
	}
	var changed, gone, added []string
	for _, name := range slices.Sorted(maps.Keys(s.Digests)) {
		now, exists := r.Digests[name]
		if !exists {
			gone = append(gone, name)
		} else if now != s.Digests[name] && now != UnknownDigest && s.Digests[name] != UnknownDigest {
			changed = append(changed, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Digests)) {
		if _, existed := s.Digests[name]; !existed {
			added = append(added, name)
		}
	}
	differences := listed("changed", changed) + listed("no longer used", gone) + listed("new", added)
	if differences == "" {
		return ""
	}
	return "the schedule was made with other programs, so the run may differ" + timeline.Printable(differences)
}

// UnknownDigest is a value in Registry.Digests that differs from no other.
const UnknownDigest = "unknown"

func listed(title string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "; " + title + ": " + strings.Join(names, ", ")
}
