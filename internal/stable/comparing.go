package stable

import (
	"encoding/binary"
	"hash/crc32"
	"hash/fnv"
	"reflect"
	"unsafe"
)

// NewComparing returns a Codec whose bytes are only for comparing values; it cannot decode them. It ignores two
// differences between a value that was decoded and one that never was. An empty slice or map is like nil, because
// a field that was added to a type is nil in decoded values. Two pointers to one variable are like pointers to
// equal variables, unless their type can form cycles, because decoding separates a value from global variables.
func NewComparing[T any]() (*Codec[T], error) { return newCodec[T](true) }

// forComparing changes the plan of a container as NewComparing describes.
func (p *plan) forComparing(elem *plan, root bool) {
	switch p.typ.Kind() {
	case reflect.Slice, reflect.Map:
		encode := p.encode
		p.zero = func(at unsafe.Pointer) bool { return p.value(at).Len() == 0 }
		p.encode = func(e *encoder, at unsafe.Pointer) {
			if p.zero(at) {
				e.uvarint(0)
				return
			}
			encode(e, at)
		}
	case reflect.Pointer:
		if !reaches(elem.typ, p.typ, map[reflect.Type]bool{}) {
			p.encode = func(e *encoder, at unsafe.Pointer) { e.byValue(object{*(*unsafe.Pointer)(at), elem}, root) }
		}
	default:
	}
}

// largeBytes is the size from which a variable is encoded only once, however many pointers refer to it.
const largeBytes = 256

// byValue writes the value of a variable, or its checksum if it is large and not the whole value.
func (e *encoder) byValue(v object, root bool) {
	if v.at == nil {
		e.uvarint(0)
		return
	}
	sum, known := e.sums[v]
	if !known {
		begin := len(e.b)
		e.uvarint(1)
		if v.plan.encode(e, v.at); root || len(e.b)-begin < largeBytes {
			return
		}
		if e.sums == nil {
			e.sums = map[object]uint64{}
		}
		sum = Sum(e.b[begin:])
		e.summedBytes += len(e.b) - begin
		e.sums[v], e.b = sum, e.b[:begin]
	}
	e.b = binary.LittleEndian.AppendUint64(append(e.b, 2), sum)
}

// Sum returns a checksum that is the same on all machines. It consists of the two CRCs that processors compute quickly.
func Sum(b []byte) uint64 {
	return uint64(crc32.ChecksumIEEE(b))<<32 | uint64(crc32.Checksum(b, castagnoli))
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// partsOf returns the types that a type consists of, or refers to.
func partsOf(t reflect.Type) (parts []reflect.Type) {
	switch t.Kind() {
	case reflect.Map:
		return []reflect.Type{t.Key(), t.Elem()}
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return []reflect.Type{t.Elem()}
	case reflect.Struct:
		for _, f := range fieldsOf(t) {
			parts = append(parts, f.Type)
		}
	default:
	}
	return parts
}

// reaches reports whether a value of the type `from` can lead to one of the type `to`.
func reaches(from, to reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[from] {
		return false
	}
	seen[from] = true
	for _, part := range partsOf(from) {
		if part == to || reaches(part, to, seen) {
			return true
		}
	}
	return false
}

// Shape returns a number that changes if a field of T, or of a type that T refers to, is added, removed or
// renamed, or gets another kind of type. It also depends on the numbers in `with`, and is never 0.
func Shape[T any](with ...uint64) uint64 {
	var b []byte
	for _, v := range with {
		b = binary.AppendUvarint(b, v)
	}
	h := fnv.New64a()
	_, _ = h.Write(appendShape(b, reflect.TypeFor[T](), map[reflect.Type]int{})) // writing to a hash never fails
	return max(h.Sum64(), 1)
}

func appendShape(b []byte, t reflect.Type, seen map[reflect.Type]int) []byte {
	if n, known := seen[t]; known {
		return binary.AppendUvarint(append(b, '^'), uint64(n))
	}
	seen[t] = len(seen)
	b = append(b, byte(t.Kind()), letterOf(t), '(')
	if t.Kind() == reflect.Struct {
		for _, f := range fieldsOf(t) {
			b = append(append(b, f.Name...), ' ')
		}
	}
	for _, part := range partsOf(t) {
		b = appendShape(b, part, seen)
	}
	return append(b, ')')
}
