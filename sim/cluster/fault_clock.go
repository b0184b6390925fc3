package cluster

import "github.com/lockstep-log/lockstep/internal/sim/schedule"

// Kinds of faults. docs/schedule.md describes them.
const (
	WallJump = schedule.WallJump
	Drift    = schedule.Drift
	Freeze   = schedule.Freeze
)

func init() {
	kinds[WallJump] = kind{begin: (*Cluster).beginWallJump}
	kinds[Drift] = stacked((*host).applyDrift)
	kinds[Freeze] = healed((*Cluster).beginFreeze, (*Cluster).endFreeze)
}

func (c *Cluster) beginWallJump(f *Fault, targets []*host) {
	for _, h := range targets {
		h.clock.jump(f.LatencyNs)
	}
	c.lookAtClocks()
}

// applyDrift sets the rate of the host's clock. The drifts of all present faults are added.
func (h *host) applyDrift() {
	ppm := h.clock.ownPPM
	for _, f := range h.under(Drift) {
		ppm += f.DriftPPM
	}
	if ppm = max(ppm, -slowestPPM); ppm != h.clock.ppm {
		h.clock.setRate(h.c.k.Now(), ppm)
		h.tick()
	}
}

// tick tells the program of the machine that the clock has changed. A node of the engine need not know it.
func (h *host) tick() {
	if h.process != nil && h.c.guests != nil {
		h.c.guests.Tick(h.id)
	}
}

func (c *Cluster) beginFreeze(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.clock.freeze(c.k.Now())
	}
}

func (c *Cluster) endFreeze(_ *Fault, targets []*host) {
	for _, h := range targets {
		if len(h.under(Freeze)) == 0 {
			h.thaw()
		}
	}
}

// thaw lets the clock continue from the time at which it stopped. Timers that would have fired in
// the meantime are armed again, for the time that was left when the clock stopped.
func (h *host) thaw() {
	h.clock.thaw(h.c.k.Now())
	if p := h.process; p != nil {
		iced := p.heldTimers
		p.heldTimers = nil
		for _, t := range iced {
			t.arm()
		}
	}
	h.tick()
}
