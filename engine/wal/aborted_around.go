package wal

import (
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// This file lets readers of committed records use a segment that is damaged for good (see ReadAround). Its index, which
// lists the aborted transactions, cannot be built again.

// unknownProducer stands for the producer of a damaged batch that may be the marker of an aborted transaction.
const unknownProducer = -1

// abortedAround returns an index that has only the aborted transactions of such a segment. It returns nil for other
// segments, and if a marker from the offset `from` on may be among the damaged batches.
func (l *Log) abortedAround(t *env.Task, s *segment, from int64) *index {
	known := s.intact
	if known == nil || (s.index != nil && s.unloaded == nil) {
		return nil
	}
	if known.aborted == nil {
		r := &batchReader{l: l, s: s}
		markers := r.intactMarkers(t)
		if r.failed { // the error may pass, so only this reader uses the result
			known = &index{}
		}
		known.aborted = markers
	}
	if slices.ContainsFunc(known.aborted[known.abortedFrom(from):], func(a Aborted) bool {
		return a.ProducerID == unknownProducer
	}) {
		return nil
	}
	if s.index == nil {
		return known
	}
	if s.unloaded == nil { // another reader has loaded the index meanwhile
		return s.index
	}
	return &index{aborted: slices.Concat(known.aborted, s.index.aborted)}
}

// intactMarkers reads the part of a segment whose index is not in memory, and returns the transactions that it aborts.
// The result is not nil. A damaged batch is no such marker if it has another length.
func (r *batchReader) intactMarkers(t *env.Task) []Aborted {
	s := r.s
	all := []Aborted{}
	unsure := Aborted{ProducerID: unknownProducer, Marker: math.MaxInt64}
	e := s.extent
	if s.unloaded != nil {
		e = *s.unloaded
	}
	markerBytes := int64(len(record.Marker{}.Batch()))
	at := indexEntry{Offset: s.Base}
	for skipped := false; at.Pos < e.Bytes; {
		batch, next, err := r.batch(t, at)
		if err == nil {
			h, _ := record.ParseHeader(batch) // the batch is verified
			if a, aborts := abortedBy(batch, &h); aborts {
				all = append(all, a)
			}
			at = indexEntry{Offset: next, Pos: at.Pos + int64(len(batch))}
			skipped = false
			continue
		}
		after, ok := r.after(t, at, math.MaxInt64)
		if !ok || skipped { // only an intact batch or the end confirms the length of a damaged one
			return append(all, unsure)
		}
		if after.Pos-at.Pos == markerBytes {
			all = append(all, Aborted{ProducerID: unknownProducer, Marker: at.Offset})
		}
		at = after
		skipped = true
	}
	if at != (indexEntry{Offset: e.End, Pos: e.Bytes}) {
		return append(all, unsure)
	}
	return all
}

// BeforeTransactions returns the batches before the first one that has records of a transaction.
func BeforeTransactions(batches []byte) []byte {
	n := 0
	for n < len(batches) {
		h, err := record.ParseHeader(batches[n:])
		if err != nil || (h.Transactional() && !h.Control()) {
			break
		}
		n += h.Bytes
	}
	return batches[:n]
}
