package osenv

import (
	"path"
	"slices"
	"strings"
)

// names finds open files by their names, so that a rename or a removal need not look at thousands of them. Files
// that were removed or replaced are not in it. Only the event loop uses it.
type names struct {
	files map[string][]*File
	below map[string]int // for each directory, the number of files in it and in its subdirectories
}

func newNames() names { return names{files: map[string][]*File{}, below: map[string]int{}} }

func (n names) add(f *File) {
	n.files[f.name] = append(n.files[f.name], f)
	n.count(f.name, 1)
}

func (n names) count(name string, change int) {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		n.below[dir] += change
		if n.below[dir] == 0 {
			delete(n.below, dir)
		}
	}
}

// take removes the files that have a name, and returns them.
func (n names) take(name string) []*File {
	files := n.files[name]
	if len(files) > 0 {
		delete(n.files, name)
		n.count(name, -len(files))
	}
	return files
}

// forget removes a file that was closed.
func (n names) forget(f *File) {
	for _, other := range n.take(f.name) {
		if other != f {
			n.add(other)
		}
	}
}

// rename gives open files their new names, including those below a renamed directory.
func (n names) rename(from, to string) {
	moved := n.take(from)
	if n.below[from] > 0 {
		for name := range n.files {
			if strings.HasPrefix(name, from+"/") {
				moved = slices.Concat(moved, n.take(name))
			}
		}
	}
	n.take(to)
	for _, f := range moved {
		f.name = to + f.name[len(from):]
		n.add(f)
	}
}
