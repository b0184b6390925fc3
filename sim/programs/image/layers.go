package image

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// File is a regular file, a folder or a symbolic link of an image.
type File struct {
	Mode     fs.FileMode
	UID, GID uint32
	Size     int64
	Time     time.Time
	Link     string           // the target of a symbolic link
	Number   int              // of a regular file, from 1; its hard links have the same
	Links    int              // how many names a regular file has
	Children map[string]*File // of a folder

	layer int // the last one that has named it, or something below it
}

func (f *File) contentName() string { return strconv.Itoa(f.Number) }

// Lookup returns the file at a path below a folder, or nil. It follows no links.
func (f *File) Lookup(name string) *File {
	for part := range strings.SplitSeq(name, "/") {
		if f != nil && part != "" {
			f = f.Children[part]
		}
	}
	return f
}

var errLinkLoop = errors.New("too many levels of symbolic links")

// resolve returns the path to which the links in a name lead, for a process whose root is f. It need not exist.
func (f *File) resolve(name string) (string, error) {
	const mostLinks = 40
	reached, rest := "/", strings.Split(name, "/")
	for links := 0; len(rest) > 0; {
		next := path.Join(reached, rest[0])
		rest = rest[1:]
		found := f.Lookup(next)
		if found == nil || found.Link == "" {
			reached = next
			continue
		}
		if links++; links > mostLinks {
			return "", errLinkLoop
		}
		rest = append(strings.Split(found.Link, "/"), rest...)
		if path.IsAbs(found.Link) {
			reached = "/"
		}
	}
	return reached, nil
}

// The names by which a layer removes what earlier layers have: one file, or all of a folder.
const (
	whiteoutPrefix = ".wh."
	opaqueName     = ".wh..wh..opq"
)

// ofKernel has the folders that the simulated kernel fills.
var ofKernel = []string{"dev", "proc", "sys"}

// longestPath is PATH_MAX of Linux.
const longestPath = 4096

// unpacker applies layers as the OCI's specification says in "Image Layer Filesystem Changeset".
type unpacker struct {
	dir     string // gets the contents of the files
	root    *File
	layer   int
	numbers int             // the last File.Number
	dropped map[string]bool // the paths of devices and named pipes
}

func newUnpacker(dir string) *unpacker {
	return &unpacker{dir: dir, root: newFolder(), dropped: map[string]bool{}}
}

func newFolder() *File {
	return &File{Mode: fs.ModeDir | 0o755, Time: time.Unix(0, 0).UTC(), Children: map[string]*File{}}
}

// apply applies the next layer, which was extracted to a folder.
func (u *unpacker) apply(ctx context.Context, dir string) error {
	u.layer++
	var entries []tar.Header
	if err := readIndex(dir, &entries); err != nil {
		return err
	}
	for n, h := range entries {
		if err := errors.Join(ctx.Err(), u.add(&h, filepath.Join(dir, strconv.Itoa(n)))); err != nil {
			return fmt.Errorf("%.200q: %w", h.Name, err)
		}
	}
	return nil
}

func (u *unpacker) add(h *tar.Header, contentPath string) error {
	dir, base := path.Split(path.Clean("/" + h.Name))
	if base == "" || h.Typeflag == tar.TypeXGlobalHeader {
		return nil
	}
	parent, err := u.folder(dir)
	if err != nil {
		return err
	}
	if base == opaqueName {
		for name := range parent.Children {
			u.removeEarlier(parent, name)
		}
		return nil
	}
	if name, is := strings.CutPrefix(base, whiteoutPrefix); is {
		u.removeEarlier(parent, name)
		return nil
	}
	f := &File{Mode: h.FileInfo().Mode(), UID: uint32(h.Uid), GID: uint32(h.Gid), Time: h.ModTime.UTC()}
	f.Mode &^= fs.ModeType
	kind := h.Typeflag
	if kind == tar.TypeLink && u.dropped[path.Clean("/"+h.Linkname)] {
		kind = tar.TypeFifo // it is dropped, too
	}
	delete(u.dropped, dir+base)
	switch kind {
	case tar.TypeDir:
		f.Mode, f.Children = f.Mode|fs.ModeDir, map[string]*File{}
		if old := parent.Children[base]; old != nil && old.Mode.IsDir() {
			f.Children = old.Children
		}
	case tar.TypeSymlink:
		f.Mode, f.Link, f.Size = fs.ModeSymlink|0o777, h.Linkname, int64(len(h.Linkname))
		if f.Link == "" || len(f.Link) >= longestPath {
			err = errors.New("the target of this symbolic link is empty or too long")
		}
	case tar.TypeLink:
		err = u.link(f, h.Linkname)
	case tar.TypeReg, tar.TypeGNUSparse:
		u.numbers++
		f.Number = u.numbers
		f.Size = h.Size
		err = share(contentPath, filepath.Join(u.dir, f.contentName()))
	default:
		delete(parent.Children, base)
		u.dropped[dir+base] = true
		return nil
	}
	f.layer, parent.Children[base] = u.layer, f
	return err
}

// folder returns the folder that a name leads to. It makes the missing ones, also in place of files.
func (u *unpacker) folder(name string) (*File, error) {
	if len(name) >= longestPath {
		return nil, errors.New("the path is too long")
	}
	name, err := u.root.resolve(name)
	if err != nil {
		return nil, err
	}
	at := u.root
	for _, part := range strings.FieldsFunc(name, func(c rune) bool { return c == '/' }) {
		if next := at.Children[part]; next == nil || !next.Mode.IsDir() {
			at.Children[part] = newFolder()
		}
		at = at.Children[part]
		at.layer = u.layer
	}
	return at, nil
}

// removeEarlier removes what earlier layers have put at a name. What this layer has stays, wherever it stands in it.
func (u *unpacker) removeEarlier(parent *File, name string) {
	f := parent.Children[name]
	if f == nil || f.layer < u.layer {
		delete(parent.Children, name)
		return
	}
	for child := range f.Children {
		u.removeEarlier(f, child)
	}
}

// link makes f another name of a file.
func (u *unpacker) link(f *File, target string) error {
	dir, base := path.Split(path.Clean("/" + target))
	dir, err := u.root.resolve(dir)
	if err != nil {
		return err
	}
	other := u.root.Lookup(dir + "/" + base)
	if other == nil || other.Mode.IsDir() {
		return fmt.Errorf("it is a hard link to %q, which is no file of the image", target)
	}
	*f = *other
	return nil
}

// finish adds the folders that every container has, counts the hard links, and removes the contents without a name.
func (u *unpacker) finish(c Config) error {
	for _, name := range ofKernel {
		delete(u.root.Children, name)
	}
	if u.root.Children["tmp"] == nil {
		tmp := newFolder()
		tmp.Mode |= fs.ModeSticky | 0o777
		u.root.Children["tmp"] = tmp
	}
	for _, name := range append(slices.Sorted(maps.Keys(c.Volumes)), c.WorkingDir, "etc") {
		if _, err := u.folder(name); err != nil {
			return fmt.Errorf("%.200q: %w", name, err)
		}
	}
	names := make([]int, u.numbers+1)
	u.root.walk(func(f *File) { names[f.Number]++ })
	names[0] = 0 // folders and symbolic links
	u.root.walk(func(f *File) { f.Links = names[f.Number] })
	for number := 1; number <= u.numbers; number++ {
		if names[number] == 0 {
			if err := os.Remove(filepath.Join(u.dir, strconv.Itoa(number))); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *File) walk(visit func(*File)) {
	visit(f)
	for _, child := range f.Children {
		child.walk(visit)
	}
}
