package diskmodel

import "slices"

// A write with O_DIRECT has reached the device when it returns, but may still be in the device's cache. On ext4 and
// XFS, the sync of any file flushes that whole cache: see ext4_sync_file and xfs_file_fsync in Linux. That saves a
// direct write to blocks that were written before. Other blocks also need a change of their own file's extents, which
// the sync of another file need not commit.

// WroteDirectly tells the disk that a write with O_DIRECT to the bytes [off, end) has ended. That has also written the
// earlier changes of these bytes to the device.
func (i Inode) WroteDirectly(off, end int64) {
	n := i.node
	if !i.disk.fileSystem.Journaling || !n.hasBlocks(off, end) {
		return
	}
	for k := range n.changes {
		if ch := &n.changes[k]; !ch.truncate && ch.off >= off && ch.off+ch.n <= end {
			ch.inDevice = true
			i.disk.inDevice = true
		}
	}
}

// hasBlocks reports whether the blocks of a range are durably allocated and written. A block of zeros may be a hole.
func (n *node) hasBlocks(off, end int64) bool {
	if end > n.durable.size || slices.ContainsFunc(n.changes, func(ch change) bool {
		return ch.truncate && ch.off < end
	}) {
		return false
	}
	for page := off &^ (pageBytes - 1); page < end; page += pageBytes {
		if n.durable.at(int(page/pageBytes)) == nil && n.neverWritten.overlaps(page, page+pageBytes) {
			return false
		}
	}
	return true
}

// noteGap is called before a file grows to an offset without a write to the bytes in between.
func (d *Disk) noteGap(n *node, upTo int64) {
	if d.fileSystem.Journaling && upTo > n.cache.size {
		n.neverWritten = n.neverWritten.with(n.cache.size, upTo)
	}
}

// fillGaps is called when a sync makes the changes of a file durable. Their blocks are then allocated, unless a later
// truncation has freed them. The medium cannot show that for a block of zeros.
func (n *node) fillGaps(by cover) {
	if len(n.neverWritten) == 0 {
		return
	}
	for _, ch := range slices.Backward(n.changes) {
		if ch.truncate {
			by.end = min(by.end, pagesOf(0, ch.off).end)
		} else if part := ch.within(by.off, by.end); part.n > 0 && part.sequence <= by.upTo {
			pages := pagesOf(part.off, part.off+part.n)
			n.neverWritten = n.neverWritten.without(pages.off, pages.end)
		}
	}
}

// writesThrough reports whether a sync is only that of a direct overwrite with O_DSYNC. Linux sends such a write past
// the device's cache (FUA), and flushes nothing.
func (n *node) writesThrough(by cover) bool {
	return by.end != forever && slices.ContainsFunc(n.changes, func(ch change) bool {
		return ch.inDevice && ch.within(by.off, by.end).n > 0
	})
}

// flushDevice makes the direct overwrites of all files durable, up to a change.
func (d *Disk) flushDevice(upTo uint64) {
	d.inDevice = false
	for _, n := range d.files {
		for _, ch := range slices.Clone(n.changes) {
			if ch.inDevice && ch.sequence <= upTo {
				n.syncTaken(n.take(cover{upTo: ch.sequence, off: ch.off, end: ch.off + ch.n}, false), &d.pages)
			} else if ch.inDevice {
				d.inDevice = true
			}
		}
	}
}
