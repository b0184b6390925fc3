package journal

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The journal keeps a file for one of two reasons:
//
//   - The file has entries that no checkpoint covers. It must be kept. When the total size of such
//     files comes close to MaxBytes, Admit refuses records.
//   - Slow followers need entries of the file. The journal keeps the file until the file and all
//     newer files together take more than RetainBytes, or until a purge ends the wait (purge.go).
//     A follower that needs a deleted entry gets a snapshot.

// neededFrom returns the first index that no checkpoint covers.
func (g *group) neededFrom() uint64 { return g.checkpoint.index + 1 }

// wantedFrom returns the lower of two indexes: the first index that no checkpoint covers, and the
// first index that a follower may need.
func (g *group) wantedFrom() uint64 {
	return min(g.neededFrom(), max(g.retain, g.log.first()))
}

// oldestFile returns the oldest file that holds an entry of the group at index `floor` or above.
// The result `needed` is false if there is no such file, or if the group is fenced or ends with the next file.
func (g *group) oldestFile(floor uint64) (f *file, needed bool) {
	if g.fenced != nil || g.ending {
		return nil, false
	}
	n := g.findExtent(floor)
	if n == len(g.extents) {
		return nil, false
	}
	return g.extents[n].file, true
}

// listNeeds puts each group into the list `neededBy` of the oldest file that the group needs. It is
// called when a file is begun. A later checkpoint does not update the lists, because that would take a
// search through all groups. Instead, stillNeeds corrects a list when it is read.
func (j *Journal) listNeeds() {
	for _, f := range j.files {
		f.neededBy = nil
	}
	for _, g := range j.groups.ordered {
		if f, needed := g.oldestFile(g.neededFrom()); needed {
			f.neededBy = append(f.neededBy, g)
		}
	}
}

// stillNeeds reports whether f is still the oldest file that the group needs. If the oldest needed
// file is a later one now, stillNeeds adds the group to the list `neededBy` of that file.
func (g *group) stillNeeds(f *file) bool {
	now, needed := g.oldestFile(g.neededFrom())
	if needed && now != f {
		now.neededBy = append(now.neededBy, g)
	}
	return needed && now == f
}

// needed reports whether some group needs f, but no older file.
func (f *file) needed() bool {
	for len(f.neededBy) > 0 && !f.neededBy[0].stillNeeds(f) {
		f.neededBy = f.neededBy[1:]
	}
	return len(f.neededBy) > 0
}

// groupsNeeding iterates over the groups that need a file with a sequence number up to
// seq, each with the oldest file that it needs.
func (j *Journal) groupsNeeding(seq uint64) iter.Seq2[*file, *group] {
	return func(yield func(*file, *group) bool) {
		for _, f := range j.files {
			if f.seq > seq {
				return
			}
			f.neededBy = slices.DeleteFunc(f.neededBy, func(g *group) bool { return !g.stillNeeds(f) })
			for _, g := range f.neededBy {
				if !yield(f, g) {
					return
				}
			}
		}
	}
}

// oldestKept returns the sequence number of the oldest file to keep when the new file f is begun.
func (j *Journal) oldestKept(f *file) uint64 {
	hard, soft := f.seq, f.seq
	for _, g := range j.groups.ordered {
		if x, needed := g.oldestFile(g.neededFrom()); needed && !g.moving {
			hard = min(hard, x.seq)
		}
		if x, wanted := g.oldestFile(g.wantedFrom()); wanted && (!g.moving || g.wantedFrom() < g.neededFrom()) {
			soft = min(soft, x.seq)
		}
	}
	soft = max(soft, j.newestOverdue()+1)
	if j.purgesInPlace() {
		soft = f.seq
	}
	bytes := f.size
	most := min(j.cfg.RetainBytes, j.account.mostInUse(j.unappliedBytes()))
	for n := len(j.files) - 1; n >= 0 && j.files[n].seq >= soft; n-- {
		if bytes += j.files[n].size; bytes > most || j.files[n].damaged {
			break
		}
		hard = min(hard, j.files[n].seq)
	}
	return hard
}

// bytesFrom returns the size of all files from sequence number seq on.
func (j *Journal) bytesFrom(seq uint64) int64 {
	bytes := int64(0)
	for _, f := range j.files {
		if f.seq >= seq {
			bytes += f.size
		}
	}
	return bytes
}

// space holds the numbers that decide whether the journal has room for an append.
type space struct {
	needed       int64 // total size of the files that must be kept until checkpoints release them
	expected     int64 // bytes of entries that Expect has announced
	refused      int64 // length of the largest append that was refused; 0 if there is room now
	laggardFiles int   // groups should need only this many of the newest files; set by Laggards

	surplusFrom uint64 // the oldest file when ReleaseSurplus last began a new one

	refusedSince time.Duration // since when `refused` is not 0
}

// lacksRoom reports whether somebody waits until the journal has released files.
func (j *Journal) lacksRoom() bool { return j.space.refused > 0 || j.writer.lacksFile }

// commitPatience is how long refused entries wait before the journal exceeds its limit to move uncommitted ones. These
// are usually committed much sooner, and then need no move.
const commitPatience = time.Second

// cannotWait reports whether somebody needs room so urgently that a move may exceed the limit.
func (j *Journal) cannotWait() bool {
	waited := j.env.Clock.Monotonic() - j.space.refusedSince
	return j.writer.lacksFile || (j.space.refused > 0 && waited >= commitPatience)
}

// measure computes space.needed anew. The current file is always included.
func (j *Journal) measure() {
	n := slices.IndexFunc(j.files[:len(j.files)-1], (*file).needed)
	if n < 0 {
		n = len(j.files) - 1
	}
	j.space.needed = j.bytesFrom(j.files[n].seq)
}

// remeasure updates space.needed after a change that may let a group need fewer files, and wakes a writer that waits
// for this. It does nothing while there is plenty of room, because `measure` runs anyway when the next file is begun.
func (j *Journal) remeasure() {
	if j.space.needed > j.account.recordsUpTo()/2 || j.lacksRoom() {
		j.measure()
	}
	if j.writer.lacksFile {
		j.flushSoon()
	}
}

// Needed returns the total size of the files that must be kept until checkpoints release them.
// Config.MaxBytes limits it.
func (j *Journal) Needed() int64 { return j.space.needed }

// Laggards returns the groups that should make a checkpoint, so that the journal can release files.
// The parameter `files` says how many of the newest files the groups may still need. Laggards
// returns a group if it needs an older file. It also returns a group that needs a damaged file, or
// a file that is older than a damaged one, and a group that a purge waits for. Three rules can lower `files`:
//
//   - `files` is at most half of the number of files that MaxBytes allows.
//   - After Admit has refused an append, `files` is 1 until there is room for that append. It is
//     also 1 while the journal's limit keeps it from beginning a file, or it lacks only spares.
//   - `files` is 0 if the current file has several slots, and alone keeps that append out.
//
// A group is left out if no entry was applied since its last checkpoint, because a new checkpoint
// would release nothing.
//
// The groups that need the oldest files come first. So a caller that checkpoints only the first
// groups of a long list releases the oldest files. If no file has to be released, Laggards returns
// nil without looking at any group.
func (j *Journal) Laggards(files int) []env.GroupID {
	files = min(files, int(j.account.recordsUpTo()/j.cfg.FileBytes)/2)
	if j.Room() >= j.space.refused {
		j.space.refused = 0
	}
	if j.lacksRoom() || j.Room() < 0 || j.lacksOnlySpares() {
		files = 1
	}
	j.space.laggardFiles = files
	if j.longFileBlocks() {
		files = 0 // the limit may not allow a further file beside this one
	}
	var behind []env.GroupID
	if latest, some := j.newestToFree(files); some {
		for _, g := range j.groupsNeeding(latest) {
			if g.view.applied > g.view.checkpoint.index {
				behind = append(behind, g.id)
			}
		}
	}
	if len(j.purge.behind) == 0 {
		return behind
	}
	listed := slices.Sorted(slices.Values(behind))
	for _, g := range j.behindPurge() {
		if _, twice := slices.BinarySearch(listed, g.id); !twice {
			behind = append(behind, g.id)
		}
	}
	return behind
}

// newestToFree returns the sequence number of the newest file that has to be released. All older
// files have to be released too. The parameter `files` says how many files may stay. A damaged file
// must not stay, nor one that is overdue in a purge. The result `some` is false if no file has to be released.
func (j *Journal) newestToFree(files int) (seq uint64, some bool) {
	if len(j.files) > files {
		seq, some = j.files[len(j.files)-1-files].seq, true
	}
	if overdue := j.newestOverdue(); overdue > 0 {
		seq, some = max(seq, overdue), true
	}
	for _, f := range j.files {
		if f.damaged {
			seq, some = max(seq, f.seq), true
		}
	}
	return seq, some
}

// Block describes a group that keeps the journal from releasing files.
type Block struct {
	Group env.GroupID
	Files int
	Bytes int64  // total size of the files that the group needs; other groups may need them too
	Why   string // a few words for the operator
}

// Blocking returns the groups whose entries keep the journal from releasing files. The journal
// tries to release every damaged file and all older files. The last call of Laggards has set a
// limit for the number of files. If there are more files, the journal also tries to release the
// oldest ones. A file can be released when checkpoints cover all its entries. Block.Why says why
// the entries of the group are not covered yet. The group that needs the most bytes comes first.
func (j *Journal) Blocking() []Block {
	var out []Block
	latest, _ := j.newestToFree(max(j.space.laggardFiles, 1))
	for f, g := range j.groupsNeeding(latest) {
		b := Block{Group: g.id, Bytes: j.bytesFrom(f.seq), Why: "its checkpoint is not done yet"}
		if g.view.applied <= g.checkpoint.index {
			b.Why = "nothing is applied beyond its checkpoint"
		}
		for _, x := range j.files {
			if x.seq >= f.seq {
				b.Files++
			}
		}
		out = append(out, b)
	}
	slices.SortFunc(out, func(a, b Block) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Group, b.Group))
	})
	return out
}
