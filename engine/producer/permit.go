package producer

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// Permit is the word of a transaction coordinator that a transaction was ongoing and included a partition.
// Only a batch with a permit opens a transaction in a partition. The zero value permits nothing.
type Permit struct {
	Coordinator uint64 // the coordinator's raft group
	Index       uint64 // the entry of that group that gave the permit
	// Fresh is true in the first transaction of a producer's epoch, whose sequences begin at 0.
	Fresh bool
}

// Marker is the decision of a transaction coordinator, for one of the transaction's partitions.
type Marker struct {
	// Coordinator is the coordinator's raft group, and Index the entry of that group with the decision.
	// Both are 0 if an operator aborts the transaction.
	Coordinator, Index uint64

	ProducerID int64
	Epoch      int16 // the epoch in which the transaction ran
	Commit     bool
	TimeMs     int64 // time of the decision, in ms since the Unix epoch
}

// Forced reports whether the marker comes from an operator.
func (m Marker) Forced() bool { return m.Coordinator == 0 }

// Ends reports whether the marker is for the transaction that its producer has opened in the given epoch,
// with the given permit. A late copy of a marker does not end a later transaction, because that one got its
// permit after the decision.
func (m Marker) Ends(epoch int16, opened Permit) bool {
	return m.Epoch == epoch && (m.Forced() || m.Coordinator == opened.Coordinator && m.Index > opened.Index)
}

// These are the sizes of encoded permits and markers.
const (
	PermitBytes = 8 + 8 + 1
	MarkerBytes = 8 + 8 + 8 + 2 + 1 + 8
)

// AppendTo appends the encoded permit.
func (p Permit) AppendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, p.Coordinator)
	return appendFlag(binary.LittleEndian.AppendUint64(dst, p.Index), p.Fresh)
}

// ParsePermit reads what Permit.AppendTo has written. The result `ok` is false for other bytes.
func ParsePermit(b []byte) (p Permit, ok bool) {
	if len(b) != PermitBytes || b[16] > 1 {
		return Permit{}, false
	}
	return Permit{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:]), b[16] == 1}, true
}

// AppendTo appends the encoded marker.
func (m Marker) AppendTo(dst []byte) []byte {
	for _, v := range [...]uint64{m.Coordinator, m.Index, uint64(m.ProducerID), uint64(m.TimeMs)} {
		dst = binary.LittleEndian.AppendUint64(dst, v)
	}
	return appendFlag(binary.LittleEndian.AppendUint16(dst, uint16(m.Epoch)), m.Commit)
}

// ParseMarker reads what Marker.AppendTo has written. The result `ok` is false for other bytes.
func ParseMarker(b []byte) (m Marker, ok bool) {
	if len(b) != MarkerBytes || b[34] > 1 {
		return Marker{}, false
	}
	u64 := func(at int) uint64 { return binary.LittleEndian.Uint64(b[at:]) }
	return Marker{
		Coordinator: u64(0), Index: u64(8), ProducerID: int64(u64(16)), TimeMs: int64(u64(24)),
		Epoch: int16(binary.LittleEndian.Uint16(b[32:])), Commit: b[34] == 1,
	}, true
}

func appendFlag(dst []byte, flag bool) []byte {
	if flag {
		return append(dst, 1)
	}
	return append(dst, 0)
}

// Fence keeps late permits out of a partition. It has the newest decision of each coordinator whose marker
// has arrived. A permit from before that decision may belong to a transaction that has ended, and would
// open one that nobody ends. It is refused, and its sender asks for a new one.
//
// So a partition remembers nothing about single transactions that have ended, and no batch is ever too
// late to be recognized. The zero value is ready to use.
type Fence struct {
	newest []decision // sorted by coordinator
}

type decision struct{ coordinator, index uint64 }

func (f *Fence) find(coordinator uint64) (int, bool) {
	return slices.BinarySearchFunc(f.newest, coordinator, func(d decision, c uint64) int { return cmp.Compare(d.coordinator, c) })
}

// Admits reports whether a permit may open a transaction.
func (f *Fence) Admits(p Permit) bool {
	i, found := f.find(p.Coordinator)
	return p.Coordinator != 0 && (!found || p.Index > f.newest[i].index)
}

// Raise must be called for each marker, also if it ends no transaction.
func (f *Fence) Raise(m Marker) {
	if m.Forced() {
		return
	}
	i, found := f.find(m.Coordinator)
	if !found {
		f.newest = slices.Insert(f.newest, i, decision{coordinator: m.Coordinator})
	}
	f.newest[i].index = max(f.newest[i].index, m.Index)
}

// Empty reports whether no coordinator has sent a marker yet.
func (f *Fence) Empty() bool { return len(f.newest) == 0 }

const decisionBytes = 16

// AppendTo appends the encoded fence.
func (f *Fence) AppendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(f.newest)))
	for _, d := range f.newest {
		dst = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, d.coordinator), d.index)
	}
	return dst
}

// CutFence reads what Fence.AppendTo has written at the beginning of b, and returns the bytes that follow.
// The result `ok` is false if b begins with anything else.
func CutFence(b []byte) (f Fence, rest []byte, ok bool) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4)/decisionBytes {
		return Fence{}, nil, false
	}
	last := uint64(0)
	rest = b[4:]
	for range binary.LittleEndian.Uint32(b) {
		d := decision{binary.LittleEndian.Uint64(rest), binary.LittleEndian.Uint64(rest[8:])}
		if d.coordinator <= last {
			return Fence{}, nil, false
		}
		f.newest, last, rest = append(f.newest, d), d.coordinator, rest[decisionBytes:]
	}
	return f, rest, true
}
