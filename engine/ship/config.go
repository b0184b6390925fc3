package ship

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Config has the limits of one node's transfers. If a field is zero, its default applies.
type Config struct {
	// ChunkBytes is the size of the pieces in which a file is fetched. Default 256 KiB; simulations
	// use 512 bytes to 4 KiB.
	ChunkBytes int
	// Window limits how many pieces of one transfer are requested and not written yet. Default 4.
	Window int
	// ChunkTimeout is how long a node waits for a piece before it requests the piece again. After
	// two timeouts in a row, it requests the piece from another node. Default 2 s.
	ChunkTimeout time.Duration

	// ReceiveBytes limits the bytes per second that this node requests from other nodes, in all
	// transfers together. Requests above the limit are delayed, but see Ship.Unthrottle. Default 64 MiB;
	// simulations use 12 to 512 KiB.
	ReceiveBytes int64
	// SendBytes limits the bytes per second that this node sends to other nodes. Requests above the
	// limit wait in the queue. Default 64 MiB; simulations set SendBytes and ReceiveBytes to the
	// same value.
	SendBytes int64
	// ServeQueue limits the waiting requests from all other nodes together. Further requests get
	// the answer "busy". Default 64.
	ServeQueue int
	// PeerQueue limits the waiting requests from any single node. Further requests get the answer
	// "busy". Default half of ServeQueue.
	PeerQueue int

	// StageSyncBytes is how many bytes of a file are written between two syncs. A value below
	// Window*ChunkBytes counts as that product. After a crash, at most this many bytes of each file
	// are fetched again. Default 4 MiB; simulations use 1 to 64 KiB.
	StageSyncBytes int64
	// StageBytes limits how many bytes of a snapshot are fetched. Files that the state machine
	// already has do not count. If the snapshot is larger, Stage fails with ErrTooLarge. Default 0:
	// only the size of the disk limits it.
	StageBytes int64
	// StagesAtOnce limits the snapshots that are fetched concurrently. Further calls of Stage fail
	// with ErrBusy. The snapshot of the cluster's metadata does not count. Default 2.
	StagesAtOnce int
	// RepairsAtOnce limits how many files are fetched at the same time to replace damaged files.
	// Further calls of Fetch fail with ErrBusy. Default 4.
	RepairsAtOnce int
}

// serveReads limits the pieces that are read concurrently from this node's disk for other nodes.
const serveReads = 4

// WithDefaults replaces zero values by the defaults.
func (c Config) WithDefaults() Config {
	c.ChunkBytes = cmp.Or(c.ChunkBytes, 256<<10)
	c.Window = cmp.Or(c.Window, 4)
	c.ChunkTimeout = cmp.Or(c.ChunkTimeout, 2*time.Second)
	c.ReceiveBytes = cmp.Or(c.ReceiveBytes, 64<<20)
	c.SendBytes = cmp.Or(c.SendBytes, 64<<20)
	c.ServeQueue = cmp.Or(c.ServeQueue, 64)
	c.PeerQueue = cmp.Or(c.PeerQueue, max(1, c.ServeQueue/2))
	c.StageSyncBytes = cmp.Or(c.StageSyncBytes, 4<<20)
	c.StagesAtOnce = cmp.Or(c.StagesAtOnce, 2)
	c.RepairsAtOnce = cmp.Or(c.RepairsAtOnce, 4)
	return c
}

// syncBytes returns how many bytes are written between two syncs. The pieces of a window arrive
// together, so syncs between them would cost more time than fetching them again.
func (c Config) syncBytes() int64 {
	return max(c.StageSyncBytes, int64(c.Window)*int64(c.ChunkBytes))
}

// piecesAtOnce returns how much of the window a file can use.
func (c Config) piecesAtOnce(missingBytes int64) int {
	chunk := int64(c.ChunkBytes)
	return int((min(missingBytes, int64(c.Window)*chunk) + chunk - 1) / chunk)
}

// MaxChunkBytes is the largest number of bytes that one request may ask for. An answer of this size
// still fits into one frame.
const MaxChunkBytes = 1 << 20

// ErrConfig means that a limit is out of range.
var ErrConfig = errors.New("ship: bad configuration")

// Validate returns an error if a limit is out of range. A field that is zero counts as its default.
func (c Config) Validate() error {
	d := c.WithDefaults()
	for _, v := range []struct {
		name           string
		least, v, most int64
	}{
		{"ChunkBytes", 1, int64(d.ChunkBytes), MaxChunkBytes},
		{"Window", 1, int64(d.Window), 1 << 10},
		{"ChunkTimeout", int64(time.Millisecond), int64(d.ChunkTimeout), int64(time.Hour)},
		{"ReceiveBytes", 1, d.ReceiveBytes, 1 << 40},
		{"SendBytes", 1, d.SendBytes, 1 << 40},
		{"ServeQueue", 1, int64(d.ServeQueue), 1 << 16},
		{"PeerQueue", 1, int64(d.PeerQueue), int64(d.ServeQueue)},
		{"StageSyncBytes", 1, d.StageSyncBytes, 1 << 40},
		{"StageBytes", 0, d.StageBytes, 1 << 60},
		{"StagesAtOnce", 1, int64(d.StagesAtOnce), 1 << 10},
		{"RepairsAtOnce", 1, int64(d.RepairsAtOnce), 1 << 10},
	} {
		if v.v < v.least || v.v > v.most {
			return fmt.Errorf("%w: %s is %d, not within %d and %d", ErrConfig, v.name, v.v, v.least, v.most)
		}
	}
	return nil
}
