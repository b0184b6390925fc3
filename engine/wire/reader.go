package wire

import "encoding/binary"

// reader decodes the bytes of a frame. After the first error it reads nothing more and returns
// zeros. It keeps the description and the position of this error.
type reader struct {
	b   []byte
	at  int
	bad string // description of the first error; empty if there was none

	listsLarge bool
	large      []largeEntry
}

func (r *reader) fail(what string) {
	if r.bad == "" {
		r.bad = what
	}
}

func (r *reader) byte() byte {
	if r.bad != "" || r.at >= len(r.b) {
		r.fail("unexpected end")
		return 0
	}
	r.at++
	return r.b[r.at-1]
}

func (r *reader) uint16() uint16 {
	low := r.byte()
	return uint16(low) | uint16(r.byte())<<8
}

// uvarint reads an integer and accepts only its shortest form, so that a frame has only one
// encoding.
func (r *reader) uvarint() uint64 {
	if r.bad != "" {
		return 0
	}
	if r.at < len(r.b) && r.b[r.at] < 0x80 { // most numbers take a single byte
		r.at++
		return uint64(r.b[r.at-1])
	}
	v, n := binary.Uvarint(r.b[r.at:])
	if n <= 0 || r.b[r.at+n-1] == 0 {
		r.fail("bad integer")
		return 0
	}
	r.at += n
	return v
}

// count reads the number of items that follow, each of which has at least minBytes bytes. It
// refuses a number for which the rest of the frame is too short, so that a wrong number does not
// cause a large allocation.
func (r *reader) count(minBytes uint64) int {
	n := r.uvarint()
	if n > uint64(len(r.b)-r.at)/minBytes {
		r.fail("a count that is larger than the frame")
		return 0
	}
	return int(n)
}

// bytes reads a length and returns that many bytes of the frame, without copying. It returns nil if
// the length is 0.
func (r *reader) bytes() []byte {
	n := r.count(1)
	if n == 0 {
		return nil
	}
	from := r.at
	r.at += n
	return r.b[from:r.at:r.at]
}

// present reads a field that the mask marks as present. It does the same as the method `bytes`, but
// refuses an empty field.
func (r *reader) present() []byte {
	p := r.bytes()
	if p == nil {
		r.fail("an empty field that is marked as present")
	}
	return p
}
