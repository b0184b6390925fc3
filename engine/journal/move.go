package journal

import (
	"cmp"
	"math"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// The journal moves entries that are not applied: it writes them again, into the next file,
// directly after the head. Otherwise it would have to keep the old file with these entries, and
// every later file, because a checkpoint cannot cover an entry that is not applied. A group without
// a quorum has such entries until the quorum returns. A node with a full journal also refuses
// entries from leaders on other nodes. So if the journals of several nodes were full for this
// reason, the leaders on these nodes could wait for each other forever. Moving is cheap, because
// the entries are in memory anyway.
//
// If a group has very few entries, they are moved even if a checkpoint could cover them. A
// checkpoint takes about six syncs. Without this rule, thousands of idle groups would each have to
// make a checkpoint whenever other groups have filled a few files.

// nothingToCheckpoint reports whether no entry was applied since the last checkpoint. A new
// checkpoint would then release nothing.
func (g *group) nothingToCheckpoint() bool { return g.view.applied <= g.checkpoint.index }

// appliesSoon reports whether committed entries may be waiting for nothing but the writer. Raft applies no entry of
// an append until the whole append is durable, and a long one takes many batches. If they wait for something else,
// the result is false again when the group's writes have ended.
func (g *group) appliesSoon() bool {
	return g.commit > g.view.applied && g.view.durable < g.view.log.last
}

// entriesToMove returns the entries of a group that come after its checkpoint. The result is nil if
// some of these entries are not in memory.
func (g *group) entriesToMove() []*raftpb.Entry {
	first, last := g.neededFrom(), g.log.last
	w := &g.view.window
	if g.pendingResets > 0 || first > last || w.first > first || w.first+uint64(len(w.entries)) <= last {
		return nil
	}
	entries := w.from(first, last+1)
	for i, e := range entries {
		// Only entries that are already in the files are moved. If the term in the files differs
		// from that of e, then e still waits to be written, and the files have an older entry at
		// its index. The older entry is no longer in memory, so it cannot be moved.
		if term, known := g.log.term(first + uint64(i)); !known || term != e.GetTerm() {
			return nil
		}
	}
	return entries
}

// blocker describes a group that still needs entries in old files of the journal. Once these entries
// are moved into the next file, the group does not need the old files any more.
type blocker struct {
	group   *group
	entries []*raftpb.Entry
	oldest  uint64 // sequence number of the oldest file that the group needs
	vain    bool   // a file that is as old waits for the checkpoint of another group, so a move releases nothing yet
	bytes   int64  // length of the entries in a record
}

// blocker returns the entries that must be moved so that the journal no longer needs old files for
// this group. The result `ok` is false if the group needs no file, or if the entries cannot be
// moved.
func (g *group) blocker() (b blocker, ok bool) {
	oldest, needed := g.oldestFile(g.neededFrom())
	if !needed {
		return b, false
	}
	b = blocker{group: g, entries: g.entriesToMove(), oldest: oldest.seq}
	for _, e := range b.entries {
		b.bytes += int64(entryBytes(e))
	}
	return b, len(b.entries) > 0
}

// fewFraction defines when a group has few entries: the entries take at most 1/fewFraction of a
// file. Moving these entries into each new file is cheaper than making a checkpoint.
const fewFraction = 1024

// mostFewBytes limits the entries that are moved into one file because they are few. All appends wait for the move.
const mostFewBytes = 4 << 20

// fewBytes returns the total length up to which it is cheaper to move the entries of a group than
// to make a checkpoint (see fewFraction). These entries stay in memory, so those of all groups may take only
// half a file.
func (j *Journal) fewBytes() int64 {
	return j.cfg.FileBytes / max(fewFraction, 2*int64(len(j.groups.ordered)))
}

// hasFew returns a function that reports whether a group has few entries, and would soon have to make a checkpoint.
// That function returns false for entries in stale files, because moving them could save deleted data from a purge.
func (j *Journal) hasFew() func(blocker) bool {
	late, stale := uint64(0), j.newestStale()
	if j.space.laggardFiles > 0 {
		late, _ = j.newestToFree(j.space.laggardFiles - 1)
	}
	return func(b blocker) bool { return b.oldest > stale && b.oldest <= late && b.bytes <= j.fewBytes() }
}

// worthMoving returns the groups whose entries should be moved into the next file. There are five reasons to
// move the entries of a group:
//
//  1. The group keeps old files that no checkpoint can release, and the journal needs the room. The
//     journal needs the room if these files take more than half of the allowed size
//     (account.recordsUpTo), or if somebody waits for it. But if the journal is nearly full, the entries
//     stay while a file that is as old waits for the checkpoint of another group. Moving them would
//     release nothing, and take the room of appends that were accepted already.
//  2. The group has few entries (fewBytes), and would soon have to make a checkpoint (see
//     Laggards).
//  3. The group keeps stale files that no checkpoint can release (see purge.go).
//  4. A purge has no room for a further file, and the group has made its checkpoint (see purge_room.go).
//  5. The journal is at its limit, and a Restart or Fence of the group waits (see move_reset.go).
//
// The groups that need the oldest files come first.
func (j *Journal) worthMoving() (all []blocker) {
	few, stale, inPlace := j.hasFew(), j.newestStale(), j.purgesInPlace()
	awaited := uint64(math.MaxUint64) // the oldest file that waits for a checkpoint
	fewLeft := int64(mostFewBytes)
	for _, g := range j.groups.ordered {
		b, ok := g.blocker()
		if g.resets() {
			b, ok = j.resetBlocker(g)
		}
		switch {
		case ok && g.resets():
			all = append(all, b)
		case ok && few(b) && b.bytes <= fewLeft:
			fewLeft -= b.bytes
			all = append(all, b)
		case ok && g.nothingToCheckpoint() && (j.lacksRoom() || j.bytesFrom(b.oldest) > j.account.recordsUpTo()/2):
			all = append(all, b)
		case ok && g.nothingToCheckpoint() && b.oldest <= stale, ok && inPlace && g.coversPurge(g.checkpoint):
			all = append(all, b)
		case b.group != nil && !g.nothingToCheckpoint():
			awaited = min(awaited, b.oldest)
		}
	}
	for i := range all {
		all[i].vain = all[i].oldest >= awaited
	}
	if len(all) > 0 && (inPlace || j.lacksRoom() || j.Room() < j.cfg.FileBytes/2) {
		all = slices.DeleteFunc(all, func(b blocker) bool { return b.vain && !few(b) })
	}
	slices.SortStableFunc(all, func(a, b blocker) int { return cmp.Compare(a.oldest, b.oldest) })
	return all
}

// movable returns the groups whose entries would be moved if the next file began now.
func (j *Journal) movable() []blocker { return j.movableInto(j.nextFileBytes()) }

// movableInto returns the groups of worthMoving whose entries fit into a file of this size.
func (j *Journal) movableInto(size int64) []blocker {
	all := j.worthMoving()
	bytes := int64(0)
	for i, b := range all {
		if bytes += b.bytes; j.account.sizeFor(bytes) > size {
			return all[:i]
		}
	}
	return all
}

// movedRecords returns a record for each group whose entries are moved into the new file f.
func (j *Journal) movedRecords(f *file) (out []copiedRecord) {
	for _, g := range j.groups.ordered {
		g.moving = false
	}
	for _, b := range j.movableInto(f.size) {
		g := b.group
		if g.moving = true; g.resets() {
			out = append(out, j.resetRecords(g)...)
		} else {
			out = append(out, copiedRecord{group: g, rec: appendOf(g, g.hs, b.entries)})
		}
	}
	return out
}

// appendOf returns a record with a hard state and entries of a group.
func appendOf(g *group, hs HardState, entries []*raftpb.Entry) record {
	rec := record{kind: recordAppend, group: g.id, replica: g.replica, hs: hs, count: len(entries)}
	if len(entries) > 0 {
		rec.index = entries[0].GetIndex()
	}
	for _, e := range entries {
		rec.payload = appendEntry(rec.payload, e)
	}
	return rec
}

// settleMoved is called when the moved entries are durable in the new file f. It updates
// group.extents, which says where the entries of a group are on disk.
func (j *Journal) settleMoved(f *file, moved []copiedRecord, places []writtenRecord) {
	for i := range places {
		r := &places[i]
		r.group.moving = false
		switch {
		case moved[i].rec.kind != recordAppend:
			j.settleReset(r.group, fileRange{f.name, r.offset, r.length})
		case r.first > 0:
			r.group.addExtent(extent{first: r.first, last: r.last, file: f, offset: r.offset, length: int(r.length)})
		}
	}
}

// unappliedBytes returns how much would have to be moved if all groups had made their checkpoints. It returns 0 if that
// is sure to fit into an ordinary file.
func (j *Journal) unappliedBytes() (bytes int64) {
	if j.account.sizeFor(j.memory.pinned) == j.cfg.FileBytes {
		return 0
	}
	for _, g := range j.groups.ordered {
		w := &g.view.window
		for index := max(g.view.applied+1, w.first); index <= g.log.last && index < w.first+uint64(len(w.entries)); index++ {
			bytes += int64(entryBytes(w.entries[index-w.first]))
		}
	}
	return bytes
}

// moveMakesRoom reports whether a file should be begun now, because some group keeps old files for entries that no
// checkpoint can cover. A few such entries are moved with the next file that is begun anyway, unless somebody waits for
// room. Nothing is moved while the old files also wait for the checkpoint of another group.
func (j *Journal) moveMakesRoom() bool {
	many := j.space.needed > j.account.recordsUpTo()/2 && j.account.sizeFor(j.memory.pinned) > j.cfg.FileBytes
	if (!many && !j.lacksRoom()) || j.awaitsCheckpoint() || j.prepareLongMove(j.lacksRoom()) || !j.lacksRoom() {
		return false
	}
	now := j.current().seq
	return slices.ContainsFunc(j.movable(), func(b blocker) bool { return b.group.nothingToCheckpoint() && b.oldest < now && !b.vain })
}

// prepareLongMove asks for a spare of several slots if the entries that keep the old files do not fit into an ordinary one.
// The entries of a group can only be moved all at once, because a record replaces all later entries. It reports whether the
// move has to wait for that spare.
func (j *Journal) prepareLongMove(somebodyWaits bool) bool {
	size := j.longMoveBytes(somebodyWaits)
	if size > 0 {
		j.wantLongSpare(size)
	}
	return size > 0
}

// longMoveBytes returns the size of the spare that prepareLongMove needs, or 0 if it needs none.
func (j *Journal) longMoveBytes(somebodyWaits bool) int64 {
	moved := slices.DeleteFunc(j.worthMoving(), func(b blocker) bool { return b.vain })
	bytes := int64(0)
	for _, b := range moved {
		bytes += b.bytes
	}
	size := j.account.sizeFor(bytes)
	// Unless somebody waits, the move must free as much as it writes. Otherwise it would be repeated for each file.
	least := size
	if somebodyWaits {
		least = 1
	}
	if size <= j.nextFileBytes() || size > maxFileBytes || j.bytesFrom(0)-j.keptAfter(moved, size) < least {
		return 0
	}
	return size
}

// awaitsCheckpoint reports whether the oldest needed file waits for a checkpoint of entries that are applied, or soon
// will be. No file need be begun for a move then. It usually looks at one group, whereas movable looks at all. That
// matters because a full journal with thousands of groups refuses thousands of appends a second.
func (j *Journal) awaitsCheckpoint() bool {
	few := j.hasFew()
	for _, f := range j.files {
		needed := false
		for _, g := range f.neededBy {
			b, movable := g.blocker()
			if b.group == nil {
				continue
			}
			covers := !g.nothingToCheckpoint() || g.appliesSoon()
			if b.oldest == f.seq && covers && (!movable || !few(b)) {
				return true
			}
			needed = true
		}
		if needed {
			break
		}
	}
	return false
}
