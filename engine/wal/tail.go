package wal

import (
	"container/list"
	"slices"
	"sort"

	"github.com/lockstep-log/lockstep/engine/record"
)

// These are the sizes of the chunks of memory that hold the end of the log (the tail). The first
// chunk has leastChunkBytes, so that a partition with little traffic needs little memory. Each
// further chunk is twice as large as the one before. The largest size is mostChunkBytes or a share
// of the tail's limit, whichever is smaller.
const (
	leastChunkBytes = 4 << 10
	mostChunkBytes  = 1 << 20
	tailShare       = 4 // a chunk has at most 1/tailShare of the tail's limit
	// leastWriteBytes take about as long to copy as one write. So if the tail may keep that much, a full chunk
	// below this size is enlarged and not written.
	leastWriteBytes = 32 << 10
)

// tail keeps the end of the log in memory. Readers and writes to the disk use this memory directly,
// without a copy. So appended bytes must never change. When the tail drops a chunk, it reuses the
// chunk's memory if no reader and no write can refer to it. Allocating new memory would cost at
// least as much as copying batches into it.
type tail struct {
	limit     int // in bytes; a single chunk may be larger
	bytes     int
	chunks    []chunk // consecutive chunks, oldest first
	unwritten int     // the newest chunk's bytes from this position on were not given to the disk yet

	tails   *Tails        // limits the memory of all tails together; nil if there is no such limit
	place   *list.Element // this tail's element in tails.used; nil while the tail has no memory
	counted int           // value of `bytes` when it was last added to the total of all tails
	give    func()        // writes this tail to the disk and drops its chunks
}

// chunk is a piece of memory with consecutive whole batches.
type chunk struct {
	buf       []byte
	base, end int64 // offset of the first record, and offset after the last
	marks     []mark
	holders   *holders
}

// holders says whether writes or readers may still use a chunk's memory after the tail has dropped
// the chunk.
type holders struct {
	writes int  // number of disk writes that still need the memory; some may wait for free space
	reader bool // a reader has a slice of the chunk, and may keep it for any time
}

// mark has the offset and the position at which a batch begins.
type mark struct {
	offset int64
	pos    int
}

// newest returns the chunk that grows, or nil if there is none.
func (t *tail) newest() *chunk {
	if len(t.chunks) == 0 {
		return nil
	}
	return &t.chunks[len(t.chunks)-1]
}

// fits reports whether the newest chunk has room for a batch of n bytes.
func (t *tail) fits(n int) bool {
	c := t.newest()
	return c != nil && n <= cap(c.buf)-len(c.buf)
}

// share returns how much memory the tail may keep. If busy logs took more than equal shares of the node's
// limit, they would drop each other's tails all the time, and could reuse no memory.
func (t *tail) share() int {
	if t.tails == nil || t.tails.bytes < t.tails.limit/2 {
		return t.limit
	}
	equal := t.tails.limit / int64(t.tails.used.Len()+1)
	return int(min(int64(t.limit), max(equal, leastWriteBytes)))
}

// enlarge makes room for n more bytes in a small newest chunk, and reports whether it did.
func (t *tail) enlarge(n int) bool {
	c := t.newest()
	if c == nil || len(c.buf)+n > leastWriteBytes || t.limit < tailShare*leastWriteBytes || t.bytes+leastWriteBytes > t.limit {
		return false
	}
	t.bytes += leastWriteBytes - cap(c.buf)
	c.buf, c.holders = append(make([]byte, 0, leastWriteBytes), c.buf...), &holders{}
	t.grown()
	return true
}

// grow adds a chunk with room for at least n bytes. The caller must already have passed all bytes
// of the older chunks to the disk.
func (t *tail) grow(n int, base int64) {
	size := leastChunkBytes
	if c := t.newest(); c != nil {
		size = min(2*cap(c.buf), max(leastChunkBytes, min(mostChunkBytes, t.limit/tailShare)))
		size = min(size, max(leastWriteBytes, t.share()/tailShare))
	}
	size = max(size, n)
	c := t.shrink(size)
	c.base, c.end = base, base
	t.chunks = append(t.chunks, c)
	t.bytes += cap(c.buf)
	t.unwritten = 0
	t.grown()
}

// grown counts the memory that the tail has just taken, and makes other tails give way.
func (t *tail) grown() {
	t.account()
	if t.tails != nil {
		t.touch()
		t.tails.fit(t)
	}
}

// shrink drops the oldest chunks until there is room for a new chunk of the given size, and returns
// the new chunk.
func (t *tail) shrink(size int) (fresh chunk) {
	drop := 0
	for limit := t.share(); t.bytes+size > limit && drop < len(t.chunks); drop++ {
		old := &t.chunks[drop]
		t.bytes -= cap(old.buf)
		fresh.marks = old.marks[:0]
		if cap(old.buf) >= size && cap(old.buf) <= size+size/4 && t.bytes+cap(old.buf) <= t.limit && *old.holders == (holders{}) {
			fresh.buf, fresh.holders = old.buf[:0], old.holders
		}
	}
	if drop > 0 {
		kept := copy(t.chunks, t.chunks[drop:])
		clear(t.chunks[kept:])
		t.chunks = t.chunks[:kept]
	}
	if fresh.buf == nil {
		fresh.buf, fresh.holders = make([]byte, 0, size), &holders{}
	}
	return fresh
}

// add appends a copy of a batch and returns the copy. The copy gets the given base offset and
// epoch. The parameter `next` is the offset after the batch. The newest chunk must have room for
// the batch.
func (t *tail) add(batch []byte, base, next int64, epoch int32) []byte {
	c := t.newest()
	from := len(c.buf)
	c.buf = record.AppendStamped(c.buf, batch, base, epoch)
	c.marks = append(c.marks, mark{offset: base, pos: from})
	c.end = next
	return c.buf[from:]
}

// takeUnwritten returns the bytes that were not given to the disk yet. The caller must write them.
// The second result counts the users of the memory that holds these bytes.
func (t *tail) takeUnwritten() ([]byte, *holders) {
	c := t.newest()
	if c == nil {
		return nil, nil
	}
	p := c.buf[t.unwritten:len(c.buf):len(c.buf)]
	t.unwritten = len(c.buf)
	return p, c.holders
}

// covers reports whether the tail has the batch at the given offset.
func (t *tail) covers(offset int64) bool {
	return len(t.chunks) > 0 && offset >= t.chunks[0].base && offset < t.newest().end
}

// read returns consecutive batches. The first one covers `offset`, and the last one ends at or
// below `limit`. Together they have at most maxBytes bytes, but the first batch may be larger. The
// tail must cover `offset`. The result is a copy only if it spans several chunks.
func (t *tail) read(offset, limit int64, maxBytes int) []byte {
	i := sort.Search(len(t.chunks), func(i int) bool { return offset < t.chunks[i].end })
	var out []byte
	for j := t.chunks[i].find(offset); i < len(t.chunks); i, j = i+1, 0 {
		c := &t.chunks[i]
		from, to := c.cut(j, limit, maxBytes-len(out), len(out) == 0)
		if len(out) == 0 {
			out = c.buf[from:to:to]
			c.holders.reader = true
		} else {
			out = append(out, c.buf[from:to]...)
		}
		if to < len(c.buf) || len(out) >= maxBytes {
			break
		}
	}
	return out
}

// find returns the index in c.marks of the batch that holds `offset`.
func (c *chunk) find(offset int64) int {
	return sort.Search(len(c.marks), func(i int) bool { return c.marks[i].offset > offset }) - 1
}

// cut returns the positions at which a run of batches begins and ends. The run begins with batch j,
// ends at or below the offset `limit` and has at most maxBytes bytes. If `first` is true, the run
// has at least one batch, whatever its size.
func (c *chunk) cut(j int, limit int64, maxBytes int, first bool) (from, to int) {
	from = c.marks[j].pos
	n := sort.Search(len(c.marks)-j, func(k int) bool {
		end, next := c.bounds(j + k)
		return next > limit || end-from > maxBytes && (k > 0 || !first)
	})
	if n == 0 {
		return from, from
	}
	to, _ = c.bounds(j + n - 1)
	return from, to
}

// bounds returns the position and the offset at which batch i ends.
func (c *chunk) bounds(i int) (end int, next int64) {
	if i+1 < len(c.marks) {
		return c.marks[i+1].pos, c.marks[i+1].offset
	}
	return len(c.buf), c.end
}

// forget drops all batches below the offset `below`. A batch must begin at this offset, and all
// bytes before it must have been given to the disk.
func (t *tail) forget(below int64) {
	gone := 0
	for gone < len(t.chunks) && t.chunks[gone].end <= below {
		t.bytes -= cap(t.chunks[gone].buf)
		gone++
	}
	t.chunks = slices.Delete(t.chunks, 0, gone)
	if len(t.chunks) > 0 && t.chunks[0].base < below {
		c := &t.chunks[0]
		c.base, c.marks = below, c.marks[c.find(below):]
	}
	if len(t.chunks) == 0 {
		t.unwritten = 0
	}
	t.account()
}

func (t *tail) reset() {
	t.bytes, t.chunks, t.unwritten = 0, nil, 0
	t.account()
}
