//go:build linux && (amd64 || arm64)

package linux

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"syscall"
)

// Seen returns the names that processes have looked up so far, also those that do not exist.
func (r *Root) Seen() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(maps.Keys(r.known))
}

// Fingerprint identifies all that a process can learn about the files with these names, except the contents of an image.
// It returns "" if a file has changed since the Root first saw it.
func (r *Root) Fingerprint(names []string) string {
	sum := sha256.New()
	for _, name := range names {
		s := r.lookup(name)
		if s == nil {
			continue
		}
		h := s.host
		fmt.Fprintf(sum, "%q %o %d %d %q\n", name, s.mode, h.size, h.time.UnixNano(), r.names(name))
		if s.text != nil {
			fmt.Fprintf(sum, "%q\n", s.text())
		}
		if h.content == nil || h.changedNs == 0 {
			continue
		}
		if !h.time.Equal(mountedTime) { // installed files are large, and are not checked out anew
			fmt.Fprintln(sum, h.changedNs)
		} else if content, err := os.Open(h.path); err == nil {
			_, err = io.Copy(sum, content)
			fmt.Fprintln(sum, err, content.Close())
		}
		if now, err := os.Lstat(h.path); err != nil || changeTime(now) != h.changedNs {
			return ""
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// changeTime returns the ctime of a real file, which no program can set back.
func changeTime(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Ctim.Nano() }
