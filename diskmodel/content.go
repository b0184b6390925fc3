package diskmodel

// content holds the bytes of a file, in the page cache and on the medium.
//
// Invariants:
//  1. Unless `diverged` is true, `cache` is the result of applying `changes` to `durable` in order.
//  2. `cache` and `durable` may share pages. A shared page is copied before it is changed.
//  3. `held` has the bytes of all changes in order, except writes of zeros.
type content struct {
	cache   image
	durable image
	changes []change
	held    []byte
	dirty   int64 // number of bytes that the changes cover
	// diverged is true after a failed sync. The bytes that the failed sync should have written stay
	// in `cache`. Later syncs write these bytes only if their sector is changed again.
	diverged  bool
	unwritten extents // ranges of the cache that no later sync writes
	// overlay has the damage on the medium. It must not be nil if there is damage, or if an unsynced
	// write will be lost or misdirected.
	overlay *overlay
}

// change is one unsynced write or truncation.
type change struct {
	truncate bool
	zeros    bool  // whether the change writes only zeros, which are not stored in `held`
	inDevice bool  // see Inode.WroteDirectly
	fate     fate  // whether the device will carry out, lose or misdirect a write
	shift    int32 // distance in sectors by which a misdirected write misses its place
	off      int64 // offset of a write; new size of a truncation
	n        int64
	at       int   // index in `held` of the first written byte
	madeAt   int64 // when a process made the change
	opening  int   // see node.opening
	sequence uint64
}

// keptHeldBytes limits the memory that a file keeps for later changes. If the buffer content.held
// is larger after a sync, its memory is released.
const keptHeldBytes = 1 << 20

func (c *content) write(p []byte, off int64, pages *pool) {
	if len(p) == 0 {
		return
	}
	ch := change{off: off, n: int64(len(p)), at: len(c.held), zeros: isZero(p)}
	if !ch.zeros {
		c.held = append(c.held, p...)
	}
	c.changes = append(c.changes, ch)
	c.dirty += ch.n
	c.cache.write(p, off, &c.durable, pages)
}

func (c *content) truncate(size int64, pages *pool) {
	c.changes = append(c.changes, change{truncate: true, off: size})
	c.cache.truncate(size, &c.durable, pages)
}

// sync makes the cache durable, except the bytes that an earlier failed sync lost.
func (c *content) sync(pages *pool) {
	switch {
	case c.diverged:
		c.syncDiverged(pages)
	case c.overlay != nil:
		c.syncOverlaid(pages)
	case c.truncated():
		c.durable.become(&c.cache, pages)
	default:
		c.durable.grow(c.cache.size)
		for _, ch := range c.changes {
			for i := int(ch.off / pageBytes); i < pagesFor(ch.off+ch.n); i++ {
				c.durable.adopt(i, &c.cache, pages)
			}
		}
	}
	c.forget()
}

// syncDiverged does the work of `sync` for a file that had a failed sync earlier. It writes only the
// sectors that were changed since then.
func (c *content) syncDiverged(pages *pool) {
	for _, ch := range c.changes {
		if ch.truncate {
			c.unwritten = c.unwritten.without(ch.covers())
			c.land(ch, 0, 0, func() { c.durable.truncate(ch.off, &c.cache, pages) })
			continue
		}
		off, end := ch.off&^(sectorBytes-1), (ch.off+ch.n+sectorBytes-1)&^(sectorBytes-1)
		if end = min(end, c.cache.size); off < end {
			c.unwritten = c.unwritten.without(off, end)
			c.land(ch, off, end-off, func() { c.writeSectors(off, end, pages) })
		}
	}
	cut := change{truncate: true, off: c.cache.size}
	c.land(cut, 0, 0, func() { c.durable.truncate(c.cache.size, &c.cache, pages) })
}

func (c *content) writeSectors(off, end int64, pages *pool) {
	var sector [sectorBytes]byte
	for ; off < end; off += sectorBytes {
		n := c.cache.read(sector[:], off)
		c.durable.write(sector[:n], off, &c.cache, pages)
	}
}

func (c *content) truncated() bool {
	for _, ch := range c.changes {
		if ch.truncate {
			return true
		}
	}
	return false
}

func (c *content) forget() {
	c.changes = c.changes[:0]
	c.dirty = 0
	if cap(c.held) > keptHeldBytes {
		c.held = nil
	}
	c.held = c.held[:0]
	if c.overlay != nil && c.overlay.empty() {
		c.overlay = nil
	}
}

// apply carries out a change on the medium, which makes it durable. If the change is a write, apply
// writes only the part [from, to) of its bytes.
func (c *content) apply(ch change, from, to int64, pages *pool) {
	c.land(ch, ch.off+from, to-from, func() { c.applyTrue(ch, from, to, pages) })
}

// applyTrue carries out a change as a medium without faults would. If a fault loses or misdirects the
// write, the method `land` records the wrong bytes in the overlay.
func (c *content) applyTrue(ch change, from, to int64, pages *pool) {
	switch {
	case ch.truncate:
		c.durable.truncate(ch.off, &c.cache, pages)
	case ch.zeros:
		c.durable.grow(ch.off + to)
		c.durable.writeZeros(ch.off+from, to-from, &c.cache, pages)
	default:
		c.durable.write(c.held[ch.at+int(from):ch.at+int(to)], ch.off+from, &c.cache, pages)
	}
}

// survives reports whether a power loss at this moment would leave the bytes [off, off+n)
// unchanged.
func (c *content) survives(off, n int64) bool {
	if off < 0 || n < 0 || off+n > min(c.durable.size, c.cache.size) {
		return false
	}
	for _, ch := range c.changes {
		if ch.overlaps(off, n) {
			return false
		}
	}
	return !c.diverged || c.cache.equal(&c.durable, off, n)
}

func (ch *change) overlaps(off, n int64) bool {
	if ch.truncate {
		return ch.off < off+n
	}
	return ch.off < off+n && off < ch.off+ch.n
}

// release returns all pages to the pool.
func (c *content) release(pages *pool) {
	c.cache.become(&c.durable, pages)
	var none image
	c.cache.pages = nil
	c.durable.truncate(0, &none, pages)
	c.overlay = nil
	c.forget()
}
