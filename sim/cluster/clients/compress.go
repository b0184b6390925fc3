package clients

import (
	"encoding/binary"
	"hash/crc32"
)

// The codecs of Kafka's record batches.
const (
	gzipCodec   = 1
	snappyCodec = 2
	lz4Codec    = 3
	zstdCodec   = 4

	codecs = 5 // number of codecs, including 0 for uncompressed
)

// packed returns p in the format of a codec, but without compression. It exists because the output
// of compression libraries depends on the machine or on the version, and a run must be the same
// everywhere.
func packed(codec int16, p []byte) []byte {
	switch codec {
	case gzipCodec:
		return gzipStored(p)
	case snappyCodec:
		return snappyLiterals(p)
	case lz4Codec:
		return lz4Stored(p)
	case zstdCodec:
		return zstdRaw(p)
	default:
		panic("cluster: unknown codec")
	}
}

// gzipStored returns p as a gzip member (RFC 1952) of stored blocks (RFC 1951, section 3.2.4).
func gzipStored(p []byte) []byte {
	const largest = 1<<16 - 1
	out := []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255}
	for rest := p; ; {
		n := min(len(rest), largest)
		last := byte(0)
		if n == len(rest) {
			last = 1
		}
		out = binary.LittleEndian.AppendUint16(append(out, last), uint16(n))
		out = append(binary.LittleEndian.AppendUint16(out, ^uint16(n)), rest[:n]...)
		if rest = rest[n:]; last == 1 {
			break
		}
	}
	out = binary.LittleEndian.AppendUint32(out, crc32.ChecksumIEEE(p))
	return binary.LittleEndian.AppendUint32(out, uint32(len(p)))
}

// snappyLiterals returns p as a snappy block of literals.
func snappyLiterals(p []byte) []byte {
	const (
		piece = 1 << 16
		tag   = 61 << 2 // tag of a literal whose length minus one is in the next two bytes
	)
	out := binary.AppendUvarint(nil, uint64(len(p)))
	for len(p) > 0 {
		n := min(len(p), piece)
		out = append(binary.LittleEndian.AppendUint16(append(out, tag), uint16(n-1)), p[:n]...)
		p = p[n:]
	}
	return out
}

// lz4Stored returns p as an LZ4 frame of uncompressed blocks.
func lz4Stored(p []byte) []byte {
	const (
		largest      = 4 << 20
		uncompressed = 1 << 31
	)
	// The header has the magic number, the flags (version 1, independent blocks), the largest block
	// size and a checksum of the two bytes before it.
	out := []byte{0x04, 0x22, 0x4d, 0x18, 0x60, 0x70, 0x73}
	for len(p) > 0 {
		n := min(len(p), largest)
		out = append(binary.LittleEndian.AppendUint32(out, uint32(n)|uncompressed), p[:n]...)
		p = p[n:]
	}
	return append(out, 0, 0, 0, 0)
}

// zstdRuns returns p as a Zstandard frame in which a run of equal bytes needs only four bytes. The
// padding of large values consists of such runs.
func zstdRuns(p []byte) []byte {
	const (
		largest  = 128 << 10
		shortest = 16 // a shorter run would not save space
		single   = 0xa0
		rle      = 1 << 1 // type of a block that repeats one byte
	)
	out := binary.LittleEndian.AppendUint32([]byte{0x28, 0xb5, 0x2f, 0xfd, single}, uint32(len(p)))
	block := func(kind, size uint32, content []byte) {
		header := size<<3 | kind
		out = append(out, byte(header), byte(header>>8), byte(header>>16))
		out = append(out, content...)
	}
	for from, at := 0, 0; at < len(p); {
		run := 1
		for at+run < len(p) && run < largest && p[at+run] == p[at] {
			run++
		}
		if at += run; run >= shortest || at-from+shortest > largest || at == len(p) {
			if run < shortest {
				run = 0
			}
			if raw := p[from : at-run]; len(raw) > 0 {
				block(0, uint32(len(raw)), raw)
			}
			if run > 0 {
				block(rle, uint32(run), p[at-1:at])
			}
			from = at
		}
	}
	block(1, 0, nil) // the last block, which is empty
	return out
}

// zstdRaw returns p as a Zstandard frame of raw blocks (RFC 8878, section 3.1.1).
func zstdRaw(p []byte) []byte {
	const (
		largest = 128 << 10
		single  = 0xa0 // the content is one segment, and its size is in the next four bytes
	)
	out := binary.LittleEndian.AppendUint32([]byte{0x28, 0xb5, 0x2f, 0xfd, single}, uint32(len(p)))
	for {
		n := min(len(p), largest)
		block := uint32(n) << 3
		if n == len(p) {
			block |= 1 // the last block
		}
		out = append(out, byte(block), byte(block>>8), byte(block>>16))
		out = append(out, p[:n]...)
		if p = p[n:]; block&1 != 0 {
			return out
		}
	}
}
