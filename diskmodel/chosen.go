package diskmodel

import (
	"cmp"
	"math"
	"slices"
)

// Chosen reports whether a power loss in this mode takes one definite thing, and leaves all other changes.
func (m LossMode) Chosen() bool { return m >= LoseBytes && m < lossModes }

// UnsyncedChange describes a file of which a power loss can take something.
type UnsyncedChange struct {
	Path    string
	Modes   []LossMode // the chosen modes that have an effect of their own on it
	SinceNs int64      // when the oldest of these changes was made
}

// UnsyncedChanges lists the files with unsynced writes, and then the unsynced changes of names.
func (d *Disk) UnsyncedChanges() []UnsyncedChange {
	var all []UnsyncedChange
	for _, n := range d.files {
		if n.hasUnsyncedWrite() {
			all = append(all, UnsyncedChange{Path: n.path(), Modes: modesFor(d, n), SinceNs: n.changes[0].madeAt})
		}
	}
	for _, c := range d.entryChanges {
		all = append(all, UnsyncedChange{Path: c.node.name, Modes: []LossMode{LoseNames}, SinceNs: c.madeAt})
	}
	return all
}

// modesFor returns the chosen modes that differ in what they leave of a file with unsynced writes.
func modesFor(d *Disk, n *node) []LossMode {
	modes := []LossMode{LoseBytes}
	if d.fileSystem.ZeroTails && !n.truncated() && n.cache.size > n.durable.size {
		modes = append(modes, ZeroBytes)
	}
	last := n.changes[len(n.changes)-1]
	if last.sectorBorders() > 0 {
		return append(modes, LoseWriteEnd, LoseWriteStart)
	}
	if last.n > 1 && !d.fileSystem.AtomicSectors {
		return append(modes, LoseWriteEnd)
	}
	return modes
}

// hasUnsyncedWrite reports whether a file has a name and bytes that are not durable.
func (n *node) hasUnsyncedWrite() bool {
	return slices.ContainsFunc(n.changes, func(ch change) bool { return !ch.truncate }) && n.named().at.set()
}

// sectorBorders returns how many borders between sectors are inside a write.
func (ch change) sectorBorders() int64 {
	return max((ch.off+ch.n-1)/sectorBytes-ch.off/sectorBytes, 0)
}

// loseChosen carries out a power loss in a chosen mode.
func loseChosen(d *Disk, mode LossMode, match func(path string) bool, report *LossReport) {
	victim := chooseFile(d, mode, match)
	losesName := func(c entryChange) bool { return mode == LoseNames && (match == nil || match(c.node.name)) }
	firstLost := uint64(math.MaxUint64)
	if d.fileSystem.Journaling {
		if i := slices.IndexFunc(d.entryChanges, losesName); i >= 0 {
			firstLost = d.entryChanges[i].sequence
		}
		if mode == LoseLength && victim != nil {
			firstLost = victim.firstExtension()
		}
		endJournal(d, firstLost, report)
	} else {
		loseEntriesIf(d, func(i int) bool { return losesName(d.entryChanges[i]) }, report)
	}
	strikeFiles(d, firstLost, report, func(l loss) {
		switch {
		case l.node != victim:
			l.keep(l.node.changes)
		case mode == LoseLength:
			l.keepOverwrites()
		default:
			l.strikeChosen(mode)
		}
	})
}

// chooseFile returns the file that loses bytes, or nil. That is the matching file which was changed last. Without a
// condition, the modes that take all bytes of a file draw it.
func chooseFile(d *Disk, mode LossMode, match func(path string) bool) *node {
	var files []*node
	for _, n := range d.files {
		if mode != LoseNames && (mode != LoseLength || n.mayLoseLength()) && n.hasUnsyncedWrite() &&
			(match == nil || match(n.path())) {
			files = append(files, n)
		}
	}
	if len(files) == 0 {
		return nil
	}
	if match == nil && (mode == LoseBytes || mode == ZeroBytes) {
		return files[d.keyed("disk.chosen", 0).Pick(len(files))]
	}
	changed := func(n *node) uint64 { return n.changes[len(n.changes)-1].sequence }
	return slices.MaxFunc(files, func(a, b *node) int { return cmp.Compare(changed(a), changed(b)) })
}

// strikeChosen decides what survives of the chosen file.
func (l loss) strikeChosen(mode LossMode) {
	n := l.node
	kept := len(n.changes) - 1
	if mode == LoseBytes || mode == ZeroBytes {
		// A truncation before the first write survives, so a file that was being rewritten is empty.
		kept = max(slices.IndexFunc(n.changes, func(ch change) bool { return !ch.truncate }), 0)
	}
	l.keep(n.changes[:kept])
	l.report.LostWrites += len(n.changes) - kept
	switch ch := n.changes[kept]; {
	case mode == LoseWriteEnd && !ch.truncate:
		l.tear(ch)
	case mode == LoseWriteStart && ch.sectorBorders() > 0:
		from := l.rand.Between(1, ch.sectorBorders())*sectorBytes - ch.off%sectorBytes
		l.tell(ch.part(0, from))
		n.apply(ch, from, ch.n, &l.disk.pages)
	default:
		l.tell(n.changes[kept:]...)
	}
	if mode == ZeroBytes && l.disk.fileSystem.ZeroTails && !n.truncated() {
		n.durable.grow(n.cache.size)
	}
}

// MayLoseLength reports whether a power loss could keep unsynced overwrites of a file, and lose its new length.
func (i Inode) MayLoseLength() bool { return i.node.mayLoseLength() }

func (n *node) mayLoseLength() bool {
	return n.cache.size > n.durable.size &&
		slices.ContainsFunc(n.changes, func(ch change) bool { return !ch.truncate && ch.off < n.durable.size }) &&
		!slices.ContainsFunc(n.changes, func(ch change) bool { return ch.truncate && ch.off < n.durable.size })
}

// firstExtension returns the sequence number of the first unsynced truncation that makes the file longer, or the
// largest number if there is none.
func (n *node) firstExtension() uint64 {
	for _, ch := range n.changes {
		if ch.truncate && ch.off > n.durable.size {
			return ch.sequence
		}
	}
	return math.MaxUint64
}

// keepOverwrites keeps what was written within the durable length of the file.
func (l loss) keepOverwrites() {
	length := l.node.durable.size
	for _, ch := range l.node.changes {
		lost := ch
		if !ch.truncate {
			l.keep(appendWrite(nil, ch.within(0, length)))
			lost = ch.within(length, forever)
		}
		if lost.truncate || lost.n > 0 {
			l.report.LostWrites++
			l.tell(lost)
		}
	}
}
