package journal

import (
	"errors"
	"fmt"
	"math"
	"slices"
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

// chainFile is a journal file that recovery reads.
type chainFile struct {
	file    *file
	scan    scanner
	head    head
	headErr error // why neither copy of the head is valid, or nil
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

// list returns the names in the journal's directory. It also syncs the directory, because the name
// of a file may exist only in the page cache, and must be durable before any later change that
// relies on it. If the directory is lost, list creates it again.
func (r *recovery) list() (listing, error) {
	j := r.journal
	names, err := r.t.List(j.env.Disk, j.cfg.Dir)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return listing{}, fmt.Errorf("journal: list %s: %w", j.cfg.Dir, err)
	}
	l := sortNames(names)
	if len(l.files) == 0 && j.witness.handle == nil {
		switch {
		case r.witnessErr != nil:
			return listing{}, fmt.Errorf("directory %s holds no journal file: %w", j.cfg.Dir, r.witnessErr)
		case err != nil:
			return listing{}, fmt.Errorf("%w: there is no directory %s", ErrNotFormatted, j.cfg.Dir)
		}
		return listing{}, fmt.Errorf("%w: directory %s holds no journal file", ErrNotFormatted, j.cfg.Dir)
	}
	if len(names) == 0 {
		// The directory is lost, or an earlier call of MakeDirs failed to make it durable.
		if err := r.t.MakeDirs(j.env.Disk, j.cfg.Dir); err != nil {
			return listing{}, fmt.Errorf("journal: make directory %s: %w", j.cfg.Dir, err)
		}
		return l, nil
	}
	if err := r.t.SyncDir(j.env.Disk, j.cfg.Dir); err != nil {
		return listing{}, fmt.Errorf("journal: sync directory %s: %w", j.cfg.Dir, err)
	}
	return l, nil
}

// openChain opens the journal files that are needed, from the newest back to the oldest. The head
// of each file names the file before it. Files that are not needed are recycled later. If a head
// names a file that does not exist, the method `rebuild` fences the groups.
func (r *recovery) openChain(all []uint64) error {
	seqs := r.journal.witness.slot.withoutVoid(all)
	for at := len(seqs) - 1; at >= 0 && (!r.headRead || seqs[at] >= r.oldest); {
		rec, err := r.openFile(seqs[at])
		if err != nil {
			return err
		}
		r.files = slices.Insert(r.files, 0, rec)
		if rec.headErr != nil {
			at--
			continue
		}
		if !r.headRead {
			r.oldest, r.headRead = rec.head.oldest, true
		}
		next, found := slices.BinarySearch(seqs[:at], rec.head.prevSeq)
		if !found {
			next--
		}
		at = next
	}
	return r.retireOthers(all)
}

func (r *recovery) openFile(seq uint64) (*chainFile, error) {
	f, err := r.open(fileName(r.journal.cfg.Dir, seq))
	if err != nil {
		return nil, err
	}
	f.seq = seq
	return r.readHead(f)
}

// retireOthers opens the journal files that recovery does not need, so that they can be recycled.
// They are older than the oldest needed file, or were copied into a later file.
func (r *recovery) retireOthers(seqs []uint64) error {
	for _, seq := range seqs {
		if slices.ContainsFunc(r.files, func(f *chainFile) bool { return f.file.seq == seq }) {
			continue
		}
		f, err := r.open(fileName(r.journal.cfg.Dir, seq))
		if err != nil {
			return err
		}
		f.seq = seq
		r.retired = append(r.retired, f)
	}
	return nil
}

// missing returns the error for a journal file that should exist but does not.
func (r *recovery) missing(seq uint64, neededBy string) error {
	return &DamageError{File: fileName(r.journal.cfg.Dir, seq), What: "missing; " + neededBy + " needs it"}
}

func (r *recovery) open(name string) (*file, error) {
	handle, err := r.t.Open(r.journal.env.Disk, name, env.OpenExisting)
	if err != nil {
		return nil, fmt.Errorf("journal: open %s: %w", name, err)
	}
	f := &file{name: name, handle: handle}
	r.opened = append(r.opened, f)
	size, err := r.t.Size(handle)
	if err != nil {
		return nil, fmt.Errorf("journal: size of %s: %w", name, err)
	}
	r.journal.account.resize(f, size)
	return f, nil
}

// readHead reads the head of a file from the first valid copy. If neither copy is valid, the field
// headErr of the result says why. But if the disk could not read a copy, and Open can try again,
// readHead returns an error instead.
func (r *recovery) readHead(f *file) (*chainFile, error) {
	rec := &chainFile{file: f}
	rec.scan = scanner{reader: reader{readAt: readWith(r.t, f.handle), size: f.size}, seq: f.seq}
	h, err := rec.scan.findHead()
	if errors.Is(err, ErrVersion) {
		return nil, fmt.Errorf("%s: %w", f.name, err)
	}
	if err != nil && rec.scan.failed != nil {
		r.retryHelps = true
		if err = fmt.Errorf("read: %w", rec.scan.failed); r.mayRetry {
			return nil, fmt.Errorf("journal: head of %s: %w", f.name, err)
		}
	}
	if err != nil {
		rec.headErr = &DamageError{File: f.name, Offset: 0, What: "head: " + err.Error()}
		return rec, nil
	}
	if err := r.checkIdentity(f.name, h.id); err != nil {
		return nil, err
	}
	rec.head, rec.scan.incarnation = h, h.incarnation
	f.incarnation, f.headEnd, f.oldest = h.incarnation, h.end, h.oldest
	for i := range h.table {
		if h.table[i].unread {
			f.unreadGroups = append(f.unreadGroups, h.table[i].group)
		}
	}
	return rec, nil
}

// checkIdentity returns ErrForeign if a file belongs to another node or disk. If the disk's id is
// not known yet, it is taken from the file.
func (r *recovery) checkIdentity(name string, found Identity) error {
	id := &r.journal.id
	if found.Cluster != id.Cluster || found.Node != id.Node || id.Disk != 0 && found.Disk != id.Disk {
		return fmt.Errorf("%w: %s is of cluster %d, node %d, disk %x; this is cluster %d, node %d, disk %x",
			ErrForeign, name, found.Cluster, found.Node, found.Disk, id.Cluster, id.Node, id.Disk)
	}
	id.Disk = found.Disk
	return nil
}

// findHead returns the head of the file. It decodes the second copy only if the first one is
// damaged.
func (s *scanner) findHead() (head, error) {
	h, first := s.headAt(0)
	if first == nil || errors.Is(first, ErrVersion) {
		return h, first
	}
	for off := int64(sectorBytes); off < s.size; off *= 2 {
		if h, err := s.headAt(off); err == nil || errors.Is(err, ErrVersion) {
			return h, err
		}
	}
	return head{}, first
}

func (s *scanner) headAt(off int64) (head, error) {
	bh, err := parseHeader(s.at(off, headerBytes))
	if err != nil {
		return head{}, err
	}
	if bh.kind != batchHead || bh.offset != off || bh.seq != s.seq {
		return head{}, errPlace
	}
	h, _, err := parseHead(s.at(off, int(min(bh.length, s.size))))
	return h, err
}

// openSpares opens the prepared files (spares) that an earlier process has left. It keeps those of
// the right size, up to the configured number, and removes the others.
func (r *recovery) openSpares(numbers []uint64) error {
	j := r.journal
	for _, n := range numbers {
		name := spareName(j.cfg.Dir, n)
		j.spares.next = n + 1
		f, err := r.open(name)
		if err != nil {
			return err
		}
		if f.size == j.cfg.FileBytes && len(j.spares.ready) < j.cfg.Spares {
			err := j.retry(r.t, ShortRefusals, func() error { return r.clearHeads(f) })
			if err == nil {
				j.spares.ready = append(j.spares.ready, f)
				continue
			}
			if !errors.Is(err, env.ErrNoSpace) { // a spare that cannot be overwritten is of more use as room
				return err
			}
		}
		if err := j.remove(r.t, f); err != nil {
			return err
		}
	}
	return nil
}

// clearHeads overwrites the sectors at which the second copy of a head can begin. A recovery that
// crashed before it renamed the file may have left such a copy there. If both copies of the new
// head were damaged later, the old copy would be taken for the head of the file.
//
// clearHeads also writes the last sector, so that the file keeps its length after a power loss. The
// length is possibly not durable yet, because an earlier sync may have failed while the file was
// filled with zeros. The sync of the new head makes all these writes durable.
func (r *recovery) clearHeads(f *file) error {
	places := []int64{f.size - sectorBytes}
	for off := int64(sectorBytes); off < f.size; off *= 2 {
		places = append(places, off)
	}
	for _, off := range places {
		if err := r.t.WriteAt(f.handle, zeros[:sectorBytes], off); err != nil {
			return fmt.Errorf("journal: write %s: %w", f.name, err)
		}
	}
	return nil
}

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
