package sweep

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// mostLateRuns is how many runs a search makes beyond its limit, to show that each remaining fault is needed.
const mostLateRuns = 3

// needsEachFault reports whether the failure is gone without any single fault of the schedule. A search that has ended by
// itself has tried all that, unless it has tied them to steps since. One that a limit has ended has not,
// so a few runs are made up for here.
func (s *search) needsEachFault(ctx context.Context, best schedule.Schedule) bool {
	var open []schedule.Schedule
	for i := range best.Faults {
		without := Edited(best, func(c *schedule.Schedule) { c.Faults = slices.Delete(c.Faults, i, i+1) })
		if !s.refused[sha256.Sum256(without.JSON())] {
			open = append(open, without)
		}
	}
	if len(open) > mostLateRuns && s.found.Ended != EndedSmallest {
		return false
	}
	for i := range open {
		outs, err := s.crew.run(ctx, open[i:i+1])
		if err != nil {
			return false
		}
		if _, there := s.among(outs[0]); there {
			return false
		}
	}
	return true
}

// SettingChange is a setting of a cluster file to which shrinking has given another value.
type SettingChange struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
}

// noteSettings records which settings the search has changed, and which it could not give their first values.
func (s *search) noteSettings(original, best *schedule.Schedule) {
	first := *best
	for _, reset := range s.Edits.Settings {
		first = Edited(first, reset)
	}
	for _, name := range slices.Sorted(maps.Keys(best.Settings)) {
		value := best.Settings[name]
		if from := original.Settings[name]; from != value {
			s.found.Changed = append(s.found.Changed, SettingChange{Name: name, From: from, To: value})
		}
		if first.Settings[name] != value {
			if s.found.Kept == nil {
				s.found.Kept = map[string]string{}
			}
			s.found.Kept[name] = value
		}
	}
}

// SettingLines says in up to two lines what has become of the settings.
func (s *Shrunk) SettingLines() (lines []string) {
	var changed, kept []string
	for _, c := range s.Changed {
		changed = append(changed, fmt.Sprintf("%s=%s (was %s)", c.Name, c.To, c.From))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Kept)) {
		kept = append(kept, name+"="+s.Kept[name])
	}
	if len(changed) > 0 {
		lines = append(lines, "Shrinking has changed settings: "+strings.Join(changed, ", "))
	}
	switch {
	case len(kept) == 0:
	case s.Ended == EndedSmallest:
		lines = append(lines, "This schedule fails only with settings that differ from their first values: "+strings.Join(kept, ", "))
	default:
		lines = append(lines, "When the search ended, settings still differed from their first values: "+strings.Join(kept, ", "))
	}
	return lines
}
