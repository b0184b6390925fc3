// Package whole tests unchanged programs in the simulator, from go test. A cluster file says which programs run on
// which machines, and which faults are injected: see docs/simulate/cluster-file.md.
//
//	func TestCluster(t *testing.T) { whole.Run(t, "cluster.yaml") }
package whole

import (
	"flag"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
	_ "github.com/lockstep-log/lockstep/sim/programs/image/sources" // for the key image
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Run builds the programs of a cluster file, and runs them with ten seeds, or three with -short. If one fails, Run
// looks for the smallest schedule that fails in the same way, and explains it. The known failures in
// cluster.known.yaml, beside cluster.yaml, are only logged. Run also verifies each failure that sim keep has saved in
// the folder cluster.failures: see Verify.
//
// SIM_SEEDS=1..1000 chooses other seeds, and a command of the simulator may follow -args, as in -args run --seed 7.
// On a system that cannot run whole programs, the test is skipped.
func Run(t *testing.T, file string) {
	t.Helper()
	simulate(t, file, nil, false)
}

// RunSchedule is like Run, but makes only the run of one schedule, which is given as JSON. SIM_SEEDS has no effect on
// it. One run may miss a bug after any change of the programs, so prefer Verify.
//
// A fault may wait for a call site, which the schedule names by file and line. If that code has moved, the fault is
// not injected, and the test logs a warning. It fails instead if the schedule records a violation.
func RunSchedule(t *testing.T, file, scheduleJSON string) {
	t.Helper()
	simulate(t, file, parse(t, scheduleJSON), false)
}

// Verify runs a saved failure and its neighbours, as sim verify does. The test fails if one of them fails, or if too few
// reach the step of the failure. The command sim shrink --go-test writes a test that calls it.
func Verify(t *testing.T, file, scheduleJSON string) {
	t.Helper()
	simulate(t, file, parse(t, scheduleJSON), true)
}

func parse(t *testing.T, scheduleJSON string) *schedule.Schedule {
	t.Helper()
	s, err := schedule.Parse([]byte(scheduleJSON))
	if err != nil {
		t.Fatal(err)
	}
	return &s
}

// simulate runs the schedule, or the seeds if it is nil.
func simulate(t *testing.T, file string, s *schedule.Schedule, verify bool) {
	t.Helper()
	c, chosen := harness.NewCall(t)
	if !chosen {
		return
	}
	c.Schedule = s
	c.Verify = verify
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	if flag.Arg(0) == sweep.WorkerCommand {
		r, err := clusterfile.Inherited()
		if r == nil {
			t.Fatalf("this worker has got no cluster from its test: %v", err)
		}
		c.Simulate(harness.ProgramsTool(r))
		return
	}
	r, release, err := clusterfile.Open(t.Context(), file, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	sources, err := clusterfile.Sources(t.Context(), file)
	if err != nil {
		t.Fatal(err)
	}
	harness.DependOn(t, sources)
	c.Simulate(harness.ProgramsTool(r))
}
