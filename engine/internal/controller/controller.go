package controller

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Config has the settings of a Controller. Those without a comment are fields of engine.Config.
type Config struct {
	Self            env.NodeID   // this node
	FirstNodes      []env.NodeID // the nodes that the cluster began with
	GroupTopic      string       // the topic that stores consumer groups
	MaxCommandBytes int          // the largest command that can be replicated

	Tick          time.Duration
	ElectionTicks int
	VoterSilence  time.Duration
	NewTopics     []metadata.Setting
	StateTopic    string
	MovesAtOnce   int
	Rebalance     bool
}

// Env is what a Controller needs from its node.
type Env struct {
	Clock    env.Clock
	Peers    Peers
	Features Features

	// State returns the newest metadata that the node has applied, or nil.
	State func() *metadata.State
	// Replica returns the node's replica of the metadata group.
	Replica func() Replica
	// Propose treats a command like one of an operator, and tells done whether it has taken effect.
	Propose func(cmd metadata.Command, done func(ok bool))

	// BatchLimit returns the size of the largest batch that all nodes accept, and a node that has this limit.
	BatchLimit func() (bytes int, node env.NodeID)
	// InSync returns the nodes with in-sync replicas of a partition, or nothing if they are not known.
	InSync func(*metadata.State, *metadata.Partition) []env.NodeID
}

// Replica is what a Controller reads of a replica.Replica.
type Replica interface {
	Leading() bool
	UpToDate() bool
	Membership() membership.State
}

// Peers is what a Controller reads of a peers.Table.
type Peers interface {
	HeardAt(node env.NodeID) time.Duration
	FramesGoBothWays(node env.NodeID, now time.Duration) bool
	JudgedSilentFor(node env.NodeID, limit time.Duration) bool
}

// Controller owns what the controller remembers between commands: the progress of its planning, the creations that
// it has proposed, and its newest answers. Nothing of that is stored or replicated.
type Controller struct {
	cfg       Config
	env       Env
	planner   planner
	creations []uint64 // the tokens of the creations that it has proposed, and perhaps not applied yet
	answers   answers
}

// New returns a Controller.
func New(cfg Config, e Env) *Controller { return &Controller{cfg: cfg, env: e} }

// FirstNodes returns the nodes that the cluster began with. The caller must not change the list.
func (c *Controller) FirstNodes() []env.NodeID { return c.cfg.FirstNodes }

// Silent reports whether a node has been silent for longer than Config.VoterSilence. Its vote in the metadata group,
// and the replicas that are moving to it, then go to other nodes.
func (c *Controller) Silent(node env.NodeID) bool {
	return c.cfg.VoterSilence > 0 && c.env.Peers.JudgedSilentFor(node, c.cfg.VoterSilence)
}

// offline reports whether a node has been silent for too long to get new partitions, which would lack a replica or
// even a leader from the start.
func (c *Controller) offline(node env.NodeID) bool {
	return c.env.Peers.JudgedSilentFor(node, peers.OfflineAfter)
}

func (c *Controller) leading() bool  { return c.env.Replica().Leading() }
func (c *Controller) upToDate() bool { return c.env.Replica().UpToDate() }

// anyActive reports whether an active node meets a condition.
func anyActive(s *metadata.State, meets func(env.NodeID) bool) bool {
	for n := range s.Nodes() {
		if n.State == metadata.Active && meets(n.ID) {
			return true
		}
	}
	return false
}
