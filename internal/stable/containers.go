package stable

import (
	"reflect"
	"unsafe"
)

// The first number of a pointer. In the exact encoding, inSharedMemory comes before the earlier variables.
const (
	nilPointer = iota
	newVariable
	inSharedMemory
)

// refer writes `first` for a new object, which is then encoded later, or first+1+n for the n-th object so far. It
// reports whether the object is new.
func (e *encoder) refer(o object, first uint64) bool {
	n, known := e.objects[o]
	if known {
		e.uvarint(first + 1 + n)
		return false
	}
	e.uvarint(first)
	e.postpone(o, true)
	return true
}

// postpone gives an object its number. Only one that may be referred to again has to be remembered.
func (e *encoder) postpone(o object, remember bool) {
	if remember {
		if e.objects == nil {
			e.objects = map[object]uint64{}
		}
		e.objects[o] = e.numbered
	}
	e.numbered++
	e.later = append(e.later, o)
}

// earlier returns the address of the n-th object so far, or nil after an error.
func (d *decoder) earlier(n uint64, p *plan) unsafe.Pointer {
	if n < uint64(len(d.objects)) && d.objects[n].at == nil && n >= d.begun { // only a skipped field has referred to it
		d.objects[n] = object{reflect.New(p.typ).UnsafePointer(), p}
	}
	if n >= uint64(len(d.objects)) || d.objects[n].plan != p {
		d.fail("a pointer to variable %d, which has another type or does not exist", n)
		return nil
	}
	return d.objects[n].at
}

// firstEarlier returns the number with which a pointer refers to the first variable.
func firstEarlier(exact bool) uint64 {
	if exact {
		return inSharedMemory + 1
	}
	return newVariable + 1
}

// pointer is the plan for pointers to variables with the plan elem.
func (p *plan) pointer(elem *plan) {
	p.zero = func(at unsafe.Pointer) bool { return *(*unsafe.Pointer)(at) == nil }
	p.encode = func(e *encoder, at unsafe.Pointer) {
		to := object{*(*unsafe.Pointer)(at), elem}
		if to.at == nil {
			e.uvarint(nilPointer)
			return
		}
		if e.exact && e.inBlock(inSharedMemory, span{at: to.at, len: 1, cap: 1, via: p}) {
			return
		}
		if n, known := e.objects[to]; known {
			e.uvarint(firstEarlier(e.exact) + n)
			return
		}
		e.uvarint(newVariable)
		// All variables without a size may have the same address.
		e.postpone(to, elem.size > 0 && (e.layout == nil || e.layout.copies || e.layout.repeated[to.at]))
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		switch n, to := d.uvarint(), (*unsafe.Pointer)(at); {
		case n == nilPointer:
		case n == newVariable:
			*to = reflect.New(elem.typ).UnsafePointer()
			d.objects = append(d.objects, object{*to, elem}) // Decode reads the variable later
		case n == inSharedMemory && d.exact:
			*to, _ = d.place(elem)
		default:
			*to = d.earlier(n-firstEarlier(d.exact), elem)
		}
	}
}

// sliceHeader is the memory of a slice.
type sliceHeader struct {
	data     unsafe.Pointer
	len, cap int
}

// The first number of a slice in the exact encoding. Higher ones have its length, and whether it has more capacity.
const (
	sharedSlice = iota + 1
	firstOwnSlice
)

func (p *plan) slice(elem *plan) {
	p.zero = func(at unsafe.Pointer) bool { return (*sliceHeader)(at).data == nil }
	p.encode = func(e *encoder, at unsafe.Pointer) {
		s := (*sliceHeader)(at)
		switch length := uint64(s.len); {
		case s.data == nil:
			e.uvarint(0)
		case !e.exact:
			e.uvarint(length + 1)
		case e.inBlock(sharedSlice, span{at: s.data, len: s.len, cap: s.cap, via: p}):
			e.uvarint(length)
			e.uvarint(uint64(s.cap))
			return
		case s.cap == s.len:
			e.uvarint(firstOwnSlice + 2*length)
		default:
			e.uvarint(firstOwnSlice + 2*length + 1)
			e.uvarint(uint64(s.cap))
		}
		e.elements(elem, s.data, s.len)
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		switch n := d.uvarint(); {
		case n == 0:
		case !d.exact:
			d.slice(p, at, n-1, n-1)
		case n == sharedSlice:
			data, room := d.place(elem)
			if length, capacity := d.uvarint(), d.uvarint(); length > capacity || capacity > room {
				d.fail("a slice has %d of %d elements where %d fit", length, capacity, room)
			} else {
				*(*sliceHeader)(at) = sliceHeader{data, int(length), int(capacity)}
			}
		case (n-firstOwnSlice)%2 == 0:
			d.slice(p, at, (n-firstOwnSlice)/2, 0)
		default:
			d.slice(p, at, (n-firstOwnSlice)/2, d.uvarint())
		}
	}
}

// slice makes a slice, and reads its elements.
func (d *decoder) slice(p *plan, at unsafe.Pointer, length, capacity uint64) {
	count := d.length(length)
	room := d.capacity(max(length, capacity), p.elem)
	if d.err != nil {
		return
	}
	if p.letter == 'y' {
		*(*[]byte)(at) = make([]byte, count, room)
	} else {
		p.value(at).Set(reflect.MakeSlice(p.typ, count, room))
	}
	d.elements(p.elem, (*sliceHeader)(at).data, count)
}

// elements writes the elements of a slice or block.
func (e *encoder) elements(elem *plan, first unsafe.Pointer, count int) {
	if elem.letter == 'u' && elem.size == 1 {
		b := unsafe.Slice((*byte)(first), count)
		for ; len(b) > e.limit; b = b[e.limit:] {
			e.b = append(e.b, b[:e.limit]...)
			e.spill()
		}
		e.b = append(e.b, b...)
		return
	}
	for i := 0; i < count && e.err == nil; i++ {
		elem.encode(e, unsafe.Add(first, uintptr(i)*elem.size))
		e.spill()
	}
}

func (d *decoder) elements(elem *plan, first unsafe.Pointer, count int) {
	if elem.letter == 'u' && elem.size == 1 {
		for b := unsafe.Slice((*byte)(first), count); len(b) > 0 && d.err == nil; {
			b = b[copy(b, d.take(uint64(min(len(b), bufferBytes)))):]
		}
		return
	}
	for i := 0; i < count && d.err == nil; i++ {
		elem.decode(d, unsafe.Add(first, uintptr(i)*elem.size))
	}
}

func (p *plan) array(elem *plan) {
	size, count := elem.typ.Size(), p.typ.Len()
	p.zero = func(at unsafe.Pointer) bool {
		for i := range count {
			if !elem.zero(unsafe.Add(at, uintptr(i)*size)) {
				return false
			}
		}
		return true
	}
	p.encode = func(e *encoder, at unsafe.Pointer) {
		e.uvarint(uint64(count))
		for i := range count {
			elem.encode(e, unsafe.Add(at, uintptr(i)*size))
			e.spill()
		}
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		if n := d.uvarint(); n != uint64(count) && d.err == nil {
			d.fail("an array has %d elements and should have %d", n, count)
		}
		for i := 0; i < count && d.err == nil; i++ {
			elem.decode(d, unsafe.Add(at, uintptr(i)*size))
		}
	}
}

// isBytes reports whether a type is a slice of plain bytes.
func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && ownEncoding(t.Elem()) == nil
}
