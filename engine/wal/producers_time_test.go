package wal_test

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
)

func timeIs(ms int64) []byte {
	return wal.AppendTimeCommand(nil, producer.Time{EarliestMs: ms, LatestMs: ms})
}

// TestARetryAfterManyOtherProducers checks that neither their number nor their timestamps make a log forget a
// producer once it has the leader's time, also after a restart and on a replica that has installed a snapshot.
func TestARetryAfterManyOtherProducers(t *testing.T) {
	const others = wal.DefaultMaxProducers + 100
	d, p := fresh(t, 1, 0)
	first := sent(1, 0, 0, 1, 1, 5)
	p.do(timeIs(1000))
	// The leader may have computed these settings before it applied the time.
	p.do(wal.AppendSettingsCommand(nil, wal.Settings{SegmentBytes: 1 << 20, IndexIntervalBytes: 4096, MaxBatchBytes: 1000, ProducerExpiryMs: 100}))
	p.do(first)
	for id := range int64(others) {
		p.do(sent(2+id, 0, 0, 1, 1, 1<<40))
	}
	p.do(timeIs(2000))
	p.checkpoint("")
	m, err := p.log.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	_, installed := fresh(t, 2, 0)
	if _, err := installed.restore(m, p.fetched(m)); err != nil {
		t.Fatal(err)
	}
	p.kill()
	restarted := start(t, d, 0)
	restarted.mustOpen()
	for name, q := range map[string]*process{"snapshot": installed, "restart": restarted} {
		q.do(timeIs(2099))
		want := wal.ProducerStats{Count: 1 + others, Limit: producer.MostProducers, Told: 3}
		if r := q.do(first); !r.Repeated || r.Offset != 0 || q.log.ProducerStats() != want {
			t.Errorf("%s: the retry gets %+v from a table with %+v", name, r, q.log.ProducerStats())
		}
		if q.do(timeIs(2100)); q.log.ProducerStats().Count != 0 {
			t.Errorf("%s: the producers have not expired: %+v", name, q.log.ProducerStats())
		}
	}
}

func TestMalformedTimesChangeNothing(t *testing.T) {
	_, p := fresh(t, 1, 0)
	backwards := wal.AppendTimeCommand(nil, producer.Time{EarliestMs: 2, LatestMs: 1})
	for _, command := range [][]byte{timeIs(1)[:9], append(timeIs(1), 0), timeIs(-1), backwards} {
		if r := p.do(command); !errors.Is(r.Err, wal.ErrUnknownCommand) || p.log.ProducerStats().Told != 0 {
			t.Errorf("%x: %v", command, r.Err)
		}
	}
}
