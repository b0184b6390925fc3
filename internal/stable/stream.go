package stable

import (
	"hash/crc32"
	"io"
)

// bufferBytes is about how much Write, Sum and Read hold at a time. A longer string makes the buffer grow.
const bufferBytes = 64 << 10

// Write writes the same bytes as Append, without holding all of them, and returns their number.
func (c *Codec[T]) Write(w io.Writer, v *T) (int64, error) {
	e := encoder{limit: bufferBytes, to: w}
	c.encode(&e, v)
	e.flush()
	return e.writtenBytes, e.err
}

// Sum returns [Sum] of what Append would append to prefix, without holding all of it. The size includes the bytes
// that were replaced by checksums (see NewComparing).
func (c *Codec[T]) Sum(prefix []byte, v *T) (sum uint64, sizeBytes int, err error) {
	var s Summer
	_, _ = s.Write(prefix) // it never fails
	e := encoder{limit: bufferBytes, to: &s}
	c.encode(&e, v)
	e.flush()
	return s.Sum(), len(prefix) + int(e.writtenBytes) + e.summedBytes, e.err
}

// Read is like Decode for the next sizeBytes of r.
func (c *Codec[T]) Read(r io.Reader, sizeBytes int64, v *T) error {
	return c.decode(&decoder{from: r, unreadBytes: uint64(max(sizeBytes, 0))}, v)
}

// spill empties the buffer if it is full. Containers call it after each element.
func (e *encoder) spill() {
	if len(e.b)-e.variable.begin >= e.limit {
		e.flush()
	}
}

func (e *encoder) flush() {
	if e.variable.open {
		e.sumVariable()
		return
	}
	if e.err == nil {
		n, err := e.to.Write(e.b)
		e.writtenBytes, e.err = e.writtenBytes+int64(n), err
	}
	e.b = e.b[:0]
}

// fill reads until the buffer has n bytes, or all that are left.
func (d *decoder) fill(n uint64) {
	if d.unreadBytes == 0 || d.err != nil {
		return
	}
	size := min(max(n, bufferBytes), d.leftBytes())
	if uint64(len(d.buffer)) < size {
		d.buffer = make([]byte, size)
	}
	kept := copy(d.buffer, d.b)
	read, err := io.ReadFull(d.from, d.buffer[kept:size])
	d.b, d.unreadBytes = d.buffer[:size], d.unreadBytes-uint64(read)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		d.err, d.b, d.unreadBytes = err, nil, 0
	}
}

func (d *decoder) leftBytes() uint64 { return uint64(len(d.b)) + d.unreadBytes }

// Sum returns a checksum that is the same on all machines. It consists of the two CRCs that processors compute quickly.
func Sum(b []byte) uint64 {
	var s Summer
	_, _ = s.Write(b) // it never fails
	return s.Sum()
}

// Summer computes [Sum] of the bytes that are written to it.
type Summer struct{ ieee, castagnoli uint32 }

// Write never fails.
func (s *Summer) Write(b []byte) (int, error) {
	s.ieee, s.castagnoli = crc32.Update(s.ieee, crc32.IEEETable, b), crc32.Update(s.castagnoli, castagnoli, b)
	return len(b), nil
}

// Sum returns the checksum of the bytes so far.
func (s *Summer) Sum() uint64 { return uint64(s.ieee)<<32 | uint64(s.castagnoli) }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
