package ship

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A snapshot that cannot fit would fill the disk, be removed, and begin again. So a transfer first compares what it has to
// fetch with the free space.

// RoomError means that a snapshot was not fetched, because it does not fit on the disk. It matches env.ErrNoSpace.
type RoomError struct {
	NeededBytes int64 // free space that the transfer needs
	FreeBytes   int64

	fitsAlone bool // there is room, but other transfers have reserved it
}

// Error says how much room is missing.
func (e *RoomError) Error() string {
	return fmt.Sprintf("ship: the snapshot needs %d bytes, and the disk has room for %d", e.NeededBytes, e.FreeBytes)
}

// Unwrap returns env.ErrNoSpace.
func (e *RoomError) Unwrap() error { return env.ErrNoSpace }

// hasRoom returns a *RoomError if the disk lacks the room for the rest of the snapshot and of the others that are being fetched.
// A snapshot that commits wait for does not leave room for the others.
func (x *transfer) hasRoom(t *env.Task) error {
	needed := x.total - x.had
	needed += needed / 64 // for indexes, and for the blocks that files use only in part
	alone := needed
	for _, o := range x.s.transfers {
		if o != x && o.admitted && !x.urgent() {
			needed += max(o.total-o.had-o.bytes, 0)
		}
	}
	free, known := x.s.env.Disk.FreeBytes()
	if known && free < needed {
		if free += x.stagedBytes(t); free < needed {
			return &RoomError{NeededBytes: needed, FreeBytes: free, fitsAlone: alone <= free}
		}
	}
	x.admitted = true
	return nil
}

// stagedBytes returns the length of the files that earlier transfers have left for this one.
func (x *transfer) stagedBytes(t *env.Task) (bytes int64) {
	names, _ := t.List(x.s.env.Disk, x.at.dir) // files that cannot be found count as missing
	for _, name := range names {
		if !x.at.owns(name) {
			continue
		}
		if f, err := t.Open(x.s.env.Disk, x.at.path(name), env.OpenExisting); err == nil {
			size, _ := t.Size(f)
			bytes += size
			f.Close()
		}
	}
	return bytes
}

// Fetching describes the transfer of a snapshot.
type Fetching struct {
	HereBytes  int64 // how much of the snapshot is on this disk
	TotalBytes int64 // 0 until the transfer knows the files of the snapshot
}

// Fetching returns how far the transfer of a group's snapshot has come, or the zero value if there is none. A snapshot that
// waits to be installed counts as complete.
func (s *Ship) Fetching(g env.GroupID) Fetching {
	for _, x := range s.transfers {
		if x.group == g && x.at.only == "" && x.admitted {
			return Fetching{HereBytes: x.had + x.bytes, TotalBytes: x.total}
		}
	}
	for _, one := range s.staged {
		if one.group == g && one.at.only == "" {
			return Fetching{HereBytes: one.total, TotalBytes: one.total}
		}
	}
	return Fetching{}
}
