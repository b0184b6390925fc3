package main

import (
	"context"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
)

// TestReleasedNodeBesideFeaturesThatAreOn upgrades two of three nodes of the third release, which then create topics on
// first use, have a second listener, and serve consumers in their racks. Each feature must work among the upgraded nodes,
// whichever node is the controller, and leave the node of the release out. A producer writes all the time.
func TestReleasedNodeBesideFeaturesThatAreOn(t *testing.T) {
	onlyLive(t)
	t.Parallel()
	binary := released(t, thirdRelease)
	k := &kafkaUse{t: t, nodes: startNodes(t, binary, func(c *adapter.Config) {
		c.FirstNodes, c.Kafka = []uint64{1, 2, 3}, livetest.Address(t)
		for i := range c.Nodes {
			c.Nodes[i].Rack = rackOf(c.Nodes[i].ID)
		}
	})}
	releasedCommand(t, k.nodes[0], binary, "topic create spread --partitions 3 --replicas 3")
	k.awaitKafka()
	checkLoad := k.steadyLoad()
	old := k.controller()
	for _, n := range k.nodes {
		if n != old {
			k.switchOn(n)
		}
	}
	use := func(step int) {
		k.topicsAreCreatedOnFirstUse(step)
		k.secondListenerHasUpgradedNodes()
		k.upgradedFollowersServeTheirRacks()
	}
	for step, oldControls := range []bool{true, false} {
		for n := k.controller(); (n == old) != oldControls; n = k.controller() {
			k.restart(n, n.Program)
		}
		use(step)
	}
	k.switchOn(old)
	use(2)
	checkLoad()
}

func rackOf(node uint64) string { return fmt.Sprint("rack-", node) }

// switchOn upgrades a node, and gives it the keys that the release does not know.
func (k *kafkaUse) switchOn(n *live.Node) {
	k.t.Helper()
	n.Config.AutoCreateTopics = true
	n.Config.KafkaListeners = []adapter.KafkaListenerConfig{{Name: "second", Listen: livetest.Address(k.t)}}
	k.restart(n, "") // the node runs in this process, and does not read its file
}

func isUpgraded(n *live.Node) bool { return n.Program == "" }

// topicsAreCreatedOnFirstUse asks each node for another new topic. All nodes, also that of the release, get replicas.
func (k *kafkaUse) topicsAreCreatedOnFirstUse(step int) {
	k.t.Helper()
	c := k.client(kgo.UnknownTopicRetries(-1))
	defer c.Close()
	for _, n := range k.nodes {
		topic := fmt.Sprintf("first-%d-%d", step, n.Config.Node)
		r := &kmsg.MetadataRequest{AllowAutoTopicCreation: true, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
		want := kerr.UnknownTopicOrPartition.Code
		if isUpgraded(n) {
			want = 0
		}
		var answer *kmsg.MetadataResponse
		var err error
		if !livetest.Eventually(func() bool {
			answer, err = r.RequestWith(k.t.Context(), c.Broker(int(n.Config.Node)))
			return err == nil && answer.Topics[0].ErrorCode == want
		}) {
			k.t.Fatalf("node %d is asked for a new topic: %+v, %v", n.Config.Node, answer, err)
		}
		if !isUpgraded(n) {
			continue
		}
		if err := c.ProduceSync(k.t.Context(), &kgo.Record{Topic: topic}).FirstErr(); err != nil {
			k.t.Fatal(err)
		}
		awaitStatus(k.t, n.Config.Listen, "whole with "+topic, func(s *adapter.Status) bool {
			return live.Whole(s) && slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool { return p.Topic == topic && len(p.ISR) == len(k.nodes) })
		})
	}
}

// secondListenerHasUpgradedNodes checks the addresses that clients get from each listener of each node.
func (k *kafkaUse) secondListenerHasUpgradedNodes() {
	k.t.Helper()
	var first, second []string
	for _, n := range k.nodes {
		if first = append(first, n.Config.Kafka); isUpgraded(n) {
			second = append(second, n.Config.KafkaListeners[0].Listen)
		}
	}
	for _, want := range [][]string{first, second} {
		for _, seed := range want {
			c, err := kgo.NewClient(kgo.SeedBrokers(seed))
			if err != nil {
				k.t.Fatal(err)
			}
			var got []string
			if !livetest.Eventually(func() bool {
				answer, err := (&kmsg.MetadataRequest{}).RequestWith(k.t.Context(), c.SeedBrokers()[0])
				if err != nil {
					return false
				}
				got = nil
				for _, b := range answer.Brokers {
					got = append(got, net.JoinHostPort(b.Host, fmt.Sprint(b.Port)))
				}
				return slices.Equal(got, want)
			}) {
				k.t.Errorf("clients of %s get the addresses %v, want %v", seed, got, want)
			}
			c.Close()
		}
	}
}

// servedBy gets the node from which a consumer first receives records.
type servedBy chan int32

func (s servedBy) OnFetchBatchRead(node kgo.BrokerMetadata, _ string, _ int32, _ kgo.FetchBatchMetrics) {
	select {
	case s <- node.NodeID:
	default:
	}
}

// upgradedFollowersServeTheirRacks reads each partition from each rack. The node in this rack must serve the consumer
// if it and the leader are upgraded, and otherwise the leader must.
func (k *kafkaUse) upgradedFollowersServeTheirRacks() {
	k.t.Helper()
	p := k.client(kgo.DefaultProduceTopic("spread"), kgo.UnknownTopicRetries(-1))
	defer p.Close()
	if err := p.ProduceSync(k.t.Context(), &kgo.Record{}, &kgo.Record{}, &kgo.Record{}).FirstErr(); err != nil {
		k.t.Fatal(err)
	}
	for partition := range int32(3) {
		for _, near := range k.nodes {
			var got, want int32
			if !livetest.Eventually(func() bool { // leaders move after a restart, and may serve a consumer themselves at first
				m, err := kadm.NewClient(p).Metadata(k.t.Context(), "spread")
				if want = m.Topics["spread"].Partitions[partition].Leader; err != nil || want < 1 {
					return false
				}
				if isUpgraded(near) && isUpgraded(k.nodes[want-1]) {
					want = int32(near.Config.Node)
				}
				got = k.firstServer(partition, rackOf(near.Config.Node))
				return got == want
			}) {
				k.t.Fatalf("a consumer in the rack of node %d reads partition %d from node %d, want %d", near.Config.Node, partition, got, want)
			}
		}
	}
}

// firstServer returns the node from which a new consumer gets the first records of a partition, or 0 if it gets none.
func (k *kafkaUse) firstServer(partition int32, rack string) int32 {
	served := make(servedBy, 1)
	c := k.client(kgo.Rack(rack), kgo.WithHooks(served), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"spread": {partition: kgo.NewOffset().AtStart()}}))
	defer c.Close()
	ctx, cancel := context.WithTimeout(k.t.Context(), 30*time.Second)
	defer cancel()
	if c.PollFetches(ctx).NumRecords() == 0 {
		return 0
	}
	return <-served
}
