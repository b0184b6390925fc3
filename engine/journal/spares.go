package journal

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Writing into a file that grows takes twice as long as writing into a file that has its full
// length, because the file system updates its own journal too. So files are filled with zeros in
// the background before they are used. Files that are no longer needed are recycled. The journal
// does not rely on the zeros: checksums reveal bytes of an earlier use of the file.

// zeroChunkBytes is how many zeros are written and synced at a time when a file is prepared. It is
// small, so that the syncs of appends are not delayed for long.
const zeroChunkBytes = 1 << 20

// hurriedChunkBytes applies instead while no spare is ready. On a busy disk, small chunks fall behind the appends,
// which then all wait for the next file.
const hurriedChunkBytes = 4 * zeroChunkBytes

var zeros [hurriedChunkBytes]byte

// spares holds files that are ready for use, and files that may be recycled.
type spares struct {
	ready   []*file
	retired []*file // files that the journal no longer needs and that can be recycled
	inHand  []*file // files that a task creates, renames or removes, or makes the next file
	leaving []*file // files that recovery retires once its new file exists
	next    uint64  // number in the name of the next spare
	filling bool
	taken   bool   // a spare is becoming the next file, and is in no list
	err     error  // why the last attempt to prepare spares failed
	noSpace bool   // the last attempt failed because the disk was full
	wanted  func() // wakes the task that waits for a spare
	retry   env.Timer

	saveSpace bool // see Journal.SaveSpace
	yielding  bool // an additional spare is being removed
}

// spaceRetry is the time between two attempts to create a spare file while the disk is full.
const spaceRetry = 250 * time.Millisecond

// NoSpace reports whether the disk is full and fewer than Config.ReserveSpares prepared files
// (spares) are left. The caller must then refuse new records, but may still append small entries,
// such as those that free space. Once the last file is full, the journal acknowledges nothing until
// there is room again.
func (j *Journal) NoSpace() bool {
	return j.spares.noSpace && len(j.spares.ready) < min(j.cfg.ReserveSpares, j.cfg.Spares)
}

// Reserve returns how many bytes the journal can take without more disk space, for entries that are no
// records but do not free space either. It leaves the last spare, which the next Open needs, and the end of the
// current file, which is for entries that free space. That part is larger if no spare follows.
func (j *Journal) Reserve() int64 {
	rest := j.capacity() - j.writer.offset - j.queue.bytes - j.space.expected
	if len(j.spares.ready) == 0 {
		return max(0, rest-j.cfg.FileBytes/4)
	}
	return max(0, rest+int64(len(j.spares.ready)-1)*j.cfg.FileBytes-j.cfg.FileBytes/16)
}

// Headroom returns a number from 0 to `most`, which falls as the journal comes close to a halt: in the last eighth
// of MaxBytes, and in a file that no spare follows yet. A caller that appends less then leaves the disk to
// checkpoints and spares.
func (j *Journal) Headroom(most int64) int64 {
	parts := min(j.Room()*most/(j.cfg.MaxBytes/8), most)
	if len(j.spares.ready) == 0 {
		parts = min(parts, (j.capacity()-j.writer.offset)*most/(2*j.cfg.FileBytes))
	}
	return max(parts, 0)
}

// Squeezes reports whether the journal can still take an append of this many bytes while the disk
// is full. This append and those in the queue may together use half of the remaining room in the
// current file. The other half is for small appends. If no prepared file (a spare) is left, the
// result is false.
func (j *Journal) Squeezes(bytes int64) bool {
	return len(j.spares.ready) > 0 && bytes+j.queue.bytes <= (j.capacity()-j.writer.offset)/2
}

// Cramped reports whether the disk is full and at most one prepared file (a spare) is left. The
// caller should not call Regroup then, because Regroup would use up this file.
func (j *Journal) Cramped() bool { return j.spares.noSpace && len(j.spares.ready) <= 1 }

// letGo is called when a task has done its work on a file.
func (s *spares) letGo(f *file) {
	s.inHand = slices.DeleteFunc(s.inHand, func(o *file) bool { return o == f })
}

func (s *spares) close() {
	if s.retry != nil {
		s.retry.Stop()
	}
	for _, f := range s.ready {
		f.handle.Close()
	}
	for _, f := range s.retired {
		if f.readers == 0 {
			f.handle.Close()
		}
	}
	s.ready, s.retired = nil, nil
}

// prepareSpares starts a task that recycles files and creates missing spares.
func (j *Journal) prepareSpares() {
	s := &j.spares
	if s.filling || j.failed != nil || j.closed() {
		return
	}
	s.filling = true
	j.tasks.Go("journal spares", func(t *env.Task) {
		err := j.fillSpares(t)
		s.filling, s.err = false, err
		s.noSpace = errors.Is(err, env.ErrNoSpace)
		if s.noSpace {
			j.retrySpares()
		}
		if wanted := s.wanted; wanted != nil && (!s.noSpace || j.closing()) {
			s.wanted = nil
			wanted()
		} else if err != nil && !s.noSpace {
			j.stop(err)
		}
	})
}

// retrySpares is called when the disk was too full for a prepared file (a spare). It calls
// prepareSpares again after a pause (spaceRetry), because the disk may have room then.
func (j *Journal) retrySpares() {
	s := &j.spares
	if s.retry != nil {
		s.retry.Stop()
	}
	s.retry = j.env.Clock.AfterFunc(spaceRetry, func() {
		s.retry = nil
		j.prepareSpares()
	})
}

// fillSpares recycles all files that are no longer needed, removes the spares that SaveSpace asks for,
// erases the stale ones, and creates spares until Config.Spares are ready. It returns env.ErrNoSpace if the disk is full. That
// does not stop the journal: it can still write into files that have their full length, and waits for
// room only when it needs another file.
func (j *Journal) fillSpares(t *env.Task) error {
	s := &j.spares
	for j.failed == nil && !j.closed() {
		if f := j.takeRetired(); f != nil {
			if err := j.recycle(t, f); err != nil {
				return err
			}
			continue
		}
		if last := len(s.ready) - 1; s.saveSpace && last >= j.cfg.Spares {
			f := s.ready[last]
			s.ready, s.yielding = s.ready[:last], true
			err := j.remove(t, f)
			s.yielding = false
			if err != nil {
				return err
			}
			continue
		}
		if n := slices.IndexFunc(s.ready, j.stale); n >= 0 {
			if err := j.erasePiece(t, s.ready[n]); err != nil {
				return err
			}
			continue
		}
		if len(s.ready) >= j.cfg.Spares {
			if !j.purge.spareWanted {
				return nil
			}
			if err := j.makeSpareForPurge(t); err != nil {
				return err
			}
			continue
		}
		if j.awaitsRelease() {
			return nil // appendTo calls prepareSpares again
		}
		f, err := j.makeSpare(t)
		if err != nil {
			return err
		}
		j.addSpare(f)
	}
	return nil
}

// awaitsRelease reports whether a further spare would exceed the journal's limit. That can be so while a spare becomes
// the next file, because old files are released only afterwards.
func (j *Journal) awaitsRelease() bool {
	s := &j.spares
	if !s.taken {
		return false
	}
	bytes := j.bytesFrom(0) + int64(len(s.ready)+2)*j.cfg.FileBytes // with the taken spare and the further one
	for _, f := range slices.Concat(s.retired, s.leaving) {
		bytes += f.size
	}
	return bytes > j.cfg.MaxBytes+int64(j.cfg.Spares)*j.cfg.FileBytes
}

func (j *Journal) addSpare(f *file) {
	s := &j.spares
	if j.closed() || j.failed != nil {
		f.handle.Close()
		return
	}
	s.letGo(f)
	s.ready = append(s.ready, f)
	if wanted := s.wanted; wanted != nil {
		s.wanted = nil
		wanted()
	}
}

// takeSpare returns a prepared file (a spare). If none is ready, it waits for one, even while the disk
// is full. If the journal is being closed, it returns an error instead of waiting for room.
func (j *Journal) takeSpare(t *env.Task) (*file, error) {
	s := &j.spares
	for len(s.ready) == 0 {
		j.stats.RollsWaiting = 1
		s.err = nil
		t.Await(func(done func()) {
			s.wanted = done
			j.prepareSpares()
		})
		if len(s.ready) == 0 && s.err != nil {
			return nil, s.err
		}
		if j.failed != nil {
			return nil, j.failed
		}
	}
	j.stats.RollsWaiting = 0
	// A stale spare would delay the running purge, so it is the last choice. The first one is being erased: a
	// writer that is faster than that would take each spare before it is clean, and the purge would never end.
	n := slices.IndexFunc(s.ready, func(f *file) bool { return !j.stale(f) })
	if n < 0 {
		n = len(s.ready) - 1
	}
	f := s.ready[n]
	s.ready = slices.Delete(s.ready, n, n+1)
	s.taken = true
	s.inHand = append(s.inHand, f)
	return f, nil
}

// makeSpare creates a file full of zeros.
func (j *Journal) makeSpare(t *env.Task) (*file, error) {
	s := &j.spares
	name := spareName(j.cfg.Dir, s.next)
	s.next++
	f := &file{name: name}
	j.account.resize(f, j.cfg.FileBytes)
	s.inHand = append(s.inHand, f)
	defer s.letGo(f)
	if err := j.create(t, f); err != nil {
		j.account.resize(f, 0)
		return nil, err
	}
	j.stats.Spares++
	f.zeroBytes = f.size
	return f, nil
}

func (j *Journal) create(t *env.Task, f *file) (err error) {
	if f.handle, err = t.Open(j.env.Disk, f.name, env.OpenNew); err != nil {
		return fmt.Errorf("journal: create %s: %w", f.name, err)
	}
	if err := j.fillWithZeros(t, f); err != nil {
		f.handle.Close()
		if errors.Is(err, env.ErrNoSpace) { // any other error stops the journal, which must not wait for the disk first
			_ = t.Remove(j.env.Disk, f.name) // if this fails, the next Open removes the file
		}
		return fmt.Errorf("journal: fill %s: %w", f.name, err)
	}
	if err := t.SyncDir(j.env.Disk, j.cfg.Dir); err != nil {
		f.handle.Close()
		return fmt.Errorf("journal: sync directory %s: %w", j.cfg.Dir, err)
	}
	return nil
}

func (j *Journal) fillWithZeros(t *env.Task, f *file) error {
	for off := int64(0); off < f.size; {
		n := min(zeroChunkBytes, f.size-off)
		if len(j.spares.ready) == 0 {
			n = min(hurriedChunkBytes, f.size-off)
		}
		if err := t.WriteAt(f.handle, zeros[:n], off); err != nil {
			return err
		}
		if err := t.Sync(f.handle); err != nil {
			return err
		}
		off += n
	}
	return nil
}

// takeRetired returns a retired file that no task reads, or nil.
func (j *Journal) takeRetired() *file {
	s := &j.spares
	for i, f := range s.retired {
		if f.readers == 0 {
			s.retired = append(s.retired[:i], s.retired[i+1:]...)
			return f
		}
	}
	return nil
}

// sparesToKeep returns how many spares the journal keeps at most. The checkpoints that Laggards asks for release
// several files at once, and the journal needs as many again before the next checkpoints. Keeping them does not
// raise the journal's largest size, because no spare is created while Config.Spares are ready.
func (j *Journal) sparesToKeep() int {
	if j.spares.saveSpace {
		return j.cfg.Spares
	}
	return j.cfg.Spares + j.space.laggardFiles
}

// SaveSpace tells the journal whether other files lack room on its disk. While they do, it removes the spares
// beyond Config.Spares. It cannot notice this by itself, because it creates no file while it has such spares.
func (j *Journal) SaveSpace(save bool) {
	s := &j.spares
	if s.saveSpace = save; save && len(s.ready) > j.cfg.Spares {
		j.prepareSpares()
	}
}

// HasAdditionalSpares reports whether SaveSpace can make room on the disk, or is making some.
func (j *Journal) HasAdditionalSpares() bool {
	return !j.stopped() && (len(j.spares.ready) > j.cfg.Spares || j.spares.yielding)
}

// remove deletes a spare or a retired file.
func (j *Journal) remove(t *env.Task, f *file) error {
	j.spares.inHand = append(j.spares.inHand, f)
	defer j.spares.letGo(f)
	f.handle.Close()
	if err := t.Remove(j.env.Disk, f.name); err != nil {
		return fmt.Errorf("journal: remove %s: %w", f.name, err)
	}
	j.account.resize(f, 0)
	return nil
}

// recycle turns a retired file into a spare. If there are enough spares, or if the file's length is
// not FileBytes, it removes the file instead. It also removes a damaged file, because the file may
// have an unreadable sector. That sector stays unreadable until the journal writes to it. If the
// node crashed before that, recovery might have to assume that the sector held an acknowledged
// batch.
//
// The new name is durable before anything is written to the file. Otherwise a power loss could
// leave a file with the old name and new content.
func (j *Journal) recycle(t *env.Task, f *file) error {
	s := &j.spares
	old := f.name
	j.stats.Recycled++
	j.env.Tracer.Trace(env.Event{Kind: env.EventRecycled, File: old})
	if len(s.ready) >= j.sparesToKeep() || f.size != j.cfg.FileBytes || f.damaged {
		return j.remove(t, f)
	}
	s.inHand = append(s.inHand, f) // until addSpare
	f.name, f.seq = spareName(j.cfg.Dir, s.next), 0
	s.next++
	if err := t.Rename(j.env.Disk, old, f.name); err != nil {
		return fmt.Errorf("journal: rename %s: %w", old, err)
	}
	if err := t.SyncDir(j.env.Disk, j.cfg.Dir); err != nil {
		return fmt.Errorf("journal: sync directory %s: %w", j.cfg.Dir, err)
	}
	j.addSpare(f)
	return nil
}
