package journal

import (
	"sort"

	"github.com/lockstep-log/lockstep/engine/env"
)

// extent says which record holds the entries from first to last, and where that record is. The
// record may also hold later entries, which newer records have replaced.
type extent struct {
	first, last uint64
	file        *file
	offset      int64
	length      int
}

// fileRange is a range of bytes in a file. The field `file` is the name that the file had when the
// range was written.
type fileRange struct {
	file           string
	offset, length int64
}

// group is the journal's state of one raft group. The fields `hs` and `log` include all records up to
// the last one that was put into a batch. The field `view`, which raft reads, also includes what still
// waits in the queue.
type group struct {
	id      env.GroupID
	replica env.ReplicaID
	view    View

	// hs and log are the hard state and the terms of the log. The head of each new journal file gets
	// a copy of them. Recovery rebuilds them from the head of the oldest file and all later records, and
	// compares them with the copies in the other heads.
	hs  HardState
	log logTerms
	// extents says where the entries are on disk. It is ordered by index and has no gaps. During
	// recovery, the oldest entries of `log` may have no extent. Their terms are known from the head
	// of a file, but the files with the entries themselves are gone.
	extents []extent

	commit            uint64 // newest commit index; possibly not written yet
	checkpoint        checkpoint
	checkpointWritten bool   // a record or the head of a file contains the checkpoint
	retain            uint64 // lowest index that a follower may still need
	moving            bool   // the group's entries are being moved into the next file
	ending            bool   // the next file will not list the group; see Regroup
	purgeThrough      uint64 // applied index when the last purge began

	// These fields are used to build the next batch.
	isDeferred     bool   // the group is in Journal.deferred
	putsCheckpoint bool   // the next batch has a record for the group's checkpoint
	putsState      bool   // the next batch has a record with nothing but the group's hard state
	lastBatch      uint64 // number of the last batch with a request of the group
	pendingResets  int    // number of Restarts, Adopts and Fences in the queue
	waiting        int    // number of all its requests in the queue
	lastTurn       int64  // turn of its newest request; see queue

	specialRecord fileRange // where the last Restart, Adopt or Fence was written
	adoptedIn     uint64    // number of the file with the last Adopt; 0 if there was none

	fenced error // why the replica is fenced; nil if it serves
	unread bool  // fenced only until the process ends, because the disk could not read some bytes
	blank  bool  // fenced, because the journal knows no replica of the group on this disk

	// fenceUnwritten says that Open has fenced the group after it wrote the head, so that no file may have the fence.
	fenceUnwritten bool
}

// stateFor returns the hard state for a new record. If `changed` is true, the term and the vote
// come from the parameter `hs`, and otherwise from g.hs. The commit index is the highest one that
// may be written (provenCommit).
func (g *group) stateFor(changed bool, hs HardState) HardState {
	s := g.hs
	if changed {
		s.Term, s.Vote = hs.Term, hs.Vote
	}
	s.Commit = max(s.Commit, g.provenCommit())
	return s
}

// provenCommit returns the highest commit index that may be written to the disk now, or 0 if there
// is none.
//
// Entries in the queue may replace entries on disk. If a commit index that covers the new entries
// were written before them, a crash could leave the old entries on disk, and these would count as
// committed. So the commit index may only cover entries that are the same on disk and in the view.
//
// The journal must write this highest index and not a lower one. The proof of the leader's lease
// assumes that after a restart, a replica still knows the commit index that it knew when it wrote
// its entries (A4 in package lease).
func (g *group) provenCommit() uint64 { return g.log.common(&g.view.log, g.commit) }

// addExtent adds the place of newly written entries. These replace all entries from x.first on.
func (g *group) addExtent(x extent) {
	n := len(g.extents)
	for n > 0 && g.extents[n-1].first >= x.first {
		n--
	}
	if n > 0 {
		g.extents[n-1].last = min(g.extents[n-1].last, x.first-1)
	}
	g.extents = append(g.extents[:n], x)
}

// restart replaces the log by an empty one that continues after the checkpoint.
func (g *group) restart(c checkpoint, hs HardState) {
	g.log = newLogTerms(c.index, c.term)
	g.extents = g.extents[:0]
	g.hs, g.checkpoint = hs, c
	g.hs.Commit = max(g.hs.Commit, c.index)
}

// adopt continues the group as another replica, whose log begins after the checkpoint. The
// parameter `file` is the sequence number of the file with the record of the adoption.
func (g *group) adopt(id env.ReplicaID, c checkpoint, file uint64) {
	g.replica, g.adoptedIn = id, file
	g.restart(c, HardState{})
	g.fenced, g.unread, g.blank = nil, false, false
}

// dropExtents is called when the files with a sequence number below `oldest` leave the journal. It
// removes the extents of the group in these files, and the entries that no other file holds.
func (g *group) dropExtents(oldest uint64) {
	n := 0
	for n < len(g.extents) && g.extents[n].file.seq < oldest {
		n++
	}
	if n == 0 {
		return
	}
	g.extents = append(g.extents[:0], g.extents[n:]...)
	first := g.log.last + 1
	if len(g.extents) > 0 {
		first = g.extents[0].first
	}
	g.log.compact(first)
	// While a Restart or Adopt waits in the queue, the view already shows the new log. The new log
	// has no entries in the dropped files, so nothing must be removed from the view.
	if g.pendingResets == 0 {
		g.view.compact(first)
	}
}

// headRow returns the state of the group in the form that the head of the next file stores.
func (g *group) headRow() tableRow {
	r := tableRow{
		group: g.id, replica: g.replica, hs: g.hs, first: g.log.first(),
		log: g.log.since(min(g.hs.Commit, g.log.last)), checkpoint: g.checkpoint,
	}
	if g.fenced != nil {
		r.fenced, r.unread, r.blank, r.reason = true, g.unread, g.blank, reasonText(g.fenced)
	}
	return r
}

// findExtent returns the position in g.extents of the extent that holds the entry at `index`. If
// there is none, it returns the position of the next extent.
func (g *group) findExtent(index uint64) int {
	return sort.Search(len(g.extents), func(n int) bool { return g.extents[n].last >= index })
}
