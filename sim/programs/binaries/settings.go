package binaries

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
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

// with returns the trial for some settings. The other settings have their first values.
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
	if err := t.Apply(&chosen, all); err != nil {
		return nil, fmt.Errorf("%w (with %s)", err, t.describe(settings))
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
		chosen = new(*t) // the run reports the error
	}
	if chosen.Cluster.mostDamaged() == 0 {
		chosen.Faults = withoutDamage(chosen.Faults)
	}
	if len(chosen.Cluster.Servers) < 2 {
		chosen.Faults = slices.DeleteFunc(slices.Clone(chosen.Faults), func(kind string) bool { return kind == schedule.SwapDisks })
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
func (t *Trial) settingEdits() (edits []sweep.Edit) {
	reset := func(which ...Setting) sweep.Edit {
		return func(s *schedule.Schedule) {
			settings := maps.Clone(s.Settings)
			for _, one := range which {
				if _, drawn := settings[one.Name]; drawn {
					settings[one.Name] = one.Values[0]
				}
			}
			before, err := t.with(s.Settings)
			if err != nil {
				return
			}
			if chosen, err := t.with(settings); err == nil {
				s.Settings = settings
				chosen.obey(s, before)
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

// obey changes a schedule that was made for other settings, so that it has no fault and no time that the keys of this
// trial rule out. Otherwise these keys would seem not to matter for any failure.
func (t *Trial) obey(s *schedule.Schedule, before *Trial) {
	if t.Settle != before.Settle {
		s.HealNs = int64(t.Settle)
	}
	if t.Cluster.Date != before.Cluster.Date {
		s.Date = t.Cluster.Date
	}
	later := int64(t.Warmup - before.Warmup)
	if s.DurationNs+later > 0 {
		s.DurationNs += later
	}
	if s.SyncedNs > 0 {
		s.SyncedNs = max(s.SyncedNs+later, 0)
	}
	var kept []schedule.Fault
	versions := map[uint64]int{} // of the servers, after the upgrades so far
	for _, f := range s.Faults {
		f.AtNs = max(f.AtNs+later, 0)
		if f.Mode == "torn" && t.Cluster.AtomicSectors && !before.Cluster.AtomicSectors {
			f.Mode = "prefix"
		}
		if f.Kind == schedule.Upgrade && len(f.Nodes) == 1 && t.NoRollback && !before.NoRollback {
			version := before.Cluster.server(f.Nodes[0]).find(f.Version)
			if version < versions[f.Nodes[0]] {
				continue
			}
			versions[f.Nodes[0]] = version
		}
		if t.injects(&f) || !before.injects(&f) {
			kept = append(kept, f)
		}
	}
	s.Faults = kept
}

// injects reports whether seeds may draw the kind of a fault for its targets.
func (t *Trial) injects(f *schedule.Fault) bool {
	spared := func(node uint64) bool { return !t.Cluster.server(node).allows(f.Kind) }
	return slices.Contains(t.Faults, f.Kind) && !slices.ContainsFunc(f.Nodes, spared)
}

// server returns the server that gets the faults of a node. The node may be one of a larger cluster: see fit.
func (c *Cluster) server(node uint64) *Machine { return &c.Servers[(node-1)%uint64(len(c.Servers))] }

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
