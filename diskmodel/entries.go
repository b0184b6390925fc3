package diskmodel

import "slices"

// entryChange is one unsynced change in a directory: a file or directory gets a name (create),
// loses its name (remove), or both (rename).
type entryChange struct {
	node   *node
	from   entry // the entry that is removed; `dir` is nil if none is removed
	to     entry // the entry that is added; `dir` is nil if none is added
	madeAt int64

	sequence uint64
}

// entry is a name in a directory.
type entry struct {
	dir  *node
	base string
}

func (e entry) set() bool { return e.dir != nil }

// touches reports whether the change adds or removes the entry.
func (c *entryChange) touches(e entry) bool { return e.set() && (c.from == e || c.to == e) }

// follows reports whether c depends on the change `earlier`. This is the case if both change the
// same entry.
func (c *entryChange) follows(earlier *entryChange) bool {
	return earlier.touches(c.from) || earlier.touches(c.to)
}

// see makes a change of directory entries visible to processes. It also adds the change to the list
// of unsynced changes.
func (d *Disk) see(c entryChange) {
	d.touch(c.from.dir)
	d.touch(c.to.dir)
	d.touchName(c.node)
	if c.from.set() {
		delete(c.from.dir.dir.entries, c.from.base)
		c.from.dir.dir.names = nil
	}
	c.node.at = c.to
	if c.to.set() {
		entries := c.to.dir.dir.entries
		if old := entries[c.to.base]; old != nil {
			old.at = entry{}
			d.touchName(old)
			d.removed = true
		} else if c.to.dir.dir.vacant > 0 {
			c.to.dir.dir.vacant--
		}
		entries[c.to.base] = c.node
		c.to.dir.dir.names = nil
		c.node.renamed(join(c.to.dir, c.to.base))
	}
	c.madeAt = d.scheduler.Now()
	c.sequence = d.nextSequence()
	if c.from.set() {
		c.from.dir.journaled = c.sequence
		c.from.dir.dir.vacant++ // only now, because a rename adds the new name first
	} else {
		c.node.journaled = c.sequence
	}
	if c.to.set() {
		c.to.dir.journaled = c.sequence
	}
	d.entryChanges = append(d.entryChanges, c)
}

// settle carries out a change of directory entries on the medium. First it removes the entry that
// the file or directory has on the medium now. This entry may differ from c.from, because a failed
// sync may have lost an earlier rename.
func (c *entryChange) settle() {
	if at := c.node.durableAt; at.set() {
		delete(at.dir.dir.durable, at.base)
	}
	c.node.durableAt = c.to
	if c.to.set() {
		durable := c.to.dir.dir.durable
		if old := durable[c.to.base]; old != nil {
			old.durableAt = entry{}
		}
		durable[c.to.base] = c.node
	}
}

// nameless reports whether the node has neither a name that processes see nor a name on the medium.
// Hard links count as names until sweep has dropped them.
func (n *node) nameless() bool { return !n.at.set() && !n.durableAt.set() && len(n.links) == 0 }

// syncEntries makes the changes of one directory durable. If one of these changes depends on a
// change of another directory, syncEntries makes the other change durable, too.
func (d *Disk) syncEntries(dir *node) { d.syncEntriesUpTo(dir, d.sequence, false) }

// syncEntriesUpTo is syncEntries for the changes up to a sequence number. If `lost` is true, it
// models a failed sync: the changes do not become durable, but they no longer count as unsynced.
func (d *Disk) syncEntriesUpTo(dir *node, upTo uint64, lost bool) {
	covered := d.covered[:0] // indexes of the changes that become durable, the newest first
	for i := len(d.entryChanges) - 1; i >= 0; i-- {
		c := &d.entryChanges[i]
		if c.sequence > upTo {
			continue
		}
		if c.from.dir == dir || c.to.dir == dir || slices.ContainsFunc(covered, func(later int) bool { return d.entryChanges[later].follows(c) }) {
			covered = append(covered, i)
		}
	}
	d.covered = covered
	kept := d.entryChanges[:0]
	for i := range d.entryChanges {
		if len(covered) == 0 || covered[len(covered)-1] != i {
			kept = append(kept, d.entryChanges[i])
			continue
		}
		covered = covered[:len(covered)-1]
		if !lost {
			d.entryChanges[i].settle()
		}
	}
	clear(d.entryChanges[len(kept):])
	d.entryChanges = kept
	if len(kept) == 0 && d.removed {
		d.sweep()
	}
}

// sweep removes files that are nameless and not open. It must not be called while changes of
// directory entries are not synced, because a power loss may undo the removal of a file's name.
func (d *Disk) sweep() {
	d.removed = false
	kept := d.files[:0]
	for _, n := range d.files {
		n.links = slices.DeleteFunc(n.links, (*node).nameless)
		if n.nameless() && n.handles == 0 && n.queue.empty() && n.syncs.empty() {
			n.release(&d.pages)
		} else {
			d.removed = d.removed || n.nameless()
			kept = append(kept, n)
		}
	}
	clear(d.files[len(kept):])
	d.files = kept
}
