package adapter_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// askNode sends a request to the node with the given address for Kafka clients. It does not try again.
func askNode[R kmsg.Response](t *testing.T, address string, r kmsg.Request) (out R, err error) {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RequestRetries(0), kgo.RetryTimeout(5*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	answer, err := c.SeedBrokers()[0].Request(t.Context(), r)
	if err != nil {
		return out, err
	}
	return answer.(R), nil
}

// TestKafkaClientsAreNotMisledByARestart asks nodes for the nodes and topics of the cluster while they
// stop and start. A node may refuse connections, but it must not hide anything: a Java consumer with a
// pattern would give up its partitions, and producers would forget the other nodes. New producers must
// get an id, or an error after which old clients try again.
func TestKafkaClientsAreNotMisledByARestart(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const nodes, topics = 3, 5
	all := managed(t, nodes)
	seeds := kafkaAddresses(t, all)
	formatAll(t, all)
	running, _ := start(t, all)
	activeNodes(t, admin(t, all[0]), nodes)
	for i := range topics {
		c := metadata.CreateTopic{Name: fmt.Sprintf("t%d", i), Partitions: 2, Factor: 2}
		if err := admin(t, all[0]).CreateTopic(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	described := func(address string) (brokers int, ok bool) {
		request := kmsg.NewPtrMetadataRequest()
		request.Version = 4
		m, err := askNode[*kmsg.MetadataResponse](t, address, request)
		if err != nil {
			return 0, false
		}
		if len(m.Topics) != topics || len(m.Brokers) < nodes-1 {
			t.Errorf("%s names %d topics and %d nodes", address, len(m.Topics), len(m.Brokers))
		}
		return len(m.Brokers), true
	}
	complete := func() bool {
		for _, address := range seeds {
			if brokers, _ := described(address); brokers != nodes {
				return false
			}
		}
		return true
	}
	for i := range all {
		if !livetest.Eventually(complete) {
			t.Fatal("the nodes do not know each other")
		}
		ctx, cancel := context.WithCancel(t.Context())
		var asks sync.WaitGroup
		for _, address := range seeds {
			asks.Go(func() {
				for ctx.Err() == nil {
					described(address)
					id, err := askNode[*kmsg.InitProducerIDResponse](t, address, kmsg.NewPtrInitProducerIDRequest())
					if err == nil && id.ErrorCode != 0 && id.ErrorCode != 14 {
						t.Errorf("%s gives no producer id: error %d, which is final for old clients", address, id.ErrorCode)
					}
				}
			})
		}
		if err := running[i].Stop(t.Context()); err != nil {
			t.Error(err)
		}
		if _, ok := described(seeds[i]); ok {
			t.Errorf("node %d has stopped and answers", i+1)
		}
		n, err := adapter.Start(all[i], nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(n.Kill)
		running[i] = n
		if !livetest.Eventually(func() bool { _, ok := described(seeds[i]); return ok }) {
			t.Fatalf("node %d does not serve Kafka clients again", i+1)
		}
		cancel()
		asks.Wait()
	}
}
