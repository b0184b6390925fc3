package main

import (
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// onlyUpgradedFollowersServe checks that upgraded leaders refer clients to upgraded followers, which serve them,
// and to no others.
func (k *kafkaUse) onlyUpgradedFollowersServe() {
	t := k.t
	t.Helper()
	const topic = "orders"
	c := k.client()
	fetch := func(node int32, p kadm.PartitionDetail, rack string) *kmsg.FetchResponseTopicPartition {
		r, one := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		r.Rack, r.MaxBytes, one.Partition, one.PartitionMaxBytes = rack, 1, p.Partition, 1
		r.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{one}}}
		a, err := r.RequestWith(t.Context(), c.Broker(int(node)))
		if err != nil || len(a.Topics) == 0 {
			return &kmsg.FetchResponseTopicPartition{PreferredReadReplica: -1}
		}
		return &a.Topics[0].Partitions[0]
	}
	for i, n := range k.nodes {
		id, rack := int32(n.Config.Node), n.Config.Nodes[i].Rack
		if !livetest.Eventually(func() bool {
			topics, err := kadm.NewClient(c).ListTopics(t.Context(), topic)
			for _, p := range topics[topic].Partitions {
				if p.Leader < 1 {
					return false
				}
				a := fetch(p.Leader, p, rack)
				if n.Program != "" && a.PreferredReadReplica == id {
					t.Errorf("node %d refers a client to node %d, which runs the release", p.Leader, id)
				}
				if n.Program == "" && k.nodes[p.Leader-1].Program == "" && p.Leader != id {
					if a.PreferredReadReplica != id {
						return false
					}
					a = fetch(id, p, rack)
				}
				if len(a.RecordBatches) == 0 {
					return false
				}
			}
			return err == nil
		}) {
			t.Errorf("a client in the rack of node %d does not get the records from the right nodes", id)
		}
	}
}
