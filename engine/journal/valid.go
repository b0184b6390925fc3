package journal

import (
	"fmt"
	"slices"
)

// Check returns an error if the journal's state contradicts itself, which is a bug of this package. It is a hook for
// tests and for the simulator, and looks at every group.
func (j *Journal) Check() error { return j.valid() }

// valid checks the invariants of an open journal:
//
//  1. The account has the sum of the sizes of all files: those in use, spares, and those in between.
//  2. The files in use are ordered by their sequence numbers, and the next batch begins within the last one.
//  3. The queue's counts of bytes, of requests and of resets are those of its requests.
//  4. No announcement of Expect was withdrawn twice.
//  5. The memory's counts are those of the entries in the groups' windows.
//  6. The invariants of each group hold (group.valid).
func (j *Journal) valid() error {
	if j.stopped() {
		return nil
	}
	var bytes int64
	for _, f := range slices.Concat(j.files, j.spares.ready, j.spares.retired, j.spares.inHand) {
		bytes += f.size
	}
	ordered := slices.IsSortedFunc(j.files, func(a, b *file) int { return int(int64(a.seq - b.seq)) })
	switch f := j.current(); {
	case bytes != j.account.usedBytes:
		return fmt.Errorf("journal: invariant 1: the files have %d bytes, and the account has %d", bytes, j.account.usedBytes)
	case !ordered || j.writer.offset < f.begin || j.writer.offset > f.size:
		return fmt.Errorf("journal: invariant 2: the next batch begins at %d of %s, which has %d bytes; files in order: %v", j.writer.offset, f.name, f.size, ordered)
	case j.space.expected < 0:
		return fmt.Errorf("journal: invariant 4: %d bytes are expected", j.space.expected)
	}
	if err := j.validQueue(); err != nil {
		return fmt.Errorf("journal: invariant 3: %w", err)
	}
	if err := j.validMemory(); err != nil {
		return fmt.Errorf("journal: invariant 5: %w", err)
	}
	for _, g := range j.groups.ordered {
		if err := g.valid(j.files[0].seq); err != nil {
			return fmt.Errorf("journal: group %d: %w", g.id, err)
		}
	}
	return nil
}

func (j *Journal) validQueue() error {
	var bytes int64
	requests := j.queue.len()
	resets := 0
	for i := range j.queue.waiting() {
		r := &j.queue.waiting()[i]
		bytes += r.bytes()
		if r.special != 0 {
			resets++
		}
	}
	for _, g := range j.groups.ordered {
		requests -= g.waiting
		resets -= g.pendingResets
	}
	if bytes != j.queue.bytes || requests != 0 || resets != 0 {
		return fmt.Errorf("the counts of the queue lack %d bytes, %d requests and %d resets", bytes-j.queue.bytes, requests, resets)
	}
	return nil
}

func (j *Journal) validMemory() error {
	var window, pinned int64
	for _, g := range j.groups.ordered {
		w := &g.view.window
		for i, e := range w.entries {
			window += entryCost(e)
			if w.first+uint64(i) >= w.pin {
				pinned += entryCost(e)
			}
		}
	}
	if m := &j.memory; window != m.window || pinned != m.pinned {
		return fmt.Errorf("the windows have %d bytes, %d of them pinned, but %d and %d are counted", window, pinned, m.window, m.pinned)
	}
	return nil
}

// valid checks the invariants of a group that is not fenced. The parameter `oldest` is the sequence number of the oldest
// file in use.
//
//  1. The log begins at most one entry after the checkpoint, and reaches the stored commit index.
//  2. The extents cover the log without a gap, and lie in files that are in use.
//  3. The window ends where the view's log ends, and has every entry that is not applied.
//  4. The view's term is not below the stored one, unless it is of a new replica. If nothing waits in the queue, the
//     two have the same term, vote and last entry.
func (g *group) valid(oldest uint64) error {
	v := &g.view
	if g.fenced != nil || v.fenced {
		return nil
	}
	if g.log.first() > g.checkpoint.index+1 || g.hs.Commit > g.log.last {
		return fmt.Errorf("invariant 1: entries %d to %d, a checkpoint at %d, commit index %d", g.log.first(), g.log.last, g.checkpoint.index, g.hs.Commit)
	}
	next := g.log.first()
	for i, x := range g.extents {
		if x.file.seq < oldest || x.first > next || (i > 0 && x.first != next) {
			return fmt.Errorf("invariant 2: entry %d should follow, but %s has the entries from %d on", next, x.file.name, x.first)
		}
		next = x.last + 1
	}
	w := &v.window
	switch {
	case next != g.log.last+1:
		return fmt.Errorf("invariant 2: the log ends at %d, and its extents at %d", g.log.last, next-1)
	case w.first+uint64(len(w.entries)) != v.log.last+1 || w.first > v.applied+1:
		return fmt.Errorf("invariant 3: %d entries from %d on are in memory, the log ends at %d, and %d is applied", len(w.entries), w.first, v.log.last, v.applied)
	case v.replica == g.replica && v.hs.Term < g.hs.Term,
		g.waiting == 0 && (v.hs.Term != g.hs.Term || v.hs.Vote != g.hs.Vote || v.log.last != g.log.last):
		return fmt.Errorf("invariant 4: the view has %+v and ends at %d, the files have %+v and end at %d", v.hs, v.log.last, g.hs, g.log.last)
	}
	return nil
}
