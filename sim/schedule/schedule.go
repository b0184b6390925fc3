// Package schedule has the data that determine a simulated run: nodes, network, disks, clocks, load and
// faults. docs/reference/schedule.md describes them for users, who write cluster.Schedule. The package simulates
// nothing.
//
//	schedule.go  the schedule, except its faults
//	fault.go     a fault
//	failure.go   the violation for which a schedule was saved
//	kinds.go     the kinds of faults, each with everything that is known about it
//	kind.go      what can be known about a kind
//	area.go      the files of a node that Fault.Area selects
//	text.go      faults in words
//	json.go      reads schedules
//	limits.go    settings of nodes that schedules can change by name
//	check.go     finds values that are not possible
//	programs.go  what differs in runs of other programs
//	draw.go      the faults that a seed gives programs
//	whole.go     what only runs of whole programs have
package schedule

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/lockstep-log/lockstep/internal/input"
)

// Version is the version of the schedule format.
const Version = 1

// Schedule determines a run completely: the same schedule gives the same run in the same version of
// the program. Times are virtual, in nanoseconds. docs/reference/schedule.md says for each field what 0
// means.
type Schedule struct {
	Version  int    `json:"version"`
	Seed     uint64 `json:"seed"` // seed of all random choices in the run
	Scenario string `json:"scenario"`

	// Programs marks a schedule of users' programs. It needs none of the engine's fields, such as Partitions, and the
	// engine cannot run it. Programs also run schedules without this mark.
	Programs bool `json:"programs,omitempty"`

	Nodes       int `json:"nodes"`                 // number of nodes, 1 to 9, or of machines for programs, 1 to 64
	Partitions  int `json:"partitions,omitempty"`  // number of partitions of the load's topic, 1 to 1000
	Replication int `json:"replication,omitempty"` // replicas of each partition, 1 to Nodes
	MinISR      int `json:"minISR,omitempty"`      // min ISR of the topic, 1 to Replication

	// Unreplicated is the number of additional partitions with one copy and no
	// raft group: 0 to 100. The first is on node 1, the second on node 2, and
	// so on. Their group ids follow those of the other partitions.
	Unreplicated int `json:"unreplicated,omitempty"`

	// Managed selects a managed cluster, which keeps its topics, its nodes and the placement of
	// replicas in its own replicated metadata. The load's topic is created by a request to the
	// cluster, and faults can change all of the metadata.
	Managed bool `json:"managed,omitempty"`
	// Joiners is the number of additional machines that join-node faults can add to the cluster:
	// nodes Nodes+1 and so on.
	Joiners int `json:"joiners,omitempty"`
	// Racks has the number of the rack of each machine, beginning with node 1. Machines with the number 0,
	// and those that the list does not reach, have no rack.
	Racks []int `json:"racks,omitempty"`

	DurationNs int64 `json:"durationNs"` // length of the phase in which faults are injected
	HealNs     int64 `json:"healNs"`     // time limit for the recovery after the faults

	// SyncedNs is a time, counted like Fault.AtNs, at which all disks write their unsynced changes back. 0 means never.
	SyncedNs int64 `json:"syncedNs,omitempty"`

	// MaxEvents ends the phase with faults before DurationNs, soon after the trace has so many events. It limits the
	// real time of a run, but does not depend on the machine. 0 means no limit.
	MaxEvents int64 `json:"maxEvents,omitempty"`

	// Heal selects the nodes that are healed when the faults end. The default is HealAll. HealQuorum
	// first heals only a random selection of nodes that has a quorum of every group. It heals the
	// other nodes after the selected ones have recovered.
	Heal string `json:"heal,omitempty"`

	// Chores gives the cluster work after it has recovered: a compaction and, if it is managed, a move, the deletion of
	// a topic and a shorter retention. The run waits until this work and all other jobs are done or late.
	Chores bool `json:"chores,omitempty"`

	// Restart says how all nodes end and start once more after the cluster has recovered: Stop, Crash or PowerLoss.
	// If it is empty, they keep running.
	Restart string `json:"restart,omitempty"`

	// Beyond allows more disk damage than the protocol tolerates.
	Beyond bool `json:"beyond,omitempty"`

	// Operator replaces the load by an operator who tries anything, and a client that writes to all partitions. It
	// allows any damage.
	Operator bool `json:"operator,omitempty"`

	// MachineClocks makes the programs of simtest.Replicated read the clocks of their machines. Without it, they have
	// clocks that stand still in a pause and that no other fault affects, which is what older schedules rely on.
	MachineClocks bool `json:"machineClocks,omitempty"`

	// Limits sets numbers in the configuration of all nodes that no other field is about. The keys are the
	// names that the function Limits lists.
	Limits map[string]int64 `json:"limits,omitempty"`
	// TopicSettings are settings of the topics to which clients write, as Kafka's clients write them. The function
	// TopicSettings lists their names and values. They need a managed cluster.
	TopicSettings map[string]string `json:"topicSettings,omitempty"`
	// Settings has values for the settings of a cluster file. Those that it lacks have their first value. Only runs of
	// whole programs use it.
	Settings map[string]string `json:"settings,omitempty"`
	// Date is the time at which a run of whole programs begins, in a form that ParseDate accepts. If it is empty, and
	// for all other guests, that is 2024-01-01.
	Date string `json:"date,omitempty"`
	// Digests identifies the whole programs, mounts and images with which the schedule was made. It has no effect on the
	// run. The tools warn if they now have others.
	Digests map[string]string `json:"digests,omitempty"`
	// Shrunk is set by shrinking if a violation needs each of the faults. It is a digest of that violation and of the run,
	// so it means nothing once either is different. It has no effect on the run.
	Shrunk string `json:"shrunk,omitempty"`
	// Failure is set by shrinking, and makes the schedule a test of that violation.
	Failure Failure `json:"failure,omitzero"`
	// ClientSeed, unless it is 0, takes the place of Seed for the random numbers of clients that are whole programs.
	ClientSeed uint64 `json:"clientSeed,omitempty"`

	Network  Network      `json:"network"`
	Disk     Disk         `json:"disk"`
	Clock    Clock        `json:"clock"`
	Locks    Locks        `json:"locks,omitzero"`
	Engine   Engine       `json:"engine,omitzero"`
	Workload WorkloadSpec `json:"workload,omitzero"`
	Faults   []Fault      `json:"faults"`
}

// The values of WorkloadSpec.CleanupPolicy for compacted topics.
const (
	CleanupCompact = "compact"
	CleanupBoth    = "compact,delete"
)

// The values of Schedule.Heal.
const (
	HealAll    = "all"
	HealQuorum = "quorum"
)

// Network describes every link while no fault affects it. Probabilities are for each message, in
// parts per million.
type Network struct {
	// BaseNs is the shortest one-way delay. Sensible values are 50 us to 20 ms.
	BaseNs int64 `json:"baseNs,omitempty"`
	// JitterNs is the longest random delay that is added to BaseNs. Sensible values are up to 10 ms.
	JitterNs int64 `json:"jitterNs,omitempty"`
	// TailNs is the smallest additional delay of slow messages, which are rare. Sensible values are
	// up to 200 ms. TailPPM is the probability that a message is slow. Sensible values are up to
	// 20,000.
	TailNs  int64  `json:"tailNs,omitempty"`
	TailPPM uint64 `json:"tailPPM,omitempty"`
	// LossPPM is the probability that a message is lost, and DuplicatePPM that it arrives twice.
	// Sensible values are up to 20,000.
	LossPPM      uint64 `json:"lossPPM,omitempty"`
	DuplicatePPM uint64 `json:"duplicatePPM,omitempty"`
	// ReorderPPM is the probability that a message is delayed so that later ones overtake it.
	// Sensible values are up to 50,000. ReorderNs is the longest such delay. Sensible values are up
	// to 100 ms.
	ReorderPPM uint64 `json:"reorderPPM,omitempty"`
	ReorderNs  int64  `json:"reorderNs,omitempty"`
	// CorruptPPM is the probability that bits of a message are flipped. Sensible values are up to
	// 2,000.
	CorruptPPM uint64 `json:"corruptPPM,omitempty"`

	// BytesPerSecond is the bandwidth of each link. Sensible values are 1 MB to 1 GB.
	BytesPerSecond int64 `json:"bytesPerSecond,omitempty"`
	// QueueBytes limits the bytes that wait in each lane of a link. The lanes are separate queues
	// for votes, log entries and snapshots (env.Lane). Sensible values are 64 KiB to 16 MiB.
	QueueBytes int64 `json:"queueBytes,omitempty"`

	// SplitPPM and JoinPPM are for the TCP connections of programs. SplitPPM is the probability, for each 1,460 bytes or
	// part of them, that data becomes readable in pieces. JoinPPM is the probability that it waits for the data after it.
	SplitPPM uint64 `json:"splitPPM,omitempty"`
	JoinPPM  uint64 `json:"joinPPM,omitempty"`
}

// Disk describes the disk of every node while no fault affects it. Probabilities are for each
// operation, in parts per million.
type Disk struct {
	// WriteNs is the minimum duration of a write, read or directory operation. Sensible values are
	// 5 us to 1 ms.
	WriteNs int64 `json:"writeNs,omitempty"`
	// SyncNs is the minimum duration of a sync. Sensible values are 100 us to 10 ms.
	SyncNs int64 `json:"syncNs,omitempty"`
	// JitterNs is the longest random time that is added to an operation. Sensible values are up to
	// 5 ms.
	JitterNs int64 `json:"jitterNs,omitempty"`
	// TailNs is the smallest additional time of slow operations, which are rare. Sensible values are
	// up to 100 ms. TailPPM is the probability that an operation is slow. Sensible values are up to
	// 20,000.
	TailNs  int64  `json:"tailNs,omitempty"`
	TailPPM uint64 `json:"tailPPM,omitempty"`
	// SlowRemovalNs is the longest time for which the engine's disk delays the removal of a file that is not
	// urgent. Sensible values are up to 100 ms.
	SlowRemovalNs int64 `json:"slowRemovalNs,omitempty"`
	// StrictRoom lets a full disk of the engine refuse renames and writes into holes (diskmodel.Config.StrictRoom).
	StrictRoom bool `json:"strictRoom,omitempty"`
}

// Clock limits how wrong the clocks of a node can be while no fault affects them. Each clock can be
// wrong in either direction.
type Clock struct {
	// WallSpreadNs is the largest error of a wall clock. Sensible values are up to 10 s.
	WallSpreadNs int64 `json:"wallSpreadNs,omitempty"`
	// DriftPPM is the largest drift of a monotonic clock, in parts per million. Sensible values are
	// up to 100,000.
	DriftPPM int64 `json:"driftPPM,omitempty"`
}

// Locks lets the goroutines of simulated programs be overtaken before they lock a mutex. It has no effect on the
// engine, which has no locks.
type Locks struct {
	// SlowPPM is the share of slow places among those at which a program locks a mutex. The seed chooses them.
	SlowPPM uint64 `json:"slowPPM,omitempty"`
	// DelayNs is the longest delay at a slow place. Sensible values are up to 50 ms.
	DelayNs int64 `json:"delayNs,omitempty"`
}

// Engine has settings of the engine. 0 means the engine's own default, unless the comment of a
// field says otherwise. The defaults of ISRLagNs, RestartNs and MaxBatchBytes are in the function
// Defaults.
type Engine struct {
	JournalFileBytes   int64 `json:"journalFileBytes,omitempty"`
	JournalSpares      int   `json:"journalSpares,omitempty"`
	JournalWindowBytes int64 `json:"journalWindowBytes,omitempty"`
	SegmentBytes       int64 `json:"segmentBytes,omitempty"`
	IndexIntervalBytes int64 `json:"indexIntervalBytes,omitempty"`
	MaxBatchBytes      int64 `json:"maxBatchBytes,omitempty"`
	// SmallNodes is the number of nodes, counted from node 1, that have the smaller batch limit
	// SmallBatchBytes. A batch-limit fault can change this limit. SmallNodes must be 0 if Managed
	// is set, because all nodes of a managed cluster begin with the same limit.
	SmallNodes      int   `json:"smallNodes,omitempty"`
	SmallBatchBytes int64 `json:"smallBatchBytes,omitempty"`
	CheckpointBytes int64 `json:"checkpointBytes,omitempty"`
	LogTailBytes    int   `json:"logTailBytes,omitempty"`
	ISRLagNs        int64 `json:"isrLagNs,omitempty"`
	// JournalRetainBytes is how much of the journal is kept for slow followers although a
	// checkpoint covers it. A follower that needs older entries gets a snapshot. Sensible values are
	// 32 to 512 KiB.
	JournalRetainBytes int64 `json:"journalRetainBytes,omitempty"`
	// JournalMaxBytes limits the size of a journal, not counting spare files. Near the limit, the
	// node accepts no records. A sensible limit is 8 to 32 times JournalFileBytes.
	JournalMaxBytes int64 `json:"journalMaxBytes,omitempty"`
	// ChunkBytes is the size of the pieces in which files are fetched from other nodes. Sensible
	// values are 512 B to 16 KiB.
	ChunkBytes int64 `json:"chunkBytes,omitempty"`
	// StageSyncBytes is how many bytes a node writes between two syncs while it fetches a file from
	// another node. Sensible values are 1 to 64 KiB.
	StageSyncBytes int64 `json:"stageSyncBytes,omitempty"`
	// ShipBytesPerSecond limits how fast a node sends files to other nodes, and how fast it
	// fetches files from them.
	ShipBytesPerSecond int64 `json:"shipBytesPerSecond,omitempty"`
	// ScrubBytesPerSecond is how fast a node reads its own files to verify them. It begins to read
	// them again every 2 s. If the speed is 0, the node does not verify them.
	ScrubBytesPerSecond int64 `json:"scrubBytesPerSecond,omitempty"`
	// RetentionBytes and RetentionNs limit the size and the age of each log; 0
	// means no limit.
	RetentionBytes int64 `json:"retentionBytes,omitempty"`
	RetentionNs    int64 `json:"retentionNs,omitempty"`
	// MinDirtyPPM, DeleteRetentionNs and SegmentNs are Kafka's min.cleanable.dirty.ratio,
	// delete.retention.ms and segment.ms. They have an effect only if WorkloadSpec.CleanupPolicy
	// turns compaction on. Sensible values are 1 to 500,000 for MinDirtyPPM, 1 to 10 s for
	// DeleteRetentionNs, and 500 ms to 10 s for SegmentNs. With these values, a run has several
	// compactions.
	MinDirtyPPM       uint64 `json:"minDirtyPPM,omitempty"`
	DeleteRetentionNs int64  `json:"deleteRetentionNs,omitempty"`
	SegmentNs         int64  `json:"segmentNs,omitempty"`
	// MaxOpenFiles limits how many log files a node keeps open. Sensible values are 8 to 64.
	MaxOpenFiles int `json:"maxOpenFiles,omitempty"`
	// MaxProducers is how many idempotent producers a partition remembers. Sensible values are 1 to
	// 10. ProducerExpiryNs is how long a partition remembers a producer after its last batch.
	// Sensible values are 1 to 10 s. If a forgotten producer repeats a batch, the log may contain
	// the batch twice. Both fields must be 0 if Managed is set, because these limits are fixed in a
	// managed cluster.
	MaxProducers     int64 `json:"maxProducers,omitempty"`
	ProducerExpiryNs int64 `json:"producerExpiryNs,omitempty"`
	// FrameBytes is the size at which a frame is full. A frame is a packet with the messages of
	// many groups from one node to another. Sensible values are 4 KiB to 1 MiB.
	FrameBytes int `json:"frameBytes,omitempty"`
	// TurnNs makes the event loops of nodes behave as if they were busy. When a function is posted
	// to a loop, the loop waits for this time, and then runs all functions that were posted until
	// then. With 0, a posted function runs as soon as the present event is handled. Sensible values
	// are up to 20 ms.
	TurnNs int64 `json:"turnNs,omitempty"`
	// LeaseNs is how long a voter promises not to elect another leader, so that the leader can
	// answer linearizable reads alone. Sensible values are 20 to 100 ms; 0 means no leases.
	// LeaseDriftPPM is the largest drift of clocks that leases tolerate; 0 means 100,000.
	LeaseNs       int64 `json:"leaseNs,omitempty"`
	LeaseDriftPPM int64 `json:"leaseDriftPPM,omitempty"`
	// IdleNs is how long a group must be unused before it quiesces. The replicas of a quiescent
	// group do not tick. Sensible values are 100 ms to 2 s; 0 means that groups never quiesce.
	IdleNs int64 `json:"idleNs,omitempty"`
	// IdleCrowd protects a node with many replicas from too much work. If at least IdleCrowd
	// replicas are awake, those without work skip some ticks. If more than IdleCrowd replicas are
	// quiescent, the node waits twice as long before it considers a silent node dead. A false alarm
	// would be expensive, because the node would have to wake all quiescent replicas of the groups
	// that both nodes share. Sensible values are 1 or more; 0 means 1,000.
	IdleCrowd int `json:"idleCrowd,omitempty"`
	// StallNs is how long a journal write may take before the node transfers its leaderships to other
	// nodes. Sensible values are 100 ms to 1 s; 0 means no limit.
	StallNs int64 `json:"stallNs,omitempty"`
	// ConsumerSessionNs is the session timeout of members that use the consumer protocol. Sensible values
	// are 1 s to 60 s; 0 means 8 s. OffsetRetentionNs is how long the committed offsets of a consumer
	// group are kept after their last use. Sensible values are 5 s or more; 0 means a week.
	ConsumerSessionNs int64 `json:"consumerSessionNs,omitempty"`
	OffsetRetentionNs int64 `json:"offsetRetentionNs,omitempty"`
	// TransactionalIDExpiryNs is how long a transactional id is remembered after its last use. 0 means a week.
	TransactionalIDExpiryNs int64 `json:"transactionalIdExpiryNs,omitempty"`
	// MaxTransactionalIDs limits the transactional ids of each coordinator. Sensible values are 5 to 20.
	MaxTransactionalIDs int `json:"maxTransactionalIds,omitempty"`
	// FirstTransactionEpoch is the epoch of a new transactional id. Sensible values are just below the last one, 32766.
	FirstTransactionEpoch int `json:"firstTransactionEpoch,omitempty"`
	// Rebalance makes the controller of a managed cluster move partitions until they are spread evenly.
	Rebalance bool `json:"rebalance,omitempty"`
	// RestartNs is the time after which a supervisor restarts a node that has stopped itself.
	RestartNs int64 `json:"restartNs,omitempty"`
}

// WorkloadSpec describes the load. Rates are for all clients together.
type WorkloadSpec struct {
	Clients           int   `json:"clients"`
	ProducesPerMinute int64 `json:"producesPerMinute,omitempty"`
	FetchesPerMinute  int64 `json:"fetchesPerMinute,omitempty"`
	ListsPerMinute    int64 `json:"listsPerMinute,omitempty"`
	// DeletesPerMinute is the rate of requests to delete the oldest records of
	// a log.
	DeletesPerMinute int64 `json:"deletesPerMinute,omitempty"`
	// SearchesPerMinute is the rate of requests for the offset of a timestamp or of a leader epoch, and
	// for producer ids.
	SearchesPerMinute int64 `json:"searchesPerMinute,omitempty"`
	// CommandsPerMinute is the rate of commands and requests for a read index that any node takes and passes to
	// the leader, as for a program with its own state machine. The commands change no log.
	CommandsPerMinute int64 `json:"commandsPerMinute,omitempty"`
	// LinearizablePPM is the share of fetches that must be linearizable.
	LinearizablePPM uint64 `json:"linearizablePPM,omitempty"`
	// FromStartPPM is the share of fetches that begin again at the start of the log.
	FromStartPPM uint64 `json:"fromStartPPM,omitempty"`
	ValueBytes   int    `json:"valueBytes,omitempty"` // size of a record's value, from 16 B to 64 KiB
	MaxRecords   int    `json:"maxRecords,omitempty"` // largest number of records in a batch; default 1
	MaxBurst     int    `json:"maxBurst,omitempty"`   // most batches that a client sometimes sends without a pause
	FetchBytes   int    `json:"fetchBytes,omitempty"` // largest size of an answer to a fetch; default 16 KiB

	AttemptTimeoutNs int64 `json:"attemptTimeoutNs,omitempty"` // timeout of one attempt; 200 ms to 5 s, default 1 s
	DeadlineNs       int64 `json:"deadlineNs,omitempty"`       // timeout of an operation with all its attempts; default 10 s
	// RetryUnknown makes clients send a batch again if they do not know whether it was written. The
	// records may then be in the log twice.
	RetryUnknown bool `json:"retryUnknown,omitempty"`

	// Producers is the number of clients that are idempotent producers. They send a batch again if
	// they do not know whether it was written, but the log must not contain it twice. Each of these
	// clients has up to InFlight batches in progress; 0 means 1.
	Producers int `json:"producers,omitempty"`
	InFlight  int `json:"inFlight,omitempty"`
	// AssignedIDs is the number of idempotent producers that get their ids from the cluster. The others
	// choose them themselves. FirstSequence is the sequence number with which all idempotent producers
	// begin. After 2147483647 comes 0.
	AssignedIDs   int   `json:"assignedIds,omitempty"`
	FirstSequence int64 `json:"firstSequence,omitempty"`
	// AgeNs is how old the timestamps of records can be when they are sent. Every third record gets such a
	// timestamp, the others have the present time.
	AgeNs int64 `json:"ageNs,omitempty"`
	// KafkaClients is the number of clients that speak Kafka's protocol. These are the clients with
	// the highest numbers.
	KafkaClients int `json:"kafkaClients,omitempty"`
	// StockProducers is the number of additional clients that behave like the producers of librdkafka, Java's client and
	// franz-go with their default settings. Each writes 100 batches a minute to one partition, over TCP.
	StockProducers int `json:"stockProducers,omitempty"`
	// FollowerReads puts the clients that fetch with Kafka's protocol into the racks of the machines, so that they
	// read from followers. Without Schedule.Racks, each machine is then a rack.
	FollowerReads bool `json:"followerReads,omitempty"`
	// ConsumerGroups is the number of consumer groups. They need a managed cluster. GroupMembers is
	// the number of members of each group; 0 means 1. The members are clients in addition to those
	// in Clients. They read the load's topic and commit offsets, and they come and go.
	ConsumerGroups int `json:"consumerGroups,omitempty"`
	GroupMembers   int `json:"groupMembers,omitempty"`
	// ConsumerProtocolGroups is the number of consumer groups that use the consumer protocol (KIP-848),
	// in which the coordinator assigns the partitions. The other groups use the classic protocol.
	ConsumerProtocolGroups int `json:"consumerProtocolGroups,omitempty"`
	// GroupTimeoutNs is the longest session timeout and rebalance timeout that members of consumer groups
	// choose. Sensible values are 6 s to 2 min; 0 means 10 s.
	GroupTimeoutNs int64 `json:"groupTimeoutNs,omitempty"`
	// GroupActsPerMinute is how often something unusual happens to each consumer group: a member hangs,
	// changes its subscription or joins in vain, an administrator removes a member or deletes offsets, or
	// all members change to the other protocol. 0 means never.
	GroupActsPerMinute int64 `json:"groupActsPerMinute,omitempty"`
	// TransactionalIDs is the number of transactional producers, which need a managed cluster. They write to a
	// topic of their own, and commit the offsets of a consumer group of their own. They die, pause and are
	// replaced. TransactionTimeoutNs is the longest timeout of their transactions; 0 means 3 s.
	TransactionalIDs     int   `json:"transactionalIds,omitempty"`
	TransactionTimeoutNs int64 `json:"transactionTimeoutNs,omitempty"`
	// FreshIDs adds a job to the transactional producers that takes a new id for each transaction, and repeats commits.
	FreshIDs bool `json:"freshIds,omitempty"`
	// AdminRequestsPerMinute is how often an administrator sends a request in Kafka's protocol. The
	// requests create, change, describe and delete topics, settings, users, access rules and quotas of its
	// own, move partitions and elect leaders. Users with few rights send as many other requests. All of them need
	// a managed cluster. Sensible values are up to 6000.
	AdminRequestsPerMinute int64 `json:"adminRequestsPerMinute,omitempty"`
	// CleanupPolicy is Kafka's cleanup.policy for all replicated topics to which clients write:
	// "compact" or "compact,delete". If it is empty, these topics are not compacted. Compacted
	// topics need a managed cluster. Their records have keys, and each of their batches is
	// compressed with a random codec, or not at all. Keys is the number of keys that are in use at
	// the same time. TombstonePPM is the share of tombstones among the records, in parts per
	// million.
	CleanupPolicy string `json:"cleanupPolicy,omitempty"`
	Keys          int    `json:"keys,omitempty"`
	TombstonePPM  uint64 `json:"tombstonePPM,omitempty"`
	// CarelessPPM is the share of unusual or invalid batches, in parts per million. Some of them
	// have wrong timestamps in the header or no timestamps. Others are compressed or unreadable.
	CarelessPPM uint64 `json:"carelessPPM,omitempty"`
	// LargePPM is the share of large batches, in parts per million. A large batch has a single
	// value, whose size is LargeBytes. Idempotent producers send no large batches.
	LargePPM   uint64 `json:"largePPM,omitempty"`
	LargeBytes int    `json:"largeBytes,omitempty"`
	// QuietTopic makes the last partition a topic of its own for client 0, and gives each other client one of the
	// other partitions. It turns on the oracle backpressure.
	QuietTopic bool `json:"quietTopic,omitempty"`
}

// largestBatch returns the usual batch size limit. SmallNodes and the fault BatchLimit can give
// some nodes another limit.
func (e *Engine) largestBatch() int64 {
	return cmp.Or(e.MaxBatchBytes, Defaults(0).Engine.MaxBatchBytes)
}

// ForgetsProducers reports whether a partition may forget an idempotent producer that is still in use.
func (e *Engine) ForgetsProducers() bool { return e.MaxProducers > 0 || e.ProducerExpiryNs > 0 }

// ForgetsProducers reports whether a partition may forget an idempotent producer that is still in use. Until
// a log has got the leader's time, that also happens a day after its last batch by the timestamps of the records.
func (s *Schedule) ForgetsProducers() bool {
	return s.Engine.ForgetsProducers() || s.Workload.AgeNs >= int64(24*time.Hour)
}

// StockPerMinute is how many batches each stock producer sends in a minute.
const StockPerMinute = 100

// Compacted reports whether the topics of the load are compacted.
func (w *WorkloadSpec) Compacted() bool { return w.CleanupPolicy != "" }

// Defaults returns a schedule without faults, with three nodes and one partition. The load is that of
// the scenario "bench-r1".
func Defaults(seed uint64) Schedule {
	return Schedule{
		Version: Version, Seed: seed, Scenario: "none",
		Nodes: 3, Partitions: 1, Replication: 3, MinISR: 2,
		DurationNs: int64(60 * time.Second), HealNs: int64(30 * time.Second),
		Network: Network{
			BaseNs: int64(200 * time.Microsecond), JitterNs: int64(300 * time.Microsecond),
			TailNs: int64(10 * time.Millisecond), TailPPM: 2000,
		},
		Disk: Disk{
			WriteNs: int64(20 * time.Microsecond), SyncNs: int64(200 * time.Microsecond),
			JitterNs: int64(200 * time.Microsecond), TailNs: int64(5 * time.Millisecond), TailPPM: 2000,
		},
		Clock: Clock{WallSpreadNs: int64(time.Second), DriftPPM: 100},
		Engine: Engine{
			JournalFileBytes: 256 << 10, SegmentBytes: 64 << 10, IndexIntervalBytes: 1 << 10,
			MaxBatchBytes: 64 << 10, CheckpointBytes: 32 << 10, LogTailBytes: 32 << 10,
			ISRLagNs: int64(2 * time.Second), RestartNs: int64(time.Second),
		},
		Workload: WorkloadSpec{
			Clients: 10, ProducesPerMinute: 300, FetchesPerMinute: 240, ListsPerMinute: 60,
			LinearizablePPM: 300_000, ValueBytes: 100, MaxRecords: 1, FetchBytes: 16 << 10,
			AttemptTimeoutNs: int64(time.Second), DeadlineNs: int64(10 * time.Second),
		},
		Faults: []Fault{},
	}
}

// JSON returns the schedule as indented JSON that ends in a newline. A seed beyond 2^53 is text, so
// that programs such as jq do not change it (see input.Exact).
func (s Schedule) JSON() []byte {
	if s.Faults == nil {
		s.Faults = []Fault{}
	}
	b, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		panic("schedule: a schedule is plain data: " + err.Error())
	}
	return append(input.Exact(b), '\n')
}

// fill sets the fields that are 0 and have a default.
func (s *Schedule) fill() {
	d := Defaults(s.Seed)
	fill(&s.Partitions, 1) // these three are 0 only in a schedule of programs
	fill(&s.Replication, 1)
	fill(&s.MinISR, 1)
	fill(&s.Engine.ISRLagNs, d.Engine.ISRLagNs)
	fill(&s.Engine.RestartNs, d.Engine.RestartNs)
	fill(&s.Engine.MaxBatchBytes, d.Engine.MaxBatchBytes)
	fill(&s.Workload.MaxRecords, d.Workload.MaxRecords)
	fill(&s.Workload.FetchBytes, d.Workload.FetchBytes)
	fill(&s.Workload.AttemptTimeoutNs, d.Workload.AttemptTimeoutNs)
	fill(&s.Workload.DeadlineNs, d.Workload.DeadlineNs)
}

func fill[T comparable](field *T, def T) {
	var zero T
	if *field == zero {
		*field = def
	}
}
