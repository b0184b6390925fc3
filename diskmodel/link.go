package diskmodel

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A hard link is a node without content whose target is the file. So each name of a file is made, renamed, removed and
// lost by itself. The file's own node keeps the content even after its name is gone.

// Link gives a file a further name, which is as durable as that of a new file.
func Link(d ProgramDisk, from, to string, done func(error)) {
	m := d.(*mount)
	op := m.entryOperation(opLink, from)
	op.to, op.doneError = checkName(to), done
	m.ask(op)
}

func (op *operation) link() {
	d := op.disk
	n := op.find(op.name, false)
	switch dir, base := d.parent(op.to); {
	case n == nil:
	case dir == nil:
		op.fail(env.ErrNotExist)
	case d.lookup(op.to) != nil:
		op.fail(env.ErrExist)
	case !op.refusesEntry():
		d.see(entryChange{node: n.newLink(), to: entry{dir, base}})
	}
}

// PlaceLink gives a file a further name that is durable at once, unless the name exists or has no directory.
func (d *Disk) PlaceLink(from, to string) {
	n := d.file(from)
	if dir, base := d.parent(checkName(to)); n != nil && dir != nil && d.lookup(to) == nil {
		d.see(entryChange{node: n.newLink(), to: entry{dir, base}})
		d.syncEntries(dir)
	}
}

// Links returns how many names the inode has.
func (i Inode) Links() (count int) {
	if i.node.at.set() || i.node == i.disk.root {
		count++
	}
	for _, link := range i.node.links {
		if link.at.set() {
			count++
		}
	}
	return count
}

// newLink returns a hard link to the file that has no name yet.
func (n *node) newLink() *node {
	link := &node{id: n.id, target: n}
	n.links = append(n.links, link)
	return link
}

// resolved returns the target of a hard link, and any other node itself. It may be called for nil.
func (n *node) resolved() *node {
	if n != nil && n.target != nil {
		return n.target
	}
	return n
}

// named returns the node that has the file's oldest name, or the file itself if processes see none.
func (n *node) named() *node {
	if !n.at.set() {
		for _, link := range n.links {
			if link.at.set() {
				return link
			}
		}
	}
	return n
}

// path returns a name of the file, or one that it has had.
func (n *node) path() string { return n.named().name }

// forgetNames takes from a file all names that processes see.
func (n *node) forgetNames() {
	n.at = entry{}
	for _, link := range n.links {
		link.at = entry{}
	}
}

// dropUnreachable forgets the names of a file that a power loss has not restored. The medium may still have them, in a
// directory that is lost itself.
func (n *node) dropUnreachable() {
	n.durableAt = n.at
	n.links = slices.DeleteFunc(n.links, func(link *node) bool { return !link.at.set() })
}
