package direct_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

var small = wal.Settings{SegmentBytes: 1000, IndexIntervalBytes: 200, MaxBatchBytes: 4000}

const dir = "groups/7"

// life is one simulated process with an open log. The disk stays when the process ends, and the
// next process uses it.
type life struct {
	*eventloop.Loop
	t         testing.TB
	scheduler *sim.Scheduler
	disk      *diskmodel.Disk
	tasks     env.Tasks
	mount     env.Disk
	log       *direct.Log
	failed    error
}

func boot(t testing.TB, scheduler *sim.Scheduler, disk *diskmodel.Disk, tune func(*direct.Config)) *life {
	l := &life{Loop: eventloop.New(scheduler), t: t, scheduler: scheduler, disk: disk}
	l.mount = disk.Mount(l.Do)
	cfg := direct.Config{
		Log:             wal.Config{Dir: dir, Genesis: small, TailBytes: 2000, Pool: wal.NewPool(3, time.Second), ZeroBytes: 8 << 10},
		CheckpointBytes: 3000, NoteBytes: 1500, NoteAfter: time.Millisecond,
	}
	if tune != nil {
		tune(&cfg)
	}
	e := env.Env{Disk: l.mount, Clock: l, Tracer: env.Discard}
	l.log = direct.New(e, &l.tasks, cfg, func(err error) { l.failed = err })
	return l
}

// in runs the function f as a task. It waits until f or the process has ended.
func (l *life) in(f func(t *env.Task) error) (err error) {
	l.t.Helper()
	done := false
	l.tasks.Go("test", func(t *env.Task) { err = f(t); done = true })
	l.until(func() bool { return done || !l.Alive() || l.failed != nil })
	return err
}

func (l *life) until(cond func() bool) {
	l.t.Helper()
	if !l.Until(cond) {
		l.t.Fatalf("nothing left to happen (failed: %v)", l.failed)
	}
}

// sleep lets the given virtual time pass.
func (l *life) sleep(d time.Duration) {
	l.t.Helper()
	_ = l.in(func(t *env.Task) error { t.Sleep(l, d); return nil })
}

// end ends the process. If mode is not -1, it also causes a power loss of this diskmodel.LossMode.
func (l *life) end(mode int) {
	if !l.Alive() {
		return
	}
	l.End()
	l.tasks.Stop()
	if mode < 0 {
		l.disk.Crash()
	} else {
		l.disk.PowerLoss(diskmodel.LossMode(mode))
	}
}

func (l *life) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// fresh formats a new disk and opens a log on it.
func fresh(t testing.TB, seed uint64, tune func(*direct.Config)) *life {
	scheduler := sim.New(seed)
	disk := diskmodel.New(scheduler, 1, diskmodel.DefaultConfig())
	l := boot(t, scheduler, disk, tune)
	l.must(l.in(l.log.Format))
	l = boot(t, scheduler, disk, tune)
	l.must(l.in(l.log.Open))
	return l
}

// again starts a new process on the same disk and opens the log. The present process must have
// ended.
func (l *life) again() *life {
	l.t.Helper()
	n := boot(l.t, l.scheduler, l.disk, nil)
	n.must(n.in(n.log.Open))
	return n
}

// batch returns a batch of n records, which are different for each tag. If uniform is true, all
// batches of n records have the same size, so that a stale batch may begin exactly where a new one
// ends.
func batch(tag, n int, uniform bool) []byte {
	b := record.NewBuilder(1_000_000)
	size := 60
	if !uniform {
		size = 20 + tag*37%150
	}
	for i := range n {
		b.Add(1_000_000, fmt.Appendf(nil, "key-%05d-%d", tag, i), bytes.Repeat([]byte{byte('a' + tag%26)}, size))
	}
	return b.Build()
}

const far = time.Hour

// produce appends a batch and waits for the answer.
func (l *life) produce(tag, n int) (base int64, unknown bool, err error) {
	l.t.Helper()
	done := false
	l.log.Produce(batch(tag, n, false), l.Monotonic()+far, func(b int64, u bool, e error) { base, unknown, err, done = b, u, e, true })
	l.until(func() bool { return done || !l.Alive() || l.failed != nil })
	return base, unknown, err
}

// read returns all batches of the log.
func (l *life) read() (all []byte, err error) {
	l.t.Helper()
	for at := l.log.StartOffset(); at < l.log.EndOffset(); {
		var p []byte
		done := false
		l.log.Read(at, l.log.EndOffset(), 700, func(b []byte, e error) { p, err, done = b, e, true })
		l.until(func() bool { return done || l.failed != nil })
		if err != nil {
			return all, err
		}
		if len(p) == 0 {
			return all, fmt.Errorf("nothing at offset %d of %d", at, l.log.EndOffset())
		}
		all = append(all, p...)
		for b, err := range record.Batches(p) {
			if err != nil {
				return all, err
			}
			h, err := record.ParseHeader(b)
			if err != nil {
				return all, err
			}
			at = h.NextOffset()
		}
	}
	return all, nil
}
