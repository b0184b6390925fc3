package rollback

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Env is what a Detector needs from its node.
type Env struct {
	Self  env.NodeID
	Clock env.Clock
	Disk  env.Disk
	Tasks *env.Tasks
	Peers *peers.Table

	// Members returns the nodes of the cluster, and TakesPart whether one of them has ever joined it.
	Members   func() peers.Members
	TakesPart func(env.NodeID) bool
	// Registered returns what the metadata has about a node's disk, or zeros.
	Registered func(env.NodeID) (life, incarnation uint64)

	Send func(to env.NodeID, m wire.Message)
	// Announce sends a node any message, so that it gets a frame with a new stamp.
	Announce func(to env.NodeID)

	// SaveClock appends the state of the cluster's clock, which is stored in the same files.
	SaveClock func(dst []byte) []byte
	// RolledBack is called once, when this node's own directory turns out to be rolled back. mayReturn is false if
	// the cluster has given the node up.
	RolledBack func(proof string, mayReturn bool)
	// Fail ends the node after a write or a sync has failed.
	Fail func(error)
}

// Journal is what a Detector reads of a journal.Journal.
type Journal interface {
	Disk() uint64
	Life() uint64
	Incarnation() uint64
	Mark() journal.Mark
	History() []byte
}

// Detector owns what a node knows about the journals of other nodes and about the origin of its own directory, and the
// files in which that is stored.
type Detector struct {
	env      Env
	journal  Journal
	known    []*peer // sorted by node
	origin   origin
	store    store
	detected bool
}

// peer is what a Detector knows about the journal of another node.
type peer struct {
	node    env.NodeID
	seen    sighting   // the furthest that this node has seen itself
	hearsay []sighting // later ones that other nodes have passed on, one for each disk

	// accepts says that the other node needs no history, because it has accepted this process. It is not stored.
	accepts bool
	// awaited is the latest incarnation of the disk whose history this process has had to ask for. An earlier process
	// of this node had accepted it, so older incarnations are outdated even if the history never comes. It is not
	// stored.
	awaited uint64
}

// New returns a Detector. Call Open before the node sends or receives frames.
func New(e Env) *Detector { return &Detector{env: e} }

// Detected reports whether this node's own directory is known to be rolled back, so that the node is about to end.
func (d *Detector) Detected() bool { return d.detected }

// Prepare completes a frame before it is sent.
func (d *Detector) Prepare(f *wire.Frame) {
	f.Messages = d.withReminder(f.To, f.Messages)
	f.Stamp = d.stamp(f.To)
}

// Admit enters the sender of a frame into the table of peers, unless the frame comes from an earlier process or from
// a directory that was rolled back. Then ok is false, and the frame must be dropped. restarted is true for the first
// frame of a process.
func (d *Detector) Admit(f *wire.Frame, now time.Duration) (restarted, ok bool) {
	if d.wentBack(f) || !d.trusts(f) {
		return false, false
	}
	restarted, ok = d.env.Peers.Frame(f.From, f.Disk, f.Incarnation, now)
	if ok {
		d.noteProgress(f)
	} else if p, _ := d.env.Peers.Process(f.From); p.Disk == f.Disk {
		d.Remind(f.From, p.Disk, p.Incarnation)
	}
	return restarted, ok
}

// Accept reports whether the messages in an admitted frame may be delivered. They may not while the metadata suggests
// that the sender was rolled back.
func (d *Detector) Accept(f *wire.Frame, now time.Duration) bool {
	if d.suspects(f, now) {
		return false
	}
	d.noteAcceptance(f)
	return true
}

// Receive handles another node's reminder of how far this node's disk has been. A reminder may also answer a late
// frame of an earlier process, and then proves nothing.
func (d *Detector) Receive(r *wire.IncarnationReminder) {
	if r.Position != 0 {
		d.checkProgress(r)
	} else {
		d.CheckIncarnation(r.Disk, r.Incarnation)
	}
}

// Connected is called when a connection to a node is made. The node may have restarted, and need the history again.
func (d *Detector) Connected(node env.NodeID) { d.peer(node).accepts = false }

// Forget removes what is known about a node that has left the cluster.
func (d *Detector) Forget(node env.NodeID) {
	d.known = slices.DeleteFunc(d.known, func(p *peer) bool { return p.node == node })
}

// peer returns the record of a node, which it adds if necessary.
func (d *Detector) peer(node env.NodeID) *peer {
	i, found := slices.BinarySearchFunc(d.known, node, func(p *peer, node env.NodeID) int {
		return cmp.Compare(p.node, node)
	})
	if !found {
		d.known = slices.Insert(d.known, i, &peer{node: node})
	}
	return d.known[i]
}

func (d *Detector) detect(proof string, mayReturn bool) {
	if !d.detected {
		d.detected = true
		d.env.RolledBack(proof, mayReturn)
	}
}
