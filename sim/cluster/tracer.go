package cluster

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	raftreplica "github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/sim"
)

// tracer is the env.Tracer of a process. It adds each event to the trace of the run. Then it passes
// the event to the oracles, to the metrics, and to the faults that wait for an event.
type tracer process

func (t *tracer) Trace(e env.Event) {
	p := (*process)(t)
	if !p.followDifferences(&e) {
		(*offline)(p).Trace(e)
		return
	}
	p.digest(&e)
	if int(e.Group) > len(p.c.groups) {
		p.ensureMember(e.Group) // the oracles must know a group before its first event
	}
	p.judgeEvent(&e)
	if e.Kind == env.EventApply {
		p.observeState(&e)
		p.compareLog(&e)
		if g := p.c.groups[e.Group-1]; g.coordinates && p.c.groupModel != nil {
			p.c.groupModel.Applied(p.host.id, g.part.Partition, e.Index, e.Term)
		}
	}
	if e.Kind == env.EventDamaged {
		p.c.judgeDamageReport(p.host, &e)
	}
	p.c.observe(p, &e)
	p.follow(&e)
}

// digest adds an env.Event to the trace, as a sim.Event. The field A of the sim.Event contains the
// node and the kind of the env.Event, B contains the group, and C the term. The recorded bytes
// contain all other fields of the env.Event except the stack, which differs between builds.
func (p *process) digest(e *env.Event) {
	b := p.buf[:0]
	b = append(b, byte(e.Role))
	b = binary.LittleEndian.AppendUint32(b, e.Sum)
	for _, v := range [...]uint64{uint64(e.Replica), uint64(e.Peer), uint64(e.Vote), e.Index, e.First, e.Last, uint64(e.Offset), uint64(e.Length)} {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	b = append(append(b, e.File...), 0)
	b = append(append(b, e.Text...), 0)
	for _, n := range e.Set {
		b = binary.LittleEndian.AppendUint64(b, uint64(n))
	}
	for _, ids := range [...][]env.ReplicaID{e.Voters, e.Outgoing, e.Learners} {
		for _, id := range ids {
			b = binary.LittleEndian.AppendUint64(b, uint64(id))
		}
	}
	p.buf = b
	p.c.k.Record(sim.KindTrace, uint64(p.host.id)<<8|uint64(e.Kind), uint64(e.Group), e.Term, b)
}

// observe passes an event to the oracles, in their own format.
func (c *Cluster) observe(p *process, e *env.Event) {
	out := &c.event
	*out = checker.Event{
		Node: uint64(p.host.id),
		Kind: checker.EventKind(e.Kind), Role: checker.Role(e.Role), Sum: e.Sum,
		Group: uint64(e.Group), Replica: uint64(e.Replica), Peer: uint64(e.Peer), Vote: uint64(e.Vote),
		Term: e.Term, Index: e.Index, First: e.First, Last: e.Last,
		Offset: e.Offset, Length: e.Length, File: e.File, Text: e.Text, Stack: e.Stack,
	}
	if len(e.Set) > 0 {
		c.set = c.set[:0]
		for _, n := range e.Set {
			c.set = append(c.set, uint64(n))
		}
		out.Set = c.set
	}
	out.Voters, out.Outgoing, out.Learners = replicaIDs(e.Voters), replicaIDs(e.Outgoing), replicaIDs(e.Learners)
	c.feed(*out)
}

// feed gives an event its number and its time. It passes the event to the oracles and to the prober,
// which counts rare situations.
func (c *Cluster) feed(e checker.Event) {
	c.seq++
	e.Seq, e.AtNs = c.seq, c.k.Now()
	c.monitor.Observe(e)
	if !c.ended {
		c.probes.Observe(&e)
	}
	if c.options.OnEvent != nil {
		c.options.OnEvent(e)
	}
}

// follow is called after each event, and updates what the run knows about its hosts and groups.
func (p *process) follow(e *env.Event) {
	c := p.c
	p.followSnapshot(e)
	p.followSnapshotted(e)
	p.noteRare(e)
	c.count.event(e)
	switch e.Kind {
	case env.EventWritten:
		p.host.recordWrite(e.File, e.Offset, e.Length)
		if len(p.host.armed) > 0 {
			p.host.trigger(OnWrite)
		}
	case env.EventCheckpoint:
		p.judgeSegments(c.groups[e.Group-1])
	case env.EventRecycled:
		p.host.recycled(e.File)
	case env.EventRetention:
		c.expires(p, c.groups[e.Group-1], e)
	case env.EventTrim:
		if g := c.groups[e.Group-1]; !slices.Contains(g.trims, e.Offset) {
			g.trims = append(g.trims, e.Offset)
		}
	case env.EventBooted:
		p.announced = e.Incarnation()
	case env.EventFull, env.EventSpace:
		p.full = e.Kind == env.EventFull
		p.host.noteFull()
	case env.EventFenced:
		excused, reason := p.fencedWithCause(e), e.Text
		if strings.HasPrefix(e.Text, raftreplica.ErrRemoved.Error()) {
			c.monitor.ObserveRelease(checker.Release{AtNs: c.k.Now(), Group: uint64(e.Group), Node: uint64(p.host.id), Replica: uint64(e.Replica)})
		}
		if excused && e.Stack != "" {
			reason += "\n" + e.Stack // no violation is reported, so only this text shows the stack
		}
		c.mark(Mark{Kind: MarkFenced, Node: uint64(p.host.id), Group: uint64(e.Group), Text: reason})
		if excused {
			c.count.fenced++
			break
		}
		c.found.ViolateWith(oracleCrash, fmt.Sprintf("node %d fenced its replica of group %d although its disk was never damaged: %s", p.host.id, e.Group, e.Text), e.Stack)
	case env.EventSnapshotStaged:
		p.judgeStaged(e.Group)
	case env.EventSnapshotFailed:
		if m := p.member(e.Group); m != nil {
			m.noteOutrun(e)
		}
		why, refused := strings.CutPrefix(e.Text, raftreplica.NotInstalled)
		if refused && !p.host.refused() && !p.host.damage.groups[e.Group] && !strings.Contains(why, env.ErrNoSpace.Error()) {
			c.found.Violate(oracleCrash, fmt.Sprintf("node %d cannot install a staged snapshot of group %d at index %d although its disk is neither damaged nor full: %s", p.host.id, e.Group, e.Index, why))
		}
	case env.EventProduceAcked:
		c.judgeAcked(c.groups[e.Group-1], e)
	case env.EventCompacted:
		p.compacted(c.groups[e.Group-1], e)
	default: // other events change nothing here
	}
	if m := p.member(e.Group); m != nil {
		m.follow(c, e)
	}
}

// event counts the kinds of events that the result of a run lists.
func (n *counts) event(e *env.Event) {
	switch e.Kind {
	case env.EventTornTail:
		n.tornTails++
	case env.EventResynced:
		n.resyncedBytes += uint64(e.Length)
	case env.EventCheckpoint:
		n.checkpoints++
	case env.EventRecycled:
		n.recycled++
	case env.EventReadBack:
		n.readBacks++
	default:
	}
}

// fencedWithCause reports whether a fault explains why a node has fenced a replica. A fenced replica is
// out of service.
func (p *process) fencedWithCause(e *env.Event) bool {
	if strings.Contains(e.Text, raftreplica.ErrPhase.Error()) {
		return false // ErrPhase means that the replica's state was contradictory: always a bug
	}
	switch g := p.c.groups[e.Group-1]; {
	case g.unreplicated != nil:
		return g.members[0].damaged()
	case p.host.givenUp, g.notChosen(e):
		return true
	case p.c.schedule.Managed && (g.deleted || !slices.Contains(g.members, g.replicaOn(p.host))):
		return true // the group has no replica on this host now
	}
	return p.host.refused() || p.host.damage.affects(e.Group)
}

// member returns the process's replica of the group g, or nil if there is none. g is 0 for an event
// that is not about a group.
func (p *process) member(g env.GroupID) *member {
	switch {
	case g == 0:
		return nil
	case p.c.schedule.Managed:
		return p.ensureMember(g)
	case int(g) > len(p.members):
		return nil
	}
	return p.members[g-1]
}

func (m *member) follow(c *Cluster, e *env.Event) {
	if m.group.unreplicated != nil {
		m.followUnreplicated(c, e)
		return
	}
	if e.Replica != 0 && e.Replica != m.id {
		m.first, m.id = cmp.Or(m.first, m.id), e.Replica
	}
	m.noteSaved(e)
	switch e.Kind {
	case env.EventFenced:
		m.fenced, m.role = true, env.Follower
	case env.EventReplica: // the replica continues under a fresh id
		m.fenced, m.first, m.id = false, cmp.Or(m.first, m.id), e.Replica
	case env.EventMembers:
		m.reconfigured(c, e)
	case env.EventSnapshot:
		m.installed(e)
	case env.EventRecovered:
		m.commit = e.Index
		m.truth.Recovered(m.host.instant(), e.Last)
		c.mark(Mark{Kind: MarkRecovered, Node: uint64(m.host.id), Group: uint64(m.group.id), Term: e.Last})
	case env.EventRole:
		m.changedRole(c, e)
	case env.EventEntry:
		m.truth.Entry(m.host.instant(), e.Index)
		if m.ownFirst == 0 && m.role == env.Leader && e.Term == m.term {
			m.ownFirst = e.Index
		}
	case env.EventPersisted:
		if e.First != 0 {
			m.truth.Persisted(e.Last)
		}
	case env.EventCommit:
		m.commit = max(m.commit, e.Index)
		if m.role == env.Leader && !m.confirmed && m.ownFirst != 0 && e.Index >= m.ownFirst {
			m.confirmed = true
			c.elected(m.group, m)
			if m.group.coordinates && c.groupModel != nil {
				c.groupModel.Elected(m.host.id, m.group.part.Partition, m.term)
			}
		}
	case env.EventApply:
		m.applied = e.Index
		c.count.applied++
		if c.options.NewMachine != nil {
			m.group.commands.note(e)
		}
	case env.EventISR:
		c.count.isrChanges++
		m.leading.inSync = append(m.leading.inSync[:0], e.Set...)
		c.mark(Mark{Kind: MarkISR, Node: uint64(m.host.id), Group: uint64(m.group.id), Term: m.term, Nodes: nodesOf(e.Set)})
	case env.EventLeaseRead:
		c.judgeLeaseRead(m, e)
	case env.EventQuiet, env.EventWoken, env.EventTransfer, env.EventSnapshotSent, env.EventSnapshotFailed:
		m.followLeading(c, e)
	default: // other events change nothing here
	}
}

// changedRole is called when the role, the term or the leader of the replica has changed.
func (m *member) changedRole(c *Cluster, e *env.Event) {
	changed := m.role != e.Role || m.term != e.Term
	m.role, m.term = e.Role, e.Term
	if changed {
		m.confirmed, m.ownFirst, m.leading = false, 0, leading{}
		c.probes.ReachIf(e.Role == env.Leader && m.host.process.planned(m.group), probes.CompactedAcrossLeaders)
		if e.Role == env.Leader {
			c.judgeLeases(m.group, m)
		}
		if e.Role == env.Leader || m.group.leader == m.replica {
			c.reassessGroup(m.group)
		}
	}
}

// reconfigured is called when the replica uses a new configuration.
func (m *member) reconfigured(c *Cluster, e *env.Event) {
	// Learners show that the members of a group are changing. The metadata group is an exception,
	// because it usually has learners.
	c.judgeVoters(m, e)
	m.voters = [2][]env.ReplicaID{slices.Clone(e.Voters), slices.Clone(e.Outgoing)}
	m.changing = len(e.Outgoing) > 0 || len(e.Learners) > 0 && !m.group.isMetadata
	if c.schedule.Managed {
		m.group.reconfigure(c, e)
	}
}

// installed is called when the replica has installed a snapshot.
func (m *member) installed(e *env.Event) {
	m.commit, m.applied = max(m.commit, e.Index), e.Index
	m.truth.Recovered(m.host.instant(), e.Index)
	m.group.received(e.Replica)
}

func nodesOf(set []env.NodeID) []uint64 {
	nodes := make([]uint64, len(set))
	for i, n := range set {
		nodes[i] = uint64(n)
	}
	return nodes
}

// replicaIDs converts replica ids to numbers. It allocates memory, but events with such lists are
// rare.
func replicaIDs(ids []env.ReplicaID) (out []uint64) {
	for _, id := range ids {
		out = append(out, uint64(id))
	}
	return out
}
