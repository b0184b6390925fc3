package diskmodel

// Backup is a copy of all files and directories of a disk.
type Backup struct {
	nodes []copiedNode
	root  Stamp
}

type copiedNode struct {
	name  string
	dir   bool
	bytes []byte
	stamp Stamp
}

// Backup copies the files and directories as processes see them, including what is not durable yet.
// Damaged bytes are copied as ReadRaw returns them. It takes no time and does not affect the disk.
func (d *Disk) Backup() *Backup {
	b := new(Backup)
	var visit func(dir *node)
	visit = func(dir *node) {
		for _, base := range dir.dir.seen() {
			n := dir.dir.entries[base]
			bytes, _ := d.ReadRaw(n.name)
			b.nodes = append(b.nodes, copiedNode{n.name, n.dir != nil, bytes, n.stamp})
			if n.dir != nil {
				visit(n)
			}
		}
	}
	if !d.lost {
		b.root = d.root.stamp
		visit(d.root)
	}
	return b
}

// Restore replaces the device as Replace does, and fills the new one from a backup. Everything on it
// is durable.
func (d *Disk) Restore(b *Backup) {
	d.Replace()
	for _, one := range b.nodes { // a directory comes before its entries
		dir, base := d.parent(one.name)
		n := d.newNode(one.dir)
		n.stamp = one.stamp
		n.write(one.bytes, 0, &d.pages)
		n.sync(&d.pages)
		d.see(entryChange{node: n, to: entry{dir, base}})
		d.syncEntries(dir, false)
	}
	d.root.stamp = b.root
}
