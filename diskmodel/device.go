package diskmodel

import "github.com/lockstep-log/lockstep/engine/env"

// Lose models the loss of the device. From now on, all operations fail with env.ErrIO, even those
// that are under way and those of later processes. All files are lost, so none of their bytes are
// durable or intact.
func (d *Disk) Lose() {
	if !d.lost {
		d.lost = true
		d.recordFault(opLose, 0, 0, 0)
	}
}

// Lost reports whether the device is lost.
func (d *Disk) Lost() bool { return d.lost }

// Replace replaces the device by an empty one without faults. If a process uses the old device, the
// process crashes.
func (d *Disk) Replace() {
	d.Crash()
	d.recordFault(opReplace, 0, 0, 0)
	for _, n := range d.files {
		n.release(&d.pages)
	}
	d.root = &node{dir: newDirectory()}
	clear(d.files)
	d.files, d.removed = d.files[:0], false
	clear(d.entryChanges)
	d.entryChanges = d.entryChanges[:0]
	d.truncated = nil
	d.lost = false
	d.switchOff()
}

// refuse makes an operation on a lost device fail.
func (op *operation) refuse() {
	op.disk.stats.DeviceErrors++
	op.inject(env.ErrIO)
}
