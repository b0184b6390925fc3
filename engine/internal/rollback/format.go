package rollback

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// content is what one of the two files has. Numbers are little-endian.
//
//	offset  bytes
//	     0      4  CRC32 (IEEE) of everything from byte 4 to the end of the rows
//	     4      4  number of rows
//	     8      8  counter
//	    16     40  each row: node, disk, incarnation, era, position
//
// A trailer follows the rows. Release 0.8.0 and earlier ones neither read nor erase it.
//
//	bytes
//	    4  CRC32 (IEEE) of the counter and of the rest of the trailer
//	    4  length of the trailer
//	       uvarint: the identity of the file (env.File.Identity), or 0
//	    1  1 if the directory is a copy that waits for other nodes (origin.go)
//	       the clock (Env.SaveClock) and the hearsay (announce.AppendProgress), both with a uvarint length
type content struct {
	counter uint64 // 0 if the file is not valid
	peers   []*peer

	hasTrailer bool
	identity   uint64
	copied     bool
	clock      []byte
	hearsay    []announce.Progress
}

const (
	headerBytes  = 16
	rowBytes     = 40
	trailerBytes = 8    // without its fields
	blockBytes   = 1024 // zeros fill the files to a multiple of this, so that they can be written on a full disk
)

func (c *content) encode() []byte {
	le := binary.LittleEndian
	b := make([]byte, headerBytes, blockBytes)
	for _, p := range c.peers {
		mark := p.seen.mark
		for _, v := range [...]uint64{uint64(p.node), p.seen.disk, mark.Incarnation, mark.Era, mark.Position} {
			b = le.AppendUint64(b, v)
		}
	}
	le.PutUint32(b[4:], uint32(len(c.peers)))
	le.PutUint64(b[8:], c.counter)
	le.PutUint32(b, crc32.ChecksumIEEE(b[4:]))

	rowsEnd := len(b)
	b = append(b, make([]byte, trailerBytes)...)
	copied := byte(0)
	if c.copied {
		copied = 1
	}
	b = append(binary.AppendUvarint(b, c.identity), copied)
	for _, field := range [][]byte{c.clock, announce.AppendProgress(nil, c.hearsay)} {
		b = append(binary.AppendUvarint(b, uint64(len(field))), field...)
	}
	le.PutUint32(b[rowsEnd+4:], uint32(len(b)-rowsEnd))
	le.PutUint32(b[rowsEnd:], trailerSum(b, b[rowsEnd:]))
	return append(b, make([]byte, blockBytes-1-(len(b)-1)%blockBytes)...)
}

// trailerSum returns the checksum of a trailer. It covers the file's counter, so an old trailer is not valid.
func trailerSum(file, trailer []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(file[8:headerBytes]), crc32.IEEETable, trailer[4:])
}

// parse decodes a file.
func parse(b []byte) (c content) {
	if len(b) < headerBytes {
		return c
	}
	le := binary.LittleEndian
	end := headerBytes + int64(le.Uint32(b[4:]))*rowBytes
	if end > int64(len(b)) || le.Uint32(b) != crc32.ChecksumIEEE(b[4:end]) {
		return c
	}
	c.counter = le.Uint64(b[8:])
	for row := b[headerBytes:end]; len(row) > 0; row = row[rowBytes:] {
		mark := journal.Mark{Incarnation: le.Uint64(row[16:]), Era: le.Uint64(row[24:]), Position: le.Uint64(row[32:])}
		seen := sighting{disk: le.Uint64(row[8:]), mark: mark}
		c.peers = append(c.peers, &peer{node: env.NodeID(le.Uint64(row)), seen: seen})
	}
	c.parseTrailer(b, b[end:])
	return c
}

// parseTrailer decodes what follows the rows of a file, if that is a valid trailer.
func (c *content) parseTrailer(file, rest []byte) {
	if len(rest) < trailerBytes {
		return
	}
	le := binary.LittleEndian
	length := int64(le.Uint32(rest[4:]))
	if length < trailerBytes || length > int64(len(rest)) || le.Uint32(rest) != trailerSum(file, rest[:length]) {
		return
	}
	r := varints.Reader{B: rest[trailerBytes:length]}
	c.identity = r.Uvarint()
	c.copied = r.Flag()
	c.clock = []byte(r.Text(math.MaxInt))
	hearsay, err := announce.DecodeProgress([]byte(r.Text(math.MaxInt)))
	c.hearsay = hearsay
	c.hasTrailer = err == nil && !r.Bad
}
