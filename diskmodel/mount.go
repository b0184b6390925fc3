package diskmodel

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// mount implements env.Disk for one process.
type mount struct {
	disk *Disk
	exec func(func())
	dead bool
	// openings is the value of Disk.openings when the process began.
	openings int

	program bool // see MountProgram
	stamp   Stamp
	owed    []*owedSync
}

// ask adds an operation to the queue of its file, or to the queue that all directories share. If
// the process has died, `ask` does nothing.
func (m *mount) ask(op *operation) {
	if m.dead {
		op.recycle()
		return
	}
	if !m.holds(op) {
		op.queue.push(op)
	}
}

func (m *mount) entryOperation(kind opKind, name string) *operation {
	op := m.operation(kind, &m.disk.entries)
	op.name = checkName(name)
	return op
}

func (m *mount) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	op := m.entryOperation(opOpen, name)
	op.mode, op.doneOpen = mode, done
	m.ask(op)
}

func (m *mount) Rename(from, to string, done func(error)) {
	op := m.entryOperation(opRename, from)
	op.to, op.doneError = checkName(to), done
	m.ask(op)
}

func (m *mount) Remove(name string, done func(error)) {
	op := m.entryOperation(opRemove, name)
	op.doneError = done
	m.ask(op)
}

// RemoveSlowly implements env.Disk. The space is free at once, as on a nearly full disk, but the caller
// learns it late.
func (m *mount) RemoveSlowly(name string, done func(error)) {
	d := m.disk
	m.Remove(name, func(err error) {
		if err != nil || d.config.SlowRemoval == 0 {
			done(err)
			return
		}
		d.scheduler.At(d.scheduler.Now()+sim.Time(d.latency.Duration(0, d.config.SlowRemoval)), func() {
			m.exec(func() {
				if !m.dead {
					done(nil)
				}
			})
		})
	})
}

func (m *mount) Mkdir(dir string, done func(error)) {
	op := m.entryOperation(opMkdir, dir)
	op.doneError = done
	m.ask(op)
}

func (m *mount) List(dir string, done func([]string, error)) {
	op := m.entryOperation(opList, dir)
	op.doneNames = done
	m.ask(op)
}

func (m *mount) SyncDir(dir string, done func(error)) {
	op := m.entryOperation(opSyncDir, dir)
	op.doneError = done
	m.ask(op)
}

// carryOutEntry carries out a directory operation.
func (op *operation) carryOutEntry() {
	d := op.disk
	d.stats.EntryOps++
	if op.err == nil {
		op.changeEntry()
	}
	op.recordEntry()
}

func (op *operation) changeEntry() {
	switch op.kind {
	case opOpen:
		op.open()
	case opRename:
		op.rename()
	case opRemove:
		op.remove()
	case opLink:
		op.link()
	case opMkdir:
		op.mkdir()
	case opSize:
		op.stat()
	case opList:
		if n := op.find(op.name, true); n != nil && op.doneInfos != nil {
			op.infos = n.dir.infos()
		} else if n != nil {
			op.names = n.dir.seen()
		}
	case opSyncDir:
		op.syncDir()
	default:
		panic("diskmodel: no directory operation: " + op.kind.String())
	}
}

func (op *operation) fail(err error) {
	if op.process.program {
		err = op.exactly(err)
	}
	op.err = fmt.Errorf("%s %s: %w", op.kind, op.name, err)
}

// find returns the directory with the given name if `dir` is true, and the file with this name if
// `dir` is false. If there is none, it makes the operation fail.
func (op *operation) find(name string, dir bool) *node {
	n := op.disk.lookup(name)
	switch {
	case n == nil:
		op.fail(env.ErrNotExist)
	case (n.dir != nil) != dir:
		op.fail(map[bool]error{true: ErrNotDirectory, false: ErrIsDirectory}[dir])
	default:
		return n
	}
	return nil
}

func (op *operation) open() {
	d := op.disk
	dir, base := d.parent(op.name)
	if dir == nil {
		op.fail(env.ErrNotExist)
		return
	}
	n := dir.child(base).resolved()
	switch {
	case n != nil && op.mode == env.OpenNew:
		op.fail(env.ErrExist)
		return
	case op.name == "":
		op.fail(ErrIsDirectory)
		return
	case n == nil && op.mode == env.OpenExisting:
		op.fail(env.ErrNotExist)
		return
	case n == nil && op.refusesEntry():
		return
	case n == nil:
		n = d.newNode(false)
		op.made = true
		d.see(entryChange{node: n, to: entry{dir, base}})
	case n.dir != nil:
		op.find(op.name, false)
		return
	}
	if n.handles == 0 {
		d.openings++
		n.opening = d.openings
	}
	n.handles++
	op.file = &file{process: op.process, node: n, opening: n.opening, watch: n.watchSyncs()}
}

func (op *operation) rename() {
	d := op.disk
	fromDir, fromBase := d.parent(op.name)
	toDir, toBase := d.parent(op.to)
	if fromDir == nil || toDir == nil || fromDir.child(fromBase) == nil {
		op.fail(env.ErrNotExist)
		return
	}
	n, old := fromDir.child(fromBase), toDir.child(toBase)
	switch {
	case n.resolved() == old.resolved() && (n.dir == nil || !op.process.program): // package os never renames to a directory
		return
	case op.replaces && old != nil && old.dir != nil && len(old.dir.entries) > 0:
		op.fail(ErrNotEmpty)
		return
	case !op.replaces && old != nil && (old.dir != nil || n.dir != nil):
		op.fail(env.ErrExist)
		return
	case n.dir != nil && n.holds(toDir):
		op.fail(ErrIntoItself)
		return
	case old == nil && op.refusesName(toDir.dir):
		return
	}
	d.see(entryChange{node: n, from: entry{fromDir, fromBase}, to: entry{toDir, toBase}})
}

// holds reports whether the node `other` is n itself or is somewhere below the directory n.
func (n *node) holds(other *node) bool {
	found := n == other
	walk(n, func(below *node) { found = found || below == other })
	return found
}

func (op *operation) remove() {
	d := op.disk
	dir, base := d.parent(op.name)
	if dir == nil || dir.child(base) == nil {
		op.fail(env.ErrNotExist)
		return
	}
	n := dir.child(base)
	if n.dir != nil && len(n.dir.entries) > 0 {
		op.fail(ErrNotEmpty)
		// If LoseEntry has hidden all names in the directory, the directory seems empty to
		// processes. In this case, the removal fails only because of that fault.
		op.injected = len(n.dir.seen()) == 0
		return
	}
	d.removed = true
	d.see(entryChange{node: n, from: entry{dir, base}})
}

// mkdir makes the directory and its missing parents, outermost first.
func (op *operation) mkdir() {
	d := op.disk
	for i := 0; i <= len(op.name); i++ {
		if i < len(op.name) && op.name[i] != '/' || i == 0 {
			continue
		}
		switch n := d.lookup(op.name[:i]); {
		case n == nil:
			if op.refusesEntry() {
				return
			}
			dir, base := d.parent(op.name[:i])
			d.see(entryChange{node: d.newNode(true), to: entry{dir, base}})
		case n.dir == nil:
			op.fail(env.ErrExist)
			return
		}
	}
}

// MakeBuffer implements env.Disk. The model writes equally fast from all buffers.
func (m *mount) MakeBuffer() []byte { return nil }

// Stalled implements env.Disk. The model does not report its stalls.
func (m *mount) Stalled() time.Duration { return 0 }
