package wal_test

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// held has bytes that a reader got from the log, and a copy that was made when it got them.
type held struct {
	p   []byte
	was string
}

// TestReadersKeepTheirBytes checks that bytes given to a reader never change, however long the
// reader keeps them, although the tail reuses memory. The test includes trims, checkpoints, and a
// disk that is full for a while.
func TestReadersKeepTheirBytes(t *testing.T) {
	shorttest.Skip(t)
	const entries = 600
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 77))
		h := trimmedHistory(seed, entries)
		stored := map[int64]string{}
		for _, b := range expected(h) {
			stored[b.base] = string(b.bytes)
		}
		p := heldLog(t, seed, rng)
		var kept []held
		take := func(b []byte, err error) {
			if err != nil || len(b) == 0 {
				return
			}
			first := stored[int64(binary.BigEndian.Uint64(b))]
			if first == "" || len(first) > len(b) || first != string(b[:len(first)]) {
				t.Errorf("seed %d: a reader got what was never written there", seed)
			}
			kept = append(kept, held{b, string(b)})
		}
		busy := false
		for p.log.AppliedIndex() < entries {
			p.apply(h, min(entries, p.log.AppliedIndex()+1+rng.Uint64N(6)))
			switch rng.IntN(8) {
			case 0:
				if !busy {
					busy = true
					p.log.Checkpoint(nil, func(machine.Checkpoint, error) { busy = false })
				}
			case 1:
				p.mount.full = rng.IntN(2) == 0
			case 2, 3, 4:
				if start, end := p.log.StartOffset(), p.log.EndOffset(); start < end {
					p.log.Read(start+rng.Int64N(end-start), end, rng.IntN(6000), take)
				}
			}
			p.steps(rng.IntN(12))
		}
		for _, k := range kept {
			if string(k.p) != k.was {
				t.Fatalf("seed %d: bytes changed that a reader holds", seed)
			}
		}
		p.mount.full = false
		for p.mount.step() && (busy || p.log.NoSpace() || p.log.Backlog() > 0) {
		}
		if left := p.log.Backlog(); left != 0 || len(p.fatal) > 0 || len(kept) < 20 {
			t.Errorf("seed %d: %d bytes left to write, %d reads, failed: %v", seed, left, len(kept), p.fatal)
		}
	}
}

// heldLog opens a log with a random small limit for the memory that it keeps for readers. Half of
// the logs also have the limit that all logs of a node share (wal.Tails).
func heldLog(t *testing.T, seed uint64, rng *rand.Rand) *process {
	d := newPlatter(seed)
	p := start(t, d, 1)
	p.format()
	p.kill()
	p = &process{t: t, mount: d.mount(), tasks: &env.Tasks{}}
	c := p.config([]int{1, 5000, 9000, 20000, 40000}[rng.IntN(5)])
	if rng.IntN(2) == 0 {
		c.Tails = wal.NewTails(rng.Int64N(30000))
	}
	p.log = wal.New(env.Env{Disk: p.mount, Clock: p.mount}, p.tasks, c, func(err error) { p.fatal = append(p.fatal, err) })
	p.mustOpen()
	return p
}

// TestFullDiskAndARemovedSegment lets a write to a segment fail on a full disk. The segment was
// trimmed, and no checkpoint needs its file any more. So the log must continue, and must not repeat
// the write.
func TestFullDiskAndARemovedSegment(t *testing.T) {
	for seed := range uint64(3) {
		_, p := fresh(t, seed, 1)
		index := uint64(0)
		apply := func(data []byte) { index++; p.log.Apply(machine.Entry{Index: index, Term: 1, Data: data}) }
		for i := range 12 {
			apply(wal.AppendBatchCommand(nil, batch(i, 2, 40)))
		}
		apply(wal.AppendTrimCommand(nil, 1<<40))
		done := false
		p.log.Checkpoint(nil, func(machine.Checkpoint, error) { done = true })
		for p.log.TrimmedSegments() > 0 && stepOthers(p.mount) {
		}
		p.mount.full = true
		p.until(func() bool { return done })
		p.steps(2000)
		if len(p.fatal) > 0 || p.log.Backlog() != 0 {
			t.Errorf("seed %d: failed: %v, %d bytes left to write", seed, p.fatal, p.log.Backlog())
		}
	}
}

// stepOthers delivers a completion or carries out an operation. It carries out an operation on the
// oldest file only if there is no other operation. It returns false if nothing is left to do.
func stepOthers(m *mount) bool {
	if len(m.done) > 0 {
		f := m.done[0]
		m.done = m.done[1:]
		f()
		return true
	}
	for i := range m.queues {
		// Queue 0 (directories) comes first, then the files from the newest to the oldest.
		at := (len(m.queues) - i) % len(m.queues)
		if len(m.queues[at]) > 0 {
			op := m.queues[at][0]
			m.queues[at] = m.queues[at][1:]
			m.done = append(m.done, op())
			return true
		}
	}
	return false
}
