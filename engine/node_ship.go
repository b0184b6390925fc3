package engine

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// staging is what this node knows about the staged files of a replica. Staged files were received
// for a snapshot or a repair, and are not in use yet.
type staging struct {
	begun uint64 // number of snapshots whose staging has begun
	clean bool   // no unfinished files are left
	room  roomWait
}

// Stage implements replica.Host.
func (n *Node) Stage(r *replica.Replica, ref ship.Ref, from env.NodeID, done func(*replica.Staged, error)) {
	p := n.byGroup[r.Group()]
	if n.readiness.AwaitsMetadata() && r.Group() != metadataGroup {
		n.env.Clock.Post(func() { done(nil, ship.ErrBusy) })
		return
	}
	if p.declinesSnapshot() {
		n.env.Clock.Post(func() { done(nil, env.ErrNoSpace) })
		return
	}
	p.staging.clean = false
	p.staging.begun++
	began := n.env.Clock.Monotonic()
	n.ship.Stage(ref, machineDir(r.Group()), r.Machine(), from, func(s *ship.Staged, err error) {
		p.transferEnded(began, err)
		switch {
		case errors.Is(err, ship.ErrDisk):
			n.fail(err)
		case err != nil:
			done(nil, err)
		default:
			done(&replica.Staged{Manifest: s.Manifest, Source: s, Discard: func() { s.Discard(nil) }, Complete: s.Complete}, nil)
		}
	})
}

// cleanAtOnce is the largest number of directories that cleanStaged cleans in one call.
const cleanAtOnce = 16

// cleanStaged removes snapshots that were received but are not needed any more, because the replica
// has caught up from the log. If such a snapshot is still being received, its transfer ends first. A
// snapshot that is newer than the applied state stays: another leader may offer the same snapshot, or
// one that shares files with it.
//
// cleanStaged also ends repairs that are not needed any more. A later call removes their files.
func (n *Node) cleanStaged() {
	left := cleanAtOnce
	for _, p := range n.replicated {
		p.cancelRepair()
		if p.staging.clean || p.keeper == nil || !p.serves() || p.repair.log != nil || p.replica.Busy() {
			continue
		}
		if left--; left < 0 {
			return
		}
		n.clean(p)
	}
}

func (n *Node) clean(p *partition) {
	p.staging.clean = true
	round := p.staging.begun
	n.ship.Clean(machineDir(p.spec.Group), p.replica.AppliedIndex(), func(kept bool, err error) {
		if err != nil {
			n.fail(err)
		}
		if kept || round != p.staging.begun {
			p.staging.clean = false
		}
	})
}

// StageProgress implements replica.Host.
func (n *Node) StageProgress(r *replica.Replica) int64 { return n.ship.Progress(r.Group()) }

// Offer implements replica.Host.
func (n *Node) Offer(r *replica.Replica, m machine.Manifest) (ship.Ref, error) {
	return n.ship.Offer(r.Group(), m)
}

// Withdraw implements replica.Host.
func (n *Node) Withdraw(ref ship.Ref) { n.ship.Withdraw(ref) }

// shipping implements ship.Port for a node.
type shipping struct{ n *Node }

// Send implements ship.Port.
func (s shipping) Send(to env.NodeID, m wire.Message) { s.n.Send(to, m) }

// Local implements ship.Port. It returns the files of a group only while the replica serves, because
// a state machine that is not open yet does not know its files.
func (s shipping) Local(g env.GroupID) (machine.Source, bool) {
	p := s.n.byGroup[g]
	// A replica that waits for a damaged file can still help others that wait for another file.
	if p == nil || !p.serves() && p.phase != phaseRepairing {
		return nil, false
	}
	source, ok := p.machine.(machine.Source)
	return source, ok
}

// Nodes implements ship.Port. It returns the nodes that may have files of a group. Nodes that have
// been silent lately come last, or are left out if the cluster has removed them.
func (s shipping) Nodes(g env.GroupID) (nodes []env.NodeID) {
	p := s.n.byGroup[g]
	if p == nil {
		return nil
	}
	now := s.n.env.Clock.Monotonic()
	silent := func(node env.NodeID) int {
		if s.n.peers.HeardWithin(node, s.n.cfg.LostEvery, now) {
			return 0
		}
		return 1
	}
	nodes = slices.DeleteFunc(p.others(), func(node env.NodeID) bool { return silent(node) > 0 && s.n.isGone(node) })
	slices.SortFunc(nodes, func(a, b env.NodeID) int { return cmp.Or(silent(a)-silent(b), cmp.Compare(a, b)) })
	return nodes
}

// HeardSince implements ship.Port.
func (s shipping) HeardSince(node env.NodeID, since time.Duration) bool {
	return s.n.peers.WasHeard(node) && s.n.peers.HeardAt(node) > since
}

// Replica implements ship.Port.
func (s shipping) Replica(g env.GroupID) env.ReplicaID {
	if p := s.n.byGroup[g]; p != nil {
		return p.replica.Self()
	}
	return 0
}

// Suspect implements ship.Port.
func (s shipping) Suspect(g env.GroupID, _ string) {
	if p := s.n.byGroup[g]; p != nil {
		s.n.scrub.suspect(p)
	}
}
