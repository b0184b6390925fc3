package sweep

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// sampling shrinks one run of a sweep for one of its violations.
type sampling struct {
	registry  *Registry
	pool      Pool
	job       Job
	signature Signature
	said      string                 // see known.Violation.Said
	known     bool                   // the violation is a known failure
	has       Needs                  // of the original run
	names     []string               // the known failures of that run
	likely    *Needs                 // what all runs of its cause have, if they are many
	pinned    map[int]schedule.Fault // of the original run
	suspects  []schedule.Fault       // see evidence.suspects
	cost      time.Duration
	deadline  time.Time
	step      step

	proc   *process
	best   *Sample
	others []Sample // the further violations in the run of best
	err    error
}

// run returns the sample, and those that it has found on the way for other violations of the run. The error is that of a
// worker that cannot be started.
func (w *sampling) run(ctx context.Context) ([]Sample, error) {
	defer func() {
		if w.proc != nil {
			w.proc.retire()
		}
	}()
	original, err := w.registry.Schedule(w.job)
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithDeadline(ctx, w.deadline)
	defer cancel()
	if w.best == nil { // its story follows
		w.best = &Sample{Job: w.job, Signature: w.signature, Schedule: original.Pin(w.pinned)}
	}
	switch w.step {
	case reduce, finish:
		w.shrink(ctx)
	case trim:
		w.reducer(bounded).removeFaults()
	default:
		w.isolate(w.reducer(bounded))
	}
	if w.best.Story == "" && !w.fails(bounded, w.best.Schedule) {
		return nil, w.err
	}
	if w.known { // no other values were tried
		w.best.Needs.Settings = nil
	}
	return append(w.others, *w.best), w.err
}

// fails makes a run. If it has the violation, its schedule becomes the best one.
func (w *sampling) fails(ctx context.Context, s schedule.Schedule) bool {
	if w.proc == nil {
		if w.proc, w.err = w.pool.start(); w.err != nil {
			return false
		}
		w.proc.budget.limitWall(max(candidateFactor*w.cost, 5*leastCandidateLimit))
	}
	out, alive, err := w.proc.ask(ctx, request{Job: w.job, Schedule: &s, Tell: true})
	if !alive {
		w.proc = nil
	} else if w.proc.peak > w.pool.Budget.recycleBytes() {
		w.proc.retire()
		w.proc = nil
	}
	if err != nil { // also if the guest refuses the schedule
		return false
	}
	all := w.registry.samplesOf(w.job, s, out)
	i := slices.IndexFunc(all, w.accepts)
	if i < 0 {
		return false
	}
	all[i].Effort = w.best.Effort
	w.best, w.others = new(all[i]), slices.DeleteFunc(all, func(one Sample) bool { return one.Signature == w.signature })
	for i := range w.others {
		w.others[i].Effort = PartlyShrunk
	}
	return true
}

// accepts reports whether a sample of a smaller schedule still shows the same bug.
func (w *sampling) accepts(s Sample) bool {
	// A fault that waited in vain in the original run may be injected in a smaller one, and then shows another bug.
	if s.Signature != w.signature || slices.ContainsFunc(s.Needs.Faults, func(kind string) bool { return severe(kind) && !w.has.has(kind) }) {
		return false
	}
	if !saysAlike(s.Run.Violations[s.Index].Said, w.said) {
		return false
	}
	slid := slices.ContainsFunc(s.Run.Violations, func(v known.Violation) bool { return v.Known != "" && !slices.Contains(w.names, v.Known) })
	return w.known || s.Run.Violations[s.Index].Known == "" && !slid
}

// reducer returns a reducer for the best schedule. Unlike Shrink, it spends no runs on checking its result.
func (w *sampling) reducer(ctx context.Context) *reducer {
	r := &reducer{best: w.best.Schedule, width: 1, own: w.registry.Edits, seen: map[[sha256.Size]byte]bool{}}
	r.firstWarmupNs = r.warmupNs(&r.best)
	r.fresh(&r.best)
	r.try = func(candidates []schedule.Schedule) ([]bool, bool) {
		if time.Until(w.deadline) < w.cost {
			return nil, false
		}
		fails := w.fails(ctx, candidates[0])
		if fails {
			w.best.Effort = max(w.best.Effort, PartlyShrunk)
		}
		return []bool{fails}, w.err == nil && ctx.Err() == nil
	}
	return r
}

// isolate finds the kinds of faults and the settings that the violation needs. That takes far fewer runs than Shrink does,
// and is enough to tell causes apart.
func (w *sampling) isolate(r *reducer) {
	only := func(keep func(kind string) bool) Edit {
		return func(s *schedule.Schedule) {
			s.Faults = slices.DeleteFunc(s.Faults, func(f schedule.Fault) bool {
				return !keep(f.Kind) || !slices.ContainsFunc(w.has.Faults, func(injected string) bool { return includes(injected, f.Kind) })
			})
		}
	}
	if len(r.best.Faults) > 1 {
		w.trySuspects(r)
	}
	if w.likely == nil || !r.edits([]Edit{only(func(kind string) bool {
		return slices.ContainsFunc(w.likely.Faults, func(likely string) bool { return (&Needs{Faults: []string{kind}}).has(likely) })
	})}) {
		r.edits([]Edit{only(severe), only(func(string) bool { return true })})
	}
	for _, f := range r.best.Faults { // only a run that lacks nothing else shows that a kind is needed
		r.edits([]Edit{func(s *schedule.Schedule) {
			s.Faults = slices.DeleteFunc(s.Faults, func(other schedule.Fault) bool { return other.Kind == f.Kind })
		}})
	}
	r.edits([]Edit{func(s *schedule.Schedule) {
		for i := range s.Faults {
			if f := &s.Faults[i]; f.Kind != schedule.Crash && includes(f.Kind, schedule.Crash) {
				*f = converted(schedule.Crash, f)[0]
			}
		}
	}})
	if !w.known && len(r.best.Settings) > 0 {
		r.edits(r.settingEdits())
	}
	if !r.over {
		w.best.Effort = Isolated
	}
}

// shrink makes an isolated schedule as small as the time allows.
func (w *sampling) shrink(ctx context.Context) {
	bounded, cancel := context.WithDeadline(ctx, w.deadline.Add(leastRuns*w.cost))
	defer cancel()
	const checks = 6 // about as many runs follow the search
	search := Shrink{
		Pool: w.pool, Edits: w.registry.Edits, Time: time.Until(w.deadline) - checks*w.cost, untied: true,
		Choose: func(v Violation) bool { return v.Known == "" && groupOf(new(v.shown())) == w.signature },
	}
	search.Time = max(search.Time, 1)
	search.Pool.Command = func() (*exec.Cmd, error) { // after Ctrl-C, the search would still check its result
		if err := bounded.Err(); err != nil {
			return nil, err
		}
		return w.pool.Command()
	}
	found, err := search.Run(bounded, w.best.Schedule)
	switch {
	case errors.Is(err, ErrVaries):
		w.best.Story = strings.TrimRight(w.best.Story, "\n") + "\n\nShrinking has stopped: " + err.Error() + "\n"
	case err == nil && w.fails(bounded, found.Schedule) && found.Ended == EndedSmallest:
		w.best.Effort = FullyShrunk
	}
}

// samplesOf returns a sample for each kind of violation in a run that was asked for its stories.
func (r *Registry) samplesOf(job Job, s schedule.Schedule, out *Outcome) (all []Sample) {
	if out.shown == nil || len(out.stories) != len(out.shown.Violations) {
		return nil
	}
	for i := range out.shown.Violations {
		if repeats(out.shown, i) {
			continue
		}
		one := Sample{Job: job, Signature: groupOf(&out.shown.Violations[i]), Schedule: s.Pin(out.Pinned), Run: *out.shown, Index: i, Story: out.stories[i]}
		if v := out.shown.Violations[i]; s.Failure.Recorded() { // perhaps for another violation of this run
			one.Schedule.Failure = FailureOf(Violation{Oracle: v.Oracle, Message: v.Message, Known: v.Known})
			one.Schedule.Failure.Servers = serverNames(out)
		}
		one.Needs = needsOf(out.shown, i)
		maps.DeleteFunc(one.Needs.Settings, func(name, value string) bool { return r.FirstSettings[name] == value })
		if slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.SlowPPM > 0 || f.On != "" && f.Where == "" && f.Nth > 0 }) || len(s.Faults) > 2 {
			one.Needs.Places = nil // most of them do not matter
		}
		all = append(all, one)
	}
	return all
}

// repeats reports whether an earlier violation of a run is in the same group.
func repeats(r *known.Run, i int) bool {
	name, signature := r.Violations[i].Known, groupOf(&r.Violations[i])
	return slices.ContainsFunc(r.Violations[:i], func(v known.Violation) bool { return v.Known == name && groupOf(&v) == signature })
}

// mostStories limits the violations of one run that get a story. Each takes time if the run is long.
const mostStories = 8

// tell returns a story for each violation in Outcome.shown. If the run has not ended, told is nil.
func tell(told *story.Story, out *Outcome) (stories []string) {
	if out.shown == nil {
		return nil
	}
	n := 0
	for i, v := range out.shown.Violations {
		var text strings.Builder
		if x := explanationOf(told, &v); x != nil && n < mostStories && !repeats(out.shown, i) {
			n++
			_ = x.Write(&text) // writing to memory cannot fail
		} else if text.WriteString(v.Message + "\n"); len(v.Stack) > 0 {
			text.WriteString("\nWhere it happened\n  " + strings.Join(v.Stack, "\n  ") + "\n")
		}
		stories = append(stories, text.String())
	}
	return stories
}

func explanationOf(told *story.Story, v *known.Violation) *story.Explanation {
	if told == nil {
		return nil
	}
	all := slices.Concat(told.Violations, told.Expected)
	for _, one := range all {
		if one.Oracle == v.Oracle && one.AtNs == v.AtNs && Clip(one.Message, keptMessage) == v.Message {
			return &story.Explanation{Story: told, Violation: one, Others: len(all) - 1, Lines: shownOfPrograms}
		}
	}
	return nil
}
