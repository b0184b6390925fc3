package diskmodel

import "math"

// extent is the range [off, end) of a file.
type extent struct{ off, end int64 }

// forever is the end of an extent that has no upper bound.
const forever = math.MaxInt64

// extents is a set of bytes as sorted ranges that do not overlap or touch.
type extents []extent

// overlaps reports whether any byte of [off, end) is in the set.
func (x extents) overlaps(off, end int64) bool {
	for _, e := range x {
		if e.off < end && off < e.end {
			return true
		}
	}
	return false
}

// with returns the union of the set and [off, end).
func (x extents) with(off, end int64) extents {
	if off >= end {
		return x
	}
	out := make(extents, 0, len(x)+1)
	i := 0
	for ; i < len(x) && x[i].end < off; i++ {
		out = append(out, x[i])
	}
	for ; i < len(x) && x[i].off <= end; i++ {
		off, end = min(off, x[i].off), max(end, x[i].end)
	}
	return append(append(out, extent{off, end}), x[i:]...)
}

// without returns the set without the range [off, end).
func (x extents) without(off, end int64) extents {
	if off >= end || !x.overlaps(off, end) {
		return x
	}
	out := make(extents, 0, len(x)+1)
	for _, e := range x {
		if left := (extent{e.off, min(e.end, off)}); left.off < left.end {
			out = append(out, left)
		}
		if right := (extent{max(e.off, end), e.end}); right.off < right.end {
			out = append(out, right)
		}
	}
	return out
}

// bytesIn returns how many bytes of [off, end) are in the set.
func (x extents) bytesIn(off, end int64) (bytes int64) {
	for _, e := range x {
		bytes += max(min(e.end, end)-max(e.off, off), 0)
	}
	return bytes
}
