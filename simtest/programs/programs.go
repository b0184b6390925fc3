package programs

import (
	"errors"
	"testing"
	"testing/cryptotest"

	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Run simulates ordinary Go programs on several machines. For each seed, it calls prepare, which adds machines,
// clients and checks to the world.
func Run(t *testing.T, prepare func(*World)) {
	t.Helper()
	c, chosen := harness.NewCall(t)
	if !chosen {
		return
	}
	if !bubble.Built {
		c.Again()
		return
	}
	simulate(c, prepare)
}

// idle is the program of a machine that only exists because the simulator needs one.
func idle(m *Machine) error {
	<-m.Context().Done()
	return nil
}

// simulate makes the call in the second build.
func simulate(c harness.Call, prepare func(*World)) {
	t := c.T
	t.Helper()
	defer c.Reach()
	w := &World{t: t} // only the first run in a process uses it
	bubble.Seed(uint64(c.Number))
	bubble.OnDevice(w.device)
	defer bubble.OnDevice(nil)
	w.cleanups.Cleanups = harness.CleanupsOf(t)
	before := w.cleanups.Count()
	prepare(w)
	if len(w.machines)+len(w.clients) == 0 {
		w.mistake("there are no programs: add them with World.Machine and World.Client")
	}
	if err := errors.Join(w.mistakes...); err != nil {
		t.Fatal(err)
	}
	w.serves = len(w.machines) > 0 && len(w.clients) > 0
	if len(w.machines) == 0 {
		w.Machine("idle", idle)
	}
	var stop func()
	w.asserted, stop = harness.Watch(t)
	defer stop()
	w.cleanups.prepared = w.cleanups.TakeAfter(before)
	defer w.cleanUpUnused()
	c.Simulate(harness.ProgramsTool(&sweep.Registry{
		Scenarios: []runs.Scenario{{Name: "faults", About: "programs on machines that fail", Schedule: w.schedule}},
		Guest: world.FuncWith((*schedule.Kind).ForTests, func(s *world.World) world.Guest {
			cryptotest.SetGlobalRandom(t, s.Scheduler.Seed())
			return w.newGuest(s)
		}),
		Alone:      true,
		Difference: w.difference,
	}))
}
