package cluster

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestDamageStopsExcusing damages a real node, and pretends before and after its repair that it fences the replica.
func TestDamageStopsExcusing(t *testing.T) {
	rot := func(h *host, g env.GroupID) {
		log, _ := h.Process.Node.Log(g)
		name := log.Segments()[0].Name
		h.machine.Device().Rot(name, 70, 1)
		h.c.world.Damaged(h.machine, name, "rot", 70)
	}
	loseDisk := func(h *host, _ env.GroupID) {
		h.c.world.LoseDisk(h.machine, &Fault{Formatted: true}, "disk lost")
		h.machine.StartUnlessDown()
	}
	loseJournalWrite := func(h *host, _ env.GroupID) {
		h.c.world.Inflict(&Fault{Kind: schedule.LostWrite, Area: schedule.AreaJournal}, h.c.world.Machines[:1])
		h.machine.Crash()
		h.machine.StartUnlessDown()
	}
	for name, test := range map[string]struct {
		harm    func(*host, env.GroupID)
		managed bool
		scrub   int64
		lasts   bool
	}{
		"repaired":          {harm: rot, scrub: 1 << 20},
		"never found":       {harm: rot, lasts: true},
		"a lost disk":       {harm: loseDisk},
		"a managed node":    {harm: loseDisk, managed: true},
		"a damaged journal": {harm: loseJournalWrite, managed: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := short(3)
			s.Managed = test.managed
			s.Engine.SegmentBytes = 4 << 10
			s.Engine.CheckpointBytes = 2 << 10
			s.Engine.ScrubBytesPerSecond = test.scrub
			c := afterLoad(t, s)
			h := c.hosts[0]
			g := c.GroupOf(0).ID
			p := h.Process
			excused := func() bool { return c.judge.Events.Fenced(p, &env.Event{Group: g, Cause: wal.ErrDamaged}) }
			test.harm(h, g)
			if !excused() {
				t.Fatal("fresh damage excuses nothing")
			}
			c.k.Run(c.Now() + sim.Time(20*time.Second))
			if c.found.Failed() || excused() != test.lasts {
				t.Errorf("the damage is %+v, and the violations are %v", h.Damage, c.found.Violations())
			}
		})
	}
}
