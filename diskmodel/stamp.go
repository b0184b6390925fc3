package diskmodel

import (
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
		n.stamp.Time = d.stamp.Time
	}
}
