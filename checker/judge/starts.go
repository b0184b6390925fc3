package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleStarts is the oracle for starts on a full disk. Only a running node can delete records, so one that waits
// for room may wait for ever. The oracle convergence cannot see that, because each full disk has room again in the end.
var oracleStarts = runs.Declare(runs.Subject{
	Runs: "runs that kill a node while all disks are full", In: killsOnFullDisks,
}, checker.Oracle{
	Name: "start-without-room", About: "a node that has run before starts and opens its replicas on a full disk",
	Meaning: "A node waits for room that it could only make by running.",
})

func killsOnFullDisks(s *schedule.Schedule) bool {
	return slices.ContainsFunc(s.Faults, func(full schedule.Fault) bool {
		return full.Kind == schedule.FullDisk && full.Role == schedule.RoleAll &&
			slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool {
				kills := f.Kind == schedule.Crash || f.Kind == schedule.PowerLoss
				return kills && f.AtNs > full.AtNs && f.AtNs < full.AtNs+full.ForNs
			})
	})
}

var (
	startTime = excuse.Declare(excuse.Excuse{
		Name: "start-time", Oracles: []string{oracleStarts},
		When: "the process has only just begun", For: 3 * time.Second,
	})
	startHindered = excuse.Declare(excuse.Excuse{
		Name: "start-hindered", Oracles: []string{oracleStarts},
		When:  "the machine has a further fault, or its disk is damaged",
		Until: "nothing is wrong with the machine but that its disk is full",
	})
)

// Starts is the state of the oracle start-without-room.
type Starts struct {
	*Judge
	processes perProcess[starting]
	served    map[*view.Host]*view.Process // the first process that has served from the host's present disk
}

type starting struct {
	opens  timer
	opened bool
}

// judgeStart is called regularly.
func (c *Starts) judgeStart(h *view.Host) {
	switch {
	case h.Blank:
		delete(c.served, h)
	case c.served[h] == nil && h.Serves():
		c.served[h] = h.Process
	}
	if !c.restarts(h) {
		return
	}
	own := c.processes.of(h.Process)
	if own.opened {
		return
	}
	waits := c.unopened(h)
	full := h.RefusedRoom() && len(h.Under(schedule.FullDisk)) > 0
	own.opened = waits == ""
	switch {
	case !full || c.found.Excuses(oracleStarts, startHindered, startIsHindered(h)):
		own.opens.Reset()
	case own.opened:
		own.opens.Reset()
		c.found.Count(oracleStarts, 1)
	case c.late(&own.opens, oracleStarts, startTime, excuse.Task{NowNs: c.Now(), Due: true}):
		c.found.Violate(oracleStarts, fmt.Sprintf("node %d has not opened %s on its full disk within %v",
			h.ID, waits, own.opens.allowed()))
	}
}

// restarts reports whether the host runs a node that is not stopping, and is not the first to serve from its disk.
func (c *Starts) restarts(h *view.Host) bool {
	first := c.served[h]
	return first != nil && first != h.Process && h.RunsNode() && !h.Process.Stopping()
}

// mayLackRoom reports whether a node that does not serve may end because its disk has no room.
func (c *Starts) mayLackRoom(h *view.Host) bool { return !c.restarts(h) || startIsHindered(h) }

// unopened names a part of its directory that the node has not opened yet, or returns "".
func (c *Starts) unopened(h *view.Host) string {
	if !h.Process.Ready() {
		return "its journal and its replicas"
	}
	hasEntries := func(r *view.Replica) bool { return r.Host == h && r.Truth.Durable > 0 }
	for _, g := range c.Groups {
		m := h.Process.Known(g)
		stored := slices.ContainsFunc(g.Members, hasEntries)
		if stored && !g.Deleted && h.Status(g.ID).State == engine.StateOpening && (m == nil || !m.Recovered) {
			return fmt.Sprint("group ", g.ID)
		}
	}
	return ""
}

func startIsHindered(h *view.Host) bool {
	other := func(f *schedule.Fault) bool { return f.Kind != schedule.FullDisk }
	return h.Paused() || h.Foreign() || h.Damage.LastsAnywhere() || slices.ContainsFunc(h.Faults(), other)
}
