package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// These are the special timestamps of a ListOffsetsRequest. Latest asks for the high watermark,
// Earliest for the log start offset, and MaxTimestamp for the record with the largest timestamp.
const (
	Latest       int64 = -1
	Earliest     int64 = -2
	MaxTimestamp int64 = -3
)

// ProduceRequest asks to append one record batch (Kafka v2, base offset 0).
type ProduceRequest struct {
	Topic     string
	Partition int32
	// Batch is the encoded record batch. The caller must not change it until the request is
	// answered.
	Batch []byte
	// LeaderEpoch is the partition's leader epoch (a raft term), as far as the client knows. If
	// this node knows another epoch, it refuses the request. -1 turns this check off.
	LeaderEpoch int32
	// Timeout bounds the wait for the acknowledgement; 0 means Config.ProduceTimeout.
	Timeout time.Duration
	// Opened is the result of record.Opener.Open for Batch. Open checks and decompresses the batch.
	// That can take long, so the caller should do it outside the event loop. If Opened is missing
	// or belongs to another batch, the node calls Open itself, on the event loop.
	Opened record.Opened
	// TransactionalID must be set if the batch belongs to a transaction.
	TransactionalID string
	// AddsPartition is true if the batch adds the partition to its transaction (KIP-890). Otherwise the
	// client must have done that.
	AddsPartition bool
	// ManyTopics is true if the client has sent the batch together with those for many other topics. When
	// topics take turns on an overloaded node, all such batches count as one topic.
	ManyTopics bool
}

// ProduceResponse answers a ProduceRequest. If Err is None, the batch is committed, applied, and
// durable on at least min.insync.replicas in-sync replicas.
type ProduceResponse struct {
	Err Code
	// Unknown is true if Err is an error and the batch may have been written, or may still be
	// written. After an error without Unknown, the batch was not written and never will be.
	Unknown    bool
	BaseOffset int64
	// AppendTimeMs is the time that the records have got, in milliseconds since the Unix epoch. It is 0 if
	// they keep the timestamps of the producer.
	AppendTimeMs int64
	Leader       env.NodeID // leader of the partition, as far as this node knows; 0 if none is known
	LeaderEpoch  int32
	LogStart     int64 // log start offset; -1 if this node does not know it
	// Rejected is the first record that has no key in a refused batch of a compacted topic. It is nil if
	// the batch was refused for another reason.
	Rejected *RejectedRecord
	// EarliestMs and LatestMs are set if records of the batch are too far in the past or in the future.
	// They limit the timestamps that would have been accepted, in milliseconds since the Unix epoch.
	EarliestMs, LatestMs int64
}

// RejectedRecord is a record that its topic does not accept.
type RejectedRecord struct {
	Index int32 // position in the batch, from 0
	Text  string
}

// FetchRequest asks for the batches from Offset on.
type FetchRequest struct {
	Topic     string
	Partition int32
	Offset    int64
	MaxBytes  int
	// MinBytes and MaxWait let the client wait for new records. The node answers as soon as it can
	// return MinBytes bytes, and at the latest after MaxWait. For the fetches of a FetchGroup, the sum
	// of their bytes counts.
	MinBytes    int
	MaxWait     time.Duration
	LeaderEpoch int32
	// Linearizable makes the leader confirm first that it still leads (by raft's ReadIndex, or by a
	// lease if Config.Lease is set), so that the answer contains everything that was acknowledged
	// before the request.
	Linearizable bool
	// ReadCommitted makes the answer end before the first open transaction, and list the aborted ones.
	ReadCommitted bool
	// If Group is not nil, this fetch waits together with the other fetches of the group: see
	// FetchGroup.
	Group *FetchGroup
	// Rack is the rack of the client, or "". A follower in this rack may serve the fetch, unless it is
	// linearizable: see FetchResponse.ReadFrom. The gRPC service does not transmit it.
	Rack string
	// Listener names the listener of a Kafka client (see Guide.ListenerAddress). Only a follower that has it is
	// chosen for the client.
	Listener string
}

// FetchResponse contains consecutive batches of committed records. Each batch is complete. The
// first batch contains the requested offset, and may begin before it. If compaction has removed the
// whole batch with this offset, the response begins with the next batch.
type FetchResponse struct {
	Err           Code
	HighWatermark int64
	LogStart      int64
	// Batches must not be changed, because other responses may share the memory.
	Batches     []byte
	Leader      env.NodeID
	LeaderEpoch int32
	// If Release is not nil, it gives the memory of Batches back to the node, which uses it for
	// later reads. Call it at most once, on the event loop, and only when nobody uses Batches any
	// more. Without this call, the memory is garbage-collected.
	Release func()
	// LastStable is the offset below which all transactions have ended, or -1 if HighWatermark is. Aborted
	// has the transactions whose batches the reader must skip, if the request has ReadCommitted. The gRPC
	// service transmits neither, but applies them to HighWatermark and Batches.
	LastStable int64
	Aborted    []wal.Aborted
	// ReadFrom is the node to which the client should send its next fetches, or 0. Without an error, it is a
	// follower in the client's Rack, and there are no batches. With an error, it leads back to the leader.
	ReadFrom env.NodeID
	// Follower is true if the node has answered as a follower. Its offsets may be behind the leader's.
	Follower bool
}

// ListOffsetsRequest asks for the offset of the first record whose timestamp is not lower than
// Timestamp. If Timestamp is Latest, Earliest or MaxTimestamp, it asks for the offset that this
// constant stands for.
type ListOffsetsRequest struct {
	Topic       string
	Partition   int32
	Timestamp   int64 // ms since the Unix epoch, or a special timestamp
	LeaderEpoch int32
	Timeout     time.Duration
	// ReadCommitted makes the log seem to end at the last stable offset, before the first open transaction.
	ReadCommitted bool
}

// ListOffsetsResponse answers a ListOffsetsRequest. It takes into account every record that was
// acknowledged before the request: the offset for Latest is after all of them, and a search by
// timestamp finds each of them.
type ListOffsetsResponse struct {
	Err Code
	// Offset is -1 after an error, and if no record has the timestamp or a later one.
	Offset      int64
	Leader      env.NodeID
	LeaderEpoch int32
	// Timestamp is that of the record at Offset, or -1 for Latest and Earliest. The gRPC service
	// transmits neither Timestamp nor RecordEpoch.
	Timestamp int64
	// RecordEpoch is the leader epoch of the record at Offset. If Offset is the end of the log,
	// RecordEpoch is the epoch of the leader. If Offset is -1, RecordEpoch is -1, too.
	RecordEpoch int32
}

// EpochEndRequest asks where the records of a leader epoch end. With the answer, a client that has
// read records of that epoch finds out whether they are still in the log (KIP-320).
type EpochEndRequest struct {
	Topic       string
	Partition   int32
	Epoch       int32 // the epoch of the client's last record
	LeaderEpoch int32 // has the same meaning as ProduceRequest.LeaderEpoch
	Timeout     time.Duration
}

// EpochEndResponse says where the records of a leader epoch end in the log.
type EpochEndResponse struct {
	Err Code
	// Epoch is the requested epoch. If that epoch has no records, Epoch is the next lower one that
	// has some. It is -1 after an error, and if the requested epoch is higher than the leader's.
	Epoch int32
	// EndOffset is the offset after the last record of Epoch, or -1 if Epoch is -1.
	EndOffset int64
}

// PartitionStatus is the state of a partition as the answering node knows it.
type PartitionStatus struct {
	Topic         string
	Partition     int32
	Group         env.GroupID
	Err           Code
	Leader        env.NodeID // 0 if no leader is known
	LeaderEpoch   int32
	Replicas      []env.NodeID // the preferred leader first; during a move, the new replicas and then Leaving
	Leaving       []env.NodeID // the replicas that a move is going to remove
	ISR           []env.NodeID
	MinISR        int
	HighWatermark int64  // -1 if this node has no replica
	LogStart      int64  // -1 if this node has no replica
	Applied       uint64 // the raft index that this node has applied, 0 if it has no replica
	Fenced        string // reason why the replica on this node does not serve; empty if it does
	Stack         string // stack trace of the panic, if a panic fenced the replica

	Replica env.ReplicaID // id of the replica on this node; 0 if there is none
	State   State         // state of the replica on this node; empty if there is none
	Learner bool          // the replica on this node is still catching up, and has no vote yet
	// Damaged lists the offsets that this node cannot read, because their files are damaged.
	Damaged []DamagedRange
	// Snapshot describes the snapshot that the replica on this node fetches. It is the zero value if there is none.
	Snapshot SnapshotStatus
	// MoveWaits says why a move has not removed the old replicas yet, if the reason is a copy that is damaged or not
	// verified. Only the leader sets it.
	MoveWaits string
}

// SnapshotStatus says how far a replica has come with a snapshot.
type SnapshotStatus struct {
	HereBytes  int64 // how much of it is on this node's disk
	TotalBytes int64
	// LacksBytes is positive while the replica waits for room on the disk. It is how much more room is needed, or 1 if that
	// is not known.
	LacksBytes int64
}

// DamagedRange is a range of offsets whose records cannot be read. The range does not include End.
type DamagedRange struct {
	Base, End int64
	// Everywhere is true if these records are damaged or missing on all replicas, as far as this
	// node knows. Reads of these records get KAFKA_STORAGE_ERROR until a replica has an undamaged
	// copy.
	Everywhere bool
}

// MetadataResponse describes the cluster as the answering node knows it.
type MetadataResponse struct {
	Cluster    uint64
	Node       env.NodeID
	Nodes      []NodeInfo
	Controller env.NodeID // leader of the metadata group; 0 if unknown, or if the cluster is static
	Partitions []PartitionStatus
}

// ProposeResponse has the result of a command that was proposed to a state machine, or the reason
// why the command failed.
type ProposeResponse struct {
	Err     Code
	Unknown bool // has the same meaning as ProduceResponse.Unknown
	Index   uint64
	Result  machine.Result
	Leader  env.NodeID
}
