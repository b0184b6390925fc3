package diskmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// Disk is the disk of one machine. It outlives the processes that mount it.
type Disk struct {
	scheduler *sim.Scheduler
	entity    uint64
	config    Config
	origin    Origin // see SetOrigin

	fileSystem FileSystem
	inDevice   bool    // some change may have change.inDevice
	sequence   uint64  // the sequence number of the newest change of a file or a directory
	settledTo  uint64  // see settleUpTo
	truncated  []*node // the files that may have truncations in the journal

	root     *node
	files    []*node // all files, ordered by id
	lastNode uint64
	openings int  // how often a file without handles was opened
	removed  bool // a file may have lost its last name, so the method `sweep` must look for such files

	entryChanges []entryChange
	covered      []int // buffer that syncEntries reuses

	dirSyncs queue // the syncs of directories that a program waits for

	process *mount // the process that has the disk mounted, or nil
	stamp   Stamp  // of the operation that is being carried out
	entries queue  // directory operations and opens, in order
	pages   pool
	idle    []*operation

	latency     *sim.Rand
	observer    func(Step)
	onBegin     func(Step) time.Duration
	onLoss      func(Lost)
	stats       Stats
	slowedUntil sim.Time // see Delays

	faults
	stalledTo      sim.Time
	syncsHeldTo    sim.Time
	bytesPerSecond int64
	transferredAt  sim.Time // time at which all running transfers will have ended
	lost           bool
	orders         []order
}

// Stats counts what a disk has done since it was made.
type Stats struct {
	Reads, Writes, Syncs, EntryOps uint64
	BytesRead, BytesWritten        uint64
	WrittenBack                    uint64 // write-backs of a file that exceeded Config.DirtyBytes
	Throttled                      uint64 // operations that were delayed by SetThrottle
	Slowed, Stalled                uint64 // likewise by SetSlow, and by Stall

	Crashes     uint64 // number of process crashes, including those by power losses
	PowerLosses uint64
	LostWrites  uint64 // unsynced changes that power losses lost, wholly or in part
	TornSectors uint64
	LostEntries uint64 // unsynced changes of directory entries that power losses lost
	LostFiles   uint64 // files that power losses left without any name

	RottenBits        uint64 // bits flipped by Rot
	MisdirectedWrites uint64 // writes misdirected by MisdirectNextWrite
	LostDeviceWrites  uint64 // writes lost by LoseNextWrite

	// These fields count operations that failed or were postponed because of a fault.
	FailedSyncs  uint64 // caused by FailNextSync and SetSyncErrors
	ReadErrors   uint64 // caused by FailReads
	NoSpace      uint64 // caused by SetFull, SetCapacity, SetShortage and Config.CapacityBytes
	DeviceErrors uint64 // caused by the method Lose
	Waits        uint64 // how often an operation was postponed because of SetShortage
	// Errors counts the failures in FailedSyncs, ReadErrors, NoSpace and DeviceErrors that were
	// reported to a process, except failures caused by SetShortage. LoseEntry can hide the files in
	// a directory, so that the directory seems empty. If a process then fails to remove this
	// directory, Errors counts that failure, too. If a process stops itself, the simulator uses
	// Errors to check that the process had a reason. A failure is counted just before it is
	// reported, because the process may stop itself immediately.
	Errors uint64
}

// New returns an empty disk. The parameter `entity` identifies the disk in the trace, and
// determines its random decisions together with the seed.
func New(k *sim.Scheduler, entity uint64, cfg Config) *Disk {
	d := &Disk{scheduler: k, entity: entity, config: cfg, latency: k.Rand("disk.latency", entity)}
	d.root = &node{dir: newDirectory()}
	return d
}

// Mount returns the disk for a new process. The disk passes every callback of the process to the
// function `exec`, which runs it immediately or later. If the process is dead by then, exec must
// drop the callback. If another process has the disk mounted, that process crashes.
func (d *Disk) Mount(exec func(f func())) env.Disk {
	if d.process != nil {
		d.Crash()
	}
	d.process = &mount{disk: d, exec: exec, openings: d.openings}
	return d.process
}

// Stats returns the counters of the disk.
func (d *Disk) Stats() Stats { return d.stats }

// Durable reports whether the bytes [off, off+n) of a file would survive a power loss at this
// moment. The name of the file must survive, too. Damage does not count: a damaged byte can be
// durable. Nothing is durable on a lost device.
func (d *Disk) Durable(name string, off, n int64) bool {
	file := d.durablePath(checkName(name))
	return !d.lost && file != nil && file.dir == nil && file.survives(off, n) && !file.queue.disturbs(off, n)
}

// Files returns the names of all files that processes see, sorted within each directory.
func (d *Disk) Files() []string {
	var names []string
	if d.lost {
		return nil
	}
	walk(d.root, func(n *node) {
		if n.dir == nil && !n.entryLost {
			names = append(names, n.name)
		}
	})
	return names
}

// Size returns the length of a file as processes see it, or 0 if there is no such file.
func (d *Disk) Size(name string) int64 {
	n := d.file(name)
	if n == nil {
		return 0
	}
	return n.cache.size
}

// SizeOf returns the total length of the files in a directory and below it, as processes see them.
// It returns 0 if there is no such directory.
func (d *Disk) SizeOf(dir string) int64 {
	n := d.lookup(checkName(dir))
	if d.lost || n == nil || n.dir == nil {
		return 0
	}
	return n.dir.size()
}

func (d *directory) size() (total int64) {
	for _, n := range d.entries { //lockstep:unordered a sum
		switch {
		case n.dir != nil:
			total += n.dir.size()
		case !n.entryLost:
			total += n.resolved().cache.size
		}
	}
	return total
}

// ReadRaw returns the content of a file as a process would read it now, but with zeros in place of
// unreadable bytes. It returns false if there is no such file. The call takes no simulated time and
// is not in the trace.
func (d *Disk) ReadRaw(name string) ([]byte, bool) {
	n := d.file(name)
	if n == nil {
		return nil, false
	}
	p := make([]byte, n.cache.size)
	n.cache.read(p, 0)
	if n.overlay != nil {
		n.show(p, 0)
	}
	return p, true
}
