package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// compacted has three replicas of a log that is compacted, and the entries that all of them apply.
type compacted struct {
	t        *testing.T
	rng      *rand.Rand
	replicas []*process
	h        history
	nowMs    int64
	records  []record.Record // all records that were ever appended; the index is the offset
	swaps    int

	// plainFrom is the number of entries from which on plans have CompactionSettings.Plain.
	plainFrom int
	whole     bool // plans have CompactionSettings.Whole
}

func newCompacted(t *testing.T, seed uint64) *compacted {
	c := &compacted{t: t, rng: rand.New(rand.NewPCG(seed, 77)), nowMs: 1_000_000}
	for i := range 3 {
		_, p := fresh(t, seed*10+uint64(i), 1)
		c.replicas = append(c.replicas, p)
	}
	return c
}

// put adds an entry for all replicas. If it contains a batch, put also adds the records to
// c.records.
func (c *compacted) put(data []byte) {
	c.h = append(c.h, machine.Entry{Index: uint64(len(c.h) + 1), Term: uint64(len(c.h)/40 + 1), Data: data})
	if data[0] != 1 {
		return
	}
	for r, err := range record.Records(record.AppendStamped(nil, data[1:], int64(len(c.records)), 0)) {
		if err != nil {
			c.t.Fatal(err)
		}
		c.records = append(c.records, r)
	}
}

// produce adds a batch of records with few different keys. Some records are tombstones, and some batches
// are compressed.
func (c *compacted) produce() {
	b := record.NewBuilder(c.nowMs)
	for range 1 + c.rng.IntN(6) {
		value := bytes.Repeat([]byte{byte(c.rng.IntN(256))}, c.rng.IntN(90))
		if c.rng.IntN(4) == 0 {
			value = nil
		}
		b.Add(c.nowMs, fmt.Append(nil, "key ", c.rng.IntN(12)), value)
	}
	batch := b.Build()
	if c.rng.IntN(3) == 0 {
		w, _ := zstd.NewWriter(nil)
		batch = record.WithCompressed(batch, 4, w.EncodeAll(batch[record.HeaderBytes:], nil))
	}
	c.put(wal.AppendBatchCommand(nil, batch))
}

// lead lets a replica act as the leader: the replica applies all entries, and then proposes the next
// command of the compaction.
func (c *compacted) lead(p *process) {
	p.apply(c.h, uint64(len(c.h)))
	command := p.log.Seal(c.nowMs, 500)
	if command == nil {
		command = p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{
			MinDirtyMillionths: 200_000, DeleteRetentionMs: 1000, Plain: len(c.h) >= c.plainFrom, Whole: c.whole,
		})
	}
	if command != nil {
		c.put(command)
		if command[0] == 6 {
			c.swaps++
		}
	}
}

// mend repairs the bad segments of one replica with the files of the other replicas.
func (c *compacted) mend(p *process) {
	for _, b := range p.log.Bad() {
		for _, other := range c.replicas {
			if other == p {
				continue
			}
			var got []byte
			done := false
			other.log.ReadAt(b.Info().Name, 0, int(b.Bytes), func(p []byte, _ error) { got, done = p, true })
			other.until(func() bool { return done })
			if int64(len(got)) != b.Bytes || crc32.Checksum(got, crc32.MakeTable(crc32.Castagnoli)) != b.Sum {
				continue
			}
			from := p.stage(files{b.Info().Name: got}, []machine.FileInfo{b.Info()})
			if err := p.in(func(t *env.Task) error { return p.log.Repair(t, b.Base, from) }); err != nil && !errors.Is(err, env.ErrNotExist) {
				c.t.Fatalf("repair of %s: %v", b.File, err)
			}
			break
		}
	}
}

// TestCompaction compacts three replicas of a log, each with delays, crashes and power losses of its
// own. In the end they must have equal bytes, and the newest record of each key.
func TestCompaction(t *testing.T) {
	seeds, swaps := shorttest.Choose(3, 20), 0
	if os.Getenv("LOCKSTEP_LONG") != "" {
		seeds = 500
	}
	for seed := range uint64(seeds) {
		c := newCompacted(t, seed)
		c.plainFrom = []int{0, 100, math.MaxInt}[seed%3]
		c.whole = seed%4 < 2 && c.plainFrom < math.MaxInt
		for range 500 {
			i := c.rng.IntN(len(c.replicas))
			p := c.replicas[i]
			switch n := c.rng.IntN(48); {
			case n < 12:
				c.produce()
			case n < 18:
				c.lead(p)
			case n < 24:
				p.apply(c.h, p.log.AppliedIndex()+uint64(c.rng.IntN(len(c.h)-int(p.log.AppliedIndex())+1)))
			case n < 34:
				p.steps(c.rng.IntN(60))
			case n < 36:
				done := false
				p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) {
					if done = true; err != nil {
						t.Error(err)
					}
				})
				p.until(func() bool { return done })
			case n == 36:
				c.replicas[i], _ = p.reborn(loss(c.rng.IntN(int(losses))), machine.Checkpoint{})
			case n == 37 && seed%3 == 0:
				c.put(wal.AppendTrimCommand(nil, p.log.StartOffset()+int64(c.rng.IntN(int(p.log.EndOffset()-p.log.StartOffset())+1))))
			case n == 38:
				c.mend(p)
			case n == 39 && i == 0 && len(p.log.Segments()) > 2:
				c.damage(p)
			case n%2 == 0 && p.log.EndOffset() > p.log.StartOffset():
				c.readSome(p)
			default:
				c.nowMs += int64(c.rng.IntN(1500))
			}
		}
		c.check(seed)
		if c.plainFrom < math.MaxInt {
			c.replicas[0].mount.now += time.Hour // a failed compaction is repeated after some time
			c.compactNow()
			c.checkGone(seed)
		}
		swaps += c.swaps
	}
	if swaps < 3*seeds {
		t.Errorf("only %d compactions", swaps)
	}
}

// damage changes a byte of a sealed segment on the disk.
func (c *compacted) damage(p *process) {
	s := p.log.Segments()[c.rng.IntN(len(p.log.Segments())-1)]
	if n := p.mount.names[s.Name]; n != nil && len(n.data) > 0 {
		n.data[c.rng.IntN(len(n.data))] ^= 1
	}
}

// readSome reads at a random offset. Unless the segment is damaged, the records must be those that were
// appended.
func (c *compacted) readSome(p *process) {
	at := p.log.StartOffset() + c.rng.Int64N(p.log.EndOffset()-p.log.StartOffset())
	batches, err := p.read(at, p.log.EndOffset(), c.rng.IntN(2000))
	if errors.Is(err, wal.ErrDamaged) {
		return
	}
	if err != nil || len(batches) == 0 {
		c.t.Fatalf("read at %d: %d bytes, %v", at, len(batches), err)
	}
	for r, err := range record.RecordsFrom(at, batches) {
		if err != nil {
			c.t.Fatal(err)
		}
		if was := c.records[r.Offset]; !bytes.Equal(r.Key, was.Key) || !bytes.Equal(r.Value, was.Value) {
			c.t.Fatalf("read at %d: %+v, which was %+v", at, r, was)
		}
	}
}

// converge lets all replicas catch up and compares them with each other.
func (c *compacted) converge(seed uint64) {
	for _, p := range c.replicas {
		p.apply(c.h, uint64(len(c.h)))
		p.steps(1 << 20)
	}
	for _, p := range c.replicas {
		c.mend(p)
		p.scrub()
		c.mend(p)
		if p.log.Compacting() || len(p.log.Bad()) > 0 {
			c.t.Fatalf("seed %d: a replica has no files for its segments: %+v", seed, p.log.Bad())
		}
	}
	want := c.replicas[0]
	for _, p := range c.replicas[1:] {
		if got := p.log.Fingerprint(); got != want.log.Fingerprint() {
			c.t.Fatalf("seed %d: fingerprints %x and %x", seed, got, want.log.Fingerprint())
		}
		equal(c.t, want, p)
	}
}

// check is like converge, and also compares the replicas with the records.
func (c *compacted) check(seed uint64) {
	c.converge(seed)
	want := c.replicas[0]
	start := want.log.StartOffset()
	newest := map[string]record.Record{}
	for _, r := range c.records[start:] {
		newest[string(r.Key)] = r
	}
	after := int64(-1)
	last := map[string]record.Record{}
	for _, r := range c.read(want) {
		was := c.records[r.Offset]
		if r.Offset <= after || r.Timestamp != was.Timestamp || !bytes.Equal(r.Key, was.Key) || !bytes.Equal(r.Value, was.Value) || (r.Value == nil) != (was.Value == nil) {
			c.t.Fatalf("seed %d: after offset %d comes %+v, which was %+v", seed, after, r, was)
		}
		after, last[string(r.Key)] = r.Offset, r
	}
	for key, r := range newest {
		if got, there := last[key]; there && got.Offset != r.Offset || !there && r.Value != nil {
			c.t.Fatalf("seed %d: the newest record of %s is %+v, the log has %+v", seed, key, r, got)
		}
	}
}

// checkGone checks that the sealed segments have only the newest record of each key.
func (c *compacted) checkGone(seed uint64) {
	p := c.replicas[0]
	segments := p.log.Segments()
	last := map[string]record.Record{}
	for _, r := range c.read(p) {
		if old, there := last[string(r.Key)]; there && r.Offset < segments[len(segments)-1].Base {
			c.t.Fatalf("seed %d: the log still has %+v, which %+v has replaced", seed, old, r)
		}
		last[string(r.Key)] = r
	}
}

// read returns all records of a log, in the order of the log.
func (c *compacted) read(p *process) (all []record.Record) {
	for at := p.log.StartOffset(); at < p.log.EndOffset(); {
		batches, err := p.read(at, p.log.EndOffset(), 500)
		if err != nil || len(batches) == 0 {
			c.t.Fatalf("read at %d of %d to %d: %d bytes, %v", at, p.log.StartOffset(), p.log.EndOffset(), len(batches), err)
		}
		for r, err := range record.RecordsFrom(at, batches) {
			if err != nil {
				c.t.Fatal(err)
			}
			all = append(all, r)
		}
		for b, err := range record.Batches(batches) {
			h, _ := record.ParseHeader(b)
			if at = h.NextOffset(); err != nil {
				c.t.Fatal(err)
			}
		}
	}
	return all
}

// compactNow lets one replica compact its log until there is nothing more to do.
func (c *compacted) compactNow() {
	p := c.replicas[0]
	set := wal.CompactionSettings{DeleteRetentionMs: 1000, Plain: len(c.h) >= c.plainFrom}
	for range 10 {
		p.steps(1 << 20) // while a compaction runs, there is no next command
		command := p.log.NextCompaction(c.nowMs, c.nowMs, set)
		if command == nil {
			return
		}
		c.put(command)
		p.apply(c.h, uint64(len(c.h)))
	}
	c.t.Fatal("the compaction does not end")
}

// TestTombstonesStayAsLongAsOldRecords deletes a key that has an old record in a compressed batch,
// which becomes larger without that record. Without CompactionSettings.Plain, the old record
// stays. So the tombstone must stay too, even after delete.retention.ms.
func TestTombstonesStayAsLongAsOldRecords(t *testing.T) {
	for _, test := range []struct{ compressed, plain bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		c, compressed := newCompacted(t, 5), test.compressed
		if !test.plain {
			c.plainFrom = math.MaxInt
		}
		add := func(keys ...string) {
			b := record.NewBuilder(0)
			for _, key := range keys {
				b.Add(0, []byte(key), bytes.Repeat([]byte("v"), 300))
			}
			batch := b.Build()
			if compressed {
				w, _ := zstd.NewWriter(nil)
				batch = record.WithCompressed(batch, 4, w.EncodeAll(batch[record.HeaderBytes:], nil))
			}
			c.put(wal.AppendBatchCommand(nil, batch))
		}
		add("deleted", "stays")
		b := record.NewBuilder(0)
		b.Add(0, []byte("deleted"), nil)
		c.put(wal.AppendBatchCommand(nil, b.Build()))
		add("other")
		for range 2 {
			c.put([]byte{4, 1}) // end the segment
			add("new")
		}
		c.replicas[0].apply(c.h, uint64(len(c.h)))
		var keys [2]string
		for i := range keys {
			c.compactNow()
			for _, r := range c.read(c.replicas[0]) {
				keys[i] += fmt.Sprintf(" %s:%t", r.Key, r.Value != nil)
			}
			c.nowMs += 1000
		}
		want := [2]string{" stays:true deleted:false other:true new:true new:true", " stays:true other:true new:true new:true"}
		if compressed && !test.plain {
			want[0] = " deleted:true" + want[0]
			want[1] = want[0]
		}
		if keys != want {
			t.Errorf("%+v: %q, want %q", test, keys, want)
		}
		if !compressed || test.plain {
			continue
		}
		// The nodes are upgraded. Nobody writes to the log any more, but it must be compacted again.
		c.plainFrom = 0
		c.compactNow()
		c.checkGone(5)
		c.nowMs += 1000
		c.compactNow()
		for _, r := range c.read(c.replicas[0]) {
			if string(r.Key) == "deleted" {
				t.Errorf("the log still has %+v", r)
			}
		}
	}
}

// TestLargeBatchesAreDivided removes a record from a compressed batch whose other records need more
// than the largest batch may have.
func TestLargeBatchesAreDivided(t *testing.T) {
	c := newCompacted(t, 8)
	b := record.NewBuilder(0)
	for i := range 40 {
		b.Add(0, fmt.Append(nil, "key ", i), bytes.Repeat([]byte("v"), 300))
	}
	batch := b.Build()
	w, _ := zstd.NewWriter(nil)
	c.put(wal.AppendBatchCommand(nil, record.WithCompressed(batch, 4, w.EncodeAll(batch[record.HeaderBytes:], nil))))
	c.put1(0, "key 7", "new")
	c.put([]byte{4, 1}) // end the segment
	c.put1(0, "other", "value")
	p := c.replicas[0]
	p.apply(c.h, uint64(len(c.h)))
	most := min(p.log.Settings().MaxBatchBytes, p.log.Settings().SegmentBytes)
	c.compactNow()
	if n := len(c.read(p)); n != 41 {
		t.Errorf("%d records are left, want 41", n)
	}
	for at := int64(0); at < p.log.EndOffset(); {
		batches, err := p.read(at, p.log.EndOffset(), 1)
		h, bad := record.ParseHeader(batches)
		if err != nil || bad != nil || int64(h.Bytes) > most {
			t.Fatalf("at offset %d: a batch of %d bytes, %v, %v", at, h.Bytes, err, bad)
		}
		at = h.NextOffset()
	}
	c.check(8)
}

// TestTombstonesStayWhileClocksAreWrong deletes a key while the time of day is uncertain by a minute,
// because the clock of a node is wrong. Once the time is certain again, the tombstone must still stay
// for delete.retention.ms.
func TestTombstonesStayWhileClocksAreWrong(t *testing.T) {
	c := newCompacted(t, 6)
	b := record.NewBuilder(0)
	b.Add(0, []byte("deleted"), nil)
	c.put(wal.AppendBatchCommand(nil, b.Build()))
	c.produce()         // compaction does not change the last batch of a segment
	c.put([]byte{4, 1}) // end the segment
	c.produce()
	p, set := c.replicas[0], wal.CompactionSettings{DeleteRetentionMs: 10_000}
	p.apply(c.h, uint64(len(c.h)))
	for _, beforeMs := range []int64{60_000, 0} { // how much earlier the time of day may be
		for range 2 { // a plan and a swap
			if command := p.log.NextCompaction(c.nowMs-beforeMs, c.nowMs, set); command != nil {
				c.put(command)
				p.apply(c.h, uint64(len(c.h)))
				p.steps(1 << 20)
			}
		}
		c.nowMs += 5000
	}
	if first := c.read(p)[0]; string(first.Key) != "deleted" {
		t.Error("the tombstone is gone after five seconds")
	}
}

// TestTombstonesGoAfterAClockWasAhead compacts a log while a clock is a year ahead. Once the clock is
// right again, the tombstones must go after delete.retention.ms, even if the log gets no new records.
func TestTombstonesGoAfterAClockWasAhead(t *testing.T) {
	c := newCompacted(t, 7)
	b := record.NewBuilder(0)
	b.Add(0, []byte("deleted"), nil)
	c.put(wal.AppendBatchCommand(nil, b.Build()))
	c.produce()         // compaction does not change the last batch of a segment
	c.put([]byte{4, 1}) // end the segment
	c.produce()
	p, set := c.replicas[0], wal.CompactionSettings{DeleteRetentionMs: 10_000}
	p.apply(c.h, uint64(len(c.h)))
	for _, aheadMs := range []int64{365 * 24 * 3600_000, 0, 0, 0} { // how much later the time of day may be
		for range 2 { // a plan and a swap
			if command := p.log.NextCompaction(c.nowMs, c.nowMs+aheadMs, set); command != nil {
				c.put(command)
				p.apply(c.h, uint64(len(c.h)))
				p.steps(1 << 20)
			}
		}
		c.nowMs += 10_000
	}
	if first := c.read(p)[0]; string(first.Key) == "deleted" {
		t.Error("the tombstone is still there")
	}
}
