package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// put1 adds a batch with one record.
func (c *compacted) put1(ms int64, key, value string) {
	b := record.NewBuilder(ms)
	b.Add(ms, []byte(key), []byte(value))
	c.put(wal.AppendBatchCommand(nil, b.Build()))
}

// overwritten returns a log with a sealed segment of ten batches. Their records have the timestamps
// 1000 to 1009, and only three different keys.
func overwritten(t *testing.T) *compacted {
	c := newCompacted(t, 3)
	for i := range 10 {
		c.put1(int64(1000+i), fmt.Sprint("key ", i%3), fmt.Sprint("value ", i))
	}
	c.put([]byte{4, 1}) // end the segment
	c.put1(2000, "other", "value")
	return c
}

// TestSearchWhileSegmentsAreCompacted searches by timestamp on a replica that still reads the old
// segments, and again when it has written the compacted ones. Both searches must find the right
// records. The first search remembers where batches end, and some of these batches no longer exist
// during the second one.
func TestSearchWhileSegmentsAreCompacted(t *testing.T) {
	c := overwritten(t)
	c.replicas[0].apply(c.h, uint64(len(c.h)))
	c.compactNow()
	late := c.replicas[1]
	late.apply(c.h, uint64(len(c.h)))
	if !late.log.Compacting() {
		t.Fatal("the replica is not late")
	}
	for _, compacting := range []bool{true, false} {
		for since, want := range map[int64]int64{1000: 7, 1008: 8, 2000: 10} {
			if compacting {
				want = since - 1000
				if since == 2000 {
					want = 10
				}
			}
			got, err := late.search(func(t *env.Task) (record.Timed, error) {
				return late.log.FirstSince(t, since, late.log.EndOffset(), never)
			})
			if got.Offset != want || err != nil {
				t.Errorf("compacting %t, since %d: offset %d, %v, want %d", compacting, since, got.Offset, err, want)
			}
		}
		late.steps(1 << 20)
	}
}

// TestAPlanDoesNotStopRetention plans a compaction that never ends, for example because the disk is
// full. Retention waits for a compaction, but must continue after some time.
func TestAPlanDoesNotStopRetention(t *testing.T) {
	c := newCompacted(t, 3)
	c.put(wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 1000, IndexIntervalBytes: 200, MaxBatchBytes: 4000, RetentionMs: 1000}))
	for range 40 {
		c.produce()
	}
	p := c.replicas[0]
	p.apply(c.h, uint64(len(c.h)))
	c.put(p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{}))
	p.apply(c.h, uint64(len(c.h)))
	if _, why := p.log.TrimPoint(c.nowMs + 10_000); why != "" {
		t.Error("a trim would cancel a compaction that has just begun")
	}
	p.steps(1 << 20)
	p.mount.now = time.Hour
	at, why := p.log.TrimPoint(c.nowMs + 10_000)
	if why != wal.TrimByTime {
		t.Fatal("a plan without a swap stops retention for ever")
	}
	c.put(wal.AppendTrimCommand(nil, at))
	p.apply(c.h, uint64(len(c.h)))
}

// TestRetentionAndCompactionTakeTurns has a compaction that cannot begin for a long time, because
// other logs are compacted first. Retention cancels it, but must wait longer for the next one.
func TestRetentionAndCompactionTakeTurns(t *testing.T) {
	c := newCompacted(t, 3)
	c.put(wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 1000, IndexIntervalBytes: 200, MaxBatchBytes: 4000, RetentionMs: 1000}))
	for range 40 {
		c.produce()
	}
	p := c.replicas[0]
	trims := func(after time.Duration) bool {
		p.mount.now += after
		_, why := p.log.TrimPoint(c.nowMs + 10_000)
		return why != ""
	}
	p.apply(c.h, uint64(len(c.h)))
	for turn, patience := range []time.Duration{10 * time.Minute, 20 * time.Minute, 40 * time.Minute} {
		c.put(p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{}))
		p.apply(c.h, uint64(len(c.h)))
		if trims(patience - time.Second) {
			t.Errorf("compaction %d is cancelled too early", turn)
		}
		if !trims(time.Second) {
			t.Errorf("compaction %d stops retention for ever", turn)
		}
		c.put(wal.AppendTrimCommand(nil, 0))
		p.apply(c.h, uint64(len(c.h)))
	}
	c.compactNow()
	c.produce()
	c.put([]byte{4, 1})
	c.produce()
	p.apply(c.h, uint64(len(c.h)))
	c.put(p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{}))
	p.apply(c.h, uint64(len(c.h)))
	if !trims(10 * time.Minute) {
		t.Error("retention has to wait longer although the last compaction was completed")
	}
}

// TestManyKeysAndRetention compacts a log with too many keys for one plan. Retention trims the log
// after each plan that fails. The leader must not forget into how many shares it has to divide the keys.
func TestManyKeysAndRetention(t *testing.T) {
	c := newCompacted(t, 3)
	for i := range 60 {
		c.put1(1000, fmt.Sprint("key ", i%30), fmt.Sprintf("%50d", i))
	}
	c.put([]byte{4, 1}) // end the segment
	c.put1(2000, "other", "value")
	p := c.replicas[0]
	for _, r := range c.replicas {
		r.log.SetMostKeys(10)
	}
	p.apply(c.h, uint64(len(c.h)))
	for range 30 {
		if command := p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{Plain: true}); command != nil {
			c.put(command)
		} else if !p.log.Planned() {
			break
		} else {
			c.put(wal.AppendTrimCommand(nil, 0))
			p.mount.now += time.Minute
		}
		p.apply(c.h, uint64(len(c.h)))
		p.steps(1 << 20)
	}
	if n := len(c.read(p)); n != 31 {
		t.Errorf("%d records are left, want 31", n)
	}
	c.check(3)
}

// TestCompactedRecordsExpire compacts a small log again and again while clients write to it. Retention
// by time must still remove old records, although nobody overwrites them.
func TestCompactedRecordsExpire(t *testing.T) {
	c := newCompacted(t, 3)
	c.put(wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 1 << 20, IndexIntervalBytes: 200, MaxBatchBytes: 4000, RetentionMs: 10_000}))
	p := c.replicas[0]
	for i := range 60 {
		c.put1(c.nowMs, fmt.Sprint("key ", i), "value")
		c.put([]byte{4, 1}) // end the segment
		p.apply(c.h, uint64(len(c.h)))
		if at, why := p.log.TrimPoint(c.nowMs); why != "" {
			c.put(wal.AppendTrimCommand(nil, at))
			p.apply(c.h, uint64(len(c.h)))
		}
		c.compactNow()
		c.nowMs += 1000
	}
	if n := len(c.read(p)); n < 10 || n > 13 {
		t.Errorf("the log has %d records, want those of 10 seconds", n)
	}
	if n := len(p.log.Segments()); n > 10 {
		t.Errorf("%d segments", n)
	}
	c.check(3)
}

// TestIndexOfAReplacedSegment makes a checkpoint so slowly that a compaction replaces a segment
// before its index is written. After a crash the index file of the old segment must not have
// positions of the new one.
func TestIndexOfAReplacedSegment(t *testing.T) {
	c := newCompacted(t, 4)
	p := c.replicas[0]
	for i := range 10 { // two segments
		c.put1(1000, fmt.Sprint("first ", i), fmt.Sprintf("%100d", i))
	}
	for i := range 5 { // the active segment
		c.put1(1000, fmt.Sprint("key ", i%3), fmt.Sprintf("%100d", i))
	}
	p.apply(c.h, uint64(len(c.h)))
	p.mount.stuck = fmt.Sprintf("%020d.index", 0)
	done := false
	p.log.Checkpoint(nil, func(_ machine.Checkpoint, err error) {
		if done = true; err != nil {
			t.Error(err)
		}
	})
	c.put([]byte{4, 1})
	c.put1(1000, "last", "value")
	p.apply(c.h, uint64(len(c.h)))
	c.compactNow()
	p.mount.stuck = ""
	p.until(func() bool { return done })
	p, _ = p.reborn(crashOnly, machine.Checkpoint{})
	for at := range p.log.EndOffset() {
		if _, err := p.read(at, p.log.EndOffset(), 1); err != nil {
			t.Errorf("read at %d: %v", at, err)
		}
	}
}

// TestCheckpointOfALateReplica makes a checkpoint of a replica that has applied all commands of two
// compactions, but has not written any of the new segments yet. A log that is opened from this
// checkpoint, or that installs it as a snapshot, must become equal to the other replicas.
func TestCheckpointOfALateReplica(t *testing.T) {
	for kind := range losses {
		c := overwritten(t)
		c.replicas[0].apply(c.h, uint64(len(c.h)))
		c.compactNow()
		c.put([]byte{4, 1})
		c.put1(3000, "other", "newer value")
		c.replicas[0].apply(c.h, uint64(len(c.h)))
		c.compactNow()
		late := c.replicas[1]
		late.apply(c.h, uint64(len(c.h)))
		promised := late.checkpoint("")
		if !late.log.Compacting() || promised.Index != uint64(len(c.h)) {
			t.Fatalf("compacting %t, checkpoint at %d of %d", late.log.Compacting(), promised.Index, len(c.h))
		}
		m, err := late.log.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.replicas[2].restore(m, late.fetched(m)); err != nil {
			t.Fatal(err)
		}
		late, _ = late.reborn(kind, promised)
		late, _ = late.reborn(kind, promised)
		c.replicas[1] = late
		if !late.log.Compacting() {
			t.Error("the compaction was not resumed")
		}
		c.check(0)
		for _, p := range c.replicas {
			p.checkpoint("")
			p.steps(1 << 20)
			(&busyReplica{process: p}).onlyNeededFiles(0)
		}
	}
}

// TestUnreadableBatchesSupersedeNothing compacts a log with a compressed batch of which only the
// first record can be read. Consumers cannot read that batch, so the older record of the same key
// must stay.
func TestUnreadableBatchesSupersedeNothing(t *testing.T) {
	c := newCompacted(t, 3)
	c.put1(1000, "key", "old")
	b := record.NewBuilder(1000)
	b.Add(1000, []byte("key"), []byte("new"))
	b.Add(1000, []byte("other"), []byte("value"))
	whole := b.Build()
	w, _ := zstd.NewWriter(nil)
	torn := record.WithCompressed(whole, 4, w.EncodeAll(whole[record.HeaderBytes:len(whole)-3], nil))
	c.h = append(c.h, machine.Entry{Index: 2, Term: 1, Data: wal.AppendBatchCommand(nil, torn)})
	c.records = make([]record.Record, 3)
	c.put([]byte{4, 1})
	c.put1(1000, "last", "value")
	p := c.replicas[0]
	p.apply(c.h, uint64(len(c.h)))
	c.compactNow()
	batches, err := p.read(0, p.log.EndOffset(), 1)
	if h, bad := record.ParseHeader(batches); err != nil || bad != nil || h.BaseOffset != 0 {
		t.Errorf("the log begins with %+v, %v, %v", h, err, bad)
	}
}

// TestInspectCompactedSegments checks that Inspect finds no damage in the segments of a compacted
// log, nor in those of a log that has installed its snapshot.
func TestInspectCompactedSegments(t *testing.T) {
	c := overwritten(t)
	from, to := c.replicas[0], c.replicas[1]
	from.apply(c.h, uint64(len(c.h)))
	c.compactNow()
	from.checkpoint("")
	m, err := from.log.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := to.restore(m, from.fetched(m)); err != nil {
		t.Fatal(err)
	}
	for _, p := range []*process{from, to} {
		for _, s := range p.log.Segments() {
			data := p.mount.names[s.Name].data
			if err := wal.Inspect(bytes.NewReader(data), int64(len(data)), s.Name, func(wal.Item) {}); err != nil {
				t.Errorf("%s: %v", s.Name, err)
			}
		}
	}
}

// TestInspectCompactedCheckpoints checks that the items of a compacted log's checkpoint cover the
// file without gaps. The checkpoint of a late replica also has an unfinished compaction.
func TestInspectCompactedCheckpoints(t *testing.T) {
	c := overwritten(t)
	c.replicas[0].apply(c.h, uint64(len(c.h)))
	c.compactNow()
	c.replicas[1].apply(c.h, uint64(len(c.h)))
	for i, p := range c.replicas[:2] {
		p.checkpoint("meta")
		if late := i == 1; p.log.Compacting() != late {
			t.Fatalf("replica %d, compacting: %t", i, !late)
		}
		name := p.mount.records(t)[0]
		data, at := p.mount.names[name].data, int64(0)
		err := wal.Inspect(bytes.NewReader(data), int64(len(data)), name, func(item wal.Item) {
			if item.Offset != at {
				t.Errorf("replica %d: %q at %d, want %d", i, item.What, item.Offset, at)
			}
			at = item.Offset + item.Length
		})
		if err != nil || at != int64(len(data)) {
			t.Errorf("replica %d: %v, the items end at %d of %d", i, err, at, len(data))
		}
	}
}

// TestALateReplicaTriesAgain fills the disk of a replica that has applied the end of a compaction
// but has not written the new segments yet. In this test no other replica sends them, so it must
// write them itself once there is space.
func TestALateReplicaTriesAgain(t *testing.T) {
	c := overwritten(t)
	c.replicas[0].apply(c.h, uint64(len(c.h)))
	c.compactNow()
	p := c.replicas[1]
	p.apply(c.h, uint64(len(c.h)))
	p.mount.full = true
	p.until(func() bool { return len(p.log.Bad()) > 0 })
	p.mount.full = false
	p.steps(1 << 20)
	if p.log.Compacting() || len(p.log.Bad()) > 0 {
		t.Fatalf("the replica has no files for its segments: %+v", p.log.Bad())
	}
	equal(t, c.replicas[0], p)
}

// lateTwice compacts the log twice, and returns a replica that has applied both compactions while its
// disk was full. The second compaction reads the segments that the first one could not write.
func (c *compacted) lateTwice() *process {
	c.t.Helper()
	c.replicas[0].apply(c.h, uint64(len(c.h)))
	c.compactNow()
	first := uint64(len(c.h))
	c.put([]byte{4, 1})
	c.put1(3000, "other", "newer value")
	c.replicas[0].apply(c.h, uint64(len(c.h)))
	c.compactNow()
	p := c.replicas[1]
	p.mount.full = true
	p.apply(c.h, first)
	p.until(func() bool { return len(p.log.Bad()) > 0 })
	p.apply(c.h, uint64(len(c.h)))
	p.steps(1000)
	if len(p.log.Bad()) == 0 {
		c.t.Fatal("the replica does not fetch the files that it cannot write")
	}
	return p
}

// recovers checks that a replica writes all its missing segments now that its disk has space, and that
// they are still there after a restart.
func (c *compacted) recovers(p *process) {
	c.t.Helper()
	p.steps(1 << 20)
	if p.log.Compacting() || len(p.log.Bad()) > 0 || len(p.fatal) > 0 {
		c.t.Fatalf("the replica has no files for its segments: %+v (fatal: %v)", p.log.Bad(), p.fatal)
	}
	equal(c.t, c.replicas[0], p)
	promised := p.checkpoint("")
	p.steps(1 << 20)
	(&busyReplica{process: p}).onlyNeededFiles(0)
	p, _ = p.reborn(crashOnly, promised)
	equal(c.t, c.replicas[0], p)
}

// TestALateReplicaCompactsTwice is like TestALateReplicaTriesAgain, but the replica has applied the end
// of a second compaction, too.
func TestALateReplicaCompactsTwice(t *testing.T) {
	c := overwritten(t)
	p := c.lateTwice()
	p.mount.full = false
	c.recovers(p)
}

// TestALateReplicaRepeatsCompactionsWithoutPauses lets a replica apply many compactions at once, as after a restart. Each one
// needs the files of the one before it.
func TestALateReplicaRepeatsCompactionsWithoutPauses(t *testing.T) {
	c := overwritten(t)
	for i := range 20 {
		c.put1(3000, "other", fmt.Sprint("value ", i))
		c.put([]byte{4, 1})
		c.put1(3000, "last", "value")
		c.replicas[0].apply(c.h, uint64(len(c.h)))
		c.compactNow()
	}
	p := c.replicas[1]
	p.mount.neverAfter = 100 * time.Millisecond
	p.apply(c.h, uint64(len(c.h)))
	if !p.log.Compacting() {
		t.Fatal("the replica has all its files at once")
	}
	p.until(func() bool { return !p.log.Compacting() })
	p.mount.neverAfter = 0
	c.recovers(p)
}

// severalSegments returns a log with so many keys that a compaction writes several segments.
func severalSegments(t *testing.T) *compacted {
	c := newCompacted(t, 3)
	for i := range 12 {
		c.put1(1000, fmt.Sprint("key ", i), fmt.Sprintf("%100d", i))
	}
	c.put([]byte{4, 1}) // end the segment
	c.put1(2000, "other", "value")
	return c
}

// TestSegmentsStayMissing checks that a replica reports each segment that it could not write until the
// file exists. The first compaction writes some segments with the same bytes as the second one, but
// these files do not belong to the segments that are missing.
func TestSegmentsStayMissing(t *testing.T) {
	c := severalSegments(t)
	p := c.lateTwice()
	missing := len(p.log.Bad())
	p.mount.full = false
	for p.log.Compacting() && p.mount.step() {
		if n := len(p.log.Bad()); p.log.Compacting() && n != missing {
			t.Fatalf("the replica reports %d of %d missing segments", n, missing)
		}
	}
	c.recovers(p)
}

// TestRepairDuringALateCompaction repairs one of several segments that a replica could not write,
// because its disk was full. The replica writes all of them itself once there is space. The test
// repairs the segment before that, and at different times while the replica writes the files.
func TestRepairDuringALateCompaction(t *testing.T) {
	shorttest.Skip(t)
	for segment := range 3 {
		for steps := range 150 {
			t.Run(fmt.Sprintf("segment %d after %d steps", segment, steps), func(t *testing.T) {
				repairLate(t, segment, steps)
			})
		}
	}
}

func repairLate(t *testing.T, segment, steps int) {
	c := severalSegments(t)
	p := c.lateTwice()
	bad := p.log.Bad()[segment]
	p.mount.full = false
	info := []machine.FileInfo{bad.Info()}
	from := p.stage(c.replicas[0].fetched(machine.Manifest{Files: info}), info)
	p.steps(steps)
	err := p.in(func(t *env.Task) error { return p.log.Repair(t, bad.Base, from) })
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		t.Fatal(err)
	}
	c.recovers(p)
}

// TestRepairOfASegmentWithAnEqualSuccessor repairs a segment while a compaction replaces it by one with
// the same bytes, and so with the same name in transfers. The replica could not write the new segment,
// because the old one was damaged. It must report the new one as missing, unless the repair has ended before:
// then the new segment gets the file of the old one.
func TestRepairOfASegmentWithAnEqualSuccessor(t *testing.T) {
	for steps, repaired := 0, false; !repaired; steps++ {
		c := severalSegments(t)
		leader, p := c.replicas[0], c.replicas[1]
		leader.apply(c.h, uint64(len(c.h)))
		c.compactNow()
		c.converge(0)
		p.mount.names[p.log.Segments()[0].Name].data[100] ^= 1
		p.scrub()
		old := p.log.Bad()[0]
		info := []machine.FileInfo{old.Info()}
		from := p.stage(leader.fetched(machine.Manifest{Files: info}), info)

		c.put([]byte{4, 1}) // end the segment
		c.put1(3000, "other", "newer value")
		leader.apply(c.h, uint64(len(c.h)))
		c.compactNow()
		p.apply(c.h, uint64(len(c.h)-1)) // all but the end of the compaction
		p.steps(1 << 20)

		done := false
		p.tasks.Go("repair", func(task *env.Task) {
			if err := p.log.Repair(task, old.Base, from); err != nil && !errors.Is(err, env.ErrNotExist) {
				t.Errorf("after %d steps: %v", steps, err)
			}
			done = true
		})
		p.steps(steps)
		repaired = done
		p.apply(c.h, uint64(len(c.h)))
		p.until(func() bool { return done })
		bad := p.log.Bad()
		if missing := len(bad) > 0 && bad[0].Info() == old.Info() && bad[0].Missing; missing == repaired {
			t.Fatalf("after %d steps: %s is repaired: %v, and the bad files are %+v", steps, old.File, repaired, bad)
		}
		c.converge(0)
	}
}

// TestCloseDuringACompaction closes a log while it replaces its segments by compacted ones. Another
// log opens the same directory at once. The two must not write to the same files.
func TestCloseDuringACompaction(t *testing.T) {
	for steps := range 60 {
		c := overwritten(t)
		c.replicas[0].apply(c.h, uint64(len(c.h)))
		c.compactNow()
		p := c.replicas[1]
		p.apply(c.h, uint64(len(c.h)))
		p.steps(steps)
		p.log.Close()
		next := &process{t: t, mount: p.mount, tasks: p.tasks}
		next.log = wal.New(env.Env{Disk: p.mount, Clock: p.mount}, p.tasks, next.config(1), func(err error) { t.Fatalf("after %d steps: %v", steps, err) })
		next.mustOpen()
		next.apply(c.h, uint64(len(c.h)))
		next.steps(1 << 20)
		equal(t, c.replicas[0], next)
		next.checkpoint("")
		next.steps(1 << 20)
		(&busyReplica{process: next}).onlyNeededFiles(uint64(steps))
	}
}

func TestNoPauseFollowsAPlanWhoseSegmentsWereTrimmed(t *testing.T) {
	c := overwritten(t)
	p := c.replicas[0]
	p.apply(c.h, uint64(len(c.h)))
	plan := p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{})
	c.put(wal.AppendTrimCommand(nil, 10))
	c.put(plan)
	c.put([]byte{4, 1}) // end the segment
	c.put1(3000, "other", "newer value")
	p.apply(c.h, uint64(len(c.h)))
	p.until(func() bool { return !p.log.Compacting() })
	p.steps(1000)
	if p.log.NextCompaction(c.nowMs, c.nowMs, wal.CompactionSettings{}) == nil {
		t.Error("the log makes no plan for the segment that is left")
	}
}
