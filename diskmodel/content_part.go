package diskmodel

import (
	"cmp"
	"slices"
)

// The methods in this file sync only some changes of a file: those before a sync began, or those in a range.

// coveredBy reports whether a sync covers all changes.
func (c *content) coveredBy(by cover) bool {
	newer := len(c.changes) > 0 && c.changes[len(c.changes)-1].sequence > by.upTo
	return !newer && by.off == 0 && by.end == forever
}

// dirtyIn returns how many unsynced bytes a sync covers.
func (c *content) dirtyIn(by cover) (bytes int64) {
	if c.coveredBy(by) {
		return c.dirty
	}
	for _, ch := range c.changes {
		if ch.sequence <= by.upTo {
			bytes += ch.within(by.off, by.end).n
		}
	}
	return bytes
}

// syncPart makes the covered writes durable, and also the truncations up to the newest change that is covered.
func (c *content) syncPart(by cover, pages *pool) {
	if c.coveredBy(by) {
		c.sync(pages)
		return
	}
	c.syncTaken(c.take(by, true), pages)
}

// syncTaken makes changes durable that take has returned.
func (c *content) syncTaken(taken []change, pages *pool) {
	for _, ch := range taken {
		c.unwritten = c.unwritten.without(ch.covers())
		c.apply(ch, 0, ch.n, pages)
	}
	for _, ch := range taken {
		c.share(ch.off, ch.off+ch.n, pages)
	}
	c.tidy()
}

// failPart models a failed sync: the covered bytes stay in the cache, but later syncs write them only if their sector is
// changed again. That may already have happened while the sync ran.
func (c *content) failPart(by cover, withTruncations bool) {
	taken := c.take(by, withTruncations)
	changedAgain := c.sectorsWrittenAfter(by.upTo)
	for _, ch := range taken {
		c.diverged = true
		c.unwritten = c.unwritten.with(ch.covers())
		for _, e := range changedAgain {
			c.changes = appendWrite(c.changes, ch.within(e.off, e.end))
		}
	}
	slices.SortStableFunc(c.changes, func(a, b change) int { return cmp.Compare(a.sequence, b.sequence) })
	c.tidy()
}

// sectorsWrittenAfter returns the sectors of the unsynced writes that are newer than a change.
func (c *content) sectorsWrittenAfter(sequence uint64) (sectors extents) {
	for _, ch := range c.changes {
		if ch.sequence > sequence && !ch.truncate {
			sectors = sectors.with(ch.off&^(sectorBytes-1), (ch.off+ch.n+sectorBytes-1)&^(sectorBytes-1))
		}
	}
	return sectors
}

// take removes the covered changes, or their covered parts, and returns them in order. The caller must call tidy when
// it no longer needs their bytes.
func (c *content) take(by cover, withTruncations bool) (taken []change) {
	var left []change
	for _, ch := range c.changes {
		switch {
		case ch.sequence > by.upTo || ch.truncate && !withTruncations:
			left = append(left, ch)
		case ch.truncate:
			taken = append(taken, ch)
			for i := range left { // what it has cut off must not come back with a later sync
				left[i] = left[i].within(0, ch.off)
			}
			left = slices.DeleteFunc(left, func(ch change) bool { return ch.n == 0 })
		default:
			taken = appendWrite(taken, ch.within(by.off, by.end))
			left = appendWrite(left, ch.within(0, by.off))
			left = appendWrite(left, ch.within(by.end, forever))
		}
	}
	c.changes = left
	return taken
}

// appendWrite appends a write, unless it is empty.
func appendWrite(changes []change, ch change) []change {
	if ch.n == 0 {
		return changes
	}
	return append(changes, ch)
}

// within returns the part of a write that is in [off, end). It may be empty.
func (ch *change) within(off, end int64) change {
	part := *ch
	part.off = max(ch.off, off)
	part.n = max(min(ch.off+ch.n, end)-part.off, 0)
	if part.n > 0 && !ch.zeros {
		part.at += int(part.off - ch.off)
	}
	return part
}

// share stores the pages of [off, end) only once if they are clean.
func (c *content) share(off, end int64, pages *pool) {
	for i := int(off / pageBytes); i < pagesFor(min(end, c.mediumSize())); i++ {
		if c.cache.equal(&c.durable, int64(i)*pageBytes, pageBytes) {
			c.durable.adopt(i, &c.cache, pages)
		}
	}
}

// tidy is called after changes were removed. It releases their bytes when that is worth copying the others.
func (c *content) tidy() {
	if len(c.changes) == 0 {
		c.forget()
		return
	}
	c.dirty = 0
	for _, ch := range c.changes {
		c.dirty += ch.n
	}
	if int64(len(c.held)) <= 2*c.dirty+keptHeldBytes {
		return
	}
	held := make([]byte, 0, c.dirty)
	for i := range c.changes {
		if ch := &c.changes[i]; !ch.zeros && !ch.truncate {
			bytes := c.held[ch.at:][:ch.n]
			ch.at = len(held)
			held = append(held, bytes...)
		}
	}
	c.held = held
}

// widenLastWrite extends the newest write to whole sectors. After a failed sync, it then takes the lost bytes around it
// along to the medium, however it gets there.
func (c *content) widenLastWrite() {
	ch := &c.changes[len(c.changes)-1]
	off := ch.off &^ (sectorBytes - 1)
	end := min((ch.off+ch.n+sectorBytes-1)&^(sectorBytes-1), c.cache.size)
	sectors := make([]byte, end-off)
	c.cache.read(sectors, off)
	c.held = append(c.held[:ch.at], sectors...)
	c.dirty += end - off - ch.n
	ch.off, ch.n, ch.zeros = off, end-off, false
}
