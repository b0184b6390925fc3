package diskmodel

// LoseEntry damages a directory: a file loses its name. Processes do not see the name any more, and
// it is gone from the medium. Open handles of the file still work. LiftFaults restores the name,
// unless another file has taken it. LoseEntry returns false if no file has this name durably.
func (d *Disk) LoseEntry(name string) bool {
	n := d.file(name)
	if n == nil || d.durablePath(checkName(name)) != n {
		return false
	}
	dir, base := d.parent(name)
	dir.child(base).entryLost = true
	d.recordFault(opLoseEntry, n.id, 0, 0)
	return true
}

// child returns the file or directory that has the given name in the directory n. It returns nil if
// processes see no such name. A hard link is not resolved.
func (n *node) child(base string) *node {
	child := n.dir.entries[base]
	if child != nil && child.entryLost {
		return nil
	}
	return child
}
