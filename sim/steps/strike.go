package steps

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// waiting is a fault of the schedule whose step has not come yet.
type waiting struct {
	*schedule.Fault

	index   int
	pattern pattern
	count   int  // of the occurrences that it names
	unfit   bool // it could not have begun at one of them
}

// pass begins the faults that have waited for an occurrence.
func (t *Tracker) pass(o *occurrence) {
	var open bool
	o.atNs, open = world.FaultTime(t.w)
	if !open {
		return
	}
	o.byChild = o.process != 0 && t.config.IsChild(t.w.Machines[o.from-1], o.process)
	if !o.step.permitted[o.moment] && o.atNs >= int64(t.config.Warmup) {
		t.notePermitted(o, o.from)
		t.notePermitted(o, o.to)
	}
	if o.atNs >= int64(t.config.Warmup) {
		t.noteOpening(o)
	}
	for _, v := range t.surveys {
		v.pass(o)
	}
	if len(t.waiting) == 0 {
		return
	}
	t.passed++
	for _, w := range t.takeDue(o) {
		f := *w.Fault
		if f.Unpinned() {
			t.complete(&f, o, o.target(&f))
			f = t.pin(f, o)
			t.pinned[w.index] = f
		}
		t.centerSurvey(w.Fault, o.atNs)
		t.strike(f, w.index, *o)
	}
	t.remember(o)
}

// notePermitted adds to the step of an occurrence the kinds of faults that seeds may aim at it on a machine.
func (t *Tracker) notePermitted(o *occurrence, machine netmodel.Addr) {
	if t.server(machine) == nil {
		return
	}
	for _, kind := range t.config.Permitted[machine-1] {
		f := schedule.Fault{Kind: kind, On: schedule.OnStep, Nodes: []uint64{uint64(machine)}}
		if !slices.Contains(schedule.KindsAtSteps, kind) || o.target(&f) == 0 || !o.suits(&f) {
			continue
		}
		o.step.permitted[o.moment] = true
		o.step.Reachable = true
		if !slices.Contains(o.step.Kinds, kind) {
			o.step.Kinds = append(o.step.Kinds, kind)
		}
	}
}

// takeDue removes the faults that begin at an occurrence from the waiting ones. The run chooses at most one of them.
func (t *Tracker) takeDue(o *occurrence) (due []*waiting) {
	c := t.chanceOf(o)
	for _, w := range t.waiting {
		named := w.HasDigest() && w.Where[len(schedule.DigestMark):] == o.step.digest && o.target(w.Fault) != 0 &&
			o.suits(w.Fault)
		// It counts as StepCount.Openings does, also while the fault must wait.
		if named && o.atNs >= int64(t.config.Warmup) {
			w.count++
		}
		if o.atNs < w.AtNs || (w.On == schedule.OnRecoveryStep && c.struckNs < w.AtNs) {
			continue
		}
		begins := false
		switch target := o.target(w.Fault); {
		case w.HasDigest():
			begins = named && w.count >= w.Nth && len(due) == 0
		case w.Unpinned():
			begins = target != 0 && len(due) == 0 && t.chooses(w, o, target, c)
		case !w.pattern.matches(o.step):
		case target == 0:
			w.unfit = true
		default:
			w.count++
			begins = w.count >= w.Nth
		}
		if begins {
			due = append(due, w)
		}
	}
	t.waiting = slices.DeleteFunc(t.waiting, func(w *waiting) bool { return slices.Contains(due, w) })
	return due
}

// strike begins a fault at an occurrence. Only at the end of an operation may that happen at once. Otherwise a system
// call is under way, and the fault gets the next event, which still comes before a message can arrive.
func (t *Tracker) strike(f schedule.Fault, index int, o occurrence) {
	target := t.w.Machines[o.target(&f)-1]
	f.AtNs = o.atNs // the trace has it, and must not depend on how the fault has found its step
	f.Where = o.step.String()
	t.hitNs = o.atNs
	t.hitConnection = nil
	o.step.faults[f.Kind]++
	aim := world.Aim{Index: index, Step: &o.step.Step, Outcome: f.Kind, Process: o.process}
	fate := "is followed by the " + t.w.Tell(schedule.Title, &f, []*world.Machine{target})
	if f.OnConnection() {
		t.hitConnection = o.end
		f.Bytes = o.cut(f.Bytes)
		aim.Kind = o.onConnection(&f)
		aim.Outcome, fate = outcomeOnConnection(&f)
	} else if !o.step.OnDisk() {
		aim.Outcome += " of " + o.side(target.Addr())
	}
	begin := func() {
		if !world.BeginAimed(t.w, &f, target, aim) {
			return
		}
		o.step.Reachable = true
		o.step.Hits[aim.Outcome]++
		if o.message != nil {
			o.message.Fate = fate
		}
	}
	if f.HoldsSyncs {
		target.Device().HoldSyncs(t.w.Now() + f.DelayNs)
	}
	switch {
	case o.moment == afterOperation && f.DelayNs == 0:
		begin()
	case f.OnConnection(): // its delay counts from the arrival of the message
		t.w.Scheduler.After(0, begin)
	default:
		t.w.Scheduler.After(time.Duration(f.DelayNs), begin)
	}
}

func (o *occurrence) side(machine netmodel.Addr) string {
	if machine == o.from {
		return schedule.SideSender
	}
	return schedule.SideReceiver
}

// cut limits the bytes of a message that pass a fault, so that at least the last one does not.
func (o *occurrence) cut(bytes int64) int64 { return min(bytes, max(o.bytes-1, 0)) }

// onConnection returns what a fault does to the connection of a message.
func (o *occurrence) onConnection(f *schedule.Fault) *world.Kind {
	position := o.position + f.Bytes
	var release func()
	kind := &world.Kind{Begin: func(*world.World, *schedule.Fault, []*world.Machine) {
		switch {
		case f.Kind == schedule.Clog:
			release = o.end.HoldAt(position)
		case f.Kind == schedule.Silence && f.Bytes == 0:
			o.end.SilenceAt(position + o.bytes)
		case f.Kind == schedule.Silence:
			o.end.SilenceAt(position)
		case f.DelayNs > 0:
			o.end.ResetAfter(position+o.bytes, time.Duration(f.DelayNs))
		case f.Closes:
			o.end.CloseAt(position)
		default:
			o.end.ResetAt(position)
		}
	}}
	if f.Kind == schedule.Clog {
		kind.End = func(*world.World, *schedule.Fault, []*world.Machine) { release() }
	}
	return kind
}

// outcomeOnConnection returns runs.Strike.Outcome and timeline.Message.Fate.
func outcomeOnConnection(f *schedule.Fault) (outcome, fate string) {
	switch {
	case f.Kind == schedule.Clog:
		return "held", "is held up for " + schedule.Rounded(f.ForNs).String()
	case f.Kind == schedule.Silence && f.Bytes > 0:
		return "silence", "is cut short by silence"
	case f.Kind == schedule.Silence:
		return "silence", "is followed by silence"
	case f.DelayNs > 0:
		return "reset after", "arrives, and its connection is reset " + schedule.Rounded(f.DelayNs).String() + " later"
	case f.Bytes > 0:
		return "cut short", "is cut short, and its connection ends"
	}
	return "lost", "is lost with its connection"
}
