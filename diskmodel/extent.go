package diskmodel

import (
	"math"
	"slices"
	"sort"
)

// extent is the range [off, end) of a file.
type extent struct{ off, end int64 }

// forever is the end of an extent that has no upper bound.
const forever = math.MaxInt64

// extents is a set of bytes as sorted ranges that do not overlap or touch.
type extents []extent

// overlapping returns the indexes [first, last) of the ranges that overlap [off, end).
func (x extents) overlapping(off, end int64) (first, last int) {
	first = sort.Search(len(x), func(i int) bool { return x[i].end > off })
	last = sort.Search(len(x), func(i int) bool { return x[i].off >= end })
	return first, last
}

// overlaps reports whether any byte of [off, end) is in the set.
func (x extents) overlaps(off, end int64) bool {
	first, last := x.overlapping(off, end)
	return first < last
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

// without returns the set without the range [off, end). Like slices.Delete, it changes x.
func (x extents) without(off, end int64) extents {
	first, last := x.overlapping(off, end)
	if off >= end || first == last {
		return x
	}
	rest := make(extents, 0, 2)
	if x[first].off < off {
		rest = append(rest, extent{x[first].off, off})
	}
	if x[last-1].end > end {
		rest = append(rest, extent{end, x[last-1].end})
	}
	return slices.Replace(x, first, last, rest...)
}

// bytesIn returns how many bytes of [off, end) are in the set.
func (x extents) bytesIn(off, end int64) (bytes int64) {
	for _, e := range x {
		bytes += max(min(e.end, end)-max(e.off, off), 0)
	}
	return bytes
}
