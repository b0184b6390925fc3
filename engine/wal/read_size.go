package wal

import "sort"

// DiskBytes estimates how many bytes Read would return from the disk. The result is 0 if the batch that holds
// `offset` is in memory, or if the log has no such batch. It is too low only if that batch is larger than
// maxBytes and the index of its segment is not loaded.
func (l *Log) DiskBytes(offset int64, maxBytes int) int64 {
	if l.dead || !l.opened || l.tail.covers(offset) {
		return 0
	}
	s := l.segmentAt(offset)
	if s == nil {
		return 0
	}
	s = s.stored(offset)
	left, most := s.Bytes, int64(max(maxBytes, 1))
	if s.index != nil && s.unloaded == nil {
		from, to := s.index.span(offset, s.Bytes)
		left, most = s.Bytes-from.Pos, max(most, to-from.Pos)
	}
	next := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].End > s.End })
	for _, later := range l.segments[next:] {
		if left >= most {
			break
		}
		left += later.Bytes
	}
	return min(left, most)
}
