package checker

import (
	"cmp"
	"slices"
)

// complete adds to the log of a partition the records that compaction has removed. Most oracles can
// then judge this log like any other. The field `stored` keeps the records that are really there.
//
// A removed record can be known from an acknowledgement, from the answer to a fetch, or from other
// records of the same batch. If it is not known in any of these ways, the log keeps a gap at its
// offset. The oracles treat the gap like a record of unknown origin, which may have been appended
// at any time (section 3 of the comment at the top of linear.go).
func (p *partition) complete() {
	p.stored = p.log.Records
	if p.log.CompactedTo == 0 {
		return
	}
	whole := *p.log
	whole.Records = slices.Clone(p.stored)
	there := make(map[int64]bool, len(p.stored))
	for _, r := range p.stored {
		there[r.Offset] = true
	}
	add := func(offset int64, value string) {
		if offset >= p.log.StartOffset && offset < p.log.CompactedTo && !there[offset] {
			there[offset] = true
			whole.Records = append(whole.Records, LogRecord{offset, value})
		}
	}
	p.shown(add)
	for _, r := range whole.Records {
		by, ok := p.owners[r.Value]
		if !ok || (by.place == 0 || there[r.Offset-1]) && (by.place == len(by.op.Values)-1 || there[r.Offset+1]) {
			continue
		}
		for i, v := range by.op.Values {
			add(r.Offset+int64(i-by.place), v)
		}
	}
	slices.SortStableFunc(whole.Records, func(a, b LogRecord) int { return cmp.Compare(a.Offset, b.Offset) })
	p.log = &whole
}

// compactedAway reports whether compaction may have removed all records from the offset `from` up to,
// but not including, the offset `to`.
func (p *partition) compactedAway(from, to int64) bool {
	if to > p.log.CompactedTo {
		return false
	}
	i, _ := slices.BinarySearchFunc(p.stored, from, func(r LogRecord, offset int64) int { return cmp.Compare(r.Offset, offset) })
	return i == len(p.stored) || p.stored[i].Offset >= to
}

// key returns the key of the record that o describes, and whether this record is a tombstone. It
// returns ok = false if the record has no key, or if the operation that produced it is not known.
func (o owner) key() (key string, tombstone, ok bool) {
	if o.op == nil || len(o.op.Keys) == 0 {
		return "", false, false
	}
	return o.op.Keys[o.place], slices.Contains(o.op.Tombstones, o.place), true
}

// perhapsRemoved reports whether compaction may have removed the record with the index `place` in an acknowledged
// batch before the time atNs.
func (p *partition) perhapsRemoved(o *Op, place int, atNs int64) bool {
	if o.Offset+int64(place) >= p.log.CompactedTo {
		return false
	}
	key, tombstone, keyed := owner{o, place}.key()
	if !keyed || tombstone {
		return true
	}
	return slices.ContainsFunc(p.produces, func(other *Op) bool {
		return other.CallNs <= atNs && p.perhapsReplaces(other, key, o.Offset+int64(place))
	})
}

// perhapsReplaces reports whether a produce may have appended a record with the key after the offset.
func (p *partition) perhapsReplaces(o *Op, key string, offset int64) bool {
	for i, k := range o.Keys {
		if k != key {
			continue
		}
		seen := p.seenAt(o.Values[i])
		if slices.ContainsFunc(seen, func(at int64) bool { return at > offset }) {
			return true
		}
		if len(seen) < o.copies() && offset+1 < p.log.CompactedTo {
			return true // a copy that nobody has seen
		}
	}
	return false
}

// seenAt returns the offsets at which an acknowledgement, a fetch or the agreed log has shown a value.
func (p *partition) seenAt(value string) []int64 {
	if p.seen != nil {
		return p.seen[value]
	}
	p.seen = map[string][]int64{}
	note := func(offset int64, value string) {
		if !slices.Contains(p.seen[value], offset) {
			p.seen[value] = append(p.seen[value], offset)
		}
	}
	p.shown(note)
	for _, r := range p.log.Records {
		note(r.Offset, r.Value)
	}
	return p.seen[value]
}

// shown calls visit for each record that a client has seen in an acknowledgement or in the answer to a fetch.
func (p *partition) shown(visit func(offset int64, value string)) {
	for _, o := range p.produces {
		if o.Outcome == OK {
			for i, v := range o.Values {
				visit(o.Offset+int64(i), v)
			}
		}
	}
	for _, o := range p.fetches {
		for _, r := range o.Fetched {
			visit(r.Offset, r.Value)
		}
	}
}
