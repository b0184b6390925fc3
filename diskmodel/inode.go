package diskmodel

import (
	"io/fs"
	"iter"
	"path"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// Inode is a file or a directory as an operating system has it in its caches. Its methods take no simulated time. It
// stays the same when it is renamed, and can be compared. It must not be used after the process has ended.
type Inode struct {
	disk *Disk
	node *node
}

// Lookup returns what processes see under a name.
func (d *Disk) Lookup(name string) (Inode, bool) {
	n := d.lookup(checkName(name))
	return Inode{d, n}, n != nil
}

// InodeOf returns the inode of an open file.
func InodeOf(f ProgramFile) Inode { return Inode{f.(*file).process.disk, f.(*file).node} }

// Number is positive, and no other inode of the disk has it.
func (i Inode) Number() uint64 { return i.node.id + 1 }

// Name returns the path, which is empty for the root. If the inode was removed, it returns its last path and false.
// Of several names, it returns the oldest.
func (i Inode) Name() (string, bool) { return i.node.path(), i.Links() > 0 }

// Info describes the inode. The result has no name.
func (i Inode) Info() Info { return i.node.info("") }

// Restamp replaces the stamp.
func (i Inode) Restamp(s Stamp) { i.node.stamp = s }

// SyncPath makes the name of the inode durable, and those of its parents. Other changes of these directories become
// durable with them. That is more than a sync does on Linux, which FileSystem.Journaling models.
func (i Inode) SyncPath() {
	for n := i.node.named(); n.at.set() && len(i.disk.entryChanges) > 0; n = n.at.dir {
		if n.at != n.durableAt {
			i.disk.syncEntries(n.at.dir)
		}
	}
}

// Stored returns the offsets of the pages of a file that may have other bytes than zeros. A page has 4096 bytes.
func (i Inode) Stored() iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for index, pg := range i.node.cache.pages {
			if pg != nil && !yield(int64(index)*pageBytes) {
				return
			}
		}
	}
}

// Load reads from a file as a mapping does, and returns the number of bytes. It returns false if some are unreadable.
func (i Inode) Load(p []byte, off int64) (int, bool) {
	p = p[:i.node.cache.read(p, off)]
	if i.disk.lost || i.node.overlay != nil && !i.node.show(p, off) {
		i.disk.stats.ReadErrors++
		i.disk.stats.Errors++
		return 0, false
	}
	return len(p), true
}

// Peek is like Load for those who look from outside: it returns zeros for unreadable bytes, and counts no error.
func (i Inode) Peek(p []byte, off int64) int {
	p = p[:i.node.cache.read(p, off)]
	if i.node.overlay != nil {
		i.node.show(p, off)
	}
	return len(p)
}

// Store writes to the page cache as a mapping does: it cannot fail, and drops the bytes after the end of the file.
func (i Inode) Store(p []byte, off int64, now time.Time) {
	d, n := i.disk, i.node
	if p = p[:max(min(int64(len(p)), n.cache.size-off), 0)]; len(p) == 0 || d.lost {
		return
	}
	d.stamp = Stamp{Time: now}
	op := operation{disk: d, node: n, p: p, off: off}
	op.write(len(p))
	d.scheduler.Record(sim.KindDisk, d.entity, uint64(opWrite)<<traceKindShift|n.id, uint64(off), p)
}

// Place makes a file and its missing parents durable at once, unless the name exists or a parent is a file. With
// fs.ModeDir in the mode, it makes a directory.
func (d *Disk) Place(name string, data []byte, mode fs.FileMode) {
	if d.lookup(checkName(name)) != nil {
		return
	}
	d.Place(path.Dir(name), nil, fs.ModeDir|0o755)
	if i, made := d.Make(name, Stamp{Perm: mode}); made {
		i.node.cache.write(data, 0, &i.node.durable, &d.pages)
		i.node.durable.become(&i.node.cache, &d.pages)
		d.syncEntries(i.node.at.dir)
	}
}

// Make makes an empty file at once, or a directory if the stamp has fs.ModeDir. The name is not durable yet. Make
// returns false if the name exists or has no directory.
func (d *Disk) Make(name string, s Stamp) (Inode, bool) {
	dir, base := d.parent(checkName(name))
	if dir == nil || d.lookup(name) != nil {
		return Inode{}, false
	}
	d.stamp = s
	d.stamp.Perm &^= fs.ModeDir
	n := d.newNode(s.Perm.IsDir())
	d.see(entryChange{node: n, to: entry{dir, base}})
	return Inode{d, n}, true
}

// SetMaxFileBytes replaces Config.MaxFileBytes.
func (d *Disk) SetMaxFileBytes(bytes int64) { d.config.MaxFileBytes = bytes }

// Room returns by how many bytes the files can grow, but at most the given number.
func (d *Disk) Room(most int64) int64 { return d.space(most) }

// Occupied returns the bytes of all pages of the files. Holes have none, and a page with unsynced changes may count
// twice. A removed file counts as long as a power loss could bring it back.
func (d *Disk) Occupied() int64 { return (d.pages.made - int64(len(d.pages.free))) * pageBytes }

// Reclaim makes all changes of names durable, so that removed files no longer occupy pages. A file system does the same
// before it reports that it is full.
func (d *Disk) Reclaim() {
	d.settleUpTo(d.sequence)
	d.sweep()
}
