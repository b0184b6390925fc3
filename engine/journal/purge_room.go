package journal

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A purge begins files that the journal would not need otherwise. Each takes a spare, and if no new spare
// fits on the disk, the node refuses records (see NoSpace). So a purge begins a file only if that releases
// another one, or if there is an additional spare. It tries to create that spare first.
//
// If the spare does not fit, or other files lack room, the purge is cramped. The journal then keeps no files
// for followers, and moves all entries that follow the checkpoints. So the new file releases the old ones even
// while the groups go on writing.

// rollsToPurge reports whether the writer should begin a file for the purge now. The writer asks between
// two batches, because each batch can make a group need the current file.
func (j *Journal) rollsToPurge() bool {
	p := &j.purge
	if !p.rollWanted {
		return false
	}
	p.rollWanted = false
	if len(j.spares.ready) > j.cfg.Spares || j.mayRollToPurge() && j.rollReleasesAFile() {
		return true
	}
	// An attempt that fails fills the disk for a moment, so attempts are rare.
	if now := j.env.Clock.Monotonic(); now >= p.spareAt {
		p.spareWanted, p.spareAt = true, now+purgeEvery*j.purgeAfter()
		j.prepareSpares()
	}
	return false
}

// rollReleasesAFile reports whether a file that is begun now would release one that leaves room for a spare.
func (j *Journal) rollReleasesAFile() bool {
	moved := j.movable()
	for _, b := range moved {
		b.group.moving = true
	}
	oldest := j.oldestKept(&file{seq: j.current().seq + 1, size: j.cfg.FileBytes})
	for _, b := range moved {
		b.group.moving = false
	}
	bytes := int64(0)
	for n, f := range j.files {
		if f.seq >= oldest {
			break
		}
		bytes += f.size
		if bytes >= j.cfg.FileBytes && (f == j.current() || j.headSuffices(j.files[n+1])) {
			return true
		}
	}
	return false
}

// makeSpareForPurge creates an additional spare. A lack of room is no error, because the usual spares are ready.
func (j *Journal) makeSpareForPurge(t *env.Task) error {
	j.purge.spareWanted = false
	if j.spares.saveSpace {
		j.crampPurge()
		return nil
	}
	f, err := j.makeSpare(t)
	switch {
	case errors.Is(err, env.ErrNoSpace):
		j.crampPurge()
	case err != nil:
		return err
	default:
		j.purge.spareAt = 0
		j.addSpare(f)
	}
	return nil
}

// crampPurge makes the running purge do without further room. New checkpoints leave few entries to move.
func (j *Journal) crampPurge() {
	j.purge.cramped = true
	j.askForCheckpoints()
}

// purgesInPlace reports whether the next file should release all older ones, because the purge is cramped.
func (j *Journal) purgesInPlace() bool { return j.purge.cramped && j.newestStale() > 0 }
