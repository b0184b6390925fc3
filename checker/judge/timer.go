package judge

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// timer is the deadline of a task. It remembers the limit that applied while the task was last due.
type timer struct {
	excuse.Deadline
	oracle string
	limit  *excuse.Excuse // nil if the task has never been due
	plusNs int64
	due    bool // the task was due at the last look
}

// Reset forgets the task, so that its time begins anew.
func (t *timer) Reset() { *t = timer{} }

// late looks at a task, and reports once that it has been due for longer than the limit. It must also be called while
// the task is not due.
func (c *Judge) late(t *timer, oracle string, limit *excuse.Excuse, task excuse.Task) bool {
	switch {
	case task.Due:
		t.oracle, t.limit, t.plusNs = oracle, limit, task.PlusNs
	case t.limit == nil:
		return false
	}
	task.PlusNs = t.plusNs
	t.due = task.Due
	late := c.found.Late(oracle, limit, &t.Deadline, task)
	if t.Overdue() {
		c.overdue = overdueTask{oracle, c.Now()}
	}
	return late
}

// allowed returns how long the task may be due.
func (t *timer) allowed() time.Duration {
	if t.limit == nil {
		return 0
	}
	return time.Duration(t.limit.Limit(t.plusNs))
}

// awaited is called if the run would have waited for a stuck task for the given time. If that is more than the task's
// limit, the oracle would have objected, so its open check counts.
func (c *Judge) awaited(t *timer, wait time.Duration) {
	if t.allowed() < wait && t.Close() {
		c.found.Count(t.oracle, 1)
	}
}

// eachMember calls f for the replicas of a group that are in running processes.
func eachMember(g *view.Group, f func(*view.Member)) {
	for _, list := range [...][]*view.Replica{g.Members, g.Others} {
		for _, r := range list {
			if m := r.Current(); m != nil {
				f(m)
			}
		}
	}
}

// timeLimit returns a limit of the nodes that is a time: the value in the schedule, or else the usual one.
func (c *Judge) timeLimit(name string, usual time.Duration) time.Duration {
	return cmp.Or(time.Duration(c.Schedule.Limits[name]), usual)
}
