package simtest

import (
	"errors"
	"testing"
	"testing/cryptotest"

	"github.com/lockstep-log/lockstep/internal/bubble"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// Programs simulates ordinary Go programs on several machines. For each seed, it calls prepare, which adds machines,
// clients and checks to the world.
func Programs(t *testing.T, prepare func(*World)) {
	t.Helper()
	c, chosen := newCall(t)
	if !chosen {
		return
	}
	if !bubble.Built {
		c.again()
		return
	}
	c.programs(prepare)
}

// idle is the program of a machine that only exists because the simulator needs one.
func idle(m *Machine) error {
	<-m.Context().Done()
	return nil
}

// programs makes the call in the second build.
func (c call) programs(prepare func(*World)) {
	t := c.t
	t.Helper()
	defer c.reach()
	world := &World{t: t} // only the first run in a process uses it
	bubble.Seed(uint64(c.number))
	prepare(world)
	if len(world.machines)+len(world.clients) == 0 {
		world.mistake("there are no programs: add them with World.Machine and World.Client")
	}
	if err := errors.Join(world.mistakes...); err != nil {
		t.Fatal(err)
	}
	if len(world.machines) == 0 {
		world.Machine("idle", idle)
	}
	var stop func()
	world.asserted, stop = watch(t)
	defer stop()
	schedule := func(seed uint64) cluster.Schedule {
		s := world.schedule(seed)
		s.Locks = drawLocks(seed)
		return s
	}
	c.simulate(&explore.Registry{
		Scenarios: []scenarios.Scenario{{Name: "faults", About: "programs on machines that fail", Schedule: schedule}},
		Options: cluster.Options{NewGuests: func(s cluster.World) cluster.Guests {
			cryptotest.SetGlobalRandom(t, s.Kernel().Seed())
			return world.newGuests(s)
		}},
		Alone:      true,
		Difference: world.difference,
	})
}
