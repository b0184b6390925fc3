package diskmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// faults has the present faults that end as soon as their field is zero.
type faults struct {
	slow       time.Duration
	failSyncs  int
	syncErrors bool
	full       bool
	capacity   int64 // set by SetCapacity; 0 means that Config.CapacityBytes applies
	shortage   Shortage
}

// FailNextSync makes the next n syncs, of files or directories, fail with env.ErrIO. The data that
// they should have made durable can still be read, but later syncs write it only if its sector is
// changed again.
func (d *Disk) FailNextSync(n int) {
	if d.failSyncs != n {
		d.failSyncs = n
		d.recordFault(opFailSyncs, 0, uint64(n), 0)
	}
}

// SetSyncErrors makes all syncs fail, in the same way as FailNextSync, until it is called with false.
func (d *Disk) SetSyncErrors(failing bool) {
	if d.syncErrors != failing {
		d.syncErrors = failing
		d.recordFault(opSyncErrors, 0, flag(failing), 0)
	}
}

// PendingSyncFailures returns how many more syncs will fail because of FailNextSync.
func (d *Disk) PendingSyncFailures() int { return d.failSyncs }

// Delays reports whether SetSlow delays an operation at this moment.
func (d *Disk) Delays() bool { return d.scheduler.Now() < d.slowedUntil }

// SetSlow adds a duration to the latency of every operation that begins from now on. Zero ends the
// fault.
func (d *Disk) SetSlow(extra time.Duration) {
	if d.slow != extra {
		d.slow = extra
		d.recordFault(opSlow, 0, uint64(extra), 0)
	}
}

// Stall delays the end of every operation until the given time.
func (d *Disk) Stall(until sim.Time) {
	if d.stalledTo < until {
		d.stalledTo = until
		d.recordFault(opStall, 0, uint64(until), 0)
	}
}

// Unstall ends a stall at once.
func (d *Disk) Unstall() {
	now := d.scheduler.Now()
	if d.stalledTo <= now {
		return
	}
	d.stalledTo = now
	d.recordFault(opStall, 0, uint64(now), 0)
	for _, op := range d.underWay(func(op *operation) bool { return op.held }) {
		op.endAt(now)
	}
}

// syncFails reports whether the sync that is being carried out must fail, and counts it if so.
func (d *Disk) syncFails() bool {
	if !d.syncErrors {
		if d.failSyncs == 0 {
			return false
		}
		d.failSyncs--
	}
	d.stats.FailedSyncs++
	return true
}

// LiftFaults repairs all damage to files and names. It also ends all other faults, except a lost
// device. Operations that were stalled or throttled continue at once. Bytes that a power loss, a
// failed sync or LoseEnd has lost do not return.
func (d *Disk) LiftFaults() {
	lifted := d.switchOff()
	for _, n := range d.files {
		lifted = n.absolve() || lifted || n.overlay != nil || n.entryLost
		n.overlay, n.entryLost = nil, false
		for _, link := range n.links {
			lifted, link.entryLost = lifted || link.entryLost, false
		}
	}
	if lifted {
		d.recordFault(opLift, 0, 0, 0)
	}
}

// switchOff ends all faults except damage of files or names, and except a lost device. It reports
// whether any fault was active.
func (d *Disk) switchOff() bool {
	on := d.faults != faults{} || len(d.orders) > 0 || d.stalledTo > d.scheduler.Now() || d.bytesPerSecond > 0
	d.faults, d.orders = faults{}, nil
	d.Unstall()
	old := d.bytesPerSecond
	d.bytesPerSecond = 0
	d.retime(old)
	return on
}

// recordFault adds the beginning or the end of a fault to the trace. The comment above
// traceKindShift explains the fields.
func (d *Disk) recordFault(kind opKind, id, c uint64, n int) {
	d.scheduler.RecordSum(sim.KindDisk, d.entity, uint64(kind)<<traceKindShift|id, c, n, 0)
}

func flag(on bool) uint64 {
	if on {
		return 1
	}
	return 0
}
