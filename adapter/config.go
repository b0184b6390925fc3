package adapter

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/internal/input"
)

// Config is one node's configuration file. In a static cluster, the settings `cluster`, `nodes` and
// `topics` must be the same on all nodes. In a managed cluster (see FirstNodes), `cluster` and
// `firstNodes` must be the same. Other settings may differ between nodes, unless their comments say
// otherwise.
type Config struct {
	// Cluster is the id of the cluster, any number except 0. It prevents clusters from being
	// mixed up: a node refuses data directories and peers of another cluster.
	Cluster uint64 `yaml:"cluster"`

	// Node is the id of this node. The list `nodes` must contain it.
	Node uint64 `yaml:"node"`

	// Data is the data directory. A relative path starts at the directory of the configuration
	// file.
	Data string `yaml:"data"`

	// Listen is the address (host:port) at which the node accepts connections from peers and
	// clients. Default: the address that the list `nodes` has for this node.
	Listen string `yaml:"listen,omitempty"`

	// Admin is the address (host:port) at which the node serves /healthz, /readyz, /metrics,
	// /status and a page with the cluster's state over HTTP. For the last two, other machines need
	// openConsole. Default: none, they are not served.
	Admin string `yaml:"admin,omitempty"`

	// OpenConsole shows the console and /status to everybody who reaches the address in `admin`. They
	// have no login, and show topics, users and hosts. A node that lets everybody in (see
	// security.authentication) always shows them. Default: false, they answer only at a loopback address.
	OpenConsole bool `yaml:"openConsole,omitempty"`

	// AdminNames are further host names under which browsers may open the console and /status, such
	// as that of a proxy. Other names are refused if `admin` is a loopback address, or if this list is
	// not empty. IP addresses and the node's own names always work. Default: none.
	AdminNames []string `yaml:"adminNames,omitempty,flow"`

	// Kafka is the address (host:port) at which the node serves Kafka clients. Default: none, so
	// the node does not serve Kafka clients.
	Kafka string `yaml:"kafka,omitempty"`

	// KafkaAdvertised is the address (host:port) that Kafka clients get for this node. They must be
	// able to reach it. Default: the address in `kafka`.
	KafkaAdvertised string `yaml:"kafkaAdvertised,omitempty"`

	// AutoCreateTopics lets a Kafka client create a topic by using it, if the client allows that and has the
	// right to create the topic. It needs a managed cluster, and should be the same on all nodes. Default: false,
	// the node only logs the name that was asked for.
	AutoCreateTopics bool `yaml:"autoCreateTopics,omitempty"`

	// KafkaListeners are further ports for Kafka clients, each with its own advertised address, TLS and logins.
	// Every node needs listeners with the same names. They also work without `kafka`. Default: none.
	KafkaListeners []KafkaListenerConfig `yaml:"kafkaListeners,omitempty"`

	// TLS secures the connections of clients and other nodes. Default: connections are not
	// encrypted.
	TLS TLSConfig `yaml:"tls,omitempty"`

	// Log is the lowest severity that is logged: debug, info, warn or error. Default: info.
	Log string `yaml:"log,omitempty"`

	// Nodes lists the nodes of the cluster. A static cluster needs all of them. In a managed
	// cluster this node and a few others are enough: the node requests the full list from them.
	Nodes []NodeConfig `yaml:"nodes"`

	// FirstNodes are the ids of the nodes that a managed cluster started with. The list must be
	// the same on all nodes, including those that joined later, and must never change. In a
	// managed cluster, the commands "adapter topic", "adapter node" and "adapter partition"
	// change topics, nodes and placement at run time. A cluster without firstNodes is static.
	FirstNodes []uint64 `yaml:"firstNodes,omitempty,flow"`

	// Topics lists all topics of a static cluster. Their partitions are placed on the nodes
	// round-robin, in the order of this list. The placement is fixed when the nodes are
	// formatted.
	Topics []TopicConfig `yaml:"topics,omitempty"`

	// Security says who may use the node.
	Security SecurityConfig `yaml:"security,omitempty"`

	// Tuning changes limits and timeouts. Most clusters do not need it.
	Tuning TuningConfig `yaml:"tuning,omitempty"`

	// NewMachine creates the state machine of each partition. If it is nil, a partition is a
	// log of records. NewMachine has no key in the configuration file, because only programs that embed
	// a node set it (see embed.go).
	NewMachine NewMachine `yaml:"-"`
	// StateVersion is the newest version of the state machine's rules that the program knows (see
	// engine.Config). It has no key in the configuration file, for the same reason.
	StateVersion uint64 `yaml:"-"`
	// StateTopic is set by package lockstep (see engine.Config). With it, RunFormatted uses Cluster and
	// FirstNodes only if the cluster is new.
	StateTopic string `yaml:"-"`
	// Program is engine.Config.Program.
	Program string `yaml:"-"`
	// CannotServe lets such a program add reasons to those of Node.CannotServe. It is called on the event loop, and
	// may be nil.
	CannotServe func(*engine.Node) error `yaml:"-"`
	// Metrics are served at /metrics, next to those of the node.
	Metrics []prometheus.Collector `yaml:"-"`

	// awaitFirst makes a node with an empty log ask the other nodes whether the cluster is new, or
	// whether this node has lost its disk (see ServeFormatted).
	awaitFirst bool
	states     statesNode
	otherNodes int // number of other nodes in this process; all of them share its file descriptors
}

// NodeConfig describes one node of the cluster.
type NodeConfig struct {
	// ID is any number except 0. In a managed cluster, and in any cluster that serves Kafka
	// clients, the maximum is 2147483647. A new node must never get the id of an earlier one. Only a
	// replacement for a lost disk or machine keeps the id (see "adapter format --replace").
	ID uint64 `yaml:"id"`

	// Address is the address (host:port) at which peers and clients reach the node.
	Address string `yaml:"address"`

	// Rack names the failure domain of the node, such as a rack or an availability zone. A managed
	// cluster spreads the replicas of a partition over racks. Default: none. All nodes without this
	// setting count as one rack.
	Rack string `yaml:"rack,omitempty"`
}

// TopicConfig describes one topic of a static cluster.
type TopicConfig struct {
	// Name consists of 1 to 249 letters, digits, dots, underscores and hyphens.
	Name string `yaml:"name"`

	// Partitions is the number of partitions. Default: 1.
	Partitions int `yaml:"partitions,omitempty"`

	// Replicas is the number of replicas of each partition, each on a different node. Default:
	// 3, or the number of nodes if there are fewer.
	Replicas int `yaml:"replicas,omitempty"`

	// MinISR is the minimum number of in-sync replicas on which a record must be durable before
	// it is acknowledged. Default: a majority of the replicas.
	MinISR int `yaml:"minISR,omitempty"`

	// Unreplicated gives each partition a single copy without a raft group, so a lost disk
	// means lost records. It requires replicas to be 1, which is then the default. It is fixed
	// when the node is formatted.
	Unreplicated bool `yaml:"unreplicated,omitempty"`

	// RetentionBytes is the size above which the oldest records of a partition may be deleted. It
	// can be raised or removed later, but a value below the one with which the node was formatted has
	// no effect. Default: 0, no limit by size.
	RetentionBytes int64 `yaml:"retentionBytes,omitempty"`

	// Retention is the age above which records may be deleted, measured by their timestamps. It can
	// be raised or removed later, but a value below the one with which the node was formatted has no
	// effect. Default: 0, no limit by age.
	Retention Duration `yaml:"retention,omitempty"`
}

// TuningConfig holds limits and timeouts. A value of 0 selects the default, which is given with
// each field. Sizes are in bytes, or have a unit, such as 8MiB or 8MB.
type TuningConfig struct {
	// Tick is raft's unit of time. It should be the same on all nodes: if the tick of a leader
	// is many times as long as that of its followers, they consider the leader dead. Default:
	// 50ms.
	Tick Duration `yaml:"tick,omitempty"`

	// ElectionTicks is the minimum number of ticks that a replica waits for a message from a leader
	// before it starts an election. It waits less if the connection to the leader's node closes.
	// Default: 10.
	ElectionTicks int `yaml:"electionTicks,omitempty"`

	// ISRLag is how long a follower may lag behind before it is removed from the in-sync
	// replicas. In a managed cluster, it becomes the replica.lag.time.max.ms of new topics, and existing
	// topics keep theirs. Default: 10s.
	ISRLag Duration `yaml:"isrLag,omitempty"`

	// Leases lets leaders answer linearizable reads on their own, which saves a round trip to
	// the other nodes. Enable it only on machines that are never paused. While a cloud or a
	// hypervisor pauses, migrates or snapshots a virtual machine, its clock stands still, and a
	// leader that has been replaced in the meantime may return outdated data. No data is lost,
	// and writes are not affected. Default: false, a majority of the replicas confirms each
	// read.
	Leases bool `yaml:"leases,omitempty"`

	// ProduceTimeout limits how long a produce request waits for its acknowledgement if the
	// client sets no timeout. Default: 30s.
	ProduceTimeout Duration `yaml:"produceTimeout,omitempty"`

	// ConsumerSession is the session timeout of consumer groups whose partitions the cluster
	// assigns (group.protocol=consumer). A consumer that sends no heartbeat for this time is
	// removed from its group. The value should be the same on all nodes, and must be at least 1s.
	// The interval between heartbeats is 5s, or a third of ConsumerSession if that is shorter.
	// Default: 45s.
	ConsumerSession Duration `yaml:"consumerSession,omitempty"`

	// MaxTransactionTimeout is the longest transaction.timeout.ms that a producer may have. An abandoned
	// transaction holds up readers of committed records for its timeout. The value should be the same on
	// all nodes. Default: 15m.
	MaxTransactionTimeout Duration `yaml:"maxTransactionTimeout,omitempty"`

	// TransactionalIDExpiry is how long a transactional id is remembered after its last transaction. The
	// value should be the same on all nodes. Default: 168h.
	TransactionalIDExpiry Duration `yaml:"transactionalIdExpiry,omitempty"`

	// MaxBatchBytes is the size of the largest record batch. It should be the same on all nodes.
	// While the values differ, the smallest value among the nodes of a partition applies to that
	// partition. In a managed cluster, a value above the default becomes the max.message.bytes of new
	// topics, and existing topics keep theirs. Default: 1 MiB.
	MaxBatchBytes int `yaml:"maxBatchBytes,omitempty"`

	// MaxFetchBytes is the size of the largest response to a fetch. A single batch that is
	// larger is still returned. Default: 4 MiB.
	MaxFetchBytes int `yaml:"maxFetchBytes,omitempty"`

	// MaxWaiters is the number of requests that may wait in each partition, for example for new
	// records. Default: 10000.
	MaxWaiters int `yaml:"maxWaiters,omitempty"`

	// CheckpointBytes is how much a replica applies between two checkpoints. Default: 64 MiB.
	CheckpointBytes int64 `yaml:"checkpointBytes,omitempty"`

	// CheckpointFiles is how many journal files a single partition may keep in use before it
	// has to write a checkpoint. The journal also keeps up to this many released files for reuse, unless
	// the disk is full. Default: 4.
	CheckpointFiles int `yaml:"checkpointFiles,omitempty"`

	// SegmentBytes is the size of a log's segment files in a static cluster. It is fixed when a
	// node is formatted, and formatting fails unless it is the same on all nodes. In a managed
	// cluster each topic has the setting segment.bytes instead. Default: 64 MiB.
	SegmentBytes int64 `yaml:"segmentBytes,omitempty"`

	// JournalFileBytes is the size of a journal file. Default: 64 MiB.
	JournalFileBytes int64 `yaml:"journalFileBytes,omitempty"`

	// LogTailBytes is how much of the end of each log is cached in memory for consumers.
	// Default: 4 MiB.
	LogTailBytes int `yaml:"logTailBytes,omitempty"`
	// LogTailsBytes limits the memory that the caches of all logs use together. Beyond it, the log
	// whose cache was least recently used drops its cache. Default: 256 MiB.
	LogTailsBytes int64 `yaml:"logTailsBytes,omitempty"`
	// RequestBytes limits the requests that are in progress, over all clients: the batches of
	// clients of this package until they are acknowledged, and each request of a Kafka client as its
	// bytes arrive. Beyond it, requests wait until there is room, except for small ones of Kafka clients.
	// Those that cannot wait are refused with THROTTLING_QUOTA_EXCEEDED. Kafka requests with many fields
	// need additional memory, which has a limit of its own with the same size (KafkaFieldBytes). So have gRPC
	// messages while they arrive (IncomingBytes, at least 16 MiB).
	// Default: 256 MiB.
	RequestBytes int64 `yaml:"requestBytes,omitempty"`
	// AnswerBytes limits the fetched records that clients have not received yet, over all clients.
	// Near it, Kafka clients get smaller answers. Beyond it, fetch requests are throttled. Default:
	// 256 MiB.
	AnswerBytes int64 `yaml:"answerBytes,omitempty"`

	// ZeroBytes is how many zeros are written after the data of an unreplicated partition. Later
	// records overwrite the zeros, so a sync does not have to update the file's length. Zeros are
	// never written beyond the maximum size of a segment. -1 means no zeros. Default: 4 MiB.
	ZeroBytes int64 `yaml:"zeroBytes,omitempty"`

	// JournalRetainBytes is how much of the journal is kept for followers that lag behind. A
	// follower that needs older entries receives a snapshot. Default: 512 MiB, or half of
	// journalMaxBytes if that is less.
	JournalRetainBytes int64 `yaml:"journalRetainBytes,omitempty"`

	// JournalMaxBytes is the size to which the journal may grow, not counting two spare files. If
	// checkpoints do not free enough space in it, produce requests are refused. The journal can
	// exceed this size in four cases, one of them without a bound: see
	// docs/reference/bounds.md#the-size-of-the-journal. In the worst case, a starting node reads the
	// whole journal. Default: 1 GiB.
	JournalMaxBytes int64 `yaml:"journalMaxBytes,omitempty"`

	// ProduceWindowBytes limits the record batches that the node's leaders replicate at the same time. Each
	// batch counts for 4 KiB more than its size, and each of their partitions for 16 KiB. Beyond it, batches
	// wait, and their topics take turns. Raise it if round trips between nodes are long. Default: 4 MiB.
	ProduceWindowBytes int64 `yaml:"produceWindowBytes,omitempty"`

	// BacklogBytes limits how many bytes may be applied but not yet written to the disk. Beyond it,
	// produce requests are refused. Default: 256 MiB.
	BacklogBytes int64 `yaml:"backlogBytes,omitempty"`

	// FetchBytes limits the total number of bytes that fetch requests read from the disk at the
	// same time. Beyond it, reads wait for their turn. Fetches that wait for more records may keep as
	// many bytes again; further ones are answered early. Default: 64 MiB.
	FetchBytes int64 `yaml:"fetchBytes,omitempty"`

	// OutboxBytes limits the size of all messages to one peer in one turn of the event loop.
	// Beyond it, the node drops messages that can be sent again later. Default: 64 MiB.
	OutboxBytes int `yaml:"outboxBytes,omitempty"`

	// MaxOpenFiles is the number of log files that may be open at once. Beyond it, the least
	// recently used one is closed. It is never more than about half of the open files that the operating system
	// allows the process. Default: 32768.
	MaxOpenFiles int `yaml:"maxOpenFiles,omitempty"`

	// IdleClose is how long an unused log file stays open. Default: 10s.
	IdleClose Duration `yaml:"idleClose,omitempty"`

	// ShipSendBytes is the maximum speed, in bytes per second, at which the node sends files to
	// other nodes for snapshots and repairs. It is lifted for a snapshot that commits wait for. Default: 64 MiB.
	ShipSendBytes int64 `yaml:"shipSendBytes,omitempty"`

	// ShipReceiveBytes is the maximum speed, in bytes per second, at which the node receives files
	// from other nodes for snapshots and repairs. It is lifted for a snapshot that commits wait for. Default: 64 MiB.
	ShipReceiveBytes int64 `yaml:"shipReceiveBytes,omitempty"`

	// StageBytes is the size of the largest snapshot that the node accepts. Default: 0, no
	// limit.
	StageBytes int64 `yaml:"stageBytes,omitempty"`

	// ScrubBytes is how many bytes per second are read to verify the files on the disk. -1
	// disables it. Default: 8 MiB.
	ScrubBytes int64 `yaml:"scrubBytes,omitempty"`

	// ScrubEvery is the minimum time from the start of one verification of all files to the
	// start of the next. Default: 1h.
	ScrubEvery Duration `yaml:"scrubEvery,omitempty"`

	// RetentionEvery is how often leaders check for records that may be deleted. Default: 30s.
	RetentionEvery Duration `yaml:"retentionEvery,omitempty"`

	// SendQueueBytes limits the size of each queue of messages for another node. There are three
	// queues for each node: for urgent messages, log entries and snapshots. Default: 16 MiB.
	SendQueueBytes int `yaml:"sendQueueBytes,omitempty"`
}

// Duration is a time.Duration that is written as "50ms", "10s" or "7d".
type Duration time.Duration

// UnmarshalText parses a duration such as "50ms".
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := input.Duration(string(text))
	if err != nil {
		return err
	}
	*d = Duration(v)
	return nil
}

// MarshalText formats the duration, for example as "50ms".
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// writeSlack is the maximum number of bytes that a journal entry needs in addition to its batch.
const writeSlack = 64 << 10

// Engine returns the configuration of the engine. The partitions of a static cluster get their ids
// in the order of the configured topics. All nodes must list the same topics in the same order, so
// that they use the same ids.
func (c *Config) Engine() engine.Config {
	e := engine.DefaultConfig()
	e.Cluster, e.Node, e.Topology = c.Cluster, env.NodeID(c.Node), c.topology()
	e.Program = c.Program
	e.NewMachine, e.StateVersion = c.NewMachine, c.StateVersion
	e.KafkaAddress, e.KafkaListeners = c.announcedAddresses()
	e.StateTopic = c.StateTopic
	t := &c.Tuning
	set(&e.Tick, time.Duration(t.Tick))
	set(&e.ElectionTicks, t.ElectionTicks)
	set(&e.ISRLag, time.Duration(t.ISRLag))
	e.NewTopics = c.newTopics()
	if t.Leases {
		e.Lease = lease.DefaultConfig()
	}
	set(&e.ProduceTimeout, time.Duration(t.ProduceTimeout))
	set(&e.ConsumerSession, time.Duration(t.ConsumerSession))
	set(&e.MaxTransactionTimeout, time.Duration(t.MaxTransactionTimeout))
	set(&e.TransactionalIDExpiry, time.Duration(t.TransactionalIDExpiry))
	set(&e.MaxBatchBytes, t.MaxBatchBytes)
	set(&e.Log.MaxBatchBytes, int64(t.MaxBatchBytes))
	set(&e.MaxFetchBytes, t.MaxFetchBytes)
	set(&e.MaxWaiters, t.MaxWaiters)
	set(&e.CheckpointBytes, t.CheckpointBytes)
	set(&e.CheckpointFiles, t.CheckpointFiles)
	set(&e.Log.SegmentBytes, t.SegmentBytes)
	set(&e.Journal.FileBytes, t.JournalFileBytes)
	set(&e.LogTailBytes, t.LogTailBytes)
	set(&e.LogTailsBytes, t.LogTailsBytes)
	t.setStorage(&e)
	// Journal.MaxBatchBytes is the maximum size of a write to the journal. A write must fit into a
	// journal file, and the largest record batch must fit into a write.
	e.Journal.MaxBatchBytes = max(int(min(int64(e.Journal.MaxBatchBytes), e.Journal.FileBytes/4)), e.MaxBatchBytes+writeSlack)
	return e
}

// setStorage sets the limits for the journal, memory, open files and the transfer of files between
// nodes, and the settings of the scrub and of retention. Only the method Config.Engine calls it.
func (t *TuningConfig) setStorage(e *engine.Config) {
	set(&e.Journal.MaxBytes, t.JournalMaxBytes)
	e.Journal.RetainBytes = min(e.Journal.RetainBytes, e.Journal.MaxBytes/2)
	set(&e.Journal.RetainBytes, t.JournalRetainBytes)
	set(&e.ProduceWindowBytes, t.ProduceWindowBytes)
	set(&e.BacklogBytes, t.BacklogBytes)
	set(&e.FetchBytes, t.FetchBytes)
	set(&e.OutboxBytes, t.OutboxBytes)
	e.MaxOpenFiles = cmp.Or(t.MaxOpenFiles, mostOpenFiles) // shareDescriptors lowers it
	set(&e.IdleClose, time.Duration(t.IdleClose))
	set(&e.Ship.SendBytes, t.ShipSendBytes)
	set(&e.Ship.ReceiveBytes, t.ShipReceiveBytes)
	set(&e.Ship.StageBytes, t.StageBytes)
	set(&e.ScrubEvery, time.Duration(t.ScrubEvery))
	set(&e.RetentionEvery, time.Duration(t.RetentionEvery))
	if set(&e.ZeroBytes, t.ZeroBytes); t.ZeroBytes < 0 {
		e.ZeroBytes = 0
	}
	if set(&e.ScrubBytes, t.ScrubBytes); t.ScrubBytes < 0 {
		e.ScrubBytes = 0
	}
}

// set overwrites a default with a configured value, unless the configured value is zero.
func set[T comparable](field *T, value T) { *field = cmp.Or(value, *field) }
