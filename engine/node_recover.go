package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/internal/panics"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// recover opens everything on the disk, and then begins to serve. Until then the node sends no
// message.
func (n *Node) recover(t *env.Task) error {
	if err := n.openJournal(t); err != nil {
		return err
	}
	j := n.journal
	n.rollback.Open(t, j)
	n.ship = ship.New(n.env, &n.tasks, n.cfg.Ship, shipping{n})
	j.OnDamage(n.damaged)
	j.ShareSums(&n.sums)
	if n.cfg.Idle.IdleAfter != 0 {
		n.idle = replica.NewIdle(n.env, n.cfg.idle(replica.Life(j.Disk(), j.Incarnation())), n.replicaOf, n.Send)
		n.idle.Dropped = &n.dropped
		n.idle.ShareHeartbeats(n.cfg.ElectionTicks)
	}
	groups := j.Groups()
	if err := n.open(t, groups); err != nil {
		return err
	}
	if err := n.openUnreplicated(t); err != nil {
		return err
	}
	if err := n.admit(t, groups); err != nil {
		return err
	}
	n.serve()
	return nil
}

// openJournal opens the journal, and makes a partition for each of its groups.
func (n *Node) openJournal(t *env.Task) error {
	if err := n.cfg.Validate(); err != nil {
		return err
	}
	n.pool = wal.NewPool(n.cfg.MaxOpenFiles, n.cfg.IdleClose)
	n.tails = wal.NewTails(n.cfg.LogTailsBytes)
	e := n.env
	e.Disk = n.disk
	j, err := journal.Open(t, e, n.cfg.journalConfig(), identity(&n.cfg), n.expected(), &n.tasks, n.fail)
	if err != nil {
		return err
	}
	n.journal = j
	return n.place(j.Groups())
}

// open opens the replicas. In a managed cluster the metadata group comes first, because its state
// says which topics the other groups belong to.
func (n *Node) open(t *env.Task, groups []journal.Recovered) error {
	if n.managed == nil {
		for i, p := range n.replicated {
			if err := p.open(t, groups[i]); err != nil {
				return err
			}
		}
		return nil
	}
	n.ship.Prefer(metadataGroup)
	if err := n.managed.metadata.open(t, groups[0]); err != nil {
		return err
	}
	n.managed.checkState()
	groups = slices.DeleteFunc(slices.Clone(groups), func(g journal.Recovered) bool { return g.Replica == hosting.Alone })
	return n.eachLog(t, len(groups)-1, func(t *env.Task, i int) error {
		p := n.replicated[i+1]
		if p.follow(n.managed.state); p.placed == nil {
			p.spec.Groups = n.storesGroups(t, p.spec.Group)
		}
		return p.open(t, groups[i+1])
	})
}

// expected returns the groups that the topology places on this node, without their replica ids.
// Only the journal knows these ids, and if it has lost them, they cannot be recovered.
func (n *Node) expected() []journal.Genesis {
	// This list must not be nil: nil would mean that the groups are not known.
	groups := []journal.Genesis{}
	if n.managed != nil {
		groups = append(groups, journal.Genesis{Group: metadataGroup})
	}
	for i := range n.cfg.Topology.Partitions {
		if p := &n.cfg.Topology.Partitions[i]; p.on(n.cfg.Node) != 0 && !p.Unreplicated {
			groups = append(groups, journal.Genesis{Group: p.Group})
		}
	}
	return groups
}

// place makes a partition for each group of the journal. In a static cluster, it also checks that
// the topology places exactly these groups on this node.
func (n *Node) place(groups []journal.Recovered) error {
	if n.managed != nil {
		return n.managed.place(groups)
	}
	if wanted := len(n.expected()); wanted != len(groups) {
		return fmt.Errorf("%w: it holds %d groups, the topology places %d on node %d", ErrTopology, len(groups), wanted, n.cfg.Node)
	}
	for _, g := range groups {
		spec := n.specOf(g.Group)
		if spec == nil || !spec.mayHold(n.cfg.Node, g.Replica) {
			return fmt.Errorf("%w: group %d with replica %d is not placed on node %d", ErrTopology, g.Group, g.Replica, n.cfg.Node)
		}
		p := newPartition(n, spec)
		n.replicated = append(n.replicated, p)
		n.byGroup[g.Group] = p
	}
	return nil
}

// mayHold reports whether the partition's replica on a node can have the given id. These ids are
// possible if the topology places the partition on the node:
//
//   - the id in the topology
//   - an id above all ids of the partition in the topology, because the replica may have been replaced
//   - 0, because the node may need a new replica and not have an id for it yet
func (p *Partition) mayHold(node env.NodeID, id env.ReplicaID) bool {
	first := p.on(node)
	if first == 0 || id == 0 || id == first {
		return first != 0
	}
	for _, r := range p.Replicas {
		if id <= r.ID {
			return false
		}
	}
	return true
}

// open builds the replica and recovers it. If it returns an error, the node must stop.
func (p *partition) open(t *env.Task, rec journal.Recovered) error {
	p.buildReplica(rec.Replica)
	return p.recover(t, rec)
}

// recover opens the replica that buildReplica has made. If the replica is damaged, recover starts
// its repair or its replacement and returns nil. If recover returns an error, the node must stop.
func (p *partition) recover(t *env.Task, rec journal.Recovered) error {
	if wasChosen(rec) {
		return p.takeOverAsChosen(t, rec)
	}
	p.recovering = true
	if log, ok := p.machine.(*wal.Log); ok {
		log.SetReplayEnd(rec.Last)
	}
	err := p.replica.Recover(t, rec)
	p.recovering = false
	if p.replica.Fenced() != nil {
		panics.Trace(p.node.env.Tracer, err)
		// The replica was fenced during its recovery. Node.Fenced could not start the replacement
		// then, because the recovery was still using the replica.
		p.replace()
		return nil
	}
	damaged, repairable := errors.AsType[*wal.DamageError](err)
	switch {
	case errors.Is(err, wal.ErrForeign):
		// The replica is not damaged, so it must not be replaced. The right program can open it.
		return fmt.Errorf("engine: recover group %d: %w", p.spec.Group, err)
	case p.phase == phaseDiffers:
	case err == nil:
		p.enter(phaseServing, nil)
		p.staging.clean, p.replacement.reopened = false, false
		p.foundCheckpoint()
		// The recovery has applied the entries after the checkpoint. Some of them may be trims,
		// which delete segments from the log. The files of deleted segments are removed only at the
		// next checkpoint, so make one soon.
		p.freeSegmentsSoon()
		p.freeLeftoversSoon()
		p.startRepair()
	case repairable && rec.Fenced == nil:
		p.enter(phaseRepairing, err)
		for _, b := range damaged.Bad {
			p.traceDamage(b)
		}
		p.startRepair()
	case errors.Is(err, env.ErrNoSpace):
		p.why = err
		p.openLater()
	case errors.Is(err, env.ErrIO) && !replaceable(err):
		// A write or a sync failed, which does not mean that the group is damaged. So the node
		// stops, and its next start can recover the group. If the replica were fenced instead, it
		// would have to be replaced.
		return fmt.Errorf("engine: recover group %d: %w", p.spec.Group, err)
	case errors.Is(err, wal.ErrStopped): // the log was closed while it opened, because the node stops
	default:
		p.lostCheckpoint(err)
		// Fence calls Node.Fenced, which starts the replacement.
		p.replica.Fence(err)
	}
	return nil
}

// openLater waits a while and then tries again to open the replica. It is called if the last
// attempt failed because the disk was full.
func (p *partition) openLater() {
	r := p.replica
	p.task("open", func(t *env.Task) {
		t.Sleep(p.node.env.Clock, p.node.diskRetry())
		if p.replica != r || r.Fenced() != nil {
			// The replica was fenced or replaced meanwhile, so there is nothing left to do here.
			return
		}
		if err := p.reopen(t); err != nil {
			p.node.fail(err)
		}
	})
}

// damaged is called if the journal cannot read entries of a group.
func (n *Node) damaged(g env.GroupID, err error) {
	if p := n.byGroup[g]; p != nil && p.replica != nil {
		p.journalDamaged(err)
	}
}

// replicaOf returns this node's replica of a group, or nil if it has none.
func (n *Node) replicaOf(g env.GroupID) *replica.Replica {
	if p := n.byGroup[g]; p != nil {
		return p.replica
	}
	return nil
}

func (n *Node) specOf(g env.GroupID) *Partition {
	for i := range n.cfg.Topology.Partitions {
		if p := &n.cfg.Topology.Partitions[i]; p.Group == g {
			return p
		}
	}
	return nil
}

func (n *Node) serve() {
	n.clock.Resume(n.rollback.SavedClock())
	n.endQuarantineIfAlone()
	n.rollback.SaveStart()
	n.readiness.Enter(readiness.Learning)
	n.peers.Tick(n.members(), n.env.Clock.Monotonic())
	n.announcing.told = n.ownService()
	booted := env.Event{Kind: env.EventBooted}
	booted.SetIncarnation(n.journal.Incarnation())
	n.env.Tracer.Trace(booted)
	n.env.Network.Attach(n)
	n.armTick()
	for _, p := range n.replicated {
		p.startRepair()
		p.replace()
	}
	n.scrub.begin(n)
	if n.events.Ready != nil {
		n.events.Ready()
	}
}
