package expected

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// fault begins a fault that a program has asked for, and then answers. That happens after the program's turn, because
// the fault may kill it.
func (d *device) fault(words []string) error {
	id, kind := words[0], words[1]
	f, err := d.newFault(kind, words[2], words[3])
	if err != nil {
		d.answer(id)
		return err
	}
	d.w.Scheduler.After(0, func() {
		targets := d.w.Targets(f)
		if may := d.w.Kind(kind).May; may == nil || may(targets[0]) {
			d.w.Begin(f, targets)
		}
		d.answer(id)
	})
	return nil
}

// newFault returns a valid fault. What only some kinds need, such as the latency of a slow disk, is drawn at random.
func (d *device) newFault(kind, machine, duration string) (*schedule.Fault, error) {
	var kinds []string
	for _, k := range schedule.Kinds() {
		if d.possible(&k) && k.Name != schedule.Upgrade { // an upgrade would need a version
			kinds = append(kinds, k.Name)
		}
	}
	if machine == "" {
		machine = d.who()
	}
	machines := d.w.Load.Names().Machines
	lasts, err := time.ParseDuration(duration)
	f := schedule.Fault{Kind: kind, AtNs: d.w.Now(), ForNs: int64(lasts), Nodes: []uint64{uint64(slices.Index(machines, machine) + 1)}}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%q is no duration; write one such as 500ms or 2s", duration)
	case !slices.Contains(kinds, kind):
		return nil, fmt.Errorf("there is no kind of fault %q; there are %s", kind, strings.Join(kinds, ", "))
	case f.Nodes[0] == 0:
		return nil, fmt.Errorf("%q is not a machine that may fail; these are: %s", machine, strings.Join(machines, ", "))
	case lasts < 0 || schedule.Idle(&f):
		return nil, fmt.Errorf("a fault %q cannot last for %v; give it a positive duration", kind, lasts)
	}
	f.Clients = len(machines) == 1 && slices.Contains(schedule.KindsForClients, kind) // a single server has no other links
	d.faults++
	if draw := schedule.KindOf(kind).Draw; draw != nil {
		draw(&f, sim.NewRand(d.w.Schedule.Seed, "asked", d.faults))
	}
	alone := *d.w.Schedule
	alone.Faults = []schedule.Fault{f}
	return &f, alone.Validate()
}
