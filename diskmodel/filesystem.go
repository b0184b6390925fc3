package diskmodel

import (
	"math"
	"slices"
)

// FileSystem changes what a power loss may leave on a disk. The zero value is what the package comment describes.
type FileSystem struct {
	// Journaling makes the changes of names and of the lengths of files durable in the order in which they were made, as
	// the journals of ext4 and XFS do. The sync of a directory commits this journal up to the directory's creation or
	// the last change of its entries. That of a file commits it up to the file's creation or the last change of its
	// length, and so leaves out a rename after that.
	Journaling bool
	// AtomicSectors means that a power loss leaves each sector as the page cache has had it at some time.
	AtomicSectors bool
	// ZeroTails lets a power loss keep the length that appends have given a file, and lose their bytes. The file then ends
	// with zeros. POSIX allows that.
	ZeroTails bool
}

// SetFileSystem must be called before the disk is used. The setting also holds for devices that replace this one.
func (d *Disk) SetFileSystem(fs FileSystem) { d.fileSystem = fs }

// nextSequence returns the sequence number of a new change.
func (d *Disk) nextSequence() uint64 {
	d.sequence++
	return d.sequence
}

// journalTruncation adds the newest change of a file, which is a truncation, to the journal.
func (d *Disk) journalTruncation(n *node) {
	n.journaled = d.sequence
	if d.fileSystem.Journaling && !slices.Contains(d.truncated, n) {
		d.truncated = append(d.truncated, n)
	}
}

// commit makes the journal durable up to a change. Without a journal it does nothing.
func (d *Disk) commit(upTo uint64) {
	if d.fileSystem.Journaling {
		d.settleUpTo(upTo)
	}
}

// settleUpTo makes the changes of names and the journal's truncations durable, up to a change.
func (d *Disk) settleUpTo(upTo uint64) {
	if upTo <= d.settledTo {
		return
	}
	d.settledTo = upTo
	d.truncated = slices.DeleteFunc(d.truncated, func(n *node) bool {
		n.syncPart(cover{upTo: upTo}, &d.pages)
		return !n.truncated()
	})
	count := 0
	for ; count < len(d.entryChanges) && d.entryChanges[count].sequence <= upTo; count++ {
		d.entryChanges[count].settle()
	}
	d.entryChanges = slices.Delete(d.entryChanges, 0, count)
	if len(d.entryChanges) == 0 && d.removed {
		d.sweep()
	}
}

// loseJournal decides where a power loss ends the journal, and returns the sequence number of the first change in it
// that is lost.
func (d *Disk) loseJournal(mode LossMode, report *LossReport) (firstLost uint64) {
	var ends []uint64
	for _, c := range d.entryChanges {
		ends = append(ends, c.sequence)
	}
	for _, n := range d.truncated {
		for _, ch := range n.changes {
			if ch.truncate {
				ends = append(ends, ch.sequence)
			}
		}
	}
	slices.Sort(ends)
	ends = append(ends, math.MaxUint64)
	firstLost = ends[0]
	if r := d.keyed("disk.entries", 0); resolve(mode, r) != LoseAll {
		firstLost = ends[r.Pick(len(ends))]
	}
	endJournal(d, firstLost, report)
	return firstLost
}

// endJournal commits the changes before firstLost, and undoes the other changes of names.
func endJournal(d *Disk, firstLost uint64, report *LossReport) {
	d.commit(min(firstLost-1, d.sequence))
	for i := range d.entryChanges {
		report.LostEntries++
		d.tellLostEntry(&d.entryChanges[i])
	}
	d.entryChanges, d.truncated = nil, nil
}

// loseAfterJournal removes the changes of a file that depend on the lost end of the journal: its truncations, what was
// written to the pages that these have freed, and what has made the file longer.
func (l loss) loseAfterJournal(firstLost uint64) {
	n := l.node
	limit := n.durable.size
	var left []change
	for _, ch := range n.changes {
		lost := ch
		switch {
		case ch.sequence < firstLost:
			limit = max(limit, ch.off+ch.n)
			left = append(left, ch)
			continue
		case ch.truncate && ch.off < limit:
			limit = ch.off &^ (pageBytes - 1)
		case !ch.truncate:
			left = appendWrite(left, ch.within(0, limit))
			lost = ch.within(limit, forever)
		}
		if lost.truncate || lost.n > 0 {
			l.report.LostWrites++
			l.tell(lost)
		}
		if lost.n == ch.n {
			l.report.Unsynced++ // the others are counted with those that are left
		}
	}
	n.changes = left
}
