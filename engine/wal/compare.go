package wal

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// digestVersion must change if Digest or extendChain computes something else.
const digestVersion = 1

var _ machine.Comparer = (*Log)(nil)

// Digest implements machine.Comparer, in constant time. It covers the header of every batch that was
// ever appended, and each header has the offset, the term and the checksum of its records. So
// retention and compaction do not change it. The log start offset is left out, because a replica
// with a full disk raises it early (TrimAhead).
func (l *Log) Digest(done func(machine.Digest)) {
	done(machine.Digest{Version: digestVersion, Sum: mixWords(l.state.chain, uint64(l.state.end))})
}

// StopsOnDifference implements machine.Comparer. Clients must not read records that depend on which
// replica leads.
func (l *Log) StopsOnDifference() bool { return true }

// CompareSnapshot finds out whether a snapshot continues this log, before it replaces the log. If
// it does not, done gets a text that says why. Of records that only one of the two still has in
// their first form, because the other has compacted or deleted them, at most the term is compared.
// The files of the snapshot come from `from`, and an error means that one of them is unreadable.
func (l *Log) CompareSnapshot(m machine.Manifest, from machine.Source, done func(difference string, err error)) {
	c, err := l.admit(m)
	if err != nil {
		done("", nil) // Restore refuses this snapshot
		return
	}
	if difference := l.state.differsFrom(&c.state); difference != "" {
		done(difference, nil)
		return
	}
	var own, grown extent
	for _, s := range l.segments {
		i, found := slices.BinarySearchFunc(c.segments, s.Base, func(e extent, base int64) int { return cmp.Compare(e.Base, base) })
		if !found || s.Compacted || c.segments[i].Compacted {
			continue
		}
		switch e := c.segments[i]; {
		case e.Bytes == s.Bytes && e.Sum != s.Sum:
			done(otherRecords(s.extent), nil)
			return
		case e.Bytes > s.Bytes:
			own, grown = s.extent, e
		}
	}
	if own.Bytes == 0 {
		done("", nil)
		return
	}
	l.tasks.Go("wal compare", func(t *env.Task) { done(compareBeginning(t, own, grown, from)) })
}

// differsFrom returns why the state `later`, whose index is not lower, cannot have followed from s.
// It returns "" if it may have.
func (s *state) differsFrom(later *state) string {
	own, its := termAt(s.terms, s.end-1), termAt(later.terms, s.end-1)
	switch {
	case later.end < s.end:
		return fmt.Sprintf("the snapshot ends at offset %d, but this log at %d", later.end, s.end)
	case later.end == s.end && later.chain != s.chain:
		return fmt.Sprintf("the snapshot has other records before offset %d", s.end)
	case own != 0 && its != 0 && own != its:
		return fmt.Sprintf("the record at offset %d is of term %d, but of term %d in the snapshot", s.end-1, own, its)
	}
	return ""
}

func otherRecords(e extent) string {
	return fmt.Sprintf("the snapshot has other records between the offsets %d and %d", e.Base, e.End)
}

// compareBeginning checks that the segment `grown` of a snapshot begins with the bytes of `own`. It
// relies on the checksum of `own` and not on its file, so damage does not look like a difference.
func compareBeginning(t *env.Task, own, grown extent, from machine.Source) (difference string, err error) {
	intactFrom := func(off int64, sum uint32) (bool, error) {
		for off < grown.Bytes {
			p, err := checkpoints.ReadPiece(t, from, grown.info(), off, ErrSnapshot)
			if err != nil {
				return false, err
			}
			sum, off = crc32.Update(sum, castagnoli, p), off+int64(len(p))
		}
		return sum == grown.Sum, nil
	}
	continues, err := intactFrom(own.Bytes, own.Sum)
	switch {
	case continues, errors.Is(err, env.ErrNotExist): // a leftover segment stands in for a file that was not fetched
		return "", nil
	case err != nil:
		return "", err
	}
	switch intact, err := intactFrom(0, 0); {
	case err != nil:
		return "", err
	case !intact:
		return "", fmt.Errorf("%w: %s does not match its checksum", ErrSnapshot, grown.manifestName())
	}
	return otherRecords(own), nil
}

// SegmentSum is the checksum of the segment with the offsets from Base to End-1.
type SegmentSum struct {
	Base, End int64
	Sum       uint32
}

// SegmentSums returns the checksums of all segments, by offset. Who looks for the place at which two
// logs part need not read the segments that have equal checksums.
func (l *Log) SegmentSums() []SegmentSum {
	sums := make([]SegmentSum, len(l.segments))
	for i, s := range l.segments {
		sums[i] = SegmentSum{s.Base, s.End, s.Sum}
	}
	return sums
}
