package journal

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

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
		j.requestRoll(forRoom)
	}
	return nil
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
