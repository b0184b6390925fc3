package adapter_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// pauses has the longest pause that a node has demanded of a client.
type pauses struct{ longest atomic.Int64 }

// OnBrokerThrottle implements kgo.HookBrokerThrottle.
func (p *pauses) OnBrokerThrottle(_ kgo.BrokerMetadata, d time.Duration, _ bool) {
	p.longest.Store(max(p.longest.Load(), int64(d)))
}

// TestAQuotaSlowsAClientDown lets a client produce more than its quota. The node must tell it to
// pause, and must handle its next request only after the pause.
func TestAQuotaSlowsAClientDown(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes, a, c := kafkaAdmin(t)
	if _, err := a.CreateTopic(t.Context(), 1, 3, nil, "demo"); err != nil {
		t.Fatal(err)
	}
	name := "slow"
	if err := retried(func() error {
		altered, err := a.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: &name}}, Ops: []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1000}},
		}})
		if err != nil {
			return err
		}
		return altered[0].Err
	}); err != nil {
		t.Fatal(err)
	}
	var hook pauses
	slow := kafkaClient(t, c.OptValue(kgo.SeedBrokers).([]string), kgo.ClientID(name), kgo.WithHooks(&hook), kgo.DefaultProduceTopic("demo"),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RequestTimeoutOverhead(time.Minute))
	send := func(bytes int) {
		t.Helper()
		if err := slow.ProduceSync(t.Context(), &kgo.Record{Value: make([]byte, bytes)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	// The quota allows 10,000 bytes at once. Each further record adds 2.5 s to the pause that the leader
	// demands.
	for hook.longest.Load() < int64(time.Second) && t.Context().Err() == nil {
		send(2500)
	}
	began, pause := time.Now(), time.Duration(hook.longest.Load())
	if pause < time.Second || pause > time.Minute {
		t.Fatalf("the client has to pause for %v", pause)
	}
	send(1)
	if elapsed := time.Since(began); elapsed < pause/2 {
		t.Errorf("the next request was answered after %v, but the pause is %v", elapsed, pause)
	}
	_ = nodes
}
