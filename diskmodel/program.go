package diskmodel

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// Errors that an ordinary program can tell apart. To the engine, they are all env.ErrIO.
var (
	ErrIsDirectory   = fmt.Errorf("is a directory: %w", env.ErrIO)
	ErrNotDirectory  = fmt.Errorf("not a directory: %w", env.ErrIO)
	ErrNotEmpty      = fmt.Errorf("directory not empty: %w", env.ErrIO)
	ErrIntoItself    = fmt.Errorf("into itself: %w", env.ErrIO)
	ErrNoDescriptors = fmt.Errorf("too many open files: %w", env.ErrIO)
)

// ProgramDisk is a disk as the system calls of an ordinary program show it. During a shortage, operations fail instead
// of waiting. Operations do not wait for a running sync, and it does not cover them. The files are ProgramFiles.
type ProgramDisk interface {
	env.Disk
	Stat(name string, done func(Info, error))
	// ReadDir is List with details. They are sorted by name.
	ReadDir(dir string, done func([]Info, error))
}

// Info describes a file or a directory.
type Info struct {
	Name      string // without its directory
	Bytes     int64
	Directory bool
	Stamp     Stamp // the time is that of the last change
}

// ProgramFile is a file of a ProgramDisk.
type ProgramFile interface {
	env.File
	// Write writes p at off, or at the end of the file if off is negative. It passes where it has written, and how many
	// bytes. If there is an error, these may be a part of p.
	Write(p []byte, off int64, done func(at int64, n int, err error))
}

// MountProgram is Mount for an ordinary program.
func (d *Disk) MountProgram(exec func(f func())) ProgramDisk {
	d.Mount(exec)
	d.process.program = true
	return d.process
}

// HoldSyncs lets the syncs that a program asks for before a time begin only then. Its other operations overtake them.
func (d *Disk) HoldSyncs(until sim.Time) { d.syncsHeldTo = max(d.syncsHeldTo, until) }

// holds reports whether the operation has to wait because of HoldSyncs. If so, it is asked for again later.
func (m *mount) holds(op *operation) bool {
	d := m.disk
	if !op.aside || d.scheduler.Now() >= d.syncsHeldTo {
		return false
	}
	var open env.File // the program may close and remove the file meanwhile
	if op.node != nil && op.err == nil {
		op.node.handles++
		open = &file{process: m, node: op.node}
	}
	d.scheduler.At(d.syncsHeldTo, func() {
		if m.ask(op); open != nil {
			open.Close()
		}
	})
	return true
}

// exactly returns the error of Linux for a failure in which the engine needs no such distinction.
func (op *operation) exactly(err error) error {
	d := op.disk
	if errors.Is(err, env.ErrNotExist) && (d.belowFile(op.name) || d.belowFile(op.to)) ||
		errors.Is(err, env.ErrExist) && op.kind == opRename && d.file(op.to) != nil {
		return ErrNotDirectory
	}
	return err
}

// belowFile reports whether one of the directories in a name is a file.
func (d *Disk) belowFile(name string) bool {
	for cut := strings.LastIndexByte(name, '/'); cut > 0; cut = strings.LastIndexByte(name[:cut], '/') {
		if d.file(name[:cut]) != nil {
			return true
		}
	}
	return false
}

func (m *mount) Stat(name string, done func(Info, error)) {
	op := m.entryOperation(opSize, name)
	op.doneInfos = func(infos []Info, err error) {
		if err != nil {
			done(Info{}, err)
			return
		}
		done(infos[0], nil)
	}
	m.ask(op)
}

// ReplaceDirectory renames a directory. Unlike Rename, it replaces an empty directory that has the new name.
func ReplaceDirectory(d ProgramDisk, from, to string, done func(error)) {
	m := d.(*mount)
	op := m.entryOperation(opRename, from)
	op.to, op.replaces, op.doneError = checkName(to), true, done
	m.ask(op)
}

func (m *mount) ReadDir(dir string, done func([]Info, error)) {
	op := m.entryOperation(opList, dir)
	op.doneInfos = done
	m.ask(op)
}

func (op *operation) stat() {
	if n := op.disk.lookup(op.name); n != nil {
		op.infos = []Info{n.info(op.name)}
		return
	}
	op.fail(env.ErrNotExist)
}

func (n *node) info(name string) Info {
	return Info{Name: name, Bytes: n.cache.size, Directory: n.dir != nil, Stamp: n.stamp}
}

func (d *directory) infos() []Info {
	all := make([]Info, 0, len(d.entries))
	for _, name := range d.seen() {
		all = append(all, d.entries[name].resolved().info(name))
	}
	return all
}

func (f *file) Write(p []byte, off int64, done func(at int64, n int, err error)) {
	op := f.operation(opWrite, p, max(off, 0))
	op.appends, op.doneWrite = off < 0, done
	f.process.ask(op)
}
