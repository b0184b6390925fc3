package checker

import "github.com/lockstep-log/lockstep/checker/excuse"

// These oracles guard every simulated run, whatever its guest. Their failures leave no history that could be judged, so
// the simulated world or the tools report them.
const (
	Crash          = "crash"          // a program or the run has panicked or stopped itself, or its worker has died
	Hang           = "hang"           // the run is in a livelock, stands still or takes too much real time
	Memory         = "memory"         // the worker process has exceeded its memory budget
	NothingProven  = "nothing-proven" // no operation has succeeded, so the oracles had nothing to check
	Nondeterminism = "nondeterminism" // two runs of the same schedule had different traces
)

var (
	_ = Declare(Oracle{
		Name: Crash, About: "neither the simulator nor a node panics, and no node stops itself or fences a group",
		Meaning: "A node stopped although nothing was wrong with its machine.",
	})
	_ = Declare(Oracle{
		Name: Hang, About: "a run neither stands still nor works without end, and ends within sweep --seed-timeout, " +
			"if that is given",
		Meaning: "The nodes worked without end, although the clients did not ask for so much.",
	})
	_ = Declare(Oracle{
		Name: Memory, About: "a run does not exceed its memory limit (sweep --worker-memory)",
		Meaning: "The run needed too much memory.",
	})
	_ = Declare(Oracle{
		Name: NothingProven, About: "at least one operation succeeded",
		Meaning: "No operation succeeded, so the run has proven nothing.",
	})
	_ = Declare(Oracle{
		Name: Nondeterminism, About: "the same schedule gives the same hash when it is repeated " +
			"(run --repeat, sweep --audit)",
		Meaning: "Two runs of the same schedule were different.",
	})
)

// BurstOfEvents is how many events too many a run may have before it counts as a livelock.
var BurstOfEvents = excuse.Declare(excuse.Excuse{
	Name: "burst-of-events", Oracles: []string{Hang},
	When: "the nodes are busier than time and requests explain only for a while",
	UpTo: 500_000, Unit: "events", Plus: "1000 for each replica",
})
