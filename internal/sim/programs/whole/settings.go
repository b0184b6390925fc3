package whole

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/sim"
)

// Setting is a variable of a cluster file for which each seed draws a value.
type Setting struct {
	Name   string
	Values []string // the first is the most ordinary one
}

// FirstSettings returns the first value of each setting.
func (t *Trial) FirstSettings() map[string]string {
	first := map[string]string{}
	for _, s := range t.Settings {
		first[s.Name] = s.Values[0]
	}
	return first
}

// with returns the trial with the machines for some settings. The other settings have their first values.
func (t *Trial) with(settings map[string]string) (*Trial, error) {
	if len(settings) == 0 {
		return t, nil
	}
	all := t.FirstSettings()
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if _, known := all[name]; !known {
			return nil, fmt.Errorf("the cluster file has no setting %q; remove it from the schedule, or use the file that this was made with", name)
		}
		all[name] = settings[name]
	}
	chosen := *t
	var err error
	if chosen.Cluster.Servers, chosen.Cluster.Clients, err = t.Machines(all); err != nil {
		return nil, fmt.Errorf("%w (with %s)", err, t.describe(settings))
	}
	if chosen.Duration, chosen.Cluster.Damage, err = t.Limits(all); err != nil {
		return nil, fmt.Errorf("%w (with %s)", err, t.describe(settings))
	}
	if chosen.Cluster.mostDamaged() == 0 {
		chosen.Faults = withoutDamage(chosen.Faults)
	}
	if len(chosen.Cluster.Servers) < 2 {
		chosen.Faults = slices.DeleteFunc(slices.Clone(chosen.Faults), func(kind string) bool { return kind == schedule.SwapDisks })
	}
	return &chosen, nil
}

// draw draws the settings of a seed, and then its schedule for these machines. A setting's value does not depend on
// which other settings there are.
func (t *Trial) draw(seed uint64) schedule.Schedule {
	if len(t.Settings) == 0 {
		return t.Schedule(seed)
	}
	settings := map[string]string{}
	for _, s := range t.Settings {
		settings[s.Name] = s.Values[sim.NewRand(seed, "setting "+s.Name, 0).Pick(len(s.Values))]
	}
	chosen, err := t.with(settings)
	if err != nil {
		chosen = t // the run reports the error
	}
	s := chosen.Schedule(seed)
	s.Settings = settings
	return s
}

// describe returns the values of all settings in a run, in the order of the cluster file.
func (t *Trial) describe(settings map[string]string) string {
	var all []string
	for _, s := range t.Settings {
		value, ok := settings[s.Name]
		if !ok {
			value = s.Values[0]
		}
		if quoted := strconv.Quote(value); value == "" || strings.ContainsAny(quoted, ` ,\`) {
			value = quoted
		}
		all = append(all, s.Name+"="+value)
	}
	return strings.Join(all, ", ")
}

// settingEdits returns the edits that give all settings their first values, and then each one alone.
func (t *Trial) settingEdits() (edits []explore.Edit) {
	reset := func(which ...Setting) explore.Edit {
		return func(s *schedule.Schedule) {
			settings := maps.Clone(s.Settings)
			for _, one := range which {
				if _, drawn := settings[one.Name]; drawn {
					settings[one.Name] = one.Values[0]
				}
			}
			if chosen, err := t.with(settings); err == nil {
				s.Settings = settings
				chosen.Cluster.fit(s)
			}
		}
	}
	if len(t.Settings) > 1 {
		edits = append(edits, reset(t.Settings...))
	}
	for _, one := range t.Settings {
		edits = append(edits, reset(one))
	}
	return edits
}

// fit changes a schedule for another number of machines. Faults of servers that are gone strike the remaining ones,
// and those that are no longer possible are removed.
func (c *Cluster) fit(s *schedule.Schedule) {
	n, faults := len(c.Servers), s.Faults
	s.Nodes, s.Workload.Clients = n, len(c.Clients)
	s.Replication, s.MinISR = min(s.Replication, n), min(s.MinISR, n)
	var kept []schedule.Fault
	for _, f := range faults {
		var nodes []uint64
		for _, node := range f.Nodes {
			if node = (node-1)%uint64(n) + 1; !slices.Contains(nodes, node) {
				nodes = append(nodes, node)
			}
		}
		f.Nodes = nodes
		lacksVersion := func(node uint64) bool {
			return !slices.ContainsFunc(c.Servers[node-1].Versions, func(p Program) bool { return p.Version == f.Version })
		}
		s.Faults = []schedule.Fault{f}
		if s.Validate() == nil && (f.Kind != schedule.Upgrade || !slices.ContainsFunc(nodes, lacksVersion)) {
			kept = append(kept, f)
		}
	}
	s.Faults = kept
}
