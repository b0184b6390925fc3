package journal

import "encoding/binary"

// SetVersion changes the version of the header or slot at the start of b, and corrects its checksum.
func SetVersion(b []byte, v uint16) {
	le := binary.LittleEndian
	h, _ := parseHeader(b)
	at := h.place()
	sumAt := headerBytes - 4
	if le.Uint32(b) == witnessMagic {
		w := witnessSlot{counter: le.Uint64(b[8:])}
		at = w.place()
		sumAt = witnessSumAt
	}
	le.PutUint16(b[4:], v)
	le.PutUint32(b[sumAt:], at.sum(b[:sumAt]))
}
