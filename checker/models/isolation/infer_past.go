package isolation

// past searches a graph backwards, for the values that a key must have had before a sighting.
//
// It walks over events. Transaction t reads at event 2t, and its writes take effect at event 2t+1. Hub h is event 2h.
// An edge puts the writes of one transaction before the reads of another. But with snapshot isolation, an rw edge only
// puts the reads of one before the writes of the other.
type past struct {
	*graph
	snapshots bool
	budget    int // the edges that one search may follow

	// The edges that lead to an event are a linked list. Both slices have indexes of edges, from 1.
	last, previous []int32

	at       []sighting // by event, for the key that is being searched
	seen     []int32    // by event, the last search that has visited it
	searches int32
	visits   []visit // their states are events, and the edge is -1 within a transaction
	path     []edge
}

func (a *analysis) newPast(g *graph, budget int) *past {
	events := 2 * g.vertices()
	p := &past{
		graph: g, snapshots: a.level.strength == snapshot, budget: budget,
		last: make([]int32, events), previous: make([]int32, len(g.edges)), at: make([]sighting, events), seen: make([]int32, events),
	}
	for i, e := range g.edges {
		to := 2 * e.to
		if p.snapshots && e.to < g.transactions && (e.relation == rw || e.from >= a.ofKey[0].hub) { // the hubs of keys continue rw edges
			to++
		}
		p.previous[i] = p.last[to]
		p.last[to] = int32(i + 1)
	}
	return p
}

// source returns the event at which an edge begins.
func (p *past) source(e edge) int32 {
	if e.relation == onward || (p.snapshots && e.relation == rw) {
		return 2 * e.from
	}
	return 2*e.from + 1
}

func (s sighting) event() int32 {
	if s.writes() {
		return 2*s.by.id + 1
	}
	return 2 * s.by.id
}

// search reports the nearest predecessors of each sighting of one key. A path is only valid during the call of found.
func (p *past) search(all []sighting, found func(inference)) {
	for _, s := range all {
		p.at[s.event()] = s
	}
	for _, s := range all {
		p.searchFrom(s, found)
	}
	for _, s := range all {
		p.at[s.event()] = sighting{}
	}
}

func (p *past) searchFrom(later sighting, found func(inference)) {
	p.searches++
	p.visits = p.visits[:0]
	p.enter(visit{state: later.event()})
	budget := p.budget
	for i := int32(0); int(i) < len(p.visits); i++ {
		event := p.visits[i].state
		earlier := p.at[event]
		// Two writers of a key never overlap. So one that begins before the other commits also commits first.
		if written := p.at[event|1]; later.writes() && written.by != nil {
			earlier = written
		}
		if earlier.by != nil && earlier.by != later.by {
			found(inference{earlier: earlier, later: later, path: p.pathFrom(i)})
			budget -= p.budget / mostDirect
			continue // the search from there covers its past
		}
		if event&1 == 1 {
			p.enter(visit{state: event - 1, from: i, edge: -1})
		}
		for e := p.last[event]; e != 0 && budget > 0; e = p.previous[e-1] {
			budget--
			p.enter(visit{state: p.source(p.edges[e-1]), from: i, edge: e - 1})
		}
	}
}

func (p *past) enter(v visit) {
	if p.seen[v.state] != p.searches {
		p.seen[v.state] = p.searches
		p.visits = append(p.visits, v)
	}
}

// pathFrom returns the edges that lead from a visit to the start of the search.
func (p *past) pathFrom(at int32) []edge {
	p.path = p.path[:0]
	for ; at != 0; at = p.visits[at].from {
		if e := p.visits[at].edge; e >= 0 && p.edges[e].relation != onward {
			p.path = append(p.path, p.edges[e])
		}
	}
	return p.path
}
