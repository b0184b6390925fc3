package stable

import (
	"encoding/binary"
	"hash/fnv"
	"reflect"
	"slices"
	"sync"
	"unsafe"
)

// NewComparing returns a Codec whose bytes are only for comparing values; it cannot decode them. It ignores two
// differences between a value that was decoded and one that never was. An empty slice or map is like nil, because
// a field that was added to a type is nil in decoded values. Two pointers to one variable are like pointers to
// equal variables, unless their type can form cycles, because decoding separates a value from global variables.
func NewComparing[T any]() (*Codec[T], error) { return newCodec[T](reflect.TypeFor[T](), true) }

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

// variable is the variable that byValue is writing.
type variable struct {
	open   bool
	begin  int // of its bytes in the encoder's buffer
	summed bool
	sum    Summer // of its bytes that have left the buffer
}

// byValue writes the value of a variable, or its checksum if it is large and not the whole value.
func (e *encoder) byValue(v object, root bool) {
	if v.at == nil {
		e.uvarint(0)
		return
	}
	if root {
		e.uvarint(1)
		v.plan.encode(e, v.at)
		return
	}
	sum, known := e.sums[v]
	if !known {
		outer := e.variable
		e.variable = variable{open: true, begin: len(e.b)}
		e.uvarint(1)
		v.plan.encode(e, v.at)
		if !e.variable.summed && len(e.b)-e.variable.begin < largeBytes {
			e.variable = outer
			return
		}
		e.sumVariable()
		if e.sums == nil {
			e.sums = map[object]uint64{}
		}
		sum = e.variable.sum.Sum()
		e.sums[v], e.variable = sum, outer
	}
	e.b = binary.LittleEndian.AppendUint64(append(e.b, 2), sum)
}

// sumVariable moves the bytes of the variable from the buffer into its checksum.
func (e *encoder) sumVariable() {
	v := &e.variable
	n, _ := v.sum.Write(e.b[v.begin:]) // it never fails
	e.b, e.summedBytes, v.summed = e.b[:v.begin], e.summedBytes+n, true
}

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
	_, _ = h.Write(append(b, shapeOf(reflect.TypeFor[T]())...)) // writing to a hash never fails
	return max(h.Sum64(), 1)
}

// SumZeros returns a checksum of the bytes that the types in T which encode themselves give for their zero values. It
// ignores the order of the bytes.
func SumZeros[T any]() uint64 { return sumZeros(reflect.TypeFor[T](), map[reflect.Type]bool{}) }

func sumZeros(t reflect.Type, seen map[reflect.Type]bool) (sum uint64) {
	if seen[t] {
		return 0
	}
	seen[t] = true
	if own := ownEncoding(t); own != nil {
		b, _ := own.zero(t) // some types have no bytes for it
		return Sum(slices.Sorted(slices.Values(b)))
	}
	for _, part := range partsOf(t) {
		sum = joinSums(sum, sumZeros(part, seen))
	}
	return sum
}

// shapes has the result of shapeOf for each type, because every replica asks for it.
var shapes sync.Map

func shapeOf(t reflect.Type) []byte {
	shape, known := shapes.Load(t)
	if !known {
		shape, _ = shapes.LoadOrStore(t, appendShape(nil, t, map[reflect.Type]int{}))
	}
	return shape.([]byte)
}

func appendShape(b []byte, t reflect.Type, seen map[reflect.Type]int) []byte {
	if n, known := seen[t]; known {
		return binary.AppendUvarint(append(b, '^'), uint64(n))
	}
	seen[t] = len(seen)
	b = append(b, byte(t.Kind()), letterOf(t), '(')
	if t.Kind() == reflect.Struct {
		for _, f := range fieldsOf(t) {
			b = append(append(b, storedName(f)...), ' ')
		}
	}
	for _, part := range partsOf(t) {
		b = appendShape(b, part, seen)
	}
	return append(b, ')')
}
