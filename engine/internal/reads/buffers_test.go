package reads

import "testing"

// TestBuffersAreReusedAndFreed checks that memory is used again, that there is a limit, and that
// memory is freed once no read needs it.
func TestBuffersAreReusedAndFreed(t *testing.T) {
	var r Buffers
	first := r.Take(300 << 10)
	r.Give([][]byte{first})
	if again := r.Take(310 << 10); &again[0] != &first[0] || len(again) != 310<<10 {
		t.Errorf("got other memory, or %d bytes", len(again))
	}
	for range 100 {
		r.Give([][]byte{make([]byte, 1<<20)})
	}
	if r.bytes > maxUnusedBytes || len(r.unused) != maxUnusedBytes>>20 {
		t.Errorf("%d buffers with %d bytes are kept", len(r.unused), r.bytes)
	}
	r.Trim() // drops nothing, because there were no unused buffers at the beginning of the test
	used := [][]byte{r.Take(1 << 20), r.Take(1 << 20)}
	r.Give(used)
	if r.Trim(); len(r.unused) != 2 || r.bytes != 2<<20 {
		t.Errorf("%d buffers are kept after two were needed", len(r.unused))
	}
	if r.Trim(); len(r.unused) != 0 || r.bytes != 0 {
		t.Errorf("%d buffers are kept although none was needed", len(r.unused))
	}
}

// TestSmallReadsGetSmallBuffers checks that the memory of a read is in proportion to its size.
func TestSmallReadsGetSmallBuffers(t *testing.T) {
	var r Buffers
	r.Give([][]byte{make([]byte, 4<<20)})
	for _, n := range []int{100, 5000, 300 << 10} {
		if b := r.Take(n); len(b) != n || cap(b) > oversize*n {
			t.Errorf("a read of %d bytes got %d", n, cap(b))
		}
	}
}
