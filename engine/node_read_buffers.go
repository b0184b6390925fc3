package engine

// readBuffers keeps memory for reads from the disk, so that it can be used again. New memory is
// slower: it has to be cleared first, and on some virtual machines the first use of a page takes
// longer than a read from the page cache.
type readBuffers struct {
	unused [][]byte
	bytes  int // total size of the unused buffers
	// least is the smallest length of `unused` since the last call of the method `free`. If `least`
	// is 3, three buffers were not needed since that call, so the next call drops three buffers.
	least int
}

const (
	// unusedReadBytes limits the total size of the unused buffers.
	unusedReadBytes = 32 << 20
	// readBufferBytes is the unit of large read buffers. Reads have many different sizes, but
	// buffers have only a few, so that most reads fit into a buffer that was used before. The size
	// of a large buffer is a multiple of readBufferBytes. The size of a smaller one is a power of
	// two, and at least leastReadBytes.
	readBufferBytes = 256 << 10
	leastReadBytes  = 16 << 10
	// oversize limits how many times larger than a read its buffer may be.
	oversize = 4
)

// readBufferSize returns the size of a new buffer for a read of n bytes.
func readBufferSize(n int) int {
	for size := leastReadBytes; size < readBufferBytes; size *= 2 {
		if n <= size {
			return size
		}
	}
	return (n + readBufferBytes - 1) / readBufferBytes * readBufferBytes
}

// take returns a buffer of n bytes, which may still have its earlier content. Its memory is never much
// larger, because the limits of the node count only what is read.
func (r *readBuffers) take(n int) []byte {
	if n < leastReadBytes/oversize {
		return make([]byte, n)
	}
	for last := len(r.unused) - 1; last >= 0 && cap(r.unused[last]) <= oversize*n; last-- {
		b := r.unused[last]
		r.unused[last] = nil
		r.unused, r.bytes = r.unused[:last], r.bytes-cap(b)
		r.least = min(r.least, last)
		if cap(b) >= n {
			return b[:n]
		}
	}
	return make([]byte, n, readBufferSize(n))
}

// give keeps buffers for later reads. It drops a buffer if the total size would exceed
// unusedReadBytes.
func (r *readBuffers) give(buffers [][]byte) {
	for _, b := range buffers {
		if cap(b) >= leastReadBytes && r.bytes+cap(b) <= unusedReadBytes {
			r.unused, r.bytes = append(r.unused, b), r.bytes+cap(b)
		}
	}
}

// free drops the buffers that were not needed since the last call.
func (r *readBuffers) free() {
	for _, b := range r.unused[:r.least] {
		r.bytes -= cap(b)
	}
	kept := copy(r.unused, r.unused[r.least:])
	clear(r.unused[kept:])
	r.unused = r.unused[:kept]
	r.least = kept
}
