package wal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"sort"
)

// index is a sparse map from offsets to positions in one segment. It has an entry for the first
// batch. After that, it has an entry for each batch that begins at least
// Settings.IndexIntervalBytes after the batch of the previous entry. So replicas with equal
// segments have equal indexes.
type index struct {
	entries []indexEntry
	aborted []Aborted // in the order of their markers
	bases   []uint32  // only for a compacted segment: a checksum for each entry (index_bases.go)
	// prior is 0 if all entries of the index are in memory, in the field `entries`. Otherwise the
	// older entries are only in the index file, and prior is 1 plus the Pos of the last one of them.
	prior int64
}

// indexEntry says that the batch with base offset Offset begins at Pos.
type indexEntry struct {
	Offset int64
	Pos    int64
}

// add adds an entry for the batch at `pos`, unless the previous entry is less than `interval` bytes
// before `pos`.
func (x *index) add(offset, pos, interval int64) {
	if last := x.last(); last >= 0 && pos-last < interval {
		return
	}
	x.entries = append(x.entries, indexEntry{Offset: offset, Pos: pos})
}

// last returns the field Pos of the last entry, or -1 if the index is empty. If the last entry is
// only in the index file, its Pos is known from the field `prior`.
func (x *index) last() int64 {
	if n := len(x.entries); n > 0 {
		return x.entries[n-1].Pos
	}
	return x.prior - 1
}

// span returns the last entry at or below `offset`, and the position of the next entry. If there is
// no next entry, that position is the length of the segment. The batch that covers `offset` lies
// between the two positions.
func (x *index) span(offset, segmentBytes int64) (from indexEntry, to int64) {
	i := sort.Search(len(x.entries), func(i int) bool { return x.entries[i].Offset > offset })
	if i == 0 {
		panic(fmt.Sprintf("wal: offset %d is below the segment's index", offset))
	}
	to = segmentBytes
	if i < len(x.entries) {
		to = x.entries[i].Pos
	}
	return x.entries[i-1], to
}

// window returns the part of a segment that has the batch which covers `offset`, and all further batches that
// fit into maxBytes together with it. It has little else, because each batch begins less than `interval` bytes
// after an entry.
func (x *index) window(offset, maxBytes, segmentBytes, interval int64) (from indexEntry, to int64) {
	from, spanEnd := x.span(offset, segmentBytes)
	begin := from.Pos // the first batch begins here at the latest
	if from.Offset != offset {
		begin = min(begin+interval, spanEnd)
	}
	if maxBytes >= segmentBytes-begin {
		return from, segmentBytes
	}
	bound := begin + maxBytes
	last := x.entries[countBelow(x.entries, bound+1)-1]
	return from, min(segmentBytes, max(spanEnd, min(bound, last.Pos+interval)))
}

// Format of an index file; see the package comment.
const (
	indexMagic       = 0x5849574c // "LWIX"
	indexVersion     = 2
	abortedVersion   = 3 // aborted transactions follow the entries
	basesVersion     = 4 // checksums of base offsets come last
	indexHeaderBytes = 48
	basesBytes       = 4
	abortedBytes     = 24
	indexEntryBytes  = 16
)

// encodeIndex returns the content of the index file of segment e.
func encodeIndex(e extent, x *index) []byte {
	version := uint32(indexVersion)
	if len(x.aborted) > 0 {
		version = abortedVersion
	}
	if len(x.bases) > 0 {
		version = basesVersion
	}
	dst := make([]byte, 0, indexHeaderBytes+len(x.entries)*indexEntryBytes+len(x.aborted)*abortedBytes+len(x.bases)*basesBytes)
	dst = binary.LittleEndian.AppendUint32(dst, indexMagic)
	dst = binary.LittleEndian.AppendUint32(dst, version)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(e.Base))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(e.Bytes))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(e.Interval))
	dst = binary.LittleEndian.AppendUint32(dst, e.Sum)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(x.entries)))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(x.aborted)))
	sumAt := len(dst)
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	for _, entry := range x.entries {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(entry.Offset))
		dst = binary.LittleEndian.AppendUint64(dst, uint64(entry.Pos))
	}
	for _, a := range x.aborted {
		for _, v := range [...]int64{a.ProducerID, a.First, a.Marker} {
			dst = binary.LittleEndian.AppendUint64(dst, uint64(v))
		}
	}
	for _, sum := range x.bases {
		dst = binary.LittleEndian.AppendUint32(dst, sum)
	}
	binary.LittleEndian.PutUint32(dst[sumAt:], sumAround(dst, sumAt))
	return dst
}

// parseIndex reads an index file and checks that it belongs to segment e.
func parseIndex(p []byte, e extent) (*index, error) {
	u32 := func(at int) uint64 { return uint64(binary.LittleEndian.Uint32(p[at:])) }
	i64 := func(at int) int64 { return int64(binary.LittleEndian.Uint64(p[at:])) }
	entryBytes := uint64(indexEntryBytes)
	if len(p) >= indexHeaderBytes && u32(4) == basesVersion {
		entryBytes += basesBytes
	}
	if len(p) < indexHeaderBytes || indexHeaderBytes+u32(36)*entryBytes+u32(40)*abortedBytes != uint64(len(p)) {
		return nil, fmt.Errorf("%w: index of %d bytes", ErrDamaged, len(p))
	}
	count := int(u32(36))
	abortedAt := indexHeaderBytes + count*indexEntryBytes
	x := &index{entries: make([]indexEntry, 0, count)}
	basesAt := abortedAt + int(u32(40))*abortedBytes
	for at := abortedAt; at < basesAt; at += abortedBytes {
		x.aborted = append(x.aborted, Aborted{i64(at), i64(at + 8), i64(at + 16)})
	}
	for at := basesAt; at < len(p); at += basesBytes {
		x.bases = append(x.bases, uint32(u32(at)))
	}
	for at := indexHeaderBytes; at < abortedAt; at += indexEntryBytes {
		entry := indexEntry{Offset: i64(at), Pos: i64(at + 8)}
		if err := x.follows(entry, e); err != nil {
			return nil, err
		}
		x.entries = append(x.entries, entry)
	}
	if count == 0 {
		return nil, fmt.Errorf("%w: index without entries", ErrDamaged)
	}
	// The other fields and the checksum are right if encoding x again gives the same bytes.
	if again := encodeIndex(e, x); string(again) != string(p) {
		return nil, fmt.Errorf("%w: index does not match its checksum or segment %d", ErrDamaged, e.Base)
	}
	return x, nil
}

// indexSubject returns the segment that an index file belongs to, as the header of the file
// describes it. It does not verify the file.
func indexSubject(p []byte) (extent, error) {
	if len(p) < indexHeaderBytes {
		return extent{}, fmt.Errorf("%w: index of %d bytes", ErrDamaged, len(p))
	}
	u64 := func(at int) int64 { return int64(binary.LittleEndian.Uint64(p[at:])) }
	return extent{
		Base: u64(8), End: math.MaxInt64, Bytes: u64(16), Interval: u64(24), Sum: binary.LittleEndian.Uint32(p[32:]),
	}, nil
}

// outdated reports whether an index file is good, but of no use for segment e. Such a file is not damaged. It was
// written by an earlier release (lacksBases), or when the segment had another length. The latter exists after a crash
// between the two steps of a checkpoint: first the index files are written, then the record.
func outdated(p []byte, e extent) bool {
	of, err := indexSubject(p)
	if err != nil {
		return false
	}
	x, err := parseIndex(p, of)
	return err == nil && of.Base == e.Base && (of.Bytes != e.Bytes || x.lacksBases(e))
}

// follows returns an error if `entry` cannot be the next one in the index of segment e.
func (x *index) follows(entry indexEntry, e extent) error {
	first := indexEntry{Offset: e.Base}
	ok := entry == first
	if n := len(x.entries); n > 0 {
		last := x.entries[n-1]
		ok = entry.Offset > last.Offset && entry.Offset < e.End && entry.Pos > last.Pos && entry.Pos < e.Bytes
	}
	if !ok {
		return fmt.Errorf("%w: index entry %d: offset %d at %d", ErrDamaged, len(x.entries), entry.Offset, entry.Pos)
	}
	return nil
}

// sumAround returns the CRC32C of p without the four bytes at sumAt.
func sumAround(p []byte, sumAt int) uint32 {
	return crc32.Update(crc32.Checksum(p[:sumAt], castagnoli), castagnoli, p[sumAt+4:])
}
