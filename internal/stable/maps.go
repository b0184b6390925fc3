package stable

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"reflect"
	"strings"
	"unsafe"
)

// sharedMap is the first number of a shared map in the exact encoding. Other maps begin with their length plus 2.
const sharedMap = 1

// mapping is the plan for maps.
func (p *plan) mapping(key *plan) {
	p.keySum = crc32.ChecksumIEEE([]byte(describeKey(key.typ)))
	p.zero = func(at unsafe.Pointer) bool { return *(*unsafe.Pointer)(at) == nil }
	p.encode = func(e *encoder, at unsafe.Pointer) {
		switch m := *(*unsafe.Pointer)(at); {
		case m == nil:
			e.uvarint(0)
		case !e.exact:
			e.entries(p, p.value(at), 1)
		case e.layout.sharedMaps[m] != nil:
			e.uvarint(sharedMap)
			e.refer(object{m, p.entries}, 0)
		default:
			e.entries(p, p.value(at), sharedMap+1)
		}
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		n := d.uvarint()
		switch {
		case n == 0:
			return
		case d.exact && n == sharedMap:
			d.sharedMap(p, at)
			return
		case d.exact:
			n -= sharedMap
		}
		count := d.length(n - 1)
		p.value(at).Set(reflect.MakeMapWithSize(p.typ, count))
		d.entries(p, p.value(at), count)
	}
}

// entriesOf returns the plan for the entries of a shared map, which follow later like a variable. Its functions get
// the map itself. Named types of maps can be converted to each other, so they have this plan in common.
func (c *compiler) entriesOf(p *plan) *plan {
	t := reflect.MapOf(p.typ.Key(), p.typ.Elem())
	for _, other := range c.order {
		if other.entries != nil && other.entries.typ == t {
			return other.entries
		}
	}
	return &plan{
		typ:    t,
		encode: func(e *encoder, m unsafe.Pointer) { e.entries(p, p.value(unsafe.Pointer(&m)), 0) },
		decode: func(d *decoder, m unsafe.Pointer) { d.entries(p, p.value(unsafe.Pointer(&m)), d.length(d.uvarint())) },
	}
}

func (d *decoder) sharedMap(p *plan, at unsafe.Pointer) {
	if n := d.uvarint(); n > 0 {
		*(*unsafe.Pointer)(at) = d.earlier(n-1, p.entries)
		return
	}
	p.value(at).Set(reflect.MakeMap(p.typ))
	d.objects = append(d.objects, object{*(*unsafe.Pointer)(at), p.entries})
}

// entries writes the length of a map plus `add`, and its entries.
func (e *encoder) entries(p *plan, m reflect.Value, add uint64) {
	e.uvarint(uint64(m.Len()) + add)
	e.b = binary.LittleEndian.AppendUint32(e.b, p.keySum)
	if m.Len() == 0 {
		return
	}
	s := e.sorterFor(p)
	if s.sort(m); s.keys.err != nil {
		e.fail(s.keys.err)
	}
	for i := 0; i < len(s.order) && e.err == nil; i++ {
		if i%batchEntries == 0 {
			s.fetchValues(i)
		}
		e.b = append(e.b, s.encodedKey(s.order[i].index)...)
		p.elem.encode(e, s.value(m, s.order[i].index))
		e.spill()
	}
	e.release(s)
}

func (d *decoder) entries(p *plan, m reflect.Value, count int) {
	if b := d.take(4); b == nil || binary.LittleEndian.Uint32(b) != p.keySum {
		d.fail("the keys of %v had another type", p.typ)
		return
	}
	k, v := reflect.New(p.key.typ), reflect.New(p.elem.typ)
	for i := 0; i < count && d.err == nil; i++ {
		k.Elem().SetZero()
		v.Elem().SetZero()
		p.key.decode(d, k.UnsafePointer())
		p.elem.decode(d, v.UnsafePointer())
		m.SetMapIndex(k.Elem(), v.Elem())
	}
	if m.Len() != count && d.err == nil {
		d.fail("two keys of %v are equal", p.typ)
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
