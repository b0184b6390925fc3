package direct_test

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

func expiring(c *direct.Config) { c.Log.Genesis.ProducerExpiryMs = 1000 }

func (l *life) tell(ms int64) { l.log.Tell(producer.Time{EarliestMs: ms, LatestMs: ms}) }

// dated returns the batch of a producer with one record.
func dated(id int64, sequence int32, timestampMs int64) []byte {
	b := record.NewBuilder(timestampMs)
	b.Add(timestampMs, nil, []byte("v"))
	p := b.Build()
	record.SetProducer(p, id, 0, sequence)
	return p
}

// stores sends a batch, and checks its offset.
func (l *life) stores(batch []byte, want int64) {
	l.t.Helper()
	done := false
	l.log.Produce(batch, l.Monotonic()+far, func(base int64, _ bool, err error) {
		if done = true; base != want || err != nil {
			l.t.Errorf("offset %d, %v; want offset %d", base, err, want)
		}
	})
	l.until(func() bool { return done })
}

// TestNoRecoveryGoesBackToTimestamps crashes after each step between the first time and the acknowledgements.
func TestNoRecoveryGoesBackToTimestamps(t *testing.T) {
	first, later := dated(1, 0, 5), dated(2, 0, 1<<40)
	for mode := -1; mode <= 4; mode++ {
		for steps, answers := 0, 0; answers < 2; steps++ {
			l := fresh(t, 1, expiring)
			l.tell(10)
			answers = 0
			for _, b := range [][]byte{first, later} {
				l.log.Produce(b, l.Monotonic()+far, func(int64, bool, error) { answers++ })
			}
			for range steps {
				l.scheduler.Step()
			}
			l.end(mode)
			l = l.again()
			l.tell(20)
			l.stores(first, 0)
			l.stores(later, 1)
			l.end(-1)
		}
	}
}

// TestARecoveryAcceptsProducersThatHadExpired crashes before a checkpoint has the time at which they expired.
func TestARecoveryAcceptsProducersThatHadExpired(t *testing.T) {
	l := fresh(t, 1, expiring)
	l.tell(10)
	l.stores(dated(1, 0, 5), 0)
	l.stores(dated(2, 0, 5), 1)
	l.tell(20)
	l.tell(1020)
	l.stores(dated(1, 0, 5), 2) // a retry that comes too late
	l.stores(dated(2, 7, 5), 3) // a gap
	l.end(-1)
	l = l.again()
	if told := l.log.ProducerStats().Told; told != 1 || l.log.EndOffset() != 4 {
		t.Errorf("the log ends at %d and was told the time %d times, want 4 and 1", l.log.EndOffset(), told)
	}
	l.stores(dated(2, 7, 5), 3)
	l.stores(dated(1, 1, 5), 4)
}

func TestHeldBatchesAreAnswered(t *testing.T) {
	for want, end := range map[error]func(*life){
		direct.ErrTimeout: func(l *life) { l.log.Expire(l.Monotonic() + far) },
		direct.ErrClosed:  func(l *life) { _ = l.in(func(t *env.Task) error { l.log.Retire(t); return nil }) },
	} {
		l := fresh(t, 1, func(c *direct.Config) { c.MaxWaiters = 1 })
		l.tell(10)
		var got []error
		for id := range int64(2) {
			l.log.Produce(dated(id, 0, 5), l.Monotonic()+far, func(_ int64, unknown bool, err error) {
				if got = append(got, err); unknown {
					t.Errorf("%v has an unknown outcome, but nothing was written", err)
				}
			})
		}
		if end(l); len(got) != 2 || !errors.Is(got[0], direct.ErrOverloaded) || !errors.Is(got[1], want) {
			t.Errorf("the answers are %v, want one for overload and %v", got, want)
		}
	}
}
