package stable

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"time"
	"unsafe"
)

// Codec encodes and decodes values of type T.
type Codec[T any] struct {
	plan               *plan
	fields             int // number of struct fields in T and in the types that it refers to
	own                bool
	handles, comparing bool
	warnings           []string

	times, nests bool // a part of T is a time; a map or slice of T can contain itself

	keeps keeps
	warn  func(text string)
}

// New returns a Codec, or an error that names the part of T that cannot be kept.
func New[T any]() (*Codec[T], error) { return newCodec[T](reflect.TypeFor[T](), false) }

func newCodec[T any](t reflect.Type, comparing bool) (*Codec[T], error) {
	c := compiler{plans: map[reflect.Type]*plan{}, comparing: comparing, root: t}
	p, err := c.compile(t, nameOf(t))
	if err != nil {
		return nil, err
	}
	c.finish()
	return &Codec[T]{plan: p, fields: c.fields, own: c.own, handles: c.handles, comparing: comparing, times: c.plans[reflect.TypeFor[time.Time]()] != nil, nests: c.nests, warnings: p.warnings(nameOf(t), map[*plan]bool{})}, nil
}

// Warnings names the fields of T of which no Codec can keep everything, whatever their values are.
func (c *Codec[T]) Warnings() []string { return c.warnings }

// CallsUser reports whether a part of T encodes itself.
func (c *Codec[T]) CallsUser() bool { return c.own }

// nameOf returns the name of a type without its package.
func nameOf(t reflect.Type) string {
	for t.Kind() == reflect.Pointer && t.Name() == "" {
		t = t.Elem()
	}
	if t.Name() == "" {
		return t.String()
	}
	return t.Name()
}

// Append appends the encoding of v to dst. It returns an error if a type that encodes itself does, or [ErrCycle].
func (c *Codec[T]) Append(dst []byte, v *T) ([]byte, error) {
	b, _, err := c.AppendCounting(dst, v)
	return b, err
}

// AppendCounting is like Append. It also returns how many bytes it has replaced by checksums (see NewComparing).
func (c *Codec[T]) AppendCounting(dst []byte, v *T) (b []byte, summedBytes int, err error) {
	e := newEncoder(dst)
	defer e.recycle()
	c.encode(e, v)
	return e.b, e.summedBytes, e.err
}

func (c *Codec[T]) encode(e *encoder, v *T) {
	e.fields, e.keeps = c.fields, c.keeps
	if c.plan.surveyed && (c.keeps == keepsAll || c.warn != nil) {
		c.survey(e, v)
	}
	c.plan.encode(e, unsafe.Pointer(v))
	// What pointers refer to follows here, so that a long linked list needs no deep stack.
	for len(e.later) > 0 && e.err == nil {
		next := e.later[0]
		e.later = e.later[1:]
		next.plan.encode(e, next.at)
		e.spill()
	}
	if e.cycles.err != nil && !c.comparing {
		e.fail(e.cycles.err)
	}
}

// ErrMalformed means that bytes are not the encoding of a value.
var ErrMalformed = errors.New("malformed value")

// Decode replaces the value v by the one that was encoded as b. After an error, v may be incomplete.
func (c *Codec[T]) Decode(b []byte, v *T) error {
	d := newDecoder(b)
	defer d.recycle()
	return c.decode(d, v)
}

func (c *Codec[T]) decode(d *decoder, v *T) error {
	var zero T
	*v = zero
	if d.root = c.plan; c.keeps == keepsAll && c.plan.surveyed && !d.skips {
		d.readMark()
	}
	c.plan.decode(d, unsafe.Pointer(v))
	for d.begun < uint64(len(d.objects)) && d.err == nil {
		next := d.objects[d.begun]
		d.begun++
		next.plan.decode(d, next.at)
	}
	if c.handles && d.err == nil {
		s := newSurvey(c.fields)
		s.renewing = true
		s.walk(c.plan, unsafe.Pointer(v))
	}
	if d.err == nil && d.leftBytes() > 0 {
		d.fail("%d bytes follow the value", d.leftBytes())
	}
	return d.err
}

// unlimited is the limit of an encoder that keeps all bytes.
const unlimited = math.MaxInt

type encoder struct {
	b        []byte
	err      error
	fields   int
	names    []uint32  // by the number of the field: number of its name, counted from 1; 0 if it was not written
	few      [8]uint32 // memory for names, which saves an allocation
	named    uint32
	objects  map[object]uint64
	later    []object // variables that are not encoded yet
	numbered uint64   // objects so far
	sorters  []*sorter
	cycles   cycles

	keeps  keeps
	zones  zones
	layout *layout // nil without a survey
	exact  bool
	routes map[*plan][]*field

	to           io.Writer // gets b whenever it has reached the limit
	limit        int
	writtenBytes int64

	sums        map[object]uint64 // checksums of large variables; see NewComparing
	summedBytes int
	variable    variable
}

// object identifies a variable that a pointer refers to. A struct and its first field have the same
// address, but different types.
type object struct {
	at   unsafe.Pointer
	plan *plan
}

func (e *encoder) uvarint(v uint64) { e.b = binary.AppendUvarint(e.b, v) }

func (e *encoder) text(s string) {
	e.uvarint(uint64(len(s)))
	e.b = append(e.b, s...)
}

func (e *encoder) fail(err error) {
	if e.err == nil {
		e.err = err
	}
}

type decoder struct {
	b       []byte
	err     error
	names   []*field
	few     [8]*field // memory for names, which saves allocations
	objects []object
	begun   uint64 // number of objects whose decoding has begun
	zones   []*time.Location
	root    *plan
	exact   bool
	dropped map[object]unsafe.Pointer // see instead
	skips   bool                      // see DecodeKnown

	from        io.Reader // has what follows b
	unreadBytes uint64
	buffer      []byte
}

// fail records the first error. It also drops the rest of the input, so that decoding ends soon.
func (d *decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
	}
	d.b, d.unreadBytes = nil, 0
}

func (d *decoder) uvarint() uint64 {
	if len(d.b) < binary.MaxVarintLen64 && d.unreadBytes > 0 {
		d.fill(binary.MaxVarintLen64)
	}
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.fail("a number is cut off")
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) varint() int64 {
	v := d.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// take returns the next n bytes, or nil if there are fewer. They are valid until the decoder reads again.
func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.b)) && n <= d.leftBytes() {
		d.fill(n)
	}
	if n > uint64(len(d.b)) {
		d.fail("%d bytes are cut off after %d", n, d.leftBytes())
		return nil
	}
	out := d.b[:n:n]
	d.b = d.b[n:]
	return out
}

func (d *decoder) bytes() []byte { return d.take(d.uvarint()) }

// length reads the length of a list. Each element has at least one byte.
func (d *decoder) length(n uint64) int {
	if n > d.leftBytes() {
		d.fail("%d elements in %d bytes", n, d.leftBytes())
		return 0
	}
	return int(n)
}
