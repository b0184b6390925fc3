package journal

import "slices"

// A group whose Restart or Fence waits in the queue can make no checkpoint, and needs its old files until that record is
// durable. If the record were written like any other, it would take one file, and releasing the old files would take a
// second. A journal at its limit may have only one. So the record is written with the head of the next file, like moved
// entries, and that file releases the group's old files at once.

// untilReset returns the group's waiting requests that have something to write, up to its first Restart or Fence. The
// pointers are valid until the queue changes.
func (j *Journal) untilReset(g *group) (requests []*request) {
	for i := range j.queue.waiting() {
		if r := &j.queue.waiting()[i]; r.group == g && !r.empty() {
			if requests = append(requests, r); r.special != 0 {
				break
			}
		}
	}
	return requests
}

// resetBlocker returns what has to be written so that a group with a waiting reset needs no old file. The result `ok` is
// false if it needs none anyway, or if the journal has enough slots to write the record in an ordinary batch.
func (j *Journal) resetBlocker(g *group) (b blocker, ok bool) {
	oldest, needed := g.oldestFile(g.neededFrom())
	if !needed || j.bytesFrom(0)+j.cfg.FileBytes <= j.account.mostInUse(0) {
		return b, false
	}
	b = blocker{group: g, oldest: oldest.seq}
	for _, r := range j.untilReset(g) {
		b.bytes += r.bytes()
	}
	return b, true
}

// resetRecords returns the records of untilReset. It leaves the group as it is, because the head before these records
// must have the state that the old files give.
func (j *Journal) resetRecords(g *group) (out []copiedRecord) {
	hs := g.hs
	for _, r := range j.untilReset(g) {
		if r.special != 0 {
			return append(out, copiedRecord{group: g, rec: r.specialRecord(), sameVote: r.hs.Term == hs.Term && r.hs.Vote == hs.Vote})
		}
		if r.changed {
			hs.Term = r.hs.Term
			hs.Vote = r.hs.Vote
		}
		out = append(out, copiedRecord{group: g, rec: appendOf(g, hs, r.entries[r.taken:]), sameVote: !r.changed || r.taken > 0})
	}
	return out
}

// settleReset is called when the records of resetRecords are durable; `at` is the place of the last one. The requests stay
// in the queue with nothing to write, so that their callbacks run in order.
func (j *Journal) settleReset(g *group, at fileRange) {
	requests := j.untilReset(g)
	j.applySpecial(requests[len(requests)-1], at)
	for _, r := range requests {
		j.queue.bytes -= r.bytes()
		*r = request{group: g, turn: r.turn, done: r.done}
	}
}

// hasReset reports whether the records void the group's log.
func hasReset(records []copiedRecord, g *group) bool {
	return slices.ContainsFunc(records, func(c copiedRecord) bool {
		return c.group == g && (c.rec.kind == recordRestart || c.rec.kind == recordFence)
	})
}
