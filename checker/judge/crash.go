package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// The oracle crash is declared in package world, which finds panics. Nothing excuses these. This file has its rules for
// nodes that stop themselves, fence a replica or refuse a command. An excuse needs both a fault and an error that
// this fault can cause (crash_cause.go).

var (
	noRoom = excuse.Declare(excuse.Excuse{
		Name: "no-room", Oracles: []string{checker.Crash},
		When: "a first start, a start with a further fault, a command or the installation of a snapshot fails for " +
			"lack of room, which the disk has refused",
		Until: "the process exits",
	})
	replicaUnwanted = excuse.Declare(excuse.Excuse{
		Name: "replica-unwanted", Oracles: []string{checker.Crash},
		When: "a replica is fenced as removed or new, or for files that were deleted from a full disk, and is no voter, was not chosen by an operator, or belongs to a deleted partition", Until: "the node has a voter of the group again",
	})
)

// mayFail applies an excuse of the oracle crash.
func (c *Events) mayFail(e *excuse.Excuse, holds bool) bool {
	return c.found.Excuses(checker.Crash, e, holds)
}

// crashed reports a failure that nothing excuses.
func (c *Events) crashed(what string, err error) {
	c.found.ViolateWith(checker.Crash, fmt.Sprintf("%s, although no fault explains it: %v", what, err), stack.Of(err))
}

func (c *Events) diskErred(h *view.Host, why cause) bool {
	return c.mayFail(diskErred, why.has(byDiskError) && h.Refused())
}

func (c *Events) lackedRoom(h *view.Host, why cause) bool {
	return c.mayFail(noRoom, why.has(byNoRoom) && h.RefusedRoom())
}

// JudgePanic reports a panic or a failed assertion that has caused an event. It is also for the events that no other
// oracle gets, such as those of a node on an old copy of its disk.
func (c *Events) JudgePanic(h *view.Host, e *env.Event) {
	if e.Cause != nil && isBug(e.Cause) {
		c.found.ViolateWith(checker.Crash, fmt.Sprintf("node %d: %s", h.ID, e.Text), stack.Of(e.Cause))
	}
}

// judgeInstall is called when a replica could not fetch or install a snapshot.
func (c *Events) judgeInstall(p *view.Process, e *env.Event) {
	h := p.Host
	if !strings.HasPrefix(e.Text, replica.NotInstalled) {
		c.JudgePanic(h, e)
		return
	}
	why := causeOf(e.Cause)
	// A segment that the replica meant to keep was not fetched, so it is missing if it turns out to be damaged.
	if !c.diskErred(h, why) && !c.lackedRoom(h, why) && !c.mayFail(dataDamaged, why.has(byDamage|byMissingFile) && h.Damage.LastsInFiles(e.Group)) {
		c.crashed(fmt.Sprintf("node %d cannot install a staged snapshot of group %d at index %d", h.ID, e.Group, e.Index), e.Cause)
	}
}

// Fenced is called when a node has fenced a replica. It reports whether a fault explains that.
func (c *Events) Fenced(p *view.Process, e *env.Event) (explained bool) {
	why := causeOf(e.Cause)
	if why.has(byRemoval) {
		c.monitor.ObserveRelease(checker.Release{AtNs: c.Now(), Group: uint64(e.Group), Node: uint64(p.Host.ID), Replica: uint64(e.Replica)})
	}
	if explained = c.mayFence(p.Host, c.Groups[e.Group-1], e.Replica, why); !explained {
		c.crashed(fmt.Sprintf("node %d fenced its replica of group %d", p.Host.ID, e.Group), e.Cause)
	}
	return explained
}

// mayFence reports whether a fault explains why a node has fenced a replica.
func (c *Events) mayFence(h *view.Host, g *view.Group, id env.ReplicaID, why cause) bool {
	if g.Unreplicated != nil {
		return c.mayFail(dataDamaged, why.has(byDamage) && h.Damage.LastsInFiles(g.ID))
	}
	votes := slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host == h })
	// On a full disk, a node deletes the files of an unwanted replica before the journal can record its end.
	deleted := c.deleted(h, g)
	halfDeleted := why.has(byNoFiles) && h.Disk().Stats().NoSpace > 0 && (deleted || !slices.Contains(g.Targets, h))
	unwanted := (why.has(byRemoval|byNoID) || halfDeleted) && c.Schedule.Managed && (deleted || !votes)
	notChosen := why.has(byRemoval) && id < g.Since
	ofDamage := byDamage | byRemoval // the group removes a replica that it replaces
	if h.Damage.Node {
		ofDamage |= byNoID | byOldCopy
	}
	if c.Believed.HeardNs != 0 {
		ofDamage |= byContradiction
	}
	return c.mayFail(givenUp, why.has(byOldCopy|byRemoval) && h.GivenUp) || c.mayFail(replicaUnwanted, unwanted || notChosen) ||
		c.diskErred(h, why) || c.mayFail(dataDamaged, why.has(ofDamage) && h.Damage.Lasts(g.ID))
}

// deleted reports whether the partition of a group was deleted. The field Group.Deleted follows the metadata with a delay.
func (c *Events) deleted(h *view.Host, g *view.Group) bool {
	if *c.dropped.of(g) {
		return true
	}
	if g.Deleted || !c.Schedule.Managed || g.IsMetadata || !h.RunsNode() {
		return g.Deleted
	}
	s := cmp.Or(c.Latest(), h.Process.Node.Cluster())
	return s != nil && s.Verdict(g.ID) == metadata.Drop
}

// Failed is called when a node has stopped itself, although the cluster has not given it up. A full disk may end a
// first start or a stop, but neither a later start nor a node that serves.
func (c *Events) Failed(h *view.Host, err error) {
	why := causeOf(err)
	if !c.mayStop(h, why) && (h.Serves() || !c.Starts.mayLackRoom(h) || !c.lackedRoom(h, why)) {
		c.crashed(fmt.Sprintf("node %d stopped itself", h.ID), err)
	}
}

func (c *Events) mayStop(h *view.Host, why cause) bool {
	// Damage that is found while the node serves costs only the replicas that need the damaged bytes.
	ofJournal := why.has(byOldCopy) || (why.has(byDamage) && !h.Serves())
	return c.diskErred(h, why) || c.mayFail(dataDamaged, ofJournal && h.Damage.LastsInJournal()) ||
		c.mayFail(foreignDisk, why.has(byForeignDisk|byDamage) && h.Foreign()) || // the other disk may be empty or damaged
		c.mayFail(givenUp, why.has(byOldCopy) && h.GivenUp)
}

// Refuses is called when a node has not done what an operator wanted, such as a clean stop. `what` says so.
func (c *Events) Refuses(h *view.Host, what string, err error) {
	why := causeOf(err)
	if !c.mayStop(h, why) && !c.lackedRoom(h, why) && !c.mayFail(dataDamaged, why.has(byDamage) && h.Damage.LastsAnywhere()) {
		c.crashed(what, err)
	}
}

// NotFormatted is called when a node could not format a new disk.
func (c *Events) NotFormatted(h *view.Host, err error) {
	if why := causeOf(err); !c.lackedRoom(h, why) && !c.diskErred(h, why) {
		c.crashed(fmt.Sprintf("node %d cannot be formatted again", h.ID), err)
	}
}
