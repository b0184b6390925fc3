package stable

import (
	"encoding/binary"
	"hash/crc32"
	"strings"
	"unsafe"
)

// DecodeKnown is like Decode, but skips the fields that T lacks. It cannot skip a map whose keys are structs or
// arrays, because only a checksum of their type is stored, and it does not read the exact encoding.
func (c *Codec[T]) DecodeKnown(b []byte, v *T) error {
	d := newDecoder(b)
	defer d.recycle()
	d.skips = true
	return c.decode(d, v)
}

// skipper returns a plan that skips a value. It needs only the letters at the beginning of a signature. The plan has
// no type, and ignores the address that it gets.
func skipper(signature string) *plan {
	p := &plan{letter: '?'}
	if signature != "" {
		p.letter = signature[0]
	}
	if strings.IndexByte(containers, p.letter) >= 0 {
		p.elem = skipper(signature[1:min(len(signature), maxLetters+1)])
	}
	p.decode = func(d *decoder, _ unsafe.Pointer) { d.skip(p) }
	return p
}

func (d *decoder) skip(p *plan) {
	switch p.letter {
	case 'b', 'i', 'u':
		d.uvarint()
	case 'f':
		d.take(8)
	case 'c':
		d.take(16)
	case 's', 'o':
		d.bytes()
	case 'y':
		d.take(max(d.uvarint(), 1) - 1)
	case 't':
		d.time()
	case 'p':
		if d.uvarint() == newVariable {
			d.objects = append(d.objects, object{nil, p.elem})
		}
	case 'a':
		d.skipAll(d.uvarint(), p.elem)
	case 'l':
		d.skipAll(max(d.uvarint(), 1)-1, p.elem)
	case 'm':
		if n := d.uvarint(); n > 0 {
			d.skipAll(n-1, d.keySkipper(), p.elem)
		}
	case 'r':
		for f := d.name(p); f != nil; f = d.name(p) {
			d.skip(f.plan)
		}
	default:
		d.fail("an unknown field has a type that cannot be skipped")
	}
}

func (d *decoder) skipAll(count uint64, parts ...*plan) {
	for n := d.length(count); n > 0 && d.err == nil; n-- {
		for _, p := range parts {
			d.skip(p)
		}
	}
}

// keySkipper reads the checksum of a key's type.
func (d *decoder) keySkipper() *plan {
	if b := d.take(4); b != nil {
		for _, key := range []string{"string", "int", "uint", "bool", "own"} { // each begins with its letter
			if crc32.ChecksumIEEE([]byte(key)) == binary.LittleEndian.Uint32(b) {
				return skipper(key)
			}
		}
	}
	return skipper("")
}
