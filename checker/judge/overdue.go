package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// A missed deadline is a minor failure only if the work gets done in the end. So the run goes on, and what is still not
// done after the overtime is stuck. That is a violation of convergence, which is serious.

// oracleTimelyRecovery takes the place of convergence if the cluster recovers in the overtime.
var oracleTimelyRecovery = checker.Declare(checker.Oracle{
	Name: "timely-recovery",
	About: "the cluster recovers within the schedule's healNs after the faults; if it does not within ten " +
		"times as long, `convergence` fails instead",
	Meaning: "After all faults had ended, the cluster recovered too late.",
	Minor:   true,
})

// overtimeFactor is how many times longer the overtime is than the time for the recovery.
const overtimeFactor = 10

// overdueTask is the task that an oracle has last seen to be unfinished after its deadline.
type overdueTask struct {
	oracle string
	seenNs sim.Time
}

// Overtime returns for how long a run goes on to tell late from stuck. It is 0 if the run has failed seriously
// anyway. `tolerated` is the number of serious violations that the overtime is meant to check.
func (c *Recovery) Overtime(tolerated int) sim.Time {
	for _, v := range c.found.Violations() {
		if !checker.IsMinor(v.Oracle) {
			tolerated--
		}
	}
	if tolerated < 0 {
		return 0
	}
	return overtimeFactor * c.Patience()
}

// SettledLate is called when the cluster has recovered in the overtime that has followed NotSettled.
func (c *Recovery) SettledLate() {
	all := c.found.Violations()
	if i := slices.IndexFunc(all, func(v checker.Violation) bool { return v.Oracle == checker.Convergence }); i >= 0 {
		all[i].Oracle = oracleTimelyRecovery
		all[i].Details = fmt.Sprintf("It settled %v later.", schedule.Rounded(c.Now()-all[i].AtNs))
	}
}

// Overdue describes a task that has missed its deadline and is still not done, or returns "".
func (c *Recovery) Overdue() string {
	const betweenLooks = jobsEvery + sim.Time(SampleEvery)
	if c.overdue.oracle == "" || c.Now()-c.overdue.seenNs > betweenLooks {
		return ""
	}
	return fmt.Sprintf("a task that has missed the deadline of %s is not done", c.overdue.oracle)
}

// Stuck is called when a problem has lasted for the whole overtime.
func (c *Recovery) Stuck(problem string, overtime sim.Time) {
	c.found.Violate(checker.Convergence, fmt.Sprintf("the cluster is stuck after a further %v without faults: %s",
		time.Duration(overtime), problem))
}
