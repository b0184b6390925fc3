package checker

import "time"

// Options of Check.
type Options struct {
	// Porcupine means that the library porcupine also checks linearizability, after our own check.
	Porcupine bool
	// Window is how many operations porcupine checks at once. It checks each partition separately.
	// 0 means DefaultWindow.
	Window int
	// Timeout bounds the wall-clock time that porcupine takes for one window. 0 means
	// DefaultTimeout.
	Timeout time.Duration
}

// Check judges a history with every oracle for which the history has data. It does not check
// whether bytes were durable, because a history has no disk model. Check panics if h.Validate
// returns an error.
func Check(h *History, o Options) Report {
	if err := h.Validate(); err != nil {
		panic("checker: " + err.Error())
	}
	monitor := NewMonitor(Config{Groups: h.Groups}, nil)
	for i := range h.Events {
		monitor.Observe(h.Events[i])
	}
	for i := range h.Samples {
		monitor.ObserveISR(h.Samples[i])
	}
	j := &judge{}
	j.exists(h)
	j.impossible(h)
	for _, p := range partitions(h) {
		if j.incomplete(p) {
			j.unread(p, h.Meta.Complete)
			continue
		}
		j.gapless(p)
		j.written(p, h.Meta.Complete)
		j.ordered(p)
		j.acknowledged(p)
		j.fetched(p)
		j.seen(p)
		j.replicas(p)
		j.compaction(p)
		j.retained(p, trimmedTo(p, monitor, h), h.Meta.Complete)
		j.linearizable(p, o)
	}
	return Merge(monitor.Finish(), Report{Violations: j.violations, Verdicts: j.verdicts(), Excused: j.excuses.Costs()})
}

// judge collects the verdicts of the oracles that judge a whole history.
type judge struct {
	tally
}

// object adds a violation to the report. The operation `op` shows the violation.
func (j *judge) object(o oracle, op *Op, format string, args ...any) {
	j.fail(o, shownBy(op).WithOps(op.Seq), format, args...)
}

// shownBy returns a violation at the time of an operation.
func shownBy(op *Op) Violation {
	if op.Return == 0 {
		return Violation{AtNs: op.CallNs, Seq: op.Seq}
	}
	return Violation{AtNs: op.ReturnNs, Seq: op.Seq}
}

// objectBoth reports a violation that can only be seen by comparing two operations.
func (j *judge) objectBoth(o oracle, op, other *Op, format string, args ...any) {
	j.fail(o, shownBy(op).WithOps(op.Seq, other.Seq), format, args...)
}
