package producer

import "math/bits"

// These constants are mixed into the fingerprint. They are digits of pi and e: odd numbers that
// have about as many ones as zeros in binary.
const (
	digestSeed = 0x243f6a8885a308d3
	digestWord = 0x13198a2e03707345
	digestTail = 0xb7e151628aed2a6b
)

// Fingerprint returns a digest of the table without its settings. Equal tables have equal
// fingerprints, but an attacker can construct different tables with the same fingerprint. The
// fingerprint is a sum of the producers' digests. The order does not matter for a sum, so the
// producers are not sorted.
func (t *Table) Fingerprint() uint64 {
	sum := mix(digestSeed, uint64(t.timeMs), uint64(len(t.places)))
	for at := t.order.oldest; at != nowhere; at = t.entries[at].newer {
		sum += t.entries[at].digest()
	}
	for _, b := range t.transactions.appendTo(nil) {
		sum = mix(sum, uint64(b), 0)
	}
	for _, o := range t.transactions.open {
		sum = dated(sum, uint64(o.dateMs))
	}
	return dated(sum, t.told)
}

// digest returns the fingerprint of a producer.
func (e *entry) digest() uint64 {
	h := mix(digestSeed, uint64(e.id), uint64(e.timeMs))
	h = mix(h, uint64(e.window.epoch), uint64(e.window.count))
	for _, s := range e.window.batches[:e.window.count] {
		h = mix(h, uint64(s.first)<<32|uint64(s.last), uint64(s.base))
	}
	return dated(h, uint64(e.dateMs))
}

// dated extends the fingerprint h by a value that is 0 until the table has been told the time. A table without
// such values has the fingerprint that earlier releases compute.
func dated(h, value uint64) uint64 {
	if value == 0 {
		return h
	}
	return mix(h, value, 1)
}

// mix returns the fingerprint h extended by the words a and b. The last addition keeps h in the
// result even if a factor is zero.
func mix(h, a, b uint64) uint64 {
	hi, lo := bits.Mul64(a^digestWord^h, b^digestTail^bits.RotateLeft64(h, 32))
	return (hi ^ lo) + bits.RotateLeft64(h, 29)
}
