package producer_test

import (
	"bytes"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/engine/producer"
)

// anyCall draws what a log may do to its table for an entry, valid or not. end is the end offset of the log.
func anyCall(draw *rand.Rand, table *producer.Table, end *int64) func(*producer.Table) {
	ms := func() int64 { return []int64{0, 1, 40, 100, 5000, math.MaxInt64}[draw.IntN(6)] }
	id := draw.Int64N(5) - 1
	epoch := []int16{0, 0, 0, 1, 2, math.MaxInt16, -1}[draw.IntN(7)]
	switch n := draw.IntN(40); {
	case n == 0:
		a := ms()
		b := ms()
		return func(t *producer.Table) { t.Tell(producer.Time{EarliestMs: min(a, b), LatestMs: max(a, b)}) }
	case n < 3:
		s := producer.Settings{MaxProducers: 1 + draw.Int64N(4), ExpiryMs: draw.Int64N(3) * 50}
		return func(t *producer.Table) { t.SetSettings(s) }
	case n < 4:
		return func(t *producer.Table) { t.Forget(id) }
	case n < 12:
		m := producer.Marker{Coordinator: draw.Uint64N(3), Index: draw.Uint64N(50), ProducerID: id, Epoch: epoch}
		return func(t *producer.Table) { t.Marked(m) }
	}
	b := producer.Batch{
		ProducerID: id, Epoch: epoch, FirstSequence: []int32{0, 0, 7, math.MaxInt32, -1}[draw.IntN(5)],
		Count: []int32{1, 1, 3, math.MaxInt32}[draw.IntN(4)], Transactional: draw.IntN(3) == 0,
		Permit: producer.Permit{Coordinator: draw.Uint64N(3), Index: draw.Uint64N(60), Fresh: draw.IntN(4) == 0},
	}
	for _, s := range table.States() {
		if s.ProducerID == id && draw.IntN(3) > 0 {
			b.Epoch = s.Epoch
			b.FirstSequence = producer.NextSequence(s.LastSequence, 1)
		}
	}
	base := *end
	timeMs := ms() - 1
	*end += int64(b.Count)
	return func(t *producer.Table) {
		if d, err := t.Check(b); err == nil && !d.Duplicate {
			t.Appended(b, base, timeMs)
		}
	}
}

// TestWhateverIsCommittedLoads mixes batches, transactions, times and settings. A table that is encoded and decoded
// after every call must stay equal to one that never is.
func TestWhateverIsCommittedLoads(t *testing.T) {
	versions := map[byte]bool{}
	for seed := range uint64(300) {
		draw := rand.New(rand.NewPCG(seed, 0))
		end := int64(0)
		kept := producer.New(producer.Settings{MaxProducers: 3})
		loaded := producer.New(producer.Settings{MaxProducers: 3})
		for step := range 150 {
			call := anyCall(draw, kept, &end)
			call(kept)
			call(loaded)
			p := kept.AppendTo(nil)
			if versions[p[0]] = true; !bytes.Equal(loaded.AppendTo(nil), p) {
				t.Fatalf("seed %d: the tables differ after step %d", seed, step)
			}
			var err error
			loaded, err = producer.Decode(p, kept.Settings())
			if err != nil || loaded.Fingerprint() != kept.Fingerprint() {
				t.Fatalf("seed %d: the table after step %d does not load as it was: %v", seed, step, err)
			}
		}
	}
	if len(versions) != 3 {
		t.Errorf("only tables of the versions %v were reached", versions)
	}
}
