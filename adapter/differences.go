package adapter

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// DifferenceStatus is a partition whose replicas have different content.
type DifferenceStatus struct {
	Topic     string `json:"topic"` // "__cluster_metadata" for the cluster's metadata
	Partition int32  `json:"partition"`
	Text      string `json:"text"`
	// Stopped is true if the partition does not serve until an operator has chosen a replica.
	Stopped bool `json:"stopped"`
}

// metadataTopic stands for the metadata group where a topic is expected. Kafka has the same name for it.
const metadataTopic = "__cluster_metadata"

const (
	aboutDifferences = "kafka/recovery.md#replicas-differ"
	aboutOwnState    = "kafka/recovery.md#the-clusters-own-state-differs"
)

// differingReplicas returns the groups of this node whose replicas differ. It must not be called on the event loop.
func (n *Node) differingReplicas() (all []*clientpb.Difference) {
	var found []engine.Difference
	n.loop.Call(func() { found = n.engine.Differences() })
	for _, d := range found {
		all = append(all, &clientpb.Difference{Topic: cmp.Or(d.Topic, metadataTopic), Partition: d.Partition, Text: d.Text, Stopped: d.Stopped})
	}
	return all
}

// addDifferingReplicas adds each partition of which any node says that its replicas differ.
func (s *Status) addDifferingReplicas(answers map[env.NodeID]rpc.NodeStatus) {
	for i := range s.Nodes {
		for _, d := range answers[env.NodeID(s.Nodes[i].ID)].Details.GetDifferences() {
			s.DifferingReplicas = append(s.DifferingReplicas, DifferenceStatus{d.GetTopic(), d.GetPartition(), d.GetText(), d.GetStopped()})
		}
	}
	slices.SortStableFunc(s.DifferingReplicas, compareDifferences)
	s.DifferingReplicas = slices.CompactFunc(s.DifferingReplicas, func(a, b DifferenceStatus) bool { return compareDifferences(a, b) == 0 })
}

func compareDifferences(a, b DifferenceStatus) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// differs reports whether the replicas of a partition differ. Advice for its other problems would mislead.
func (s *Status) differs(p *PartitionStatus) bool {
	_, found := slices.BinarySearchFunc(s.DifferingReplicas, DifferenceStatus{Topic: p.Topic, Partition: p.Partition}, compareDifferences)
	return found
}

// differenceProblems returns a problem for each partition whose replicas differ.
func (s *Status) differenceProblems() (all []problem) {
	for _, d := range s.DifferingReplicas {
		p := problem{
			Severe: true, What: fmt.Sprintf("the replicas of %s/%d differ: %s", d.Topic, d.Partition, d.Text), Link: aboutDifferences,
			Effect: "They go on serving as long as a majority of them can, so answers depend on the node.",
			Do:     "find the cause, and then replace the replicas that are wrong",
		}
		switch {
		case d.Topic == metadataTopic:
			p.Effect = "The nodes may know different topics. If the metadata has lost its majority, no replica is replaced, even after a choice."
			p.Do, p.Link = `settle this before you choose any replica: if topics cannot be created any more, save the records that you need, and continue with one node by "adapter recover"`, aboutOwnState
		case isInternal(d.Topic) && !d.Stopped:
			p.Link = aboutOwnState
		case d.Stopped:
			p.Effect = "Clients can neither write nor read this partition. Nothing is deleted until you choose a replica."
			p.Do = fmt.Sprintf(`see where they part with "adapter partition compare %[1]s %[2]d", and then continue with one of them: "adapter partition choose %[1]s %[2]d NODE"`, d.Topic, d.Partition)
		}
		all = append(all, p)
	}
	return all
}

// collectDifferences reports for each replica of the node whether it knows of a difference. The metadata group
// has a series only while its replicas differ.
func (m *metrics) collectDifferences(out chan<- prometheus.Metric, partitions []engine.PartitionStatus) {
	differ := map[partitionKey]bool{}
	for i := range partitions {
		if p := &partitions[i]; p.State != "" {
			differ[partitionKey{p.Topic, p.Partition}] = false
		}
	}
	for _, d := range m.node.differingReplicas() {
		differ[partitionKey{d.GetTopic(), d.GetPartition()}] = true
	}
	for p, differs := range differ {
		gauge(out, m.differ, flag(differs), p.topic, strconv.Itoa(int(p.partition)))
	}
}
