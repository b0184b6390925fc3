package image

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// isRoot reports whether a path is a folder, and not one in the OCI's layout.
func isRoot(path string) bool {
	info, err := os.Stat(path)
	_, noLayout := os.Stat(filepath.Join(path, "oci-layout"))
	return err == nil && info.IsDir() && noLayout != nil
}

// readRoot reads an unpacked root to find its digest. It reads it again if the cache lacks it.
func readRoot(dir string, say func(string)) (*Source, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}
	if filepath.Dir(dir) == dir {
		return nil, errors.New("it is the root of this machine; without the key image, a machine sees the installed programs")
	}
	sum := sha256.New()
	unreadable, err := pack(sum, dir)
	if err != nil {
		return nil, err
	}
	if len(unreadable) > 0 {
		say(fmt.Sprintf("%d of its files and folders cannot be read and count as empty, such as /%s", len(unreadable), unreadable[0]))
	}
	layer := func(int) (io.ReadCloser, error) {
		r, w := io.Pipe()
		go func() {
			_, err := pack(w, dir)
			w.CloseWithError(err)
		}()
		return r, nil
	}
	return &Source{Config: fmt.Appendf(nil, `{"rootfs":{"diff_ids":["sha256:%x"]}}`, sum.Sum(nil)), Layer: layer}, nil
}

// packer writes a folder as a layer.
type packer struct {
	out        *tar.Writer
	dir        string
	earlier    map[likeness][]packed
	unreadable []string
}

// likeness is what the hard links of a file have in common.
type likeness struct{ size, timeNs int64 }

type packed struct {
	name string
	info fs.FileInfo
}

// pack writes a folder as a layer, and returns the names of what it was not allowed to read.
func pack(w io.Writer, dir string) (unreadable []string, err error) {
	p := packer{out: tar.NewWriter(w), dir: dir, earlier: map[likeness][]packed{}}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains(ofKernel, name) {
			return fs.SkipDir
		}
		if err == nil && entry.Type()&^(fs.ModeDir|fs.ModeSymlink) == 0 {
			err = p.add(name, entry)
		}
		if errors.Is(err, fs.ErrPermission) && name != "." {
			p.unreadable = append(p.unreadable, name)
			return nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return p.unreadable, p.out.Close()
}

func (p *packer) add(name string, entry fs.DirEntry) error {
	info, err := entry.Info()
	if err != nil {
		return err
	}
	path := filepath.Join(p.dir, name)
	target, _ := os.Readlink(path) // empty unless it is a link
	found, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	h := &tar.Header{Typeflag: found.Typeflag, Name: name, Linkname: target, Mode: found.Mode, ModTime: info.ModTime().Truncate(time.Second)}
	// Who unpacks a root without privileges becomes the owner of root's files.
	if found.Uid != os.Getuid() || os.Getuid() == 0 {
		h.Uid, h.Gid = found.Uid, found.Gid
	}
	if !info.Mode().IsRegular() {
		return p.out.WriteHeader(h)
	}
	like := likeness{size: info.Size(), timeNs: info.ModTime().UnixNano()}
	if i := slices.IndexFunc(p.earlier[like], func(o packed) bool { return os.SameFile(o.info, info) }); i >= 0 {
		h.Typeflag, h.Linkname = tar.TypeLink, p.earlier[like][i].name
		return p.out.WriteHeader(h)
	}
	p.earlier[like] = append(p.earlier[like], packed{name: name, info: info})
	f, err := os.Open(path)
	if err != nil {
		return errors.Join(err, p.out.WriteHeader(h))
	}
	h.Size = info.Size()
	if err = p.out.WriteHeader(h); err == nil {
		_, err = io.Copy(p.out, f)
	}
	return errors.Join(err, f.Close())
}
