package engine

import "slices"

// commands has free buffers for the commands of produce requests. A buffer can be used again as
// soon as raft no longer refers to it (replica.Config.Recycle).
type commands struct {
	free  [][]byte // oldest first
	bytes int      // total capacity of the free buffers
}

const (
	// freeCommandBytes limits the total capacity of the free buffers. It is twice the default of
	// Config.ProduceWindowBytes, because a command may fill only half of its buffer.
	freeCommandBytes = 8 << 20
	// freeCommands limits their number, so that tiny buffers do not pile up.
	freeCommands = 4096
	// searchedCommands is how many of the newest free buffers take looks at.
	searchedCommands = 32
)

// take returns an empty buffer with room for n bytes. They fill at least half of it, because a
// replica would otherwise copy them to a smaller one.
func (c *commands) take(n int) []byte {
	for i := len(c.free) - 1; i >= max(0, len(c.free)-searchedCommands); i-- {
		if b := c.free[i]; cap(b)/2 <= n && n <= cap(b) {
			c.free = slices.Delete(c.free, i, i+1)
			c.bytes -= cap(b)
			return b
		}
	}
	return make([]byte, 0, n)
}

// give stores a buffer that is no longer used. Beyond the limits it drops the oldest buffers, so
// that the sizes follow the load.
func (c *commands) give(b []byte) {
	c.free = append(c.free, b[:0])
	c.bytes += cap(b)
	for c.bytes > freeCommandBytes || len(c.free) > freeCommands {
		c.bytes -= cap(c.free[0])
		c.free[0] = nil
		c.free = c.free[1:]
	}
}
