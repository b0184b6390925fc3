package diskmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// Latency describes how long one kind of operation takes. The time is the sum of Base, a random
// part between 0 and Jitter, and PerKiB for each KiB that the operation reads or writes. A few
// operations have an additional long delay from a heavy tail (see sim.Rand.Tail). The comments of
// the fields give sensible ranges in parentheses.
type Latency struct {
	Base    time.Duration `json:"baseNs"`   // fixed part (1 us to 10 ms)
	Jitter  time.Duration `json:"jitterNs"` // upper bound of the random part (0 to 10 ms)
	PerKiB  time.Duration `json:"perKiBNs"` // time for each KiB (0 to 20 us)
	TailPPM uint64        `json:"tailPPM"`  // how many of a million operations have a long delay (0 to 20,000)
	// Tail is the minimum of the long delay. The maximum is about 100 times Tail. Sensible values
	// of Tail are 0 to 5 ms.
	Tail time.Duration `json:"tailNs"`
}

// Config has the latencies and limits of one disk.
type Config struct {
	Read Latency `json:"read"` // latency of ReadAt and Size
	// Latency of WriteAt and Truncate, which change the page cache only.
	Write Latency `json:"write"`
	Sync  Latency `json:"sync"`  // latency of Sync; PerKiB counts the unsynced bytes
	Entry Latency `json:"entry"` // latency of Open, Rename, Remove, Mkdir and List
	// SyncDir is the latency of the operation SyncDir.
	SyncDir Latency `json:"syncDir"`
	// SlowRemoval is the most by which RemoveSlowly completes later than Remove (0 to 100 ms).
	SlowRemoval time.Duration `json:"slowRemovalNs,omitempty"`
	// DirtyBytes bounds the unsynced bytes of one file. If they exceed it, all of them are written
	// back to the medium.
	DirtyBytes int64 `json:"dirtyBytes"`
	// MaxFileBytes bounds the length of one file.
	MaxFileBytes int64 `json:"maxFileBytes"`
	// CapacityBytes bounds the sum of the lengths of all files that have a name or are open. 0
	// means no bound.
	CapacityBytes int64 `json:"capacityBytes"`
	// StrictRoom makes a full disk behave like ext4 and XFS in two further ways. The gap that a write beyond the end of
	// a file leaves is a hole, which takes room only when it is written. And a rename to a new name needs room, unless
	// the directory has lost a name since it last grew.
	StrictRoom bool `json:"strictRoom,omitempty"`
}

// DefaultConfig returns latencies that resemble ext4 on the solid state disk of a cloud machine: an
// fdatasync takes about 0.2 ms for 4 KiB and 1.3 ms for 1 MiB.
func DefaultConfig() Config {
	return Config{
		Read:         Latency{Base: 8 * time.Microsecond, Jitter: 8 * time.Microsecond, PerKiB: 200 * time.Nanosecond},
		Write:        Latency{Base: 5 * time.Microsecond, Jitter: 5 * time.Microsecond, PerKiB: 200 * time.Nanosecond},
		Sync:         Latency{Base: 150 * time.Microsecond, Jitter: 80 * time.Microsecond, PerKiB: time.Microsecond, TailPPM: 2000, Tail: time.Millisecond},
		Entry:        Latency{Base: 15 * time.Microsecond, Jitter: 15 * time.Microsecond},
		SyncDir:      Latency{Base: 200 * time.Microsecond, Jitter: 150 * time.Microsecond, TailPPM: 2000, Tail: time.Millisecond},
		DirtyBytes:   64 << 20,
		MaxFileBytes: 1 << 30,
	}
}

func (l *Latency) draw(r *sim.Rand, bytes int64) time.Duration {
	d := l.Base + l.PerKiB*time.Duration(bytes)/1024
	if l.Jitter > 0 {
		d += r.Duration(0, l.Jitter)
	}
	if r.PPM(l.TailPPM) {
		d += r.Tail(l.Tail)
	}
	return d
}
