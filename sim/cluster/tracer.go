package cluster

import (
	"encoding/binary"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// tracer is the env.Tracer of a process. It adds each event to the trace of the run. Then it passes
// the event to the oracles, to the metrics, and to the faults that wait for an event.
type tracer process

func (t *tracer) Trace(e env.Event) {
	p := (*process)(t)
	if !p.c.chooser.follow(p, &e) {
		(*offline)(p).Trace(e)
		return
	}
	p.digest(&e)
	m := p.member(e.Group) // the oracles must know a group before its first event
	p.c.judge.Event(p.Process, m, &e)
	p.follow(&e)
	if m != nil {
		p.c.tracker.followMember(m, &e)
	}
}

// digest adds an env.Event to the trace, as a sim.Event. The field A of the sim.Event contains the
// node and the kind of the env.Event, B contains the group, and C the term. The recorded bytes
// contain all other fields of the env.Event except the stack, which differs between builds, and the cause.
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
	p.c.k.Record(sim.KindTrace, uint64(p.host.ID)<<8|uint64(e.Kind), uint64(e.Group), e.Term, b)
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
		p.host.machine.Trigger(schedule.OnWrite)
	case env.EventRecycled:
		p.host.recycled(e.File)
	case env.EventReplica:
		p.host.repairs.replacedIn(e.Group, p.Host.Boots())
	case env.EventMembers:
		if len(e.Outgoing) > 0 {
			p.host.machine.Trigger(schedule.OnJoint)
		}
	case env.EventBooted:
		p.Announced = e.Incarnation()
	case env.EventFull, env.EventSpace:
		p.Full = e.Kind == env.EventFull
		p.host.noteFull()
	case env.EventFenced:
		if c.judge.Events.Fenced(p.Process, e) {
			c.count.fenced++
		}
		c.world.Mark(timeline.Mark{Kind: timeline.MarkFenced, Node: uint64(p.Host.ID), Group: uint64(e.Group), Text: e.Text})
	case env.EventCompacted:
		p.compacted(c.Groups[e.Group-1], e)
	default: // other events change nothing here
	}
}

// member returns the process's replica of the group g, or nil if there is none. g is 0 for an event
// that is not about a group.
func (p *process) member(g env.GroupID) *view.Member {
	switch {
	case g == 0:
		return nil
	case p.c.Schedule.Managed:
		return p.ensureMember(g)
	case int(g) > len(p.Members):
		return nil
	}
	return p.Members[g-1]
}

// ensureMember returns the state of a group's replica in a process. It creates the state if
// necessary. It also adds the group and the replica to Cluster.Groups if they are new. It returns nil
// if the node's metadata does not have the group yet.
func (p *process) ensureMember(id env.GroupID) *view.Member {
	c := p.c
	if int(id) > len(c.Groups) && p.node != nil {
		c.tracker.learn(p.node.Cluster())
	}
	if int(id) > len(c.Groups) {
		return nil
	}
	for int(id) > len(p.Members) {
		p.Members = append(p.Members, nil)
	}
	if p.Members[id-1] == nil {
		p.Members[id-1] = &view.Member{Replica: replicaOn(c.Groups[id-1], p.Host)}
	}
	return p.Members[id-1]
}

// offline is the env.Tracer of a process that changes the disk but does not serve clients, such as
// the command that lets a node continue alone. It only records which bytes were written, because a
// power loss may destroy them. Only panics are judged, because such a process makes no
// promises to other nodes.
type offline process

func (t *offline) Trace(e env.Event) {
	p := (*process)(t)
	p.digest(&e)
	p.c.judge.Events.JudgePanic(p.Host, &e)
	switch e.Kind {
	case env.EventWritten:
		p.host.recordWrite(e.File, e.Offset, e.Length)
	case env.EventRecycled:
		p.host.recycled(e.File)
	default: // other events are not about written bytes
	}
}
