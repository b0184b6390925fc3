package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// kind has the methods that differ between replicated and unreplicated partitions. The types
// replicated and unreplicated implement it.
type kind interface {
	// build makes a new log without opening it. A replicated partition takes part in its group
	// under the replica id that is given.
	build(id env.ReplicaID)
	// start opens the log that the method `build` has created. If the log is damaged, start also
	// begins its repair. If the partition cannot be served now, start returns nil, and
	// partition.why gives the reason. If start returns an error, the node must stop.
	start(t *env.Task) error
	// tick is called at each tick of the node. While the replica is quiescent, the node may skip
	// these calls.
	tick(now time.Duration)
	// retire is called at the beginning of a clean stop. After that, the partition accepts no
	// records.
	retire()
	// shutDown closes the log at a clean stop. It first makes everything durable, so that the next
	// start is fast.
	shutDown(t *env.Task) error
	// end closes the log for good, because the partition leaves this node.
	end(t *env.Task) error
	// kill ends the partition as a crash does.
	kill()

	// self returns the id of the replica on this node.
	self() env.ReplicaID
	// serves reports whether the log is open and may be used.
	serves() bool
	// leader returns the node that leads the partition, or 0 if none is known.
	leader() env.NodeID
	// leads reports whether this node leads the partition.
	leads() bool
	leaderEpoch() int32
	// checkLeader returns nil if this node may answer reads of the partition, or else an error.
	checkLeader() error
	// status completes the given status with what this node knows about the partition.
	// Node.Metadata reports the result.
	status(s PartitionStatus) PartitionStatus

	// readBarrier calls `done` as soon as everything that was acknowledged before this call can be
	// read on this node.
	readBarrier(timeout time.Duration, done func(error))
	// membersAccept reports whether every node that stores the partition accepts a batch of the
	// given size.
	membersAccept(batchBytes int) bool
	// fits returns an error code if the batch is larger than the limit of the topic.
	fits(batchBytes int) Code
	// appendBatch appends a batch that checkBatch has accepted. If `corrected` is true, the timestamps
	// in the batch are wrong, and must be replaced by those in the parameter `header`.
	appendBatch(batch []byte, header record.Header, corrected bool, timeout time.Duration, answer produced)
	// trim deletes all records before offset.
	trim(offset int64, timeout time.Duration, done func(replica.Outcome))
	// deleteRecords handles a client's request to delete all records before offset. Some or all of
	// these records may be deleted already.
	deleteRecords(offset int64, timeout time.Duration, done func(replica.Outcome))

	// applySettings gives the log the settings of its topic, unless the log has them already.
	applySettings()
	// placementChanged is called when the metadata has placed the partition on other nodes, or its
	// topic has new settings.
	placementChanged()
	// silent reports whether the replica is fenced and will never send a message under its present
	// id again.
	silent() bool
}

// produced gets the outcome of an append. `unknown` is true if `code` is an error and the batch may
// have been written, or may still be written. `base` is the offset of the batch's first record, or
// -1 after an error.
type produced func(code Code, unknown bool, base int64)

var (
	_ kind = replicated{}
	_ kind = (*unreplicated)(nil)
)

// newPartition returns a partition whose log is not built yet.
func newPartition(n *Node, spec *Partition) *partition {
	p := &partition{node: n, spec: spec}
	if spec.Unreplicated {
		p.kind = &unreplicated{p: p}
		p.ticking = true
	} else {
		p.kind = replicated{p}
	}
	p.admission = p.newAdmission()
	return p
}
