package wal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/bits"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// This file reads around the damage in a compacted segment. Its gaps make two rules necessary:
//
//   - A batch is served only if a checksum confirms its base offset: that in the index (index_bases.go), or that of
//     the whole segment if the index is lost.
//   - A reader takes missing offsets for records that compaction has removed. So no read passes over a damaged batch,
//     which counts as having all offsets between its intact neighbours.

var errDamagedBatch = errors.New("a damaged batch may have this offset")

// foundBatch is a batch of a damaged compacted segment.
type foundBatch struct {
	bytes   []byte
	base    int64
	offsets int64 // how many it covers; 1 if that is not known
	intact  bool
}

func (b *foundBatch) next() int64 { return b.base + b.offsets }

func (b *foundBatch) encodedBase() []byte { return binary.BigEndian.AppendUint64(nil, uint64(b.base)) }

// readAroundCompacted is readAround for a compacted segment.
func (l *Log) readAroundCompacted(t *env.Task, s *segment, offset, limit int64, maxBytes int) ([]byte, int64, error) {
	repairs := s.repairs
	x, err := l.indexAround(t, s)
	if err != nil {
		return nil, 0, l.damaged(s, repairs, 0, err)
	}
	var batches []byte
	for offset < s.End {
		from, to := x.span(offset, s.Bytes)
		found, err := l.readSpan(t, s, x, from, to)
		before := offset
		for i, b := range found {
			if (b.intact && b.next() <= offset) || (i+1 < len(found) && found[i+1].base <= offset) {
				continue
			}
			if !b.intact {
				err = errDamagedBatch
				break
			}
			if b.next() > limit || (len(batches) > 0 && len(batches)+len(b.bytes) > maxBytes) {
				return batches, offset, nil
			}
			batches = append(batches, b.bytes...)
			offset = b.next()
		}
		if err == nil && offset == before {
			err = errDamagedBatch
		}
		if err != nil && len(batches) == 0 {
			return nil, 0, l.damaged(s, repairs, from.Pos, err)
		}
		if err != nil {
			break
		}
	}
	return batches, offset, nil
}

// readSpan returns the batches from an entry of the index x up to the next one, with confirmed base offsets.
func (l *Log) readSpan(t *env.Task, s *segment, x *index, from indexEntry, to int64) ([]foundBatch, error) {
	p, err := l.readSegment(t, s, from.Pos, int(to-from.Pos))
	if err != nil {
		return nil, err
	}
	found, err := l.findBatches(s, p)
	if err != nil {
		return nil, err
	}
	sum := uint32(0)
	for i := range found {
		sum = crc32.Update(sum, castagnoli, found[i].bytes[:baseOffsetBytes])
	}
	wrong := sum ^ x.bases[countBelow(x.entries, from.Pos)]
	if wrong != 0 && !correctBase(found, wrong, from.Offset, s.End, func(*foundBatch) int { return baseOffsetBytes }) {
		return nil, errWrongBases
	}
	return found, nil
}

// findBatches divides bytes of a segment into batches. It does not check their base offsets.
func (l *Log) findBatches(s *segment, p []byte) (found []foundBatch, err error) {
	for len(p) > 0 {
		h, err := record.ParseHeader(p)
		if err == nil {
			h, err = record.ValidateCompacted(p[:min(h.Bytes, len(p))])
		}
		b := foundBatch{offsets: int64(h.LastOffsetDelta) + 1}
		if err != nil {
			b.offsets = 1
			if h.Bytes = record.SkipCompacted(p, s.Base, s.End); h.Bytes == 0 {
				return nil, err
			}
		}
		b.bytes = p[:h.Bytes]
		b.base = int64(binary.BigEndian.Uint64(p))
		b.intact = err == nil && l.state.hasEpoch(b.base, h.LeaderEpoch)
		found = append(found, b)
		p = p[h.Bytes:]
	}
	return found, nil
}

// hopeless says why no index can be built from the bytes that a segment had after a number of repairs.
type hopeless struct {
	why     error
	repairs int
}

// indexAround returns the index of a damaged compacted segment. If it is lost, indexAround builds one. That is not
// stored, because its entry after a damaged batch may have a later offset than the lost one. Consumers
// try again and again, so only one of them builds it, and only a repair or a failed read leads to another attempt.
func (l *Log) indexAround(t *env.Task, s *segment) (*index, error) {
	s.awaitIndex(t)
	if s.index != nil && s.unloaded == nil {
		return s.index, nil
	}
	if s.intact != nil && len(s.intact.bases) > 0 {
		return s.intact, nil
	}
	repairs := s.repairs
	if s.hopeless.why != nil && s.hopeless.repairs == repairs {
		return nil, s.hopeless.why
	}
	s.indexWaits = []func(){}
	defer l.wakeIndexWaits(s)
	p, err := l.readSegment(t, s, 0, int(s.Bytes))
	if err != nil {
		return nil, err
	}
	x, err := l.buildAround(t, s, p)
	if err != nil {
		s.hopeless = hopeless{why: err, repairs: repairs}
		return nil, err
	}
	if s.intact != nil { // otherwise the segment was repaired meanwhile
		s.intact = x
	}
	return x, nil
}

// buildAround builds the index of a damaged compacted segment from all its bytes.
func (l *Log) buildAround(t *env.Task, s *segment, p []byte) (*index, error) {
	found, err := l.findBatches(s, p)
	if err != nil {
		return nil, err
	}
	if !l.confirmBases(t, s, found) {
		return nil, errWrongBases
	}
	x := &index{}
	pos := int64(0)
	for i, b := range found {
		offset := s.Base
		if i > 0 && found[i-1].intact {
			offset = found[i-1].next()
		} else if i > 0 {
			offset = b.base
		}
		x.addCompacted(b.encodedBase(), offset, pos, s.Interval)
		pos += int64(len(b.bytes))
	}
	return x, nil
}

// confirmBases reports whether the checksum of a segment confirms the base offsets of all its batches. The checksum in
// the header of a damaged batch stands in for its records. If that fails, this checksum may be what is damaged.
func (l *Log) confirmBases(t *env.Task, s *segment, found []foundBatch) bool {
	for _, resum := range [...]bool{false, true} {
		sum := uint32(0)
		for _, b := range found {
			if b.intact {
				sum = record.ExtendSum(sum, b.bytes)
			} else {
				sum = record.ExtendSumAsFramed(sum, b.bytes, int32(termAt(l.state.terms, b.base)), resum)
			}
		}
		if sum == s.Sum {
			return true
		}
	}
	sum := uint32(0)
	for _, b := range found {
		sum = crc32.Update(sum, castagnoli, b.bytes)
	}
	unpaused := 0
	return correctBase(found, sum^s.Sum, s.Base, s.End, func(b *foundBatch) int {
		if unpaused += len(b.bytes); unpaused >= scanBytes { // the search must not hold up the event loop
			unpaused = 0
			t.Await(l.env.Clock.Post)
		}
		return len(b.bytes)
	})
}

// correctBase looks for the flipped bit of a base offset that explains a wrong checksum. If exactly one does, and
// leaves its batch between its neighbours, correctBase gives that batch its true offset and marks it as damaged.
//
// `wrong` is the exclusive or of the checksum and the right one. The function `summed` returns how many bytes of a
// batch the checksum covers. All batches lie between the offsets `from` and `end`.
func correctBase(found []foundBatch, wrong uint32, from, end int64, summed func(*foundBatch) int) bool {
	var culprit *foundBatch
	var base int64
	for i := len(found) - 1; i >= 0; i-- {
		b := &found[i]
		least := from
		if i > 0 {
			least = found[i-1].next()
		}
		wrong = unsum(wrong, summed(b)-baseOffsetBytes)
		for shift := 0; shift < 8*baseOffsetBytes; shift += 8 {
			wrong = unsum(wrong, 1)
			flipped := b.base ^ int64(wrong)<<shift
			if wrong > 0xff || bits.OnesCount32(wrong) != 1 || flipped < least || flipped > end-b.offsets {
				continue
			}
			if culprit != nil {
				return false
			}
			culprit = b
			base = flipped
		}
		end = b.base
	}
	if culprit != nil {
		culprit.base = base
		culprit.intact = false
	}
	return culprit != nil
}

// unsum runs the difference of two checksums backwards over n equal bytes. A CRC is linear, so at the only byte in
// which the two inputs differ, the result is the difference of these bytes.
func unsum(difference uint32, n int) uint32 {
	for range 8 * n {
		carry := difference >> 31
		difference = (difference^carry*crc32.Castagnoli)<<1 | carry
	}
	return difference
}

// hasEpoch reports whether the batch at an offset may have a leader epoch. Those of trimmed batches are not known.
func (s *state) hasEpoch(offset int64, epoch int32) bool {
	return (len(s.terms) > 0 && offset < s.terms[0].Start) || termAt(s.terms, offset) == uint64(epoch)
}
