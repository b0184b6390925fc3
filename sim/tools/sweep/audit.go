package sweep

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// AuditAll is the value of Sweep.Audit that means "repeat all passing runs". Sweep.Audit says how
// many of a million passing runs are repeated.
const AuditAll = 1_000_000

// audited reports whether to repeat the run of a job if the run passes. The result depends only on
// Audit and the job, so that all sweeps with the same Audit repeat the same runs.
func (s *Sweep) audited(job Job) bool {
	return sim.Mix(job.Seed, sim.Sum([]byte(job.Scenario)), sim.Sum([]byte("audit")))%AuditAll < s.Audit
}

// audit repeats a run that passed, in the same worker. If the second run is different, that counts as
// a failure (checker.Nondeterminism).
func (s *Sweep) audit(ctx context.Context, p *process, f *finished) (alive bool) {
	again, alive, err := p.ask(ctx, request{Job: f.job})
	if err != nil {
		return alive
	}
	f.audited = true
	dir := s.folder(f.job)
	switch {
	case !alive:
		failAsNondeterministic(f, fmt.Sprintf("hash %v, and the repeated run failed: %s", f.out.Hash, again.Violations[0].Message))
		f.extra = s.keepSchedule(dir, f)
		return false
	case f.out.Unlike(again) == "":
		return true
	}
	failAsNondeterministic(f, f.out.Unlike(again))
	if s.kept.Add(1) > int64(s.Keep) {
		f.extra = s.keepSchedule(dir, f)
		return true
	}
	if _, alive, err = p.ask(ctx, request{Job: f.job, Dir: dir}); err != nil || !alive {
		f.extra = s.keepSchedule(dir, f)
		return alive
	}
	return s.addDivergence(ctx, p, f)
}

// failAsNondeterministic marks a run as failed, because a repetition of it was different. It adds a
// violation that says so, at the beginning of the run's list of violations.
func failAsNondeterministic(f *finished, how string) {
	if len(f.out.Violations) > 0 {
		how += fmt.Sprintf("; the first run failed with %q", f.out.Violations[0].Message)
	}
	f.out.Passed = false
	f.out.Violations = append([]Violation{{Oracle: checker.Nondeterminism, Message: how}}, f.out.Violations...)
}

// Nondeterministic returns the number of runs that were different when they were repeated.
func (r *Report) Nondeterministic() (n int) {
	for _, f := range r.Failures {
		if f.Oracle == checker.Nondeterminism {
			n++
		}
	}
	return n
}

// addDivergence repeats a failed run and compares its events with the recorded trace. If an event
// differs, it adds a description of the first such event to the message of the failure. It then
// ends the worker, because no other simulation may run in a process after a difference (see
// Registry.Replay).
func (s *Sweep) addDivergence(ctx context.Context, p *process, f *finished) (alive bool) {
	const tries = 8 // a run that does not always repeat may do so by chance
	for range tries {
		var out *Outcome
		var err error
		trace := filepath.Join(s.folder(f.job), TraceName)
		if out, alive, err = p.ask(ctx, request{Job: f.job, Replay: trace}); err != nil || !alive {
			break
		}
		if out.Oracle() == checker.Nondeterminism {
			f.out.Violations[0].Message += "; " + out.Violations[0].Message
			break
		}
	}
	if alive {
		p.retire()
	}
	return false
}

// Repeat makes a run once more, and compares it with the trace file of the first run. It returns a description of
// the first event that differs, or "" if the runs are equal. After a difference, no other simulation may run in this
// process (see Registry.Replay).
func (r *Registry) Repeat(s schedule.Schedule, trace string, first *Outcome) (differs string, err error) {
	var out *Outcome
	job := Job{s.Scenario, s.Seed}
	if r.Alone {
		out, err = r.elsewhere(request{Job: job, Schedule: &s, Replay: trace})
	} else {
		out, err = r.replayed(job, trace)
	}
	switch {
	case err != nil:
		return "", err
	case out.Hash != first.Hash && len(out.Violations) > 0:
		return out.Violations[0].Message, nil
	default:
		return first.Unlike(out), nil
	}
}

// Unlike says how a repetition of the run differs from it, or returns "". Equal hashes are not enough, because a check
// may depend on something that the trace does not have.
func (o *Outcome) Unlike(again *Outcome) string {
	verdict := func(o *Outcome) string {
		text := "passed"
		if !o.Passed {
			text = "failed with " + o.Oracle()
		}
		if names := o.KnownNames(); len(names) > 0 {
			text += " (known: " + strings.Join(names, ", ") + ")"
		}
		return text
	}
	switch {
	case again.Hash != o.Hash:
		return fmt.Sprintf("hash %v, and %v in the repeated run", o.Hash, again.Hash)
	case verdict(again) != verdict(o):
		return fmt.Sprintf("the run %s, and the repeated run %s, although their events are equal", verdict(o), verdict(again))
	default:
		return ""
	}
}

// replayed repeats the run that a trace file has recorded. If an event differs, the outcome is a
// checker.Nondeterminism violation whose message describes the first such event.
func (r *Registry) replayed(job Job, path string) (*Outcome, error) {
	trace, err := OpenTrace(path)
	if err != nil {
		return nil, err
	}
	out, d, err := r.Replay(trace)
	if d == nil || err != nil {
		return out, err
	}
	return died(job, checker.Nondeterminism, r.differs(d)), nil
}

func eventText(e *sim.Event) string {
	if e == nil {
		return "none"
	}
	return Describe(*e)
}
