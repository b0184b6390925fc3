package diskmodel

import (
	"math"
	"sort"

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
	return max(min(free-d.UsedBytes(), grow), 0)
}

// UsedBytes returns how much of the disk's space the files have that have a name or are open.
func (d *Disk) UsedBytes() (used int64) {
	for _, n := range d.files {
		if n.named().at.set() || n.handles > 0 {
			used += n.allocated()
		}
	}
	return used
}

// allocated returns how much of the disk's space a file has.
func (n *node) allocated() int64 {
	return max(n.cache.size, n.reserved) - n.holes.bytesIn(0, n.cache.size)
}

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
	d := op.disk
	grow := op.growth(int64(bytes))
	if grow <= 0 || !d.limited() {
		return bytes
	}
	room := d.space(grow)
	if room == grow {
		return bytes
	}
	op.refuseSpace()
	fit := sort.Search(bytes, func(n int) bool { return op.growth(int64(n)+1) > room })
	return int(d.keyed("disk.full", op.node.id).Between(0, int64(fit)))
}

// growth returns how much room the first bytes of a write need.
func (op *operation) growth(bytes int64) int64 {
	n := op.node
	end := op.off + bytes
	length := max(n.cache.size, n.reserved)
	if op.disk.config.StrictRoom {
		return n.holes.bytesIn(op.off, min(end, n.cache.size)) + max(end-max(length, op.off), 0)
	}
	return end - length
}

// noteHoles is called before so many bytes of a write are carried out.
func (op *operation) noteHoles(bytes int64) {
	if n := op.node; op.disk.config.StrictRoom && bytes > 0 {
		size := n.cache.size // a truncation or a power loss may have cut off some holes
		n.holes = n.holes.without(size, forever).with(size, op.off).without(op.off, op.off+bytes)
	}
}

// extends checks whether Truncate can make the file longer. If the disk has no room for that, the
// method makes the operation fail and returns false.
func (op *operation) extends() bool {
	grow := op.off - max(op.node.cache.size, op.node.reserved)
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

// refusesName reports whether a directory has no room for the new name of a rename. If so, it makes the operation fail.
func (op *operation) refusesName(dir *directory) bool {
	d := op.disk
	refused := d.config.StrictRoom && dir.vacant == 0 && d.limited() && d.space(sectorBytes) < sectorBytes
	if refused {
		op.refuseSpace()
	}
	return refused
}

func (op *operation) refuseSpace() {
	op.disk.stats.NoSpace++
	op.inject(env.ErrNoSpace)
}

// FreeBytes implements env.Disk.
func (m *mount) FreeBytes() (free int64, known bool) { return m.disk.space(math.MaxInt64 / 2), true }
