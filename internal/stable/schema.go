package stable

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// Schema describes which values a Codec can decode. With it, a program finds out whether another one, whose types it
// does not have, can read a value. The first part is the type itself.
type Schema []part

// part describes a type. Programs send it to each other as JSON, so a later version may add keys, and must keep these.
type part struct {
	Letter string         `json:"l"`
	Size   int            `json:"n,omitempty"` // bytes of a number, or elements of an array
	Key    string         `json:"k,omitempty"` // of a map: see describeKey
	Elem   int            `json:"e,omitempty"` // index of the part that a container contains
	Fields map[string]int `json:"f,omitempty"` // by signature, the index of each field's part
}

// Schema returns the Schema of T as a text, for ParseSchema.
func (c *Codec[T]) Schema() string {
	var s Schema
	s.add(c.plan, map[*plan]int{})
	text, _ := json.Marshal(s) // it has only numbers and strings
	return string(text)
}

// add returns the index of a plan's part, which it appends if necessary.
func (s *Schema) add(p *plan, indexes map[*plan]int) int {
	if i, known := indexes[p]; known {
		return i
	}
	i, one := len(*s), part{Letter: string(p.letter)}
	indexes[p], *s = i, append(*s, one)
	switch p.letter {
	case 'i', 'u', 'f', 'c':
		one.Size = int(p.typ.Size())
	case 'a':
		one.Size = p.typ.Len()
	case 'm':
		one.Key = describeKey(p.typ.Key())
	case 'r':
		one.Fields = map[string]int{}
		for k, f := range p.fields {
			one.Fields[signatureAt(p, k)] = s.add(f.plan, indexes)
		}
	}
	if strings.Contains(containers, one.Letter) {
		one.Elem = s.add(p.elem, indexes)
	}
	if p.letter == 'm' {
		one.Fields = map[string]int{keyField: s.add(p.key, indexes)}
	}
	(*s)[i] = one
	return i
}

// signatureAt returns the signature of a struct's k-th field. The plan for the key of a map has none.
func signatureAt(p *plan, k int) string {
	if s := p.fields[k].signature; s != "" {
		return s
	}
	return signatureOf(fieldsOf(p.typ)[k])
}

// keyField stands for the key of a map in part.Fields.
const keyField = "key"

// ParseSchema reads what Codec.Schema has returned.
func ParseSchema(text string) (s Schema, err error) {
	if err := json.Unmarshal([]byte(text), &s); err != nil || len(s) == 0 {
		return nil, ErrMalformed
	}
	for _, p := range s {
		indexes := []int{p.Elem}
		for _, i := range p.Fields {
			indexes = append(indexes, i)
		}
		if p.Size < 0 || slices.Min(indexes) < 0 || slices.Max(indexes) >= len(s) {
			return nil, ErrMalformed
		}
	}
	return s, nil
}

// Fits returns nil if a Codec with the Schema can decode the encoding of v, or else an error that names the field.
// It cannot judge the bytes of a type that encodes itself.
func (c *Codec[T]) Fits(v *T, s Schema) error {
	f := fitting{schema: s, seen: map[visit]bool{}}
	f.later = []pending{{visit{object{unsafe.Pointer(v), c.plan}, 0}, nameOf(c.plan.typ)}}
	for ; len(f.later) > 0; f.later = f.later[1:] {
		next := f.later[0]
		if err := f.check(next.plan, next.at, next.part, next.path); err != nil {
			return err
		}
	}
	return nil
}

// fitting compares a value with a Schema.
type fitting struct {
	schema Schema
	seen   map[visit]bool
	later  []pending // what pointers refer to, so that a long linked list needs no deep stack
}

type visit struct {
	object
	part int
}

type pending struct {
	visit
	path string
}

func (f *fitting) check(p *plan, at unsafe.Pointer, index int, path string) error {
	its := &f.schema[index]
	if its.Letter != string(p.letter) || p.letter == 'a' && its.Size != p.typ.Len() {
		return fmt.Errorf("%s has another type there", path)
	}
	switch p.letter {
	case 'i', 'u', 'f', 'c':
		if v := p.value(at); !fitsNumber(v, its.Size) {
			return fmt.Errorf("%s has a smaller type there, which cannot hold %v", path, v)
		}
	case 'r':
		return f.checkFields(p, at, its, path)
	case 'p':
		if to := (visit{object{*(*unsafe.Pointer)(at), p.elem}, its.Elem}); to.at != nil && !f.seen[to] {
			f.seen[to], f.later = true, append(f.later, pending{to, path})
		}
	case 'l', 'a':
		path += "[]"
		for v, i := p.value(at), 0; i < v.Len(); i++ {
			if err := f.check(p.elem, v.Index(i).Addr().UnsafePointer(), its.Elem, path); err != nil {
				return err
			}
		}
	case 'm':
		return f.checkMap(p, p.value(at), its, path+"[]")
	}
	return nil
}

// longestPath keeps the paths within a recursive type short.
const longestPath = 200

func (f *fitting) checkFields(p *plan, at unsafe.Pointer, its *part, path string) error {
	for k, one := range p.fields {
		value := unsafe.Add(at, one.offset)
		if one.dropped || one.signature != "" && one.plan.zero(value) { // in the key of a map, all fields are written
			continue
		}
		signature := signatureAt(p, k)
		name := strings.TrimLeft(signature, containers)[1:]
		inner := path[max(0, len(path)-longestPath):] + "." + name
		index, exists := its.Fields[signature]
		if !exists {
			return fmt.Errorf("%s is missing there, or has another type", inner)
		}
		if err := f.check(one.plan, value, index, inner); err != nil {
			return err
		}
	}
	return nil
}

func (f *fitting) checkMap(p *plan, m reflect.Value, its *part, path string) error {
	if m.IsNil() {
		return nil
	}
	if its.Key != describeKey(p.typ.Key()) {
		return fmt.Errorf("%s has another type of keys there", path)
	}
	for k, v := range m.Seq2() {
		key, value := reflect.New(k.Type()), reflect.New(v.Type())
		key.Elem().Set(k)
		value.Elem().Set(v)
		if err := f.check(p.key, key.UnsafePointer(), its.Fields[keyField], path); err != nil {
			return err
		}
		if err := f.check(p.elem, value.UnsafePointer(), its.Elem, path); err != nil {
			return err
		}
	}
	return nil
}

// fitsNumber reports whether a number of the same kind with so many bytes has the value v.
func fitsNumber(v reflect.Value, size int) bool {
	single := func(x float64) bool { return float64(float32(x)) == x || math.IsNaN(x) }
	switch unused := 64 - 8*min(size, 8); {
	case size >= int(v.Type().Size()):
		return true
	case v.CanInt():
		return v.Int()<<unused>>unused == v.Int()
	case v.CanUint():
		return v.Uint()<<unused>>unused == v.Uint()
	case v.CanFloat():
		return single(v.Float())
	}
	return single(real(v.Complex())) && single(imag(v.Complex()))
}
