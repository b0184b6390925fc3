package engine

import "testing"

// TestCommandsAreBounded checks that the buffers for commands are reused, and that the free ones
// stay within their limit.
func TestCommandsAreBounded(t *testing.T) {
	var c commands
	first := append(c.take(100), 1, 2, 3)
	c.give(first)
	if again := c.take(50); cap(again) != cap(first) || len(again) != 0 {
		t.Errorf("got a buffer of %d with %d bytes, gave one of %d", cap(again), len(again), cap(first))
	}
	if larger := c.take(1 << 20); cap(larger) < 1<<20 {
		t.Errorf("asked for a MiB, got %d", cap(larger))
	}
	for range 100 {
		c.give(make([]byte, 0, 1<<20))
	}
	if c.bytes > freeCommandBytes || len(c.free) != freeCommandBytes>>20 {
		t.Errorf("%d buffers of %d bytes are kept", len(c.free), c.bytes)
	}
}

// TestCommandsAllocateNothing checks that a produce allocates no buffer for its command if there is
// a free one.
func TestCommandsAllocateNothing(t *testing.T) {
	var c commands
	c.give(make([]byte, 0, 64<<10))
	c.give(make([]byte, 0, 64<<10))
	if n := testing.AllocsPerRun(100, func() { c.give(c.take(60 << 10)) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

// TestCommandsOfMixedSizes checks that batches of different sizes, as a producer to several
// partitions sends them, reuse buffers that they fill at least by half.
func TestCommandsOfMixedSizes(t *testing.T) {
	var c commands
	for range 2 * freeCommands { // an earlier load has left buffers that fit nothing
		c.give(make([]byte, 0, 2<<10))
	}
	sizes := [...]int{1 << 20, 70 << 10, 900 << 10, 100, 300 << 10, 1 << 20, 1 << 20}
	window := func() {
		var taken [len(sizes)][]byte
		for i, n := range sizes {
			taken[i] = c.take(n)
			if room := cap(taken[i]); room < n || room/2 > n {
				t.Fatalf("a buffer of %d bytes for a command of %d", room, n)
			}
		}
		for _, b := range taken {
			c.give(b)
		}
	}
	if n := testing.AllocsPerRun(20, window); n != 0 {
		t.Errorf("%v allocations for %d commands", n, len(sizes))
	}
}
