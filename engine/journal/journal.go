package journal

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/crc"
)

// Journal is a node's raft log: the entries and hard states of all its groups in
// one sequence of files. Only the node's event loop may call it.
type Journal struct {
	env       env.Env
	cfg       Config
	id        Identity
	tasks     *env.Tasks
	traceSums bool         // the tracer wants the checksums of entries
	sums      *crc.Entries // see ShareSums

	phase    phase
	failed   error                    // the first failure; it ends all writing
	fail     func(error)              // called once, with the first failure
	onClosed func(error)              // the callback that was passed to Close
	onDamage func(env.GroupID, error) // the function that was passed to OnDamage

	groups    groupTable
	recovered []Recovered

	files       []*file // from the oldest to the newest; new batches go into the last one
	incarnation uint64
	randomHalf  uint32 // the lower half of the number that Incarnation returns

	era, position uint64 // see Mark
	history       []byte // see History

	queue    queue
	deferred []*group // groups whose commit index or checkpoint waits for the next batch
	writer   writer
	sealing  sealing
	spares   spares
	witness  witness
	repair   repair
	purge    purge
	space    space
	account  account
	memory   memory
	stats    Stats
}

// Recovered is what Open found about one group.
type Recovered struct {
	Group     env.GroupID
	Replica   env.ReplicaID
	HardState HardState // Commit is at least CheckpointIndex and at most Last
	First     uint64    // index of the first entry in the journal, or Last+1 if there is none
	Last      uint64
	LastTerm  uint64

	// The newest checkpoint that was reported to the journal.
	CheckpointID, CheckpointIndex, CheckpointTerm uint64

	// Fenced is nil if the replica serves. Otherwise the replica must not send messages, and the
	// error says what is wrong and where. It matches ErrDamaged if the replica may have lost an
	// entry or a vote, and ErrBlank if this disk has no replica of the group yet.
	Fenced error
	Reason Reason

	// Blank reports whether Replica is 0. There are two possible reasons. If this disk never had a
	// replica of the group, Fenced is ErrBlank. If the id of the replica was lost with the journal,
	// Fenced describes the loss.
	Blank bool
	Disk  uint64 // the random number that Format gave to the disk
}

// Reason is why a group is fenced.
type Reason uint8

// Reasons for a fence. FencedUnread means that the disk could not read some bytes. Such a fence
// ends with the process, because the disk may be able to read the bytes later. Every other fence
// lasts until Adopt gives the group a new replica.
const (
	NotFenced Reason = iota
	FencedDamage
	FencedUnread
	FencedBlank // nothing was lost: this disk has no replica of the group yet
)

// Incarnation returns a number that grows with every Open of this journal. The upper half is a
// counter, the lower half is random. If somebody copies the directory and starts one process with
// the original and one with the copy, their incarnations differ only in the lower half
// (env.Forked).
func (j *Journal) Incarnation() uint64 { return j.incarnation<<32 | uint64(j.randomHalf) }

// Disk returns the random number that Format gave to this disk.
func (j *Journal) Disk() uint64 { return j.id.Disk }

// Life returns a random number that identifies the present life of the disk. A life begins with
// Format, with Renew, or when Open finds that the journal's newest list of groups is lost. In the
// last two cases, the journal may have forgotten groups that were on this disk, and the result of
// Born may be too low.
func (j *Journal) Life() uint64 { return j.groups.life }

// Born returns the highest id of any group for which Format or Regroup has created a replica here,
// or 0 if there was none. Groups that were created before the present life of the disk (see Life)
// do not count.
func (j *Journal) Born() env.GroupID { return j.groups.born }

// Groups returns the groups that Open found, ordered by id.
func (j *Journal) Groups() []Recovered { return j.recovered }

// View returns the group's log as raft sees it, or nil if the journal does not have the
// group.
func (j *Journal) View(g env.GroupID) *View {
	if gr := j.groups.byID[g]; gr != nil {
		return &gr.view
	}
	return nil
}

// OnDamage sets the function that is called if an entry of a group cannot be read while the journal
// runs. The method Damage of the group's View then returns the same error. The function is also
// called if a group is fenced because no checkpoint has covered its damaged entries in time (see
// Scrub).
func (j *Journal) OnDamage(f func(env.GroupID, error)) { j.onDamage = f }

// Append adds entries and a hard state to a group. The indexes of the entries must be consecutive.
// The entries replace everything in the log from the index of the first new entry on. A zero hard
// state leaves the old one unchanged. The view shows the change immediately. The caller must not
// change the entries afterwards.
//
// done, which may be nil, is called on the event loop once everything appended to the group so far
// is durable. The callbacks of a group run in the order of its appends.
//
// If only the commit index changes, nothing is synced, even if done is given: raft does not rely on
// a durable commit index (raft.MustSync). The commit index is written with the next batch.
//
// Append does nothing after Close, after a failure, and for a fenced group.
func (j *Journal) Append(id env.GroupID, hs HardState, entries []*raftpb.Entry, done func()) {
	if j.stopped() {
		return
	}
	g := j.group(id)
	if g.view.fenced {
		return
	}
	changed := false
	if hs != (HardState{}) {
		changed = hs.Term != g.view.hs.Term || hs.Vote != g.view.hs.Vote
		g.view.hs = hs
		if hs.Commit > g.commit {
			g.commit = hs.Commit
			j.deferWrite(g)
		}
	}
	if len(entries) > 0 {
		g.view.append(entries)
	}
	if len(entries) == 0 && !changed && done == nil {
		return
	}
	j.queue.push(request{group: g, hs: hs, changed: changed, entries: entries, sums: j.sumsOf(entries), truncations: g.view.truncations, done: done})
	j.flushSoon()
}

// Checkpointed tells the journal that the state machine has a durable checkpoint at the given
// index. Entries up to this index may then leave the journal. If the log ends before this index,
// all its entries become void, and the log continues after {index, term}.
func (j *Journal) Checkpointed(id env.GroupID, checkpointID, index, term uint64) {
	if j.stopped() {
		return
	}
	g := j.group(id)
	if g.view.fenced {
		return
	}
	if index > g.view.log.last {
		j.Restart(id, HardState{}, checkpointID, index, term, nil)
		return
	}
	g.view.newCheckpoint(checkpoint{checkpointID, index, term})
	j.useCheckpoint(g)
	j.repairSoon()
}

// Retain reports that followers need no entry before index `from`. A lower value than in an earlier
// call has no effect. Before the first call, the journal assumes that followers need all entries.
// The journal keeps files for followers only up to Config.RetainBytes. Retain also frees the memory
// of most entries that followers do not need, even if there is room for them.
func (j *Journal) Retain(id env.GroupID, from uint64) {
	g := j.group(id)
	g.retain = max(g.retain, from)
	g.view.forget(g.retain)
}

// Pressure reports whether the entries that are not durable or not applied, together with
// those announced by Expect, exceed PendingBytes. The caller must then refuse proposals.
func (j *Journal) Pressure() bool {
	used, limit := j.pending()
	return used > limit
}

// MaxBatchBytes returns the length of a full write.
func (j *Journal) MaxBatchBytes() int64 { return int64(j.cfg.MaxBatchBytes) }

// Backlogged reports whether more than a full write waits for the disk. Further appends would then only
// wait longer.
func (j *Journal) Backlogged() bool { return j.queue.bytes+j.space.expected > j.MaxBatchBytes() }

// Queued reports whether appends of the group wait for a write that has not begun.
func (j *Journal) Queued(id env.GroupID) bool { return j.group(id).waiting > 0 }

// requestOverheadBytes is the memory that a waiting append takes beside its entries, with raft's responses.
const requestOverheadBytes = 1 << 10

// Congested reports whether the appends that wait for the disk take more than half of PendingBytes, and more than
// two writes. A follower must then ignore appends, even empty ones. Its leaders do not wait for it while they have
// a majority, so nothing else limits the memory of thousands of groups.
func (j *Journal) Congested() bool {
	_, limit := j.pending()
	waiting := j.queue.bytes + j.space.expected + int64(j.queue.len())*requestOverheadBytes
	return waiting > max(limit/2, 2*int64(j.cfg.MaxBatchBytes), leastCongestedBytes)
}

// leastCongestedBytes leaves room for a few hundred appends even if the limits are tiny.
const leastCongestedBytes = 256 << 10

// pending returns the two numbers that Pressure compares: the bytes in use and the limit.
func (j *Journal) pending() (used, limit int64) {
	limit = j.cfg.WindowBytes
	if most := j.cfg.PendingBytes; most > 0 {
		limit = min(limit, most)
	}
	return j.memory.pinned + j.space.expected, limit
}

// Close writes all queued appends. Then it writes an empty batch, from which the next start can
// tell that everything before it was durable. It closes the files and calls done with nil. If
// something fails, it calls done with the error.
func (j *Journal) Close(done func(error)) {
	if j.stopped() {
		err := j.failed
		if err == nil {
			err = ErrClosed
		}
		j.env.Clock.Post(func() { done(err) })
		return
	}
	j.onClosed = done
	j.enterStage(stageClosing)
	if j.spares.wanted != nil {
		// If the disk was full when the journal needed its next file, try once more to create that
		// file.
		j.prepareSpares()
	}
	j.flushSoon()
}

// finishClose is called once everything is durable. It closes the files and calls the callback of
// Close.
func (j *Journal) finishClose() {
	j.enterStage(stageClosed)
	j.disarmSeal()
	for _, f := range j.files {
		if f.readers == 0 {
			f.handle.Close()
		}
	}
	if j.witness.handle != nil {
		j.witness.handle.Close()
	}
	j.spares.close()
	done := j.onClosed
	j.env.Clock.Post(func() { done(nil) })
}

// stop ends all writing after a failure. After a failed write or sync it is unknown what
// is on disk, so the node must not continue.
//
// Once the journal is closed, stop does nothing. Only the task that prepares spares can
// still fail then, and nothing needs spares any more.
func (j *Journal) stop(err error) {
	if j.failed != nil || j.closed() {
		return
	}
	j.failed = err
	j.disarmSeal()
	j.queue.clear()
	if j.phase.stage == stageOpening {
		return // Open returns the error
	}
	j.fail(err)
	if j.onClosed != nil {
		j.onClosed(err)
	}
}

func (j *Journal) group(id env.GroupID) *group {
	g := j.groups.byID[id]
	if g == nil {
		panic(fmt.Sprintf("journal: unknown group %d", id))
	}
	return g
}

func (j *Journal) current() *file { return j.files[len(j.files)-1] }
