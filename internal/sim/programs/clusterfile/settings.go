package clusterfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/sim/programs/whole"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

var settingName = regexp.MustCompile(`^[A-Za-z][\w.-]*$`)

// settings reads the settings that seeds draw.
func (r *reader) settings(entries []entry) (all []whole.Setting) {
	for _, e := range entries {
		switch {
		case slices.Contains([]string{"name", "index", "ip", "each"}, e.name):
			r.fail(e.key, "${%s} has a meaning already; give the setting another name", e.name)
		case !settingName.MatchString(e.name):
			r.fail(e.key, "%q cannot be the name of a setting; begin with a letter, and use letters, digits and hyphens", e.name)
		case e.value.Kind != yaml.SequenceNode || len(e.value.Content) == 0:
			r.fail(e.key, "a setting needs a list of values with the most ordinary one first, as in %s: [1000, 10]", e.name)
		}
		s, what := whole.Setting{Name: e.name}, "a value of "+e.name
		for i, item := range e.value.Content {
			if absent(item) && item.Value != "" {
				r.fail(item, `%s means no value in YAML; write "" for an empty value, or "%[1]s" for this text`, item.Value)
			} else if i > 0 && thousands(e.value.Content[i-1], item) {
				r.fail(item, "a comma separates values, so %s would be a value of its own; write numbers without commas", item.Value)
			}
			s.Values = append(s.Values, r.text(target(item), what))
			if r.err != nil {
				return nil
			}
			r.warnOfComments(target(item), "a setting")
		}
		all = append(all, s)
	}
	return all
}

var threeDigits = regexp.MustCompile(`^0\d\d$`)

// thousands reports whether two items of a list look like parts of one number, as in 100,000.
func thousands(before, n *yaml.Node) bool {
	return n.Style == 0 && threeDigits.MatchString(n.Value) && adjacent(before, n)
}

// trySettings makes the machines with the first values, and with each other value. It returns the greatest number of
// servers that it has seen. There are too many combinations to try them all, so a run may still be refused.
func (r *reader) trySettings(f *file, entries []entry) (mostServers int) {
	if r.err != nil {
		return 0
	}
	chosen := f.Trial.FirstSettings()
	f.Trial.Cluster.Servers, f.Trial.Cluster.Clients = r.machines(f, chosen)
	f.Trial.Duration, f.Trial.Cluster.Damage = r.limits(f, chosen)
	mostServers = len(f.Trial.Cluster.Servers)
	for i, s := range f.Trial.Settings {
		if !r.used[s.Name] {
			r.fail(entries[i].key, "nothing uses this setting; write ${%s} where its value belongs, such as in args, or remove it", s.Name)
		}
	}
	work := 0
	for i, s := range f.Trial.Settings {
		for _, value := range s.Values[1:] {
			if r.err != nil {
				return 0
			}
			if work += r.budget.work + len(s.Name); work > mostBytes {
				r.warn(entries[i].key, "there is too much to check the values from here on; a wrong one fails the seeds that draw it")
				return schedule.MaxMachines
			}
			chosen[s.Name], r.budget = value, budget{}
			r.limits(f, chosen)
			servers, _ := r.machines(f, chosen)
			if mostServers = max(mostServers, len(servers)); r.err != nil {
				r.err = fmt.Errorf("%w (when %s is %q)", r.err, s.Name, value)
			}
		}
		chosen[s.Name] = s.Values[0]
	}
	return mostServers
}

// machines is whole.Trial.Machines.
func (f *file) machines(settings map[string]string) (servers, clients []whole.Machine, err error) {
	r := &reader{path: "the cluster file", used: map[string]bool{}}
	servers, clients = r.machines(f, settings)
	return servers, clients, r.err
}

// limits is whole.Trial.Limits.
func (f *file) limits(settings map[string]string) (time.Duration, whole.Damage, error) {
	r := &reader{path: "the cluster file", used: map[string]bool{}}
	duration, damage := r.limits(f, settings)
	return duration, damage, r.err
}

var damages = map[string]whole.Damage{"any": whole.DamageAny, "minority": whole.DamageMinority, "none": whole.DamageNone}

// limits returns for how long faults strike, and how many disks they may damage.
func (r *reader) limits(f *file, settings map[string]string) (duration time.Duration, damage whole.Damage) {
	s := scope{settings: settings, used: r.used, budget: &r.budget}
	duration = usualDuration
	if t := f.Duration; t != nil {
		duration = r.durationOf(strings.TrimSpace(r.expand(*t, s)), t.at, "duration", usualDuration)
	}
	if t := f.Damage; t != nil {
		name := strings.ToLower(strings.TrimSpace(r.expand(*t, s)))
		var known bool
		if damage, known = damages[name]; !known {
			r.fail(t.at, "damage cannot be %q; write any, minority or none", name)
		}
	}
	return duration, damage
}
