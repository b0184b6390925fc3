package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// chooser plays the operator who chooses one of several replicas that differ.
type chooser struct {
	c       *Cluster
	choices map[*view.Group]*choice
}

// choice is the state of the next choice in a group.
type choice struct {
	chooseAt sim.Time // when the operator chooses; 0 until a replica has stopped
	chosen   *host    // nil unless a choice is being carried out
	asked    *process // the process that carries it out
	takeover int      // number of completed choices
}

func (ch *chooser) of(g *view.Group) *choice {
	if ch.choices[g] == nil {
		ch.choices[g] = new(choice)
	}
	return ch.choices[g]
}

// follow gets each event before the oracles. It returns false if they must not get it, because it
// belongs to the takeover by a chosen replica.
func (ch *chooser) follow(p *process, e *env.Event) bool {
	c := ch.c
	if e.Group == 0 || int(e.Group) > len(c.Groups) {
		return true
	}
	g := c.Groups[e.Group-1]
	if g.MayDiffer && ch.of(g).chosen == p.host {
		if e.Kind != env.EventRecovered || replica.Takeovers(e.Index) == ch.of(g).takeover {
			return false
		}
		ch.tookOver(p, g, e)
	}
	if e.Kind == env.EventDiffers {
		ch.differs(p, g, e)
	}
	c.judge.Differences.Follow(p.Process, g, e)
	return true
}

// differs is called when a node reports something about replicas that differ.
func (ch *chooser) differs(p *process, g *view.Group, e *env.Event) {
	c := ch.c
	if e.Text == "" || !c.judge.Differences.Judges(p.Process, g) {
		return
	}
	c.judge.Differences.Reported(p.Process, g, e)
	if m := p.member(g.ID); m != nil && p.node.Replica(g.ID).Stopped() {
		c.probes.Reach(probes.ReplicasDiffer)
		// If the schedule cannot make replicas differ, the run has failed. But it must recover, so that the other oracles
		// can say what clients lost.
		g.MayDiffer = true
		m.Fenced, m.Role = true, env.Follower
		c.judge.Outages.ReassessGroup(g)
	}
}

// chooseReplica is called regularly. Some time after a replica has stopped, the operator chooses any side,
// and may first try to restart the nodes.
func (ch *chooser) chooseReplica(g *view.Group) {
	c := ch.c
	d := ch.of(g)
	var stopped []*host
	for _, r := range g.Members {
		if h := c.host(r.Host.ID); h.Awake() && !h.Unaware && h.Status(g.ID).State == engine.StateDiffers && r.ID >= g.Since {
			stopped = append(stopped, h)
		}
	}
	if len(stopped) == 0 {
		return
	}
	draw := sim.NewRand(c.Schedule.Seed, "choose", sim.Mix(uint64(g.ID), uint64(d.chooseAt)))
	switch h := stopped[draw.Pick(len(stopped))]; {
	case d.chooseAt == 0:
		d.chooseAt = c.Now() + sim.Time(draw.Duration(0, 4*time.Second))
	case c.Now() < d.chooseAt:
	case d.chosen == nil && draw.Chance(1, 3):
		d.chooseAt = c.Now() + sim.Time(time.Second)
		c.judge.InSync.LookAtAll()
		for _, h := range stopped {
			h.machine.Crash()
			h.machine.StartUnlessDown()
		}
	case d.chosen == nil:
		if best := ch.longestLike(h, g, stopped); !ch.awaitsLonger(best, g, stopped) {
			d.chosen = best
			ch.askToTakeOver(g)
		}
	case slices.Contains(stopped, d.chosen) && d.asked != d.chosen.process:
		ch.askToTakeOver(g)
	}
}

// longestLike returns the host with the longest log among those that agree with h, as the manual tells the operator.
// A shorter log may be that of a new replica, which lacks records that both sides have.
func (ch *chooser) longestLike(h *host, g *view.Group, stopped []*host) *host {
	end := func(o *host) int64 {
		if log := o.process.node.StoppedLog(g.ID); log != nil {
			return log.EndOffset()
		}
		return 0
	}
	for _, o := range stopped {
		if end(o) > end(h) && !ch.c.judge.Differences.Conflict(g, h.Host, o.Host) {
			h = o
		}
	}
	return h
}

// awaitsLonger reports whether a replica that agrees with the one on h has a longer log, and may still be chosen once
// its node is back and has stopped it. The operator forces a choice only if there is none.
func (ch *chooser) awaitsLonger(h *host, g *view.Group, stopped []*host) bool {
	c := ch.c
	beforeTheStop := []engine.State{engine.StateOpening, engine.StateRepairing, engine.StateServing}
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		o := c.host(r.Host.ID)
		mayStop := !o.Awake() || slices.Contains(beforeTheStop, o.Status(g.ID).State)
		comes := mayStop && !o.Unaware && (!c.Healed() || o.InCore())
		return comes && !slices.Contains(stopped, o) && c.judge.Differences.Extends(g, o.Host, h.Host)
	})
}

func (ch *chooser) askToTakeOver(g *view.Group) {
	d := ch.of(g)
	p := d.chosen.process
	d.asked = p
	p.loop.Do(func() {
		p.node.ChooseReplica(g.ID, func(err error) {
			if err == nil {
				return
			}
			if d.asked = nil; !errors.Is(err, engine.ErrNotStopped) {
				ch.c.judge.Events.Refuses(p.Host, fmt.Sprintf("the replica of group %d on node %d cannot be chosen", g.ID, p.host.ID), err)
			}
		})
	})
}

// tookOver tells the oracles that a chosen replica has recovered under its new id.
func (ch *chooser) tookOver(p *process, g *view.Group, e *env.Event) {
	c, start := ch.c, int64(0)
	if log, ok := p.Node.Log(g.ID); ok {
		start = log.StartOffset()
	}
	*ch.of(g), g.Since = choice{takeover: replica.Takeovers(e.Index)}, e.Replica
	p.member(g.ID).Fenced = false
	c.judge.Differences.Chosen(g)
	c.judge.TakenOver(p.Host, g, e.Replica, start)
	c.probes.Reach(probes.ReplicaChosen)
}
