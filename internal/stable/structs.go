package stable

import (
	"cmp"
	"maps"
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
	path      string // the names of the struct and the field, for people
	offset    uintptr
	plan      *plan
	dropped   bool // the field is removed or left out
}

// References to the name of a field. Higher numbers refer to earlier names.
const (
	endOfStruct = iota
	newName
	firstName
)

// compileFields fills p.fields, and returns those that are written.
func (c *compiler) compileFields(p *plan, path string) ([]field, error) {
	if err := checkTags(p.typ, path); err != nil {
		return nil, err
	}
	for _, f := range fieldsOf(p.typ) {
		one, err := c.compile(f.Type, path+"."+f.Name)
		if err != nil {
			return nil, err
		}
		p.fields = append(p.fields, field{number: c.fields, signature: signatureOf(f), path: nameIn(p.typ, path, f.Name), offset: f.Offset, plan: one})
		c.fields++
	}
	written := len(p.fields)
	for _, f := range droppedFieldsOf(p.typ) {
		// A field that is left out may have any type. If that cannot be kept, no older value has the field.
		trial := *c
		trial.plans = maps.Clone(c.plans)
		if one, err := trial.compile(f.Type, path+"."+storedName(f)); err == nil {
			*c = trial
			p.fields = append(p.fields, field{signature: signatureOf(f), path: nameIn(p.typ, path, storedName(f)), offset: f.Offset, plan: one, dropped: true})
		} else if !leftOut(f) {
			return nil, err
		}
	}
	return p.fields[:written], nil
}

// nameIn names a field of the struct t, to which the path leads.
func nameIn(t reflect.Type, path, name string) string { return cmp.Or(t.Name(), path) + "." + name }

func (c *compiler) compileStruct(p *plan, path string) error {
	all, err := c.compileFields(p, path)
	if err != nil {
		return err
	}
	p.by = map[string]*field{}
	for i := range p.fields {
		p.by[p.fields[i].signature] = &p.fields[i]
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
		for f := d.name(p); f != nil; f = d.name(p) {
			switch {
			case f.plan.typ == nil:
				d.skip(f.plan)
			case f.dropped:
				f.plan.decode(d, d.instead(f, at))
			default:
				f.plan.decode(d, unsafe.Add(at, f.offset))
			}
		}
	}
	return nil
}

// instead returns a variable for a dropped field of the struct at an address. In the exact encoding, a pointer may
// refer to the field, and has to find the same variable.
func (d *decoder) instead(f *field, at unsafe.Pointer) unsafe.Pointer {
	key := object{unsafe.Add(at, f.offset), f.plan}
	to := d.dropped[key]
	if to == nil {
		if to = reflect.New(f.plan.typ).UnsafePointer(); d.exact {
			d.dropped[key] = to
		}
	}
	return to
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

// name reads a reference to the name of a field of the struct with the plan p. It returns nil at the end of the
// struct and after an error.
func (d *decoder) name(p *plan) *field {
	n := d.uvarint()
	switch {
	case n == endOfStruct || d.err != nil:
		return nil
	case n == newName:
		signature := d.bytes()
		f := p.by[string(signature)]
		if f == nil {
			f = d.unknown(p, string(signature))
		}
		if d.names == nil {
			d.names = d.few[:0]
		}
		d.names = append(d.names, f)
		return f
	case n-firstName >= uint64(len(d.names)):
		d.fail("%v has no field number %d", p.typ, n-firstName)
		return nil
	}
	// One struct may have become two, so the field need not be the same as last time.
	signature := d.names[n-firstName].signature
	if f := p.by[signature]; f != nil {
		return f
	}
	return d.unknown(p, signature)
}

// unknown returns a field that skips a value, or nil if that is an error.
func (d *decoder) unknown(p *plan, signature string) *field {
	if d.skips && d.err == nil {
		return &field{signature: signature, plan: skipper(signature)}
	}
	d.missing(p.typ, signature)
	return nil
}

// missing reports a field that the struct t does not have.
func (d *decoder) missing(t reflect.Type, signature string) {
	name := strings.TrimLeft(signature, containers)
	if d.err != nil || name == "" {
		d.fail("a field of %v has no name", t)
		return
	}
	name = name[1:]
	if t.Kind() != reflect.Struct {
		d.fail("%v was a struct with the field %s", t, name)
		return
	}
	for f := range t.Fields() {
		if storedName(f) == name {
			d.fail("the value of %v.%s was written when the field did not have the type %v", t, name, f.Type)
			return
		}
	}
	d.fail("%v has no field %q; another version of the program has written it. If the field was renamed, give it the tag `%s:%[2]q`; if it was removed, "+
		"keep its type in a field named _ with this tag", t, name, tagKey)
}
