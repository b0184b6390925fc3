package commands

import (
	"fmt"
	"os"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// otherVersion is printed after a command that names a seed. Another version of the program may
// make another schedule from the same seed, but it can still run a saved schedule.
const otherVersion = "    # in this version of the program; for later versions save the schedule with --schedule-out FILE"

// RepeatFailure returns the shell command that repeats a failed run of a sweep.
func RepeatFailure(f *sweep.Failure) string { return repeatFailure(f, "") }

// repeatFailure is RepeatFailure for a sweep that may have had a cluster file.
func repeatFailure(f *sweep.Failure, file string) string {
	command := sweep.Command(program(), "run", file)
	repeat := ""
	if f.Oracle == checker.Nondeterminism {
		repeat = " --repeat 2"
	}
	if f.Schedule != "" {
		if _, err := os.Stat(f.Schedule); err == nil {
			return command + " --schedule " + quote(f.Schedule) + repeat
		}
	}
	return fmt.Sprintf("%s --seed %d --scenario %s%s%s", command, f.Seed, quote(f.Scenario), repeat, otherVersion)
}

// seedOptions returns the options that choose a run by its seed. A test of programs has only one scenario, and so may another guest.
func seedOptions(r *sweep.Registry, seed uint64, scenario string) string {
	if !r.Partitions && len(r.Scenarios) == 1 && sweep.BaseScenario(scenario) == scenario {
		return fmt.Sprintf(" --seed %d", seed)
	}
	return fmt.Sprintf(" --seed %d --scenario %s", seed, quote(scenario))
}

// reproduce returns the shell command that makes the same run again.
func (f *runFlags) reproduce(r *sweep.Registry, out *sweep.Outcome) string {
	command, remark := command(r, "run"), ""
	switch {
	case f.scheduleOut != "":
		command += " --schedule " + quote(f.scheduleOut)
	case f.schedule != "" && f.seeded:
		command += fmt.Sprintf(" --schedule %s --seed %d", quote(f.schedule), out.Seed)
	case f.schedule != "":
		command += " --schedule " + quote(f.schedule)
	default:
		command += seedOptions(r, out.Seed, out.Scenario)
		remark = otherVersion
	}
	if out.Oracle() == checker.Nondeterminism {
		command += fmt.Sprintf(" --repeat %d", f.repeat)
	}
	return command + remark
}
