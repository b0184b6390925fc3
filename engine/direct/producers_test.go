package direct_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// TestARepeatedBatchIsInTheLogOnce checks that each batch is in the log once, and in order. The
// test repeats each batch until it is acknowledged, as an idempotent producer does, and sometimes
// once more after that. Crashes and power losses of every kind happen in the meantime.
func TestARepeatedBatchIsInTheLogOnce(t *testing.T) {
	for seed := range uint64(60) {
		l := fresh(t, seed, nil)
		r := l.scheduler.Rand("test", 1)
		bases := []int64{}
		send := func(i int) (base int64, acked bool) {
			b := batch(i, 2, false)
			record.SetProducer(b, 7, 0, int32(2*i))
			l.log.Produce(b, l.Monotonic()+far, func(at int64, unknown bool, err error) {
				if err != nil {
					t.Fatalf("seed %d: batch %d: %v, unknown %t", seed, i, err, unknown)
				}
				base, acked = at, true
			})
			for n := r.Between(0, 60); n > 0 && !acked && l.scheduler.Step(); n-- {
			}
			return base, acked
		}
		for len(bases) < 30 {
			base, acked := send(len(bases))
			if acked {
				bases = append(bases, base)
			}
			if r.Chance(1, 8) {
				l.end(int(r.Between(-1, 4)))
				l = l.again()
			}
			if i := len(bases) - 1; i >= 0 && r.Chance(1, 3) {
				if again, acked := send(i); acked && again != bases[i] {
					t.Fatalf("seed %d: batch %d is at offset %d, its retry says %d", seed, i, bases[i], again)
				}
			}
		}
		for i, base := range bases {
			if base != int64(2*i) {
				t.Fatalf("seed %d: batch %d is at offset %d", seed, i, base)
			}
		}
		if end := l.log.EndOffset(); end != 60 {
			t.Fatalf("seed %d: the log ends at %d", seed, end)
		}
		l.end(-1)
	}
}

// TestRefusedProducers checks that a gap in the sequence and an old epoch are refused at once.
func TestRefusedProducers(t *testing.T) {
	l := fresh(t, 1, nil)
	for _, c := range []struct {
		epoch    int16
		sequence int32
		want     error
	}{{1, 0, nil}, {1, 5, producer.ErrOutOfOrderSequence}, {0, 2, producer.ErrInvalidProducerEpoch}, {1, 2, nil}} {
		b := batch(1, 2, false)
		record.SetProducer(b, 7, c.epoch, c.sequence)
		done := false
		l.log.Produce(b, l.Monotonic()+far, func(_ int64, unknown bool, err error) {
			if done = true; unknown || !errors.Is(err, c.want) {
				t.Errorf("epoch %d, sequence %d: %v, unknown %t", c.epoch, c.sequence, err, unknown)
			}
		})
		l.until(func() bool { return done })
	}
}

// TestARepeatedBatchWaitsOnlyForItsFirstCopy repeats a batch while its first copy is being synced and
// a newer batch waits. The disk is full when the first copy is durable. The repeated batch must be
// acknowledged all the same, and only the newer batch must fail.
func TestARepeatedBatchWaitsOnlyForItsFirstCopy(t *testing.T) {
	l := fresh(t, 1, nil)
	l.disk.SetSlow(time.Second)
	var answers []string
	produce := func(name string, tag, records int, sequence int32) {
		b := batch(tag, records, true)
		record.SetProducer(b, 7, 0, sequence)
		l.log.Produce(b, l.Monotonic()+far, func(base int64, unknown bool, err error) {
			answers = append(answers, fmt.Sprintf("%s: offset %d, no space %t", name, base, errors.Is(err, env.ErrNoSpace)))
			l.disk.SetFull(true)
		})
	}
	produce("first copy", 1, 2, 0)
	l.sleep(time.Millisecond) // after this, a sync is under way
	produce("newer batch", 2, 20, 2)
	produce("retry", 1, 2, 0)
	l.until(func() bool { return len(answers) == 3 })
	want := []string{"first copy: offset 0, no space false", "retry: offset 0, no space false", "newer batch: offset -1, no space true"}
	if !slices.Equal(answers, want) {
		t.Errorf("answers %q, want %q", answers, want)
	}
}

// TestARepeatedBatchNeedsNoSpace repeats batches on a full disk. If the first copy is durable, the
// producer must get its offset. If not, the batch may still become durable, so the outcome is unknown.
func TestARepeatedBatchNeedsNoSpace(t *testing.T) {
	l := fresh(t, 1, nil)
	produce := func(sequence int32, records int) (answer string) {
		b := batch(int(sequence), records, true)
		record.SetProducer(b, 7, 0, sequence)
		l.log.Produce(b, l.Monotonic()+far, func(base int64, unknown bool, err error) {
			answer = fmt.Sprintf("offset %d, unknown %t, no space %t", base, unknown, errors.Is(err, env.ErrNoSpace))
		})
		l.until(func() bool { return answer != "" })
		return answer
	}
	for i, c := range []struct {
		sequence int32
		records  int
		want     string
	}{
		{0, 2, "offset 0, unknown false, no space false"},
		{2, 20, "offset -1, unknown true, no space true"}, // the first batch after the disk is full
		{22, 2, "offset -1, unknown false, no space true"},
		{0, 2, "offset 0, unknown false, no space false"},
		{2, 20, "offset -1, unknown true, no space true"},
	} {
		if got := produce(c.sequence, c.records); got != c.want {
			t.Errorf("batch %d: %s, want %s", i, got, c.want)
		}
		l.disk.SetFull(true)
	}
}
