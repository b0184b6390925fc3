package stable

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"
	"sort"
	"unsafe"
)

// layout says which memory several references of a value share.
type layout struct {
	*survey
	root     *plan
	blocks   []*block                // in the order of their addresses
	repeated map[unsafe.Pointer]bool // variables to which equal pointers refer, and nothing else
	copies   bool                    // some shared memory is written more than once
}

// block is memory that slices share, or into which a pointer points. It is an array whose elements are no arrays.
type block struct {
	base  unsafe.Pointer
	leaf  *plan // of the elements
	count int
	runs  []run  // the elements that a reference reaches without growing; the others are not kept
	spans []span // only while encoding
}

// run is the elements from begin up to end, without end.
type run struct{ begin, end int }

// step leads to an element of the array in a field. Any other field is like an array of one element.
type step struct {
	field *field // nil for the block itself
	index int
}

// newLayout surveys a value.
func newLayout(s *survey, root *plan, at unsafe.Pointer) *layout {
	l := &layout{survey: s, root: root}
	s.walk(root, at)
	for l.findBlocks(); l.complete(); {
		l.findBlocks()
	}
	l.checkMessages()
	return l
}

func byAddress(a, b span) int { return cmp.Compare(a.begin(), b.begin()) }

// sortByAddress first deals many spans into buckets, in place, which is several times quicker than to compare them.
func sortByAddress(all []span) {
	if len(all) < 64 {
		slices.SortFunc(all, byAddress)
		return
	}
	low, high := all[0].begin(), all[0].begin()
	for i := range all {
		low, high = min(low, all[i].begin()), max(high, all[i].begin())
	}
	if low == high {
		return
	}
	shift := max(bits.Len64(uint64(high-low))-8, 0)
	var next, ends [256]int
	for i := range all {
		ends[(all[i].begin()-low)>>shift]++
	}
	for b := 1; b < len(ends); b++ {
		next[b], ends[b] = ends[b-1], ends[b-1]+ends[b]
	}
	begin := 0
	for b, end := range ends {
		for next[b] < end {
			i, to := next[b], (all[next[b]].begin()-low)>>shift
			all[i], all[next[to]] = all[next[to]], all[i]
			next[to]++
		}
		sortByAddress(all[begin:end])
		begin = end
	}
}

func (l *layout) findBlocks() {
	sortByAddress(l.spans)
	l.blocks, l.repeated = nil, map[unsafe.Pointer]bool{}
	for rest := l.spans; len(rest) > 0; {
		first, end, n := &rest[0], rest[0].end(), 1
		equal := first.via.letter == 'p'
		for ; n < len(rest) && rest[n].begin() < end; n++ {
			end = max(end, rest[n].end())
			equal = equal && rest[n].via.letter == 'p' && rest[n].via.elem == first.via.elem && rest[n].at == first.at
		}
		if n > 1 && equal {
			l.repeated[first.at] = true
		} else if n > 1 {
			l.blocks = append(l.blocks, newBlock(rest[:n:n]))
		}
		rest = rest[n:]
	}
}

// newBlock returns the block of overlapping spans. Variables overlap only if one contains the other, so the
// outermost type among the spans is that of the elements.
func newBlock(spans []span) *block {
	b := &block{spans: spans, leaf: spans[0].via.elem.leaf}
	for i := range spans {
		if p := spans[i].via.elem.leaf; p != b.leaf && cmp.Or(cmp.Compare(p.size, b.leaf.size), cmp.Compare(depthOf(p.typ), depthOf(b.leaf.typ)), b.leaf.number-p.number) > 0 {
			b.leaf = p
		}
	}
	for i := range spans {
		if s := &spans[i]; s.via.elem.leaf.sameMemory(b.leaf) {
			if b.base == nil {
				b.base = s.at
			}
			b.count = max(b.count, int((s.end()-uintptr(b.base))/b.leaf.size))
		}
	}
	return b
}

// depthOf returns how many structs and arrays are nested in a type.
func depthOf(t reflect.Type) (depth int) {
	switch t.Kind() {
	case reflect.Array:
		return depthOf(t.Elem()) + 1
	case reflect.Struct:
		for f := range t.Fields() {
			depth = max(depth, depthOf(f.Type)+1)
		}
	default:
	}
	return depth
}

// sameMemory reports whether pointers to the two types can be converted to each other.
func (p *plan) sameMemory(other *plan) bool {
	return p == other || p.size == other.size && reflect.PointerTo(p.typ).ConvertibleTo(reflect.PointerTo(other.typ))
}

// complete finds the runs of the blocks. A pointer to a field keeps the whole element, although it may be beyond the
// length of all slices. The survey then has to visit this element, and complete reports whether it has done so.
func (l *layout) complete() bool {
	var missed []span
	var path []step
	for _, b := range l.blocks {
		var whole []run
		var parts []span
		for _, s := range b.spans {
			if path = b.locate(path[:0], &s); path == nil {
				l.copies = true
				l.warn(s.field, "refers to memory inside of a "+b.leaf.typ.String()+" that is left out or has its own encoding, and will refer to a copy")
			} else if first := path[0].index; len(path) > 1 {
				b.runs = addRun(b.runs, run{first, first + 1})
				parts = append(parts, span{at: b.element(first), len: first, via: b.leaf, field: s.field})
			} else {
				r := run{first, first + s.len*s.via.elem.leaves()}
				b.runs, whole = addRun(b.runs, r), addRun(whole, r)
			}
		}
		for _, s := range parts {
			i := sort.Search(len(whole), func(i int) bool { return whole[i].end > s.len })
			if (i == len(whole) || whole[i].begin > s.len) && l.isNew(container{object{s.at, b.leaf}, 1}) {
				missed = append(missed, s)
			}
		}
	}
	for _, s := range missed {
		l.field = s.field
		l.walk(s.via, s.at)
	}
	return len(missed) > 0
}

// addRun adds a run that does not begin before the others.
func addRun(all []run, r run) []run {
	if n := len(all); n > 0 && r.begin <= all[n-1].end {
		all[n-1].end = max(all[n-1].end, r.end)
		return all
	}
	if r.begin == r.end {
		return all
	}
	return append(all, r)
}

func (b *block) element(i int) unsafe.Pointer { return unsafe.Add(b.base, uintptr(i)*b.leaf.size) }

// leaves returns the number of a type's innermost elements if it is an array, and otherwise 1.
func (p *plan) leaves() int { return int(p.size / max(p.leaf.size, 1)) }

// locate appends the steps that lead to a span. It returns nil if the span is not in the fields that are written.
func (b *block) locate(path []step, s *span) []step {
	var in *field
	leaf, size := b.leaf, uintptr(b.count)*b.leaf.size
	offset, length := s.begin()-uintptr(b.base), s.end()-s.begin()
	for offset < size && length <= size-offset {
		path = append(path, step{in, int(offset / leaf.size)})
		if offset %= leaf.size; offset == 0 && leaf.sameMemory(s.via.elem.leaf) {
			return path
		}
		i := slices.IndexFunc(leaf.fields, func(f field) bool { return !f.dropped && offset-f.offset < f.plan.size })
		if i < 0 {
			break
		}
		in = &leaf.fields[i]
		leaf, size, offset = in.plan.leaf, in.plan.size, offset-in.offset
	}
	return nil
}

// blockAt returns the block that has an address, or nil.
func (l *layout) blockAt(at unsafe.Pointer) *block {
	i := sort.Search(len(l.blocks), func(i int) bool { return uintptr(l.blocks[i].base) > uintptr(at) })
	if i == 0 || uintptr(at)-uintptr(l.blocks[i-1].base) >= uintptr(l.blocks[i-1].count)*l.blocks[i-1].leaf.size {
		return nil
	}
	return l.blocks[i-1]
}

// checkMessages warns of messages that are inside of another message, and that something else refers to as well.
func (l *layout) checkMessages() {
	slices.SortFunc(l.messages, byAddress)
	for i, m := range l.messages {
		const text = "shares a message with a field of a Protocol Buffers message, and will have a copy of it; store an id instead"
		if at, found := slices.BinarySearchFunc(l.spans, m, byAddress); found {
			l.warn(l.spans[at].field, text)
		} else if i > 0 && l.messages[i-1].at == m.at {
			l.warn(m.field, text)
		}
	}
}

// warnOfPlain warns of all that only the exact encoding keeps, except for capacities.
func (l *layout) warnOfPlain() {
	const until = ", which is not kept until all nodes run a version of Lockstep that can keep it"
	for _, f := range l.sharedMaps {
		l.warn(f, "shares a map"+until)
	}
	for _, b := range l.blocks {
		for _, s := range b.spans {
			l.warn(s.field, "shares memory"+until)
		}
	}
	if l.zone != nil {
		l.warn(l.zone, "has a time zone"+until)
	}
}

// route returns the fields that lead from the root to a type, with nil for each container between them. It uses only
// fields that the value has, because another version of the program may lack the others.
func (l *layout) route(to *plan) []*field {
	routes, queue := map[*plan][]*field{l.root: nil}, []*plan{l.root}
	for ; queue[0] != to; queue = queue[1:] {
		from := queue[0]
		add := func(next *plan, f *field) {
			if _, known := routes[next]; !known {
				routes[next], queue = append(slices.Clip(routes[from]), f), append(queue, next)
			}
		}
		if from.elem != nil {
			add(from.elem, nil)
		}
		for i := range from.fields {
			if f := &from.fields[i]; !f.dropped && l.leads[f.number] {
				add(f.plan, f)
			}
		}
	}
	return routes[to]
}
