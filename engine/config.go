package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// NodeInfo is a node and its address.
type NodeInfo struct {
	ID      env.NodeID
	Address string
	// Rack is the same for nodes that can fail together. A managed cluster spreads replicas over
	// racks. All nodes without a rack count as being in the same rack.
	Rack string
}

// ReplicaInfo is the node that stores a replica, and the id of that replica.
type ReplicaInfo struct {
	Node env.NodeID
	ID   env.ReplicaID
}

// Partition is one partition of a topic, with its raft group.
type Partition struct {
	Group     env.GroupID
	Topic     string
	Partition int32
	MinISR    int
	// Replicas lists the first members of the group and their nodes. In a static cluster, the group
	// always stays on these nodes. If a replica has to be replaced, for example because it has lost
	// data, the new replica is on the same node and has a new id.
	Replicas []ReplicaInfo
	// RetentionBytes limits the size of the log, and RetentionMs the age of its records. 0 means no
	// limit. Both limits are fixed when the log is formatted.
	RetentionBytes int64
	RetentionMs    int64
	// Unreplicated means that one node stores the partition, without a raft group: see package
	// direct. This cannot change after the log was formatted.
	Unreplicated bool
	// Groups means that the partition stores consumer groups instead of records: see package groups.
	Groups bool

	learners int // number of learners in the group; they come last in Replicas
}

// Topology describes the cluster in the configuration of a node. In a static cluster it lists all
// nodes and partitions. If Metadata is not empty, the cluster is managed: its topics, nodes and
// placement are replicated state, which Node.Administer changes. Partitions is then empty, and
// Nodes lists this node and a few others, through which this node finds the rest of the cluster.
type Topology struct {
	Nodes      []NodeInfo
	Partitions []Partition
	// Metadata lists the first members of the metadata group of a managed cluster, one on each of
	// the nodes with which the cluster starts. The list must be the same on all nodes, including
	// nodes that join later, and must never change. If it has 5 or more members, the first 5 vote
	// at the start. If it has 3 or 4, the first 3 vote. If it has fewer, all vote. The members
	// without a vote are learners, so that every node has the metadata.
	Metadata []ReplicaInfo
}

// MachineSpec is the argument of Config.NewMachine.
type MachineSpec struct {
	Env       env.Env
	Tasks     *env.Tasks
	Partition Partition
	Dir       string // directory of this state machine on the disk
	// Fail stops the node. The state machine must call it after a failed write or sync.
	Fail func(error)
}

// Config is the configuration of a node. The comments of the fields name the defaults, which
// DefaultConfig sets. Some comments also name the values that the simulator uses.
type Config struct {
	Cluster  uint64 // cluster id, not 0
	Node     env.NodeID
	Topology Topology

	Tick          time.Duration // time between two raft ticks, equal on all nodes; default 50 ms
	ElectionTicks int           // election timeout in ticks; default 10
	// ISRLag is how long a follower may lag behind before it leaves the in-sync set. For the topics of
	// a managed cluster, their setting replica.lag.time.max.ms applies instead. Default 10 s.
	ISRLag time.Duration
	// NewTopics has settings that this node gives a new topic which lacks them, if it is the controller. It first
	// brings a value within the limits of the cluster. Default: none.
	NewTopics []metadata.Setting

	MaxBatchBytes int // size of the largest record batch; default 1 MiB
	// MaxAhead is how far the timestamps of a batch may be in the future (Kafka's
	// message.timestamp.after.max.ms). The wall clocks of a majority of the nodes decide what the
	// present time is. The limit is needed because a timestamp that is too high makes the log keep
	// old records too long. Default 1 h; 0 means no limit.
	MaxAhead time.Duration
	// MaxFetchBytes limits the size of the response to a fetch. If the first batch is larger than
	// this limit, the response contains only that batch. Default 4 MiB.
	MaxFetchBytes int
	// KafkaAddress is the address (host:port) at which this node serves Kafka clients, or empty if
	// it serves none. The node announces this address to the other nodes.
	KafkaAddress string
	// KafkaListeners are further addresses for Kafka clients, each with a name that is not empty. The node
	// announces them, too.
	KafkaListeners []announce.Listener

	// MaxWaiters limits how many requests may wait for the same reason, for example for new records
	// of one partition, or for this node to transfer leadership. Default 10,000.
	MaxWaiters int
	// ProduceTimeout is how long a produce may take if its request has no timeout. Default 30 s.
	ProduceTimeout time.Duration
	// ConsumerSession is the session timeout of consumer groups whose partitions the cluster
	// assigns (Kafka's group.consumer.session.timeout.ms). A member that sends no request for this
	// time is removed. 0 means the default. Default 45 s; the simulator uses 8 s.
	ConsumerSession time.Duration
	// OffsetRetention is how long a committed offset stays after the last member has left its group, or
	// after its commit if the group has no members that read the topic (Kafka's offsets.retention.minutes).
	// Default 0, which means 7 d.
	OffsetRetention time.Duration
	// MaxTransactionTimeout is the longest timeout that a producer may give its transactions (Kafka's
	// transaction.max.timeout.ms). Default 15 min, which 0 also means.
	MaxTransactionTimeout time.Duration
	// TransactionalIDExpiry is how long a transactional id is remembered after its last use (Kafka's
	// transactional.id.expiration.ms). Default 7 d, which 0 also means.
	TransactionalIDExpiry time.Duration
	// MaxTransactionalIDs limits the transactional ids in each of the 16 partitions of __consumer_offsets. Beyond it,
	// ids that have finished longer ago than MaxTransactionTimeout make room. If there are none, a new id is refused.
	// Default 65,536, which 0 also means, and which is the maximum.
	MaxTransactionalIDs int
	// FirstTransactionEpoch is the epoch of a new transactional id. It is for tests, which would otherwise never use
	// up the epochs. Earlier releases cannot read the entries of a coordinator with another value than the default, 0.
	FirstTransactionEpoch int
	// MaxInflight limits the number of append messages in flight to one follower. Default 256.
	MaxInflight int
	// MaxInflightByte limits the bytes in flight to one follower. Default 8 MiB.
	MaxInflightByte uint64
	// MaxUncommitted limits the bytes of the uncommitted entries of one partition. In an unreplicated
	// partition, it limits the bytes that are not durable yet. Default 64 MiB.
	MaxUncommitted uint64
	// ProduceWindowBytes limits the record batches that all leaders of the node replicate at the same time. Each
	// batch counts for 4 KiB more than its size, and each partition with such batches for 16 KiB. Further batches
	// wait, and their topics take turns. 0 means no limit. Default 4 MiB.
	ProduceWindowBytes int64

	// CheckpointBytes is how many bytes a replica applies between two checkpoints. Default 64 MiB.
	CheckpointBytes int64
	// SnapshotTimeout is how long the transfer of a snapshot to a follower can stand still before
	// the leader cancels it. Default 10 s.
	SnapshotTimeout time.Duration
	// CheckpointFiles is how many journal files a single group may keep in use before it has to
	// make a checkpoint. The journal also keeps up to this many released files for reuse. Default 4.
	CheckpointFiles int

	// CheckpointsAtOnce limits how many checkpoints the node makes at the same time to free journal
	// files. While many groups wait and the journal fills, the node makes up to 32 times as many. Default 4.
	CheckpointsAtOnce int
	// FrameBytes is the size at which a frame to another node is closed and a new one begins. A
	// message of that size, or of 64 KiB, gets a frame of its own. 0 means the default. Default 1 MiB; the
	// simulator uses 256 B to 1 MiB.
	FrameBytes int
	// OutboxBytes limits the size of all messages to one peer in one turn of the event loop. Beyond
	// the limit, the node first drops chunks of files, which the receiver requests again. If that is
	// not enough, it drops raft's append messages, which raft sends again. Default 64 MiB.
	OutboxBytes int
	// FetchBytes limits the total number of bytes that fetches read from the disk at the same time.
	// Reads beyond the limit wait for their turn. But if fetches without a FetchGroup alone would
	// exceed it, they get THROTTLING_QUOTA_EXCEEDED. Fetches that wait for more records may keep as
	// many bytes again. Default 64 MiB.
	FetchBytes int64
	// BacklogBytes limits how many bytes the logs of the node may have applied but not yet written
	// to the disk. Beyond the limit the node accepts no records until the disk has written enough
	// of them. Default 256 MiB.
	BacklogBytes int64
	// MaxOpenFiles limits the open files of all logs. When the limit is reached, the least recently
	// used file is closed before another one is opened. Default 512; the simulator uses 4 to 512.
	MaxOpenFiles int
	// IdleClose is how long an unused file of a log stays open. Default 10 s.
	IdleClose time.Duration

	// Ship limits the transfer of files from and to other nodes.
	Ship ship.Config
	// Lease lets the leaders on this node answer linearizable reads without a round trip. The
	// default is the zero value, which means no leases: each read waits until a majority has
	// confirmed that the leader still leads. lease.DefaultConfig() turns leases on. Leases are safe
	// only if the monotonic clock never stands still. The clock of a virtual machine does stand
	// still while the host pauses, migrates or snapshots the machine, and leaders on it may then
	// answer reads with outdated records. See package lease. The simulator runs some clusters
	// without leases, and others with a Lease.Promise of 20 to 100 ms.
	Lease lease.Config
	// Idle says when unused groups become quiescent, which means that their replicas neither tick
	// nor send heartbeats. The zero value means never. The node itself sets Idle.Key and Idle.Life.
	// Default quiet.DefaultConfig().
	Idle quiet.Config
	// StallAfter limits how long a write of the journal may take. If a write takes longer, the
	// leaders on this node hand over to nodes whose disks work. 0 means no limit. Default 2 s;
	// the simulator uses 0 to 1 s.
	StallAfter time.Duration
	// LostEvery is how long a node waits before it repeats something that may have failed, such as
	// the report that one of its replicas is lost. Default 1 s.
	LostEvery time.Duration
	// MovesAtOnce limits how many partitions of a managed cluster move at the same time because
	// their nodes drain or were removed. Partitions that an operator has reassigned count towards
	// the limit, but are never delayed by it. A move that cannot end with the nodes that are left
	// does not count. 0 means that the controller moves no partition. Default 8.
	MovesAtOnce int
	// VoterSilence is how long a voter of the metadata group may be silent. After that, a learner
	// on another node replaces it as a voter. 0 means that no voter is replaced. Default 1 min;
	// the simulator uses 3 s.
	VoterSilence time.Duration
	// LeadersAtOnce limits how many partitions a node of a managed cluster hands over to their
	// preferred leaders each second. 0 means none. Default 32.
	LeadersAtOnce int
	// Rebalance makes the controller of a managed cluster move partitions until they are spread
	// evenly, for example after a node has joined. At most MovesAtOnce partitions move at the same
	// time. Rebalance also undoes a placement that an operator has chosen. Default false.
	Rebalance bool
	// RepairEvery is how long a node waits before its next attempt to repair a damaged file, if no
	// other replica had an undamaged copy. Default 1 min; the simulator uses 1 s.
	RepairEvery time.Duration
	// RetentionEvery is how often leaders check which old records can be deleted. Default 30 s;
	// the simulator uses 1 s.
	RetentionEvery time.Duration
	// ScrubBytes is how many bytes the node reads each second to find damage in its files. 0 turns
	// these reads off. Default 8 MiB; the simulator uses 0 to 1 MiB.
	ScrubBytes int64
	// ScrubEvery is the minimum time from the start of one scrub of all files to the start of the
	// next. Default 1 h; the simulator uses 2 s.
	ScrubEvery time.Duration

	Journal journal.Config
	// Log has the settings of new logs in a static cluster. They are fixed when a log is formatted.
	Log          wal.Settings
	LogTailBytes int // how many of the newest bytes of each log stay in memory; default 4 MiB
	// LogTailsBytes limits the memory for the newest records of all logs together. It must not be
	// less than the limit for a single log, LogTailBytes. Beyond LogTailsBytes, the records of the
	// least recently used log are dropped from memory, and are read from the disk when they are
	// needed. Default 256 MiB; in the simulator 2 * LogTailBytes.
	LogTailsBytes int64
	// ZeroBytes is how many bytes beyond the end of an unreplicated log are filled with zeros in
	// advance, because a sync is faster if the file does not grow. If each sync covers many bytes,
	// the zeros would take more time than they save, and the log writes none. Default 4 MiB.
	ZeroBytes int64

	// StateVersion is the newest version of the rules of the state machines that this program knows, if a
	// user's program counts them. Node.StateVersion says which version all nodes know. Default 0.
	StateVersion uint64
	// Program is a text of some kilobytes at most, with which a user's program describes itself to the other nodes: see
	// Node.PeerPrograms. Default: none.
	Program string
	// NewMachine makes the state machine of a partition. If NewMachine is nil, each partition is a
	// log.
	NewMachine func(MachineSpec) machine.StateMachine
	// StateTopic names the topic of a managed cluster over whose partitions a program spreads its keys. The
	// controller refuses to delete it or to add partitions, and gives it up to three replicas when nodes join.
	// Default: none.
	StateTopic string
}

const (
	defaultFrameBytes      = 1 << 20
	defaultConsumerSession = 45 * time.Second
)

// DefaultConfig returns a configuration with all defaults. The caller has to set Cluster, Node and
// Topology.
func DefaultConfig() Config {
	return Config{
		Tick: 50 * time.Millisecond, ElectionTicks: 10, ISRLag: 10 * time.Second,
		MaxBatchBytes: 1 << 20, MaxAhead: time.Hour, MaxFetchBytes: 4 << 20, MaxWaiters: 10_000,
		ProduceTimeout: 30 * time.Second, ConsumerSession: defaultConsumerSession,
		MaxTransactionTimeout: 15 * time.Minute, TransactionalIDExpiry: 7 * 24 * time.Hour,
		MaxInflight: 256, MaxInflightByte: 8 << 20, MaxUncommitted: 64 << 20, ProduceWindowBytes: 4 << 20,
		CheckpointBytes: 64 << 20, CheckpointFiles: 4, SnapshotTimeout: 10 * time.Second,
		CheckpointsAtOnce: 4, FrameBytes: defaultFrameBytes, OutboxBytes: 64 << 20, FetchBytes: 64 << 20, BacklogBytes: 256 << 20,
		MaxOpenFiles: 512, IdleClose: 10 * time.Second,
		Idle: quiet.DefaultConfig(), StallAfter: 2 * time.Second,
		MovesAtOnce: 8, VoterSilence: time.Minute, LeadersAtOnce: 32,
		LostEvery: time.Second, RepairEvery: time.Minute, RetentionEvery: 30 * time.Second,
		ScrubBytes: 8 << 20, ScrubEvery: time.Hour,
		Journal:      journal.DefaultConfig(),
		Log:          wal.Settings{SegmentBytes: 64 << 20, IndexIntervalBytes: 4 << 10, MaxBatchBytes: 1 << 20, ProducerExpiryMs: 24 * 60 * 60 * 1000},
		LogTailBytes: 4 << 20, LogTailsBytes: 256 << 20,
		ZeroBytes: 4 << 20,
	}
}

// ErrConfig is wrapped by every error of Config.Validate.
var ErrConfig = errors.New("engine: bad configuration")

// Validate returns an error that names the first invalid field, or nil.
func (c *Config) Validate() error {
	switch {
	case c.Cluster == 0:
		return fmt.Errorf("%w: Cluster is 0; choose a cluster id", ErrConfig)
	case c.Node == 0:
		return fmt.Errorf("%w: Node is 0; node ids start at 1", ErrConfig)
	case c.Tick <= 0 || c.ElectionTicks < 2:
		return fmt.Errorf("%w: Tick %v, ElectionTicks %d; need more than 0 and at least 2", ErrConfig, c.Tick, c.ElectionTicks)
	case c.ISRLag < c.Tick:
		return fmt.Errorf("%w: ISRLag %v is shorter than a tick (%v)", ErrConfig, c.ISRLag, c.Tick)
	case c.MaxBatchBytes <= 0 || int64(c.MaxBatchBytes) > int64(math.MaxInt32):
		return fmt.Errorf("%w: MaxBatchBytes %d; need 1 to %d", ErrConfig, c.MaxBatchBytes, math.MaxInt32)
	case c.MaxBatchBytes+entryOverhead > c.Journal.MaxBatchBytes:
		return fmt.Errorf("%w: MaxBatchBytes %d does not fit Journal.MaxBatchBytes %d", ErrConfig, c.MaxBatchBytes, c.Journal.MaxBatchBytes)
	case int64(c.MaxBatchBytes) > c.Log.MaxBatchBytes:
		return fmt.Errorf("%w: MaxBatchBytes %d is more than new logs take, Log.MaxBatchBytes %d", ErrConfig, c.MaxBatchBytes, c.Log.MaxBatchBytes)
	case c.ConsumerSession != 0 && c.ConsumerSession < time.Second:
		return fmt.Errorf("%w: ConsumerSession %v; need at least 1s", ErrConfig, c.ConsumerSession)
	case c.OffsetRetention < 0:
		return fmt.Errorf("%w: OffsetRetention %v; need 0 or more", ErrConfig, c.OffsetRetention)
	case c.MaxTransactionTimeout < 0 || c.TransactionalIDExpiry < 0:
		return fmt.Errorf("%w: MaxTransactionTimeout %v, TransactionalIDExpiry %v; need 0 or more", ErrConfig, c.MaxTransactionTimeout, c.TransactionalIDExpiry)
	case c.FirstTransactionEpoch < 0 || c.FirstTransactionEpoch >= math.MaxInt16:
		return fmt.Errorf("%w: FirstTransactionEpoch %d; need 0 to %d",
			ErrConfig, c.FirstTransactionEpoch, math.MaxInt16-1)
	case c.MaxTransactionalIDs < 0 || c.MaxTransactionalIDs > transactions.MostIDs:
		return fmt.Errorf("%w: MaxTransactionalIDs %d; need 0 to %d", ErrConfig, c.MaxTransactionalIDs, transactions.MostIDs)
	case c.FrameBytes < 0:
		return fmt.Errorf("%w: FrameBytes %d; need 0 or more", ErrConfig, c.FrameBytes)
	case c.MaxInflightByte < uint64(cmp.Or(c.FrameBytes, defaultFrameBytes)):
		return fmt.Errorf("%w: MaxInflightByte %d is less than one message, %d", ErrConfig, c.MaxInflightByte, cmp.Or(c.FrameBytes, defaultFrameBytes))
	case c.CheckpointsAtOnce < 1:
		return fmt.Errorf("%w: CheckpointsAtOnce %d; need at least 1", ErrConfig, c.CheckpointsAtOnce)
	case c.CheckpointFiles < 1:
		return fmt.Errorf("%w: CheckpointFiles %d; need at least 1", ErrConfig, c.CheckpointFiles)
	case c.MaxWaiters <= 0 || c.MaxInflight <= 0 || c.MaxUncommitted == 0 || c.CheckpointBytes <= 0 || c.MaxFetchBytes <= 0:
		return fmt.Errorf("%w: a limit is 0; every limit must be set", ErrConfig)
	}
	if err := c.validateStorage(); err != nil {
		return err
	}
	if err := c.Journal.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if err := c.Log.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return c.Topology.validate(c.Node)
}

// validateStorage checks the fields about storage, transfers and repair.
func (c *Config) validateStorage() error {
	switch {
	case c.OutboxBytes <= 0 || c.FetchBytes <= 0 || c.BacklogBytes <= 0 || c.MaxOpenFiles <= 0:
		return fmt.Errorf("%w: OutboxBytes, FetchBytes, BacklogBytes or MaxOpenFiles is 0; every limit must be set", ErrConfig)
	case c.SnapshotTimeout <= 0 || c.IdleClose <= 0 || c.LostEvery <= 0 || c.RepairEvery <= 0 || c.RetentionEvery <= 0:
		return fmt.Errorf("%w: SnapshotTimeout, IdleClose, LostEvery, RepairEvery or RetentionEvery is 0; every time must be set", ErrConfig)
	case c.LogTailsBytes < int64(c.LogTailBytes):
		return fmt.Errorf("%w: LogTailsBytes %d is less than one tail, LogTailBytes %d", ErrConfig, c.LogTailsBytes, c.LogTailBytes)
	case c.MovesAtOnce < 0 || c.LeadersAtOnce < 0:
		return fmt.Errorf("%w: MovesAtOnce %d, LeadersAtOnce %d; need 0 or more", ErrConfig, c.MovesAtOnce, c.LeadersAtOnce)
	case c.VoterSilence < 0:
		return fmt.Errorf("%w: VoterSilence %v; need 0 or more", ErrConfig, c.VoterSilence)
	case c.ProduceWindowBytes < 0:
		return fmt.Errorf("%w: ProduceWindowBytes %d; need 0 or more", ErrConfig, c.ProduceWindowBytes)
	case c.ZeroBytes < 0:
		return fmt.Errorf("%w: ZeroBytes %d; need 0 or more", ErrConfig, c.ZeroBytes)
	case c.ScrubBytes < 0 || c.ScrubBytes > 0 && c.ScrubEvery <= 0:
		return fmt.Errorf("%w: ScrubBytes %d, ScrubEvery %v; need 0 or more, and more than 0", ErrConfig, c.ScrubBytes, c.ScrubEvery)
	}
	if err := c.Ship.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if c.Lease != (lease.Config{}) {
		if err := c.Lease.Validate(); err != nil {
			return fmt.Errorf("%w: %w", ErrConfig, err)
		}
	}
	if c.StallAfter < 0 {
		return fmt.Errorf("%w: StallAfter %v; need 0 or more", ErrConfig, c.StallAfter)
	}
	if idle := c.idle(1); idle.IdleAfter != 0 {
		if err := idle.Validate(); err != nil {
			return fmt.Errorf("%w: %w", ErrConfig, err)
		}
	}
	return nil
}

// idle returns the configuration of package quiet for this node. The parameter `life` identifies
// the present process of the node.
func (c *Config) idle(life uint64) quiet.Config {
	idle := c.Idle
	idle.Key, idle.Life = c.Cluster, life
	return idle
}

// entryOverhead is an upper limit for the bytes that are added to a batch when it becomes a command
// and then an entry of the journal.
const entryOverhead = 1 << 10

func (t *Topology) validate(self env.NodeID) error {
	if t.managed() && len(t.Partitions) > 0 {
		return fmt.Errorf("%w: Topology has Metadata and %d Partitions; a managed cluster creates its topics by Node.Administer", ErrConfig, len(t.Partitions))
	}
	nodes := map[env.NodeID]bool{}
	for _, n := range t.Nodes {
		if n.ID == 0 || nodes[n.ID] {
			return fmt.Errorf("%w: node id %d is zero or listed twice", ErrConfig, n.ID)
		}
		nodes[n.ID] = true
	}
	if !nodes[self] {
		return fmt.Errorf("%w: node %d is not in the topology", ErrConfig, self)
	}
	for i, r := range t.Metadata {
		if r.Node == 0 || r.ID == 0 || slices.ContainsFunc(t.Metadata[:i], func(o ReplicaInfo) bool { return o.Node == r.Node || o.ID == r.ID }) {
			return fmt.Errorf("%w: Metadata: replica %d on node %d: zero or listed twice", ErrConfig, r.ID, r.Node)
		}
	}
	groups, names := map[env.GroupID]bool{}, map[topicPartition]bool{}
	for _, p := range t.Partitions {
		if p.Group == 0 || groups[p.Group] {
			return fmt.Errorf("%w: %s/%d: group id %d is zero or used twice", ErrConfig, p.Topic, p.Partition, p.Group)
		}
		name := topicPartition{p.Topic, p.Partition}
		if names[name] {
			return fmt.Errorf("%w: %s/%d is listed twice", ErrConfig, p.Topic, p.Partition)
		}
		groups[p.Group], names[name] = true, true
		if err := p.validate(nodes); err != nil {
			return err
		}
	}
	return nil
}

func (p *Partition) validate(nodes map[env.NodeID]bool) error {
	if len(p.Replicas) == 0 || p.MinISR < 1 || p.MinISR > len(p.Replicas) {
		return fmt.Errorf("%w: %s/%d: min ISR %d with %d replicas; need 1 to the number of replicas", ErrConfig, p.Topic, p.Partition, p.MinISR, len(p.Replicas))
	}
	if p.Unreplicated && len(p.Replicas) != 1 {
		return fmt.Errorf("%w: %s/%d: unreplicated with %d replicas; need 1", ErrConfig, p.Topic, p.Partition, len(p.Replicas))
	}
	if p.RetentionBytes < 0 || p.RetentionMs < 0 {
		return fmt.Errorf("%w: %s/%d: retention of %d bytes, %d ms; need 0 or more", ErrConfig, p.Topic, p.Partition, p.RetentionBytes, p.RetentionMs)
	}
	var ids []env.ReplicaID
	var on []env.NodeID
	for _, r := range p.Replicas {
		if !nodes[r.Node] || r.ID == 0 || slices.Contains(ids, r.ID) || slices.Contains(on, r.Node) {
			return fmt.Errorf("%w: %s/%d: replica %d on node %d: unknown node, zero id, or listed twice", ErrConfig, p.Topic, p.Partition, r.ID, r.Node)
		}
		ids, on = append(ids, r.ID), append(on, r.Node)
	}
	return nil
}

// on returns the id of the partition's replica on a node, or 0 if the node has none.
func (p *Partition) on(node env.NodeID) env.ReplicaID {
	for _, r := range p.Replicas {
		if r.Node == node {
			return r.ID
		}
	}
	return 0
}

func (c *Config) servesKafka() bool { return c.KafkaAddress != "" || len(c.KafkaListeners) > 0 }
