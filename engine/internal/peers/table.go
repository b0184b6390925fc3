package peers

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Config describes the node that owns a table.
type Config struct {
	Self        env.NodeID
	Tick        time.Duration
	ServesKafka bool
	// Suspension is the time between two ticks after which the node may have missed the messages of the others.
	Suspension time.Duration
}

// Members is the cluster, as far as the node knows it at the time of an event. The table keeps none of the lists.
type Members struct {
	Nodes   []env.NodeID // includes the node itself
	Voters  []env.NodeID // the nodes of which a majority is needed
	Removed []env.NodeID // nodes that have left the cluster, but that some group may still need
}

// hasMajority reports whether a condition holds for most voters.
func (m Members) hasMajority(holds func(env.NodeID) bool) bool {
	count := 0
	for _, node := range m.Voters {
		if holds(node) {
			count++
		}
	}
	return 2*count > len(m.Voters)
}

// Table has a record for each other node, and what follows from all records together.
type Table struct {
	cfg     Config
	peers   []*peer // sorted by id
	unknown peer    // stands for each node without a record, and is never changed

	leaving []env.NodeID // the nodes that have asked to be removed from the in-sync sets
	links   links
	probing probing
	silence silence
	offline offline
}

// peer is the record of another node.
type peer struct {
	id           env.NodeID
	process      process
	disconnected bool // its connection was closed, and not made again
	ended        bool // that happened while its frames still arrived, as at the end of a process
	announcement announcement
	fullUntil    time.Duration // until when its report of a full disk counts
	link         link
	commands     *commands // nil until its process has passed on a command
}

// New returns an empty table.
func New(cfg Config) *Table { return &Table{cfg: cfg} }

// of returns the record of a node for reading.
func (t *Table) of(node env.NodeID) *peer {
	if i, found := t.search(node); found {
		return t.peers[i]
	}
	return &t.unknown
}

// edit returns the record of a node, which it adds if necessary.
func (t *Table) edit(node env.NodeID) *peer {
	i, found := t.search(node)
	if !found {
		t.peers = slices.Insert(t.peers, i, &peer{id: node})
	}
	return t.peers[i]
}

func (t *Table) search(node env.NodeID) (int, bool) {
	return slices.BinarySearchFunc(t.peers, node, func(p *peer, id env.NodeID) int { return cmp.Compare(p.id, id) })
}

// Connected notes that the connection to a node was made.
func (t *Table) Connected(node env.NodeID) {
	p := t.edit(node)
	p.disconnected = false
	p.ended = false
}

// Disconnected notes that the connection to a node was closed.
func (t *Table) Disconnected(node env.NodeID, now time.Duration) {
	p := t.edit(node)
	p.disconnected = true
	p.ended = t.FramesArrive(node, now)
	p.link.probe.void = p.link.probe.sent
}

// IsDisconnected reports whether the connection to a node was closed, and not made again.
func (t *Table) IsDisconnected(node env.NodeID) bool { return t.of(node).disconnected }

// Removed notes that a node has left the cluster. Its settings do not count any more, even if it still runs.
func (t *Table) Removed(node env.NodeID) { t.edit(node).announcement = announcement{} }

// Forget notes that no group needs a removed node any more. Its process stays known, so that late frames are still
// recognized.
func (t *Table) Forget(node env.NodeID) {
	t.edit(node).link = link{}
	t.setLeaving(node, false)
}
