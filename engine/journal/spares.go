package journal

import (
	"cmp"
	"errors"
	"fmt"
	"math"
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
	next    uint64  // number in the name of the next spare
	filling bool
	urgent  bool   // the next file has to wait because no spare is ready
	err     error  // why the last attempt to prepare spares failed
	noSpace bool   // the last attempt failed because the disk was full
	regains bool   // a spare has been created since then, but another one does not fit; see Journal.lacksOnlySpares
	wanted  func() // wakes the task that waits for a spare
	retry   env.Timer

	longBytes int64         // size of the spare that prepareLongMove has asked for; 0 if there is none
	longAt    time.Duration // no such spare is asked for before this time

	optional  bool // Open can do without a new file, so it waits for no room
	saveSpace bool // see Journal.SaveSpace
	yielding  bool // an additional spare is being removed
	refusals  refusals
}

// spaceRetry is the time between two attempts to create a spare file while the disk is full.
const spaceRetry = 250 * time.Millisecond

// NoSpace reports whether the disk is full and fewer than Config.ReserveSpares prepared files
// (spares) are left, or whether it refuses even renames or overwrites. The caller must then refuse new
// records, but may still append small entries, such as those that free space. Once the last file is full,
// the journal acknowledges nothing until there is room again.
func (j *Journal) NoSpace() bool {
	return j.starves() || (j.spares.noSpace && len(j.spares.ready) < min(j.cfg.ReserveSpares, j.cfg.Spares))
}

// lacksOnlySpares reports whether a full disk has got room again, but too little for the spares that NoSpace demands.
// The journal's old files then have to become these spares, although no append asks for a new file.
func (j *Journal) lacksOnlySpares() bool {
	return j.spares.regains && len(j.files) > 1 && j.NoSpace()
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
		s.regains = s.regains && s.noSpace
		if s.noSpace {
			j.retrySpares()
		}
		// Without an error, the writer waits for a retired file that is still being read.
		if wanted := s.wanted; wanted != nil && err != nil && (!s.noSpace || j.closing() || s.optional) {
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
		if j.owesSpare() {
			if err := j.yieldSpare(t); err != nil {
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
		var err error
		switch {
		case s.longBytes > 0:
			err = j.makeLongSpare(t)
		case len(s.ready) >= j.cfg.Spares && j.purge.spareWanted:
			err = j.makeSpareForPurge(t)
		case len(s.ready) >= j.cfg.Spares, !j.hasSlotForSpare():
			return nil // the release of a file calls prepareSpares again
		default:
			var f *file
			if f, err = j.makeSpare(t, j.cfg.FileBytes); err == nil {
				s.regains = s.noSpace
				j.addSpare(f)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hasSlotForSpare reports whether the account allows a further spare. A journal that has used up its slots, because its
// limit was lowered, still gets the one file that it needs to release the others.
func (j *Journal) hasSlotForSpare() bool {
	s := &j.spares
	return j.account.fits(j.cfg.FileBytes) || (s.urgent && len(s.ready)+len(s.retired) == 0)
}

// longSpareEvery is the time between two attempts to create a long spare, because one that fails fills the disk for a moment.
const longSpareEvery = 5 * time.Second

// wantLongSpare asks for a spare of several slots.
func (j *Journal) wantLongSpare(size int64) {
	if s := &j.spares; s.longBytes == 0 && j.env.Clock.Monotonic() >= s.longAt {
		s.longBytes = size
		j.prepareSpares()
	}
}

// makeLongSpare creates the spare that wantLongSpare has asked for. If the account lacks the slots, it removes an ordinary
// spare instead, and has to be called again. If that is not enough and somebody cannot wait, it exceeds the limit,
// because the journal might otherwise wait for ever. A lack of room on the disk is no error.
func (j *Journal) makeLongSpare(t *env.Task) error {
	s := &j.spares
	if !j.account.fits(s.longBytes) {
		// Entries may have been committed or applied since the request, so that a checkpoint can cover them.
		// Only the writer cannot wait for that checkpoint.
		s.longBytes = j.longMoveBytes(true)
		if s.longBytes == 0 || (!j.writer.lacksFile && j.awaitsCheckpoint()) {
			s.longBytes = 0
			return nil
		}
	}
	makesRoom := j.cannotWait() || j.bytesFrom(0)+s.longBytes <= j.account.limitBytes
	if last := len(s.ready) - 1; last >= 0 && !j.account.fits(s.longBytes) && makesRoom {
		f := s.ready[last]
		s.ready = s.ready[:last]
		return j.remove(t, f)
	}
	defer func() { s.longBytes = 0 }()
	if !j.account.fits(s.longBytes) && (len(s.retired)+len(s.inHand) > 0 || !j.cannotWait()) {
		return nil
	}
	f, err := j.makeSpare(t, s.longBytes)
	switch {
	case errors.Is(err, env.ErrNoSpace):
		s.longAt = j.env.Clock.Monotonic() + longSpareEvery
	case err != nil:
		return err
	default:
		j.addSpare(f)
		j.wish(forRoom)
	}
	return nil
}

// nextSpare returns the position in spares.ready of the spare that becomes the next file, or -1 if none is ready.
//
// A long spare was made for that file. A stale spare would delay the running purge, so it is the last choice. The first
// one is being erased: a writer that is faster than that would take each spare before it is clean, and the purge would never end.
func (j *Journal) nextSpare() int {
	ready := j.spares.ready
	if n := slices.IndexFunc(ready, func(f *file) bool { return f.size > j.cfg.FileBytes }); n >= 0 {
		return n
	}
	if n := slices.IndexFunc(ready, func(f *file) bool { return !j.stale(f) }); n >= 0 {
		return n
	}
	return len(ready) - 1
}

// nextFileBytes returns the size that a file would have if it began now.
func (j *Journal) nextFileBytes() int64 {
	if n := j.nextSpare(); n >= 0 {
		return j.spares.ready[n].size
	}
	return j.cfg.FileBytes
}

func (j *Journal) addSpare(f *file) {
	s := &j.spares
	if j.closed() || j.failed != nil {
		f.handle.Close()
		return
	}
	s.letGo(f)
	s.ready = append(s.ready, f)
	s.urgent = false
	if j.writer.lacksFile {
		j.flushSoon()
	}
	if wanted := s.wanted; wanted != nil {
		s.wanted = nil
		wanted()
	}
}

// takeSpare returns the spare that becomes the next file, after awaitSpare.
func (j *Journal) takeSpare(t *env.Task) (*file, error) {
	if err := j.awaitSpare(t); err != nil {
		return nil, err
	}
	s := &j.spares
	n := j.nextSpare()
	f := s.ready[n]
	s.ready = slices.Delete(s.ready, n, n+1)
	s.inHand = append(s.inHand, f)
	return f, nil
}

// awaitSpare waits until a spare is ready, even while the disk is full. If the journal is being closed, or Open
// can do without, it returns an error instead of waiting for room.
func (j *Journal) awaitSpare(t *env.Task) error {
	s := &j.spares
	for j.dropVainSpare(); len(s.ready) == 0 && j.failed == nil; j.dropVainSpare() {
		j.stats.RollsWaiting = 1
		s.err = nil
		s.urgent = true
		t.Await(func(done func()) {
			s.wanted = done
			j.prepareSpares()
		})
		j.stats.RollsWaiting = 0
		if len(s.ready) == 0 && s.err != nil {
			return s.err
		}
	}
	return j.failed
}

// renameSpare finds out whether the disk has room for a rename, by giving the next spare another name. The old one
// leaves room in the directory for the name of a journal file.
func (j *Journal) renameSpare(t *env.Task) error {
	f, err := j.takeSpare(t)
	if err != nil {
		return err
	}
	defer j.addSpare(f)
	name := spareName(j.cfg.Dir, j.spares.next)
	j.spares.next++
	if err := t.Rename(j.env.Disk, f.name, name); err != nil {
		return fmt.Errorf("journal: rename %s: %w", f.name, err)
	}
	f.name = name
	return j.syncSpares(t)
}

// dropVainSpare gives up a long spare that would take the journal's last slots, although an ordinary file would release
// as much. The entries for which it was made may have been applied meanwhile.
func (j *Journal) dropVainSpare() {
	s := &j.spares
	n := j.nextSpare()
	if n < 0 || s.ready[n].size <= j.cfg.FileBytes || j.closing() {
		return
	}
	keptWith := func(size int64) int64 { return j.keptAfter(j.movableInto(size), size) }
	if kept := keptWith(s.ready[n].size); j.account.leavesASlot(kept) || kept < keptWith(j.cfg.FileBytes) {
		return
	}
	s.retired = append(s.retired, s.ready[n])
	s.ready = slices.Delete(s.ready, n, n+1)
	s.longAt = j.env.Clock.Monotonic() + longSpareEvery
	j.prepareSpares()
}

// makeSpare creates a file full of zeros.
func (j *Journal) makeSpare(t *env.Task, size int64) (*file, error) {
	if j.starves() {
		return nil, env.ErrNoSpace
	}
	s := &j.spares
	name := spareName(j.cfg.Dir, s.next)
	s.next++
	f := &file{name: name}
	j.account.resize(f, size)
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
		if errors.Is(err, env.ErrNoSpace) {
			err = cmp.Or(j.remove(t, f), err)
		} else { // it stops the journal, which must not wait for the disk first
			f.handle.Close()
		}
		return fmt.Errorf("journal: fill %s: %w", f.name, err)
	}
	if err := j.syncSpares(t); err != nil {
		f.handle.Close()
		return err
	}
	return nil
}

// syncSpares syncs the journal's directory. Its error never matches env.ErrNoSpace, because a failed sync must not be repeated.
func (j *Journal) syncSpares(t *env.Task) error {
	err := t.SyncDir(j.env.Disk, j.cfg.Dir)
	if errors.Is(err, env.ErrNoSpace) {
		err = fmt.Errorf("%w: the disk is full", env.ErrIO)
	}
	if err != nil {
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
// several files at once, and the journal needs as many again before the next checkpoints. They keep their slots.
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

// remove deletes a spare or a retired file. It empties the file first, because a power loss may bring its name back after
// the slot was taken again. A sync of the directory would not rule that out, since it may fail.
func (j *Journal) remove(t *env.Task, f *file) error {
	if !slices.Contains(j.spares.inHand, f) {
		j.spares.inHand = append(j.spares.inHand, f)
	}
	defer j.spares.letGo(f)
	err := t.Truncate(f.handle, 0)
	if err == nil {
		err = t.Sync(f.handle)
	}
	f.handle.Close()
	if err == nil || errors.Is(err, env.ErrNoSpace) { // some file systems need room to shorten a file
		// No other spare can go meanwhile: this is the task that removes them, or Open has not found them all yet.
		err = j.retry(t, math.MaxInt, func() error { return t.Remove(j.env.Disk, f.name) })
	}
	if err != nil {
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
	surplus := len(s.ready) >= j.sparesToKeep()
	if (surplus && !j.mayShrink(f.size)) || f.size != j.cfg.FileBytes || f.damaged {
		return j.remove(t, f)
	}
	s.inHand = append(s.inHand, f) // until addSpare
	name := spareName(j.cfg.Dir, s.next)
	s.next++
	switch err := t.Rename(j.env.Disk, old, name); {
	case errors.Is(err, env.ErrNoSpace): // the directory cannot grow
		return j.remove(t, f)
	case err != nil:
		return fmt.Errorf("journal: rename %s: %w", old, err)
	}
	f.name = name
	f.seq = 0
	if err := j.syncSpares(t); err != nil {
		return err
	}
	if surplus {
		return j.shrinkAndRemove(t, f)
	}
	j.addSpare(f)
	return nil
}
