package diskmodel

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim"
)

// The methods in this file tell oracles what a power loss would do, without changing the disk. Like Durable, they
// ignore damage.

// Remnant is a file that a crash or a power loss may leave under a name. It is valid until the disk changes.
type Remnant struct {
	Name    string // without the directory
	Certain bool   // every power loss leaves this file under this name

	node *node
}

// Bytes returns the content that the file has on the medium.
func (r Remnant) Bytes() []byte {
	p := make([]byte, r.node.durable.size)
	r.node.durable.read(p, 0)
	return p
}

// Remnants returns the files that a crash or a power loss at this moment may leave in a directory, if their names
// begin with the prefix. They are sorted by name. A name occurs several times if it may belong to one of several files.
func (d *Disk) Remnants(dir, prefix string) (all []Remnant) {
	at := d.lookup(checkName(dir))
	if d.lost || at == nil || at.dir == nil {
		return nil
	}
	add := func(base string, n *node) {
		if strings.HasPrefix(base, prefix) && n.dir == nil {
			all = append(all, Remnant{Name: base, Certain: d.settled(entry{at, base}), node: n.resolved()})
		}
	}
	for _, names := range [...]map[string]*node{at.dir.entries, at.dir.durable} {
		for base, n := range names { //lockstep:unordered the result is sorted
			add(base, n)
		}
	}
	for _, c := range d.entryChanges {
		if c.to.dir == at {
			add(c.to.base, c.node)
		}
	}
	slices.SortFunc(all, func(a, b Remnant) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(a.node.id, b.node.id))
	})
	return slices.Compact(all)
}

// settled reports whether no power loss can change what an entry refers to.
func (d *Disk) settled(e entry) bool {
	return e.dir.dir.entries[e.base] == e.dir.dir.durable[e.base] &&
		!slices.ContainsFunc(d.entryChanges, func(c entryChange) bool { return c.touches(e) })
}

// Keeps reports whether every power loss at this moment leaves a file under the name whose first n bytes are durable.
// Unlike with Durable, this may be one of several files, and the name of the directory need not be durable.
func (d *Disk) Keeps(name string, n int64) bool {
	dir, base := d.parent(checkName(name))
	if d.lost || dir == nil {
		return false
	}
	at, holds := entry{dir, base}, func(file *node) bool { return file != nil && file.dir == nil && file.resolved().survives(0, n) }
	return holds(dir.dir.entries[base]) && holds(dir.dir.durable[base]) &&
		!slices.ContainsFunc(d.entryChanges, func(c entryChange) bool { return c.from == at || c.to == at && !holds(c.node) })
}

// Fork returns a disk on another scheduler that has the files and directories whose paths begin with the prefix, each
// with its unsynced changes. The new disk has no process, no faults and no waiting operations. The prefix must have
// no slash, and nothing may have been renamed or linked from or to a path without it.
func (d *Disk) Fork(k *sim.Scheduler, prefix string) *Disk {
	f := fork{Disk: New(k, d.entity, d.config), copies: map[*node]*node{}}
	f.sequence = d.sequence
	f.lastNode, f.copies[d.root] = d.lastNode, f.root
	f.copyEntries(d.root, prefix)
	for _, c := range d.entryChanges {
		if strings.HasPrefix(c.node.name, prefix) {
			f.entryChanges = append(f.entryChanges, entryChange{f.copyOf(c.node), f.entryOf(c.from), f.entryOf(c.to), c.madeAt, c.sequence})
		}
	}
	slices.SortFunc(f.files, func(a, b *node) int { return cmp.Compare(a.id, b.id) })
	return f.Disk
}

// fork is a disk that is being filled with copies of another one's nodes.
type fork struct {
	*Disk
	copies map[*node]*node
}

func (f fork) copyEntries(dir *node, prefix string) {
	to := f.copies[dir].dir
	for _, m := range [...][2]map[string]*node{{dir.dir.entries, to.entries}, {dir.dir.durable, to.durable}} {
		for _, base := range slices.Sorted(maps.Keys(m[0])) {
			if strings.HasPrefix(base, prefix) {
				m[1][base] = f.copyOf(m[0][base])
			}
		}
	}
}

func (f fork) entryOf(e entry) entry {
	if e.set() {
		e.dir = f.copyOf(e.dir)
	}
	return e
}

func (f fork) copyOf(n *node) *node {
	if c := f.copies[n]; c != nil {
		return c
	}
	c := &node{id: n.id, name: n.name, stamp: n.stamp, times: n.times}
	f.copies[n] = c
	switch {
	case n.dir != nil:
		c.dir = newDirectory()
		f.copyEntries(n, "")
	case n.target != nil:
		c.target = f.copyOf(n.target)
		c.target.links = append(c.target.links, c)
	default:
		c.content = n.copied(&f.pages)
		f.files = append(f.files, c)
	}
	c.at, c.durableAt = f.entryOf(n.at), f.entryOf(n.durableAt)
	return c
}

// copied returns a copy without damage, whose pages come from another pool.
func (c *content) copied(pages *pool) content {
	to := content{changes: slices.Clone(c.changes), held: slices.Clone(c.held), dirty: c.dirty, diverged: c.diverged, unwritten: slices.Clone(c.unwritten)}
	to.absolve()
	duplicate := func(from *page) (pg *page) {
		if from != nil {
			pg = pages.get()
			*pg = *from
		}
		return pg
	}
	to.durable.grow(c.durable.size)
	for i, pg := range c.durable.pages {
		to.durable.pages[i] = duplicate(pg)
	}
	to.cache.grow(c.cache.size)
	for i, pg := range c.cache.pages {
		if to.cache.pages[i] = to.durable.at(i); pg != c.durable.at(i) {
			to.cache.pages[i] = duplicate(pg)
		}
	}
	return to
}
