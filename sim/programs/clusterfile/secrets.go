package clusterfile

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// shortestSecret keeps values such as 1, true and debug from being hidden in every message.
const shortestSecret = 6

// secrets returns the values from the real environment that the text of the cluster file does not show. Each is
// followed by what stands for it in messages. Longer ones come first, because they may contain others.
func (e *environment) secrets(text []byte) (pairs []string) {
	longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }
	for _, value := range slices.SortedFunc(maps.Keys(e.taken), longestFirst) {
		if len(value) >= shortestSecret && !bytes.Contains(text, []byte(value)) {
			pairs = append(pairs, value, "${"+e.taken[value]+"}")
		}
	}
	return pairs
}

// hideSecrets keeps the secrets out of those parts of a result that get into kept schedules and known failures. A
// program may print one in its panic, for example.
func (f *file) hideSecrets(r *sweep.Registry) {
	if len(f.Secrets) == 0 {
		return
	}
	hide := strings.NewReplacer(f.Secrets...).Replace
	run := r.Guest
	r.Guest = func(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
		result, err := run(s, o)
		if result == nil {
			return nil, err
		}
		for i := range result.Violations {
			v := &result.Violations[i]
			v.Message = hide(v.Message)
			v.Details = hide(v.Details)
		}
		for i, place := range result.Wheres { //lockstep:unordered changes each by itself
			result.Wheres[i] = hide(place)
		}
		return result, err
	}
}
