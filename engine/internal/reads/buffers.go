package reads

// Buffers keeps memory for reads from the disk, so that it can be used again. New memory is
// slower: it has to be cleared first, and on some virtual machines the first use of a page takes
// longer than a read from the page cache. The zero value is ready for use.
type Buffers struct {
	unused [][]byte
	bytes  int // total size of the unused buffers
	// least is the smallest length of unused since the last Trim. So many buffers were not needed.
	least int
}

const (
	// maxUnusedBytes limits the total size of the unused buffers.
	maxUnusedBytes = 32 << 20
	// unitBytes is the unit of large read buffers. Reads have many different sizes, but
	// buffers have only a few, so that most reads fit into a buffer that was used before. The size
	// of a large buffer is a multiple of unitBytes. The size of a smaller one is a power of
	// two, and at least leastBytes.
	unitBytes  = 256 << 10
	leastBytes = 16 << 10
	// oversize limits how many times larger than a read its buffer may be.
	oversize = 4
)

// bufferSize returns the size of a new buffer for a read of n bytes.
func bufferSize(n int) int {
	for size := leastBytes; size < unitBytes; size *= 2 {
		if n <= size {
			return size
		}
	}
	return (n + unitBytes - 1) / unitBytes * unitBytes
}

// Take returns a buffer of n bytes, which may still have its earlier content. Its memory is never much
// larger, because the limits of the node count only what is read.
func (r *Buffers) Take(n int) []byte {
	if n < leastBytes/oversize {
		return make([]byte, n)
	}
	for last := len(r.unused) - 1; last >= 0 && cap(r.unused[last]) <= oversize*n; last-- {
		b := r.unused[last]
		r.unused[last] = nil
		r.unused = r.unused[:last]
		r.bytes -= cap(b)
		r.least = min(r.least, last)
		if cap(b) >= n {
			return b[:n]
		}
	}
	return make([]byte, n, bufferSize(n))
}

// Give keeps buffers for later reads. It drops a buffer if the total size would exceed
// maxUnusedBytes.
func (r *Buffers) Give(buffers [][]byte) {
	for _, b := range buffers {
		if cap(b) >= leastBytes && r.bytes+cap(b) <= maxUnusedBytes {
			r.unused = append(r.unused, b)
			r.bytes += cap(b)
		}
	}
}

// Trim drops the buffers that were not needed since the last call.
func (r *Buffers) Trim() {
	for _, b := range r.unused[:r.least] {
		r.bytes -= cap(b)
	}
	kept := copy(r.unused, r.unused[r.least:])
	clear(r.unused[kept:])
	r.unused = r.unused[:kept]
	r.least = kept
}
