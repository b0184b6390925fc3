package isolation

import (
	"math"
	"slices"
)

// findCycles reports a cycle of each class that the level forbids. The classes that weaker levels forbid too come
// first. The transactions in such cycles are then left out, so each cycle needs all that its name says.
func (a *analysis) findCycles(g *graph) {
	s := &search{graph: g, excluded: make([]bool, g.vertices())}
	s.decompose(a.level.strength, a.level.order)
	if s.cyclic == 0 {
		return
	}
	for v := range s.excluded {
		s.excluded[v] = !s.inCycle(int32(v))
	}
	for _, order := range slices.Compact([]relation{0, a.level.order}) {
		for class := range a.level.strength + 1 {
			if s.decompose(class, order); s.cyclic == 0 {
				continue
			}
			cycle := s.shortest()
			a.reportCycle(kindOfCycle(class, order, cycle), cycle)
			for v := range g.transactions {
				s.excluded[v] = s.excluded[v] || s.inCycle(v)
			}
		}
	}
}

// search looks for the cycles that a strength forbids. It walks over states: 2v is vertex v, and 2v+1 is the same vertex
// if no rw edge may come next. The odd states only occur with snapshot isolation, after an rw edge.
type search struct {
	*graph
	excluded  []bool // by vertex
	relations relation
	alternate bool // no two rw edges may follow each other

	component []int32 // by state: its strongly connected component, from 1, or 0 if it is in no cycle
	cyclic    int32   // how many such components there are
	number    []int32 // by state: scratch space of decompose and of shortest
}

func (s *search) inCycle(v int32) bool { return s.component[2*v] != 0 || s.component[2*v+1] != 0 }

// follow returns the state to which an edge leads, or -1.
func (s *search) follow(state int32, e *edge) int32 {
	switch {
	case e.relation&s.relations == 0 || s.excluded[e.to] || e.relation == rw && state&1 == 1:
		return -1
	case e.ordered && s.relations&(session|realtime) == 0:
		return -1
	case e.relation == onward:
		return 2*e.to + state&1
	case e.relation == rw && s.alternate:
		return 2*e.to + 1
	}
	return 2 * e.to
}

// decompose finds the strongly connected components, with Tarjan's algorithm and a stack in place of recursion.
func (s *search) decompose(class strength, order relation) {
	s.relations = [...]relation{uncommitted: ww, committed: ww | wr, snapshot: ww | wr | rw, serializable: ww | wr | rw}[class] | order | onward
	s.alternate, s.cyclic = class == snapshot, 0
	if s.component == nil {
		s.component, s.number = make([]int32, 2*s.vertices()), make([]int32, 2*s.vertices())
	}
	clear(s.component)
	clear(s.number)

	type frame struct{ state, edge, lowest int32 }
	const done = math.MaxInt32 // the number of a state whose component is known; that of the others is their depth in open
	var calls []frame
	var open []int32
	enter := func(state int32) {
		open = append(open, state)
		s.number[state] = int32(len(open))
		calls = append(calls, frame{state, s.first[state/2], s.number[state]})
	}
	for v := s.transactions - 1; v >= 0; v-- { // most edges lead to later transactions, so this keeps the stacks low
		if !s.excluded[v] && s.number[2*v] == 0 {
			enter(2 * v)
		}
		for len(calls) > 0 {
			f := &calls[len(calls)-1]
			if f.edge < s.first[f.state/2+1] {
				next := s.follow(f.state, &s.edges[f.edge])
				if f.edge++; next >= 0 && s.number[next] == 0 {
					enter(next)
				} else if next >= 0 {
					f.lowest = min(f.lowest, s.number[next])
				}
				continue
			}
			if calls = calls[:len(calls)-1]; f.lowest < s.number[f.state] {
				calls[len(calls)-1].lowest = min(calls[len(calls)-1].lowest, f.lowest)
				continue
			}
			members := open[f.lowest-1:]
			if open = open[:f.lowest-1]; len(members) > 1 {
				s.cyclic++
			}
			for _, state := range members {
				if s.number[state] = done; len(members) > 1 {
					s.component[state] = s.cyclic
				}
			}
		}
	}
}

// shortest returns a cycle with few transactions. It tries one after the other as the beginning, until it has looked at
// a few times as many edges as there are.
func (s *search) shortest() (best []edge) {
	clear(s.number)
	w := walk{search: s, budget: 2*len(s.edges) + 100_000}
	for start := int32(0); start < 2*s.transactions && len(best) != 2 && w.budget > 0; start++ {
		if s.component[start] == 0 {
			continue
		}
		if cycle := w.around(start, len(best)); cycle != nil {
			best = simple(cycle)
		}
	}
	return best
}

// walk is a breadth-first search in which hubs do not count as a step.
type walk struct {
	*search
	budget int
	visits []visit
}

// visit is a state, and the edge that has led to it from an earlier visit.
type visit struct{ state, from, edge int32 }

// around returns the shortest cycle through a state. If limit is not 0, it must have fewer edges, or the result is nil.
func (w *walk) around(start int32, limit int) []edge {
	w.visits = append(w.visits[:0], visit{state: start})
	layer := []int32{0}
	for length := 1; length != limit && len(layer) > 0; length++ {
		var further []int32
		for i := 0; i < len(layer); i++ {
			from := layer[i]
			state := w.visits[from].state
			for e := w.first[state/2]; e < w.first[state/2+1]; e++ {
				w.budget--
				next := w.follow(state, &w.edges[e])
				if next < 0 || w.component[next] != w.component[start] || w.number[next] == start+1 {
					continue
				}
				w.number[next], w.visits = start+1, append(w.visits, visit{next, from, e})
				switch at := int32(len(w.visits) - 1); {
				case next == start:
					return w.path(at)
				case next/2 >= w.transactions:
					layer = append(layer, at)
				default:
					further = append(further, at)
				}
			}
		}
		layer = further
	}
	return nil
}

// path returns the edges that have led to a visit, from transaction to transaction.
func (w *walk) path(at int32) (path []edge) {
	for to := w.visits[at].state / 2; at != 0; at = w.visits[at].from {
		if e := w.edges[w.visits[at].edge]; e.relation != onward {
			e.to, to = to, e.from
			path = append(path, e)
		}
	}
	slices.Reverse(path)
	return path
}

// simple returns a part of a cycle in which no transaction occurs twice. One can occur once in each of its states. The
// part that leaves it in the odd state and returns to the even one has no rw edge at either end.
func simple(cycle []edge) []edge {
	leaves := map[int32]int{}
	for j, e := range cycle {
		i, twice := leaves[e.from]
		switch {
		case !twice:
			leaves[e.from] = j
		case cycle[j-1].relation != rw || cycle[i].relation != rw:
			return cycle[i:j]
		default:
			return simple(slices.Concat(cycle[j:], cycle[:i]))
		}
	}
	return cycle
}
