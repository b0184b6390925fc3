package sweep

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// OtherPrograms returns a warning that names how the programs with which a schedule was made differ from the present ones.
// It returns "" if they are the same, or if the schedule has no digests.
func (r *Registry) OtherPrograms(s *schedule.Schedule) string {
	text := differences(s.Digests, r.Digests)
	if text == "" {
		return ""
	}
	return "the schedule was made with other programs, so the run may differ" + text
}

// differences names the digests that differ, after a semicolon. It returns "" if there were none before.
func differences(before, now map[string]string) string {
	if len(before) == 0 {
		return ""
	}
	var changed, gone, added []string
	for _, name := range slices.Sorted(maps.Keys(before)) {
		digest, exists := now[name]
		if !exists {
			gone = append(gone, name)
		} else if digest != before[name] && digest != UnknownDigest && before[name] != UnknownDigest {
			changed = append(changed, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if _, existed := before[name]; !existed {
			added = append(added, name)
		}
	}
	return timeline.Printable(listed("changed", changed) + listed("no longer used", gone) + listed("new", added))
}

// UnknownDigest is a value in Registry.Digests that differs from no other.
const UnknownDigest = "unknown"

func listed(title string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "; " + title + ": " + strings.Join(names, ", ")
}
