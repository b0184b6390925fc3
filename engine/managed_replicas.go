package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// replicasAtOnce limits how many replicas are created or removed with one change of the journal.
const replicasAtOnce = 1000

// atOnce is how many logs are created or opened at the same time. A disk syncs several files in
// little more time than it needs for one.
const atOnce = 32

// updateReplicas compares the groups of this node with the groups that the metadata assigns to it.
// It creates and removes replicas until the two are equal, in the steps below. Each step is durable
// before the next one begins. The node does not store what is left to do: after a crash, it
// compares the groups again and continues.
//
//	create  the files of the log; the group's row in the journal; the replica
//	remove  the replica; the group's row in the journal; the files; then tell the controller
func (m *managed) updateReplicas() {
	n := m.n
	place := hosting.Place{Node: n.cfg.Node, Life: n.journal.Life(), Born: n.journal.Born()}
	plan := hosting.Next(m.state, place, m.hosted(), replicasAtOnce)
	m.reportAbsent(plan.Absent)
	if len(plan.Begin)+len(plan.End)+len(plan.Dropped)+len(m.leftover) == 0 && m.leftoverKnown {
		m.unfinished = len(plan.Absent) > 0
		return
	}
	m.updating = true
	n.tasks.Go("regroup", func(t *env.Task) {
		err := m.carryOut(t, &plan)
		m.updating = false
		m.changed = m.changed || len(plan.Begin)+len(plan.End) > 0
		switch {
		case mustWait(err):
			m.changed = false // repeatLost starts another attempt later
		case err != nil:
			n.fail(err)
		}
	})
}

// mustWait reports whether an update of the replicas has failed only because the disk is full or the
// journal is closed. Another attempt now would also fail. Any other error stops the node.
func mustWait(err error) bool {
	return errors.Is(err, env.ErrNoSpace) || errors.Is(err, journal.ErrClosed)
}

// eachLog is Task.Each for logs that are opened or created. An error that stops the node
// does so at once, because Each waits for the other logs, and then returns only the first error.
func (n *Node) eachLog(t *env.Task, count int, body func(t *env.Task, i int) error) error {
	return t.Each(count, atOnce, func(t *env.Task, i int) error {
		err := body(t, i)
		if err != nil && !mustWait(err) {
			n.fail(err)
		}
		return err
	})
}

// hosted returns the groups of this node, except for the metadata group.
func (m *managed) hosted() []hosting.Hosted {
	out := make([]hosting.Hosted, 0, len(m.n.replicated)+len(m.n.unreplicated))
	for p := range m.n.hosted() {
		if p != m.metadata {
			out = append(out, hosting.Hosted{Group: p.spec.Group, Vacant: p.vacant(), Silent: p.silent(), Ended: p.ended})
		}
	}
	slices.SortFunc(out, func(a, b hosting.Hosted) int { return cmp.Compare(a.Group, b.Group) })
	return out
}

// vacant reports whether this node has no replica of the group. This is so if the group has not
// granted an id to this node yet, or has removed the node's replica.
func (p *partition) vacant() bool {
	return p.idle() && (errors.Is(p.why, replica.ErrRemoved) || errors.Is(p.why, journal.ErrBlank))
}

// idle reports whether the partition is out of service and has not got a fresh replica id yet.
func (p *partition) idle() bool {
	return p.phase == phaseFenced || p.phase == phaseAsking || p.phase == phaseAbandoned
}

func (m *managed) carryOut(t *env.Task, plan *hosting.Plan) error {
	if err := m.removeDropped(t, plan.Dropped); err != nil {
		return err
	}
	if err := m.removeReplicas(t, plan.End); err != nil {
		return err
	}
	if err := m.createReplicas(t, plan.Begin); err != nil {
		return err
	}
	if !m.leftoverKnown {
		if err := m.findLeftover(t); err != nil {
			return err
		}
	}
	return m.removeLeftover(t)
}

// createReplicas creates the replicas of groups that have none on this node.
func (m *managed) createReplicas(t *env.Task, groups []hosting.Begin) error {
	n := m.n
	var fresh []*partition
	var genesis []journal.Genesis
	for _, g := range groups {
		placed := m.state.Partition(g.Group)
		// The topic was deleted after the plan was made.
		if placed == nil || m.state.TopicByID(placed.Topic).Deleting {
			continue
		}
		p := newPartition(n, specOf(m.state, placed))
		p.created = true
		p.follow(m.state)
		fresh, genesis = append(fresh, p), append(genesis, journal.Genesis(g))
	}
	if len(fresh) == 0 {
		return nil
	}
	if n.journal.LowOnSpace() {
		return env.ErrNoSpace
	}
	if err := makeMachineDirs(t, n.env.Disk, genesis); err != nil {
		return err
	}
	err := n.eachLog(t, len(fresh), func(t *env.Task, i int) error { return fresh[i].format(t, genesis[i].Replica) })
	if err != nil {
		return err
	}
	if n.rollback.Detected() {
		return journal.ErrClosed
	}
	if err := m.updateJournal(t, genesis, nil); err != nil {
		return err
	}
	for i, p := range fresh {
		p.follow(m.state) // the topic may have been altered meanwhile
		p.build(genesis[i].Replica)
	}
	n.host(fresh...)
	return n.eachLog(t, len(fresh), func(t *env.Task, i int) error {
		if !n.Ready() || n.rollback.Detected() {
			return journal.ErrClosed
		}
		return fresh[i].start(t)
	})
}

// makeMachineDirs creates the directories of groups, and makes their names durable before the first
// file is written. All these directories have the same parent. If each group created its own
// directory and synced the parent, a failed sync for one group could lose the names of the other
// directories, and the other groups would not notice the loss.
func makeMachineDirs(t *env.Task, disk env.Disk, groups []journal.Genesis) error {
	dirs := make([]string, len(groups))
	for i, g := range groups {
		dirs[i] = machineDir(g.Group)
	}
	if err := t.MakeDirs(disk, dirs...); err != nil {
		return fmt.Errorf("engine: make the directories of new groups: %w", err)
	}
	return nil
}

// format makes the files of the log. It keeps files that an earlier attempt has made. If they are
// damaged, it returns an error, which stops the node. In two cases it returns nil instead, and the
// damage is handled when the log is opened:
//   - The parameter id is 0, because the node must still ask the group for an id. The files may
//     belong to an earlier replica.
//   - The log is unreplicated. The files may be the only copy of the records.
func (p *partition) format(t *env.Task, id env.ReplicaID) error {
	n := p.node
	if !n.Ready() {
		return journal.ErrClosed
	}
	err := formatLog(t, n.env, &n.tasks, &n.cfg, p.spec)
	if err == nil || errors.Is(err, wal.ErrFormatted) || (id == 0 || id == hosting.Alone) && errors.Is(err, wal.ErrDamaged) {
		return nil
	}
	return fmt.Errorf("engine: begin group %d: %w", p.spec.Group, err)
}

// updateJournal adds groups to the journal, and removes others from it.
func (m *managed) updateJournal(t *env.Task, begin []journal.Genesis, end []env.GroupID) (err error) {
	t.Await(func(done func()) {
		if err = m.n.journal.Regroup(begin, end, done); err != nil {
			done()
		}
	})
	return err
}

func (m *managed) removeReplicas(t *env.Task, groups []env.GroupID) error {
	if len(groups) == 0 {
		return nil
	}
	n := m.n
	lowOnSpace := n.journal.LowOnSpace()
	var ended []env.GroupID
	for _, g := range groups {
		p := n.partitionOf(g)
		if m.state.Verdict(g) != metadata.Drop && !p.ended && !p.vacant() && !p.silent() {
			// When the plan was made, the replica was out of service or did not exist. Since then,
			// its group has granted it a fresh id, so it stays.
			continue
		}
		// If p.ended is true, an earlier attempt has ended the replica, but has left its group in
		// the journal because the disk was full. So the plan lists the replica again.
		if !p.ended {
			p.ended = true
			if err := p.end(t); err != nil {
				return fmt.Errorf("engine: end group %d: %w", g, err)
			}
		}
		// A running scrub may write to the files, for example to repair one. So the files are
		// removed only after the scrub has ended.
		for p.scrubs > 0 {
			t.Sleep(n.env.Clock, n.cfg.Tick)
		}
		ended = append(ended, g)
	}
	// If `lowOnSpace` is true, the disk is full, and removing the groups from the journal would use up
	// the journal's last prepared file. So only the files of the replicas are removed then, which
	// may make room. The groups stay in the journal until the next attempt.
	if lowOnSpace {
		if err := m.removeFiles(t, ended); err != nil {
			return err
		}
		return env.ErrNoSpace
	}
	n.leave(ended)
	for _, g := range ended {
		if m.state.Verdict(g) == metadata.Drop {
			delete(n.leftAs, g) // the group never returns
		} else {
			n.leftAs[g] = max(n.leftAs[g], n.journal.Group(g).Replica)
		}
	}
	if err := m.updateJournal(t, nil, ended); err != nil {
		return err
	}
	return m.removeDropped(t, ended)
}
