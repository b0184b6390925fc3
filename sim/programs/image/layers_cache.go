package image

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
)

// indexName is the file that has the tree of an image, or the entries of a layer. The contents lie beside it.
const indexName = "index"

// unpackedName is the folder that has an index.
const unpackedName = "unpacked"

// fillOnce makes a folder with an index, unless it exists. It works in a folder of its own and renames that, so that
// processes need not wait for each other.
func fillOnce(target string, fill func(dir string) (index any, err error)) error {
	if hasIndex(target) {
		return nil
	}
	dir, err := os.MkdirTemp(filepath.Dir(target), "")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // at worst, it goes when the cache is trimmed
	index, err := fill(dir)
	if err != nil {
		return err
	}
	out, err := os.Create(filepath.Join(dir, indexName))
	if err != nil {
		return err
	}
	if err := errors.Join(gob.NewEncoder(out).Encode(index), out.Close()); err != nil {
		return err
	}
	if err := os.Rename(dir, target); !hasIndex(target) { // another process may have been faster
		return err
	}
	return nil
}

func hasIndex(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, indexName))
	return err == nil
}

func readIndex(dir string, into any) error {
	index, err := os.Open(filepath.Join(dir, indexName))
	if err != nil {
		return err
	}
	defer func() { _ = index.Close() }() // nothing was written
	if err := gob.NewDecoder(index).Decode(into); err != nil {
		return fmt.Errorf("%s is damaged; delete its folder: %w", index.Name(), err)
	}
	return nil
}

// extract returns the entries of a layer, and checks that it has the digest. It stores the content of each regular file
// under the number of its entry.
func extract(ctx context.Context, layer io.Reader, digest, dir string) (entries []tar.Header, err error) {
	sum := sha256.New()
	layer = io.TeeReader(layer, sum)
	for archive := tar.NewReader(layer); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return nil, err
		}
		err = ctx.Err()
		if err == nil && (h.Typeflag == tar.TypeReg || h.Typeflag == tar.TypeGNUSparse) {
			err = writeContent(filepath.Join(dir, strconv.Itoa(len(entries))), archive)
		}
		if err != nil {
			return nil, fmt.Errorf("%.200q: %w", h.Name, err)
		}
		entries = append(entries, tar.Header{
			Typeflag: h.Typeflag, Name: h.Name, Linkname: h.Linkname, Size: h.Size, Mode: h.Mode, Uid: h.Uid, Gid: h.Gid, ModTime: h.ModTime.UTC(),
		})
	}
	if _, err := io.Copy(io.Discard, layer); err != nil {
		return nil, err
	}
	if got := fmt.Sprintf("sha256:%x", sum.Sum(nil)); got != digest {
		return nil, fmt.Errorf("it is damaged or has changed: its digest is %s instead of %s", got, digest)
	}
	return entries, nil
}

func writeContent(path string, content io.Reader) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, content)
	return errors.Join(err, out.Close())
}

// share gives a file a second name, or copies it if the file system has no hard links.
func share(from, to string) error {
	if os.Link(from, to) == nil {
		return nil
	}
	content, err := os.Open(from)
	if err != nil {
		return err
	}
	return errors.Join(writeContent(to, content), content.Close())
}
