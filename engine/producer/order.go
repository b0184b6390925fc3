package producer

// order has two linked lists: the producers in the order in which they last appended, and the free
// entries. The links are fields of the entries, so changes do not allocate memory.
type order struct {
	oldest, newest int32
	free           int32 // index of the first free entry; entry.older links it to the next one
}

const nowhere = -1

var empty = order{oldest: nowhere, newest: nowhere, free: nowhere}

// add puts the entry with the index `at` at the newest end of the list.
func (o *order) add(entries []entry, at int32) {
	entries[at].newer, entries[at].older = nowhere, o.newest
	if o.newest == nowhere {
		o.oldest = at
	} else {
		entries[o.newest].newer = at
	}
	o.newest = at
}

func (o *order) remove(entries []entry, at int32) {
	newer, older := entries[at].newer, entries[at].older
	if newer == nowhere {
		o.newest = older
	} else {
		entries[newer].older = older
	}
	if older == nowhere {
		o.oldest = newer
	} else {
		entries[older].newer = newer
	}
}

// forget removes a producer from the table.
func (t *Table) forget(at int32) {
	delete(t.places, t.entries[at].id)
	t.order.remove(t.entries, at)
	t.entries[at] = entry{older: t.order.free}
	t.order.free = at
}

// Forget removes a producer, if the table has it.
func (t *Table) Forget(id int64) {
	if at, known := t.places[id]; known {
		t.forget(at)
	}
}

// shrink frees the memory of a table that once had many more producers.
func (t *Table) shrink() {
	const small = 64
	if len(t.entries) <= max(small, 4*len(t.places)) {
		return
	}
	was, oldest := t.entries, t.order.oldest
	t.entries, t.places, t.order = make([]entry, 0, len(t.places)), make(map[int64]int32, len(t.places)), empty
	for at := oldest; at != nowhere; at = was[at].newer {
		to := int32(len(t.entries))
		t.entries, t.places[was[at].id] = append(t.entries, was[at]), to
		t.order.add(t.entries, to)
	}
}

// evict removes the producers that have expired by log time. If there are still too many, it removes
// those that appended least recently.
func (t *Table) evict() {
	for t.order.oldest != nowhere {
		tooMany := int64(len(t.places)) > t.settings.MaxProducers
		if !tooMany && !t.expired(t.entries[t.order.oldest].timeMs) {
			return
		}
		if tooMany {
			t.displaced++
		}
		t.forget(t.order.oldest)
	}
}

// expired reports whether a producer has expired by log time, which counts only until the first call
// of Tell. timeMs is log time when the producer last appended. It is not negative, so the difference
// does not overflow.
func (t *Table) expired(timeMs int64) bool {
	return t.told == 0 && t.settings.ExpiryMs > 0 && t.timeMs-timeMs >= t.settings.ExpiryMs
}
