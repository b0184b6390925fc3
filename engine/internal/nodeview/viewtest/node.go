// Package viewtest fakes the view of a node, for the tests of its parts.
package viewtest

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Tick is the step in which time passes.
const Tick = 50 * time.Millisecond

// Node is node 1 of a cluster. A test sets its fields, and View shows them. The tables of peers are real ones, so what
// the view says about other nodes follows from the announcements that they exchange.
type Node struct {
	View     *nodeview.View
	Now      time.Duration
	Cluster  *metadata.State
	Replicas []nodeview.Replica

	// Announces may change what a node is about to announce. Unchanged, node N serves Kafka clients at "nodeN:9092".
	Announces func(from env.NodeID, s *peers.Status)
	// OnTick is called at the end of each tick.
	OnTick func()

	members peers.Members
	tables  map[env.NodeID]*peers.Table
	cut     map[[2]env.NodeID]bool
}

// New returns node 1 of a static cluster whose nodes have just started.
func New(nodes env.NodeID) *Node {
	n := &Node{
		Now: Tick, tables: map[env.NodeID]*peers.Table{}, cut: map[[2]env.NodeID]bool{},
		Announces: func(env.NodeID, *peers.Status) {}, OnTick: func() {},
	}
	for id := env.NodeID(1); id <= nodes; id++ {
		n.members.Nodes = append(n.members.Nodes, id)
		n.tables[id] = peers.New(peers.Config{Self: id, Tick: Tick, ServesKafka: true, Suspension: 30 * Tick})
	}
	n.members.Voters = n.members.Nodes
	n.View = &nodeview.View{
		Self: 1, Peers: n.tables[1],
		Now:      func() time.Duration { return n.Now },
		Nodes:    func() []env.NodeID { return slices.Clone(n.members.Nodes) },
		Cluster:  func() *metadata.State { return n.Cluster },
		Hosts:    n.hosts,
		Replica:  n.replica,
		Replicas: func(yield func(nodeview.Replica) bool) { slices.Values(n.Replicas)(yield) },
	}
	return n
}

func (n *Node) hosts(g env.GroupID) bool {
	_, exists := n.replica(g)
	return exists
}

func (n *Node) replica(g env.GroupID) (nodeview.Replica, bool) {
	for _, r := range n.Replicas {
		if r.Group == g && !r.Unreplicated {
			return r, true
		}
	}
	return nodeview.Replica{}, false
}

// Cut breaks the links between a node and others, in both directions.
func (n *Node) Cut(node env.NodeID, others ...env.NodeID) {
	for _, other := range others {
		n.cut[[2]env.NodeID{node, other}] = true
		n.cut[[2]env.NodeID{other, node}] = true
	}
}

// Run lets time pass. Each node judges the silence of the others, as in a static cluster.
func (n *Node) Run(d time.Duration) {
	for end := n.Now + d; n.Now < end; {
		n.Now += Tick
		for _, id := range n.members.Nodes {
			n.tables[id].TickSilence(!n.tables[id].CutOff(), 0, n.members, n.Now)
			n.tables[id].Tick(n.members, n.Now)
			if n.Now%peers.FrequentEvery == 0 {
				n.announce(id)
			}
		}
		n.OnTick()
	}
}

func (n *Node) announce(from env.NodeID) {
	sender := n.tables[from]
	for _, to := range n.members.Nodes {
		if to == from || n.cut[[2]env.NodeID{from, to}] {
			continue
		}
		status := peers.Status{Note: &announce.Note{
			Features: announce.Known, Kafka: fmt.Sprintf("node%d:9092", from), Relayed: sender.RelayTo(to, n.Now),
			Service: &announce.Service{Flags: announce.Frequent, Heard: sender.TellHeard(n.members, n.Now)},
		}}
		if sender.CutOff() {
			status.Note.Service.Flags |= announce.CutOff
		}
		n.Announces(from, &status)
		n.tables[to].Frame(from, 1, 1, n.Now)
		n.tables[to].Announced(from, status, n.members, n.Now)
	}
}
