package journal

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// recordHeaderBytes is the length of a record's header, whose format is described in doc.go.
const recordHeaderBytes = 72

type recordKind uint8

const (
	recordAppend recordKind = iota + 1
	recordCheckpoint
	recordRestart
	recordAdopt
	recordFence
)

// restartBytes is the length of the payload of a recordRestart.
const restartBytes = 16

// record is a decoded record. The payload shares memory with the bytes it was read from.
type record struct {
	sums []uint32 // only for writing: the checksums of the data of its entries (see request.sums)

	kind    recordKind
	group   env.GroupID
	replica env.ReplicaID
	count   int
	index   uint64
	hs      HardState // only in recordAppend and recordRestart
	term    uint64    // term of the checkpoint that the record names
	id      uint64    // id of the checkpoint that the record names
	payload []byte
}

// checkpoint returns the checkpoint that the record names.
func (r *record) checkpoint() checkpoint { return checkpoint{r.id, r.index, r.term} }

// last returns the index of the record's last entry.
func (r *record) last() uint64 { return r.index + uint64(r.count) - 1 }

// appendRecord appends the record to b. The parameter `at` is the place of the record in the file.
// The payload is r.payload or, if that is nil, the entries.
func appendRecord(b []byte, at place, r *record, entries []*raftpb.Entry) []byte {
	start := len(b)
	var header [recordHeaderBytes]byte
	b = append(b, header[:]...)
	count := r.count
	if r.payload != nil {
		b = append(b, r.payload...)
	} else {
		count = len(entries)
		for _, e := range entries {
			b = appendEntry(b, e)
		}
	}
	h, payload := b[start:start+recordHeaderBytes], b[start+recordHeaderBytes:]
	term, vote := r.hs.Term, uint64(r.hs.Vote)
	commit := r.hs.Commit
	switch r.kind {
	case recordCheckpoint:
		term, vote = r.term, r.id
	case recordAdopt:
		term, vote, commit = r.term, r.id, r.index
	case recordAppend, recordRestart, recordFence:
	}
	le := binary.LittleEndian
	h[0] = byte(r.kind)
	le.PutUint32(h[4:], uint32(count))
	le.PutUint64(h[8:], uint64(r.group))
	le.PutUint64(h[16:], uint64(r.replica))
	le.PutUint64(h[24:], r.index)
	le.PutUint64(h[32:], term)
	le.PutUint64(h[40:], vote)
	le.PutUint64(h[48:], commit)
	le.PutUint32(h[56:], uint32(len(payload)))
	le.PutUint32(h[60:], payloadSum(at.plus(recordHeaderBytes), payload, entries, r.sums))
	le.PutUint32(h[68:], at.sum(h[:68]))
	return b
}

func appendEntry(b []byte, e *raftpb.Entry) []byte {
	b = binary.AppendUvarint(b, e.GetTerm())
	b = append(b, byte(e.GetType()))
	b = binary.AppendUvarint(b, uint64(len(e.GetData())))
	return append(b, e.GetData()...)
}

// entryBytes returns the number of bytes that appendEntry appends.
func entryBytes(e *raftpb.Entry) int {
	n := len(e.GetData())
	return uvarintBytes(e.GetTerm()) + 1 + uvarintBytes(uint64(n)) + n
}

func uvarintBytes(v uint64) int { return (bits.Len64(v|1) + 6) / 7 }

// parseRecord decodes the record at the beginning of b. The parameter `at` is the place of b in the
// journal. The length of the record is recordHeaderBytes + len(payload).
func parseRecord(b []byte, at place) (record, error) {
	if len(b) < recordHeaderBytes {
		return record{}, errShort
	}
	le := binary.LittleEndian
	if at.sum(b[:68]) != le.Uint32(b[68:]) {
		return record{}, errChecksum
	}
	r := record{
		kind:    recordKind(b[0]),
		count:   int(le.Uint32(b[4:])),
		group:   env.GroupID(le.Uint64(b[8:])),
		replica: env.ReplicaID(le.Uint64(b[16:])),
		index:   le.Uint64(b[24:]),
	}
	switch r.kind {
	case recordAppend, recordRestart:
		r.hs = HardState{Term: le.Uint64(b[32:]), Vote: env.ReplicaID(le.Uint64(b[40:])), Commit: le.Uint64(b[48:])}
	case recordCheckpoint, recordAdopt:
		r.term, r.id = le.Uint64(b[32:]), le.Uint64(b[40:])
	case recordFence:
	default:
		return record{}, fmt.Errorf("%w: record kind %d", errShape, r.kind)
	}
	size := int64(le.Uint32(b[56:]))
	if size > int64(len(b)-recordHeaderBytes) {
		return record{}, errShort
	}
	r.payload = b[recordHeaderBytes : recordHeaderBytes+size]
	if at.plus(recordHeaderBytes).sum(r.payload) != le.Uint32(b[60:]) {
		return record{}, errChecksum
	}
	if r.kind == recordRestart && size == restartBytes {
		r.term, r.id = le.Uint64(r.payload), le.Uint64(r.payload[8:])
	}
	return r, r.check()
}

// check returns an error for a record that the journal never writes.
func (r *record) check() error {
	fits := r.count == 0
	switch r.kind {
	case recordAppend:
		return r.checkEntries()
	case recordRestart:
		fits = fits && len(r.payload) == restartBytes
	case recordFence:
		fits = fits && len(r.payload) <= maxReasonBytes
	case recordCheckpoint, recordAdopt:
		fits = fits && len(r.payload) == 0
	}
	if !fits {
		return fmt.Errorf("%w: record kind %d with %d entries and %d bytes of payload", errShape, r.kind, r.count, len(r.payload))
	}
	return nil
}

// checkEntries returns an error if the entries in the payload are not valid. Code that reads the
// entries later therefore needs no error handling.
func (r *record) checkEntries() error {
	if r.count > 0 && (r.index == 0 || r.index > math.MaxUint64-uint64(r.count)) {
		return fmt.Errorf("%w: %d entries from index %d", errShape, r.count, r.index)
	}
	rest := r.payload
	for i := 0; i < r.count; i++ {
		var ok bool
		if _, rest, ok = cutEntry(rest); !ok {
			return fmt.Errorf("%w: entry %d of %d", errShape, i, r.count)
		}
	}
	if len(rest) != 0 {
		return fmt.Errorf("%w: %d bytes after the last entry", errShape, len(rest))
	}
	return nil
}

// entry is a decoded entry. data shares memory with the payload.
type entry struct {
	term uint64
	kind raftpb.EntryType
	data []byte
}

// cutEntry decodes the first entry of a payload. rest is the payload after this entry.
func cutEntry(b []byte) (e entry, rest []byte, ok bool) {
	term, n := binary.Uvarint(b)
	if n <= 0 || n >= len(b) {
		return e, nil, false
	}
	kind := b[n]
	b = b[n+1:]
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return e, nil, false
	}
	e = entry{term: term, kind: raftpb.EntryType(kind)}
	if size > 0 {
		e.data = b[n : n+int(size) : n+int(size)]
	}
	return e, b[n+int(size):], true
}

// each calls f for every entry of the record, in order, until f returns false. The record must have
// passed the method `check`.
func (r *record) each(f func(index uint64, e entry) bool) {
	rest := r.payload
	for i := range r.count {
		e, next, ok := cutEntry(rest)
		if !ok || !f(r.index+uint64(i), e) {
			return
		}
		rest = next
	}
}
