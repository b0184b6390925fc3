package journal

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Config is the configuration of a node's journal.
type Config struct {
	// Dir is the journal's directory on the node's disk. Default: "journal".
	Dir string
	// FileBytes is the size of a journal file, a multiple of 512. Default: 64 MiB. The simulator
	// uses smaller files, so that new ones are begun often.
	FileBytes int64
	// MaxBatchBytes is the maximum length of one write. An entry that is longer is written alone.
	// Default: 4 MiB.
	MaxBatchBytes int
	// WindowBytes is the budget for entries in memory, over all groups. Entries that are not
	// durable or not applied must stay in memory. If these entries alone exceed the budget,
	// Journal.Pressure reports true. Default: 256 MiB.
	WindowBytes int64
	// PendingBytes limits the bytes of the entries that are not durable or not applied, over all
	// groups. Entries that Journal.Expect has announced count as well. Above the limit,
	// Journal.Pressure reports true. The limit is never higher than WindowBytes. Default: 0. With
	// 0, the engine computes a limit from MaxBytes and the number of nodes. If the journal is used
	// without the engine, 0 means WindowBytes.
	PendingBytes int64
	// ReadBackBytes is the approximate length of a read from the files. The journal reads entries
	// from the files if they are no longer in memory. A record that is longer than ReadBackBytes is
	// read as a whole. Default: 1 MiB.
	ReadBackBytes int
	// RetainBytes limits the files that are kept only for slow followers. Such a file is released when
	// it and all newer files together take more than RetainBytes. A follower that needs older entries
	// gets a snapshot. With 0, no file is kept for followers. Default: 512 MiB. Simulations typically
	// use 32 KiB to 512 KiB.
	RetainBytes int64
	// MaxBytes limits the total size of the journal's files, without the spares, and with the exceptions
	// that the package's documentation lists under "Limits". It must be at least 8*FileBytes.
	// When the files come close to it, Journal.Admit refuses records. A node may have to read and
	// replay all of them when it starts: docs/reference/performance.md says how long that takes.
	// Default: 1 GiB. Simulations use this default, or the size of 8 to 16 files.
	MaxBytes int64
	// Spares is the least number of files that are kept ready to become the next journal files. They
	// already have their full length. Released files may become additional spares. Default: 2.
	Spares int
	// ReserveSpares is the number of spares that should always be ready. If the disk is full and
	// fewer are ready, Journal.NoSpace reports true. A value above Spares counts as Spares. With 2, a
	// full disk has a file for consumer groups, and another one for elections and deletions. Default: 2.
	ReserveSpares int
	// SealAfter is how long the journal must be idle before it writes a seal. A seal is a batch
	// without entries, which shows that everything before it was durable. Some producers wait for
	// each response before they send the next request. If a seal were written at once after each
	// batch, every request of such a producer would have to wait for a seal. With 0, a seal is
	// written at once. Default: 2 ms.
	SealAfter time.Duration
	// PurgeAfter is how long after a deletion, or after a start, the journal begins to erase the entries that
	// it has written so far. Slow followers can delay this by three times as long. The beginnings of two purges are
	// at least four times as long apart. 0 means the default. Default: 5 min.
	PurgeAfter time.Duration
}

// DefaultConfig returns the defaults of a production node.
func DefaultConfig() Config {
	return Config{
		Dir:           "journal",
		FileBytes:     64 << 20,
		MaxBatchBytes: 4 << 20,
		WindowBytes:   256 << 20,
		ReadBackBytes: 1 << 20,
		Spares:        2,
		ReserveSpares: 2,
		RetainBytes:   512 << 20,
		MaxBytes:      1 << 30,
		SealAfter:     2 * time.Millisecond,
		PurgeAfter:    defaultPurgeAfter,
	}
}

// Validate returns an error that names the first invalid field, or nil.
func (c *Config) Validate() error {
	switch {
	case c.Dir == "" || c.Dir == ".":
		return fmt.Errorf("%w: Dir is %q; name a directory of its own", ErrConfig, c.Dir)
	case c.FileBytes <= 0 || c.FileBytes%sectorBytes != 0 || c.FileBytes > maxFileBytes:
		return fmt.Errorf("%w: FileBytes %d; need a multiple of %d up to %d", ErrConfig, c.FileBytes, sectorBytes, int64(maxFileBytes))
	case c.MaxBatchBytes < sectorBytes || int64(c.MaxBatchBytes)+batchOverhead > c.FileBytes:
		return fmt.Errorf("%w: MaxBatchBytes %d; need %d up to FileBytes (%d) less %d", ErrConfig, c.MaxBatchBytes, sectorBytes, c.FileBytes, batchOverhead)
	case c.WindowBytes <= 0:
		return fmt.Errorf("%w: WindowBytes %d; need more than 0", ErrConfig, c.WindowBytes)
	case c.PendingBytes < 0:
		return fmt.Errorf("%w: PendingBytes %d; need 0 or more", ErrConfig, c.PendingBytes)
	case c.ReadBackBytes <= 0:
		return fmt.Errorf("%w: ReadBackBytes %d; need more than 0", ErrConfig, c.ReadBackBytes)
	case c.Spares < 1:
		return fmt.Errorf("%w: Spares %d; need at least 1", ErrConfig, c.Spares)
	case c.ReserveSpares < 0:
		return fmt.Errorf("%w: ReserveSpares %d; need 0 or more", ErrConfig, c.ReserveSpares)
	case c.MaxBytes < 8*c.FileBytes:
		return fmt.Errorf("%w: MaxBytes %d; need at least 8 files of FileBytes (%d)", ErrConfig, c.MaxBytes, c.FileBytes)
	case c.RetainBytes < 0 || c.RetainBytes > c.MaxBytes-2*c.FileBytes:
		return fmt.Errorf("%w: RetainBytes %d; need 0 to MaxBytes (%d) less two files", ErrConfig, c.RetainBytes, c.MaxBytes)
	case c.SealAfter < 0:
		return fmt.Errorf("%w: SealAfter %v; need 0 or more", ErrConfig, c.SealAfter)
	case c.PurgeAfter < 0:
		return fmt.Errorf("%w: PurgeAfter %v; need 0 or more", ErrConfig, c.PurgeAfter)
	}
	return nil
}

// Identity names the cluster and the node that a journal belongs to, and the disk that it was
// formatted on. Disk is a random number. It distinguishes this disk from others that the node has
// had. If the caller passes 0 for Disk, Format draws a new number, and Open accepts the number that
// it finds in the files.
type Identity struct {
	Cluster uint64
	Node    env.NodeID
	Disk    uint64
}

// HardState is raft's hard state. If a caller passes the zero value, the hard state does not
// change.
type HardState struct {
	Term   uint64
	Vote   env.ReplicaID
	Commit uint64
}

// Genesis names a group and this node's replica of it. If Replica is 0, this node has no replica of
// the group until Adopt is called.
type Genesis struct {
	Group   env.GroupID
	Replica env.ReplicaID
}
