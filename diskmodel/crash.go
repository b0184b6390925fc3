package diskmodel

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// Crash ends the process that has the disk mounted, but not the machine. Changes that were carried
// out stay visible, and unsynced changes stay unsynced. Each file has a queue of operations, and
// all directories share one. In each queue, a random number of the waiting operations is still
// carried out, in order. The process gets no more results.
func (d *Disk) Crash() {
	if d.process == nil {
		return
	}
	d.stats.Crashes++
	d.scheduler.Record(sim.KindDisk, d.entity, uint64(opCrash)<<traceKindShift, 0, nil)
	d.cutOff(&d.dirSyncs, 0)
	d.cutOff(&d.entries, 0)
	for _, n := range slices.Clone(d.files) { // a sync may remove other files from the list
		d.cutOff(&n.syncs, n.id)
		d.cutOff(&n.queue, n.id)
		n.handles = 0
	}
	d.process.dead = true
	d.process = nil
	d.transferredAt = 0
}

// owedSync is a sync that the operating system makes even if the process is killed.
type owedSync struct {
	inode    Inode
	cover    cover
	withPath bool
}

// OweSync marks the beginning of a write with O_SYNC, and the caller calls paid at its end. In between, Kill syncs the
// file, and also its path if withPath is set. On Linux, a signal cannot come between such a write and its sync.
func (i Inode) OweSync(withPath bool) (paid func()) {
	return i.owe(&owedSync{i, pagesOf(0, forever), withPath})
}

// OweSyncRange is like OweSync for the bytes [off, end), which Kill syncs as SyncRange does.
func (i Inode) OweSyncRange(off, end int64) (paid func()) {
	return i.owe(&owedSync{inode: i, cover: pagesOf(off, end)})
}

func (i Inode) owe(owed *owedSync) (paid func()) {
	m := i.disk.process
	m.owed = append(m.owed, owed)
	return func() { m.owed = slices.DeleteFunc(m.owed, func(o *owedSync) bool { return o == owed }) }
}

// Kill is like Crash, but also finishes the syncs that OweSync has announced. Use Crash if the power fails.
func (d *Disk) Kill() {
	m := d.process
	if d.Crash(); m == nil {
		return
	}
	for _, owed := range m.owed {
		op := m.operation(opSync, &owed.inode.node.queue)
		op.node, op.cover = owed.inode.node, owed.cover
		if op.carryOut(); op.err == nil && owed.withPath {
			owed.inode.SyncPath()
		}
		op.recycle()
	}
}

// cutOff carries out a random number of operations from the beginning of a queue. If the next
// operation is a write, cutOff may carry out a part of it. It drops all other operations.
func (d *Disk) cutOff(q *queue, id uint64) {
	if q.empty() {
		return
	}
	r := d.keyed("disk.crash", id)
	waiting := q.waiting()
	n := int(r.Below(uint64(len(waiting) + 1)))
	for _, op := range waiting[:n] {
		op.carryOut()
	}
	if n < len(waiting) && waiting[n].kind == opWrite && waiting[n].err == nil {
		op := waiting[n]
		op.p = op.p[:r.Below(uint64(len(op.p)/sectorBytes+1))*sectorBytes]
		if d.process.program {
			op.endAtPage()
		}
		op.carryOut()
	}
	q.clear()
}

// endAtPage shortens a write so that it ends between two pages of the file, where alone Linux interrupts one.
func (op *operation) endAtPage() {
	off := op.off
	if op.appends {
		off = op.node.cache.size
	}
	end := (off + int64(len(op.p))) / pageBytes * pageBytes
	op.p = op.p[:max(end-off, 0)]
}

// keyed returns a random stream for one decision. The stream depends only on the kind of decision,
// the file and the current time. So it stays the same if other faults are added or removed.
func (d *Disk) keyed(what string, id uint64) *sim.Rand {
	return sim.NewRand(d.scheduler.Seed(), what, sim.Mix(d.entity, uint64(d.scheduler.Now()), id))
}
