package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// Kinds of faults. docs/schedule.md describes them.
const (
	Crash     = schedule.Crash
	PowerLoss = schedule.PowerLoss
	Stop      = schedule.Stop
	Pause     = schedule.Pause
)

func init() {
	kinds[Crash] = healed((*Cluster).beginCrash, (*Cluster).release)
	kinds[PowerLoss] = healed((*Cluster).beginPowerLoss, (*Cluster).release)
	kinds[Stop] = healed((*Cluster).beginStop, (*Cluster).release)
	kinds[Pause] = healed((*Cluster).beginPause, (*Cluster).endPause)
}

// lossModes maps the modes of a power loss in a schedule to those of the disk model.
var lossModes = map[string]diskmodel.LossMode{
	"": diskmodel.LossAny, "any": diskmodel.LossAny, "all": diskmodel.LoseAll,
	"prefix": diskmodel.KeepPrefix, "subset": diskmodel.KeepSubset, "torn": diskmodel.TornSector,
}

func (c *Cluster) beginCrash(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.down++
		if h.process != nil {
			c.count.crashes++
			if h.process.failed == nil && !h.process.ready {
				c.count.crashesInRecovery++
			}
		}
		h.crash()
	}
}

func (c *Cluster) beginPowerLoss(f *Fault, targets []*host) {
	for _, h := range targets {
		h.down++
		c.count.powerLosses++
		c.countLoss(h.powerLoss(lossModes[f.Mode]))
	}
}

func (c *Cluster) beginStop(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.down++
		h.stop()
	}
}

const (
	// stopLimit is how long a clean stop may take if something is wrong with the machine. After that the process is
	// killed, as an init system would do.
	stopLimit = 2 * time.Second
	// soundStopLimit is how long a clean stop may take on a machine with a good disk.
	soundStopLimit = 30 * time.Second
)

// stop ends the host's process cleanly, or kills it if it does not serve. The process starts again at once, unless
// a fault keeps the host down.
func (h *host) stop() {
	c, p := h.c, h.process
	if !h.serves() {
		h.crash()
		return
	}
	c.count.stops++
	p.stopping = true
	gone := func() {
		if h.process == p {
			c.lookAtAll()
			h.crash()
			h.startUnlessDown()
		}
	}
	if c.guests != nil {
		c.guests.Stop(h.id)
		c.k.After(stopLimit, gone)
		return
	}
	p.loop.Do(func() {
		p.node.Stop(func(err error) {
			if err != nil && h.sound() {
				c.found.Violate(oracleCrash, fmt.Sprintf("node %d cannot stop cleanly although nothing is wrong with its machine: %v", h.id, err))
			}
			c.k.After(0, gone)
		})
	})
	h.awaitStop(p, 0, gone)
}

// awaitStop kills a process that takes too long to stop. If no fault explains that, it is a violation.
func (h *host) awaitStop(p *process, waited time.Duration, kill func()) {
	h.c.k.After(stopLimit, func() {
		switch waited += stopLimit; {
		case h.process != p:
		case !h.sound():
			kill()
		case waited < soundStopLimit:
			h.awaitStop(p, waited, kill)
		default:
			h.c.found.Rule(OracleDeadlines, fmt.Sprintf("node %d has not stopped within %v, although nothing is wrong with its machine", h.id, waited))
			kill()
		}
	})
}

// sound reports whether no fault but a stop is in force on the host, and its disk has never failed its process.
func (h *host) sound() bool {
	return !slices.ContainsFunc(h.faults, func(f *Fault) bool { return f.Kind != Stop }) && h.paused == 0 &&
		!h.refused() && h.disk.Stats().NoSpace == h.roomRefusals && !h.foreign && !h.damage.any()
}

// release is called at the end of a fault that kept its targets down. It starts each target again,
// unless another fault still keeps it down.
func (c *Cluster) release(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.down--
		h.startUnlessDown()
	}
}

func (c *Cluster) beginPause(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.pause()
		c.count.pauses++
	}
}

func (c *Cluster) endPause(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.paused--
		h.resume()
	}
}
