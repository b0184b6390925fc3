package journal

import (
	"slices"
	"time"
)

// The journal releases files only when it begins a new one, and the head of that file is the only place where groups
// begin and end. So there are several reasons for a new file. Each of them asks beginsFile, which only the writer calls.

// reason is a set of reasons to begin a file although the next batch fits into the present one.
type reason uint8

const (
	forRoom   reason = 1 << iota // see ReleaseSurplus
	forRepair                    // see repairFiles
	forPurge                     // see ContinuePurge
)

// requestRoll asks the writer for a new file. The request lapses if the journal's limit does not allow one now.
func (j *Journal) requestRoll(r reason) {
	j.writer.rollRequests |= r
	j.flushSoon()
}

// beginsFile decides whether the writer begins a file now. The parameter `full` says that the next batch does not fit into
// the present file. If the result is false all the same, the queue has to wait, and beginsFile has set writer.waits.
func (j *Journal) beginsFile(full bool) bool {
	w := &j.writer
	rollRequests := w.rollRequests
	w.rollRequests = 0
	// The appends, which may free space, must not wait behind a request for which the disk has no room.
	if (j.spares.noSpace && len(j.spares.ready) == 0) || (rollRequests == forPurge && !j.purgeGetsAFile()) {
		rollRequests = 0
	}
	needed := full || (len(j.groups.changes) > 0 && !j.closing())
	begins := (needed || (rollRequests != 0 && !j.closing())) && j.limitAllowsAFile(needed)
	if needed && !begins && !w.lacksFile {
		w.lacksSince = j.env.Clock.Monotonic()
	}
	w.lacksFile = needed && !begins
	if full && !begins && !w.waits {
		w.began = j.env.Clock.Monotonic()
	}
	w.waits = full && !begins
	if w.waits {
		j.endGroupDrains()
	}
	return begins
}

// limitAllowsAFile reports whether the account allows a file to begin now. If it is needed, it may take a slot that is held back.
func (j *Journal) limitAllowsAFile(needed bool) bool {
	inUse := j.bytesFrom(0)
	size := j.nextFileBytes()
	most := j.account.mostInUse(j.unappliedBytes())
	if inUse+size <= most {
		return true
	}
	if len(j.spares.ready) == 0 && !j.closing() {
		// The file must begin at the moment of the decision. Otherwise it might release less than was reckoned with.
		j.spares.urgent = true
		j.prepareSpares()
		return false
	}
	kept := j.keptAfter(j.movable(), size)
	return kept <= max(most, inUse) || (needed && !j.roomComes(kept))
}

// checkpointPatience is how long the writer waits for checkpoints before it takes a slot that is held back. A replica may
// wait for the journal before it can make its checkpoint, for example while it is opened again.
const checkpointPatience = 5 * time.Second

// lastSlotPatience is that time for the last slot. The journal may then have to exceed its limit by a file. But a replica
// that waits for a repair or an operator makes no checkpoint, and the node may need the journal to end that wait.
const lastSlotPatience = 10 * time.Second

// roomComes reports whether the journal gets room without writing anything. If not, only the requests in the queue can release
// files, such as a Restart or entries that replace others. With a further file, the files in use would take `kept` bytes.
func (j *Journal) roomComes(kept int64) bool {
	if j.closing() {
		return false
	}
	w := &j.writer
	patience := lastSlotPatience
	if j.account.leavesASlot(kept) {
		patience = checkpointPatience
	}
	waited := w.lacksFile && j.env.Clock.Monotonic()-w.lacksSince >= patience
	// A caller that has not asked for Laggards yet is still recovering its replicas, and makes no checkpoint.
	starting := j.space.laggardFiles == 0 && (len(j.groups.changes) > 0 || slices.ContainsFunc(j.groups.ordered, (*group).resets))
	if starting || waited {
		return false
	}
	for _, g := range j.groupsNeeding(j.current().seq - 1) {
		if !g.nothingToCheckpoint() && !g.resets() {
			return true
		}
	}
	return j.prepareLongMove(true)
}

func (g *group) resets() bool { return g.pendingResets > 0 }

// keptAfter returns how many bytes the files in use would take if a file of this size began now, with the given entries
// moved into it.
func (j *Journal) keptAfter(moved []blocker, size int64) int64 {
	for _, b := range moved {
		b.group.moving = true
	}
	oldest := j.withWholeHead(j.oldestKept(&file{seq: j.current().seq + 1, size: size}))
	for _, b := range moved {
		b.group.moving = false
	}
	return j.bytesFrom(oldest) + size
}

// ReleaseSurplus begins a new file if that makes room. Call it regularly. After a burst, the checkpoints may come when
// nothing more is appended, and the files would then stay until the next burst. And entries that no checkpoint can cover
// may have to be moved, so that the journal admits records again.
func (j *Journal) ReleaseSurplus() {
	switch {
	case j.stopped() || j.phase.activity == rolling:
	case j.writer.waits || len(j.groups.changes) > 0:
		j.flushSoon()
	case j.overLimit() || j.moveMakesRoom() || j.longFileBlocks() || j.hasSurplus() || j.rollGainsSpares():
		j.requestRoll(forRoom)
	}
}

// rollGainsSpares reports whether the journal lacks spares, and a new file would release more than it takes.
func (j *Journal) rollGainsSpares() bool {
	return j.lacksOnlySpares() && len(j.spares.ready) > 0 && !j.hasUnread() &&
		j.keptAfter(j.movable(), j.nextFileBytes()) < j.bytesFrom(0)
}

// overLimit reports whether the files in use have taken a slot that is held back, and the oldest of them can be released.
func (j *Journal) overLimit() bool {
	inUse := j.bytesFrom(0)
	return inUse > j.account.mostInUse(0) && j.keptAfter(j.movable(), j.nextFileBytes()) < inUse
}

// longFileBlocks reports whether an append was refused only because the current file has several slots, although the
// entries that were moved into it are applied by now. No append would fill that file, so it has to end early.
func (j *Journal) longFileBlocks() bool {
	f := j.current()
	return j.space.refused > 0 && f.prepared > j.cfg.FileBytes && j.space.needed <= f.size &&
		j.account.sizeFor(j.unappliedBytes()) == j.cfg.FileBytes
}

// hasSurplus reports whether a new file would release many old ones.
func (j *Journal) hasSurplus() bool {
	margin := 2 * int64(max(j.space.laggardFiles, 1)) * j.cfg.FileBytes
	most := j.bytesFrom(0) - margin
	// Files are also kept because of unreadable bytes (keepUnread), so an attempt may release nothing. Without a spare, a
	// full disk would hold up the appends.
	oldest := j.files[0].seq
	if most <= j.cfg.RetainBytes || len(j.spares.ready) == 0 || len(j.current().unreadGroups) > 0 || oldest == j.space.surplusFrom {
		return false
	}
	if j.measure(); most <= j.space.needed {
		return false
	}
	j.space.surplusFrom = oldest
	return true
}
