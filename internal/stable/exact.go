package stable

import (
	"bytes"
	"math"
	"reflect"
	"unsafe"
)

// keeps says what an encoder keeps beyond the plain encoding.
type keeps uint8

const (
	keepsMoments keeps = iota
	keepsZones
	keepsAll
)

// WithZones returns a Codec that also keeps the zones of times, except for time.Local, which means something else on
// another machine. Each Codec of this package decodes its bytes; those of release 741a8ce1 do not.
func (c *Codec[T]) WithZones() *Codec[T] {
	if !c.times && c.keeps == keepsMoments {
		return c
	}
	with := *c
	with.keeps = keepsZones
	return &with
}

// HasTimes reports whether a part of T is a time.Time. If not, WithZones changes nothing.
func (c *Codec[T]) HasTimes() bool { return c.times }

// Exact returns a Codec that also keeps all zones, the capacities of slices, and which parts share memory. If a
// value has none of these, its bytes are the plain ones. Otherwise, only such a Codec decodes them.
func (c *Codec[T]) Exact() *Codec[T] {
	with := *c
	with.keeps = keepsAll
	return &with
}

// Warning returns a Codec that calls warn for each field of which it cannot keep something, whenever it encodes a
// value. The text begins with the name of the field.
func (c *Codec[T]) Warning(warn func(text string)) *Codec[T] {
	with := *c
	with.warn = warn
	return &with
}

// exactMark begins the exact encoding. It is a 0 with a needless second byte, so no plain encoding of a type with
// references begins like this.
var exactMark = []byte{0x80, 0}

// survey finds out what the value shares, and chooses the encoding.
func (c *Codec[T]) survey(e *encoder, v *T) {
	s := newSurvey(c.fields)
	if c.warn != nil {
		type warning struct {
			field *field
			text  string
		}
		warned := map[warning]bool{}
		s.warn = func(f *field, text string) {
			if !warned[warning{f, text}] {
				warned[warning{f, text}] = true
				c.warn(f.path + " " + text)
			}
		}
	}
	l := newLayout(s, c.plan, unsafe.Pointer(v))
	shares := len(l.blocks) > 0 || len(l.sharedMaps) > 0
	if c.keeps != keepsAll {
		l.warnOfPlain()
		l.copies = l.copies || shares || l.location // the survey does not enter a *time.Location
	} else if e.exact = shares || l.spare || l.location; e.exact {
		e.b = append(e.b, exactMark...)
	}
	l.seen, l.spans, l.messages, l.work = nil, nil, nil, nil
	for _, b := range l.blocks {
		b.spans = nil
	}
	e.layout = l
}

// readMark finds out whether the bytes have the exact encoding.
func (d *decoder) readMark() {
	if len(d.b) < len(exactMark) {
		d.fill(uint64(len(exactMark)))
	}
	d.b, d.exact = bytes.CutPrefix(d.b, exactMark)
	d.dropped = map[object]unsafe.Pointer{}
}

// inBlock writes `mark` and the place of a span, if the span is in a block.
func (e *encoder) inBlock(mark uint64, s span) bool {
	b := e.layout.blockAt(s.at)
	if b == nil || s.begin() == s.end() {
		return false
	}
	var few [4]step
	path := b.locate(few[:0], &s)
	if path == nil {
		return false
	}
	e.uvarint(mark)
	if e.refer(object{unsafe.Pointer(b), &blockPlan}, 0) {
		e.typeOf(b, s.via.elem.leaf, len(path) == 1)
		e.uvarint(uint64(b.count))
	}
	for _, one := range path {
		if one.field != nil {
			e.name(one.field)
		}
		e.uvarint(uint64(one.index))
	}
	e.uvarint(endOfStruct)
	e.uvarint(uint64(s.via.elem.leaves()))
	return true
}

// typeOf writes the type of a block's elements: 0 if it is that of the first reference, and otherwise the length of
// the route to it plus 1, and the fields of the route.
func (e *encoder) typeOf(b *block, first *plan, outermost bool) {
	if outermost && first == b.leaf {
		e.uvarint(0)
		return
	}
	route, known := e.routes[b.leaf]
	if !known {
		if e.routes == nil {
			e.routes = map[*plan][]*field{}
		}
		route = e.layout.route(b.leaf)
		e.routes[b.leaf] = route
	}
	e.uvarint(uint64(len(route)) + 1)
	for _, f := range route {
		if f != nil {
			e.name(f)
		}
	}
}

func (d *decoder) typeOf(first *plan) *plan {
	n := d.uvarint()
	if n == 0 {
		return first
	}
	p := d.root
	for i := uint64(1); i < min(n, math.MaxUint16) && d.err == nil; i++ {
		if p.elem != nil {
			p = p.elem
		} else if f := d.name(p); f != nil {
			p = f.plan
		} else {
			d.fail("shared memory has a type that %v does not lead to", p.typ)
		}
	}
	return p.leaf
}

// block reads a reference to a block. It returns nil after an error.
func (d *decoder) block(first *plan) *block {
	if n := d.uvarint(); n > 0 {
		return (*block)(d.earlier(n-1, &blockPlan))
	}
	b := &block{leaf: d.typeOf(first)}
	if b.count = d.capacity(d.uvarint(), b.leaf); d.err != nil {
		return nil
	}
	b.base = reflect.MakeSlice(reflect.SliceOf(b.leaf.typ), b.count, b.count).UnsafePointer()
	d.objects = append(d.objects, object{unsafe.Pointer(b), &blockPlan})
	return b
}

// place reads what inBlock has written after the mark. It returns the address, and how many elements fit there.
func (d *decoder) place(elem *plan) (at unsafe.Pointer, room uint64) {
	b := d.block(elem.leaf)
	if b == nil {
		return nil, 0
	}
	at, leaf, count := b.base, b.leaf, uint64(b.count)
	for {
		index := d.uvarint()
		if index >= count {
			d.fail("a reference to element %d of %d", index, count)
			return nil, 0
		}
		at, count = unsafe.Add(at, uintptr(index)*leaf.size), count-index
		f := d.name(leaf)
		if f == nil {
			break
		}
		if leaf, count = f.plan.leaf, uint64(f.plan.leaves()); f.dropped {
			at = d.instead(f, at)
		} else {
			at = unsafe.Add(at, f.offset)
		}
	}
	if n := d.uvarint(); n == 0 || n != uint64(elem.leaves()) || !leaf.sameMemory(elem.leaf) || count < n {
		d.fail("a reference to %v shares its memory with %v; the two had one type when they were written", elem.typ, leaf.typ)
		return nil, 0
	}
	return at, count / uint64(elem.leaves())
}

// capacity checks a number of elements for which no bytes need follow.
func (d *decoder) capacity(n uint64, elem *plan) int {
	const maxBytes = min(1<<40, math.MaxInt)
	if n > math.MaxInt || elem.size > 0 && n > maxBytes/uint64(elem.size) {
		d.fail("room for %d elements of %v", n, elem.typ)
		return 0
	}
	return int(n)
}

// blockPlan is the plan for the elements of a block. Its functions get a *block.
var blockPlan = plan{
	encode: func(e *encoder, at unsafe.Pointer) {
		b, last := (*block)(at), 0
		e.uvarint(uint64(len(b.runs)))
		for _, r := range b.runs {
			e.uvarint(uint64(r.begin - last))
			e.uvarint(uint64(r.end - r.begin))
			e.elements(b.leaf, b.element(r.begin), r.end-r.begin)
			last = r.end
		}
	},
	decode: func(d *decoder, at unsafe.Pointer) {
		b, last := (*block)(at), 0
		for runs := d.length(d.uvarint()); runs > 0 && d.err == nil; runs-- {
			gap, count := d.uvarint(), d.length(d.uvarint())
			if gap >= uint64(b.count-last) || count > b.count-last-int(gap) {
				d.fail("shared memory has more than %d elements", b.count)
				return
			}
			d.elements(b.leaf, b.element(last+int(gap)), count)
			last += int(gap) + count
		}
	},
}
