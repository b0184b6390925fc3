package simtest

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/sim/explore"
)

// wrongClocks names the programs whose clocks are wrong, which is often the reason of a failure.
func (l *load[S, C, R]) wrongClocks() string {
	var b strings.Builder
	for _, p := range l.programs {
		behind, why := time.Duration(p.seen-p.clock), "the machine was paused, and the schedule has no machineClocks"
		if l.w.MachineClocks() {
			behind = time.Duration(l.w.Scheduler().Now()) - l.w.MachineTime(p.node)
			why = "the clock of the machine has stood still or drifted"
		}
		if behind.Abs() < tick {
			continue
		}
		how := "behind"
		if behind < 0 {
			how, why = "ahead", "the clock of the machine has drifted"
		}
		fmt.Fprintf(&b, "The clock of the programs on node %d is %v %s, because %s.\n", p.node, behind.Abs().Round(time.Millisecond), how, why)
	}
	return b.String()
}

// warnOfOwnClocks says once that a schedule gives faults their older meaning. The output of a worker is not for people.
var warnOfOwnClocks = sync.OnceFunc(func() {
	if flag.Arg(0) != explore.WorkerCommand {
		fmt.Fprintln(os.Stderr, `warning: the schedule has no "machineClocks": true, so a pause leaves the clocks of the programs behind, `+
			"and neither freeze nor drift affects them, as in earlier versions")
	}
})
