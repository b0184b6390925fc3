package ship

import (
	"errors"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// A registry lists the staged files on this node's disk that this process has verified. Staged
// files are removed and renamed only by its methods, which update the list. So a transfer never
// relies on a file that does not exist any more.
type registry struct {
	disk     env.Disk
	verified map[string]machine.FileInfo // the content of each verified file, by path
}

func newRegistry(disk env.Disk) registry {
	return registry{disk: disk, verified: map[string]machine.FileInfo{}}
}

// has reports whether the file at `path` exists and this process has verified that its content
// matches f.
func (s *registry) has(path string, f machine.FileInfo) bool {
	known, ok := s.verified[path]
	return ok && known == f
}

// read adds the file at `path` to the list. The caller has read the file and verified that its
// content matches f.
func (s *registry) read(path string, f machine.FileInfo) { s.verified[path] = f }

// rename renames a file. If a file with the new name exists, rename replaces it.
func (s *registry) rename(t *env.Task, from, to string) error {
	delete(s.verified, from)
	delete(s.verified, to)
	return t.Rename(s.disk, from, to)
}

// remove removes a file if it exists. A repair may have renamed or removed it since the caller listed the directory.
func (s *registry) remove(t *env.Task, path string) error {
	delete(s.verified, path)
	if err := t.Remove(s.disk, path); !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return nil
}

// give renames a staged file to its final name.
func (s *registry) give(path, to string, done func(error)) {
	delete(s.verified, path)
	s.disk.Rename(path, to, done)
}

// forget removes the files of one transfer from the list of verified files. It is called before the
// files are deleted, so that a file whose deletion fails is verified again before it is used.
func (s *registry) forget(at place) {
	for path := range s.verified { //lockstep:unordered entries are only deleted
		if name, ok := strings.CutPrefix(path, at.dir+"/"); ok && at.owns(name) {
			delete(s.verified, path)
		}
	}
}
