package diskmodel

import (
	"cmp"
	"io/fs"
	"time"
)

// Stamp is what a program's operations note on the files and directories that they make or change.
type Stamp struct {
	Time time.Time   // by the program's clock
	Perm fs.FileMode // only for new ones
	Link string      // only for new files: if it is set, the file stands for a symbolic link with this target
	// UID and GID are the owner, only for new ones.
	UID, GID uint32
}

// SetStamp sets the stamp of the operations that a program asks for from now on.
func SetStamp(d ProgramDisk, s Stamp) {
	m := d.(*mount)
	m.stamp = s
	if root := m.disk.root; root.stamp.Time.IsZero() {
		root.stamp = Stamp{Time: s.Time, Perm: 0o755}
	}
}

// StatFile is like ProgramDisk.Stat, for an open file. The result has no name, because the file may have lost it.
func StatFile(f ProgramFile, done func(Info, error)) {
	n := f.(*file).node
	f.Size(func(bytes int64, err error) {
		info := n.info("")
		info.Bytes = bytes
		done(info, err)
	})
}

// touch notes that the present operation has changed a file or a directory.
func (d *Disk) touch(n *node) {
	if n != nil && !d.stamp.Time.IsZero() {
		n.times = otherTimes{accessed: cmp.Or(n.times.accessed, n.stamp.Time)}
		n.stamp.Time = d.stamp.Time
	}
}

// touchName notes that the present operation has given a name to a file or a directory, or has taken one away.
func (d *Disk) touchName(n *node) {
	if !d.stamp.Time.IsZero() {
		n.resolved().times.changed = d.stamp.Time
	}
}

// otherTimes has the atime and the ctime of a node. A zero stands for the time of the stamp.
type otherTimes struct{ accessed, changed time.Time }

// Times returns when the inode was last read, and when its content, names or attributes last changed.
func (i Inode) Times() (accessed, changed time.Time) {
	n := i.node
	return cmp.Or(n.times.accessed, n.stamp.Time), cmp.Or(n.times.changed, n.stamp.Time)
}

// SetTimes replaces what Times returns. The disk itself does not note reads or calls of Restamp.
func (i Inode) SetTimes(accessed, changed time.Time) {
	i.node.times = otherTimes{accessed: accessed, changed: changed}
}
