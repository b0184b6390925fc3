package journal

import (
	"errors"
	"fmt"
	"math"

	"github.com/lockstep-log/lockstep/engine/env"
)

// carryOn chooses the file in which the journal continues. It prefers a new one, which can release old ones. The
// parameter `prev` is the position up to which the old files stay valid in that case.
func (r *recovery) carryOn(prev position) error {
	j := r.journal
	r.protectOlderSlot()
	if err := r.freeReleased(prev); err != nil {
		return err
	}
	if !r.canResume() {
		return r.continueInNewFile(prev)
	}
	j.spares.optional = true
	err := j.awaitSpare(r.t)
	j.spares.optional = false
	if err == nil && r.costsLastSpare(prev) && r.sealFits() {
		return r.resume(j.startBytes())
	}
	if err == nil {
		err = j.renameSpare(r.t)
	}
	switch {
	case errors.Is(err, env.ErrNoSpace):
		return r.resume(0)
	case err != nil:
		return fmt.Errorf("journal: no file to continue in: %w", err)
	}
	return r.continueInNewFile(prev)
}

// lastNumber returns the highest number that a file or a process has had (see file.number).
func (r *recovery) lastNumber() uint64 { return max(r.journal.witness.slot.number(), r.ending.seq) }

// continueInNewFile creates the file in which the journal continues, and copies into it all records
// that may exist only in the page cache. The head of the new file contains `prev`. Once the new file
// exists under its final name, everything after `prev` in the old files is void.
func (r *recovery) continueInNewFile(prev position) error {
	j := r.journal
	j.incarnation = r.lastNumber() + 1
	r.endLastRun()
	for _, f := range r.files {
		if f.file.seq <= prev.seq {
			j.files = append(j.files, f.file)
		} else if f == r.newest() {
			r.retired = append(r.retired, f.file)
		}
	}
	f, places, err := j.startFile(r.t, j.incarnation, prev, func(*file) []copiedRecord { return r.copied })
	if err != nil {
		return err
	}
	f.resumes = len(r.copied) > 0
	r.opened = append(r.opened, f)
	for i := range r.copied {
		c := &r.copied[i]
		r.apply(&c.rec, extent{file: f, offset: places[i].offset, length: int(places[i].length)})
	}
	r.finish(f, f.headEnd)
	return nil
}

// finish makes f the current file. The tail is durable there, from the given offset on.
func (r *recovery) finish(f *file, tailOffset int64) {
	j := r.journal
	// A file that was copied must not be recycled earlier, because it may hold the only durable copy of the records.
	for _, f := range r.retired {
		j.traceRepaired(f)
	}
	j.spares.retired = append(j.spares.retired, r.retired...)
	if r.resyncedBytes > 0 {
		j.env.Tracer.Trace(env.Event{
			Kind: env.EventResynced, File: f.name, Offset: tailOffset, Length: r.resyncedBytes,
		})
	}
	for _, g := range j.groups.ordered {
		g.trim()
		g.commit = g.hs.Commit
		g.view.begin(j, g)
	}
	j.appendTo(f)
}

// freeReleased lets the files that the newest one has released become spares, if there is no other spare. They are only free
// once the name of the newest file is durable. It makes the name durable if the journal has no slot without these files, or
// if it continues after the newest file, at the position `prev`, instead of copying it.
func (r *recovery) freeReleased(prev position) error {
	j := r.journal
	if len(r.files) == 0 {
		return nil
	}
	newest := r.files[len(r.files)-1].file
	lacksSpare := len(j.spares.ready) == 0
	named := newest.seq == j.witness.slot.seq || (newest.seq > j.witness.slot.seq && r.ending.offset != math.MaxInt64 && r.ending.appended)
	if !named && !r.ending.appended && (newest.seq == prev.seq || (lacksSpare && !j.account.fits(j.cfg.FileBytes))) {
		// Only a whole witness proves that the newest file has released nothing yet. Otherwise it may be the only copy of its
		// records, and must keep its name. That is durable if a power loss has torn the witness.
		if r.witnessWhole {
			if err := r.nameAgain(newest); err != nil {
				return err
			}
		}
		named = true
	}
	if named && lacksSpare {
		j.spares.retired = append(j.spares.retired, r.retired...)
		r.retired = nil
	}
	return nil
}

// nameAgain makes the name of a file durable, to which nothing was appended. If the sync of the directory has failed after
// the file got its name, no later sync would do that. A crash leaves the file as a spare, as if it had never been begun.
func (r *recovery) nameAgain(f *file) error {
	j := r.journal
	spare := spareName(j.cfg.Dir, j.spares.next)
	j.spares.next++
	for _, names := range [][2]string{{f.name, spare}, {spare, f.name}} {
		if err := j.rename(r.t, names[0], names[1]); err != nil {
			return fmt.Errorf("journal: rename %s to %s: %w", names[0], names[1], err)
		}
	}
	if err := r.t.SyncDir(j.env.Disk, j.cfg.Dir); err != nil {
		return fmt.Errorf("journal: sync directory %s: %w", j.cfg.Dir, err)
	}
	return j.updateWitness(r.t, f.seq)
}
