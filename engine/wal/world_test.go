package wal_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

var small = wal.Settings{SegmentBytes: 1000, IndexIntervalBytes: 200, MaxBatchBytes: 4000}

// tb is the common part of *testing.T and *rapid.T.
type tb interface {
	Helper()
	Error(args ...any)
	Errorf(format string, args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// process is one process with a log on a simulated disk.
type process struct {
	t     tb
	mount *mount
	tasks *env.Tasks
	log   *wal.Log
	fatal []error

	pool     *wal.Pool // nil: no pool
	damaged  []wal.BadFile
	repaired []wal.Repaired
	trims    []int64
}

func start(t tb, d *platter, tailBytes int) *process {
	p := &process{t: t, mount: d.mount(), tasks: &env.Tasks{}}
	p.log = wal.New(env.Env{Disk: p.mount, Clock: p.mount}, p.tasks, p.config(tailBytes), func(err error) { p.fatal = append(p.fatal, err) })
	return p
}

func (p *process) config(tailBytes int) wal.Config {
	var pool *wal.Pool
	if n := p.mount.openFiles; n > 0 {
		pool = wal.NewPool(n, 0)
	}
	p.pool = pool
	return wal.Config{
		Pool: pool,
		Dir:  "groups/7", Genesis: small, TailBytes: tailBytes, Replica: 3,
		OnDamage:   func(b wal.BadFile) { p.damaged = append(p.damaged, b) },
		OnRepaired: func(r wal.Repaired) { p.repaired = append(p.repaired, r) },
		OnTrim:     func(_ uint64, at int64) { p.trims = append(p.trims, at) },
	}
}

// until runs the event loop until `cond` returns true. It fails the test if nothing is left to do
// while `cond` still returns false.
func (p *process) until(cond func() bool) {
	p.t.Helper()
	for !cond() {
		if !p.mount.step() {
			p.t.Fatalf("the loop ran dry (fatal: %v)", p.fatal)
		}
	}
	p.check()
}

// steps runs the event loop for n steps, or until nothing is left to do.
func (p *process) steps(n int) {
	for i := 0; i < n && p.mount.step(); i++ {
	}
	p.check()
}

// check fails the test if the log breaks one of its invariants.
func (p *process) check() {
	p.t.Helper()
	if err := p.log.Check(); err != nil && !p.mount.stopped {
		p.t.Fatal(err)
	}
}

// kill ends the process. None of its operations completes after that.
func (p *process) kill() {
	p.mount.stopped = true
	p.tasks.Stop()
}

func (p *process) format() {
	p.t.Helper()
	var err error
	done := false
	p.log.Format([]byte("genesis"), func(e error) { err, done = e, true })
	p.until(func() bool { return done })
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *process) open() (machine.Checkpoint, error) {
	p.t.Helper()
	var (
		c    machine.Checkpoint
		err  error
		done bool
	)
	p.log.Open(func(got machine.Checkpoint, e error) { c, err, done = got, e, true })
	p.until(func() bool { return done })
	return c, err
}

func (p *process) mustOpen() machine.Checkpoint {
	p.t.Helper()
	c, err := p.open()
	if err != nil {
		p.t.Fatal(err)
	}
	return c
}

func (p *process) checkpoint(meta string) machine.Checkpoint {
	p.t.Helper()
	var c machine.Checkpoint
	done := false
	p.log.Checkpoint([]byte(meta), func(got machine.Checkpoint, err error) {
		if err != nil {
			p.t.Error(err)
		}
		c, done = got, true
	})
	p.until(func() bool { return done })
	return c
}

func (p *process) read(offset, limit int64, maxBytes int) ([]byte, error) {
	p.t.Helper()
	var (
		b    []byte
		err  error
		done bool
	)
	p.log.Read(offset, limit, maxBytes, func(got []byte, e error) { b, err, done = got, e, true })
	p.until(func() bool { return done })
	return b, err
}

// content returns the bytes of all segments, by base offset.
func (p *process) content() map[int64][]byte {
	p.t.Helper()
	all := map[int64][]byte{}
	for _, s := range p.log.Segments() {
		done := false
		p.tasks.Go("content", func(t *env.Task) {
			b, err := p.log.ReadSegment(t, s.Base)
			if err != nil {
				p.t.Error(err)
			}
			if int64(len(b)) != s.Bytes {
				p.t.Errorf("segment %s has %d bytes, want %d", s.Name, len(b), s.Bytes)
			}
			all[s.Base] = b
			done = true
		})
		p.until(func() bool { return done })
	}
	return all
}

// fresh returns an open log on a new disk. It resets the count of reads from the disk to 0.
func fresh(t tb, seed uint64, tailBytes int) (*platter, *process) {
	t.Helper()
	d := newPlatter(seed)
	p := start(t, d, tailBytes)
	p.format()
	p.kill()
	p = start(t, d, tailBytes)
	p.mustOpen()
	p.mount.reads = 0
	return d, p
}

// batch returns a record batch of n records, each with a value of valueBytes bytes. Different tags
// give different keys.
func batch(tag, n, valueBytes int) []byte {
	b := record.NewBuilder(1000)
	for i := range n {
		value := bytes.Repeat([]byte{byte('a' + (tag+i)%26)}, valueBytes)
		b.Add(1000, fmt.Appendf(nil, "key-%d-%d", tag, i), value)
	}
	return b.Build()
}

// history is a committed log, which every replica applies.
type history []machine.Entry

// makeHistory returns entries of all kinds, including some that are rejected.
func makeHistory(seed uint64, n int) history {
	rng := rand.New(rand.NewPCG(seed, 2))
	var (
		h    history
		term = uint64(1)
	)
	for i := range n {
		if rng.IntN(10) == 0 {
			term += 1 + uint64(rng.IntN(3))
		}
		h = append(h, machine.Entry{Index: uint64(i + 1), Term: term, Data: someCommand(rng, i)})
	}
	h.produce(seed)
	return h
}

// produce makes half of the batches look as if idempotent producers had sent them. Most of them get
// the id of one of four producers. The others become retries: copies of earlier batches, some of
// which the producer table has forgotten already.
func (h history) produce(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 4))
	type state struct {
		epoch    int16
		sequence int32
	}
	var (
		producers [4]state
		sent      [][]byte
	)
	for i := range h {
		if len(h[i].Data) == 0 || h[i].Data[0] != 1 || rng.IntN(2) == 0 {
			continue
		}
		if len(sent) > 0 && rng.IntN(3) == 0 {
			h[i].Data = sent[max(0, len(sent)-1-rng.IntN(24))]
			continue
		}
		head, err := record.Validate(h[i].Data[1:], 0)
		if err != nil {
			continue
		}
		id := rng.IntN(len(producers))
		p := &producers[id]
		switch rng.IntN(12) {
		case 0: // a new instance of the producer has a later epoch
			p.epoch++
			p.sequence = 0
		case 1: // the producer lost an earlier batch of one record, so its sequence is missing
			p.sequence++
		}
		record.SetProducer(h[i].Data[1:], int64(id), p.epoch, p.sequence)
		p.sequence += head.Count
		sent = append(sent, h[i].Data)
	}
}

// trimmedHistory returns a history with trims to offsets within the log, and sometimes to its end
// or beyond.
func trimmedHistory(seed uint64, n int) history {
	rng := rand.New(rand.NewPCG(seed, 3))
	h := makeHistory(seed, n)
	for i := range h {
		if rng.IntN(12) != 0 {
			continue
		}
		end := int64(0)
		if b := expected(h[:i]); len(b) > 0 {
			end = b[len(b)-1].next
		}
		at := rng.Int64N(end + 1)
		if rng.IntN(8) == 0 {
			at = end + rng.Int64N(3)
		}
		h[i].Data = wal.AppendTrimCommand(nil, at)
	}
	return h
}

func someCommand(rng *rand.Rand, i int) []byte {
	switch rng.IntN(16) {
	case 0:
		return nil
	case 1:
		return []byte{128 + byte(rng.IntN(128)), 7}
	case 2:
		return []byte{4, 1, 2}
	case 3:
		damaged := wal.AppendBatchCommand(nil, batch(i, 2, 10))
		damaged[len(damaged)-1] ^= 1
		return damaged
	case 4:
		s := wal.Settings{SegmentBytes: 300 + rng.Int64N(1500), IndexIntervalBytes: 1 + rng.Int64N(400), MaxBatchBytes: 2000 + rng.Int64N(2000), MaxProducers: int64(i % 4)}
		if rng.IntN(3) == 0 {
			s.SegmentBytes = 0
		}
		return wal.AppendSettingsCommand(nil, s)
	case 5:
		return wal.AppendBatchCommand(nil, batch(i, 3, 1000)) // too large for some of the settings above
	default:
		return wal.AppendBatchCommand(nil, batch(i, 1+rng.IntN(4), rng.IntN(60)))
	}
}

// apply applies the entries of h that the log has not applied yet, up to the index `to`.
func (p *process) apply(h history, to uint64) {
	for _, e := range h[p.log.AppliedIndex():to] {
		p.log.Apply(e)
	}
}
