package journal

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
)

// If a file system discards free blocks, emptying a whole file holds up the appends for tens of milliseconds. So a file
// that is not needed as a spare is shortened in steps. It gets the name of a spare first, because Open reads no spare,
// and removes those of a wrong length.

// shrinkStepBytes is how much a step frees.
const shrinkStepBytes = 4 << 20

// mayShrink reports whether a file of this size is worth a further step, and nobody waits for its room.
func (j *Journal) mayShrink(size int64) bool {
	s := &j.spares
	return size > shrinkStepBytes && len(s.ready) > 0 && !s.saveSpace && !s.noSpace && !j.lacksRoom() && !j.closing()
}

// shrinkAndRemove removes a file that durably has the name of a spare.
func (j *Journal) shrinkAndRemove(t *env.Task, f *file) error {
	for size := f.size; j.mayShrink(size) && j.failed == nil; {
		size -= shrinkStepBytes
		err := t.Truncate(f.handle, size)
		if err == nil {
			err = t.Sync(f.handle) // a file system with a journal would gather the steps
		}
		if errors.Is(err, env.ErrNoSpace) {
			break
		}
		if err != nil {
			f.handle.Close()
			return fmt.Errorf("journal: remove %s: %w", f.name, err)
		}
	}
	return j.remove(t, f)
}
