package excuse

// Deadline watches a task that must make progress within a time limit, such as the compaction of one log.
//
// A look at a task that has been due for 1 s of a limit of 30 s cannot fail, so it is no check. A stuck task is
// caught only if the oracle keeps looking for the whole limit. So a check begins when the task becomes due, and
// counts when the limit has passed without a Reset, whether or not the task has finished meanwhile. A check that
// begins and never counts is a cost of the limit. At most one check is open at a time.
//
// The zero value is a task that is not due.
type Deadline struct {
	due      bool
	dueNs    int64 // when the task became due, or last made progress
	progress uint64
	late     bool // it was reported, and is not reported again before it makes progress

	open   *uint64 // while a check is open: the cost of the limit, which includes this check
	openNs int64
}

// Task is what an oracle sees when it looks at a task.
type Task struct {
	NowNs    int64  // by the same clock at each look
	Due      bool   // the task has to be done, and is not finished
	Progress uint64 // when this changes, the time begins anew
	PlusNs   int64  // the value of the limit's Excuse.Plus now
}

// Look updates the deadline. The oracle must also call it while the task is not due. It reports whether a check is
// complete, and whether that check has failed because the task is late.
func (d *Deadline) Look(t *Tally, oracle string, limit *Excuse, task Task) (checked, late bool) {
	if !task.Due || !d.due || task.Progress != d.progress {
		d.due, d.dueNs, d.progress, d.late = task.Due, task.NowNs, task.Progress, false
	}
	waits, limitNs := d.due && !d.late, limit.Limit(task.PlusNs)
	if waits && d.open == nil {
		d.open, d.openNs = t.cost(oracle, limit), d.dueNs
		*d.open++
	}
	checked = d.open != nil && task.NowNs-d.openNs > limitNs && d.Close()
	late = waits && task.NowNs-d.dueNs > limitNs
	d.late = d.late || late
	return checked, late
}

// Reset forgets the task, so that its time begins anew. The oracle calls it instead of Look while another excuse
// applies, or when the task can no longer be seen.
func (d *Deadline) Reset() { *d = Deadline{} }

// Close completes the open check before its time, and reports whether there was one. It is for the end of a run that
// would have waited for the task if that had been stuck.
func (d *Deadline) Close() (checked bool) {
	if d.open == nil {
		return false
	}
	*d.open--
	d.open = nil
	return true
}

// Waiting returns for how long the task has been due without progress. It returns 0 if the task is not due, or was
// reported as late.
func (d *Deadline) Waiting(nowNs int64) (ns int64) {
	if !d.due || d.late {
		return 0
	}
	return nowNs - d.dueNs
}

// Overdue reports whether the task was reported as late, and has made no progress since.
func (d *Deadline) Overdue() bool { return d.late }
