package differential

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestAdministrationIsThatOfApacheKafka sends sequences that only create, change and delete topics of one to three
// replicas. It compares the errors, and after each request the replicas and the settings.
func TestAdministrationIsThatOfApacheKafka(t *testing.T) {
	t.Parallel()
	compareSequences(t, (*draw).administrationSequence, administrationPermissions, func(key kmsg.Key) bool {
		return slices.Contains(ofTopics, key)
	})
}

// ofTopics has the requests that change or describe topics.
var ofTopics = []kmsg.Key{
	kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.AlterPartitionAssignments, kmsg.AlterConfigs,
	kmsg.IncrementalAlterConfigs, kmsg.ListPartitionReassignments, kmsg.DescribeConfigs, kmsg.Metadata,
}

// administrationPermissions has the intended differences that only these sequences show reliably.
var administrationPermissions = []permission{
	{
		field: `AlterPartitionAssignments\.Topics\.Partitions\.ErrorCode`, kafka: "0", ours: invalidAssignment,
		when: movesBelowMinISR, nodes: 3,
		reason: "a partition with fewer replicas than min.insync.replicas could not be written",
	},
	{
		field: `CreatePartitions\.Topics\.ErrorCode|Metadata\.Topics\.Partitions\.(Replicas|ISR)`,
		when:  func(d *difference) bool { return d.uneven }, nodes: 3, rare: true, final: true,
		reason: "if partitions differ in their number of replicas, new ones follow partition 0, and in Kafka any",
	},
}

const invalidAssignment = "39"

// movesBelowMinISR reports whether a request gives a partition fewer replicas than its min.insync.replicas.
func movesBelowMinISR(d *difference) bool {
	for _, t := range d.step.request.(*kmsg.AlterPartitionAssignmentsRequest).Topics {
		for _, p := range t.Partitions {
			if t.Topic == d.keys[0] && p.Replicas != nil && len(p.Replicas) < d.minISR {
				return true
			}
		}
	}
	return false
}
