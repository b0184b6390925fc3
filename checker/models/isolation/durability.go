package isolation

import "sort"

// checkDurability checks that final transactions see the writes that were acknowledged before they began.
func (a *analysis) checkDurability() {
	var inRead []int32    // for each value, the last read that has it, from 1
	var replaced []*value // see replacements
	for i, r := range a.reads {
		if r.by.role != Final {
			continue
		}
		k := r.key
		if a.ofKey[k.id].damaged {
			continue
		}
		due := k.acknowledgedBefore(r.by)
		var lost *value
		if k.list {
			if inRead == nil {
				inRead = make([]int32, a.values)
			}
			for n := r.saw; n != nil; n = n.parent {
				inRead[n.last.id] = int32(i + 1)
			}
			lost = firstWithout(due, inRead, int32(i+1))
		} else if len(due) > 0 {
			if replaced == nil {
				replaced = a.replacements()
			}
			lost = a.lostPut(r, due[len(due)-1], replaced[r.saw.last.id])
		}
		if lost != nil {
			a.ofKey[k.id].damaged = true
			a.report(lostWrite, k, "%s has written %s to %s and was acknowledged, but the final transaction %s, which began later, has read %s",
				lost.writer, lost, k, r.by, k.text(r.saw))
		}
	}
}

// acknowledgedBefore returns the writes that were acknowledged before t began.
func (k *key) acknowledgedBefore(t *Transaction) []*value {
	return k.acknowledged[:sort.Search(len(k.acknowledged), func(i int) bool { return !k.acknowledged[i].writer.precedes(t) })]
}

// firstWithout returns the first of the values that does not have a mark, or nil.
func firstWithout(values []*value, marks []int32, mark int32) *value {
	for _, v := range values {
		if marks[v.id] != mark {
			return v
		}
	}
	return nil
}

// lostPut returns a write that the final read of a register lacks, or nil. Latest is the last one that was acknowledged
// before.
func (a *analysis) lostPut(r read, latest, replacement *value) *value {
	v := r.saw.last
	switch {
	case r.saw.parent == nil || v.writer != nil && a.ordered(v.writer, latest.writer):
		return latest
	case replacement != nil && replacement != v && replacement.writer.precedes(r.by):
		return replacement
	}
	return nil
}

// ordered reports whether the level promises that t takes effect before u, because of when they have run.
func (a *analysis) ordered(t, u *Transaction) bool {
	return t.precedes(u) && (a.level.order == realtime || a.level.order == session && t.session != "" && t.session == u.session)
}

// replacements returns for each value of a register the first acknowledged one that was derived from it, by one or more
// transactions that have each read the register and then written it.
func (a *analysis) replacements() []*value {
	source, replaced := make([]*value, a.values), make([]*value, a.values)
	for _, r := range a.reads {
		if r.mine != nil && !r.key.list && a.level.strength >= committed {
			source[r.mine.id] = r.saw.last
		}
	}
	for _, k := range a.keys {
		for _, later := range k.acknowledged {
			for v := source[later.id]; v != nil && replaced[v.id] == nil; v = source[v.id] {
				replaced[v.id] = later
			}
		}
	}
	return replaced
}
