package judge

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/view"
	"github.com/lockstep-log/lockstep/internal/sim/excuse"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// The oracle crash is declared in package world, which finds panics. Nothing excuses these. This file has its rules for
// nodes that stop themselves, fence a replica or refuse a command.

var (
	noRoom = excuse.Declare(excuse.Excuse{
		Name: "no-room", Oracles: []string{world.OracleCrash},
		When: "a snapshot cannot be installed or a disk cannot be formatted for lack of room", Until: "the next attempt",
	})
	replicaUnwanted = excuse.Declare(excuse.Excuse{
		Name: "replica-unwanted", Oracles: []string{world.OracleCrash},
		When: "the fenced replica is no voter, was not chosen by an operator, or belongs to a deleted partition", Until: "the node has a voter of the group again",
	})
	machineUnsound = excuse.Declare(excuse.Excuse{
		Name: "machine-unsound", Oracles: []string{world.OracleCrash},
		When:  "a node refuses a command while a fault affects its machine, or after its disk has failed",
		Until: "the fault is over and the process has exited; for damage, until the end of the run",
	})
)

// mayFail applies an excuse of the oracle crash.
func (c *Events) mayFail(e *excuse.Excuse, holds bool) bool {
	return c.found.Excuses(world.OracleCrash, e, holds)
}

// judgeInstall is called when a replica could not fetch or install a snapshot.
func (c *Events) judgeInstall(p *view.Process, e *env.Event) {
	why, refused := strings.CutPrefix(e.Text, replica.NotInstalled)
	if refused && !c.mayFail(diskErred, p.Host.Refused()) && !c.mayFail(dataDamaged, p.Host.Damage.Groups[e.Group]) &&
		!c.mayFail(noRoom, strings.Contains(why, env.ErrNoSpace.Error())) {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d cannot install a staged snapshot of group %d at index %d although its disk is neither damaged nor full: %s", p.Host.ID, e.Group, e.Index, why))
	}
}

// Fenced is called when a node has fenced a replica. It reports whether a fault explains that.
func (c *Events) Fenced(p *view.Process, e *env.Event) (explained bool) {
	if strings.HasPrefix(e.Text, replica.ErrRemoved.Error()) {
		c.monitor.ObserveRelease(checker.Release{AtNs: c.Now(), Group: uint64(e.Group), Node: uint64(p.Host.ID), Replica: uint64(e.Replica)})
	}
	if explained = c.fencedWithCause(p, e); !explained {
		c.found.ViolateWith(world.OracleCrash, fmt.Sprintf("node %d fenced its replica of group %d although its disk was never damaged: %s", p.Host.ID, e.Group, e.Text), e.Stack)
	}
	return explained
}

// fencedWithCause reports whether a fault explains why a node has fenced a replica. A fenced replica is
// out of service.
func (c *Events) fencedWithCause(p *view.Process, e *env.Event) bool {
	if strings.Contains(e.Text, replica.ErrPhase.Error()) {
		return false // ErrPhase means that the replica's state was contradictory: always a bug
	}
	g, h := c.Groups[e.Group-1], p.Host
	if g.Unreplicated != nil {
		return c.mayFail(dataDamaged, g.Members[0].Damaged())
	}
	votes := slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host == h })
	return c.mayFail(givenUp, h.GivenUp) || c.mayFail(replicaUnwanted, notChosen(g, e) || c.Schedule.Managed && (g.Deleted || !votes)) ||
		c.mayFail(diskErred, h.Refused()) || c.mayFail(dataDamaged, h.Damage.Affects(e.Group))
}

// Failed is called when a node has stopped itself, although the cluster has not given it up.
func (c *Events) Failed(h *view.Host, err error) {
	if !c.mayFail(diskErred, h.Refused()) && !c.mayFail(dataDamaged, h.Damage.Node) && !c.mayFail(foreignDisk, h.Foreign()) {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d stopped itself although no fault explains it: %v", h.ID, err))
	}
}

// Refuses is called when a node has not done what an operator wanted, such as a clean stop. `what` says so.
func (c *Events) Refuses(h *view.Host, what string, err error) {
	if !c.mayFail(machineUnsound, !h.Sound()) {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("%s, although nothing is wrong with its machine: %v", what, err))
	}
}

// NotFormatted is called when a node could not format a new disk.
func (c *Events) NotFormatted(h *view.Host, err error) {
	if !c.mayFail(noRoom, errors.Is(err, env.ErrNoSpace) && h.RefusedRoom()) && !c.mayFail(diskErred, h.Refused()) {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d cannot be formatted again: %v", h.ID, err))
	}
}
