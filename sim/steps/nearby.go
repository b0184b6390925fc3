package steps

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const (
	mostSurveyed = 32  // faults of a schedule
	surveyWindow = 512 // occurrences on each side of a fault
	mostNearby   = 24  // steps for each fault
	nearest      = 3   // steps at which other kinds of faults are suggested, too
)

// survey collects the steps around one fault of the schedule, for runs.Result.Nearby.
type survey struct {
	planned *schedule.Fault
	index   int
	probe   schedule.Fault // the planned fault, as it would be at any step

	before, after []occurrence // at which probe could begin
	earliestNs    int64        // from which a fault that takes its place may wait
	beganNs       int64        // or -1
}

// planSurveys begins a survey for each fault that could wait for a step.
func (t *Tracker) planSurveys() {
	s := t.w.Schedule
	for i := range s.Faults[:min(len(s.Faults), mostSurveyed)] {
		f := &s.Faults[i]
		if schedule.KindOf(f.Kind).Together || slices.Contains([]string{schedule.SlowPlaces, schedule.Drift, schedule.Upgrade}, f.Kind) {
			continue
		}
		v := &survey{planned: f, index: i, probe: t.probeFor(*f), earliestNs: int64(t.config.Warmup), beganNs: -1}
		if f.CutsPower() {
			v.earliestNs = max(v.earliestNs, s.SyncedNs)
		}
		if i > 0 {
			v.earliestNs = max(v.earliestNs, s.Faults[i-1].AtNs)
		}
		v.earliestNs = min(v.earliestNs, f.AtNs)
		t.surveys = append(t.surveys, v)
	}
}

func (t *Tracker) probeFor(f schedule.Fault) schedule.Fault {
	if !f.AtStep() {
		f.DelayNs = 0
		f.HoldsSyncs = false
	}
	f.On = schedule.OnStep
	f.Side = ""
	f.Role = ""
	if !f.OnConnection() {
		return f
	}
	f.Direction = ""
	f.Clients = false
	for i, kinds := range t.config.Permitted { // a request may go on over the connections of other servers
		if len(f.Nodes) > 0 && slices.Contains(kinds, f.Kind) {
			f.Nodes = append(slices.Clip(f.Nodes), uint64(i+1))
		}
	}
	return f
}

func (v *survey) pass(o *occurrence) {
	if len(v.after) == surveyWindow || o.target(&v.probe) == 0 || !o.suits(&v.probe) {
		return
	}
	if v.beganNs >= 0 {
		v.after = append(v.after, *o)
		return
	}
	if len(v.before) == 2*surveyWindow {
		v.earliestNs = max(v.earliestNs, v.before[surveyWindow-1].atNs+1)
		v.before = slices.Delete(v.before, 0, surveyWindow)
	}
	v.before = append(v.before, *o)
}

// centerSurvey notes that a fault of the schedule begins or has found its step.
func (t *Tracker) centerSurvey(planned *schedule.Fault, atNs int64) {
	for _, v := range t.surveys {
		if v.planned == planned && v.beganNs < 0 {
			v.beganNs = atNs
		}
	}
}

// expected returns the occurrences that would probably have come next without the fault: those that followed the last
// step at another time.
func (v *survey) expected() []occurrence {
	if len(v.before) == 0 {
		return nil
	}
	last := len(v.before) - 1
	same := func(o occurrence) bool { return o.step == v.before[last].step }
	for i, o := range slices.Backward(v.before[:last]) {
		if same(o) {
			return v.before[i+1 : last]
		}
	}
	return v.after[slices.IndexFunc(v.after, same)+1:]
}

// nearby returns the faults that could take the place of the surveyed one, the most similar first.
func (t *Tracker) nearby(v *survey) (all []schedule.Fault) {
	var others []schedule.Fault
	seen := map[string]bool{}
	add := func(o *occurrence, past []occurrence) {
		name := t.stableName(o.step)
		if seen[name] {
			return
		}
		seen[name] = true
		f := v.faultAt(name, o, past)
		all = append(all, f)
		if len(all) <= nearest {
			others = append(others, t.otherKinds(&f, o)...)
		}
	}
	expected := v.expected()
	earlier := map[*step]bool{}
	for i := range v.before {
		earlier[v.before[i].step] = true
	}
	for distance := range max(len(v.before), len(v.after)) {
		if i := len(v.before) - 1 - distance; i >= 0 {
			add(&v.before[i], v.before[:i+1])
		}
		if distance < len(expected) {
			add(&expected[distance], nil)
		}
		if distance < len(v.after) && !earlier[v.after[distance].step] { // only the fault may have caused this occurrence
			add(&v.after[distance], nil)
		}
	}
	if v.beganNs < 0 { // its step may have another name now
		score := func(f schedule.Fault) int { return likeness(normalized(v.planned.Where), normalized(f.Where)) }
		slices.SortStableFunc(all, func(a, b schedule.Fault) int { return cmp.Compare(score(b), score(a)) })
	}
	all = all[:min(len(all), mostNearby)]
	return slices.Insert(all, min(len(all), nearest), slices.Concat(v.delayed(all), others)...)
}

// delayed returns a fault that begins at the very time of the surveyed one, after the last step before it.
func (v *survey) delayed(all []schedule.Fault) []schedule.Fault {
	if v.beganNs < 0 || len(v.before) == 0 || v.planned.AtStep() || v.probe.OnConnection() {
		return nil
	}
	f := all[0]
	f.DelayNs = v.beganNs - v.before[len(v.before)-1].atNs
	if f.DelayNs == 0 || f.AtNs == v.beganNs {
		return nil
	}
	return []schedule.Fault{f}
}

// stableName returns a name that survives a rebuild. It has a call site only if the operation has several.
func (t *Tracker) stableName(s *step) string {
	if action := withoutSite(s.Step); t.below[action] <= 1 {
		return action.String()
	}
	f := schedule.Fault{On: schedule.OnStep, Where: s.String()}
	return f.StableWhere()
}

// faultAt returns the fault for an occurrence, which is the last one of past. Without past, it waits for the next
// occurrence of that step.
func (v *survey) faultAt(name string, o *occurrence, past []occurrence) schedule.Fault {
	f := v.probe
	target := o.target(&f)
	f.Where = name
	f.Nodes = []uint64{uint64(target)}
	f.Closes = f.Closes && o.framed && (f.Bytes == 0 || name == v.planned.Where) // see Tracker.complete
	if !f.OnConnection() && !o.step.OnDisk() {
		f.Side = o.side(target)
	}
	f.AtNs = max(f.AtNs, v.beganNs)
	f.Nth = 0
	named := parsePattern(name)
	var times []int64
	for _, earlier := range slices.Backward(past) {
		if earlier.atNs >= v.earliestNs && named.matches(earlier.step) && earlier.target(&f) != 0 {
			times = append(times, earlier.atNs)
		}
	}
	if len(times) > 0 && v.beganNs >= 0 {
		f.AtNs, f.Nth = startOfBurst(times, v.earliestNs)
	}
	return f
}

// otherKinds returns a crash of each server of an occurrence and the loss of its message, as far as the cluster file
// permits them. A wrong fix often copes with only one of these ways to interrupt a request.
func (t *Tracker) otherKinds(f *schedule.Fault, o *occurrence) (all []schedule.Fault) {
	hasReset := f.Kind == schedule.Reset || o.step.OnDisk()
	for _, machine := range [...]netmodel.Addr{o.from, o.to} {
		if t.server(machine) == nil {
			continue
		}
		permitted := t.config.Permitted[machine-1]
		other := schedule.Fault{AtNs: f.AtNs, On: f.On, Nth: f.Nth, Where: f.Where, Nodes: []uint64{uint64(machine)}}
		if !hasReset && slices.Contains(permitted, schedule.Reset) {
			hasReset = true
			other.Kind = schedule.Reset
			all = append(all, other)
		}
		hasCrash := f.Kind == schedule.Crash && slices.Equal(f.Nodes, other.Nodes)
		if !hasCrash && slices.Contains(permitted, schedule.Crash) {
			other.Kind = schedule.Crash
			other.ForNs = int64(10 * time.Millisecond)
			all = append(all, other)
		}
	}
	return all
}
