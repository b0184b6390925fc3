package perfetto

import (
	"fmt"

	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// cluster draws the violations, the phases and the faults.
func (d *drawing) cluster() {
	s := d.story
	pid := d.clusterPid()
	for i := range s.Violations {
		v := &s.Violations[i]
		at := v.AtNs
		if at == 0 { // the violation has no time, because it was found after the run
			at = s.EndNs
		}
		t := d.free(pid, "violations", rankFirst, at, at)
		name := fmt.Sprintf("%s: %s", v.Oracle, v.Message)
		if s.OfPrograms() {
			name = v.Message // in the words of the test
		}
		d.slice(t, slice{name: name, category: "violation", fromNs: at, toNs: at, bad: true})
	}
	d.phases(pid)
	for i := range s.Events {
		if e := &s.Events[i]; e.Kind == story.FaultBegan {
			d.fault(pid, e)
		}
	}
}

// phases draws the phases of a run: the start, the load under faults, and the recovery without
// them.
func (d *drawing) phases(pid uint64) {
	s := d.story
	t := d.thread(pid, "phases", rankFirst)
	phases := []slice{{name: "start"}, {name: "load and faults", fromNs: s.LoadedNs}, {name: "recovery", fromNs: s.HealedNs}}
	if s.OfPrograms() {
		phases = []slice{{name: "faults"}, {name: "after the faults", fromNs: s.HealedNs}}
	}
	for i, p := range phases {
		if i > 0 && p.fromNs == 0 {
			continue
		}
		p.toNs = s.EndNs
		for _, later := range phases[i+1:] {
			if later.fromNs != 0 {
				p.toNs = later.fromNs
				break
			}
		}
		p.category = "phase"
		d.slice(t, p)
	}
}

// fault draws a fault in each node that the fault affects, or in the cluster if the fault names no
// nodes. A fault without an end is drawn without a length.
func (d *drawing) fault(clusterPid uint64, e *story.Event) {
	f := e.Fault
	pids := []uint64{clusterPid}
	if len(f.Nodes) > 0 {
		pids = nil
		for _, n := range f.Nodes {
			pids = append(pids, d.node(n))
		}
	}
	to := max(f.EndNs, f.AtNs)
	for _, pid := range pids {
		t := d.free(pid, "faults", rankFaults, f.AtNs, to)
		d.slice(t, slice{name: f.Text, category: "fault", fromNs: f.AtNs, toNs: to, args: map[string]string{"kind": f.Kind}})
	}
}
