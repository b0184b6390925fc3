package stable

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"reflect"
	"slices"
	"unsafe"
)

// A map's values are copied while its keys are sorted, which is quicker than to look each one up afterwards.
// That would take too much memory if there are many large ones.
const (
	maxCopiedValueBytes = 64
	maxCopiedBytes      = 1 << 20
)

// sampleEntries is the number of a map's entries from which the memory for all of them is estimated. Growing
// step by step would leave several times as much garbage.
const sampleEntries = 256

// batchEntries is how many entries are fetched from the memory at a time.
const batchEntries = 32

// sorter puts the entries of a map into the order of their encoded keys. An encoder uses it again for the next map
// of the same type.
type sorter struct {
	key, elem *plan
	keys      encoder // has the encoded keys, in the order of the map
	ends      []int   // of the encoded keys
	order     []ranked
	copies    reflect.Value // a slice of the values, or of the keys if lookUp is set
	lookUp    bool
	batch     reflect.Value // a slice of keys that are not encoded yet
	found     reflect.Value // a variable for a value that was looked up

	keyTexts, valueTexts []uintptr // see fetch
	fetched              byte      // keeps the compiler from dropping the reads
}

// ranked is an entry of a map, with eight bytes of its encoded key.
type ranked struct {
	digits uint64
	index  int
}

// sorterFor returns a sorter for maps with the plan p, which the caller gives back with e.release.
func (e *encoder) sorterFor(p *plan) *sorter {
	for i, s := range slices.Backward(e.sorters) {
		if s.key == p.key && s.elem == p.elem {
			e.sorters = slices.Delete(e.sorters, i, i+1)
			return s
		}
	}
	return &sorter{key: p.key, elem: p.elem, keys: encoder{limit: unlimited}, keyTexts: p.key.texts(nil, 0), valueTexts: p.elem.texts(nil, 0)}
}

func (e *encoder) release(s *sorter) {
	if len(s.order) <= 1024 && len(e.sorters) < 32 {
		e.sorters = append(e.sorters, s)
	}
}

// sort reads the entries of m, and fills s.order.
func (s *sorter) sort(m reflect.Value) {
	count, size := m.Len(), int(s.elem.typ.Size())
	s.lookUp = size > maxCopiedValueBytes && count*size > maxCopiedBytes
	copied := s.elem.typ
	if s.lookUp {
		copied, s.found = s.key.typ, reflect.New(s.elem.typ).Elem()
	}
	if !s.copies.IsValid() || s.copies.Len() < count || s.copies.Type().Elem() != copied {
		s.copies = reflect.MakeSlice(reflect.SliceOf(copied), count, count)
	}
	s.keys.b, s.ends, s.order = s.keys.b[:0], slices.Grow(s.ends[:0], count), slices.Grow(s.order[:0], count)
	if !s.batch.IsValid() || s.batch.Len() < min(count, batchEntries) {
		s.batch = reflect.MakeSlice(reflect.SliceOf(s.key.typ), min(count, batchEntries), min(count, batchEntries))
	}
	for i, all := 0, m.MapRange(); all.Next(); i++ {
		key := s.batch.Index(i % batchEntries)
		if key.SetIterKey(all); s.lookUp {
			s.copies.Index(i).Set(key)
		} else {
			s.copies.Index(i).SetIterValue(all)
		}
		if i == sampleEntries {
			s.keys.b = slices.Grow(s.keys.b, (len(s.keys.b)/sampleEntries+2)*(count-sampleEntries))
		}
		if (i+1)%batchEntries == 0 || i+1 == count {
			s.encodeKeys(i%batchEntries + 1)
		}
	}
	s.sortFrom(s.order, 0)
}

// encodeKeys encodes the first keys of s.batch.
func (s *sorter) encodeKeys(count int) {
	first, size := s.batch.UnsafePointer(), s.key.typ.Size()
	for i := range uintptr(count) {
		s.fetched += fetch(unsafe.Add(first, i*size), s.keyTexts)
	}
	for i := range uintptr(count) {
		s.key.encode(&s.keys, unsafe.Add(first, i*size))
		s.ends, s.order = append(s.ends, len(s.keys.b)), append(s.order, ranked{index: len(s.order)})
	}
}

// fetchValues fetches the next batch of entries, beginning with the i-th in sorted order.
func (s *sorter) fetchValues(i int) {
	batch := s.order[i:min(i+batchEntries, len(s.order))]
	for _, r := range batch {
		if key := s.encodedKey(r.index); len(key) > 0 {
			s.fetched += key[0]
		}
	}
	if s.lookUp {
		return
	}
	first, size := s.copies.UnsafePointer(), s.elem.size
	for _, r := range batch {
		s.fetched += fetch(unsafe.Add(first, uintptr(r.index)*size), s.valueTexts)
	}
}

// fetch reads a little of the strings and slices of bytes at the given offsets. The entries of a large map lie all
// over the memory, and waiting for it takes most of the time. In a short loop, the processor waits for many at once.
func fetch(at unsafe.Pointer, texts []uintptr) (sum byte) {
	for _, offset := range texts {
		if text := *(*string)(unsafe.Add(at, offset)); text != "" { // a slice begins like a string
			sum += text[0] + text[len(text)/2] + text[len(text)-1]
		}
	}
	return sum
}

// texts appends the offsets of the strings and slices of bytes in a type.
func (p *plan) texts(all []uintptr, offset uintptr) []uintptr {
	if p.letter == 's' || p.letter == 'y' {
		return append(all, offset)
	}
	for _, f := range p.fields {
		if !f.dropped {
			all = f.plan.texts(all, offset+f.offset)
		}
	}
	return all
}

func (s *sorter) encodedKey(i int) []byte {
	if i == 0 {
		return s.keys.b[:s.ends[0]]
	}
	return s.keys.b[s.ends[i-1]:s.ends[i]]
}

// value returns the address of a copy of the i-th value of m. It is valid until the next call.
func (s *sorter) value(m reflect.Value, i int) unsafe.Pointer {
	if s.lookUp {
		s.found.Set(m.MapIndex(s.copies.Index(i)))
		return s.found.Addr().UnsafePointer()
	}
	return unsafe.Add(s.copies.UnsafePointer(), uintptr(i)*s.elem.typ.Size())
}

// sortFrom sorts entries whose keys agree in the first `depth` bytes. It takes eight bytes at a time, so that
// comparisons need not fetch the keys from all over the memory.
func (s *sorter) sortFrom(all []ranked, depth int) {
	const few, deep = 12, 256
	if len(all) <= few || depth >= deep {
		slices.SortFunc(all, func(a, b ranked) int { return bytes.Compare(s.encodedKey(a.index), s.encodedKey(b.index)) })
		return
	}
	for i := range all {
		var digits [8]byte // no encoded key is the beginning of another, so zeros after its end change no order
		key := s.encodedKey(all[i].index)
		copy(digits[:], key[min(depth, len(key)):])
		all[i].digits = binary.BigEndian.Uint64(digits[:])
	}
	slices.SortFunc(all, func(a, b ranked) int { return cmp.Compare(a.digits, b.digits) })
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[n].digits == all[0].digits {
			n++
		}
		if n > 1 {
			s.sortFrom(all[:n], depth+8)
		}
		all = all[n:]
	}
}
