package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// Kinds of faults. docs/schedule.md describes them.
const (
	SlowDisk     = schedule.SlowDisk
	ThrottleDisk = schedule.ThrottleDisk
	StallDisk    = schedule.StallDisk
	FailSync     = schedule.FailSync
	SyncErrors   = schedule.SyncErrors
	FullDisk     = schedule.FullDisk
	Shortage     = schedule.Shortage
	SwapDisks    = schedule.SwapDisks
)

func init() {
	kinds[SlowDisk] = stacked((*host).applySlow)
	kinds[ThrottleDisk] = stacked((*host).applyThrottle)
	kinds[StallDisk] = healed((*Cluster).beginStallDisk, (*Cluster).endStallDisk)
	kinds[FailSync] = healed((*Cluster).beginFailSync, (*Cluster).endFailSync)
	kinds[SyncErrors] = stacked((*host).applySyncErrors)
	kinds[FullDisk] = stacked((*host).applyCapacity)
	kinds[Shortage] = stacked((*host).applyShortage)
	kinds[SwapDisks] = kind{begin: (*Cluster).beginSwapDisks, end: (*Cluster).endSwapDisks}
}

// diskFaults says how the faults in host.faults affect the host's disk at present. It does not include
// lasting damage.
type diskFaults struct {
	slowNs    int64 // delay of each operation: the sum of all slow-disk faults
	stalledTo sim.Time
	foreign   bool // the disk belongs to another host

	refusals uint64 // value of the disk's Stats.Errors when the present process began
	// roomRefusals is the value of the disk's Stats.NoSpace when the present process began.
	roomRefusals uint64
	short        diskmodel.Shortage // the present shortage
	shortageEnd  int64              // when the last shortage ended, by the clock of the host; 0 if there was none
}

// degraded reports whether a fault slows the host down, or makes its disk return errors.
func (h *host) degraded() bool { return h.slowNs != 0 || h.foreign || h.excused(schedule.KeepingUp) }

// applySlow adds the delays of all present faults.
func (h *host) applySlow() {
	h.slowNs = 0
	for _, f := range h.under(SlowDisk) {
		h.slowNs += f.LatencyNs
	}
	h.disk.SetSlow(time.Duration(h.slowNs))
}

// applyThrottle limits the disk to the smallest bandwidth of all present faults.
func (h *host) applyThrottle() {
	rate := int64(0)
	for _, f := range h.under(ThrottleDisk) {
		rate = tighter(rate, f.BytesPerSecond)
	}
	h.disk.SetThrottle(rate)
}

func (c *Cluster) beginStallDisk(f *Fault, targets []*host) {
	for _, h := range targets {
		h.stalledTo = max(h.stalledTo, c.k.Now()+f.ForNs)
		h.disk.Stall(h.stalledTo)
	}
}

// endStallDisk does nothing, because the disk model ends the stall by itself.
func (c *Cluster) endStallDisk(*Fault, []*host) {}

func (c *Cluster) beginFailSync(_ *Fault, targets []*host) {
	for _, h := range targets {
		h.disk.FailNextSync(h.disk.PendingSyncFailures() + 1)
	}
}

// endFailSync ends a FailSync fault, which makes one sync fail. If no sync has failed yet, the planned
// failure is cancelled. The failures that other faults have planned remain.
func (c *Cluster) endFailSync(_ *Fault, targets []*host) {
	for _, h := range targets {
		if others := len(h.under(FailSync)); h.disk.PendingSyncFailures() > others {
			h.disk.FailNextSync(others)
		}
	}
}

func (h *host) applySyncErrors() { h.disk.SetSyncErrors(len(h.under(SyncErrors)) > 0) }

// applyCapacity limits the disk to the smallest capacity of all present faults.
func (h *host) applyCapacity() {
	full, bytes := false, int64(0)
	for _, f := range h.under(FullDisk) {
		full = full || f.Bytes == 0
		bytes = tighter(bytes, f.Bytes)
	}
	h.disk.SetFull(full)
	h.disk.SetCapacity(bytes)
}

// applyShortage makes the disk lack a resource. If several Shortage faults are active, the newest
// decides which resource it is.
func (h *host) applyShortage() {
	before := h.short
	h.short = diskmodel.NoShortage
	if shorts := h.under(Shortage); len(shorts) > 0 {
		h.short = shortages[shorts[len(shorts)-1].Of]
	} else if before != diskmodel.NoShortage {
		h.shortageEnd = h.clock.local(h.c.k.Now())
	}
	h.disk.SetShortage(h.short)
}

var shortages = map[string]diskmodel.Shortage{
	"": diskmodel.Copies, OfCopies: diskmodel.Copies, OfDescriptors: diskmodel.Descriptors, OfInodes: diskmodel.Inodes,
}

// applyDiskFaults is called when the host gets another disk. It applies the host's present faults
// to this disk.
func (h *host) applyDiskFaults() {
	h.disk.Unstall()
	h.disk.ForgetNextWrites()
	h.applyFaults()
	h.disk.Stall(h.stalledTo)
	h.disk.FailNextSync(len(h.under(FailSync)))
}

// swap is a fault that exchanges the disks of its targets.
type swap struct {
	fault   *Fault
	targets []*host
}

func (c *Cluster) beginSwapDisks(f *Fault, targets []*host) {
	c.swaps = append(c.swaps, swap{f, targets})
	c.moveDisks(f, targets)
}

func (c *Cluster) endSwapDisks(f *Fault, targets []*host) {
	i := slices.IndexFunc(c.swaps, func(s swap) bool { return s.fault == f && slices.Equal(s.targets, targets) })
	c.swaps = slices.Delete(c.swaps, i, i+1)
	c.moveDisks(f, targets)
}

// moveDisks gives each host the disk that it must have under the present swaps. The targets, and
// all other hosts that get another disk, lose power and start again.
func (c *Cluster) moveDisks(f *Fault, targets []*host) {
	wanted := c.placement()
	var moved []*host
	for i, h := range c.hosts {
		if slices.Contains(targets, h) || h.disk != wanted[i] {
			moved = append(moved, h)
		}
	}
	for _, h := range moved {
		h.down++
		c.countLoss(h.powerLoss(lossModes[f.Mode]))
	}
	for i, h := range c.hosts {
		h.disk, h.foreign = wanted[i], wanted[i] != h.ownDisk
	}
	for _, h := range moved {
		h.applyDiskFaults()
		h.down--
		h.startUnlessDown()
	}
}

// placement returns the disk that each host must have under the present swaps. The index is the
// node id - 1.
func (c *Cluster) placement() []*diskmodel.Disk {
	at := make([]*diskmodel.Disk, len(c.hosts))
	for i, h := range c.hosts {
		at[i] = h.ownDisk
	}
	for _, s := range c.swaps {
		for _, h := range s.targets[1:] {
			a, b := s.targets[0].id-1, h.id-1
			at[a], at[b] = at[b], at[a]
		}
	}
	return at
}
