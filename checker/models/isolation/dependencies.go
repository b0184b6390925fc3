package isolation

import "sort"

// relation is the reason for an edge, or a set of such reasons.
type relation uint8

const (
	ww relation = 1 << iota
	wr
	rw
	session
	realtime
	onward // the edge leaves a hub, and continues the one that has led there
)

// edge says that one vertex must precede another. The first vertices are the transactions, by id. The others are hubs,
// through which many transactions precede many others without an edge for each pair.
type edge struct {
	from, to int32
	step     int32 // for rw, the read of from; for wr and ww, the read or write of to
	relation relation
	inferred bool // it follows from an inference
	ordered  bool // it is a ww or rw edge that needs the order of sessions or of real time
}

// graph has the edges of vertex v at edges[first[v]:first[v+1]].
type graph struct {
	transactions int32
	first        []int32
	edges        []edge
}

func (g *graph) vertices() int32 { return int32(len(g.first) - 1) }

// dependencies returns the graph of the edges that matter for the level.
func (a *analysis) dependencies() *graph {
	times := int32(len(a.transactions))
	vertices := times
	if a.level.order == realtime {
		vertices += int32(len(a.acknowledged))
	}
	for i := range a.ofKey {
		a.ofKey[i].hub = vertices
		vertices += int32(len(a.ofKey[i].unplaced))
	}
	// The edges are made twice, first to count them, so that no list of them has to grow.
	g := &graph{transactions: times, first: make([]int32, vertices+1)}
	a.eachEdge(func(e edge) { g.first[e.from]++ })
	for v := range vertices {
		g.first[v+1] += g.first[v]
	}
	g.edges = make([]edge, g.first[vertices])
	a.eachEdge(func(e edge) {
		g.first[e.from]--
		g.edges[g.first[e.from]] = e
	})
	return g
}

// collectUnplaced finds the committed writes that have no position, which includes all to registers.
func (a *analysis) collectUnplaced() {
	type inSession struct {
		key     *key
		session string
	}
	latest := map[inSession]*value{}
	for _, t := range a.counted {
		for _, s := range t.steps {
			facts := &a.ofKey[s.key.id]
			if !s.isLastWrite() || facts.damaged || a.ofValue[s.own.id].position != 0 {
				continue
			}
			facts.unplaced = append(facts.unplaced, s.own)
			a.ofValue[s.own.id].rank = int32(len(facts.unplaced))
			if a.level.order != session || s.key.list || t.session == "" {
				continue
			}
			if earlier := latest[inSession{s.key, t.session}]; earlier != nil && earlier.writer.precedes(t) {
				a.ofValue[earlier.id].nextInSession = s.own
			}
			if t.OK() {
				latest[inSession{s.key, t.session}] = s.own
			}
		}
	}
}

func (a *analysis) eachEdge(add func(edge)) {
	a.addInferred(add)
	a.addOrder(add)
	for _, k := range a.keys {
		if facts := &a.ofKey[k.id]; !facts.damaged {
			facts.addWrites(add)
			facts.addHubs(add)
		}
	}
	for _, r := range a.reads {
		if w := r.saw.last.writer; w != nil && a.level.strength >= committed {
			add(edge{from: w.id, to: r.by.id, relation: wr, step: r.step})
		}
		if a.level.strength >= snapshot {
			a.addAntiDependencies(r, add)
		}
	}
}

// addOrder adds the edges of sessions or of real time. Real time is a chain of hubs, one for each acknowledgement.
func (a *analysis) addOrder(add func(edge)) {
	hub := func(clock int32) int32 { return int32(len(a.transactions)) + clock - 1 }
	for _, t := range a.counted {
		if a.level.order == session && t.previous != nil {
			add(edge{from: t.previous.id, to: t.id, relation: session})
		}
		if a.level.order == realtime && t.began > 0 {
			add(edge{from: hub(t.began), to: t.id, relation: onward})
		}
	}
	if a.level.order != realtime {
		return
	}
	for _, t := range a.acknowledged {
		add(edge{from: t.id, to: hub(t.ended), relation: realtime})
		if t.ended > 1 {
			add(edge{from: hub(t.ended - 1), to: hub(t.ended), relation: onward})
		}
	}
}

// addWrites adds the order of the appends to a list. Those that no read has seen follow all others.
func (f *keyFacts) addWrites(add func(edge)) {
	follows := func(earlier, v *value) {
		if earlier.writer != v.writer {
			add(edge{from: earlier.writer.id, to: v.writer.id, relation: ww, step: v.step})
		}
	}
	if len(f.order) == 0 {
		return
	}
	for i, v := range f.order[1:] {
		follows(f.order[i], v)
	}
	for _, v := range f.unplaced {
		follows(f.order[len(f.order)-1], v)
	}
}

// addHubs adds a chain in which vertex f.hub+i leads to the writers of f.unplaced[i:].
func (f *keyFacts) addHubs(add func(edge)) {
	for i, v := range f.unplaced {
		hub := f.hub + int32(i)
		add(edge{from: hub, to: v.writer.id, relation: onward})
		if i > 0 {
			add(edge{from: hub - 1, to: hub, relation: onward})
		}
	}
}

// mostDirect limits the edges of one read that cannot go through a hub.
const mostDirect = 16

// addAntiDependencies adds edges from a reader to those who have changed what it has read.
func (a *analysis) addAntiDependencies(r read, add func(edge)) {
	ordered := false
	precedes := func(later *value) {
		if later != nil && later.writer != r.by {
			add(edge{from: r.by.id, to: later.writer.id, relation: rw, step: r.step, ordered: ordered})
		}
	}
	k, v := r.key, r.saw.last
	facts, successor := &a.ofKey[k.id], a.ofValue[v.id].successor
	precedes(successor)
	ordered = !k.list && v.writer != nil
	precedes(a.ofValue[v.id].nextInSession)

	later := 0 // the first of the unplaced writes that are known to follow v
	switch {
	case k.list && v != facts.newest(k):
		return
	case k.list || v.writer == nil:
	case a.level.order == realtime:
		later = sort.Search(len(facts.unplaced), func(i int) bool { return v.writer.precedes(facts.unplaced[i].writer) })
	default:
		return
	}
	if r.mine != nil && int(a.ofValue[r.mine.id].rank) > later { // the hub would lead back to the reader
		rank := int(a.ofValue[r.mine.id].rank)
		for _, w := range facts.unplaced[later:min(rank, later+mostDirect)] {
			precedes(w)
		}
		later = rank
	}
	if later < len(facts.unplaced) {
		add(edge{from: r.by.id, to: facts.hub + int32(later), relation: rw, step: r.step, ordered: ordered})
	}
}
