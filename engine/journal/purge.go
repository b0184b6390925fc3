package journal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The entries of all groups share the journal's files, and a recycled file keeps its old bytes until
// they are overwritten. So the data of a deleted group could stay on the disk for ever. A purge gets
// rid of everything that was written before it began. A file that may hold such bytes is stale.
//
//  1. The groups make checkpoints, and the stale spares are overwritten with zeros.
//  2. The journal continues in a spare that is not stale, and moves the entries that are not applied there.
//  3. The stale files are released as usual, and overwritten when they have become spares. Slow
//     followers can delay this only for a while. After that, they get snapshots.
//
// A purge never releases a file that a group needs. Nothing about it is stored on the disk, so every
// Open plans one. purge_room.go keeps it from filling the disk.

const defaultPurgeAfter = 5 * time.Minute

// These times are multiples of Config.PurgeAfter.
const (
	purgeKeepsForFollowers = 3 // how long slow followers can keep a stale file after the last write to it
	purgeEvery             = 4 // least time from the beginning of one purge to that of the next
)

// purgeSteps is how often a purge looks for work in the time Config.PurgeAfter.
const purgeSteps = 30

// purge is the state of the purge that runs, and of the next one. Times are on the monotonic clock.
type purge struct {
	planned  bool
	beginAt  time.Duration // when the planned purge begins
	earliest time.Duration // no further purge begins before this time

	before    uint64        // sequence number of the first file begun during the purge; 0 if none runs
	behind    []*group      // groups that have not made the checkpoint of step 1 yet
	rollAt    time.Duration // when step 2 begins even if some groups are behind
	releaseAt time.Duration // when the stale files are no longer kept for followers
	overdue   bool          // releaseAt has passed
	stepAt    time.Duration // when ContinuePurge next looks for work

	spareWanted bool          // fillSpares should create one spare more than Config.Spares
	spareAt     time.Duration // no such spare is asked for before this time
	lowOnSpace  bool          // the disk has lacked room during this purge
}

func (j *Journal) purgeAfter() time.Duration { return cmp.Or(j.cfg.PurgeAfter, defaultPurgeAfter) }

// PlanPurge reports that a state machine has deleted data that came to it through the journal. The
// journal then erases its own copies (see Config.PurgeAfter). It does so by itself if a group ends,
// loses its log or is fenced.
func (j *Journal) PlanPurge() {
	if p := &j.purge; !p.planned {
		p.planned, p.beginAt = true, max(j.env.Clock.Monotonic()+j.purgeAfter(), p.earliest)
	}
}

// ContinuePurge does the next step of a purge, if one is due. The caller must call it regularly, and
// make the checkpoints that Laggards asks for.
func (j *Journal) ContinuePurge() {
	p, now := &j.purge, j.env.Clock.Monotonic()
	// While a file is being begun, it is neither a spare nor in j.files, and the purge would miss it.
	if now < p.stepAt || j.stopped() || j.phase.activity == rolling {
		return
	}
	p.stepAt = now + j.purgeAfter()/purgeSteps
	if p.planned && now >= p.beginAt && p.before == 0 {
		j.beginPurge(now)
	}
	if p.before == 0 {
		return
	}
	inUse := j.stale(j.current())
	if inUse {
		p.releaseAt = now + purgeKeepsForFollowers*j.purgeAfter()
	}
	if j.spares.saveSpace && !p.lowOnSpace {
		j.purgeWithoutSpace()
	}
	p.overdue = now >= p.releaseAt || p.lowOnSpace
	if now >= p.rollAt && !p.lowOnSpace {
		p.behind = nil
	}
	switch {
	case j.spares.filling || slices.ContainsFunc(j.spares.ready, j.stale):
	case j.newestStale() == 0 && !slices.ContainsFunc(j.spares.retired, j.stale):
		*p = purge{planned: p.planned, beginAt: p.beginAt, earliest: p.earliest, stepAt: p.stepAt}
		j.stats.Purges++
	case !j.mayRollToPurge():
	case inUse && len(j.behindPurge()) == 0 && j.roomForAFile(), p.overdue && j.rollFreesStale():
		j.requestRoll(forPurge)
	}
}

// beginPurge makes all files stale that have been in use.
func (j *Journal) beginPurge(now time.Duration) {
	j.purge = purge{
		earliest: now + purgeEvery*j.purgeAfter(), before: j.current().seq + 1,
		rollAt: now + j.purgeAfter(), stepAt: j.purge.stepAt,
	}
	j.askForCheckpoints()
	j.prepareSpares()
}

// askForCheckpoints makes Laggards return each group until a checkpoint covers what it has applied by now.
func (j *Journal) askForCheckpoints() {
	j.purge.behind = nil
	for _, g := range j.groups.ordered {
		if !g.nothingToCheckpoint() {
			g.purgeThrough = g.view.applied
			j.purge.behind = append(j.purge.behind, g)
		}
	}
}

// stale reports whether f may hold bytes that were written before the running purge began.
func (j *Journal) stale(f *file) bool { return !f.zeroed() && f.firstUse < j.purge.before }

// newestStale returns the sequence number of the newest stale file in use, or 0 if there is none.
func (j *Journal) newestStale() uint64 {
	for _, f := range slices.Backward(j.files) {
		if j.stale(f) {
			return f.seq
		}
	}
	return 0
}

// newestOverdue is like newestStale, but returns 0 while slow followers may keep stale files.
func (j *Journal) newestOverdue() uint64 {
	// The journal may have continued in a stale spare since ContinuePurge has set `overdue`.
	if !j.purge.overdue || j.stale(j.current()) {
		return 0
	}
	return j.newestStale()
}

// behindPurge returns the groups whose checkpoints the purge waits for before it begins a file. With these
// checkpoints, that file usually releases the older ones, so that the purge needs no room on the disk.
func (j *Journal) behindPurge() []*group {
	j.purge.behind = slices.DeleteFunc(j.purge.behind, func(g *group) bool {
		return g.view.fenced || g.coversPurge(g.view.checkpoint)
	})
	return j.purge.behind
}

// coversPurge reports whether c covers all entries of the group that the running purge has to erase.
func (g *group) coversPurge(c checkpoint) bool { return c.index >= min(g.purgeThrough, g.view.applied) }

// mayRollToPurge reports whether a purge may begin a file. It leaves the last spare for entries that free space. It
// also waits while a group has unreadable bytes: all files are kept then, and each new one brings the
// group closer to a permanent fence (see keepUnread).
func (j *Journal) mayRollToPurge() bool {
	return len(j.spares.ready) >= min(j.cfg.Spares, 2) && !j.hasUnread()
}

// hasUnread reports whether the journal keeps all its files because a group has unreadable bytes.
func (j *Journal) hasUnread() bool {
	return slices.ContainsFunc(j.groups.ordered, func(g *group) bool { return g.unread })
}

// roomForAFile reports whether the journal can do without the rest of its current file, and not be full.
func (j *Journal) roomForAFile() bool {
	j.measure()
	return j.Room() > j.cfg.FileBytes
}

// rollFreesStale reports whether a new file would release a stale file, or move entries out of one.
func (j *Journal) rollFreesStale() bool {
	last := j.newestOverdue()
	for n := 0; j.files[n].seq <= last && !j.needsFile(j.files[n].seq); n++ {
		if j.headSuffices(j.files[n+1]) {
			return true
		}
	}
	return j.roomForAFile() && slices.ContainsFunc(j.movable(), func(b blocker) bool { return b.oldest <= last })
}

// erasePiece overwrites the next piece of a stale spare with zeros. It neither removes the spare nor takes it out
// of the ready ones, because other files could take its room, and because the writer must not wait for
// it. If the writer takes the spare meanwhile, the disk still writes the zeros before the head.
func (j *Journal) erasePiece(t *env.Task, f *file) error {
	name, n := f.name, min(zeroChunkBytes, f.size-f.zeroBytes)
	err := t.WriteAt(f.handle, zeros[:n], f.zeroBytes)
	if errors.Is(err, env.ErrNoSpace) {
		return err
	}
	if err == nil {
		err = t.Sync(f.handle)
	}
	if err != nil {
		// A sync that lacks space stops the journal, too, because it may have lost the write of a head.
		err = fmt.Errorf("journal: erase %s: %w", name, err)
		j.stop(err)
		return err
	}
	if slices.Contains(j.spares.ready, f) {
		f.zeroBytes += n
	}
	return nil
}
