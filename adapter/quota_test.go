package adapter_test

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestQuotasHoldForAllClients checks that a client of this package has to pause when it exceeds the quotas
// that Kafka's tools have set, and that its requests succeed after the pause. The test only checks that
// the client is not too fast, so a slow machine does not disturb it.
func TestQuotasHoldForAllClients(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 1)
	all[0].Kafka = livetest.Address(t)
	formatAll(t, all)
	start(t, all)
	activeNodes(t, admin(t, all[0]), 1)
	a := kadm.NewClient(kafkaClient(t, []string{all[0].Kafka}, kgo.RequestTimeoutOverhead(time.Minute)))
	a.SetTimeoutMillis(60_000)
	if err := retried(func() error {
		_, err := a.CreateTopic(t.Context(), 1, 1, nil, "demo")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	limit := func(rate float64) {
		t.Helper()
		if err := retried(func() error {
			altered, err := a.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
				Entity: kadm.ClientQuotaEntity{{Type: "user"}},
				Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: rate}, {Key: "consumer_byte_rate", Value: rate}},
			}})
			if err != nil {
				return err
			}
			return altered[0].Err
		}); err != nil {
			t.Fatal(err)
		}
	}
	limit(20_000)
	c := connect(t, all[0])
	builder := record.NewBuilder(time.Now().UnixMilli())
	builder.Add(0, nil, bytes.Repeat([]byte("x"), 300_000))
	batch := builder.Build()
	send := func(limit time.Duration) client.ProduceResult {
		t.Helper()
		r, err := c.Produce(t.Context(), "demo", 0, batch, limit)
		if err != nil && r.Err == engine.None {
			t.Fatal(err)
		}
		return r
	}
	// A batch of 300 kB is allowed once in 15 seconds. Batches that are sent at once must not pass together.
	began := time.Now()
	var sent sync.WaitGroup
	var more atomic.Int64
	for range 20 {
		sent.Go(func() {
			if r, err := c.Produce(t.Context(), "demo", 0, batch, 2*time.Second); err == nil && r.Err == engine.None {
				more.Add(1)
			}
		})
	}
	sent.Wait()
	if most := 1 + int64((time.Since(began)+11*time.Second)/(15*time.Second)); more.Load() > most {
		t.Errorf("%d of 20 batches were written in %v, at most %d are allowed", more.Load(), time.Since(began), most)
	}

	// The average is over 10 to 11 seconds, so the first pause is over 4 seconds long.
	const pause = 4 * time.Second
	if r := send(time.Minute); r.Err != engine.None {
		t.Fatalf("%+v", r)
	}
	if elapsed := time.Since(began); elapsed < pause {
		t.Errorf("two batches were written after %v", elapsed)
	}
	began = time.Now()
	for offset := range int64(2) {
		r, err := c.Fetch(t.Context(), engine.FetchRequest{Topic: "demo", Offset: offset, MaxBytes: 1 << 20}, time.Minute)
		if err != nil || r.Err != engine.None || len(r.Batches) != len(batch) {
			t.Fatalf("%v, %v, %d bytes", err, r.Err, len(r.Batches))
		}
	}
	if elapsed := time.Since(began); elapsed < pause {
		t.Errorf("two batches were read after %v", elapsed)
	}

	// A request that would have to wait for too long is refused, and is not carried out.
	limit(100)
	before, err := c.ListOffsets(t.Context(), "demo", 0, engine.Latest, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if r := send(time.Minute); r.Err != engine.None {
		t.Fatalf("%+v", r)
	}
	if r := send(time.Second); r.Err == engine.None {
		t.Errorf("during a long pause: %+v", r)
	}
	if end, err := c.ListOffsets(t.Context(), "demo", 0, engine.Latest, time.Minute); err != nil || end.Offset != before.Offset+1 {
		t.Errorf("the log ends at offset %d, %v", end.Offset, err)
	}
}
