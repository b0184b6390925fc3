package wal_test

import (
	"bytes"
	"maps"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// modelled is one process with a log on the simulator's disk.
type modelled struct {
	t         *testing.T
	scheduler *sim.Scheduler
	disk      *diskmodel.Disk
	tasks     *env.Tasks
	mount     env.Disk
	log       *wal.Log
	failed    error
	loop      *eventloop.Loop // event loop of the current process

	damaged  []wal.BadFile
	repaired []wal.Repaired
}

func boot(t *testing.T, k *sim.Scheduler, d *diskmodel.Disk) *modelled {
	m := &modelled{t: t, scheduler: k, disk: d, loop: eventloop.New(k)}
	m.restart()
	return m
}

// restart starts a new process on the same disk.
func (m *modelled) restart() {
	m.loop.End()
	m.loop = eventloop.New(m.scheduler)
	m.tasks = &env.Tasks{}
	m.mount = m.disk.Mount(m.loop.Do)
	m.failed, m.damaged, m.repaired = nil, nil, nil
	m.log = wal.New(env.Env{Disk: m.mount, Clock: m.loop}, m.tasks, wal.Config{
		Dir: "groups/7", Genesis: small, TailBytes: 4096,
		OnDamage:   func(b wal.BadFile) { m.damaged = append(m.damaged, b) },
		OnRepaired: func(r wal.Repaired) { m.repaired = append(m.repaired, r) },
	}, func(err error) { m.failed = err })
}

// await calls `begin`, and then runs the scheduler until `begin` has called `done`.
func (m *modelled) await(begin func(done func())) {
	m.t.Helper()
	called := false
	begin(func() { called = true })
	for !called {
		if !m.scheduler.Step() {
			m.t.Fatalf("nothing left to happen (failed: %v)", m.failed)
		}
	}
}

func (m *modelled) open() (c machine.Checkpoint) {
	m.t.Helper()
	m.await(func(done func()) {
		m.log.Open(func(got machine.Checkpoint, err error) {
			if err != nil {
				m.t.Fatal(err)
			}
			c = got
			done()
		})
	})
	return c
}

func (m *modelled) content() map[int64][]byte {
	all := map[int64][]byte{}
	for _, s := range m.log.Segments() {
		m.await(func(done func()) {
			m.tasks.Go("content", func(t *env.Task) {
				b, err := m.log.ReadSegment(t, s.Base)
				if err != nil {
					m.t.Error(err)
				}
				all[s.Base] = b
				done()
			})
		})
	}
	return all
}

// TestOnTheModelledDisk applies a history with crashes, power losses of every kind and failed
// syncs, on the disk of package diskmodel. Each checkpoint must be durable when it is reported, and
// the final log must be equal to one without faults.
func TestOnTheModelledDisk(t *testing.T) {
	h := makeHistory(41, 400)
	want := reference(t, h)
	for seed := range uint64(20) {
		k := sim.New(seed)
		d := diskmodel.New(k, 1, diskmodel.DefaultConfig())
		r := k.Rand("test", 1)
		m := boot(t, k, d)
		m.await(func(done func()) {
			m.log.Format(nil, func(err error) {
				if err != nil {
					t.Fatal(err)
				}
				done()
			})
		})
		promised := machine.Checkpoint{ID: 1}
		for life := 0; m.log.AppliedIndex() < uint64(len(h)) || life == 0; life++ {
			m.tasks.Stop()
			d.Crash()
			if r.Chance(2, 3) {
				d.PowerLoss(diskmodel.LossMode(r.Between(0, 4)))
			}
			m = boot(t, k, d)
			if c := m.open(); c.ID < promised.ID || c.Index < promised.Index {
				t.Fatalf("seed %d: opened %d at %d, had promised %d at %d", seed, c.ID, c.Index, promised.ID, promised.Index)
			}
			if r.Chance(1, 4) {
				d.FailNextSync(1)
			}
			for range r.Between(1, 8) {
				to := min(m.log.AppliedIndex()+uint64(r.Between(1, 60)), uint64(len(h)))
				for _, e := range h[m.log.AppliedIndex():to] {
					m.log.Apply(e)
				}
				reported := false
				m.log.Checkpoint(nil, func(c machine.Checkpoint, err error) {
					reported, promised = true, c
					m.durable()
				})
				for range r.Between(1, 200) {
					if reported || !k.Step() {
						break
					}
				}
				if !reported {
					break
				}
			}
			d.FailNextSync(0)
		}
		if m.log.Fingerprint() != want.log.Fingerprint() || !maps.EqualFunc(m.content(), want.content(), bytes.Equal) {
			t.Fatalf("seed %d: logs differ", seed)
		}
		m.tasks.Stop()
	}
}

// durable checks that every byte of the newest checkpoint's segments is durable. It must be called
// when the checkpoint completes.
func (m *modelled) durable() {
	m.t.Helper()
	snapshot, err := m.log.Snapshot()
	if err != nil {
		m.t.Fatal(err)
	}
	for _, f := range snapshot.Files {
		if !m.disk.Durable("groups/7/"+f.Name, 0, f.Bytes) {
			m.t.Fatalf("checkpoint %d was reported, %s is not durable", snapshot.Checkpoint.ID, f.Name)
		}
	}
}
