package diskmodel

import (
	"bytes"
	"slices"
)

// overlay is the damage of one file on the medium. The medium has the bytes that were written,
// except that some bits are inverted. The patches list these bits. Reads of unreadable bytes fail.
//
// Invariants:
//  1. The patches are sorted and do not overlap. Each one begins and ends with a byte that has a
//     wrong bit.
//  2. Only missing bytes can be after the end of the file on the medium.
type overlay struct {
	patches    []patch
	unreadable extents
	missing    extents // what LoseEnd has cut off; it reads as zeros if the file has grown again
}

// patch is a range with wrong bytes. A bit in mask is set if the medium has the wrong value for it.
type patch struct {
	off  int64
	mask []byte
	kind DamageKind
}

func (p *patch) end() int64 { return p.off + int64(len(p.mask)) }

func (o *overlay) empty() bool { return len(o.patches)+len(o.unreadable)+len(o.missing) == 0 }

// cover records which bits of a file are wrong on the medium: the bits that are set in `mask`. The
// first byte of `mask` is for the byte at the offset `off`. Earlier patches of these bytes are
// replaced.
func (o *overlay) cover(off int64, mask []byte, kind DamageKind) {
	o.uncover(off, off+int64(len(mask)))
	for _, p := range trimmed(patch{off, mask, kind}) {
		i, _ := slices.BinarySearchFunc(o.patches, p.off, func(q patch, off int64) int { return int(q.off - off) })
		o.patches = slices.Insert(o.patches, i, p)
	}
}

// uncover marks all bits of the bytes [off, end) as correct.
func (o *overlay) uncover(off, end int64) {
	touched := func(p patch) bool { return p.off < end && off < p.end() }
	if !slices.ContainsFunc(o.patches, touched) {
		return
	}
	out := make([]patch, 0, len(o.patches)+1)
	for _, p := range o.patches {
		if !touched(p) {
			out = append(out, p)
			continue
		}
		if p.off < off {
			out = append(out, trimmed(patch{p.off, p.mask[:off-p.off], p.kind})...)
		}
		if p.end() > end {
			out = append(out, trimmed(patch{end, p.mask[end-p.off:], p.kind})...)
		}
	}
	o.patches = out
}

// trimmed returns the patch without the undamaged bytes at its ends, or nothing if all bytes are
// undamaged.
func trimmed(p patch) []patch {
	right := bytes.TrimRight(p.mask, "\x00")
	mask := bytes.TrimLeft(right, "\x00")
	if len(mask) == 0 {
		return nil
	}
	return []patch{{p.off + int64(len(right)-len(mask)), mask, p.kind}}
}

// written removes all damage in [off, end), because these bytes were written again.
func (o *overlay) written(off, end int64) {
	o.uncover(off, end)
	o.unreadable, o.missing = o.unreadable.without(off, end), o.missing.without(off, end)
}

// flip inverts bits of one byte. If a patch already covers the byte, the patch keeps its kind.
// Otherwise the damage has the kind KindRot.
func (o *overlay) flip(off int64, bits byte) {
	mask, kind := []byte{bits}, KindRot
	for _, p := range o.patches {
		if p.off <= off && off < p.end() {
			p.mask[off-p.off] ^= bits
			mask, kind = slices.Clone(p.mask), p.kind
			o.cover(p.off, mask, kind)
			return
		}
	}
	o.cover(off, mask, kind)
}

// distort turns p, the bytes that were written at off, into the bytes that the medium has.
func (o *overlay) distort(p []byte, off int64) {
	for _, q := range o.patches {
		from, to := max(q.off, off), min(q.end(), off+int64(len(p)))
		for i := from; i < to; i++ {
			p[i-off] ^= q.mask[i-q.off]
		}
	}
}

// intact reports whether no byte of [off, end) is damaged.
func (o *overlay) intact(off, end int64) bool {
	for _, p := range o.patches {
		from, to := max(p.off, off), min(p.end(), end)
		if from < to && !isZero(p.mask[from-p.off:to-p.off]) {
			return false
		}
	}
	return !o.unreadable.overlaps(off, end) && !o.missing.overlaps(off, end)
}
