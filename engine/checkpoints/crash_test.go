package checkpoints_test

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// procedure is one way to change the checkpoint on the disk, for example a commit. The test ends
// the process while the procedure runs.
type procedure struct {
	prepare func(p *process) *process // returns the process that executes `run`
	run     func(p *process, t *env.Task) error
	// The state in a checkpoint is a number. If the process ends before `run` has taken effect,
	// this number must be `before`, otherwise `after`.
	before, after uint64
	repeat        bool // the next process must call `run` again before it opens the checkpoint
}

var procedures = map[string]procedure{
	"format": {
		prepare: func(p *process) *process { return p },
		run:     (*process).format, repeat: true,
	},
	"format again": {
		prepare: func(p *process) *process { p.must(p.format); return p.next(processOnly) },
		run:     (*process).format, repeat: true,
	},
	"commit": {
		prepare: saved,
		run:     func(p *process, t *env.Task) error { return p.save(t, 2) },
		before:  1, after: 2,
	},
	"open with a damaged file": {
		prepare: func(p *process) *process { return damaged(saved(p), 0).next(processOnly) },
		run:     (*process).open,
		before:  1, after: 1,
	},
	"open with a damaged copy": {
		prepare: func(p *process) *process { return damaged(saved(p), 1).next(processOnly) },
		run:     (*process).open,
		before:  1, after: 1,
	},
	"rewrite": {
		prepare: func(p *process) *process { return damaged(saved(p), 0) },
		run:     (*process).rewrite,
		before:  1, after: 1,
	},
}

// saved makes a checkpoint in which the state is the number 1.
func saved(p *process) *process {
	p.must(p.format)
	p.must(func(t *env.Task) error { return p.save(t, 1) })
	return p
}

// damaged damages one of the newest checkpoint's files.
func damaged(p *process, file int) *process {
	p.rot(format.Files(p.newest.id)[file])
	return p
}

// TestCrashAtEveryOperation checks that a crash leaves the old checkpoint or the new one. It
// interrupts each procedure at each operation of the disk. It also interrupts the recovery after
// that, at each of its operations.
func TestCrashAtEveryOperation(t *testing.T) {
	for name, c := range procedures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			histories := 0
			for _, loss := range losses {
				for first := 1; c.interrupted(t, loss, first, 0); first += shorttest.Choose(5, 1) {
					for second := 1; c.interrupted(t, loss, first, second); second += shorttest.Choose(5, 1) {
						histories++
					}
				}
			}
			t.Logf("%d histories", histories)
		})
	}
}

// interrupted begins the procedure and ends its process after `first` disk operations. Then a
// second process opens the checkpoint. If `second` is not 0, this process is also ended, after that
// many disk operations. In the end another process must find a durable checkpoint. interrupted
// returns false if a process had completed its work before it could be ended.
func (c procedure) interrupted(t *testing.T, loss, first, second int) bool {
	t.Helper()
	k := sim.New(uint64(1000*first + second))
	p := c.prepare(start(t, k, diskmodel.New(k, 1, diskmodel.DefaultConfig())))
	died := p.runUntil(loss, first, func(t *env.Task) error { return c.run(p, t) })
	if !died {
		p.end(loss)
	}
	if second > 0 {
		p = start(t, k, p.disk)
		if !died || !p.runUntil(loss, second, p.open) {
			return false
		}
	}
	p = start(t, k, p.disk)
	if c.repeat {
		p.must(func(t *env.Task) error { return c.run(p, t) })
	}
	p.must(p.open)
	if got := p.newest.value; got != c.after && (got != c.before || !died) {
		t.Fatalf("loss %d, operations %d and %d: opened %d", loss, first, second, got)
	}
	p.survivesPowerLoss()
	return died
}

// TestInterruptedCommitIsNoDamage interrupts the first commit and a later one at each operation of the
// disk. The files that are missing then must not be reported as damaged: operators would replace a good
// disk.
func TestInterruptedCommitIsNoDamage(t *testing.T) {
	for _, first := range []bool{true, false} {
		missing := 0
		for _, loss := range losses {
			for seed := range uint64(20) { // it decides which unsynced changes a power loss leaves
				for operations := 1; ; operations++ {
					lost, died := interruptedCommit(t, first, loss, operations, seed)
					if !died {
						break
					}
					missing += lost
				}
			}
		}
		if missing == 0 {
			t.Errorf("first %t: no interruption has left a checkpoint with one file", first)
		}
	}
}

// interruptedCommit ends a process after the given number of disk operations of a commit. It returns
// how many files the newest checkpoint lacks then, and fails the test if one of them counts as damaged.
// If the commit ended earlier, died is false.
func interruptedCommit(t *testing.T, first bool, loss, operations int, seed uint64) (missing int, died bool) {
	t.Helper()
	k := sim.New(seed)
	p := start(t, k, diskmodel.New(k, 1, diskmodel.DefaultConfig()))
	commit := p.format
	if !first {
		saved(p)
		commit = func(t *env.Task) error { return p.save(t, 2) }
	}
	if !p.runUntil(loss, operations, commit) {
		p.end(loss)
		return 0, false
	}
	p = start(t, k, p.disk)
	defer p.end(loss)
	p.must(func(task *env.Task) error {
		names, ids, err := p.store.List(task)
		if errors.Is(err, env.ErrNotExist) || err == nil && len(ids) == 0 {
			return nil // the crash came before the first file
		}
		if err != nil {
			return err
		}
		newest, lost, err := p.store.Read(task, ids[0], names)
		if err != nil {
			return err
		}
		missing = len(lost)
		if damaged := p.store.Damaged(newest, names, ids, lost); len(damaged) > 0 {
			t.Errorf("first %t, loss %d after %d operations, seed %d: %v of %v count as damaged", first, loss, operations, seed, damaged, names)
		}
		return nil
	})
	return missing, true
}

// TestFailedSync makes one sync of a commit fail: in the first run the first sync, then the second,
// and so on. After that a new process opens the newest checkpoint. The names of its files may be
// visible, but never become durable. So the process must write this checkpoint again under other
// names. Then a power loss must not change what the process has opened.
func TestFailedSync(t *testing.T) {
	for failing := 1; ; failing++ {
		k := sim.New(uint64(failing))
		p := saved(start(t, k, diskmodel.New(k, 1, diskmodel.DefaultConfig())))
		operations := 0
		p.disk.Observe(func(diskmodel.Step) {
			if operations++; operations == failing {
				p.disk.FailNextSync(1)
			}
		})
		err := p.run(func(t *env.Task) error { return p.save(t, 2) })
		p.disk.Observe(nil)
		p.disk.FailNextSync(0)
		if err == nil {
			if failing < 4 {
				t.Errorf("no sync failed after operation %d", failing)
			}
			return
		}
		p = p.next(processOnly)
		p.must(p.open)
		p.survivesPowerLoss()
	}
}

// survivesPowerLoss checks that a power loss does not change the checkpoint that p has opened,
// and that the disk has no other files.
func (p *process) survivesPowerLoss() {
	p.t.Helper()
	want := p.newest.value
	p = p.next(int(diskmodel.LoseAll))
	if p.must(p.open); p.newest.value != want {
		p.t.Fatalf("%d became %d in a power loss", want, p.newest.value)
	}
	files := format.Files(p.newest.id)
	if got := p.disk.Files(); len(got) != 2 || got[0] != p.store.Path(files[0]) || got[1] != p.store.Path(files[1]) {
		p.t.Fatalf("the disk has %v", got)
	}
	p.end(processOnly)
}
