package journal

import (
	"errors"
	"fmt"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Open recovers the journal in cfg.Dir and makes it ready for Append. Everything that Open reports
// is durable. The records that were written last may exist only in the page cache, so Open first
// writes them again: into a new file, or in place if it has no room for one (resume.go). It waits
// for room only if damage requires a new file.
//
// The function `fail` is called once, with the first error of a write or sync after Open. From then
// on, the journal calls no callback of an append. The journal runs its background work in `tasks`,
// which the caller must stop when the node stops.
//
// The list `expect` names the groups that are placed on this node. Open uses the list only if the
// list of groups in the files is lost. Open then adds the groups in `expect` that it has not found
// in the files, and fences them. An empty list that is not nil means that no group is placed here.
// A nil list means that the groups are not known. If the replica id of a group is not known,
// Replica must be 0. The group is then blank (see the package comment).
//
// Open returns ErrConfig, ErrNotFormatted, ErrForeign, ErrVersion or an error of the disk. It
// returns ErrDamaged in only two cases: neither the files nor `expect` show which groups there
// were, or there is no journal file and the file journal.witness is damaged.
func Open(t *env.Task, e env.Env, cfg Config, id Identity, expect []Genesis, tasks *env.Tasks, fail func(error)) (*Journal, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		j := newJournal(e, cfg, id, tasks, fail)
		r := &recovery{journal: j, t: t, expect: expect, mayRetry: try < openTries}
		err := r.run()
		if err == nil {
			err = j.failed // a background task may have failed during the recovery
		}
		if err == nil {
			j.enterStage(stageOpen)
			j.repairSoon()
			j.PlanPurge()
			return j, nil
		}
		j.abandon(r.opened)
		if !r.retryHelps || !r.mayRetry {
			return nil, err
		}
		t.Sleep(e.Clock, openRetry<<(try-1))
	}
}

// If a read error would fence groups for good, Open tries again, for 3.1 s in all.
const (
	openTries = 6
	openRetry = 100 * time.Millisecond
)

func newJournal(e env.Env, cfg Config, id Identity, tasks *env.Tasks, fail func(error)) *Journal {
	j := &Journal{env: e, cfg: cfg, id: id, tasks: tasks, fail: fail, traceSums: env.Summed(e.Tracer)}
	j.account = newAccount(&cfg)
	j.groups.byID = map[env.GroupID]*group{}
	j.sealing.sealed = true
	j.writer.onWritten, j.writer.onSynced, j.sealing.onDue = j.written, j.synced, j.sealDue
	j.writer.onPosted = func() { j.writer.flushPosted = false; j.flush() }
	return j
}

// abandon closes the files after a failed Open.
func (j *Journal) abandon(opened []*file) {
	j.enterStage(stageClosed)
	if j.witness.handle != nil {
		j.witness.handle.Close()
	}
	for _, f := range opened {
		f.handle.Close()
	}
	j.spares.close()
}

// recovery is one attempt of Open.
type recovery struct {
	journal *Journal
	t       *env.Task
	opened  []*file
	files   []*chainFile // the files to read, oldest first; see openChain
	copied  []copiedRecord
	retired []*file // files that the journal no longer needs after this recovery
	// unreadableTail is a read error at the end of the journal, where the last acknowledged batch
	// may have been.
	unreadableTail error
	expect         []Genesis
	oldest         uint64 // sequence number of the oldest needed file; see openChain
	headRead       bool   // the head of at least one file could be read
	// lost describes a lost part of the journal, which may have held records of any group. It is nil
	// if there is no such part.
	lost          error
	witnessErr    error // why the witness is not valid, or nil
	witnessWhole  bool  // both slots of the witness are valid
	witnessAgrees bool  // both slots name the same file
	mayRetry      bool  // Open will make another attempt if this one fails
	retryHelps    bool  // this attempt had a read error; another attempt may succeed
	resyncedBytes int64 // length of the batches that are copied because they may not be durable
	findings      []finding
	ending        ending
	tail          tail
	fences        []Genesis // the replicas for which the files have a record of a fence
}

func (r *recovery) run() error {
	j := r.journal
	if err := r.readWitness(); err != nil {
		return err
	}
	names, err := r.list()
	if err != nil {
		return err
	}
	if err := r.openChain(names.files); err != nil {
		return err
	}
	if err := r.openSpares(names.spares); err != nil {
		return err
	}
	prev := r.rebuild()
	if r.unreadableTail != nil {
		r.retryHelps = true
		return r.unreadableTail
	}
	if !r.headRead && len(j.groups.ordered) == 0 && r.expect == nil {
		return fmt.Errorf("%w: the list of groups is lost: %w", ErrDamaged, r.lost)
	}
	r.reportDamage()
	if err := r.carryOn(prev); err != nil {
		return err
	}
	for _, g := range j.groups.ordered {
		r.fillWindow(g)
		g.view.fenced = g.fenced != nil
		j.recovered = append(j.recovered, g.report())
	}
	return nil
}

// report returns the group in the form that Groups returns.
func (g *group) report() Recovered {
	return Recovered{
		Group: g.id, Replica: g.replica, HardState: g.view.hs,
		First: g.log.first(), Last: g.log.last, LastTerm: g.log.lastTerm(),
		CheckpointID: g.checkpoint.id, CheckpointIndex: g.checkpoint.index, CheckpointTerm: g.checkpoint.term,
		Fenced: g.fenced, Reason: g.reason(), Blank: g.blank, Disk: g.view.journal.id.Disk,
	}
}

func (g *group) reason() Reason {
	switch {
	case g.fenced == nil:
		return NotFenced
	case errors.Is(g.fenced, ErrBlank):
		return FencedBlank
	case g.unread:
		return FencedUnread
	}
	return FencedDamage
}

// fillWindow reads entries from the files into memory: all those after the recovered commit index.
// These entries are not applied yet, and raft panics if an entry that it is about to apply is not
// in memory. At this point, v.applied is equal to the commit index.
func (r *recovery) fillWindow(g *group) {
	v := &g.view
	from := max(v.applied+1, v.log.first())
	if g.fenced != nil || from > v.log.last {
		return
	}
	var tail []*raftpb.Entry
	for next := from; next <= v.log.last; next = from + uint64(len(tail)) {
		entries, err := v.someEntries(r.t, next, v.log.last)
		if err != nil {
			g.fence(err)
			g.fenceUnwritten = true
			return
		}
		tail = append(tail, entries...)
	}
	v.window.first = from
	for _, e := range tail {
		r.journal.addToWindow(v, e)
	}
}
