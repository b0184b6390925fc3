package replicated

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/lockstep-log/lockstep/engine/varints"
)

// The first byte of a saved state. The package comment has the formats.
const (
	plainFormat byte = iota + 1
	stampedFormat
	timedFormat
)

// numbersBytes is about what the numbers of one id take in a saved state.
const numbersBytes = 32

func (o *once) format() byte {
	if o.timed {
		return timedFormat
	}
	if o.stamped {
		return stampedFormat
	}
	return plainFormat
}

func (o *once) save(dst []byte) []byte {
	if o.stamped {
		dst = binary.AppendUvarint(appendBool(dst, o.lossy), o.forgotten)
	}
	if o.timed {
		dst = binary.AppendUvarint(dst, o.ticks)
	}
	dst = binary.AppendUvarint(dst, uint64(o.order.Len()))
	sizeBytes := 0
	for u := range o.all {
		sizeBytes += len(u.key) + len(u.result) + numbersBytes
	}
	dst = slices.Grow(dst, sizeBytes) // append would copy a large table many times
	for u := range o.all {
		dst = appendText(appendText(dst, u.key), u.result)
		if o.stamped {
			dst = binary.AppendUvarint(binary.AppendUvarint(dst, u.command), u.index)
		}
		if o.timed {
			dst = binary.AppendUvarint(binary.AppendUvarint(dst, u.content), u.tick)
		}
	}
	return dst
}

// load reads the beginning of a saved state, up to the user's state. It returns the bytes of the version of the rules,
// and those of the user's state.
func (o *once) load(b []byte) (rules, user []byte, err error) {
	if len(b) == 0 || b[0] < plainFormat || b[0] > timedFormat {
		return nil, nil, errSaved
	}
	_, n := binary.Uvarint(b[1:]) // a varints.Reader would refuse the needless 0 of exact.go
	if n <= 0 {
		return nil, nil, errSaved
	}
	r := varints.Reader{B: b[1+n:]}
	o.stamped = b[0] >= stampedFormat
	o.timed = b[0] >= timedFormat
	if o.stamped {
		o.lossy = r.Flag()
		o.forgotten = r.Uvarint()
	}
	if o.timed {
		o.ticks = r.Uvarint()
	}
	for range r.Uvarint() {
		var key, result []byte
		key, r.B = cut(r.B)
		result, r.B = cut(r.B)
		var u used
		if o.stamped {
			u.command = r.Uvarint()
			u.index = r.Uvarint()
		}
		if o.timed {
			u.content = r.Uvarint()
			u.tick = r.Uvarint()
		}
		if r.Bad || len(result) == 0 || u.tick > o.ticks || o.byKey[string(key)] != nil {
			return nil, nil, errSaved
		}
		if !o.unused {
			u.key = string(key)
			u.result = bytes.Clone(result)
			o.remember(new(u))
		}
	}
	if r.Bad {
		return nil, nil, errSaved
	}
	return b[1:][:n], r.B, nil
}

func appendBool(dst []byte, b bool) []byte {
	if b {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func appendText[T ~string | ~[]byte](dst []byte, text T) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// cut returns the text at the beginning of b, and what follows it. Both are empty if b is malformed.
func cut(b []byte) (text, rest []byte) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return nil, nil
	}
	return b[n:][:size:size], b[n:][size:]
}
