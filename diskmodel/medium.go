package diskmodel

// fate is what the device does with a write.
type fate uint8

const (
	fateNone        fate = iota
	fateLost             // the device reports success and writes nothing
	fateMisdirected      // the device reports success and writes to another place
)

// laid returns the overlay, which records the damage that the file has on the medium. It creates
// the overlay if there is none.
func (c *content) laid() *overlay {
	if c.overlay == nil {
		c.overlay = new(overlay)
	}
	return c.overlay
}

// mediumSize returns the length of the part of the file that is on the medium and visible to
// processes. Only this part can be damaged.
func (c *content) mediumSize() int64 { return min(c.durable.size, c.cache.size) }

// doom decides that the device will lose or misdirect the newest unsynced write.
func (c *content) doom(f fate, shift int64) {
	if len(c.changes) > 0 {
		ch := &c.changes[len(c.changes)-1]
		ch.fate, ch.shift = f, int32(shift/sectorBytes)
		c.laid()
	}
}

// absolve undoes the faults of all unsynced writes, so that none of them will be lost or
// misdirected. It returns true if there were any such faults.
func (c *content) absolve() (some bool) {
	for i := range c.changes {
		some = some || c.changes[i].fate != fateNone
		c.changes[i].fate = fateNone
	}
	return some
}

// syncOverlaid syncs a file that is damaged on the medium, or that this sync may damage. It makes
// the changes durable one by one, because each of them can repair or cause damage.
func (c *content) syncOverlaid(pages *pool) {
	for _, ch := range c.changes {
		c.apply(ch, 0, ch.n, pages)
	}
	c.durable.become(&c.cache, pages)
}

// land calls the function `write`, which makes a change durable in the bytes [off, off+n) of the
// file. The method also updates the file's damage: a normal write repairs old damage at its place,
// but a write that the device loses or misdirects causes new damage.
func (c *content) land(ch change, off, n int64, write func()) {
	o := c.overlay
	switch {
	case o == nil:
		write()
		return
	case ch.truncate:
		o.written(ch.off, forever)
		write()
		return
	case ch.fate == fateNone:
		o.written(off, off+n)
		write()
		return
	}
	stood := c.onMedium(off, n)
	write()
	meant := make([]byte, n)
	c.durable.read(meant, off)
	if ch.fate == fateLost {
		o.cover(off, difference(stood, meant), KindLostWrite)
		return
	}
	o.cover(off, difference(stood, meant), KindMisdirected)
	c.landElsewhere(meant, off+int64(ch.shift)*sectorBytes)
}

// landElsewhere writes the bytes p of a misdirected write to the medium at off, where they do not
// belong.
func (c *content) landElsewhere(p []byte, off int64) {
	if off < 0 {
		p, off = p[min(-off, int64(len(p))):], 0
	}
	p = p[:max(min(int64(len(p)), c.durable.size-off), 0)]
	if len(p) == 0 {
		return
	}
	c.overlay.written(off, off+int64(len(p)))
	belongs := make([]byte, len(p))
	c.durable.read(belongs, off)
	c.overlay.cover(off, difference(p, belongs), KindMisdirected)
}

// onMedium returns the bytes that the medium has at [off, off+n), even if they are unreadable.
// Bytes after the end of the file are zeros.
func (c *content) onMedium(off, n int64) []byte {
	p := make([]byte, n)
	c.durable.read(p, off)
	c.overlay.distort(p, off)
	return p
}

// difference returns the bits in which a and b differ.
func difference(a, b []byte) []byte {
	mask := make([]byte, len(a))
	for i := range mask {
		mask[i] = a[i] ^ b[i]
	}
	return mask
}

// show applies the damage of the medium to p, which contains the undamaged bytes at the offset
// `off`. Bytes that come from the page cache stay unchanged: those that were not synced yet, and
// those that a failed sync did not write. If some bytes are unreadable, the method sets them to
// zero and returns false.
func (c *content) show(p []byte, off int64) bool {
	end := off + int64(len(p))
	if c.overlay.intact(off, end) {
		return true
	}
	fromMedium := extents{{off, end}}
	for _, e := range c.unwritten {
		fromMedium = fromMedium.without(e.off, e.end)
	}
	for i := range c.changes {
		fromMedium = fromMedium.without(c.changes[i].covers())
	}
	readable := true
	for _, e := range fromMedium {
		part := p[e.off-off : e.end-off]
		c.overlay.distort(part, e.off)
		for _, u := range c.overlay.unreadable {
			if from, to := max(u.off, e.off), min(u.end, e.end); from < to {
				clear(p[from-off : to-off])
				readable = false
			}
		}
	}
	return readable
}

// covers returns the range of bytes that the change affects.
func (ch *change) covers() (off, end int64) {
	if ch.truncate {
		return ch.off, forever
	}
	return ch.off, ch.off + ch.n
}

// damages appends the damage of the file to out.
func (n *node) damages(out []Damage) []Damage {
	for _, p := range n.overlay.patches {
		out = append(out, Damage{n.path(), p.off, int64(len(p.mask)), p.kind})
	}
	for _, u := range n.overlay.unreadable {
		out = append(out, Damage{n.path(), u.off, u.end - u.off, KindUnreadable})
	}
	for _, m := range n.overlay.missing {
		out = append(out, Damage{n.path(), m.off, m.end - m.off, KindLostEnd})
	}
	return out
}
