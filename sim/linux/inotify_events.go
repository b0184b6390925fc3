//go:build linux && (amd64 || arm64)

package linux

import (
	"path"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// fileID identifies a file: by its inode, or by its name if it is on no disk and so cannot be renamed.
type fileID struct {
	inode diskmodel.Inode
	name  string
}

func (e entry) id() fileID {
	if e.onDisk {
		return fileID{inode: e.inode}
	}
	return fileID{name: e.name}
}

// fileEvent is something that has happened to a watched file, or to a name in a watched directory.
type fileEvent struct {
	mask, cookie uint32
	name         string
	unlinked     bool // whether it comes from a descriptor of a file that has no name any more
}

// event returns an event that tells whether the entry is a directory.
func (e entry) event(mask uint32) fileEvent {
	if e.isDirectory() {
		mask |= unix.IN_ISDIR
	}
	return fileEvent{mask: mask}
}

// fileWatches has the watches of a machine. Those of one file are in the order of their creation.
type fileWatches map[fileID][]*fileWatch

func (all fileWatches) tell(file fileID, event fileEvent) {
	for _, w := range all[file] {
		if w.mask&event.mask&unix.IN_ALL_EVENTS == 0 || (event.unlinked && w.mask&unix.IN_EXCL_UNLINK != 0) {
			continue
		}
		w.owner.push(unix.InotifyEvent{Wd: w.id, Mask: event.mask, Cookie: event.cookie}, event.name)
		if w.mask&unix.IN_ONESHOT != 0 {
			w.end()
		}
	}
}

// passToCopy lets the watches of a real or generated file go on with its copy.
func (all fileWatches) passToCopy(e entry) {
	original := fileID{name: e.name}
	watches := all[original]
	delete(all, original)
	for _, w := range watches {
		w.file = e.id()
		all[w.file] = append(all[w.file], w)
	}
}

// tellDirectory passes an event to the watches of the directory that has a name.
func tellDirectory(m *Machine, name string, event fileEvent) {
	if name != "" && len(m.files.watches) > 0 {
		event.name = path.Base(name)
		m.files.watches.tell(m.lookup(parentName(name)).id(), event)
	}
}

// notify tells the watches of a file and of its directory that the file was used.
func (m *Machine) notify(e entry, mask uint32) {
	if len(m.files.watches) == 0 || !e.exists() {
		return
	}
	name, named := e.present()
	if e.onDisk && m.lookup(e.name).inode == e.inode { // of several hard links, the one that the program has used
		name = e.name
	}
	event := e.event(mask)
	event.unlinked = !named
	if e.ram == nil || parentName(name) != "" { // a file of memfd_create is in no directory
		tellDirectory(m, name, event)
	}
	m.files.watches.tell(e.id(), event)
}

// notifying returns a callback for a change of a file's content that causes IN_MODIFY if the change succeeds.
func notifying(m *Machine, e entry, done func(error)) func(error) {
	return onSuccess(done, func() { m.notify(e, unix.IN_MODIFY) })
}

// notifyOpened is called for a new description.
func notifyOpened(m *Machine, d *description) {
	if d.flags&unix.O_PATH == 0 {
		m.notify(entryOf(d), unix.IN_OPEN)
	}
}

// notifyClosing is called before a descriptor of the description is closed.
func notifyClosing(m *Machine, d *description) {
	switch {
	case len(d.fds) > 1 || d.flags&unix.O_PATH != 0:
	case d.writable():
		m.notify(entryOf(d), unix.IN_CLOSE_WRITE)
	default:
		m.notify(entryOf(d), unix.IN_CLOSE_NOWRITE)
	}
}

// noteCreated is called when a name has been made.
func noteCreated(m *Machine, name string) {
	tellDirectory(m, name, m.lookup(name).event(unix.IN_CREATE))
}

// noteLinked is called when a file has got a further name.
func noteLinked(m *Machine, e entry, name string) {
	m.files.watches.tell(e.id(), e.event(unix.IN_ATTRIB))
	noteCreated(m, name)
}

// noteRemoved is called when the name of an entry has been removed.
func noteRemoved(m *Machine, e entry) {
	if !e.isDirectory() {
		m.files.watches.tell(e.id(), e.event(unix.IN_ATTRIB))
	}
	deleteIfUnused(m, e)
	tellDirectory(m, e.name, e.event(unix.IN_DELETE))
}

// noteRenamed is called after a rename, with the entries as they were before it.
func noteRenamed(m *Machine, from, to entry) {
	m.files.renames++
	tellDirectory(m, from.name, fileEvent{mask: from.event(unix.IN_MOVED_FROM).mask, cookie: m.files.renames})
	tellDirectory(m, to.name, fileEvent{mask: from.event(unix.IN_MOVED_TO).mask, cookie: m.files.renames})
	m.files.watches.tell(to.id(), to.event(unix.IN_ATTRIB))
	m.files.watches.tell(from.id(), fileEvent{mask: unix.IN_MOVE_SELF})
	deleteIfUnused(m, to)
}

// deleteIfUnused is called when a file has lost a name or its last user. If it has neither, its watches end.
func deleteIfUnused(m *Machine, e entry) {
	if e.ram != nil {
		e.ram.freeIfUnused(e.inode)
	}
	if e.onDisk && (e.inode.Links() > 0 || m.opened(e.inode) != nil) {
		return
	}
	m.files.watches.tell(e.id(), fileEvent{mask: unix.IN_DELETE_SELF})
	for _, w := range m.files.watches[e.id()] {
		w.end()
	}
}
