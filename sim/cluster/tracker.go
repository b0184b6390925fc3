package cluster

import (
	"cmp"
	"hash/crc32"
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// tracker updates what the run knows about groups and replicas (package view), from their events and the metadata.
type tracker struct {
	c        *Cluster
	followed uint64                    // version of the metadata that was last copied to the groups
	commands map[env.GroupID]*commands // only for state machines other than the log
	// occurrences counts the events of each class since the load began. It is nil unless a fault waits for a rare one.
	occurrences map[eventClass]uint
}

// newGroup returns a group without members.
func (t *tracker) newGroup(id env.GroupID) *view.Group {
	return &view.Group{ID: id, MayDiffer: slices.ContainsFunc(t.c.Schedule.Faults, func(f Fault) bool { return f.Unnoticed })}
}

// addGroup adds the group of partition i, and places its replicas on consecutive nodes.
func (t *tracker) addGroup(i int) {
	c := t.c
	id := env.GroupID(i + 1)
	g := t.newGroup(id)
	g.LagNs = c.Schedule.Engine.ISRLagNs
	p := engine.Partition{Group: id, Topic: clients.Topic, Partition: int32(i), MinISR: c.Schedule.MinISR}
	if c.Schedule.Workload.QuietTopic && i == c.Schedule.Partitions-1 {
		p.Topic, p.Partition = clients.QuietTopic, 0
	}
	p.RetentionBytes, p.RetentionMs = c.Schedule.Engine.RetentionBytes, c.Schedule.Engine.RetentionNs/million
	for k := range c.Schedule.Replication {
		h := c.Hosts[(i+k)%len(c.Hosts)]
		r := engine.ReplicaInfo{Node: h.ID, ID: env.ReplicaID(replicaStride*(i+1)) + env.ReplicaID(h.ID)}
		p.Replicas = append(p.Replicas, r)
		g.Members = append(g.Members, &view.Replica{Group: g, Host: h, ID: r.ID})
	}
	g.Part = p
	c.Groups = append(c.Groups, g)
	c.topology.Partitions = append(c.topology.Partitions, p)
}

// membersOf returns the initial states of the replicas on the host of a new process. The state for
// group g is at index g-1. It is nil if the host has no replica of the group.
func (t *tracker) membersOf(p *process) []*view.Member {
	members := make([]*view.Member, len(t.c.Groups))
	for i, g := range t.c.Groups {
		for _, r := range g.Members {
			if r.Host == p.Host {
				members[i] = &view.Member{Replica: r}
			}
		}
		for _, r := range g.Others {
			if r.Host == p.Host {
				members[i] = &view.Member{Replica: r}
			}
		}
	}
	return members
}

func (t *tracker) followMember(m *view.Member, e *env.Event) {
	c := t.c
	if m.Group.Unreplicated != nil {
		t.followUnreplicated(m, e)
		return
	}
	if e.Replica != 0 && e.Replica != m.ID {
		m.First, m.ID = cmp.Or(m.First, m.ID), e.Replica
	}
	switch e.Kind {
	case env.EventFenced:
		m.Fenced, m.Role = true, env.Follower
		c.judge.Outages.ReassessGroup(m.Group)
	case env.EventReplica: // the replica continues under a fresh id
		m.Fenced, m.First, m.ID = false, cmp.Or(m.First, m.ID), e.Replica
		c.judge.Outages.ReassessGroup(m.Group)
	case env.EventMembers:
		t.reconfigured(m, e)
	case env.EventCheckpoint:
		m.Saved = e.Index
	case env.EventSnapshot:
		installed(m, e)
	case env.EventRecovered:
		t.recovered(m, e)
	case env.EventRole:
		t.changedRole(m, e)
	case env.EventEntry:
		m.Truth.Entry(m.Host.Instant(), e.Index)
		m.Truth.Term = max(m.Truth.Term, e.Term)
		if m.OwnFirst == 0 && m.Role == env.Leader && e.Term == m.Term {
			m.OwnFirst = e.Index
		}
	case env.EventPersisted:
		if e.First != 0 {
			m.Truth.Persisted(e.Last)
		}
	case env.EventCommit:
		m.Commit = max(m.Commit, e.Index)
		if m.Role == env.Leader && !m.Confirmed && m.OwnFirst != 0 && e.Index >= m.OwnFirst {
			m.Confirmed = true
			t.elected(m.Group, m)
			c.judge.Coordinators.Elected(m)
		}
	case env.EventApply:
		m.Applied = e.Index
		c.count.applied++
		if c.OwnMachine {
			t.commandsOf(m.Group.ID).note(e)
		}
	case env.EventISR:
		c.count.isrChanges++
		m.Leading.InSync = append(m.Leading.InSync[:0], e.Set...)
		m.Leading.InSyncNs = m.Host.Local()
		c.world.Mark(timeline.Mark{Kind: timeline.MarkISR, Node: uint64(m.Host.ID), Group: uint64(m.Group.ID), Term: m.Term, Nodes: nodesOf(e.Set)})
	case env.EventQuiet, env.EventWoken, env.EventTransfer, env.EventSnapshotSent, env.EventSnapshotFailed:
		t.followLeading(m, e)
	default: // other events change nothing here
	}
}

// recovered is called when a process has opened the replica.
func (t *tracker) recovered(m *view.Member, e *env.Event) {
	m.Recovered = true
	m.Commit = e.Index
	m.Saved = e.CheckpointIndex()
	m.Truth.Recovered(m.Host.Instant(), e.Last)
	t.c.world.Mark(timeline.Mark{Kind: timeline.MarkRecovered, Node: uint64(m.Host.ID), Group: uint64(m.Group.ID), Term: e.Last})
}

// changedRole is called when the role, the term or the leader of the replica has changed.
func (t *tracker) changedRole(m *view.Member, e *env.Event) {
	c := t.c
	changed := m.Role != e.Role || m.Term != e.Term
	m.Role, m.Term = e.Role, e.Term
	if changed {
		m.Confirmed, m.OwnFirst, m.Leading = false, 0, view.Leading{}
		c.probes.ReachIf(e.Role == env.Leader && c.host(m.Host.ID).process.planned(m.Group), probes.CompactedAcrossLeaders)
		if e.Role == env.Leader {
			m.Group.Elected = max(m.Group.Elected, m.Term)
			c.judge.Leaders.JudgeLeases(m.Group, m)
		}
		if e.Role == env.Leader || m.Group.Leader == m.Replica {
			c.judge.Outages.ReassessGroup(m.Group)
		}
	}
}

// reconfigured is called when the replica uses a new configuration.
func (t *tracker) reconfigured(m *view.Member, e *env.Event) {
	// Learners show that the members of a group are changing. The metadata group is an exception,
	// because it usually has learners.
	m.Voters = [2][]env.ReplicaID{slices.Clone(e.Voters), slices.Clone(e.Outgoing)}
	m.Changing = len(e.Outgoing) > 0 || len(e.Learners) > 0 && !m.Group.IsMetadata
	if t.c.Schedule.Managed {
		t.reconfigure(m.Group, e)
	}
}

// followLeading records whether the replica is quiescent, whether it transfers its leadership, and to
// which other replicas it sends snapshots.
func (t *tracker) followLeading(m *view.Member, e *env.Event) {
	l := &m.Leading
	switch e.Kind {
	case env.EventQuiet, env.EventWoken:
		m.Quiet = e.Kind == env.EventQuiet
		noteQuiet(m.Group, t.c.Now())
	case env.EventTransfer:
		l.HandsOver, l.HandOver = true, t.c.Now()
		l.HandOverNs = m.Host.Local()
		if e.Text == replica.GivingWay {
			m.Group.GaveWay = t.c.Now()
		}
	case env.EventSnapshotSent:
		l.Snapshots = append(without(l.Snapshots, e.Peer), e.Peer)
	case env.EventSnapshotFailed:
		m.EndSnapshot(e.Peer)
	default: // the other events do not change the phase, or followMember handles them
	}
}

// elected is called when a leader has committed an entry of its own term.
func (t *tracker) elected(g *view.Group, m *view.Member) {
	c := t.c
	if m.Term < g.Term {
		return // the group already has a newer leader
	}
	if g.Term != 0 {
		c.count.leaderChanges++
	}
	c.count.elections++
	before := g.Leader
	g.Term, g.Leader = m.Term, m.Replica
	g.Elections++
	c.world.Mark(timeline.Mark{Kind: timeline.MarkLeader, Group: uint64(g.ID), Node: uint64(m.Host.ID), Term: m.Term})
	c.judge.Elected(g, before)
}

// installed is called when the replica has installed a snapshot.
func installed(m *view.Member, e *env.Event) {
	m.Commit, m.Applied = max(m.Commit, e.Index), e.Index
	m.Saved = e.Index
	m.Truth.Recovered(m.Host.Instant(), e.Index)
	m.Truth.Term = max(m.Truth.Term, e.Term)
	received(m.Group, e.Replica)
}

// received is called when a replica has installed a snapshot. It records that no leader is sending
// a snapshot to this replica any more.
func received(g *view.Group, id env.ReplicaID) {
	for _, r := range g.Members {
		if m := r.Current(); m != nil {
			m.EndSnapshot(id)
		}
	}
}

// noteQuiet is called when a replica has become quiescent, has woken, or has ended. If all replicas
// of the group are quiescent now, noteQuiet stores the time in QuietNs. Replicas on removed nodes do not count.
func noteQuiet(g *view.Group, now sim.Time) {
	g.QuietNs = 0
	if !slices.ContainsFunc(g.Members, func(r *view.Replica) bool { m := r.Current(); return !r.Host.Absent() && (m == nil || !m.Quiet) }) {
		g.QuietNs = now
	}
}

func nodesOf(set []env.NodeID) []uint64 {
	nodes := make([]uint64, len(set))
	for i, n := range set {
		nodes[i] = uint64(n)
	}
	return nodes
}

func (t *tracker) commandsOf(id env.GroupID) *commands {
	if t.commands[id] == nil {
		t.commands[id] = new(commands)
	}
	return t.commands[id]
}

// commands finds the log indexes of a command in a group's log. It maps the checksum of each
// applied entry to the indexes of all entries with that checksum.
type commands struct {
	last    uint64 // highest index that was added so far
	indexes map[uint32][]uint64
}

// note adds an applied entry. It ignores the entry if another replica has applied it before.
func (c *commands) note(e *env.Event) {
	if e.Index <= c.last {
		return
	}
	if c.indexes == nil {
		c.indexes = map[uint32][]uint64{}
	}
	c.last = e.Index
	c.indexes[e.Sum] = append(c.indexes[e.Sum], e.Index)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sumOf returns the checksum of the log entry that contains a command.
func sumOf(command []byte) uint32 {
	return crc32.Checksum(replica.AppendCommand(nil, command), castagnoli)
}
