package producer_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine/producer"
)

func exactly(ms int64) producer.Time { return producer.Time{EarliestMs: ms, LatestMs: ms} }

// tell gives the table a time, and checks which producers it has then. The table is decoded first, as after a restart.
func (l *log) tell(now producer.Time, want ...int64) {
	l.t.Helper()
	again, err := producer.Decode(l.table.AppendTo(nil), l.table.Settings())
	if err != nil || again.Fingerprint() != l.table.Fingerprint() {
		l.t.Fatalf("the decoded table differs: %v", err)
	}
	l.table = again
	l.table.Tell(now)
	var got []int64
	for _, s := range l.table.States() {
		got = append(got, s.ProducerID)
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("at %+v the producers are %v, want %v", now, got, want)
	}
}

func TestTimestampsMakeNoProducerExpireOnceTheTimeIsTold(t *testing.T) {
	l := newLog(t, small)
	l.append(batch(1, 0, 0, 1), 5)
	l.tell(producer.Time{}, 1)
	l.append(batch(2, 0, 0, 1), 1<<40)
	l.append(batch(producer.None, -1, -1, 1), 1<<41)
	l.table.SetSettings(small)
	l.tell(exactly(7), 1, 2)
	l.duplicate(batch(1, 0, 0, 1), 0)
}

func TestProducersExpireByTheTimeAfterTheirLastBatch(t *testing.T) {
	l := newLog(t, small)
	l.tell(exactly(10))
	l.append(batch(1, 0, 0, 1), 0)
	l.append(batch(2, 0, 0, 1), 0)
	l.tell(producer.Time{EarliestMs: 49_000, LatestMs: 50_000}, 1, 2) // the batches may have come a moment ago
	l.append(batch(1, 0, 1, 1), 0)
	l.tell(producer.Time{}, 1, 2)
	l.tell(producer.Time{EarliestMs: 50_999, LatestMs: 60_000}, 1, 2)
	if l.table.AwaitsTime(producer.Time{EarliestMs: 50_999, LatestMs: 70_000}) || !l.table.AwaitsTime(producer.Time{EarliestMs: 51_000, LatestMs: 70_000}) {
		t.Error("the table must await the time exactly when its oldest producer has expired")
	}
	l.tell(producer.Time{EarliestMs: 51_000, LatestMs: 60_000}, 1)
	l.tell(exactly(60_999), 1)
	l.tell(exactly(61_000))
}

func TestAWrongClockKeepsNoProducerForEver(t *testing.T) {
	l := newLog(t, small)
	l.append(batch(1, 0, 0, 1), 0)
	l.tell(exactly(1<<50), 1)
	if !l.table.AwaitsTime(exactly(5000)) {
		t.Error("a date in the future needs no correction")
	}
	l.tell(exactly(5000), 1)
	l.tell(exactly(6000))
}

func TestDisplacedProducersAreCounted(t *testing.T) {
	l := newLog(t, small)
	for id := range int64(5) {
		l.append(batch(id, 0, 0, 1), 0)
	}
	l.table.SetSettings(producer.Settings{MaxProducers: 2, ExpiryMs: 1})
	l.table.Tell(exactly(1))
	l.table.Tell(exactly(2))
	if n := l.table.Displaced(); n != 3 || l.table.Len() != 0 {
		t.Errorf("%d producers were displaced, and %d are left; want 3, and 2 that have expired", n, l.table.Len())
	}
}

// TestTheDatedEncoding changes each byte. The result must be refused, or be another table that has exactly these bytes.
func TestTheDatedEncoding(t *testing.T) {
	l := newLog(t, small)
	l.append(batch(9, 3, math.MaxInt32, 2), 100)
	l.append(producer.Batch{ProducerID: 4, Count: 1, Transactional: true, Permit: producer.Permit{Coordinator: 1, Index: 2}}, 101)
	l.table.Tell(exactly(70))
	l.append(batch(9, 3, 1, 1), 102)
	p := l.table.AppendTo(nil)
	const want = "03000000" + "02000000" + "6600000000000000" + "01" + "08ca018c01" + "000100" + "0401" + "0a028b01" + "0302ffffffff07" + "0302" + "0601" + "01"
	if got := fmt.Sprintf("%x", p); got[:len(want)] != want || p[len(p)-1] != 70 || l.table.EncodedBytes() != len(p) || l.table.OpenSinceMs(4) != 70 {
		t.Errorf("the encoding is %s", got)
	}
	for at := range p {
		if _, err := producer.Decode(p[:at], small); !errors.Is(err, producer.ErrMalformed) {
			t.Errorf("the first %d bytes: %v", at, err)
		}
		for change := range byte(255) {
			q := bytes.Clone(p)
			q[at] += change + 1
			if other, err := producer.Decode(q, small); err == nil && (!bytes.Equal(other.AppendTo(nil), q) || other.Fingerprint() == l.table.Fingerprint()) {
				t.Fatalf("%x is accepted, but is encoded in another way or has the old fingerprint", q)
			}
		}
	}
}

func TestExpiredProducersFreeTheirMemory(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before, l := heap(), newLog(t, producer.Settings{MaxProducers: 1 << 16, ExpiryMs: 10})
	for id := range int64(1 << 16) {
		l.append(batch(id, 0, 0, 1), 0)
	}
	l.table.Tell(exactly(1))
	base := l.append(batch(5, 0, 1, 1), 0)
	l.table.Tell(exactly(11))
	if kept := heap() - before; kept > 1<<20 {
		t.Errorf("one producer keeps %d bytes", kept)
	}
	l.duplicate(batch(5, 0, 1, 1), base)
	l.tell(exactly(21))
}

// BenchmarkCheckpoint encodes full tables, as the event loop does for each checkpoint.
func BenchmarkCheckpoint(b *testing.B) {
	for _, told := range []bool{false, true} {
		for _, n := range []int64{8192, producer.MostProducers} {
			b.Run(fmt.Sprintf("told=%t/%d", told, n), func(b *testing.B) {
				table, _ := full(n)
				if told {
					table.Tell(exactly(1 << 40))
				}
				var p []byte
				for b.Loop() {
					p = table.AppendTo(nil)
				}
				b.ReportMetric(float64(len(p))/float64(n), "bytes/producer")
			})
		}
	}
}
