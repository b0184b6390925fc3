package ship

import (
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// A registry lists the staged files on this node's disk that this process has verified. Staged
// files are removed and renamed only by its methods, which update the list. So a transfer never
// relies on a file that does not exist any more.
type registry struct {
	disk     env.Disk
	verified map[string]machine.FileInfo // the content of each verified file, by path
	removals []*removal                  // those that have not ended
}

// A removal is the removal of one file. It may take effect after later operations, because the node repeats it if
// the disk is full.
type removal struct {
	path    string
	waiting []func()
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
	r := &removal{path: path}
	s.removals = append(s.removals, r)
	err := t.Remove(s.disk, path)
	s.removals = slices.DeleteFunc(s.removals, func(o *removal) bool { return o == r })
	for _, resume := range r.waiting {
		resume()
	}
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

// awaitRemovals waits until no file of a place is being removed.
func (s *registry) awaitRemovals(t *env.Task, at place) {
	for {
		i := slices.IndexFunc(s.removals, func(r *removal) bool { return at.ownsPath(r.path) })
		if i < 0 {
			return
		}
		r := s.removals[i]
		t.Await(func(done func()) { r.waiting = append(r.waiting, done) })
	}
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
		if at.ownsPath(path) {
			delete(s.verified, path)
		}
	}
}
