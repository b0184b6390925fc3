package diskmodel

import (
	"maps"

	"github.com/lockstep-log/lockstep/sim"
)

// LossMode determines which unsynced changes survive a power loss.
type LossMode uint8

// The modes of PowerLoss.
const (
	LossAny    LossMode = iota // one of the next four modes, drawn for each file
	LoseAll                    // no change survives
	KeepPrefix                 // a prefix of the changes survives
	// KeepSubset keeps a random subset; a write may also lose some of its sectors.
	KeepSubset
	TornSector // a prefix of the changes survives; the last write in it is torn within a sector

	// The following modes are chosen outcomes, which LossAny produces only rarely. All that they do not name survives,
	// unless the rules of the file system tie it to what is lost.

	LoseBytes      // one file loses all its unsynced writes
	ZeroBytes      // like LoseBytes, but the file keeps its new length if FileSystem.ZeroTails allows that
	LoseNames      // unsynced creations, renames and removals are lost
	LoseWriteEnd   // the last write loses its end
	LoseWriteStart // the last write loses its first sectors
	LoseLength     // one file keeps its overwritten bytes, but does not grow
	lossModes
)

// String names the mode.
func (m LossMode) String() string {
	if m >= lossModes {
		return "loss?"
	}
	return [...]string{
		"any", "lose-all", "keep-prefix", "keep-subset", "torn-sector",
		"lose-bytes", "zero-bytes", "lose-names", "lose-write-end", "lose-write-start", "lose-length",
	}[m]
}

// LossReport counts what one power loss lost.
type LossReport struct {
	Unsynced    int // changes that were not durable when the power failed
	LostWrites  int // unsynced changes that were lost, wholly or in part
	TornSectors int
	LostEntries int // unsynced changes of file names that were lost
	LostFiles   int // files that were lost because their name did not survive
}

// PowerLoss models a power loss of the machine. First the process ends as in Crash. Then the mode
// decides which unsynced changes survive.
func (d *Disk) PowerLoss(mode LossMode) LossReport { return d.PowerLossOf(mode, nil) }

// PowerLossOf is like PowerLoss, but a chosen mode strikes only files whose path match accepts, unless match is nil.
func (d *Disk) PowerLossOf(mode LossMode, match func(path string) bool) LossReport {
	d.Crash()
	d.scheduler.Record(sim.KindDisk, d.entity, uint64(opPowerLoss)<<traceKindShift, uint64(mode), nil)
	var report LossReport
	strike := func(l loss) { l.strike(mode) }
	switch {
	case mode.Chosen():
		loseChosen(d, mode, match, &report)
	case d.fileSystem.Journaling:
		strikeFiles(d, d.loseJournal(mode, &report), &report, strike)
	default:
		d.loseEntries(mode, &report)
		strikeFiles(d, 0, &report, strike)
	}
	d.stats.PowerLosses++
	d.stats.LostWrites += uint64(report.LostWrites)
	d.stats.TornSectors += uint64(report.TornSectors)
	d.stats.LostEntries += uint64(report.LostEntries)
	d.stats.LostFiles += uint64(report.LostFiles)
	return report
}

// loss carries out a power loss for one file.
type loss struct {
	disk   *Disk
	node   *node
	rand   *sim.Rand
	report *LossReport
}

// strikeFiles applies the power loss to the files, after the names are decided. It calls strike for each file with
// unsynced changes. Only the surviving bytes remain, and they count as synced from then on.
func strikeFiles(d *Disk, firstLost uint64, report *LossReport, strike func(loss)) {
	d.keepReachable(report)
	for _, n := range d.files {
		l := loss{disk: d, node: n, rand: d.keyed("disk.loss", n.id), report: report}
		if d.fileSystem.Journaling {
			l.loseAfterJournal(firstLost)
		}
		if len(n.changes) > 0 {
			report.Unsynced += len(n.changes)
			strike(l)
		}
		n.forget()
		n.diverged = false
		n.unwritten = nil
		n.failures = syncFailures{}
		n.cache.become(&n.durable, &d.pages)
	}
}

// strike draws which unsynced changes of the file survive.
func (l loss) strike(mode LossMode) {
	n := l.node
	switch resolve(mode, l.rand) {
	case LoseAll:
		l.report.LostWrites += len(n.changes)
		l.tell(n.changes...)
	case KeepSubset:
		if l.disk.fileSystem.AtomicSectors {
			l.keepSectorsInOrder()
		} else {
			l.keepSubset()
		}
		if l.disk.fileSystem.ZeroTails && !n.truncated() && l.rand.Chance(1, 2) {
			n.durable.grow(n.cache.size)
		}
	case TornSector:
		l.keepPrefix(true)
	default:
		l.keepPrefix(false)
	}
}

// keep lets changes survive whole.
func (l loss) keep(changes []change) {
	for _, ch := range changes {
		l.node.apply(ch, 0, ch.n, &l.disk.pages)
	}
}

// resolve returns the given mode, or a random other mode if the given one is LossAny.
func resolve(mode LossMode, r *sim.Rand) LossMode {
	if mode == LossAny {
		return LossMode(r.Between(int64(LoseAll), int64(TornSector)))
	}
	return mode
}

func (l loss) keepPrefix(torn bool) {
	changes := l.node.changes
	kept := l.rand.Pick(len(changes) + 1)
	if torn {
		kept = l.rand.Pick(len(changes))
	}
	l.keep(changes[:kept])
	if torn && !changes[kept].truncate {
		l.tear(changes[kept])
		l.tell(changes[kept+1:]...)
	} else {
		l.tell(changes[kept:]...)
	}
	l.report.LostWrites += len(changes) - kept
}

// tear carries out only the beginning of a write, up to a random byte, or up to the beginning of its sector if sectors
// are atomic.
func (l loss) tear(ch change) {
	keep := l.rand.Between(1, max(ch.n-1, 1))
	if l.disk.fileSystem.AtomicSectors {
		sector := (ch.off + min(keep, ch.n-1)) &^ (sectorBytes - 1)
		keep = max(sector-ch.off, 0)
	}
	if keep == 0 {
		l.tell(ch)
		return
	}
	if (ch.off+keep)%sectorBytes != 0 && keep < ch.n {
		l.report.TornSectors++
	}
	l.node.apply(ch, 0, min(keep, ch.n-1), &l.disk.pages)
	l.tell(ch.part(min(keep, ch.n-1), ch.n))
}

// keepSubset keeps some changes, loses others, and keeps only some sectors of the remaining ones.
func (l loss) keepSubset() {
	for _, ch := range l.node.changes {
		switch l.rand.Below(3) {
		case 0:
			l.node.apply(ch, 0, ch.n, &l.disk.pages)
		case 1:
			l.tell(ch)
			l.report.LostWrites++
		default:
			if !l.keepSectors(ch) {
				l.report.LostWrites++
			}
		}
	}
}

// keepSectors keeps a random subset of the sectors of a write. It reports whether all were kept.
func (l loss) keepSectors(ch change) bool {
	all := !ch.truncate
	if ch.truncate {
		l.tell(ch)
	}
	for from := int64(0); from < ch.n; {
		to := min(ch.n, (ch.off+from)&^(sectorBytes-1)+sectorBytes-ch.off)
		if l.rand.Chance(1, 2) {
			l.node.apply(ch, from, to, &l.disk.pages)
		} else {
			all = false
			l.tell(ch.part(from, to))
		}
		from = to
	}
	return all
}

// keepSectorsInOrder is keepSubset for atomic sectors: a sector that loses a change also loses the later ones.
func (l loss) keepSectorsInOrder() {
	n := l.node
	behind := map[int64]bool{} // by the offsets of the sectors
	var uncut extents          // what lost truncations should have removed
	for _, ch := range n.changes {
		const keepsAll, keepsNone = 0, 1
		keeps, all := l.rand.Below(3), true
		switch {
		case ch.truncate && keeps == keepsAll:
			n.apply(ch, 0, 0, &l.disk.pages)
		case ch.truncate:
			all, uncut = false, uncut.with(ch.off, n.durable.size)
			l.tell(ch)
		}
		for sector := ch.off &^ (sectorBytes - 1); !ch.truncate && sector < ch.off+ch.n; sector += sectorBytes {
			part := ch.within(sector, sector+sectorBytes)
			lost := keeps == keepsNone || keeps != keepsAll && l.rand.Chance(1, 2)
			if lost || behind[sector] {
				all, behind[sector] = false, true
				l.tell(part)
			} else {
				uncut = l.cutSector(uncut, sector)
				n.apply(part, 0, part.n, &l.disk.pages)
			}
		}
		if !all {
			l.report.LostWrites++
		}
	}
}

// cutSector clears what lost truncations have left in a sector, because the cache has zeros there. It returns what they
// have left elsewhere.
func (l loss) cutSector(uncut extents, sector int64) extents {
	end := min(sector+sectorBytes, l.node.durable.size)
	for _, e := range uncut {
		cut := change{zeros: true, off: e.off, n: e.end - e.off}
		if part := cut.within(sector, end); part.n > 0 {
			l.node.apply(part, 0, part.n, &l.disk.pages)
		}
	}
	return uncut.without(sector, sector+sectorBytes)
}

// loseEntries decides which unsynced changes of directory entries survive the power loss.
func (d *Disk) loseEntries(mode LossMode, report *LossReport) {
	r := d.keyed("disk.entries", 0)
	changes := d.entryChanges
	mode = resolve(mode, r)
	prefix := 0
	if mode == KeepPrefix || mode == TornSector {
		prefix = r.Pick(len(changes) + 1)
	}
	loseEntriesIf(d, func(i int) bool {
		if mode == KeepSubset {
			return r.Chance(1, 2)
		}
		return i >= prefix
	}, report)
}

// loseEntriesIf loses the unsynced changes of directory entries whose indexes isLost accepts, and those that depend on
// them. The others become durable.
func loseEntriesIf(d *Disk, isLost func(i int) bool, report *LossReport) {
	changes := d.entryChanges
	lost := make([]bool, len(changes))
	for i := range changes {
		lost[i] = isLost(i)
		for j := 0; j < i && !lost[i]; j++ {
			lost[i] = lost[j] && changes[i].follows(&changes[j])
		}
		if lost[i] {
			report.LostEntries++
			d.tellLostEntry(&changes[i])
		} else {
			changes[i].settle()
		}
	}
	clear(changes)
	d.entryChanges = changes[:0]
}

// keepReachable is called after a power loss. It resets all directories to what is on the medium,
// and removes every file that has no name on the medium.
func (d *Disk) keepReachable(report *LossReport) {
	named := make([]bool, len(d.files))
	for i, n := range d.files {
		named[i], n.handles = n.named().at.set(), 0
		n.forgetNames()
	}
	d.restore(d.root)
	d.removed = false
	kept := d.files[:0]
	for i, n := range d.files {
		n.dropUnreachable()
		if !n.nameless() {
			kept = append(kept, n)
			continue
		}
		if named[i] {
			report.LostFiles++
		}
		n.release(&d.pages)
	}
	clear(d.files[len(kept):])
	d.files = kept
}

// restore makes processes see a directory, and everything below it, as it is on the medium.
func (d *Disk) restore(dir *node) {
	dir.dir.entries, dir.dir.names = maps.Clone(dir.dir.durable), nil
	for _, base := range dir.dir.sorted() {
		n := dir.dir.entries[base]
		n.name = join(dir, base)
		n.at = n.durableAt
		if n.dir != nil {
			d.restore(n)
		}
	}
}
