package diskmodel

import "github.com/lockstep-log/lockstep/engine/env"

// A cover says which unsynced changes a sync makes durable.
type cover struct {
	upTo     uint64 // the sequence number of the newest change
	off, end int64  // the range of a file's bytes
	journal  uint64 // up to which change the journal is committed, if there is one
}

// coverNow fixes what a sync covers: the changes that were made so far.
func (op *operation) coverNow() {
	op.cover.upTo = op.disk.sequence
	if op.kind == opSyncDir {
		op.dir = op.disk.lookup(op.name)
	}
	switch {
	case op.syncsAll:
		op.cover.journal = op.disk.sequence
	case op.node != nil:
		op.cover.journal = op.node.journaled
	case op.dir != nil:
		op.cover.journal = op.dir.journaled
	}
}

// stepsAside moves a program's sync to a queue for syncs when its turn has come, and reports whether it has. As on
// Linux, later operations then do not wait for the sync, and it does not cover them.
func (op *operation) stepsAside() bool {
	if !op.process.program || op.aside || op.err != nil || op.kind != opSync && op.kind != opSyncDir {
		return false
	}
	left := op.queue
	left.pop()
	op.coverNow()
	op.aside, op.queue = true, &op.disk.dirSyncs
	if op.node != nil {
		op.queue = &op.node.syncs
	}
	op.process.ask(op)
	left.begin()
	return true
}

// sync carries out the sync of a file.
func (op *operation) sync() {
	d, n := op.disk, op.node
	if !op.aside {
		op.coverNow()
	}
	d.stats.Syncs++
	op.n, op.reopened = n.dirtyIn(op.cover), op.coversClosedWrites()
	if d.syncFails() {
		op.failFlush(n)
		op.inject(env.ErrIO)
		return
	}
	d.flush(n, op.cover)
}

// flush makes the covered changes of a file durable.
func (d *Disk) flush(n *node, c cover) {
	d.commit(c.journal)
	n.fillGaps(c)
	flushes := d.inDevice && !n.writesThrough(c)
	n.syncPart(c, &d.pages)
	if flushes {
		d.flushDevice(c.upTo)
	}
}

// failFlush is flush for a sync that fails. A journal keeps its truncations, because it never skips a change. So does a
// program's disk, where a later sync of a part of the file must still save the length.
func (op *operation) failFlush(n *node) {
	n.failPart(op.cover, !op.disk.fileSystem.Journaling && !op.process.program)
	n.failures.count++
	n.failures.told = false
}

// syncDir carries out the sync of a directory.
func (op *operation) syncDir() {
	d := op.disk
	if !op.aside {
		op.coverNow()
	}
	switch {
	case op.dir == nil:
		op.fail(env.ErrNotExist)
		return
	case op.dir.dir == nil:
		op.fail(ErrNotDirectory)
		return
	}
	fails := d.syncFails()
	switch {
	case op.syncsAll:
		d.stats.Syncs++
		op.flushAll(fails)
	case !d.fileSystem.Journaling:
		d.syncEntriesUpTo(op.dir, op.cover.upTo, fails)
	case !fails:
		d.commit(op.cover.journal)
	}
	if fails {
		op.inject(env.ErrIO)
	}
}

// flushAll makes the covered changes of all files and directories durable. If it fails, the names stay unsynced.
func (op *operation) flushAll(fails bool) {
	d, c := op.disk, op.cover
	if !fails {
		d.settleUpTo(c.upTo)
	}
	for _, n := range d.files {
		switch {
		case len(n.changes) == 0:
		case fails:
			op.failFlush(n)
		default:
			n.fillGaps(c)
			n.syncPart(c, &d.pages)
		}
	}
}

// SyncAll makes all files and names durable, as the system call syncfs does.
func SyncAll(d ProgramDisk, done func(error)) {
	m := d.(*mount)
	op := m.entryOperation(opSyncDir, ".")
	op.syncsAll, op.doneError = true, done
	m.ask(op)
}

// SyncAllNow is SyncAll for a program that cannot wait. It takes no time.
func SyncAllNow(d ProgramDisk) {
	op := d.(*mount).entryOperation(opSyncDir, ".")
	op.syncsAll = true
	op.carryOut()
	op.recycle()
}

// WriteBack makes all changes durable at once, as the operating system does when some time has passed.
func WriteBack(d *Disk) {
	all := operation{disk: d, cover: cover{upTo: d.sequence, end: forever}}
	all.flushAll(false)
}

// SyncRange is like Sync for the pages that have the bytes [off, end), as for a write with O_DSYNC or for msync. If w
// is not nil, it stands for the descriptor that is synced, instead of f.
func SyncRange(f ProgramFile, w *SyncWatch, off, end int64, done func(error)) {
	op := f.(*file).syncOperation(done)
	op.cover = pagesOf(off, end)
	if w != nil {
		op.watch = w
	}
	op.process.ask(op)
}

// pagesOf returns a cover with the pages that have the bytes [off, end).
func pagesOf(off, end int64) cover {
	c := cover{off: off &^ (pageBytes - 1), end: forever}
	if end < forever-pageBytes {
		c.end = (end + pageBytes - 1) &^ (pageBytes - 1)
	}
	return c
}

// syncFailures counts the failed syncs of a file.
type syncFailures struct {
	count int
	told  bool // a process has learnt of the last one
}

// SyncWatch is what one descriptor knows of the failed syncs of its file. As on Linux, a failure is also told to the
// next sync of each other descriptor that was open then, and of those that are opened before anybody was told.
type SyncWatch struct{ known int }

// WatchSyncs returns the SyncWatch of a descriptor that is opened now.
func (i Inode) WatchSyncs() *SyncWatch { return new(i.node.watchSyncs()) }

func (n *node) watchSyncs() SyncWatch {
	if !n.failures.told {
		return SyncWatch{}
	}
	return SyncWatch{known: n.failures.count}
}

// tellFailures makes a program's sync fail if its descriptor has not learnt of an earlier failure.
func (op *operation) tellFailures() {
	failures := &op.node.failures
	if op.closed() || op.watch.known == failures.count {
		return
	}
	op.watch.known, failures.told = failures.count, true
	if op.err == nil {
		op.inject(env.ErrIO)
	}
}
