package world_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// TestDiskFaultsReachPrograms checks that each kind of fault of a disk reaches a program that is not the engine, whatever
// the names of its files.
func TestDiskFaultsReachPrograms(t *testing.T) {
	for kind, want := range map[string]error{
		schedule.FailSync: errSync, schedule.SyncErrors: errSync, schedule.BadRead: errRead,
		schedule.FullDisk: env.ErrNoSpace, schedule.Shortage: env.ErrNoSpace,
		schedule.Rot: errWrong, schedule.MisdirectedWrite: errWrong, schedule.LostWrite: errWrong,
		schedule.LostEntry: errGone, schedule.LostEnd: errGone, schedule.LostDisk: errGone,
	} {
		t.Run(kind, func(t *testing.T) {
			p := appendUnder(t, schedule.Fault{Kind: kind, ForNs: int64(200 * time.Millisecond)})
			if !errors.Is(p.met, want) || p.sectors == 0 {
				t.Errorf("the program has written %d sectors and met %v, not %v", p.sectors, p.met, want)
			}
			if kind == schedule.FailSync && p.disk.Stats().FailedSyncs == 0 {
				t.Error("the disk has not counted the failed sync")
			}
		})
	}
}

// TestHealedClocksWakePrograms checks that a program learns that its clock runs at the normal speed again, even if the
// drift has lasted until all faults were healed. Otherwise the program would wait too long.
func TestHealedClocksWakePrograms(t *testing.T) {
	p := appendUnder(t, schedule.Fault{Kind: schedule.Drift, DriftPPM: -200_000, ForNs: int64(2 * time.Second)})
	if p.ticks != 2 {
		t.Errorf("the program was told %d times that its clock has changed, not twice", p.ticks)
	}
}

// appendUnder runs an appender for a second, with a fault that begins after 200 ms.
func appendUnder(t *testing.T, f schedule.Fault) *appender {
	t.Helper()
	f.AtNs = int64(200 * time.Millisecond)
	f.Nodes = []uint64{1}
	s := schedule.Defaults(1)
	s.Nodes = 1
	s.Replication = 1
	s.MinISR = 1
	s.DurationNs = int64(time.Second)
	s.Faults = []schedule.Fault{f}
	p := &appender{}
	result, err := world.Func(func(w *world.World) world.Guest {
		w.Watch.ClockChanged = func(*world.Machine) { p.ticks++ }
		return p
	})(s, runs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range result.Violations {
		t.Error(v)
	}
	return p
}

var (
	errSync  = errors.New("a sync has failed")
	errRead  = errors.New("a read has failed")
	errWrong = errors.New("the file has wrong bytes")
	errGone  = errors.New("the file is gone")
)

// appender is a program that appends sectors to a file, and reads the whole file after each.
type appender struct {
	met     error // all that went wrong
	sectors int   // in the file

	env.Env
	disk  *diskmodel.Disk
	boots int
	ticks int // how often the clock has changed
	f     diskmodel.ProgramFile
}

func (p *appender) meets(err error) { p.met = errors.Join(p.met, err) }

func (p *appender) Start(process *world.Process) {
	process.Serve()
	p.disk = process.Machine.Device()
	p.Env = env.Env{Clock: process.Clock(), Disk: p.disk.MountProgram(process.Loop.Do)}
	p.boots++
	boot := p.boots
	p.Disk.Open("data", env.OpenCreate, func(f env.File, err error) {
		if err != nil {
			p.meets(err)
			return
		}
		p.f = f.(diskmodel.ProgramFile)
		p.f.Size(func(size int64, _ error) {
			if int(size) < p.sectors*world.SectorBytes {
				p.meets(errGone)
			}
			p.sectors = int(size) / world.SectorBytes
			p.Disk.SyncDir(".", func(error) { p.step(boot) })
		})
	})
}

func (p *appender) step(boot int) {
	again := func() { p.Clock.AfterFunc(10*time.Millisecond, func() { p.step(boot) }) }
	if boot != p.boots {
		return
	}
	p.f.Write(sectorOf(p.sectors), int64(p.sectors*world.SectorBytes), func(_ int64, _ int, err error) {
		if err != nil {
			p.meets(err)
			again()
			return
		}
		p.f.Sync(func(err error) {
			if err != nil {
				p.meets(errors.Join(errSync, err))
			}
			p.sectors++
			b := make([]byte, p.sectors*world.SectorBytes)
			p.f.ReadAt(b, 0, func(n int, err error) {
				if err != nil && !errors.Is(err, io.EOF) {
					p.meets(errRead)
				}
				for i := 0; i < n; i += world.SectorBytes {
					if !bytes.Equal(b[i:i+world.SectorBytes], sectorOf(i/world.SectorBytes)) {
						p.meets(errWrong)
					}
				}
				again()
			})
		})
	})
}

func sectorOf(i int) []byte { return bytes.Repeat([]byte{byte(i + 1)}, world.SectorBytes) }

func (p *appender) Kill(*world.Process) { p.boots++ }

func (p *appender) Stop(process *world.Process) { process.Exit(nil) }
