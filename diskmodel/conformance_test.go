package diskmodel_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/sim"
)

// world is a simulated disk that one process has mounted.
type world struct {
	scheduler *sim.Scheduler
	disk      *diskmodel.Disk
}

func newWorld(seed uint64) *world {
	k := sim.New(seed)
	cfg := diskmodel.DefaultConfig()
	cfg.SlowRemoval = time.Second
	return &world{k, diskmodel.New(k, 1, cfg)}
}

func (w *world) Do(f func()) { f() }

func (w *world) Until(cond func() bool) bool {
	for !cond() {
		if !w.scheduler.Step() {
			return false
		}
	}
	return true
}

func (w *world) Disk() env.Disk { return w.disk.Mount(func(f func()) { f() }) }

func TestDiskConforms(t *testing.T) {
	envtest.Disk(t, func(*testing.T) envtest.DiskWorld { return newWorld(1) })
}

// TestDiskConformsDelayed runs the conformance tests while the callbacks are delayed, as if the
// process were paused.
func TestDiskConformsDelayed(t *testing.T) {
	envtest.Disk(t, func(*testing.T) envtest.DiskWorld { return late{newWorld(2)} })
}

type late struct{ *world }

func (w late) Disk() env.Disk {
	return w.disk.Mount(func(f func()) { w.scheduler.After(1e6, f) })
}
