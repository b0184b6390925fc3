package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleLeavesInSync is the oracle for what Kafka calls a controlled shutdown. The oracle isr-accuracy would allow a node
// to stay in the sets for as long as a follower may lag.
var oracleLeavesInSync = runs.Declare(runs.Subject{Runs: "runs that stop one of three or more replicas while no other fault is planned", In: stopsAlone}, checker.Oracle{
	Name: "leaves-in-sync", About: "a node that stops cleanly has left the in-sync sets when it exits",
	Meaning: "A script for rolling restarts would see full in-sync sets, and stop the next node too early.",
	Minor:   true,
})

const (
	// announceEvery is how often a node announces itself to the others.
	announceEvery = sim.Time(500 * time.Millisecond)
	// mendNoticed is how long a node may not know that a silence has ended. A node that stops does not wait for a
	// leader that, by the last announcement, does not hear it.
	mendNoticed = 2 * announceEvery
)

var stopDisturbed = excuse.Declare(excuse.Excuse{
	Name: "stop-disturbed", Oracles: []string{oracleLeavesInSync},
	When: "during the stop, another fault begins or affects a replica of the group, or the group changes its members " +
		"or has no leader that belongs to the cluster; or a cut, a pause, a loss of messages " +
		"or a delay of 500 ms or more has ended so shortly before the stop " +
		"that two announcements have not arrived since",
	Until: "the next stop",
})

func stopsAlone(s *schedule.Schedule) bool {
	return s.Replication >= 3 && slices.ContainsFunc(s.Faults, func(stop schedule.Fault) bool {
		near := 0
		for _, f := range s.Faults {
			if f.AtNs <= stop.AtNs+int64(time.Second) && f.AtNs+f.ForNs >= stop.AtNs-int64(time.Second) {
				near++
			}
		}
		one := max(stop.Count, len(stop.Nodes)) <= 1 && stop.Role != schedule.RoleAll
		return stop.Kind == schedule.Stop && stop.On == "" && stop.AtNs < s.DurationNs && one && near == 1
	})
}

// Departures is the state of the oracle leaves-in-sync.
type Departures struct {
	*Judge
	processes perProcess[departure]
	stops     int // how many processes were asked to stop; the restart at the end of a run is no fault
	silences  newest[*view.Host, silence]
}

// silence is what the oracle knows about faults that keep the announcements of a host from arriving in time.
type silence struct {
	lasts     bool
	delayNs   int64    // the delay that faults add to its links
	noticedNs sim.Time // when all nodes know that the silence has ended
}

// noteSilence is called when a fault begins or ends.
func (c *Departures) noteSilence() {
	for _, h := range c.Present() {
		s := c.silences.on(h, h)
		if s.lasts { // a message that was sent just now still has the delay, and so has the answer to an earlier one
			s.noticedNs = max(s.noticedNs, c.Now()+mendNoticed+2*s.delayNs)
		}
		s.delayNs = 0
		lossy := false
		for _, f := range h.Under(schedule.Degrade) {
			s.delayNs += f.LatencyNs
			lossy = lossy || f.LossPPM > 0 || f.CorruptPPM > 0
		}
		paused := h.Paused() || len(h.Under(schedule.Freeze)) > 0
		s.lasts = s.delayNs >= announceEvery || lossy || paused || !c.Outages.connectedToAll(h, c.Present())
	}
}

// justMended reports whether a replica of the group may not know yet that a silence has ended.
func (c *Departures) justMended(g *view.Group) bool {
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		return c.Now() < c.silences.on(r.Host, r.Host).noticedNs
	})
}

// departure is what the oracle has seen when a process was asked to stop.
type departure struct {
	groups []*view.Group // those whose in-sync sets it has to leave
	faults int           // how many faults and stops had begun
}

// Stops is called when a process is asked to stop. A group of fewer than three replicas has no majority without it.
func (c *Departures) Stops(p *view.Process) {
	d := c.processes.of(p)
	c.stops++
	d.faults = len(c.Begun()) + c.stops
	for _, g := range c.Groups {
		member := slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host == p.Host })
		if !member || len(g.Members) < 3 || g.IsMetadata || g.Deleted || p.Node == nil {
			continue
		}
		if _, isLog := p.Node.Log(g.ID); !isLog && !g.Coordinates {
			continue // the promise is Kafka's, and does not cover a program's own state machine
		}
		disturbed := c.justMended(g) || !c.calm(g, p.Host) || len(g.LeaderHost().Status(g.ID).ISR) < len(g.Members)
		if !c.found.Excuses(oracleLeavesInSync, stopDisturbed, disturbed) {
			d.groups = append(d.groups, g)
		}
	}
}

// Exits is called when a process has stopped cleanly.
func (c *Departures) Exits(p *view.Process) {
	d := c.processes.of(p)
	for _, g := range d.groups {
		if g.Deleted || c.found.Excuses(oracleLeavesInSync, stopDisturbed, len(c.Begun())+c.stops > d.faults || !c.calm(g, p.Host)) {
			continue
		}
		problem := ""
		if leader := g.LeaderHost(); leader == p.Host {
			problem = fmt.Sprintf("group %d: node %d has stopped cleanly, but has not handed over its leadership", g.ID, p.Host.ID)
		} else if set := leader.Status(g.ID).ISR; slices.Contains(set, p.Host.ID) {
			problem = fmt.Sprintf("group %d: node %d has stopped cleanly, but its leader, node %d, reports the in-sync set %v", g.ID, p.Host.ID, leader.ID, set)
		}
		c.found.Rule(oracleLeavesInSync, problem)
	}
}

// wasRemoved reports whether a host no longer belongs to the cluster. It may still lead, but hears no announcements.
func (c *Departures) wasRemoved(h *view.Host) bool {
	s := c.Latest()
	if s == nil {
		return false
	}
	node, _ := s.Node(h.ID)
	return node.State == metadata.Gone
}

// calm reports whether a group has a leader, and nothing is wrong with it except that a host stops.
func (c *Departures) calm(g *view.Group, stopping *view.Host) bool {
	troubled := func(r *view.Replica) bool {
		h := r.Host
		return !h.Sound() || r.Fenced() || (h != stopping && !h.Serves()) || !c.Outages.connectedToAll(h, c.Present())
	}
	leader := g.LeaderHost()
	if leader == nil || (leader != stopping && c.wasRemoved(leader)) {
		return false
	}
	return !g.Joint && !c.degraded(g) && !slices.ContainsFunc(g.Members, troubled)
}
