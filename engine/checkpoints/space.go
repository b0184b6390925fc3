package checkpoints

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// spaceRetry is how long a store waits before it looks for space again.
const spaceRetry = 500 * time.Millisecond

// NoSpace reports whether the disk has no space for a checkpoint. It returns true after a call of
// AwaitSpace, until a Commit succeeds or the store finds that there is space again.
func (s *Store[R]) NoSpace() bool { return s.lowOnSpace }

// AwaitSpace is called when the disk had no space for a checkpoint of the given length. The store
// then checks at regular intervals (spaceRetry) whether both files of the checkpoint would fit, and
// stops when they do.
func (s *Store[R]) AwaitSpace(bytes int) {
	s.lowOnSpace = true
	s.needed = 2 * int64(bytes)
	if !s.probing {
		s.probing = true
		s.probeLater()
	}
}

func (s *Store[R]) probeLater() {
	s.Clock.AfterFunc(spaceRetry, func() {
		if s.Stopped() != nil {
			return
		}
		s.Change("look for space", s.probe, func(full error) {
			if full != nil && s.lowOnSpace {
				s.probeLater()
				return
			}
			s.lowOnSpace = false
			s.probing = false
		})
	})
}

var zeros [256 << 10]byte

// probe finds out whether there is space for both files of the checkpoint: it writes a temporary
// file of their total size, and removes it.
func (s *Store[R]) probe(t *env.Task) (full, failed error) {
	if !s.lowOnSpace {
		return nil, nil // a checkpoint has succeeded in the meantime
	}
	name := s.Format.Files(s.lastID + 1)[0] + Temporary
	full, failed = s.fill(t, name, s.needed)
	if failed != nil {
		return nil, failed
	}
	return full, s.Remove(t, name)
}

// fill writes a new file of n zeros.
func (s *Store[R]) fill(t *env.Task, name string, n int64) (full, failed error) {
	f, err := s.Open(t, name, env.OpenNew)
	if err != nil {
		return FullOrFailed(err)
	}
	defer f.Close()
	for off := int64(0); off < n; off += int64(len(zeros)) {
		if err := s.writeAt(t, f, zeros[:min(n-off, int64(len(zeros)))], off); err != nil {
			return FullOrFailed(err)
		}
	}
	return nil, nil
}
