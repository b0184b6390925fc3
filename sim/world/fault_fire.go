package world

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// activeFault is a fault that has begun and is still in force.
type activeFault struct {
	fault   *schedule.Fault
	targets []*Machine
	strike  *runs.Strike
	effect  *effect
	over    bool
}

// armed is a fault that waits for events of a certain kind on the machine.
type armed struct {
	on    string
	left  int // number of events until the fault begins
	begin func()
}

// plan plans the start of each fault. The field AtNs of a fault is counted from the time of this call.
func (w *World) plan() {
	planWriteBack(w)
	for i := range w.Schedule.Faults {
		if f := &w.Schedule.Faults[i]; !f.AtStep() {
			w.Scheduler.After(time.Duration(f.AtNs), func() { w.fire(f) })
		}
	}
}

// fire is called at the planned time of a fault. It begins the fault, unless the fault waits for an
// event. In this case, the fault begins on each target when the event occurs there.
func (w *World) fire(f *schedule.Fault) {
	if w.healed || w.lifted {
		return
	}
	targets := w.Targets(f)
	if may := kindOf(w, f).May; may != nil {
		targets = slices.DeleteFunc(targets, func(m *Machine) bool { return !may(m) })
	}
	if len(targets) == 0 && !schedule.KindOf(f.Kind).Topics {
		w.count.skipped++
		return
	}
	switch f.On {
	case "":
		w.Begin(f, targets)
		return
	case schedule.OnTime:
		w.Scheduler.After(time.Duration(f.DelayNs), func() { w.Begin(f, targets) })
		return
	}
	for _, m := range targets {
		if f.On == schedule.OnCall || f.On == schedule.OnLog {
			m.aimed = append(m.aimed, &aimed{fault: f, left: max(f.Nth, 1), seen: map[string]bool{}})
			continue
		}
		m.armed = append(m.armed, armed{f.On, max(f.Nth, 1), func() { w.strike(f, m) }})
	}
}

// strike is called when the event that a fault waits for has occurred on a machine. It begins the fault
// after the fault's delay. If there is no delay and the event is the end of a disk operation, the
// fault begins before the process gets the result of the operation.
func (w *World) strike(f *schedule.Fault, m *Machine) {
	if f.DelayNs == 0 && f.On != schedule.OnWrite && f.On != schedule.OnStart && f.On != schedule.OnRare && f.On != schedule.OnJoint {
		w.Begin(f, []*Machine{m})
		return
	}
	if f.HoldsSyncs && !w.lifted {
		m.disk.HoldSyncs(w.Now() + f.DelayNs)
	}
	w.Scheduler.After(time.Duration(f.DelayNs), func() { w.Begin(f, []*Machine{m}) })
}

// Begin applies a fault now and plans its end.
func (w *World) Begin(f *schedule.Fault, targets []*Machine) {
	if w.healed || w.lifted {
		return
	}
	victims := ""
	if kindOf(w, f).Victim != nil {
		targets, victims = w.victims(f, targets)
		if len(targets) == 0 {
			w.count.skipped++
			w.inVain[f] = true
			return
		}
	}
	effect := w.watchEffect(f, targets)
	w.begun = append(w.begun, f)
	w.recordFault(f, targets, 0)
	strike := &runs.Strike{Kind: f.Kind, Text: w.Tell(schedule.Text, f, targets) + victims, Nodes: IDs(targets), AtNs: w.Now()}
	strike.Step = w.aims[f].Step
	strike.Outcome = w.aims[f].Outcome
	w.strikes = append(w.strikes, strike)
	w.Mark(timeline.Mark{Kind: timeline.MarkFault, Text: strike.Text, Nodes: strike.Nodes})
	w.Watch.Changing()
	w.Watch.FaultBegins(f, targets, kindOf(w, f).End != nil, strike)
	if !kindOf(w, f).Incidental {
		w.underFaults.begin(w.Now(), w.Load.Counts().OK)
	}
	w.Inflict(f, targets)
	w.Watch.Changed()
	if kindOf(w, f).End == nil {
		w.measure(effect, targets)
		return
	}
	a := &activeFault{fault: f, targets: targets, strike: strike, effect: effect}
	w.active = append(w.active, a)
	w.Scheduler.After(time.Duration(f.ForNs), func() { w.undo(a) })
}

// victims returns the targets that have a Kind.Victim, and the text that names these victims after the fault.
func (w *World) victims(f *schedule.Fault, targets []*Machine) (having []*Machine, text string) {
	var names []string
	for _, m := range targets {
		if name := kindOf(w, f).Victim(f, m); name != "" {
			having, names = append(having, m), append(names, name)
		}
	}
	return having, ": " + strings.Join(names, ", ")
}

// undo ends a fault. Further calls do nothing.
func (w *World) undo(a *activeFault) {
	if a.over {
		return
	}
	a.over, a.strike.EndNs = true, w.Now()
	w.measure(a.effect, a.targets)
	if !kindOf(w, a.fault).Incidental {
		w.underFaults.end(w.Now(), w.Load.Counts().OK)
	}
	w.Watch.Changing()
	w.recordFault(a.fault, a.targets, 1)
	w.Watch.FaultEnds(a.fault, a.targets)
	w.Mark(timeline.Mark{Kind: timeline.MarkOver, Text: w.Tell(schedule.Title, a.fault, a.targets) + " is over", Nodes: IDs(a.targets)})
	w.Lift(a.fault, a.targets)
	w.Watch.Changed()
}

// liftFaults ends all faults that are in force, and prevents later faults. Machines that were down
// because of a fault start again.
func (w *World) liftFaults() {
	if w.healed {
		return
	}
	w.lifted = true
	for _, m := range w.Machines {
		m.armed, m.aimed = nil, nil
	}
	for _, a := range w.active {
		w.undo(a)
	}
}

func (w *World) recordFault(f *schedule.Fault, targets []*Machine, phase uint64) {
	for _, m := range targets {
		w.Scheduler.Record(sim.KindFault, uint64(m.ID), phase, uint64(f.AtNs), []byte(f.Kind))
	}
}

// Targets returns the machines that a fault would strike now.
func (w *World) Targets(f *schedule.Fault) []*Machine {
	switch {
	case len(f.Nodes) > 0:
		targets := make([]*Machine, 0, len(f.Nodes))
		for _, n := range f.Nodes {
			targets = append(targets, w.Machines[n-1])
		}
		return targets
	case f.Role == schedule.RoleAll:
		return w.Present()
	}
	return w.Rules.Targets(f)
}

// Trigger is called after an event on the machine. It counts the event for the first fault that waits
// for events of this kind. The fault begins once enough events have occurred.
func (m *Machine) Trigger(on string) {
	i := slices.IndexFunc(m.armed, func(a armed) bool { return a.on == on })
	if i < 0 {
		return
	}
	if m.armed[i].left--; m.armed[i].left > 0 {
		return
	}
	begin := m.armed[i].begin
	m.armed = slices.Delete(m.armed, i, i+1)
	begin()
}

// stepped is called after each disk operation, before the process gets the result. A fault that
// waits for this operation and has no delay begins at that moment.
func (m *Machine) stepped(s diskmodel.Step) {
	w := m.w
	if w.options.Observer.Disk != nil {
		w.options.Observer.Disk(w.Now(), uint64(m.ID), s)
	}
	if s.Kind == diskmodel.StepRead || s.Kind == diskmodel.StepSize || s.Kind == diskmodel.StepList {
		return
	}
	w.Watch.Changes(m, s)
	if w.loading {
		m.operations++
	}
	if len(m.armed) == 0 {
		return
	}
	if s.Kind == diskmodel.StepWrite && s.Err == nil && !w.Rules.ReportsWrites {
		m.Trigger(schedule.OnWrite)
	}
	if s.Kind == diskmodel.StepSync || s.Kind == diskmodel.StepSyncDir {
		m.Trigger(schedule.OnSync)
	}
	if m.process != nil && !m.process.ready {
		m.Trigger(schedule.OnRecoveryIO)
	}
	w.Rules.Trigger(m, s)
	m.Trigger(schedule.OnIO)
}

// missed returns the faults of the schedule that never began or had no effect, with the reasons. It
// returns nil if the run ended while faults could still begin.
func (w *World) missed() (all []string) {
	if w.healedNs == 0 {
		return nil
	}
	struck := map[*schedule.Fault]bool{}
	for _, f := range w.begun {
		struck[f] = true
		struck[w.plannedAs[f]] = true
	}
	for i := range w.Schedule.Faults {
		f := &w.Schedule.Faults[i]
		why := "no node matched its targets at that time"
		switch none := w.whyNever(f); {
		case none != "":
			all = append(all, fmt.Sprintf("faults[%d], %s at %v, had no effect: %s", i, f.Kind, schedule.Rounded(f.AtNs), none))
			continue
		case !struck[f] && w.inVain[f]:
			why = "its target " + kindOf(w, f).NoVictim
		case struck[f] || w.wheres[i] != "":
			continue
		case f.Unpinned() && !f.HasDigest() && f.Nth > 0: // seeds draw more of these than a run has room for
			continue
		case f.AtNs >= w.Schedule.DurationNs || w.loadedNs+f.AtNs >= w.healedNs || f.On == schedule.OnTime && w.loadedNs+f.AtNs+f.DelayNs >= w.healedNs:
			why = fmt.Sprintf("the phase with faults ends %v after the start", schedule.Rounded(w.healedNs))
		case f.AtStep():
			why = w.Rules.WhyNoStep(f)
		case w.Rules.Triggers != nil && f.On != "" && !slices.Contains(w.Rules.Triggers, f.On):
			why = fmt.Sprintf("%q occurs only in the nodes of a Lockstep cluster; programs have %q", f.On, w.Rules.Triggers)
		case kindOf(w, f).May != nil:
			why = "the nodes that would have remained had damaged disks or were too few, or no node matched its targets at that time"
		case f.On != "" && f.On != schedule.OnTime:
			why = fmt.Sprintf("what it waits for, %q, did not happen before the phase with faults ended", f.On)
		}
		all = append(all, fmt.Sprintf("faults[%d], %s at %v, was never injected: %s", i, f.Kind, schedule.Rounded(f.AtNs), why))
	}
	return all
}
