package journal

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A purge begins files that the journal would not need otherwise. Each takes a spare, and if no new spare
// fits on the disk, the node refuses records (see NoSpace). So a purge begins a file only if that releases
// another one, or if there is an additional spare. It tries to create that spare first.
//
// If the spare does not fit, or other files lack room, the purge is low on space. The journal then keeps no files
// for followers, and moves all entries that follow the checkpoints. So the new file releases the old ones even
// while the groups go on writing.

// purgeGetsAFile reports whether the disk has room for the file that a purge has asked for. The writer asks between
// two batches, because each batch can make a group need the current file.
func (j *Journal) purgeGetsAFile() bool {
	p := &j.purge
	if len(j.spares.ready) > j.cfg.Spares || (j.mayRollToPurge() && j.keptAfter(j.movable(), j.nextFileBytes()) <= j.bytesFrom(0)) {
		return true
	}
	// An attempt that fails fills the disk for a moment, so attempts are rare.
	if now := j.env.Clock.Monotonic(); now >= p.spareAt {
		p.spareWanted, p.spareAt = true, now+purgeEvery*j.purgeAfter()
		j.prepareSpares()
	}
	return false
}

// makeSpareForPurge creates an additional spare. A lack of room is no error, because the usual spares are ready.
func (j *Journal) makeSpareForPurge(t *env.Task) error {
	j.purge.spareWanted = false
	if j.spares.saveSpace || !j.account.fits(j.cfg.FileBytes) {
		j.purgeWithoutSpace()
		return nil
	}
	f, err := j.makeSpare(t, j.cfg.FileBytes)
	switch {
	case errors.Is(err, env.ErrNoSpace):
		j.purgeWithoutSpace()
	case err != nil:
		return err
	default:
		j.purge.spareAt = 0
		j.addSpare(f)
	}
	return nil
}

// purgeWithoutSpace makes the running purge do without further room. New checkpoints leave few entries to move.
func (j *Journal) purgeWithoutSpace() {
	j.purge.lowOnSpace = true
	j.askForCheckpoints()
}

// purgesInPlace reports whether the next file should release all older ones, because the purge is low on space.
func (j *Journal) purgesInPlace() bool { return j.purge.lowOnSpace && j.newestStale() > 0 }
