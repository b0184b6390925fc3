//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"maps"
	"slices"

	"golang.org/x/sys/unix"
)

// mostQueuedEvents is Linux's default for fs.inotify.max_queued_events.
const mostQueuedEvents = 16384

// inotify is the object of an inotify descriptor. inotify_events.go says which calls cause which events.
type inotify struct {
	poller

	watches map[int32]*fileWatch
	lastID  int32
	queue   [][]byte // the events as the program reads them
}

// fileWatch is the interest of one inotify descriptor in one file.
type fileWatch struct {
	owner *inotify
	id    int32
	file  fileID
	mask  uint32
}

// push adds an event to the queue, unless it repeats the last one or the queue has overflowed.
func (n *inotify) push(event unix.InotifyEvent, name string) {
	if len(n.queue) >= mostQueuedEvents {
		event = unix.InotifyEvent{Wd: -1, Mask: unix.IN_Q_OVERFLOW}
	} else if name != "" {
		event.Len = uint32(len(name)+unix.SizeofInotifyEvent) &^ (unix.SizeofInotifyEvent - 1)
	}
	encoded := make([]byte, unix.SizeofInotifyEvent+event.Len)
	copy(encoded, BytesOf(&event))
	copy(encoded[unix.SizeofInotifyEvent:], name)
	if len(n.queue) > 0 && bytes.Equal(n.queue[len(n.queue)-1], encoded) {
		return
	}
	n.queue = append(n.queue, encoded)
	if len(n.queue) > 1 {
		n.d.notify(canRead)
		return
	}
	// A reader that waits is woken after the call, so that it gets both events of a rename together.
	n.m.Scheduler.After(0, func() { n.m.Do(n.readable) })
}

func (n *inotify) poll() events {
	if len(n.queue) > 0 {
		return canRead
	}
	return 0
}

func (n *inotify) available() (total int) {
	for _, event := range n.queue {
		total += len(event)
	}
	return total
}

func (n *inotify) read(c *Call, _ *description, into buffers) {
	n.attempt(&n.reading, c, 0, func() bool {
		if len(n.queue) == 0 {
			return false
		}
		var out []byte
		for len(n.queue) > 0 && len(out)+len(n.queue[0]) <= into.size() {
			out = append(out, n.queue[0]...)
			n.queue = n.queue[1:]
		}
		transferred(c, into.put(c, out), unix.EINVAL)
		return true
	})
}

func (*inotify) write(c *Call, _ *description, _ []byte) { c.Fail(unix.EBADF) }

func (n *inotify) stat() unix.Stat_t {
	return unix.Stat_t{Mode: 0o600, Ino: n.inode, Nlink: 1, Blksize: pageBytes}
}

func (n *inotify) close(*description) {
	for _, id := range slices.Sorted(maps.Keys(n.watches)) {
		n.watches[id].remove()
	}
	n.abandon()
}

// remove makes a new list of the file's watches, because the caller may be going through the old one.
func (w *fileWatch) remove() {
	all := w.owner.m.files.watches
	all[w.file] = slices.DeleteFunc(slices.Clone(all[w.file]), func(other *fileWatch) bool { return other == w })
	if len(all[w.file]) == 0 {
		delete(all, w.file)
	}
	delete(w.owner.watches, w.id)
}

// end removes the watch, and tells the program.
func (w *fileWatch) end() {
	w.remove()
	w.owner.push(unix.InotifyEvent{Wd: w.id, Mask: unix.IN_IGNORED}, "")
}

// watch adds or changes the watch of a file. The result is that of a call.
func (n *inotify) watch(file fileID, mask uint32) int64 {
	all := n.m.files.watches
	for _, w := range all[file] {
		switch {
		case w.owner != n:
			continue
		case mask&unix.IN_MASK_CREATE != 0:
			return -int64(unix.EEXIST)
		case mask&unix.IN_MASK_ADD != 0:
			w.mask |= mask
		default:
			w.mask = mask
		}
		return int64(w.id)
	}
	n.lastID++
	w := &fileWatch{owner: n, id: n.lastID, file: file, mask: mask}
	n.watches[w.id] = w
	all[file] = append(all[file], w)
	return int64(w.id)
}

func sysInotifyAddWatch(p *Process, c *Call, d *description) {
	const contradicting = unix.IN_MASK_ADD | unix.IN_MASK_CREATE
	mask := uint32(c.Args[2])
	flags := 0
	if mask&unix.IN_DONT_FOLLOW != 0 {
		flags = unix.AT_SYMLINK_NOFOLLOW
	}
	n, is := d.object.(*inotify)
	switch e, err := p.existing(p.pathOf(c.In[1]), flags); {
	case !is || mask == 0 || mask&contradicting == contradicting:
		c.Fail(unix.EINVAL)
	case err != 0:
		c.Fail(err)
	case mask&unix.IN_ONLYDIR != 0 && !e.isDirectory():
		c.Fail(unix.ENOTDIR)
	case p.may(e, unix.R_OK) != 0:
		c.Fail(unix.EACCES)
	default:
		c.Return(n.watch(e.id(), mask))
	}
}

func sysInotifyRmWatch(_ *Process, c *Call, d *description) {
	n, is := d.object.(*inotify)
	if !is || n.watches[int32(c.Args[1])] == nil {
		c.Fail(unix.EINVAL)
		return
	}
	n.watches[int32(c.Args[1])].end()
	c.Return(0)
}

func sysInotifyInit1(p *Process, c *Call) {
	if c.Int(0)&^createFlags != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	c.Return(p.install(&inotify{poller: p.newPoller(), watches: map[int32]*fileWatch{}}, c.Int(0)))
}

func init() {
	define(unix.SYS_INOTIFY_INIT1, sysInotifyInit1)
	define(unix.SYS_INOTIFY_ADD_WATCH, onFile(sysInotifyAddWatch), None, String)
	define(unix.SYS_INOTIFY_RM_WATCH, onFile(sysInotifyRmWatch))
}
