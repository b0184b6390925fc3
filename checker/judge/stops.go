package judge

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleCleanStop is the oracle for nodes that are asked to stop.
var oracleCleanStop = runs.Declare(runs.Subject{Runs: "runs that stop nodes cleanly", In: func(s *schedule.Schedule) bool {
	return s.Restart == schedule.Stop || runs.HasFault(s, schedule.Stop)
}}, checker.Oracle{
	Name: "clean-stop", About: "a node that is asked to stop does so soon",
	Meaning: "A node hangs while it stops, so an init system would have to kill it.",
})

// SoundStopLimit is how long a clean stop may take on a machine with a good disk.
const SoundStopLimit = 30 * time.Second

var (
	stopTime = excuse.Declare(excuse.Excuse{
		Name: "stop-time", Oracles: []string{oracleCleanStop}, When: "the node has only just been asked to stop", For: SoundStopLimit,
	})
	stopsUnsound = excuse.Declare(excuse.Excuse{
		Name: "stop-on-unsound-machine", Oracles: []string{oracleCleanStop},
		When: "another fault is in force on the machine, or its disk has failed or is damaged", Until: "the process is killed",
	})
)

// Stops is called when a node is asked to stop. The run waits until it has stopped or is late.
func (c *Deadlines) Stops(h *view.Host) {
	if h.Sound() {
		c.found.Count(oracleCleanStop, 1)
	}
}

// Stopping is called again and again while a process takes long to stop. It reports whether the process may take
// longer. If it may not, and no fault explains the time, that is a violation.
func (c *Deadlines) Stopping(h *view.Host, waited time.Duration) bool {
	switch {
	case c.found.Excuses(oracleCleanStop, stopsUnsound, !h.Sound()):
	case c.found.Allows(oracleCleanStop, stopTime, int64(waited)+1, 0): // the next call would come after the limit
		return true
	default:
		c.found.Rule(oracleCleanStop, fmt.Sprintf("node %d has not stopped within %v, although nothing is wrong with its machine", h.ID, SoundStopLimit))
	}
	return false
}
