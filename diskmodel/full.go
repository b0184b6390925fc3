package diskmodel

import (
	"math"

	"github.com/lockstep-log/lockstep/engine/env"
)

// SetFull makes the disk full, or makes room again. On a full disk, operations that make a file
// longer or create an entry fail with env.ErrNoSpace. A write that runs out of space may write a
// prefix of its bytes. Removing files makes no room, as if another process used their space at
// once. Overwriting existing bytes works.
func (d *Disk) SetFull(full bool) {
	if d.full != full {
		d.full = full
		d.recordFault(opFull, 0, flag(full), 0)
	}
}

// SetCapacity sets a capacity that replaces Config.CapacityBytes. With 0 the configured capacity
// applies again. Unlike with SetFull, removing files makes room.
func (d *Disk) SetCapacity(bytes int64) {
	if d.capacity != bytes {
		d.capacity = bytes
		d.recordFault(opCapacity, 0, uint64(bytes), 0)
	}
}

// bound returns the capacity of the disk in bytes, or 0 if there is no bound.
func (d *Disk) bound() int64 {
	if d.capacity > 0 {
		return d.capacity
	}
	return d.config.CapacityBytes
}

// space returns how many additional bytes fit on the disk, but at most the requested number.
func (d *Disk) space(grow int64) int64 {
	free := d.bound()
	switch {
	case d.full:
		return 0
	case free == 0:
		return grow
	}
	for _, n := range d.files {
		if n.named().at.set() || n.handles > 0 {
			free -= n.allocated()
		}
	}
	return max(min(free, grow), 0)
}

// allocated returns how much of the disk's space a file has.
func (n *node) allocated() int64 { return max(n.cache.size, n.reserved) }

// Allocated returns the length of the file, or the room that Reserve has given it if that is more.
func (i Inode) Allocated() int64 { return i.node.allocated() }

// Reserve gives a file the room to grow to a length even on a full disk, and reports whether there was enough. The
// file keeps this room until a truncation that does not make it longer.
func (i Inode) Reserve(size int64) bool {
	d, n := i.disk, i.node
	if grow := size - n.allocated(); grow > 0 && d.space(grow) < grow {
		d.stats.NoSpace++
		d.stats.Errors++
		return false
	}
	n.reserved = max(n.reserved, size)
	return true
}

// limited reports whether the space on the disk is bounded.
func (d *Disk) limited() bool { return d.full || d.bound() > 0 }

// fits returns how many bytes of a write are carried out. If there is not enough room for the whole
// write, the operation fails, but it may still write a prefix of its bytes. The length of this
// prefix is random, and never more than what fits.
func (op *operation) fits(bytes int) int {
	d, n := op.disk, op.node
	grow := op.off + int64(bytes) - n.allocated()
	if grow <= 0 || !d.limited() {
		return bytes
	}
	room := d.space(grow)
	if room == grow {
		return bytes
	}
	op.refuseSpace()
	fit := max(n.allocated()+room-op.off, 0)
	return int(d.keyed("disk.full", n.id).Between(0, fit))
}

// extends checks whether Truncate can make the file longer. If the disk has no room for that, the
// method makes the operation fail and returns false.
func (op *operation) extends() bool {
	grow := op.off - op.node.allocated()
	if grow > 0 && op.disk.limited() && op.disk.space(grow) < grow {
		op.refuseSpace()
		return false
	}
	return true
}

// refusesEntry reports whether the disk has no room for a new directory entry. If so, it makes the
// operation fail.
func (op *operation) refusesEntry() bool {
	if op.disk.full {
		op.refuseSpace()
	}
	return op.disk.full
}

func (op *operation) refuseSpace() {
	op.disk.stats.NoSpace++
	op.inject(env.ErrNoSpace)
}

// FreeBytes implements env.RoomReporter.
func (m *mount) FreeBytes() (free int64, known bool) { return m.disk.space(math.MaxInt64 / 2), true }
