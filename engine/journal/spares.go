package journal

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Writing into a file that grows takes twice as long as writing into a file that has its full
// length, because the file system updates its own journal too. So files are filled with zeros in
// the background before they are used. Files that are no longer needed are recycled. The journal
// does not rely on the zeros: checksums reveal bytes of an earlier use of the file.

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

// LowOnSpace reports whether the disk is full and at most one prepared file (a spare) is left. The
// caller should not call Regroup then, because Regroup would use up this file.
func (j *Journal) LowOnSpace() bool { return j.spares.noSpace && len(j.spares.ready) <= 1 }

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
