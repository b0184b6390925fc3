package diskmodel

import (
	"maps"
	"slices"
	"strings"
)

// node is a file or a directory, like an inode.
type node struct {
	id      uint64
	name    string // its path as processes see it, or the last path that it had
	content        // the bytes, if it is a file
	dir     *directory
	queue   queue // the waiting operations of a file; unused for a directory
	syncs   queue // the syncs of a file that a program waits for
	handles int
	opening int   // value of Disk.openings when the file last got a handle while it had none
	stamp   Stamp // only programs have stamps. A power loss does not undo them
	times   otherTimes
	// entryLost is set if LoseEntry has removed the node's durable name.
	entryLost bool
	// The directory entry of this node, as processes see it (at) and on the medium (durableAt).
	// Either may be unset. Each further name of a file is a node of its own; see link.go.
	at, durableAt entry
	target        *node   // the file, if this node is a hard link
	links         []*node // the hard links to this file

	journaled uint64 // up to which change a sync of this node commits the journal
	failures  syncFailures
	reserved  int64   // the file has room to grow up to this length; see Inode.Reserve
	holes     extents // see Config.StrictRoom
	// neverWritten has the gaps that were left when the file grew, and that no sync has filled. A write that has
	// survived a power loss may be in them.
	neverWritten extents
}

// A directory has two maps from names to nodes: `entries` is what processes see, and `durable` is
// what the medium has.
type directory struct {
	entries map[string]*node
	durable map[string]*node
	names   []string // the sorted names in `entries`; nil if they have changed
	vacant  int      // how many names it has room for without growing
}

func newDirectory() *directory {
	return &directory{entries: map[string]*node{}, durable: map[string]*node{}}
}

// sorted returns the sorted names in the directory, including those that processes do not see
// because of LoseEntry. The caller must not change the result.
func (d *directory) sorted() []string {
	if d.names == nil {
		d.names = slices.Sorted(maps.Keys(d.entries))
	}
	return d.names
}

// seen returns the names in the directory, except those that LoseEntry has hidden.
func (d *directory) seen() []string {
	return slices.DeleteFunc(slices.Clone(d.sorted()), func(name string) bool { return d.entries[name].entryLost })
}

// newNode returns a new file or directory without a name.
func (d *Disk) newNode(dir bool) *node {
	d.lastNode++
	n := &node{id: d.lastNode, stamp: d.stamp}
	if dir {
		n.dir = newDirectory()
	} else {
		d.files = append(d.files, n)
	}
	return n
}

// checkName panics if a name breaks the rules of env.Disk. It returns the name, or "" if the
// name is ".", because both mean the root.
func checkName(name string) string {
	if name == "." {
		return ""
	}
	bad := strings.HasPrefix(name, "/") || strings.HasSuffix(name, "/") || strings.Contains(name, "//")
	for part := range strings.SplitSeq(name, "/") {
		bad = bad || part == ".." || part == "."
	}
	if bad {
		panic("diskmodel: a name that is not clean: " + name)
	}
	return name
}

// lookup returns the file or directory that processes see under a name, or nil.
func (d *Disk) lookup(name string) *node {
	at := d.root
	for len(name) > 0 && at != nil {
		if at.dir == nil {
			return nil
		}
		var part string
		part, name, _ = strings.Cut(name, "/")
		at = at.child(part)
	}
	return at.resolved()
}

// durablePath returns the file or directory with the given name if no power loss can change what
// the name refers to. It returns nil if a directory entry on the path has unsynced changes. It also
// returns nil if these changes cancel each other out, because a power loss may undo only some of
// them.
func (d *Disk) durablePath(name string) *node {
	at := d.root
	for len(name) > 0 {
		var part string
		part, name, _ = strings.Cut(name, "/")
		next := at.dir.entries[part]
		if next == nil || at.dir.durable[part] != next || len(name) > 0 && next.dir == nil {
			return nil
		}
		for i := range d.entryChanges {
			if d.entryChanges[i].touches(entry{at, part}) {
				return nil
			}
		}
		at = next
	}
	return at.resolved()
}

// parent splits a name into its directory and its last part. If there is no such directory, dir is
// nil.
func (d *Disk) parent(name string) (dir *node, base string) {
	cut := strings.LastIndexByte(name, '/')
	dir = d.lookup(name[:max(cut, 0)])
	if dir != nil && dir.dir == nil {
		dir = nil
	}
	return dir, name[cut+1:]
}

// walk visits all files and directories below `dir`, ordered by name.
func walk(dir *node, visit func(n *node)) {
	for _, name := range dir.dir.sorted() {
		n := dir.dir.entries[name]
		visit(n)
		if n.dir != nil {
			walk(n, visit)
		}
	}
}

// join returns the path of base in dir.
func join(dir *node, base string) string {
	if dir.name == "" {
		return base
	}
	return dir.name + "/" + base
}

// renamed updates the names of n and of everything below it.
func (n *node) renamed(name string) {
	n.name = name
	if n.dir != nil {
		for _, base := range n.dir.sorted() {
			n.dir.entries[base].renamed(join(n, base))
		}
	}
}
