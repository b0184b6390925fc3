package record

import "fmt"

// Opened is the result of Opener.Open.
type Opened struct {
	// Header is the header of the batch. Its timestamps may be wrong; see At.
	Header Header
	// Err is the reason why a log must not accept the batch. It is nil if the batch is valid.
	Err error

	batch []byte
	contents
}

// Of reports whether o is the result of Open for the slice `batch`. It compares only the address
// and the length of the slice, not the bytes.
func (o *Opened) Of(batch []byte) bool {
	return len(batch) > 0 && len(o.batch) == len(batch) && &o.batch[0] == &batch[0]
}

// At returns the header that the batch must have if it arrives at nowMs, in milliseconds since the
// Unix epoch. If `differs` is true, the timestamps in the batch are not those of `h`, and the caller
// must correct them with SetTimestamps.
func (o *Opened) At(nowMs int64) (h Header, differs bool) {
	h = o.Header
	h.BaseTimestamp, h.MaxTimestamp = o.times.of(&o.Header, nowMs)
	return h, h.BaseTimestamp != o.Header.BaseTimestamp || h.MaxTimestamp != o.Header.MaxTimestamp
}

// Oldest returns the smallest timestamp of the batch. The result is false if no record has a timestamp.
func (o *Opened) Oldest() (ms int64, ok bool) {
	t := &o.times
	return o.Header.BaseTimestamp + t.least, t.least <= t.most
}

// AppendedAt returns the header that the batch must have if all its records get the time nowMs, at which
// they are appended. The caller must write it with SetAppendTime.
func (o *Opened) AppendedAt(nowMs int64) Header {
	h := o.Header
	h.Attributes |= logAppendTimeBit
	h.MaxTimestamp = nowMs
	return h
}

// Untimed reports whether any record has no timestamp. The result of At then depends on the time at
// which the batch arrives.
func (o *Opened) Untimed() bool { return o.times.untimed > 0 }

// Keyless returns the index of the first record that has no key. The result `found` is false if
// every record has a key. An empty key counts as a key.
func (o *Opened) Keyless() (index int32, found bool) { return o.keyless - 1, o.keyless > 0 }

// Opener checks batches from clients before a log accepts them. It is stricter than Validate,
// because it also decompresses the records and checks their timestamps. Committed entries are
// checked by Validate only. The zero value is ready to use. An Opener keeps memory for the next
// batch, and must not be used by two goroutines concurrently.
type Opener struct{ decompressor }

// Open checks a batch from a client. b must be exactly one batch, and consumers must be able to
// read it. If maxBytes is not 0, a larger batch is refused. Open does not allocate if the records
// are not compressed. It accepts a batch of a transaction, but no marker.
func (o *Opener) Open(b []byte, maxBytes int) Opened {
	out := Opened{batch: b}
	out.Header, out.Err = validateHeader(b, maxBytes, withTransactions)
	if out.Err == nil {
		out.contents, out.Err = o.inspect(b, &out.Header)
	}
	return out
}

func (o *Opener) inspect(b []byte, h *Header) (found contents, err error) {
	if h.Attributes&logAppendTimeBit != 0 {
		return found, ErrLogAppendTime
	}
	at := HeaderBytes
	if h.Compressed() {
		defer o.release()
		if b, err = o.decompress(b[HeaderBytes:], int(h.Attributes&codecMask)); err != nil {
			return found, err
		}
		at = 0
	}
	found, err = checkRecords(b, at, h)
	if t := &found.times; err == nil && !t.inRange(h.BaseTimestamp) {
		err = fmt.Errorf("%w: base %d, deltas %d to %d", ErrTimestamp, h.BaseTimestamp, t.least, t.most)
	}
	return found, err
}
