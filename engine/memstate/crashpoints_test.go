package memstate_test

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// A procedure is work of a Machine, such as Format, that a crash may interrupt at any operation of
// the disk. One run of the test calls `prepare`, then `run`, and crashes at the k-th operation of the
// disk. Then it calls `open` and compares the state with the expected one. In some runs a second
// crash interrupts `open`, at the j-th operation, and `open` is called again.
type procedure struct {
	prepare func(l *life) *life // returns the process that then calls `run`
	run     func(l *life, done func())
	// After the crash, the applied index of the Machine must be `before` if the crash has prevented
	// the effect of `run`. Otherwise it must be `after`.
	before, after uint64
	// open opens the Machine after the crash. If it is nil, the test calls Machine.Open.
	open func(l *life) machine.Checkpoint
}

// TestCrashAtEveryOperation interrupts an install, a format and a reformat at each operation of the
// disk. The next Open must find the state before or after the interrupted work. The test of package
// checkpoints does the same with a checkpoint.
func TestCrashAtEveryOperation(t *testing.T) {
	h := history(120)
	for name, p := range procedures(h) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			states := 0
			for _, mode := range crashModes {
				for k, ended := 1, false; !ended; k += shorttest.Choose(4, 1) {
					ended = live(t, &p, h, mode, k, 0)
					states++
					for j := 1; !ended && j < 40; j += envtest.Cases(5, 1) {
						if live(t, &p, h, mode, k, j) {
							break
						}
						states++
					}
				}
			}
			t.Logf("%d states", states)
		})
	}
}

// live runs the procedure once and interrupts it at the k-th operation of the disk. If j is not 0,
// it also interrupts the recovery after that, at the j-th operation. The result `ended` is true if
// the procedure or the recovery ended before it could be interrupted.
func live(t *testing.T, p *procedure, h []machine.Entry, mode, k, j int) (ended bool) {
	t.Helper()
	scheduler, disk := newDisk(uint64(1000*k + j))
	l := p.prepare(boot(t, scheduler, disk))
	ended = !l.interrupt(mode, k, func(done func()) { p.run(l, done) })
	if ended && j > 0 {
		return true
	}
	l = l.reborn(mode)
	if j > 0 {
		first := l
		if !l.interrupt(mode, j, func(done func()) { first.m.Open(func(machine.Checkpoint, error) { done() }) }) {
			return true
		}
		l = l.reborn(mode)
	}
	open := (*life).open
	if p.open != nil {
		open = p.open
	}
	c := open(l)
	if c.Index != p.before && c.Index != p.after || ended && c.Index != p.after {
		t.Fatalf("mode %d, operation %d, %d: opened at index %d, ended: %v", mode, k, j, c.Index, ended)
	}
	l.equals(h[:c.Index])
	l.apply(h, len(h))
	if next := l.checkpoint("after"); next.ID <= c.ID || next.Installed {
		t.Fatalf("mode %d, operation %d, %d: checkpoint %+v after %+v", mode, k, j, next, c)
	}
	l.scrub()
	l = l.reborn(int(diskmodel.LoseAll))
	if c := l.open(); c.Index != uint64(len(h)) || string(c.Meta) != "after" {
		t.Fatalf("mode %d, operation %d, %d: in the end at %+v", mode, k, j, c)
	}
	l.equals(h)
	l.tidy()
	l.tasks.Stop()
	return ended
}

// interrupt runs `begin` until that has called `done`, or until the disk has carried out the k-th
// operation. It reports whether `begin` was interrupted.
func (l *life) interrupt(mode, k int, begin func(done func())) bool {
	l.t.Helper()
	done, dead := false, false
	count := 0
	l.disk.Observe(func(diskmodel.Step) {
		if count++; count == k && !done {
			dead = true
			l.end(mode)
		}
	})
	defer l.disk.Observe(nil)
	begin(func() { done = true })
	l.until(func() bool { return done || dead })
	return dead
}

func procedures(h []machine.Entry) map[string]procedure {
	ready := func(at, applied int) func(l *life) *life {
		return func(l *life) *life {
			l.format()
			l.open()
			l.apply(h, at)
			l.checkpoint("first")
			l.apply(h, applied)
			return l
		}
	}
	return map[string]procedure{
		"install":  installProcedure(h, ready(20, 40)),
		"format":   formatProcedure(),
		"reformat": reformatProcedure(ready(30, 30)),
	}
}

func installProcedure(h []machine.Entry, ready func(*life) *life) procedure {
	return procedure{
		prepare: ready,
		run: func(l *life, done func()) {
			man, files := donor(l.t, h[:80], "theirs")
			l.m.Restore(man, source{Clock: l, files: files}, func(c machine.Checkpoint, err error) {
				if err != nil || !c.Installed || c.Index != 80 || string(c.Meta) != "theirs" {
					l.t.Errorf("restored %+v, %v", c, err)
				}
				done()
			})
		},
		before: 20, after: 80,
		open: func(l *life) machine.Checkpoint {
			c := l.open()
			if c.Installed != (c.Index == 80) {
				l.t.Errorf("opened at %+v", c)
			}
			return c
		},
	}
}

func formatProcedure() procedure {
	return procedure{
		prepare: func(l *life) *life { return l },
		run:     func(l *life, done func()) { l.m.Format([]byte("genesis"), func(error) { done() }) },
		open: func(l *life) machine.Checkpoint {
			c, err := l.tryOpen()
			if err == nil {
				return c
			}
			if !errors.Is(err, memstate.ErrNotFormatted) {
				l.t.Fatal(err)
			}
			l.format()
			return l.open()
		},
	}
}

// reformatProcedure damages both files of the checkpoint and then calls Reformat.
func reformatProcedure(ready func(*life) *life) procedure {
	anew := func(l *life, t *env.Task) error { return l.m.Reformat(t, []byte("anew"), 50) }
	return procedure{
		prepare: func(l *life) *life {
			l = ready(l)
			for _, name := range l.records() {
				l.rot(name)
			}
			return l.reborn(-1)
		},
		run: func(l *life, done func()) {
			l.tasks.Go("reformat", func(t *env.Task) {
				if err := anew(l, t); err != nil {
					l.t.Error(err)
				}
				done()
			})
		},
		open: func(l *life) machine.Checkpoint {
			c, err := l.tryOpen()
			if err != nil {
				if !errors.Is(err, memstate.ErrDamaged) {
					l.t.Fatal(err)
				}
				l.must(l.in(func(t *env.Task) error { return anew(l, t) }))
				c = l.open()
			}
			if c.ID <= 50 || string(c.Meta) != "anew" {
				l.t.Fatalf("began anew with %+v", c)
			}
			return c
		},
	}
}

// rot flips a bit in the middle of a file of the disk.
func (l *life) rot(name string) {
	l.t.Helper()
	raw, ok := l.disk.ReadRaw(name)
	if !ok || !l.disk.Rot(name, int64(len(raw)/2), 3) {
		l.t.Fatalf("%s cannot rot", name)
	}
}
