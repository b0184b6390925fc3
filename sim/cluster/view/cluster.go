package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/world"
)

// MetadataGroup is the raft group with the metadata of a cluster: its topics, nodes and the placement
// of replicas. Partitions get the next group ids in the order of their creation. No id is reused, so
// the list Cluster.Groups only grows.
const MetadataGroup env.GroupID = 1

// RetentionEvery is how often simulated nodes look for records to delete. It is shorter than on real nodes.
const RetentionEvery = time.Second

// JournalDir is the directory with all files of a node's journal, including spare ones.
const JournalDir = "journal"

// Cluster is what is known about all nodes.
type Cluster struct {
	*world.State

	Hosts  []*Host  // the index is the node id - 1
	Groups []*Group // the index is the group id - 1
	Loaded []*Group // the groups of the topic that the clients use, by partition

	// Config returns the configuration of a node.
	Config func(env.NodeID) engine.Config
	// Journals is the journal configuration of node 1. The oracles use its size limit for all
	// nodes, because the journals of all nodes have the same limit.
	Journals journal.Config
	// OwnMachine says that the replicas have a user's state machine in place of the log.
	OwnMachine bool

	MovedNs  sim.Time // when a partition was last created, or got other target nodes
	TakenNs  sim.Time // when an operator let the last node continue alone; 0 if this did not happen
	Believed Believed
}

// Believed says since when the promises of raft are void. It is zero as long as nobody has relied on an old copy.
type Believed struct {
	CopiedNs sim.Time // when the copy was made
	HeardNs  sim.Time // when a node that could not recognize it got its first message of raft
}

// Present returns the nodes of the cluster. It omits machines that have not joined yet or were
// removed. The caller must not change the list.
func (c *Cluster) Present() []*Host {
	if !slices.ContainsFunc(c.Hosts, (*Host).Absent) {
		return c.Hosts
	}
	return slices.DeleteFunc(slices.Clone(c.Hosts), (*Host).Absent)
}

// Core returns the nodes that were healed after the faults.
func (c *Cluster) Core() []*Host {
	return slices.DeleteFunc(slices.Clone(c.Hosts), func(h *Host) bool { return !h.InCore() })
}

// Connected reports whether two hosts can communicate in both directions.
func (c *Cluster) Connected(a, b *Host) bool { return a.Reaches(b.MachineState) }

// GroupOf returns the group of a partition of the load's topic.
func (c *Cluster) GroupOf(partition int32) *Group { return c.Loaded[partition] }

// Latest returns the newest metadata of all nodes that serve.
func (c *Cluster) Latest() (newest *metadata.State) {
	for _, h := range c.Hosts {
		if !h.Serves() {
			continue
		}
		if s := h.Process.Node.Cluster(); s != nil && (newest == nil || s.Version() > newest.Version()) {
			newest = s
		}
	}
	return newest
}

// Working reports whether the group's newest leader runs, is not paused, and is connected to a
// quorum.
func (c *Cluster) Working(g *Group) bool {
	h := g.LeaderHost()
	if h == nil || !h.Awake() {
		return false
	}
	reached := 0
	for _, r := range g.Members {
		if r.Host.Awake() && !r.Fenced() && c.Connected(h, r.Host) {
			reached++
		}
	}
	return reached >= g.Quorum()
}

// MustKeepUp reports whether a replica must get all entries and return to the in-sync set after the
// faults. This applies to the replicas on nodes that were healed.
func (c *Cluster) MustKeepUp(r *Replica) bool { return r.Host.InCore() }

// CountKeepingUp returns the number of a group's replicas that must keep up (see MustKeepUp).
func (c *Cluster) CountKeepingUp(g *Group) int {
	n := 0
	for _, r := range g.Members {
		if c.MustKeepUp(r) {
			n++
		}
	}
	return n
}

// Acknowledgeable reports whether the cluster must acknowledge writes to a group now.
func (c *Cluster) Acknowledgeable(g *Group) bool {
	if g.Unrecoverable != "" {
		return false
	}
	if g.Unreplicated != nil {
		return c.Healed() && c.unreplicatedAcknowledges(g)
	}
	return c.Healed() && c.CountKeepingUp(g) >= g.Part.MinISR
}

// unreplicatedAcknowledges reports whether an unreplicated partition must acknowledge writes after
// it was healed. If its disk was damaged, it may refuse to serve, and then need not acknowledge
// writes.
func (c *Cluster) unreplicatedAcknowledges(g *Group) bool {
	r := g.Members[0]
	return c.MustKeepUp(r) && (!r.Damaged() || g.UnreplicatedHost() != nil)
}

// UsualFactor returns the default replication factor: three, or the number of nodes if there are
// fewer. Nodes that are starting or draining count as nodes. While a node is being removed,
// the result is 0. The default is then unknown, because the cluster may already have stopped
// counting this node.
func (c *Cluster) UsualFactor() int {
	count := 0
	for _, h := range c.Hosts {
		if h.Leaving && !h.Removed {
			return 0
		}
		if !h.Absent() {
			count++
		}
	}
	return min(metadata.UsualFactor, count)
}

// CheckedGroups describes the initial states of the groups that exist, for package checker.
func (c *Cluster) CheckedGroups() []checker.Group {
	var groups []checker.Group
	for _, g := range c.Groups {
		if !g.Deleted {
			groups = append(groups, c.Checked(g))
		}
	}
	return groups
}

// Checked describes the initial state of a group for the oracles.
func (c *Cluster) Checked(g *Group) checker.Group {
	p := &g.Part
	out := checker.Group{ID: uint64(g.ID), Topic: p.Topic, Partition: p.Partition, MinISR: p.MinISR, Unreplicated: p.Unreplicated}
	if c.Schedule.Managed {
		out.MinISR = 0 // min ISR can change, so the judge puts the present value into the event of each acknowledgement
	}
	if g.IsMetadata {
		// Their first ids are those of their nodes.
		for i := hosting.InitialVoters(c.Schedule.Nodes); i < c.Schedule.Nodes; i++ {
			out.Learners = append(out.Learners, uint64(i+1))
		}
	}
	for _, r := range g.Members {
		out.Members = append(out.Members, checker.Member{Replica: uint64(cmp.Or(r.First, r.ID)), Node: uint64(r.Host.ID)})
	}
	return out
}
