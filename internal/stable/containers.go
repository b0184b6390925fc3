package stable

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"reflect"
	"strings"
	"unsafe"
)

// pointer is the plan for pointers to variables with the plan elem.
func (p *plan) pointer(elem *plan) {
	p.zero = func(at unsafe.Pointer) bool { return *(*unsafe.Pointer)(at) == nil }
	p.encode = func(e *encoder, at unsafe.Pointer) {
		to := *(*unsafe.Pointer)(at)
		if to == nil {
			e.uvarint(0)
			return
		}
		// All variables without a size may have the same address.
		one := object{to, elem}
		if n, known := e.objects[one]; known && elem.typ.Size() > 0 {
			e.uvarint(n + 2)
			return
		}
		if e.objects == nil {
			e.objects = map[object]uint64{}
		}
		if elem.typ.Size() == 0 {
			one.at = unsafe.Pointer(new(byte)) // makes it unique, because it counts as well
		}
		e.objects[one] = uint64(len(e.objects))
		e.uvarint(1)
		e.later = append(e.later, object{to, elem})
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		switch n := d.uvarint(); {
		case n == 0:
		case n == 1:
			to := reflect.New(elem.typ).UnsafePointer()
			*(*unsafe.Pointer)(at) = to
			d.objects = append(d.objects, object{to, elem}) // Decode reads the variable later
		case n-2 >= uint64(len(d.objects)) || d.objects[n-2].plan != elem:
			d.fail("a pointer to variable %d, which has another type or does not exist", n-2)
		default:
			*(*unsafe.Pointer)(at) = d.objects[n-2].at
		}
	}
}

// sliceHeader is the memory of a slice.
type sliceHeader struct {
	data     unsafe.Pointer
	len, cap int
}

func (p *plan) slice(elem *plan) {
	p.zero = func(at unsafe.Pointer) bool { return (*sliceHeader)(at).data == nil }
	if isBytes(p.typ) {
		p.encode = func(e *encoder, at unsafe.Pointer) {
			b := *(*[]byte)(at)
			if b == nil {
				e.uvarint(0)
				return
			}
			e.uvarint(uint64(len(b)) + 1)
			for ; len(b) > e.limit; b = b[e.limit:] {
				e.b = append(e.b, b[:e.limit]...)
				e.spill()
			}
			e.b = append(e.b, b...)
		}
		p.decode = func(d *decoder, at unsafe.Pointer) {
			if n := d.uvarint(); n > 0 {
				*(*[]byte)(at) = append([]byte{}, d.take(n-1)...)
			}
		}
		return
	}
	size := elem.typ.Size()
	p.encode = func(e *encoder, at unsafe.Pointer) {
		s := (*sliceHeader)(at)
		if s.data == nil {
			e.uvarint(0)
			return
		}
		e.uvarint(uint64(s.len) + 1)
		for i := range s.len {
			elem.encode(e, unsafe.Add(s.data, uintptr(i)*size))
			e.spill()
		}
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		n := d.uvarint()
		if n == 0 {
			return
		}
		count := d.length(n - 1)
		p.value(at).Set(reflect.MakeSlice(p.typ, count, count))
		s := (*sliceHeader)(at)
		for i := 0; i < count && d.err == nil; i++ {
			elem.decode(d, unsafe.Add(s.data, uintptr(i)*size))
		}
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

func (p *plan) mapping(key, elem *plan) {
	p.zero = func(at unsafe.Pointer) bool { return *(*unsafe.Pointer)(at) == nil }
	sum := crc32.ChecksumIEEE([]byte(describeKey(key.typ)))
	p.encode = func(e *encoder, at unsafe.Pointer) {
		m := p.value(at)
		if m.IsNil() {
			e.uvarint(0)
			return
		}
		e.uvarint(uint64(m.Len()) + 1)
		e.b = binary.LittleEndian.AppendUint32(e.b, sum)
		if m.Len() == 0 {
			return
		}
		s := e.sorterFor(p)
		if s.sort(m); s.keys.err != nil {
			e.fail(s.keys.err)
		}
		for i := 0; i < len(s.order) && e.err == nil; i++ {
			e.b = append(e.b, s.encodedKey(s.order[i].index)...)
			elem.encode(e, s.value(m, s.order[i].index))
			e.spill()
		}
		e.release(s)
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		n := d.uvarint()
		if n == 0 {
			return
		}
		count := d.length(n - 1)
		if b := d.take(4); b == nil || binary.LittleEndian.Uint32(b) != sum {
			d.fail("the keys of %v had another type", p.typ)
			return
		}
		m := reflect.MakeMapWithSize(p.typ, count)
		p.value(at).Set(m)
		k, v := reflect.New(key.typ), reflect.New(elem.typ)
		for i := 0; i < count && d.err == nil; i++ {
			k.Elem().SetZero()
			v.Elem().SetZero()
			key.decode(d, k.UnsafePointer())
			elem.decode(d, v.UnsafePointer())
			m.SetMapIndex(k.Elem(), v.Elem())
		}
		if m.Len() != count && d.err == nil {
			d.fail("two keys of %v are equal", p.typ)
		}
	}
}

// compileKey returns the plan for the key of a map. Names of fields and numbers of variables depend on
// the order of the entries, so a key must have neither.
func (c *compiler) compileKey(t reflect.Type, path string) (*plan, error) {
	if ownEncoding(t) != nil {
		return c.compile(t, path)
	}
	switch t.Kind() {
	case reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128, reflect.Pointer:
		return nil, fmt.Errorf("%s has a %v in its key, and the keys of a map would then have no certain order", path, t)
	case reflect.Array:
		elem, err := c.compileKey(t.Elem(), path)
		if err != nil {
			return nil, err
		}
		p := &plan{typ: t, letter: letterOf(t), elem: elem}
		p.array(elem)
		return p, nil
	case reflect.Struct:
		if c.plans[t] == nil {
			if _, err := c.compile(t, path); err != nil { // refuses locks, for example
				return nil, err
			}
		}
		if c.plans[t].letter == 't' {
			return nil, fmt.Errorf("%s has a time.Time in its key: two keys for the same moment may differ in their time zones; use Time.UnixNano", path)
		}
		return c.compileStructKey(t, path)
	default:
		return c.compile(t, path)
	}
}

func (c *compiler) compileStructKey(t reflect.Type, path string) (*plan, error) {
	if dropped := droppedFieldsOf(t); len(dropped) > 0 {
		return nil, fmt.Errorf("%s has the field %s in its key, which cannot be removed or left out, because different keys would become equal", path, storedName(dropped[0]))
	}
	p := &plan{typ: t, letter: letterOf(t)}
	var all []field
	for _, f := range fieldsOf(t) {
		one, err := c.compileKey(f.Type, path+"."+f.Name)
		if err != nil {
			return nil, err
		}
		all = append(all, field{offset: f.Offset, plan: one})
	}
	p.fields = all
	p.encode = func(e *encoder, at unsafe.Pointer) {
		for i := range all {
			all[i].plan.encode(e, unsafe.Add(at, all[i].offset))
		}
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		for i := range all {
			all[i].plan.decode(d, unsafe.Add(at, all[i].offset))
		}
	}
	return p, nil
}

// describeKey returns a text that differs for types of keys with different encodings.
func describeKey(t reflect.Type) string {
	switch {
	case ownEncoding(t) != nil:
		return "own"
	case t.Kind() == reflect.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), describeKey(t.Elem()))
	case t.Kind() == reflect.Struct:
		var fields []string
		for _, f := range fieldsOf(t) {
			fields = append(fields, storedName(f)+" "+describeKey(f.Type))
		}
		return "{" + strings.Join(fields, ";") + "}"
	case t.Kind() >= reflect.Int && t.Kind() <= reflect.Int64:
		return "int"
	case t.Kind() >= reflect.Uint && t.Kind() <= reflect.Uint64:
		return "uint"
	}
	return t.Kind().String()
}

// isBytes reports whether a type is a slice of plain bytes.
func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && ownEncoding(t.Elem()) == nil
}
