package wal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// The checksum of a batch does not cover its base offset. In most segments a wrong one is noticed, because each
// batch begins where the previous one ends. A compacted segment has gaps, into which a flipped bit could move a
// batch. So each entry of its index has a checksum of the base offsets of the batches up to the next entry.

// A batch begins with its base offset and the length of its remaining bytes.
const (
	baseOffsetBytes  = 8
	batchPrefixBytes = baseOffsetBytes + 4
)

var errWrongBases = errors.New("the base offsets of the batches do not match the index")

// addCompacted is like add, for a batch of a compacted segment.
func (x *index) addCompacted(batch []byte, offset, pos, interval int64) {
	x.add(offset, pos, interval)
	if len(x.bases) < len(x.entries) {
		x.bases = append(x.bases, 0)
	}
	last := len(x.bases) - 1
	x.bases[last] = crc32.Update(x.bases[last], castagnoli, batch[:baseOffsetBytes])
}

// verifyBases checks the base offsets in a window of a compacted segment, which begins at the entry `from`. It returns
// the window up to the last entry in it, because later batches cannot be checked. With an error, it returns the
// position of the entry whose batches are wrong.
func (x *index) verifyBases(from indexEntry, window []byte, segmentBytes int64) (good []byte, pos int64, err error) {
	begin := int64(0)
	for i := countBelow(x.entries, from.Pos); i < len(x.entries); i++ {
		end := segmentBytes - from.Pos
		if i+1 < len(x.entries) {
			end = x.entries[i+1].Pos - from.Pos
		}
		if end > int64(len(window)) {
			break
		}
		if sum, whole := sumOfBases(window[begin:end]); !whole || sum != x.bases[i] {
			return nil, x.entries[i].Pos, errWrongBases
		}
		begin = end
	}
	return window[:begin], 0, nil
}

// sumOfBases returns the checksum of the base offsets in p, and whether p consists of whole batches.
func sumOfBases(p []byte) (sum uint32, whole bool) {
	for len(p) >= batchPrefixBytes {
		length := batchPrefixBytes + int64(binary.BigEndian.Uint32(p[baseOffsetBytes:]))
		if length > int64(len(p)) {
			return 0, false
		}
		sum = crc32.Update(sum, castagnoli, p[:baseOffsetBytes])
		p = p[length:]
	}
	return sum, len(p) == 0
}

// lacksBases reports whether an earlier release has written this index for the compacted segment e.
func (x *index) lacksBases(e extent) bool { return e.Compacted && len(x.bases) == 0 }
