package osenv

import (
	"math"
	"sync"
	"time"
)

// depth is how far a system call has to go towards the device. Caches go on serving shallow calls while the device
// hangs, so a completed call counts as progress only for calls that are no deeper.
type depth int

const (
	depthLookup depth = iota
	depthRead
	depthWrite
	depthSync
	depths
)

func (v verb) depth() depth {
	switch v {
	case verbSync, verbSyncDir:
		return depthSync
	case verbWrite, verbTruncate, verbRename, verbRemove, verbMkdir:
		return depthWrite
	case verbRead, verbOpen, verbList:
		return depthRead
	default:
		return depthLookup
	}
}

// progress follows the running system calls of a disk.
type progress struct {
	mu      sync.Mutex
	running [depths]int
	since   [depths]time.Time // when the running calls began to wait, or last saw progress
}

func (p *progress) begin(d depth) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running[d] == 0 {
		p.since[d] = time.Now()
	}
	p.running[d]++
}

func (p *progress) end(d depth) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running[d]--
	now := time.Now()
	for shallower := range d + 1 {
		p.since[shallower] = now
	}
}

// during follows one call.
func (p *progress) during(d depth, call func() error) error {
	p.begin(d)
	defer p.end(d)
	return call()
}

// Stalled implements env.Disk. Waiting for space or descriptors is no stall (see Shortage). It may be
// called from any goroutine.
func (d *Disk) Stalled() (longest time.Duration) {
	p := &d.progress
	p.mu.Lock()
	defer p.mu.Unlock()
	for at, running := range p.running {
		if running > 0 {
			longest = max(longest, time.Since(p.since[at]))
		}
	}
	return longest
}

// Room is the function Room for the data directory. It waits for the disk, and Stalled includes that wait. It may
// be called from any goroutine.
func (d *Disk) Room() (free, size uint64, ok bool) {
	d.progress.begin(depthLookup)
	defer d.progress.end(depthLookup)
	free, size, ok = Room(d.root.Name())
	if ok {
		d.free.Store(new(int64(min(free, math.MaxInt64))))
	}
	return free, size, ok
}

// FreeBytes implements env.Disk. It returns what the last call of Room has found.
func (d *Disk) FreeBytes() (free int64, known bool) {
	if last := d.free.Load(); last != nil {
		return *last, true
	}
	return 0, false
}
