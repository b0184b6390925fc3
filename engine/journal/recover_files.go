package journal

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// chainFile is a journal file that recovery reads.
type chainFile struct {
	file    *file
	scan    scanner
	head    head
	headErr error // why neither copy of the head is valid, or nil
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
