//go:build linux && (amd64 || arm64)

package linux

import (
	"io/fs"
	"path"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// Image returns the file of a container image with a name, or nil. It follows no links.
type Image func(name string) *ImageFile

// ImageFile is a regular file, a folder or a symbolic link of an Image.
type ImageFile struct {
	Mode  fs.FileMode
	Owner User
	Size  int64
	Time  time.Time

	Link  string   // the target of a symbolic link
	Names []string // in a folder

	// These are for a regular file.
	Real  string // the real file with its content, which its hard links share
	Links int
}

func describeImageFile(f *ImageFile) *special {
	if f == nil {
		return nil
	}
	h := &hostFile{path: f.Real, owner: f.Owner, size: f.Size, time: f.Time, links: f.Links}
	s := &special{mode: linuxMode(f.Mode), host: h}
	switch {
	case f.Mode.IsDir():
		s.mode |= unix.S_IFDIR
		h.size, h.names = pageBytes, func() []string { return f.Names }
	case f.Link != "":
		s.mode, s.text = s.mode|unix.S_IFLNK, fixedText(f.Link)
	default:
		s.mode |= unix.S_IFREG
		s.number = rootNumber("\x00" + path.Base(f.Real))
		h.content = sync.OnceValues(h.open)
	}
	return s
}

// isImage reports whether the Root is an image with mounts on top. The Root may be nil.
func (r *Root) isImage() bool { return r != nil && len(r.mounts) > 0 && r.mounts[0].Image != nil }

// FurnishImage is Furnish for a machine whose Root is an image. That has the usual directories itself. The files lie where
// its links lead, and its directories keep their owners and permissions.
func (r *Root) FurnishImage(d *diskmodel.Disk, files []File) {
	if root, _ := d.Lookup(""); !root.Info().Stamp.Time.IsZero() { // mount has stamped it
		return
	}
	for _, f := range files {
		if f.Time.IsZero() { // the others have been on such a disk
			f.Path = r.makeWay(d, f)
		}
		place(d, f)
	}
}

// makeWay copies the directories on the way to a file, and returns the name that it gets.
func (r *Root) makeWay(d *diskmodel.Disk, f File) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	name := path.Clean("/" + f.Path)[1:]
	if f.Perm.IsDir() {
		name = r.follow(name)
	} else {
		name = childName(r.follow(parentName(name)), path.Base(name))
	}
	dir := ""
	for part := range strings.SplitSeq(name, "/") {
		dir = childName(dir, part)
		if _, copied := d.Lookup(dir); !copied && r.lookupLocked(dir).isDirectory() {
			place(d, copyOf(dir, r.lookupLocked(dir)))
		}
	}
	return name
}
