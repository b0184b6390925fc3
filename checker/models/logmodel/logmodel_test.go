package logmodel

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
)

// batchOf returns the command that appends a batch. Its records have the given timestamps and, if there are
// keys, no value for keys in capitals.
func batchOf(timesMs []int64, keys ...string) []byte {
	b := record.NewBuilder(timesMs[0])
	for i, at := range timesMs {
		key, value := []byte(nil), []byte("value")
		if len(keys) > 0 {
			if key = []byte(strings.ToLower(keys[i])); keys[i] != string(key) {
				value = nil
			}
		}
		b.Add(at, key, value)
	}
	return append([]byte{batchCommand}, b.Build()...)
}

func command(kind, version byte, numbers ...uint64) []byte {
	b := []byte{kind, version}
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return b
}

// filled returns a partition with records at the given times, one in each epoch, beginning with epoch 1.
func filled(t *testing.T, timesMs ...int64) *Partition {
	p := New(Settings{MaxBatchBytes: 1 << 20})
	for i, at := range timesMs {
		if wrong := p.Apply(uint64(i+1), uint64(i+1), batchOf([]int64{at})); wrong != "" {
			t.Fatal(wrong)
		}
	}
	return p
}

// TestOffsets has the answers to ListOffsets for a log with timestamps that are not in order.
func TestOffsets(t *testing.T) {
	p := filled(t, 100, 300, 200, 300, 400, 400)
	p.Apply(7, 7, command(trimCommand, 1, 1))
	for _, c := range []struct {
		atMs int64
		Found
		want string
	}{
		{earliest, Found{1, -1, 2}, ""},
		{earliest, Found{0, -1, 1}, "now begins at 1"},
		{earliest, Found{1, -1, 1}, "leader epoch 2"},
		{0, Found{1, 300, 2}, ""},
		{0, Found{0, 100, 1}, "no such record"},
		{0, Found{2, 200, 3}, "offset 1 has the timestamp 300"},
		{250, Found{1, 300, 2}, ""},
		{250, Found{2, 200, 3}, "is lower"},
		{301, Found{4, 400, 5}, ""},
		{301, Found{4, 401, 5}, "has the timestamp 400"},
		{301, Found{-1, -1, -1}, "offset 4"},
		{401, Found{-1, -1, -1}, ""},
		{maxTimestamp, Found{4, 400, 5}, ""},
		{maxTimestamp, Found{5, 400, 6}, "offset 4"},
		{maxTimestamp, Found{1, 300, 2}, "offset 4"},
	} {
		if got := p.WrongOffset(p.Now(), c.atMs, c.Found); got != c.want && (c.want == "" || !strings.Contains(got, c.want)) {
			t.Errorf("timestamp %d, answer %+v: %q, want %q", c.atMs, c.Found, got, c.want)
		}
	}
}

// TestEpochs has the answers to OffsetForLeaderEpoch for a log in which epochs 2 and 4 have no records.
func TestEpochs(t *testing.T) {
	p := New(Settings{MaxBatchBytes: 1 << 20})
	for i, term := range []uint64{1, 3, 3, 5} {
		p.Apply(uint64(i+1), term, batchOf([]int64{1, 1}))
	}
	p.Apply(5, 6, nil)
	for _, c := range []struct {
		requested, epoch int32
		end              int64
		right            bool
	}{
		{1, 1, 2, true},
		{2, 1, 2, true},
		{3, 3, 6, true},
		{4, 3, 6, true},
		{5, 5, 8, true},
		{6, 6, 8, true},
		{7, -1, -1, true},
		{0, 0, 0, true},
		{2, 2, 2, false},
		{3, 3, 2, false},
		{3, 3, 8, false},
		{6, 5, 8, false},
	} {
		if got := p.WrongEpochEnd(p.Now(), c.requested, c.epoch, c.end); (got == "") != c.right {
			t.Errorf("epoch %d, answer %d up to %d: %q", c.requested, c.epoch, c.end, got)
		}
	}
}

// TestCompaction compacts a log twice. The second time, tombstones are old enough to go.
func TestCompaction(t *testing.T) {
	p := New(Settings{MaxBatchBytes: 1 << 20})
	p.Apply(1, 1, batchOf([]int64{1, 2, 3}, "a", "b", "a"))
	p.Apply(2, 1, batchOf([]int64{4, 5}, "B", "c"))
	version := byte(2)
	compact := func(index, deleted, end, mostMs uint64, flag byte) string {
		plan := command(planCommand, version, end, deleted, 1000)
		p.Apply(index, 1, binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(plan, 0), 1))
		swap := append(command(swapCommand, 1, index), flag, 1, 0, 0, 0)
		swap = append(swap, command(0, 0, 0, end, 100, mostMs)[2:]...)
		return p.Apply(index+1, 1, append(swap, 0, 0, 0, 0))
	}
	left := func() (offsets []int64) {
		for i := range p.records {
			if p.records[i].removed == 0 {
				offsets = append(offsets, p.records[i].Offset)
			}
		}
		return offsets
	}
	if wrong := compact(3, 0, 5, 5, 1); wrong != "" || !slices.Equal(left(), []int64{2, 3, 4}) {
		t.Fatalf("%s; the records %v are left", wrong, left())
	}
	if wrong := compact(5, 5, 5, 4, 0); !strings.Contains(wrong, "largest timestamp is 4 instead of 5") || !slices.Equal(left(), []int64{2, 4}) {
		t.Fatalf("%q; the records %v are left", wrong, left())
	}
	version = 1 // no leader may fall back to the plans of early releases, so these excuse nothing
	if wrong := compact(7, 0, 5, 5, 1); !strings.Contains(wrong, "tombstones") {
		t.Fatalf("%q", wrong)
	}
	var kept record.Filter
	stored := record.AppendStamped(nil, batchOf([]int64{1, 2, 3}, "a", "b", "a")[1:], 0, 1)
	one, _, err := kept.Keep(stored, func(r record.Keyed) bool { return r.Offset == 2 })
	if err != nil {
		t.Fatal(err)
	}
	if wrong := p.Leaves(0, one); !strings.Contains(wrong, "offset 4 is gone") {
		t.Errorf("%q", wrong)
	}
	if wrong := p.Leaves(0, stored); !strings.Contains(wrong, "offset 0 with the key \"a\" is still there") {
		t.Errorf("%q", wrong)
	}
	if wrong := p.WrongBatches(p.Now(), 0, one); wrong != "" {
		t.Error(wrong)
	}
}

// TestWrongPlan plans compactions of a log whose tombstones were found by a compaction that was planned at 1000 ms.
func TestWrongPlan(t *testing.T) {
	for _, c := range []struct {
		end, deleted, nowMs, keepsMs, minLagMs uint64
		want                                   string
	}{
		{2, 2, 1500, 500, 0, ""},
		{2, 2, 1499, 500, 0, "the tombstones below 2, which no compaction has found 500 ms earlier"},
		{2, 0, 1499, 500, 0, ""},
		{3, 3, 9000, 500, 0, "the tombstones below 3"},
		{3, 0, 1400, 500, 100, ""},
		{3, 0, 1399, 500, 100, "only 99 ms old"},
	} {
		p := New(Settings{MaxBatchBytes: 1 << 20})
		p.Apply(1, 1, batchOf([]int64{1, 2, 1300}, "A", "b", "a"))
		p.cover = append(p.cover, covered{2, 1000})
		plan := command(planCommand, 2, c.end, c.deleted, c.nowMs)
		p.Apply(2, 1, binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(plan, 0), 1))
		if wrong := p.WrongPlan(2, int64(c.keepsMs), int64(c.minLagMs)); !strings.Contains(wrong, c.want) || c.want == "" && wrong != "" {
			t.Errorf("%+v: %q", c, wrong)
		}
	}
}

// TestProducers gives the same random batches to the model and to package producer.
func TestProducers(t *testing.T) {
	for seed := range uint64(300) {
		draw := sim.NewRand(seed, "producers", 0)
		s := producer.Settings{MaxProducers: draw.Between(1, 4), ExpiryMs: draw.Between(0, 3) * 100}
		table, model := producer.New(s), New(Settings{MaxBatchBytes: 1 << 20, MaxProducers: s.MaxProducers, ProducerExpiryMs: s.ExpiryMs})
		for index := range uint64(200) {
			at, count, id := draw.Between(0, 2000), draw.Between(1, 3), draw.Between(-1, 4)
			epoch, first := draw.Between(0, 2), draw.Between(0, 3)
			if known := model.Producers(); len(known) > 0 && draw.Chance(4, 5) {
				one := known[draw.Pick(len(known))]
				id, epoch, first = one.ID, int64(one.Epoch), (int64(one.Last)+draw.Between(-3, 1)+1<<31)%(1<<31)
			} else if draw.Chance(1, 4) {
				first = 1<<31 - draw.Between(1, 3)
			}
			command := batchOf(make([]int64, count))
			record.SetProducer(command[1:], id, int16(epoch), int32(first))
			record.SetTimestamps(command[1:], at, at)
			b := producer.Batch{ProducerID: id, Epoch: int16(epoch), FirstSequence: int32(first), Count: int32(count)}
			decision, err := table.Check(b)
			if wrong := model.Apply(index+1, 1, command); wrong != "" {
				t.Fatal(wrong)
			}
			got, _ := model.At(index + 1)
			if err == nil && !decision.Duplicate {
				table.Appended(b, got.Offset, at)
			}
			if (got.Code != 0) != (err != nil) || got.Repeated != decision.Duplicate || got.Repeated && got.Offset != decision.Base || len(model.Producers()) != table.Len() {
				t.Fatalf("seed %d, batch %d: %+v is %+v, %v in package producer, and %+v in the model", seed, index, b, decision, err, got)
			}
		}
	}
}

func TestUnreplicated(t *testing.T) {
	u := NewUnreplicated(Settings{MaxBatchBytes: 1 << 20})
	sent := func(sequence int32) []byte {
		b := batchOf([]int64{10, 20})[1:]
		record.SetProducer(b, 7, 0, sequence)
		return b
	}
	if wrong := u.Append(sent(0), 0) + u.Append(sent(2), 2); wrong != "" {
		t.Fatal(wrong)
	}
	if u.Append(sent(2), 4) == "" || u.Append(sent(6), 4) == "" {
		t.Error("a repeated batch or one after a gap may be appended")
	}
	u.Durable(2)
	if start, end := u.Limits(1); start != 0 || end != 2 {
		t.Errorf("clients can read the offsets %d to %d, want 0 to 2", start, end)
	}
	if wrong := u.Recover(0, 2, 0); wrong != "" || u.Refusal(sent(4)) != OutOfOrderSequence || u.Append(sent(2), 2) != "" {
		t.Errorf("the producer has not forgotten a batch that a restart has lost: %q", wrong)
	}
	u.Trim(2)
	if u.Limits(2); u.Recover(0, 4, 0) == "" || u.Recover(2, 3, 0) == "" {
		t.Error("a restart may bring deleted records back, or keep a part of a batch")
	}
}
