package isolation

import (
	"cmp"
	"slices"
	"sort"
)

// The limits that keep the inference linear in the size of a history. Reaching one can only hide an anomaly.
const (
	mostRounds   = 8
	mostLater    = 64      // inferences that begin at one value
	ownBudget    = 64      // the edges that each search may follow
	sharedBudget = 200_000 // further edges, which the searches of a round divide among them
)

// sighting is a value that a transaction has read from a key, or has left there.
type sighting struct {
	by    *Transaction
	value *value
}

func (s sighting) writes() bool { return s.value.writer == s.by }

// inference says that a key had one value before another, although no read has both.
type inference struct {
	earlier, later sighting
	path           []edge // from one transaction to the other, without the edges that leave hubs; nil if the later one is final
	ordered        bool   // the path needs the order of sessions or of real time
}

// inferOrders orders the writes that have no position, as far as a graph without forbidden cycles implies that. It
// reports whether it has found new orders, which give new edges.
func (a *analysis) inferOrders(g *graph) bool {
	before := a.inferences
	a.inferFromFinalReads()
	if a.level.strength < snapshot { // a read may then return any older value
		return a.inferences > before
	}
	byKey, count := a.sightings()
	if count == 0 {
		return false
	}
	p := a.newPast(g, ownBudget+sharedBudget/count)
	for _, all := range byKey {
		p.search(all, a.infer)
		a.inferFromOrder(all)
	}
	return a.inferences > before
}

// sightings returns the reads and writes of the values whose order is open, for each key, and their number.
func (a *analysis) sightings() (byKey [][]sighting, count int) {
	byKey = make([][]sighting, len(a.keys))
	for _, k := range a.keys {
		unplaced := a.ofKey[k.id].unplaced
		if len(unplaced) < 2 || (k.list && a.level.strength == serializable) { // any serial order suits unread appends
			continue
		}
		for _, v := range unplaced {
			byKey[k.id] = append(byKey[k.id], sighting{by: v.writer, value: v})
			count++
		}
	}
	for _, r := range a.reads {
		if byKey[r.key.id] != nil && a.ofValue[r.saw.last.id].rank != 0 {
			byKey[r.key.id] = append(byKey[r.key.id], sighting{by: r.by, value: r.saw.last})
			count++
		}
	}
	return byKey, count
}

// inferFromFinalReads puts what a final transaction has read from a register after the writes that it must see.
func (a *analysis) inferFromFinalReads() {
	for _, r := range a.reads {
		if r.by.role != Final || r.key.list || r.saw.parent == nil || a.level.strength < committed {
			continue
		}
		due := r.key.acknowledgedBefore(r.by)
		for _, v := range due[max(len(due)-mostDirect, 0):] {
			a.infer(inference{earlier: sighting{by: v.writer, value: v}, later: sighting{by: r.by, value: r.saw.last}})
		}
	}
}

// inferFromOrder compares each sighting of a key with the last ones before it in its session or in real time. Unlike a
// search, it finds them however many other transactions lie in between.
func (a *analysis) inferFromOrder(all []sighting) {
	if a.level.order == 0 {
		return
	}
	bySession := func(t, u *Transaction) int {
		if a.level.order == realtime {
			return 0
		}
		return cmp.Compare(t.session, u.session)
	}
	slices.SortStableFunc(all, func(s, t sighting) int { return cmp.Or(bySession(s.by, t.by), cmp.Compare(s.by.ended, t.by.ended)) })
	for _, later := range all {
		end := sort.Search(len(all), func(i int) bool {
			return cmp.Or(bySession(all[i].by, later.by), cmp.Compare(all[i].by.ended, later.by.began)) > 0
		})
		for _, earlier := range slices.Backward(all[max(end-mostLater, 0):end]) {
			if !a.ordered(earlier.by, later.by) || earlier.by.precedes(all[end-1].by) { // the last one covers the rest
				break
			}
			a.infer(inference{earlier: earlier, later: later, path: []edge{{from: earlier.by.id, to: later.by.id, relation: a.level.order}}})
		}
	}
}

// infer adds an inference with a copy of its path, unless the graph has its edges.
func (a *analysis) infer(i inference) {
	u := i.earlier.value
	v := i.later.value
	facts := &a.ofValue[u.id]
	known := u == v || facts.successor == v || facts.nextInSession == v || (a.level.order == realtime && u.writer.precedes(v.writer))
	if known || len(a.later[u]) == mostLater || a.inferred(u, v) != nil {
		return
	}
	i.ordered = slices.ContainsFunc(i.path, func(e edge) bool { return e.ordered || e.relation&(session|realtime) != 0 })
	// Of two opposite orders, only the more evident one stays. The path of the other then closes a cycle, which explains
	// more than one of two writes would.
	if opposite := a.inferred(v, u); opposite != nil {
		if i.path != nil && !i.simplerThan(opposite) {
			return
		}
		a.later[v] = slices.DeleteFunc(a.later[v], func(old *inference) bool { return old == opposite && old.path != nil })
	}
	a.later[u] = append(a.later[u], &inference{earlier: i.earlier, later: i.later, path: slices.Clone(i.path), ordered: i.ordered})
	a.inferences++
}

func (i *inference) simplerThan(other *inference) bool {
	if i.ordered != other.ordered {
		return other.ordered
	}
	return len(i.path) < len(other.path)
}

// inferred returns the inference that u precedes v, or nil.
func (a *analysis) inferred(u, v *value) *inference {
	for _, i := range a.later[u] {
		if i.later.value == v {
			return i
		}
	}
	return nil
}

// addInferred adds the edges that follow from the inferences: the writer and the readers of a value precede those who
// have written later ones.
func (a *analysis) addInferred(add func(edge)) {
	if a.inferences == 0 {
		return
	}
	for k := range a.ofKey {
		for _, v := range a.ofKey[k].unplaced {
			for _, i := range a.later[v] {
				add(edge{from: v.writer.id, to: i.later.value.writer.id, relation: ww, step: i.later.value.step, inferred: true, ordered: i.ordered})
			}
		}
	}
	for _, r := range a.reads {
		for _, i := range a.later[r.saw.last] {
			if w := i.later.value.writer; w != r.by && a.level.strength >= snapshot {
				add(edge{from: r.by.id, to: w.id, relation: rw, step: r.step, inferred: true, ordered: i.ordered})
			}
		}
	}
}
