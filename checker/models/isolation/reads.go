package isolation

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
)

// collectReads checks that each transaction sees its own writes, and notes what it has seen of the others.
func (a *analysis) collectReads() {
	lastWrite := make([]*value, len(a.keys))
	for _, t := range a.counted {
		for _, s := range t.steps {
			if s.saw == nil {
				lastWrite[s.key.id] = s.own
			}
		}
		for i, s := range t.steps {
			if s.saw == nil {
				continue
			}
			a.anyRead = true
			r := read{by: t, key: s.key, step: int32(i)}
			if mine := lastWrite[s.key.id]; mine != nil && mine.writer == t {
				r.mine = mine
			}
			var missing *value
			if r.saw, missing = s.withoutOwn(); missing != nil {
				a.report(internal, s.key, "%s has written %s to %s, but its later read does not end with what it has written", t, missing, s.key)
			} else if s.key.list || s.own == nil {
				a.reads = append(a.reads, r)
			}
		}
	}
}

// withoutOwn returns what a read has seen below the writes of its transaction, or the write that is not where it
// belongs. A database may put its appends elsewhere when it commits, so their place in such a read proves nothing.
func (s step) withoutOwn() (n *node, missing *value) {
	n = s.saw
	for own := s.own; own != nil; own = own.previous {
		if n.last != own {
			return nil, own
		}
		if n = n.parent; !s.key.list {
			break
		}
	}
	return n, nil
}

// place checks the values of a read that no earlier one has shown in their place, and extends the order of its list.
func (a *analysis) place(r read) {
	var fresh []*node
	for n := r.saw; n.parent != nil && !a.ofNode[n.id].placed; n = n.parent {
		fresh = append(fresh, n)
	}
	k := r.key
	facts := &a.ofKey[k.id]
	for _, n := range slices.Backward(fresh) {
		v, position := n.last, a.ofNode[n.parent.id].position
		switch {
		case v.writer == nil:
			facts.damaged = true
			a.report(unwritten, k, "%s has read %s from %s, which nobody has written there", r.by, v, k)
		case v.writer.Outcome == checker.Failed && a.level.strength >= committed:
			facts.damaged = true
			a.report(abortedRead, k, "%s has read %s from %s, which %s has written, but that has failed", r.by, v, k, v.writer)
		case k.list && a.counts[v.writer.id] && !facts.damaged: // a dirty read may have values that are undone later
			position++
			facts.damaged = !a.placeValue(r, v, position)
		}
		a.ofNode[n.id].placed, a.ofNode[n.id].position = true, position
	}
}

// placeValue reports whether a value can be at a position of its list.
func (a *analysis) placeValue(r read, v *value, position int32) bool {
	k := r.key
	facts, earlier := &a.ofKey[k.id], a.ofValue[v.id].position
	switch {
	case earlier == position:
		return true
	case earlier != 0 && earlier < position:
		a.report(duplicate, k, "%s has read %s twice in %s, which %s has appended once", r.by, v, k, v.writer)
		return false
	case int(position) <= len(facts.order):
		other := facts.order[position-1]
		a.report(incompatible, k, "At index %s of %s, %s has read %s, which %s has appended, and %s has read %s, which %s has appended",
			position-1, k, facts.longest.by, other, other.writer, r.by, v, v.writer)
		return false
	}
	a.ofValue[facts.newest(k).id].successor = v
	a.ofValue[v.id].position, facts.order, facts.longest = position, append(facts.order, v), r
	return true
}

// newest returns the last value that was read from a list, or the initial one.
func (f *keyFacts) newest(k *key) *value {
	if len(f.order) == 0 {
		return k.empty.last
	}
	return f.order[len(f.order)-1]
}

// checkAppends checks that the appends of each transaction to a list are in their order.
func (a *analysis) checkAppends() {
	for _, k := range a.keys {
		facts := &a.ofKey[k.id]
		for i, v := range facts.order {
			if v.previous == nil || facts.damaged {
				continue
			}
			if earlier := a.ofValue[v.previous.id].position; earlier == 0 || int(earlier) > i {
				facts.damaged = true
				a.report(torn, k, "%s has appended %s and then %s to %s, but %s has read the second without the first before it",
					v.writer, v.previous, v, k, facts.longest.by)
			}
		}
	}
}

// isWhole reports whether a read has seen a state that other transactions have left behind.
func (a *analysis) isWhole(r read) bool {
	k, v := r.key, r.saw.last
	if a.ofKey[k.id].damaged {
		return false
	}
	for mine := r.mine; mine != nil; mine = mine.previous {
		if at := a.ofValue[mine.id].position; mine == v || at != 0 && at <= a.ofNode[r.saw.id].position {
			a.report(internal, k, "%s has read %s from %s before it has written that", r.by, mine, k)
			return false
		}
	}
	if v.next != nil && a.level.strength >= committed {
		a.report(intermediateRead, k, "%s has read %s from %s without %s, although %s has written both", r.by, v, k, v.next, v.writer)
		return false
	}
	return true
}

// keepRepeatable checks that a transaction sees no changes by others.
func (a *analysis) keepRepeatable() {
	first := make([]read, len(a.keys))
	a.keepReads(func(r read) bool {
		k := r.key
		if first[k.id].by != r.by {
			first[k.id] = r
			return true
		}
		if earlier := first[k.id].saw; earlier != r.saw {
			a.report(nonRepeatable, k, "%s has read %s twice, and apart from its own writes got %s and then %s", r.by, k, k.text(earlier), k.text(r.saw))
		}
		return false
	})
}

// losesNoUpdate checks that a transaction that reads a key and writes it makes the version after the one that it has read.
func (a *analysis) losesNoUpdate(r read) bool {
	if r.mine == nil {
		return true
	}
	facts := &a.ofValue[r.saw.last.id]
	if facts.successor == nil {
		facts.successor, facts.successorRead = r.mine, r.step
	}
	other := facts.successor.writer
	if other == r.by {
		return true
	}
	if !a.has(lostUpdate) {
		back := edge{from: other.id, to: r.by.id, relation: rw, step: facts.successorRead}
		if a.ofValue[facts.successor.id].position != 0 {
			back.relation, back.step = ww, r.mine.step
		}
		a.reportCycle(lostUpdate, []edge{{from: r.by.id, to: other.id, relation: rw, step: r.step}, back})
	}
	return false
}
