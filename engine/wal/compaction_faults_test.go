package wal_test

import (
	"bytes"
	"errors"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// busyReplica is a replica of a compacted log that does several things at the same time.
type busyReplica struct {
	*process
	busy bool // a checkpoint is under way
}

// TestCompactionWithManyFaults is like TestCompaction, but the replicas do other things while they
// compact segments: they restart, make checkpoints, repair segments, install snapshots and read
// records. Their disks are full at times, and few files may be open. In the end the replicas must be
// equal.
func TestCompactionWithManyFaults(t *testing.T) {
	seeds := shorttest.Choose(2, 20)
	if os.Getenv("LOCKSTEP_LONG") != "" {
		seeds = 100
	}
	for seed := range uint64(seeds) {
		c := newCompacted(t, 1000+seed)
		var all []*busyReplica
		for i, p := range c.replicas {
			p.mount.openFiles = int(seed+uint64(i)) % 4
			c.replicas[i], _ = p.reborn(crashOnly, machine.Checkpoint{})
			all = append(all, &busyReplica{process: c.replicas[i]})
		}
		for range 800 {
			i := c.rng.IntN(len(all))
			c.disturb(all[i], all)
			c.replicas[i] = all[i].process
			for _, p := range c.replicas {
				if p.pool != nil && p.pool.Open() > p.mount.openFiles {
					t.Fatalf("seed %d: replica %d has %d open files", seed, i, p.pool.Open())
				}
				if len(p.fatal) > 0 {
					t.Fatalf("seed %d: replica %d has stopped: %v", seed, i, p.fatal)
				}
			}
		}
		for i, r := range all {
			r.mount.full = false
			r.steps(1 << 20)
			if r.busy {
				t.Fatalf("seed %d: a checkpoint of replica %d does not end", seed, i)
			}
		}
		c.check(seed)
		c.put(wal.AppendTrimCommand(nil, 0)) // a trim cancels the planned compaction, if there is one
		for _, r := range all {
			r.apply(c.h, uint64(len(c.h)))
			r.steps(1 << 20)
			r.checkpoint("")
			r.steps(1 << 20)
			r.onlyNeededFiles(seed)
		}
	}
}

// onlyNeededFiles checks that a log without unfinished work has only files that it still needs.
func (r *busyReplica) onlyNeededFiles(seed uint64) {
	r.t.Helper()
	needed := map[string]bool{}
	for _, s := range r.log.Segments() {
		needed[s.Name] = true
		needed[strings.Replace(s.Name, ".log", ".index", 1)] = true
	}
	for name := range r.mount.names {
		if !needed[name] && !strings.HasPrefix(path.Base(name), "checkpoint-") && !strings.HasPrefix(path.Base(name), "stage.") {
			r.t.Errorf("seed %d: %s was left behind", seed, name)
		}
	}
}

// disturb does one random thing: for example, it adds a batch to all logs, restarts the replica r,
// or fills its disk.
func (c *compacted) disturb(r *busyReplica, all []*busyReplica) {
	switch n := c.rng.IntN(50); {
	case n < 10:
		c.produce()
	case n < 17:
		if !r.mount.full {
			c.lead(r.process)
		}
	case n < 24:
		r.apply(c.h, r.log.AppliedIndex()+uint64(c.rng.IntN(len(c.h)-int(r.log.AppliedIndex())+1)))
	case n < 34:
		r.steps(c.rng.IntN(60))
	case n < 37:
		r.beginCheckpoint(c.t)
	case n == 37:
		r.mount.full = false
		r.process, _ = r.reborn(loss(c.rng.IntN(int(losses))), machine.Checkpoint{})
		r.busy = false
	case n == 38:
		r.mount.full = !r.mount.full
	case n == 39 && c.rng.IntN(2) == 0:
		c.put(wal.AppendTrimCommand(nil, r.log.StartOffset()+int64(c.rng.IntN(int(r.log.EndOffset()-r.log.StartOffset())+1))))
	case n == 40 && c.rng.IntN(2) == 0:
		c.put(wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 300 + c.rng.Int64N(1500), IndexIntervalBytes: 1 + c.rng.Int64N(400), MaxBatchBytes: 4000}))
	case n == 41:
		c.install(r, all[c.rng.IntN(len(all))])
	case n < 44:
		if !r.mount.full {
			c.mend(r.process)
		}
	case n == 44 && r == all[0] && len(r.log.Segments()) > 2:
		c.damage(r.process)
	case n < 48 && r.log.EndOffset() > r.log.StartOffset():
		c.readSome(r.process)
	default:
		c.nowMs += int64(c.rng.IntN(1500))
	}
}

// beginCheckpoint begins a checkpoint, and does not wait for it.
func (r *busyReplica) beginCheckpoint(t *testing.T) {
	if r.busy {
		return
	}
	r.busy = true
	p := r.process
	p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) {
		if err != nil && !errors.Is(err, env.ErrNoSpace) {
			t.Error(err)
		}
		if r.process == p {
			r.busy = false
		}
	})
}

// install installs the newest snapshot of another replica, unless that snapshot is older than the log.
func (c *compacted) install(r, from *busyReplica) {
	m, err := from.log.Snapshot()
	if err != nil {
		c.t.Fatal(err)
	}
	if r == from || r.busy || r.mount.full || m.Checkpoint.Index <= r.log.AppliedIndex() {
		return
	}
	got := files{}
	missing := false
	for _, f := range m.Files {
		done := false
		from.log.ReadAt(f.Name, 0, int(f.Bytes), func(b []byte, err error) {
			done, got[f.Name] = true, bytes.Clone(b)
			missing = missing || err != nil
		})
		from.until(func() bool { return done })
	}
	if missing {
		return // the snapshot is incomplete, because a segment is damaged
	}
	if _, err := r.restore(m, got); err != nil && !errors.Is(err, wal.ErrSnapshot) && !errors.Is(err, env.ErrNoSpace) {
		c.t.Fatal(err)
	}
}
