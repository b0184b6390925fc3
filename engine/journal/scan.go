package journal

import (
	"errors"
	"slices"
)

// scanner reads the batches of one file. Each use of a file has its own incarnation, a random number.
// The scanner ignores batches with another incarnation, because they are from an earlier use.
type scanner struct {
	reader
	seq         uint64
	incarnation uint64
	process     uint32 // the highest one in the headers that were read; see file.process
}

// readBatch is a batch that was read from disk. The field `bytes` is valid until the next read.
type readBatch struct {
	header batchHeader
	dir    directory
	bytes  []byte
}

// headerAt returns the header at offset off. It returns an error if the header was written for
// another offset or in an earlier use of the file.
func (s *scanner) headerAt(off int64) (batchHeader, error) {
	h, err := parseHeader(s.at(off, headerBytes))
	if err != nil {
		return h, err
	}
	if h.incarnation != s.incarnation || h.seq != s.seq || h.offset != off || h.end() > s.size {
		return h, errPlace
	}
	s.process = max(s.process, h.process)
	return h, nil
}

// batchAt reads the batch at offset off and verifies all its checksums.
func (s *scanner) batchAt(off int64) (readBatch, error) {
	h, err := s.headerAt(off)
	if err != nil {
		return readBatch{}, err
	}
	if h.kind == batchHead {
		return readBatch{}, errPlace
	}
	b := readBatch{header: h, bytes: s.at(off, int(h.length))}
	if b.dir, err = firstDirectory(b.bytes, &h); err != nil {
		return b, err
	}
	if _, t, err := secondDirectory(b.bytes); err != nil {
		return b, err
	} else if t.offset != off || t.incarnation != s.incarnation || t.records != h.records {
		return b, errPlace
	}
	for i := range b.dir.len() {
		if _, err := b.record(i); err != nil {
			return b, err
		}
	}
	return b, nil
}

// record decodes record i of the batch.
func (b *readBatch) record(i int) (record, error) {
	g, start, length := b.dir.at(i)
	rec, err := parseRecord(b.dir.record(b.bytes, i), b.header.place().plus(start))
	if err == nil && (rec.group != g || recordHeaderBytes+len(rec.payload) != length) {
		err = errShape
	}
	return rec, err
}

// nextHeader returns the offset of the first valid header at offset off or after it. If there is
// none before offset `end`, it returns `end`.
func (s *scanner) nextHeader(off, end int64) int64 {
	for ; off < end; off += sectorBytes {
		if _, err := s.headerAt(off); err == nil {
			return off
		}
	}
	return end
}

// watermark returns the offset up to which the file is known to be durable. The head of the file
// contains such an offset (the parameter `claimed`), and so does the header of each later batch.
// The result is the highest of these offsets. The method looks for headers from the offset `from`
// on, and skips damaged ones.
func (s *scanner) watermark(from, claimed int64) int64 {
	for off := from; off < s.size; {
		h, err := s.headerAt(off)
		if err != nil || h.kind == batchHead {
			off += sectorBytes
			continue
		}
		if h.watermark.seq == s.seq {
			claimed = max(claimed, h.watermark.offset)
		}
		off += max(h.length, sectorBytes)
	}
	return min(claimed, roundUp(s.size))
}

// salvaged describes a damaged range [start, end) of durable bytes, and the batches in this range.
// Each batch has a directory that lists its records. The field `known` is false if one of these
// directories is lost.
type salvaged struct {
	start, end int64
	batches    []salvagedBatch
	known      bool
}

type salvagedBatch struct {
	offset, length int64
	dir            directory // a copy, because the next read overwrites the buffer
}

// salvage looks for batches in the damaged part of a file. This part begins at offset off. salvage
// reads the directory of each batch, which lists the batch's records.
//
// If the header of the first batch can be read, the damaged part is only this batch. Otherwise it
// extends to the next readable header, or to offset `end` if there is none. In this second case,
// salvage searches backwards from the end of the damaged part: each batch ends with a trailer that
// says where the batch begins.
func (s *scanner) salvage(off, end int64) salvaged {
	if h, err := s.headerAt(off); err == nil && h.kind != batchHead && h.end() <= end {
		w := salvaged{start: off, end: h.end()}
		b := s.at(off, int(h.length))
		dir, err := firstDirectory(b, &h)
		if err != nil {
			var t trailer
			if dir, t, err = secondDirectory(b); err == nil && (t.offset != off || t.incarnation != s.incarnation) {
				err = errPlace
			}
		}
		if err == nil {
			w.known = true
			w.batches = []salvagedBatch{{off, h.length, slices.Clone(dir)}}
		}
		return w
	}
	w := salvaged{start: off, end: s.nextHeader(off+sectorBytes, end)}
	at := w.end
	for at > off {
		b, ok := s.endingAt(at, off)
		if !ok {
			return w
		}
		w.batches = append(w.batches, b)
		at = b.offset
	}
	slices.Reverse(w.batches)
	w.known = true
	return w
}

// endingAt returns the batch that ends at offset `end`. It finds the batch by its trailer, and
// ignores a batch that begins before offset `least`.
func (s *scanner) endingAt(end, least int64) (salvagedBatch, bool) {
	t, err := parseTrailer(s.at(end-sectorBytes, sectorBytes))
	if err != nil || t.incarnation != s.incarnation || t.offset+t.length != end || t.offset < least {
		return salvagedBatch{}, false
	}
	dir, _, err := secondDirectory(s.at(t.offset, int(t.length)))
	if err != nil {
		return salvagedBatch{}, false
	}
	return salvagedBatch{t.offset, t.length, slices.Clone(dir)}, true
}

// mayHaveBeenDurable reports whether the invalid batch at the offset `tail` may have been durable.
// There are two such cases:
//   - The disk cannot read a sector of the batch. The batch may then have been complete.
//   - The disk cannot read the sector after the batch. The next batch may begin there, which would
//     prove that this batch was durable.
func (s *scanner) mayHaveBeenDurable(tail int64) bool {
	switch h, err := s.headerAt(tail); {
	case err == nil:
		return s.unreadIn(tail, h.end()+sectorBytes)
	case s.tornAt(tail):
		return s.unreadIn(tail, s.size)
	}
	return s.unreadIn(tail, tail+sectorBytes)
}

// tornAt reports whether a crash has interrupted the write of a batch at offset off. It must only be
// called if there is no valid batch at this offset. If a header or a trailer of a batch is there
// nevertheless, only a part of the batch was written.
func (s *scanner) tornAt(off int64) bool {
	if off >= s.size {
		return false
	}
	h, err := parseHeader(s.at(off, headerBytes))
	if !errors.Is(err, errMagic) && !errors.Is(err, errShort) && h.incarnation == s.incarnation {
		return true
	}
	for end := off + sectorBytes; end <= s.size; end += sectorBytes {
		t, err := parseTrailer(s.at(end-sectorBytes, sectorBytes))
		if err == nil && t.incarnation == s.incarnation && t.offset == off {
			return true
		}
	}
	return false
}
