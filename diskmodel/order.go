package diskmodel

import "slices"

// An order is an instruction to the disk to lose or misdirect a future write.
type order struct {
	match func(name string) bool
	fate  fate
	// shift is the distance from the intended place of the write to the place that it overwrites. It
	// is a multiple of sectorBytes.
	shift int64
}

// MisdirectNextWrite misdirects the next write to a file whose name the function `match` accepts.
// On the medium, the intended place keeps its old bytes. Instead, the write overwrites the place in
// the same file that is `shift` bytes further on, or further back if `shift` is negative. The write
// reports success. Until the next sync, the process still reads the bytes that it wrote.
//
// The distance is rounded up to whole sectors. If the file has no room at that distance, the
// distance is shortened or the direction is reversed. If the write covers the whole file, there is
// no other place for it, so a later write is misdirected instead. The function `match` is called
// for each write that can be misdirected, until it returns true.
func (d *Disk) MisdirectNextWrite(match func(name string) bool, shift int64) {
	d.orders = append(d.orders, order{match, fateMisdirected, wholeSectors(shift)})
	d.recordFault(opMisdirect, 0, uint64(wholeSectors(shift)), 0)
}

// LoseNextWrite loses the next write to a file whose name the function `match` accepts. The write
// reports success and never reaches the medium. After the next sync, reads return the old bytes.
// The function `match` is called for each write until it returns true.
func (d *Disk) LoseNextWrite(match func(name string) bool) {
	d.orders = append(d.orders, order{match, fateLost, 0})
	d.recordFault(opLoseWrite, 0, 0, 0)
}

// ForgetNextWrites undoes the calls of MisdirectNextWrite and LoseNextWrite that have not affected
// a write yet.
func (d *Disk) ForgetNextWrites() {
	if len(d.orders) > 0 {
		d.recordFault(opForgetWrites, 0, uint64(len(d.orders)), 0)
		d.orders = nil
	}
}

// meetOrder is called after a write of n bytes at the offset `off`. If a call of MisdirectNextWrite
// or LoseNextWrite applies to this file, meetOrder misdirects or loses the write.
func (d *Disk) meetOrder(file *node, off, n int64) {
	for i, o := range d.orders {
		if o.fate == fateMisdirected {
			o.shift = room(o.shift, off, n, file.cache.size)
		}
		if n > 0 && (o.fate == fateLost || o.shift != 0) && o.match(file.path()) {
			d.orders = slices.Delete(d.orders, i, i+1)
			d.stray(file, o)
			return
		}
	}
}

// room returns the distance by which a misdirected write can miss its place. The write has n bytes
// at the offset `off`, and `size` is the length of the file. The result is `shift` if there is room
// at this distance. Otherwise the distance is shortened or the direction is reversed. If the file
// has no other place for the write, the result is 0.
func room(shift, off, n, size int64) int64 {
	ahead := (size - off - n) / sectorBytes * sectorBytes
	behind := off / sectorBytes * sectorBytes
	if shift > 0 && ahead > 0 || behind == 0 {
		return min(max(shift, -shift), ahead)
	}
	return -min(max(shift, -shift), behind)
}

func wholeSectors(shift int64) int64 {
	sectors := (max(shift, -shift) + sectorBytes - 1) / sectorBytes * sectorBytes
	if shift < 0 {
		return -max(sectors, sectorBytes)
	}
	return max(sectors, sectorBytes)
}

func (d *Disk) stray(n *node, o order) {
	n.doom(o.fate, o.shift)
	if o.fate == fateLost {
		d.stats.LostDeviceWrites++
	} else {
		d.stats.MisdirectedWrites++
	}
	d.recordFault(opStrayed, n.id, uint64(o.shift), 0)
}
