package stable

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"unsafe"
)

// ErrCycle means that a map or a slice contains itself, which only the exact encoding can keep. The bytes that come
// with this error cannot be decoded, but they are equal for equal values.
var ErrCycle = errors.New("a map or slice that contains itself")

// HasCycle reports whether the plain encoding of a value fails with [ErrCycle].
func (c *Codec[T]) HasCycle(v *T) bool {
	if !c.nests {
		return false
	}
	_, err := c.Write(io.Discard, v)
	return errors.Is(err, ErrCycle)
}

// container identifies a map or the elements of a slice.
type container struct {
	object
	len int
}

// cycles notices that an encoder is in a container that it has not left yet.
type cycles struct {
	depth int
	mark  container // the one around whose depth is the highest power of two (Brent's algorithm)
	err   error
	seen  map[container]uint64 // numbers of the containers since the cycle was found
}

// nests reports whether a value with the plan p can contain one with the plan `inner` without a pointer between them.
func (p *plan) nests(inner *plan, seen map[*plan]bool) bool {
	if seen[p] || p.letter == 'p' {
		return false
	}
	seen[p] = true
	if p.elem != nil {
		return p.elem == inner || p.elem.nests(inner, seen)
	}
	for _, f := range p.fields {
		if f.plan == inner || f.plan.nests(inner, seen) {
			return true
		}
	}
	return false
}

// endsCycles changes the plan of a map or slice so that a cycle does not overflow the stack.
func (p *plan) endsCycles() {
	encode := p.encode
	p.encode = func(e *encoder, at unsafe.Pointer) {
		c, v := &e.cycles, reflect.NewAt(p.typ, at).Elem()
		this := container{object{v.UnsafePointer(), p}, v.Len()}
		if c.err == nil && this == c.mark {
			c.err, c.seen = fmt.Errorf("%s has %w", p.path, ErrCycle), map[container]uint64{}
		}
		if c.err != nil && this.len > 0 {
			n := c.seen[this]
			if e.uvarint(n); n > 0 {
				return
			}
			c.seen[this] = uint64(len(c.seen)) + 1
		}
		outer := c.mark
		if c.depth++; c.depth&(c.depth-1) == 0 {
			c.mark = this
		}
		encode(e, at)
		c.mark, c.depth = outer, c.depth-1
	}
}
