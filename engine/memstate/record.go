package memstate

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lockstep-log/lockstep/engine/internal/crc"
	"github.com/lockstep-log/lockstep/engine/machine"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// These constants belong to the format of a checkpoint record, which the package comment describes.
const (
	recordMagic   = 0x54534d4c // "LMST"
	recordVersion = 1
	sumAt         = 8
	headerBytes   = 64

	installedFlag = 1 // bit 0 of the flags field
)

// record is one checkpoint. The field `whole` has all bytes of its file, unless the state is left
// out (large.go). A record must not be changed.
type record struct {
	header
	metaBytes int
	whole     []byte
	stateSum  uint32 // CRC32C of the state
	leftOut   int64  // length of the state if it is not in memory, otherwise 0
}

// header describes a checkpoint. In the checkpoint's file, these fields come before the state.
type header struct {
	id, index, term uint64
	installed       bool // the checkpoint was installed from a snapshot
}

// ID implements checkpoints.Record.
func (r *record) ID() uint64 { return r.id }

// Bytes implements checkpoints.Record.
func (r *record) Bytes() []byte { return r.whole }

// beginRecord returns the beginning of a record. The caller appends the state and calls sealRecord.
func beginRecord(meta []byte, stateBytes int) []byte {
	p := make([]byte, headerBytes, headerBytes+len(meta)+stateBytes)
	return append(p, meta...)
}

// sealRecord completes a record by writing the header h into p. p must begin with the result of
// beginRecord, followed by the state. The record uses the memory of p.
func sealRecord(p []byte, h header, metaBytes int) *record {
	head := headerBytes + metaBytes
	r := sealHead(p[:head], h, int64(len(p)-head), crc32.Checksum(p[head:], castagnoli))
	r.whole, r.leftOut = p, 0
	return r
}

// sealHead is like sealRecord for a record without its state, of which only the length and the sum are known.
func sealHead(p []byte, h header, stateBytes int64, stateSum uint32) *record {
	metaBytes := len(p) - headerBytes
	flags := uint32(0)
	if h.installed {
		flags = installedFlag
	}
	u32, u64 := binary.LittleEndian.PutUint32, binary.LittleEndian.PutUint64
	u32(p, recordMagic)
	u32(p[4:], recordVersion)
	u32(p[12:], flags)
	u64(p[16:], uint64(len(p))+uint64(stateBytes))
	u64(p[24:], h.id)
	u64(p[32:], h.index)
	u64(p[40:], h.term)
	u64(p[48:], uint64(stateBytes))
	u32(p[56:], uint32(metaBytes))
	u32(p[60:], 0)
	u32(p[sumAt:], crc.Join(checksum(p, recordVersion), stateSum, stateBytes))
	return &record{header: h, metaBytes: metaBytes, whole: p, stateSum: stateSum, leftOut: stateBytes}
}

// head returns a copy of the record without its state.
func (r *record) head() *record {
	h := *r
	h.whole, h.leftOut = slices.Clone(r.whole[:headerBytes+r.metaBytes]), r.stateBytes()
	return &h
}

func (r *record) stateBytes() int64 { return int64(len(r.state())) + r.leftOut }

func (r *record) fileBytes() int { return len(r.whole) + int(r.leftOut) }

// again returns a copy of the record with another id.
func (r *record) again(id uint64) *record {
	h := r.header
	h.id = id
	return sealRecord(append([]byte(nil), r.whole...), h, r.metaBytes)
}

func (r *record) meta() []byte { return r.whole[headerBytes:][:r.metaBytes:r.metaBytes] }

func (r *record) state() []byte {
	return slices.Clip(r.whole[headerBytes+r.metaBytes:])
}

// public returns the part of the checkpoint that the engine uses.
func (r *record) public() machine.Checkpoint {
	return machine.Checkpoint{
		ID: r.id, Index: r.index, Term: r.term, Installed: r.installed,
		Meta: append([]byte(nil), r.meta()...),
	}
}

// checksum computes the checksum of the record p as if its version field contained the given version.
func checksum(p []byte, version uint32) uint32 {
	var head [sumAt]byte
	copy(head[:], p)
	binary.LittleEndian.PutUint32(head[4:], version)
	return crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, p[sumAt+4:])
}

// parseRecord reads a record. The result uses the memory of p. The error is ErrVersion if another
// version of the program wrote the record, otherwise ErrDamaged. Every version must keep the place
// and the method of the checksum, because only the checksum tells these two cases apart.
func parseRecord(p []byte) (*record, error) {
	bad := func(format string, args ...any) (*record, error) {
		return nil, fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
	}
	if len(p) < headerBytes {
		return bad("%d bytes, a header has %d", len(p), headerBytes)
	}
	u32 := func(at int) uint32 { return binary.LittleEndian.Uint32(p[at:]) }
	u64 := func(at int) uint64 { return binary.LittleEndian.Uint64(p[at:]) }
	sum := checksum(p, u32(4))
	switch {
	case u32(0) != recordMagic:
		return bad("magic %08x", u32(0))
	case u32(4) != recordVersion && u32(sumAt) == sum:
		return nil, fmt.Errorf("%w: format %d, this program reads %d", ErrVersion, u32(4), recordVersion)
	case u32(sumAt) != sum:
		return bad("checksum %08x, it says %08x", sum, u32(sumAt))
	case u64(16) != uint64(len(p)):
		return bad("%d bytes, it says %d", len(p), u64(16))
	case u64(48) > uint64(len(p)) || headerBytes+u64(48)+uint64(u32(56)) != uint64(len(p)):
		return bad("%d bytes, %d of state and %d of meta", len(p), u64(48), u32(56))
	case u64(24) == 0 || u32(12)&^installedFlag != 0 || u32(60) != 0:
		return bad("id %d, flags %x, reserved %x", u64(24), u32(12), u32(60))
	}
	r := &record{
		header:    header{id: u64(24), index: u64(32), term: u64(40), installed: u32(12) == installedFlag},
		metaBytes: int(u32(56)), whole: p,
	}
	r.stateSum = crc32.Checksum(r.state(), castagnoli)
	return r, nil
}
