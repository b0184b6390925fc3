package judge

import "github.com/lockstep-log/lockstep/sim/cluster/view"

// Oracles keep their own state about groups, processes and replicas in these tables. An entry begins as the zero value.

// perGroup has a T for each group.
type perGroup[T any] []*T

func (t *perGroup[T]) of(g *view.Group) *T {
	for len(*t) < int(g.ID) {
		*t = append(*t, new(T))
	}
	return (*t)[g.ID-1]
}

// newest has a T for each host. It is replaced by a new one when its owner changes, so that processes that have
// ended are not kept in memory.
type newest[Owner comparable, T any] []owned[Owner, T]

type owned[Owner comparable, T any] struct {
	owner Owner
	value *T
}

func (t *newest[Owner, T]) on(h *view.Host, owner Owner) *T {
	for len(*t) < int(h.ID) {
		*t = append(*t, owned[Owner, T]{})
	}
	slot := &(*t)[h.ID-1]
	if slot.owner != owner {
		*slot = owned[Owner, T]{owner, new(T)}
	}
	return slot.value
}

// perProcess has a T for the newest process of each host.
type perProcess[T any] struct{ hosts newest[*view.Process, T] }

func (t *perProcess[T]) of(p *view.Process) *T { return t.hosts.on(p.Host, p) }

// perMember has a T for each replica in the newest process of each host.
type perMember[T any] struct {
	groups perGroup[newest[*view.Member, T]]
}

func (t *perMember[T]) of(m *view.Member) *T { return t.groups.of(m.Group).on(m.Host, m) }
