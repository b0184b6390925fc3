package journal

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// The format of a batch is described in doc.go.
const (
	sectorBytes   = 512
	headerBytes   = 96
	dirEntryBytes = 16
	dirSumBytes   = 4
	trailerBytes  = 32

	batchMagic   = 0x424a4b4c // "LKJB"
	trailerMagic = 0x544a4b4c // "LKJT"
	version      = 3

	maxFileBytes = 1 << 31 // a batch may fill a file, and its length is stored in 32 bits

	// batchOverhead is the space that a file needs in addition to one batch of the maximum length:
	// for the two copies of the file's head (the list of the groups), and for an empty batch at the
	// end.
	batchOverhead = 8 * sectorBytes
)

type batchKind uint8

const (
	batchHead batchKind = iota + 1
	batchData
	batchSeal
)

// position is an offset in one of the journal's files.
type position struct {
	seq    uint64
	offset int64
}

// batchHeader is the decoded header of a batch.
type batchHeader struct {
	kind        batchKind
	copy        uint8 // a file's head is written twice: 0 in the first copy, 1 in the second
	id          Identity
	incarnation uint64
	seq         uint64
	offset      int64
	length      int64
	records     int
	body        int
	bodySum     uint32   // checksum of the body of a batchHead; batches of other kinds have a checksum for each record
	watermark   position // position up to which the journal was durable when the batch was written
	process     uint32   // see file.process
}

func (h *batchHeader) place() place { return place{h.incarnation, h.offset} }
func (h *batchHeader) end() int64   { return h.offset + h.length }

// put writes the header into the first headerBytes of b.
func (h *batchHeader) put(b []byte) {
	b = b[:headerBytes]
	clear(b)
	le := binary.LittleEndian
	le.PutUint32(b[0:], batchMagic)
	le.PutUint16(b[4:], version)
	b[6], b[7] = byte(h.kind), h.copy
	le.PutUint64(b[8:], h.id.Cluster)
	le.PutUint64(b[16:], uint64(h.id.Node))
	le.PutUint64(b[24:], h.incarnation)
	le.PutUint64(b[32:], h.seq)
	le.PutUint64(b[40:], uint64(h.offset))
	le.PutUint32(b[48:], uint32(h.length))
	le.PutUint32(b[52:], uint32(h.records))
	le.PutUint32(b[56:], uint32(h.body))
	le.PutUint32(b[60:], h.bodySum)
	le.PutUint64(b[64:], h.watermark.seq)
	le.PutUint64(b[72:], uint64(h.watermark.offset))
	le.PutUint64(b[80:], h.id.Disk)
	le.PutUint32(b[88:], h.process)
	le.PutUint32(b[92:], h.place().sum(b[:92]))
}

// parseHeader verifies the structure and the checksum of a header. The caller has to check whether
// the header belongs to this file and offset.
func parseHeader(b []byte) (batchHeader, error) {
	var h batchHeader
	if len(b) < headerBytes {
		return h, errShort
	}
	le := binary.LittleEndian
	if le.Uint32(b) != batchMagic {
		return h, errMagic
	}
	h = batchHeader{
		kind: batchKind(b[6]), copy: b[7],
		id:          Identity{Cluster: le.Uint64(b[8:]), Node: env.NodeID(le.Uint64(b[16:])), Disk: le.Uint64(b[80:])},
		incarnation: le.Uint64(b[24:]), seq: le.Uint64(b[32:]),
		offset: int64(le.Uint64(b[40:])), length: int64(le.Uint32(b[48:])),
		records: int(le.Uint32(b[52:])), body: int(le.Uint32(b[56:])), bodySum: le.Uint32(b[60:]),
		watermark: position{seq: le.Uint64(b[64:]), offset: int64(le.Uint64(b[72:]))},
		process:   le.Uint32(b[88:]),
	}
	if h.place().sum(b[:92]) != le.Uint32(b[92:]) {
		return h, errChecksum
	}
	if err := checkVersion(b); err != nil {
		return h, err
	}
	return h, h.check()
}

// checkVersion returns ErrVersion if a header or a slot of the witness has another version of the format. The caller
// must have verified the checksum, because damage can change the version, too.
func checkVersion(b []byte) error {
	if v := binary.LittleEndian.Uint16(b[4:]); v != version {
		return fmt.Errorf("%w: format %d, this program reads %d", ErrVersion, v, version)
	}
	return nil
}

// check returns an error if fields of the header are out of range or contradict each other. Without
// this check, later code would compute wrong offsets and lengths from such fields.
func (h *batchHeader) check() error {
	need := int64(headerBytes) + int64(h.body)
	if h.kind != batchHead {
		need += 2*dirEntryBytes*int64(h.records) + dirSumBytes + trailerBytes
	}
	switch {
	case h.kind < batchHead || h.kind > batchSeal,
		h.offset < 0 || h.offset > maxFileBytes || h.offset%sectorBytes != 0,
		h.length%sectorBytes != 0 || need > h.length,
		h.watermark.offset < 0 || h.kind != batchHead && h.watermark.offset > h.offset:
		return errShape
	}
	return nil
}

// batchBytes returns the length of a batch with n records whose total length is `body` bytes.
func batchBytes(n, body int) int64 {
	raw := int64(headerBytes + 2*dirEntryBytes*n + dirSumBytes + body + trailerBytes)
	return roundUp(raw)
}

func roundUp(n int64) int64 { return (n + sectorBytes - 1) &^ (sectorBytes - 1) }

// batchWriter builds one batch after the other and reuses its buffers.
type batchWriter struct {
	buf    []byte // the buffer in use: fast or large; nil before the first batch
	fast   []byte // the buffer that the disk provides, or nil
	large  []byte // the buffer for batches that are too large for the buffer `fast`
	header batchHeader
	dir    int // offset in buf of the next row of the directory, which lists the batch's records
}

// begin starts a batch for n records whose total length is `body` bytes. The caller must have set
// the kind, id, incarnation, seq, offset and watermark of h.
func (w *batchWriter) begin(h batchHeader, n, body int) {
	if most := int(batchBytes(n, body)); most <= cap(w.fast) {
		w.buf = w.fast
	} else {
		w.large = slices.Grow(w.large[:0], most)
		w.buf = w.large
	}
	w.header, w.header.records = h, n
	w.dir = headerBytes
	size := headerBytes + dirEntryBytes*n + dirSumBytes
	w.buf = append(w.buf[:0], make([]byte, size)...)
}

// next returns the incarnation of the file and the offset of the next record. The checksums of the
// record depend on them.
func (w *batchWriter) next() place { return w.header.place().plus(len(w.buf)) }

// added adds a row to the directory for the record that was just appended to buf. The record begins
// at position `start` of the buffer.
func (w *batchWriter) added(g env.GroupID, start int) {
	e := w.buf[w.dir : w.dir+dirEntryBytes]
	le := binary.LittleEndian
	le.PutUint64(e[0:], uint64(g))
	le.PutUint32(e[8:], uint32(start))
	le.PutUint32(e[12:], uint32(len(w.buf)-start))
	w.dir += dirEntryBytes
}

// finish completes the batch and returns it. The bytes are valid until the next call of begin.
func (w *batchWriter) finish() []byte {
	h := &w.header
	dirEnd := headerBytes + dirEntryBytes*h.records
	if w.dir != dirEnd {
		panic(fmt.Sprintf("journal: a batch planned for %d records has %d", h.records, (w.dir-headerBytes)/dirEntryBytes))
	}
	dir := w.buf[headerBytes:dirEnd]
	binary.LittleEndian.PutUint32(w.buf[dirEnd:], h.place().plus(headerBytes).sum(dir))
	h.body = len(w.buf) - dirEnd - dirSumBytes
	h.length = batchBytes(h.records, h.body)
	tail := int(h.length) - len(dir) - trailerBytes
	w.buf = append(w.buf, make([]byte, int(h.length)-len(w.buf))...)
	copy(w.buf[tail:], w.buf[headerBytes:dirEnd])
	putTrailer(w.buf[tail:], h)
	h.put(w.buf)
	return w.buf
}
