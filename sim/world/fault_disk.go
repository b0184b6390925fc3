package world

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func init() {
	kinds[schedule.SlowDisk] = stacked((*Machine).applySlow)
	kinds[schedule.ThrottleDisk] = stacked((*Machine).applyThrottle)
	kinds[schedule.StallDisk] = healed(beginStallDisk, endStallDisk)
	kinds[schedule.FailSync] = healed(beginFailSync, endFailSync)
	kinds[schedule.SyncErrors] = stacked((*Machine).applySyncErrors)
	kinds[schedule.FullDisk] = stacked((*Machine).applyCapacity)
	kinds[schedule.Shortage] = stacked((*Machine).applyShortage)
	kinds[schedule.SwapDisks] = Kind{Begin: beginSwapDisks, End: endSwapDisks}
}

// diskFaults says how the faults in Machine.faults affect the machine's disk at present. It does not include
// lasting damage.
type diskFaults struct {
	slowNs    int64 // delay of each operation: the sum of all slow-disk faults
	stalledTo sim.Time
	foreign   bool // the disk belongs to another machine

	refusals uint64 // value of the disk's Stats.Errors when the present process began
	// roomRefusals is the value of the disk's Stats.NoSpace when the present process began.
	roomRefusals uint64
	short        diskmodel.Shortage // the present shortage
	shortageEnd  int64              // when the last shortage ended, by the clock of the machine; 0 if there was none
}

// applySlow adds the delays of all present faults.
func (m *Machine) applySlow() {
	m.slowNs = 0
	for _, f := range m.Under(schedule.SlowDisk) {
		m.slowNs += f.LatencyNs
	}
	m.disk.SetSlow(time.Duration(m.slowNs))
}

// applyThrottle limits the disk to the smallest bandwidth of all present faults.
func (m *Machine) applyThrottle() {
	rate := int64(0)
	for _, f := range m.Under(schedule.ThrottleDisk) {
		rate = tighter(rate, f.BytesPerSecond)
	}
	m.disk.SetThrottle(rate)
}

func beginStallDisk(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.stalledTo = max(m.stalledTo, w.Now()+f.ForNs)
		m.disk.Stall(m.stalledTo)
	}
}

func beginFailSync(_ *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.disk.FailNextSync(m.disk.PendingSyncFailures() + 1)
	}
}

// endFailSync ends a FailSync fault, which makes one sync fail. If no sync has failed yet, the planned
// failure is cancelled. The failures that other faults have planned remain.
func endFailSync(_ *World, _ *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		if others := len(m.Under(schedule.FailSync)); m.disk.PendingSyncFailures() > others {
			m.disk.FailNextSync(others)
		}
	}
}

// endStallDisk does nothing, because the disk model ends the stall by itself.
func endStallDisk(*World, *schedule.Fault, []*Machine) {}

func (m *Machine) applySyncErrors() { m.disk.SetSyncErrors(len(m.Under(schedule.SyncErrors)) > 0) }

// applyCapacity limits the disk to the smallest capacity of all present faults.
func (m *Machine) applyCapacity() {
	full, bytes := false, int64(0)
	for _, f := range m.Under(schedule.FullDisk) {
		full = full || f.Bytes == 0
		bytes = tighter(bytes, m.capacityUnder(f))
	}
	if m.lowOnSpace {
		m.lowOnSpaceEnd = m.Local()
	}
	m.lowOnSpace = full || bytes > 0
	m.disk.SetFull(full)
	m.disk.SetCapacity(bytes)
}

// capacityUnder returns the capacity that a fault of the kind FullDisk gives the disk.
func (m *Machine) capacityUnder(f *schedule.Fault) int64 {
	if !f.Left || f.Bytes == 0 {
		return f.Bytes
	}
	if m.capacities == nil {
		m.capacities = map[*schedule.Fault]int64{}
	}
	if m.capacities[f] == 0 {
		m.capacities[f] = m.disk.UsedBytes() + f.Bytes
	}
	return m.capacities[f]
}

// applyShortage makes the disk lack a resource. If several Shortage faults are active, the newest
// decides which resource it is.
func (m *Machine) applyShortage() {
	before := m.short
	m.short = diskmodel.NoShortage
	if shorts := m.Under(schedule.Shortage); len(shorts) > 0 {
		m.short = shortages[shorts[len(shorts)-1].Of]
	} else if before != diskmodel.NoShortage {
		m.shortageEnd = m.clock.Local(m.w.Now())
	}
	m.disk.SetShortage(m.short)
}

var shortages = map[string]diskmodel.Shortage{
	"": diskmodel.Copies, schedule.OfCopies: diskmodel.Copies, schedule.OfDescriptors: diskmodel.Descriptors, schedule.OfInodes: diskmodel.Inodes,
}

// applyDiskFaults is called when the machine gets another disk. It applies the machine's present faults
// to this disk.
func (m *Machine) applyDiskFaults() {
	m.disk.Unstall()
	m.disk.ForgetNextWrites()
	m.applyFaults()
	m.disk.Stall(m.stalledTo)
	m.disk.FailNextSync(len(m.Under(schedule.FailSync)))
}

// swap is a fault that exchanges the disks of its targets.
type swap struct {
	fault   *schedule.Fault
	targets []*Machine
}

func beginSwapDisks(w *World, f *schedule.Fault, targets []*Machine) {
	w.swaps = append(w.swaps, swap{f, targets})
	w.moveDisks(f, targets)
}

func endSwapDisks(w *World, f *schedule.Fault, targets []*Machine) {
	i := slices.IndexFunc(w.swaps, func(s swap) bool { return s.fault == f && slices.Equal(s.targets, targets) })
	w.swaps = slices.Delete(w.swaps, i, i+1)
	w.moveDisks(f, targets)
}

// moveDisks gives each machine the disk that it must have under the present swaps. The targets, and
// all other machines that get another disk, lose power and start again.
func (w *World) moveDisks(f *schedule.Fault, targets []*Machine) {
	wanted := w.placement()
	var moved []*Machine
	for i, m := range w.Machines {
		if slices.Contains(targets, m) || m.disk != wanted[i] {
			moved = append(moved, m)
		}
	}
	for _, m := range moved {
		m.down++
		m.PowerLossBy(f)
	}
	for i, m := range w.Machines {
		m.disk, m.foreign = wanted[i], wanted[i] != m.ownDisk
	}
	for _, m := range moved {
		m.applyDiskFaults()
		m.down--
		m.StartUnlessDown()
	}
}

// placement returns the disk that each machine must have under the present swaps. The index is the
// node id - 1.
func (w *World) placement() []*diskmodel.Disk {
	at := make([]*diskmodel.Disk, len(w.Machines))
	for i, m := range w.Machines {
		at[i] = m.ownDisk
	}
	for _, s := range w.swaps {
		for _, m := range s.targets[1:] {
			a, b := s.targets[0].ID-1, m.ID-1
			at[a], at[b] = at[b], at[a]
		}
	}
	return at
}
