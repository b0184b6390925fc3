package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestNewPartitionsHaveLeaders creates topics through each node of a cluster. As soon as the answer
// arrives, every node must name the leaders of the new partitions, whether it has a replica or not.
func TestNewPartitionsHaveLeaders(t *testing.T) {
	w := newManaged(t, 4, func(c *engine.Config) { c.Lease, c.Idle = engine.DefaultConfig().Lease, engine.DefaultConfig().Idle })
	w.formatAndStart()
	w.active(4)
	check := func(topic string, partitions int) {
		t.Helper()
		for _, h := range w.nodes {
			m := ask(t, h, func(done func(engine.MetadataResponse)) { h.node.AskMetadata([]string{topic}, time.Second, done) })
			if len(m.Partitions) != partitions {
				t.Errorf("node %d knows %d partitions of %s, want %d", h.id, len(m.Partitions), topic, partitions)
			}
			for _, p := range m.Partitions {
				if p.Leader == 0 {
					t.Errorf("node %d names no leader of %s/%d", h.id, topic, p.Partition)
				}
			}
		}
	}
	w.administer(metadata.CreateTopic{Name: "direct", Partitions: 8, Factor: 3})
	check("direct", 8)
	for i, h := range w.nodes {
		topic, began := fmt.Sprint("t", i), w.k.Now()
		if r := w.askVia(h, metadata.CreateTopic{Name: topic, Partitions: 8, Factor: 3}); r.Err != engine.None || r.Leaderless != 0 {
			t.Fatalf("%+v", r)
		}
		check(topic, 8)
		if r := w.askVia(h, metadata.AddPartitions{Name: topic, Total: 12}); r.Err != engine.None || r.Leaderless != 0 {
			t.Fatalf("%+v", r)
		}
		check(topic, 12)
		if took := time.Duration(w.k.Now() - began); took > 300*time.Millisecond {
			t.Errorf("node %d: both took %v, which is longer than elections without a failure need", h.id, took)
		}
	}
}

// TestPartitionsWithoutAMajority creates a partition on two nodes of which one is down. The answer must
// come within the timeout, and say that the partition has no leader. A request for its metadata waits
// only once.
func TestPartitionsWithoutAMajority(t *testing.T) {
	w := newManaged(t, 5, nil)
	w.formatAndStart()
	w.active(5)
	w.nodes[4].crash()
	w.leader()
	began := w.k.Now()
	h := w.nodes[0]
	r := ask(t, h, func(done func(engine.AdminResponse)) {
		h.node.AskController(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{4, 5}, {1, 2}}}, 3*time.Second, done)
	})
	if took := time.Duration(w.k.Now() - began); r.Err != engine.None || r.Leaderless != 1 || took < 2*time.Second || took > 3*time.Second {
		t.Errorf("after %v: %+v", took, r)
	}
	for _, want := range []time.Duration{time.Second, 0} {
		began := w.k.Now()
		m := ask(t, h, func(done func(engine.MetadataResponse)) { h.node.AskMetadata([]string{"a"}, time.Second, done) })
		if took := time.Duration(w.k.Now() - began); took/time.Second != want/time.Second || m.Partitions[0].Err != engine.LeaderNotAvailable || m.Partitions[1].Err != engine.None {
			t.Errorf("after %v, want %v: %+v", took, want, m.Partitions)
		}
	}
	w.nodes[4].start()
	w.until(func() bool { return h.statusOf("a", 0).Leader != 0 }, "leader")
}

// TestANodeStopsWhileItWaitsForLeaders checks the answer to a client whose topic was created just before
// the node stops. Kafka clients take REQUEST_TIMED_OUT for a final failure, so the answer must not lead to it.
func TestANodeStopsWhileItWaitsForLeaders(t *testing.T) {
	w := newManaged(t, 5, nil)
	w.formatAndStart()
	w.active(5)
	w.nodes[4].crash()
	w.leader()
	h := w.nodes[0]
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "a", -1, -1
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{4, 5}}}
	create := &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 60000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
	var got []kmsg.CreateTopicsResponseTopic
	h.do(func() {
		server := kafka.NewServer(h.node, h.node.Guide())
		server.Handle(&kafka.Request{Key: create.Key(), Version: 5, Body: create}, func(r *kafka.Response) {
			got = r.Body.(*kmsg.CreateTopicsResponse).Topics
		})
	})
	w.sleep(time.Second)
	if len(got) > 0 {
		t.Fatalf("the answer does not wait for the leader: %+v", got)
	}
	h.stop()
	w.until(func() bool { return len(got) > 0 }, "answer")
	if got[0].ErrorCode != 0 {
		t.Errorf("%+v", got[0])
	}
}

// TestNewPartitionsWhileANodeIsDown checks that a dead node does not delay the first elections for long,
// even if it is the preferred leader of new partitions.
func TestNewPartitionsWhileANodeIsDown(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.Lease, c.Idle = engine.DefaultConfig().Lease, engine.DefaultConfig().Idle })
	w.formatAndStart()
	w.active(3)
	w.nodes[2].crash()
	w.leader()
	w.sleep(time.Second)
	began := w.k.Now()
	r := w.askVia(w.nodes[0], metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{3, 1, 2}, {1, 2, 3}}})
	if took := time.Duration(w.k.Now() - began); r.Err != engine.None || r.Leaderless != 0 || took > 3*time.Second {
		t.Errorf("after %v: %+v", took, r)
	}
}
