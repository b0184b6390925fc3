package clusterfile

import (
	"fmt"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var settingName = regexp.MustCompile(`^[A-Za-z][\w.-]*$`)

// settings reads the settings that seeds draw.
func (r *reader) settings(entries []entry) (all []binaries.Setting) {
	for _, e := range entries {
		switch {
		case slices.Contains([]string{"name", "index", "ip", "each"}, e.name):
			r.fail(e.key, "${%s} has a meaning already; give the setting another name", e.name)
		case !settingName.MatchString(e.name):
			r.fail(e.key, "%q cannot be the name of a setting; begin with a letter, and use letters, digits and hyphens", e.name)
		case e.value.Kind != yaml.SequenceNode || len(e.value.Content) == 0:
			r.fail(e.key, "a setting needs a list of values with the most ordinary one first, as in %s: [1000, 10]", e.name)
		}
		s, what := binaries.Setting{Name: e.name}, "a value of "+e.name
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

// trySettings applies the first values to the trial, and tries each other value. It returns the greatest number of
// servers that it has seen. There are too many combinations to try them all, so a run may still be refused.
func (r *reader) trySettings(f *file, entries []entry) (mostServers int) {
	if r.err != nil {
		return 0
	}
	chosen := f.Trial.FirstSettings()
	r.apply(f, &f.Trial, chosen)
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
			other := f.Trial
			r.apply(f, &other, chosen)
			if mostServers = max(mostServers, len(other.Cluster.Servers)); r.err != nil {
				r.err = fmt.Errorf("%w (when %s is %q)", r.err, s.Name, value)
			}
		}
		chosen[s.Name] = s.Values[0]
	}
	return mostServers
}

// apply is binaries.Trial.Apply.
func (f *file) apply(t *binaries.Trial, settings map[string]string) error {
	r := &reader{path: "the cluster file", used: map[string]bool{}}
	r.apply(f, t, settings)
	return r.err
}

// apply gives a trial the machines and the keys of a run that has a value for each setting.
func (r *reader) apply(f *file, t *binaries.Trial, settings map[string]string) {
	t.Cluster.Servers, t.Cluster.Clients = r.machines(f, settings)
	r.applyKeys(f, t, scope{settings: settings, used: r.used, budget: &r.budget})
	if err := t.CheckAddresses(); err != nil {
		r.fail(nil, "%w", err)
	}
}
