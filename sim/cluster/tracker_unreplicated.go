package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// addUnreplicated adds the group of the i-th unreplicated partition.
func (t *tracker) addUnreplicated(i int) {
	c := t.c
	at := len(c.Groups)
	h := c.Hosts[i%len(c.Hosts)]
	g := &view.Group{ID: env.GroupID(at + 1), Unreplicated: new(view.UnreplicatedLog)}
	r := engine.ReplicaInfo{Node: h.ID, ID: env.ReplicaID(replicaStride*(at+1)) + env.ReplicaID(h.ID)}
	g.Members = []*view.Replica{{Group: g, Host: h, ID: r.ID}}
	g.Part = engine.Partition{
		Group: g.ID, Topic: clients.Topic, Partition: int32(at), MinISR: 1, Unreplicated: true, Replicas: []engine.ReplicaInfo{r},
		RetentionBytes: c.Schedule.Engine.RetentionBytes, RetentionMs: c.Schedule.Engine.RetentionNs / million,
	}
	c.Groups = append(c.Groups, g)
	c.topology.Partitions = append(c.topology.Partitions, g.Part)
}

func (t *tracker) followUnreplicated(m *view.Member, e *env.Event) {
	c := t.c
	a := m.Group.Unreplicated
	switch e.Kind {
	case env.EventFenced:
		m.Fenced, m.Open = true, false
	case env.EventRecovered:
		m.Open = true
		// If the old log was lost, the new log of a managed cluster begins to serve now. In a
		// static cluster, the new log begins to serve when its host does: see replaceUnreplicated.
		if c.Schedule.Managed && a.Lost && a.NewNs == 0 {
			a.NewNs = c.Now()
		}
		_, end := e.Offsets()
		a.Pending = slices.DeleteFunc(a.Pending, func(s view.BatchEnd) bool { return s.End > end })
		c.world.Mark(timeline.Mark{Kind: timeline.MarkRecovered, Node: uint64(m.Host.ID), Group: uint64(m.Group.ID), Term: e.Last})
	case env.EventWritten:
		_, end := e.Offsets()
		a.Pending = append(a.Pending, view.BatchEnd{End: end, File: e.File, Pos: e.Offset + e.Length})
	case env.EventDurableEnd:
		recordDurable(a, e.Offset)
	default: // other events change nothing here
	}
}

// loseUnreplicated marks the unreplicated logs of a host as lost. It is called when the host loses
// its disk.
func (t *tracker) loseUnreplicated(h *view.Host) {
	for _, g := range t.c.Groups {
		if g.Unreplicated != nil && g.Members[0].Host == h {
			*g.Unreplicated = view.UnreplicatedLog{Lost: true, LostNs: t.c.Now()}
			t.c.judge.Logs.Lost(g)
			h.Damage.Add(g.ID)
		}
	}
}

// replaceUnreplicated is called when a host begins to serve. If the host has lost unreplicated
// logs, the new logs that replace them also begin to serve now. In a managed cluster, the new logs
// begin to serve later: see followUnreplicated.
func (t *tracker) replaceUnreplicated(h *view.Host) {
	c := t.c
	for _, g := range c.Groups {
		if !c.Schedule.Managed && g.Unreplicated != nil && g.Unreplicated.Lost && g.Unreplicated.NewNs == 0 && g.Members[0].Host == h {
			g.Unreplicated.NewNs = c.Now()
		}
	}
}

// recordDurable is called when the log has recorded on its disk that it is durable up to the offset
// `end`.
func recordDurable(a *view.UnreplicatedLog, end int64) {
	n := 0
	for n < len(a.Pending) && a.Pending[n].End <= end {
		a.Durable = a.Pending[n]
		n++
	}
	a.Pending = slices.Delete(a.Pending, 0, n)
}
