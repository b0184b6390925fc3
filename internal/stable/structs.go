package stable

import (
	"reflect"
	"strings"
	"unsafe"
)

// field is a field of a struct.
type field struct {
	number int // counts the fields of all structs of a Codec
	// signature is the letters of the field's type (see lettersOf) and the field's name. If the type has become
	// one of another kind, an old value has another signature.
	signature string
	offset    uintptr
	plan      *plan
}

// References to the name of a field. Higher numbers refer to earlier names.
const (
	endOfStruct = iota
	newName
	firstName
)

func (c *compiler) compileStruct(p *plan, path string) error {
	sorted := fieldsOf(p.typ)
	all, by := make([]field, len(sorted)), map[string]*field{}
	for i, f := range sorted {
		one, err := c.compile(f.Type, path+"."+f.Name)
		if err != nil {
			return err
		}
		all[i] = field{number: c.fields, signature: lettersOf(f.Type) + f.Name, offset: f.Offset, plan: one}
		by[all[i].signature] = &all[i]
		c.fields++
	}
	p.zero = func(at unsafe.Pointer) bool {
		for i := range all {
			if !all[i].plan.zero(unsafe.Add(at, all[i].offset)) {
				return false
			}
		}
		return true
	}
	comparing := c.comparing
	p.encode = func(e *encoder, at unsafe.Pointer) {
		for i := range all {
			if f, value := &all[i], unsafe.Add(at, all[i].offset); !f.plan.zero(value) {
				if comparing { // the bytes of a value must not depend on those before it
					e.uvarint(uint64(i) + firstName)
				} else {
					e.name(f)
				}
				f.plan.encode(e, value)
			}
		}
		e.uvarint(endOfStruct)
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		for f := d.name(p.typ, by); f != nil; f = d.name(p.typ, by) {
			f.plan.decode(d, unsafe.Add(at, f.offset))
		}
	}
	return nil
}

// name writes a reference to the name of a field.
func (e *encoder) name(f *field) {
	if e.names == nil {
		if e.names = e.few[:min(e.fields, len(e.few))]; len(e.names) < e.fields {
			e.names = make([]uint32, e.fields)
		}
	}
	if n := e.names[f.number]; n > 0 {
		e.uvarint(uint64(n) - 1 + firstName)
		return
	}
	e.named++
	e.names[f.number] = e.named
	e.uvarint(newName)
	e.text(f.signature)
}

// name reads a reference to the name of a field of the struct t. It returns nil at the end of the struct
// and after an error.
func (d *decoder) name(t reflect.Type, by map[string]*field) *field {
	n := d.uvarint()
	switch {
	case n == endOfStruct || d.err != nil:
		return nil
	case n == newName:
		signature := d.bytes()
		f := by[string(signature)]
		if f == nil {
			d.missing(t, string(signature))
			return nil
		}
		if d.names == nil {
			d.names = d.few[:0]
		}
		d.names = append(d.names, f)
		return f
	case n-firstName >= uint64(len(d.names)) || by[d.names[n-firstName].signature] != d.names[n-firstName]:
		d.fail("%v has no field number %d", t, n-firstName)
		return nil
	}
	return d.names[n-firstName]
}

// missing reports a field that the struct t does not have.
func (d *decoder) missing(t reflect.Type, signature string) {
	name := strings.TrimLeft(signature, containers)
	if d.err != nil || name == "" {
		d.fail("a field of %v has no name", t)
		return
	}
	name = name[1:]
	if f, exists := t.FieldByName(name); exists {
		d.fail("the value of %v.%s was written when the field did not have the type %v", t, f.Name, f.Type)
		return
	}
	d.fail("%v has no field %q; another version of the program has written it", t, name)
}
