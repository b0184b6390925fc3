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
	same  string // an earlier name of the same file, or empty
}

// Backup copies the files and directories as processes see them, including what is not durable yet.
// Damaged bytes are copied as ReadRaw returns them. It takes no time and does not affect the disk.
func (d *Disk) Backup() *Backup {
	b := new(Backup)
	if !d.lost {
		b.root = d.root.stamp
	}
	first := map[*node]string{}
	for _, name := range d.Names() {
		n := d.lookup(name)
		if same, seen := first[n]; seen {
			b.nodes = append(b.nodes, copiedNode{name: name, same: same})
			continue
		}
		first[n] = name
		bytes, _ := d.ReadRaw(name)
		b.nodes = append(b.nodes, copiedNode{name: name, dir: n.dir != nil, bytes: bytes, stamp: n.stamp})
	}
	return b
}

// Restore replaces the device as Replace does, and fills the new one from a backup. Everything on it
// is durable.
func (d *Disk) Restore(b *Backup) {
	d.Replace()
	for _, one := range b.nodes { // a directory comes before its entries
		if one.same != "" {
			d.PlaceLink(one.same, one.name)
			continue
		}
		dir, base := d.parent(one.name)
		n := d.newNode(one.dir)
		n.stamp = one.stamp
		n.write(one.bytes, 0, &d.pages)
		n.sync(&d.pages)
		d.see(entryChange{node: n, to: entry{dir, base}})
		d.syncEntries(dir)
	}
	d.root.stamp = b.root
}

// Names returns the names of all files and directories that processes see. A directory comes before its entries.
func (d *Disk) Names() (names []string) {
	var visit func(dir *node)
	visit = func(dir *node) {
		for _, base := range dir.dir.seen() {
			n := dir.dir.entries[base]
			names = append(names, n.name)
			if n.dir != nil {
				visit(n)
			}
		}
	}
	if !d.lost {
		visit(d.root)
	}
	return names
}
