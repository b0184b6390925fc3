package stable

import (
	"bytes"
	"encoding"
	"fmt"
	"math/big"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
	"unsafe"
)

// plan says how the values of one type are encoded. Its functions get the address of a value.
type plan struct {
	typ    reflect.Type
	size   uintptr
	number int    // counts the plans of a Codec
	path   string // names the first field with this type
	letter byte   // see letterOf
	zero   func(p unsafe.Pointer) bool
	encode func(e *encoder, p unsafe.Pointer)
	decode func(d *decoder, p unsafe.Pointer) // the value is zero before

	key, elem *plan                   // of a container
	fields    []field                 // of a struct: those that are written, and then those that are dropped
	by        map[string]*field       // the same, by their signatures
	keySum    uint32                  // of a map: see describeKey
	entries   *plan                   // of a map: see entriesOf
	leaf      *plan                   // of an array: the innermost elements; of any other type: the plan itself
	renew     func(at unsafe.Pointer) // of a handle: see renewers
	surveyed  bool                    // a survey has something to look at
}

// compiler makes the plans for all types that belong to a Codec.
type compiler struct {
	plans     map[reflect.Type]*plan
	fields    int
	own       bool // a type encodes itself
	comparing bool // see NewComparing
	root      reflect.Type
	nests     bool    // a map or slice can contain itself
	order     []*plan // by their numbers
	handles   bool    // there are handles to renew
}

// compile returns the plan for a type. The parameter `path` names the field that has the type.
func (c *compiler) compile(t reflect.Type, path string) (*plan, error) {
	if p := c.plans[t]; p != nil {
		return p, nil
	}
	p := &plan{typ: t, size: t.Size(), number: len(c.order), path: path, letter: letterOf(t)}
	c.plans[t], c.order = p, append(c.order, p) // a type may refer to itself
	p.zero = func(at unsafe.Pointer) bool { return p.value(at).IsZero() }
	if own := ownEncoding(t); own != nil {
		p.encodesItself(own)
		c.own = c.own || own != &messageEncoding
		return p, nil
	}
	refuse := func(what string) (*plan, error) { return nil, fmt.Errorf("%s is %s", path, what) }
	switch t.Kind() {
	case reflect.Bool, reflect.String:
		p.simple()
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		p.signed()
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		p.unsigned()
	case reflect.Float32, reflect.Float64, reflect.Complex64, reflect.Complex128:
		p.float()
	case reflect.Struct:
		switch {
		case t == reflect.TypeFor[time.Time]():
			p.time(c.comparing)
			return p, nil
		case isHandle(t):
			p.renew = renewers[t]
			c.handles = c.handles || p.renew != nil
		case t == reflect.TypeFor[strings.Builder]():
			return refuse("a strings.Builder, which panics if it is used after it was copied; use a []byte or a bytes.Buffer")
		case t.PkgPath() == "sync":
			return refuse("a " + t.String() + "; leave it out, or give it the tag `lockstep:\"-\"`: a state needs no locks, because nothing else uses it while a command is applied or a read runs")
		}
		return p, c.compileStruct(p, path)
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return p, c.compileContainer(p, path)
	case reflect.Interface:
		return refuse("an interface (" + t.String() + "), so it is not known which types it may contain; use a struct with one pointer for each possible type, or leave the field out with the tag `lockstep:\"-\"`")
	default:
		return refuse("a " + t.Kind().String() + ", which cannot be written to a disk or sent to another node; give " + path + " another type, leave it out with the tag `lockstep:\"-\"`, or let the type around it encode itself (encoding.BinaryMarshaler and BinaryUnmarshaler)")
	}
	return p, nil
}

// compileContainer completes the plan for a type whose values contain others.
func (c *compiler) compileContainer(p *plan, path string) error {
	t := p.typ
	if t.Kind() != reflect.Pointer {
		path += "[]"
	}
	var key *plan
	var err error
	if t.Kind() == reflect.Map {
		if key, err = c.compileKey(t.Key(), path); err != nil {
			return err
		}
	}
	elem, err := c.compile(t.Elem(), path)
	if err != nil {
		return err
	}
	p.key, p.elem = key, elem
	switch t.Kind() {
	case reflect.Pointer:
		p.pointer(elem)
	case reflect.Array:
		p.array(elem)
	case reflect.Map:
		p.mapping(key)
		p.entries = c.entriesOf(p)
	default:
		p.slice(elem)
	}
	if c.comparing {
		p.forComparing(elem, t == c.root)
	}
	if t == reflect.TypeFor[*time.Location]() {
		p.location(c.comparing)
	}
	return nil
}

// finish adds what needs the plans of all types.
func (c *compiler) finish() {
	for _, p := range c.order {
		p.surveyed = p.hasReferences()
		for p.leaf = p; p.leaf.letter == 'a'; {
			p.leaf = p.leaf.elem
		}
		if (p.letter == 'm' || p.letter == 'l') && p.nests(p, map[*plan]bool{}) {
			p.endsCycles()
			c.nests = true
		}
	}
}

func (p *plan) hasReferences() bool {
	switch p.letter {
	case 'a':
		return p.elem.hasReferences()
	case 'r':
		return slices.ContainsFunc(p.fields, func(f field) bool { return !f.dropped && f.plan.hasReferences() })
	case 'o':
		return ownEncoding(p.typ) == &messageEncoding || p.typ == reflect.TypeFor[regexp.Regexp]()
	}
	return strings.IndexByte("plymt", p.letter) >= 0
}

// letterOf returns a letter for the kind of a type. Types with the same letter have the same encoding,
// apart from their parts and their size.
func letterOf(t reflect.Type) byte {
	switch {
	case ownEncoding(t) != nil:
		return 'o'
	case t == reflect.TypeFor[time.Time]():
		return 't'
	case isBytes(t):
		return 'y'
	}
	return "?biiiiiuuuuu?ffcca???mplsr?"[t.Kind()]
}

// containers has the letters of the types that contain values of one other type.
const containers = "plam"

// lettersOf returns the letter of a type. For a container, the letters of what it contains follow.
func lettersOf(t reflect.Type) string {
	var all []byte
	for range maxLetters {
		letter := letterOf(t)
		all = append(all, letter)
		if !strings.Contains(containers, string(letter)) {
			return string(all)
		}
		t = t.Elem()
	}
	return string(all) + "." // a type such as `type tree []tree` has no end
}

const maxLetters = 8

// value returns the value at an address, for package reflect.
func (p *plan) value(at unsafe.Pointer) reflect.Value { return reflect.NewAt(p.typ, at).Elem() }

// itself is how a type encodes itself. Its functions get a pointer to a value.
type itself struct {
	marshal   func(pointer any) ([]byte, error)
	unmarshal func(pointer any, b []byte) error
}

var (
	binaryEncoding = itself{
		func(v any) ([]byte, error) { return v.(encoding.BinaryMarshaler).MarshalBinary() },
		func(v any, b []byte) error { return v.(encoding.BinaryUnmarshaler).UnmarshalBinary(b) },
	}
	textEncoding = itself{
		func(v any) ([]byte, error) { return v.(encoding.TextMarshaler).MarshalText() },
		func(v any, b []byte) error { return v.(encoding.TextUnmarshaler).UnmarshalText(b) },
	}
	// floatEncoding is for big.Float, whose text lacks the precision.
	floatEncoding = itself{
		func(v any) ([]byte, error) { return v.(*big.Float).GobEncode() },
		func(v any, b []byte) error { return v.(*big.Float).GobDecode(b) },
	}
)

// ownEncoding returns how a type encodes itself, or nil if it does not.
func ownEncoding(t reflect.Type) *itself {
	if t == reflect.TypeFor[time.Time]() || t.Kind() == reflect.Interface || t.Kind() == reflect.Pointer {
		return nil
	}
	implements := func(t, marshaler, unmarshaler reflect.Type) bool {
		t = reflect.PointerTo(t)
		return t.Implements(marshaler) && t.Implements(unmarshaler)
	}
	binary := func(t reflect.Type) bool {
		return implements(t, reflect.TypeFor[encoding.BinaryMarshaler](), reflect.TypeFor[encoding.BinaryUnmarshaler]())
	}
	text := func(t reflect.Type) bool {
		return implements(t, reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[encoding.TextUnmarshaler]())
	}
	switch {
	case binary(t) && !inherits(t, binary):
		return &binaryEncoding
	case t == reflect.TypeFor[big.Float]():
		return &floatEncoding
	case text(t) && !inherits(t, text) && !isBytes(t): // the text of a net.IP does not say whether it has 4 or 16 bytes
		return &textEncoding
	case isMessage(t) && !inherits(t, isMessage):
		return &messageEncoding
	}
	return nil
}

// EncodesItself reports whether T, or the type that it points to, has the methods of
// encoding.BinaryMarshaler and encoding.BinaryUnmarshaler, and a Codec uses them.
func EncodesItself[T any]() bool {
	t := reflect.TypeFor[T]()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return ownEncoding(t) == &binaryEncoding
}

// inherits reports whether a struct has an embedded field with the given methods. The methods of the
// struct may be those of this field, and they would lose all other fields.
func inherits(t reflect.Type, has func(reflect.Type) bool) bool {
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		f := t.Field(i)
		if f.Anonymous && (has(f.Type) || f.Type.Kind() == reflect.Pointer && has(f.Type.Elem())) {
			return true
		}
	}
	return false
}

// zero encodes the zero value of a type. Some types cannot do this.
func (own *itself) zero(t reflect.Type) (b []byte, fails bool) {
	defer func() { fails = recover() != nil || fails }()
	b, err := own.marshal(reflect.New(t).Interface())
	return b, err != nil
}

func (p *plan) encodesItself(own *itself) {
	// Values that are equal to the zero value may differ from it in memory: a big.Int that has become 0 keeps an
	// empty slice.
	empty, fails := own.zero(p.typ)
	p.zero = func(at unsafe.Pointer) bool {
		if fails || p.value(at).IsZero() {
			return p.value(at).IsZero()
		}
		b, err := own.marshal(reflect.NewAt(p.typ, at).Interface())
		return err == nil && bytes.Equal(b, empty)
	}
	p.encode = func(e *encoder, at unsafe.Pointer) {
		b, err := own.marshal(reflect.NewAt(p.typ, at).Interface())
		if err != nil {
			e.fail(fmt.Errorf("encode %v, the type of %s: %w", p.typ, p.path, err))
		}
		e.text(unsafe.String(unsafe.SliceData(b), len(b)))
	}
	p.decode = func(d *decoder, at unsafe.Pointer) {
		b := d.bytes()
		if d.err == nil {
			if err := own.unmarshal(reflect.NewAt(p.typ, at).Interface(), append([]byte(nil), b...)); err != nil {
				d.fail("%v: %v", p.typ, err)
			}
		}
	}
}
