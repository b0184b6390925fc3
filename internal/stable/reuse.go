package stable

import "sync"

// An encoder or a decoder is several times as large as a typical command, and would have to be allocated, because
// plans call each other through function values. So they are used again, after they have been set to zero.
var (
	encoders = sync.Pool{New: func() any { return new(encoder) }}
	decoders = sync.Pool{New: func() any { return new(decoder) }}
)

func newEncoder(dst []byte) *encoder {
	e := encoders.Get().(*encoder)
	e.b, e.limit = dst, unlimited
	return e
}

func (e *encoder) recycle() {
	*e = encoder{}
	encoders.Put(e)
}

func newDecoder(b []byte) *decoder {
	d := decoders.Get().(*decoder)
	d.b = b
	return d
}

func (d *decoder) recycle() {
	*d = decoder{}
	decoders.Put(d)
}
