package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// CrashWorkload tests crashes of node 1 during a procedure, such as the installation of a snapshot.
// A workload is a short run that is always the same. The procedure happens in a known window of
// this run. Each seed of the workload's scenario is a crash point: it selects a disk operation of
// node 1 in the window, and node 1 crashes right after this operation. The seed also selects what
// the crash destroys, and whether node 1 crashes again while it recovers. Afterwards nodes 2 and 3
// are stopped one after the other, so that the quorum needs node 1 and the data that it kept.
type CrashWorkload struct {
	Name  string // the scenario's name without "crashpoints-"
	About string // what node 1 does in the window; it follows "while" in the scenario's description

	// knobs is a function that changes settings of the schedule and may add faults. As a result,
	// the procedure to be tested happens between the times `from` and `until`.
	knobs func(s *cluster.Schedule)

	// from and until are the start and the end of the window in which node 1 crashes, measured from
	// the start of the load.
	from, until time.Duration

	// restarts is true if the schedule already restarts node 1 at the time `from`, before the crash
	// that is tested.
	restarts bool

	// rest is the time between `until` and the stop of node 2. It is long enough for node 1 to become
	// a voter again.
	rest time.Duration

	// shows has the events of node 1 that must happen between `from` and `until`, in this order. If
	// one is missing, the run does not test what it should, and Operations returns an error.
	shows []checker.EventKind
}

// crashSeed is the seed of the simulation in all runs of a CrashWorkload, unless the workload sets
// another one. With the same seed, the runs are equal up to the crash.
const crashSeed = 8

// crashModes are the kinds of crashes. "" ends only the process. The others are the modes of a
// power loss, which determine what happens to unsynced bytes.
var crashModes = []string{"", "all", "prefix", "subset", "torn"}

// recoveriesPerPoint is the number of runs for each combination of a disk operation and a kind of
// crash. In one of these runs the recovery is undisturbed. In the others, node 1 crashes again
// while it recovers.
const recoveriesPerPoint = 3

// crashOutage is how long nodes 2 and 3 are each stopped after the crash of node 1.
const crashOutage = 1200 * time.Millisecond

// Points returns how many different crashes can be tested if node 1 carries out the given number of
// disk operations. Each crash has a seed of its own.
func (w CrashWorkload) Points(operations uint64) uint64 {
	return operations * uint64(len(crashModes)) * recoveriesPerPoint
}

// Scenario returns a scenario in which each seed, from 1 on, selects a different crash of node 1.
func (w CrashWorkload) Scenario() Scenario {
	return Scenario{
		Name:     "crashpoints-" + w.Name,
		About:    "each seed is another crash of node 1, while " + w.About,
		Extra:    true,
		Schedule: w.point,
	}
}

// point returns the schedule for one seed. The seed selects a disk operation of node 1, a kind of
// crash, and a kind of recovery (see recoveriesPerPoint). For one disk operation, consecutive seeds
// go through all pairs of crash and recovery. After that, they continue with the next operation.
// The order of the pairs differs between operations, so that a sweep over every n-th seed also
// contains all pairs.
func (w CrashWorkload) point(seed uint64) cluster.Schedule {
	modes := uint64(len(crashModes))
	at := max(seed, 1) - 1
	operation := at / recoveriesPerPoint / modes
	way := at / recoveriesPerPoint % modes
	again := (at + way + operation) % recoveriesPerPoint
	mode := crashModes[(way+operation)%modes]

	s := w.Base()
	crash := w.crash(int(operation)+1, mode)
	s.Faults = append(s.Faults, crash)
	if again > 0 {
		s.Faults = append(s.Faults, w.crashAgain(crash, sim.NewRand(seed, "crashpoints", 0)))
	}
	first := w.until + w.rest
	second := first + crashOutage + 100*time.Millisecond
	s.DurationNs = int64(second + crashOutage + 500*time.Millisecond)
	s.Faults = append(s.Faults,
		cluster.Fault{AtNs: int64(first), ForNs: int64(crashOutage), Kind: cluster.Crash, Nodes: []uint64{2}},
		cluster.Fault{AtNs: int64(second), ForNs: int64(crashOutage), Kind: cluster.PowerLoss, Nodes: []uint64{3}, Mode: "all"},
	)
	return s
}

// crash returns the fault that ends node 1 right after the disk operation with the given number.
// The first operation after the time w.from has the number 1.
func (w CrashWorkload) crash(operation int, mode string) cluster.Fault {
	f := cluster.Fault{
		AtNs: int64(w.from), ForNs: int64(20 * time.Millisecond), Kind: cluster.PowerLoss, Nodes: []uint64{1},
		On: schedule.OnIO, Nth: operation, Mode: mode,
	}
	if mode == "" {
		f.Kind = cluster.Crash
	}
	return f
}

// crashAgain returns a fault that ends node 1 again while it recovers from the first crash. Usually the
// fault begins after a random number of the recovery's disk operations. Some workloads also restart
// node 1 before the first crash, and the disk operations of that earlier recovery would be counted,
// too. In these workloads, the fault begins at a random time after node 1 has restarted from the first
// crash.
func (w CrashWorkload) crashAgain(crash cluster.Fault, draw *sim.Rand) cluster.Fault {
	second := crash
	second.AtNs, second.On, second.Nth = crash.AtNs+1, schedule.OnRecoveryIO, int(draw.Between(1, 24))
	if draw.Chance(1, 2) {
		second.Kind, second.Mode = cluster.PowerLoss, pick(draw, crashModes[1:]...)
	}
	if w.restarts {
		second.On, second.Nth, second.DelayNs = schedule.OnStart, 0, draw.Between(0, int64(10*time.Millisecond))
	}
	return second
}

func crashPointScenarios() []Scenario {
	var all []Scenario
	for _, w := range CrashWorkloads() {
		all = append(all, w.Scenario())
	}
	return all
}
