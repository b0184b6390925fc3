package engine

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/clocks"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/admit"
	"github.com/lockstep-log/lockstep/engine/internal/crc"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/internal/reads"
	"github.com/lockstep-log/lockstep/engine/internal/rollback"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// ErrTopology is returned if the data directory was formatted for a different topology. For
// example, the configuration may now place different groups on this node. Or the configuration may
// now place the replicas of a group on different nodes.
var ErrTopology = errors.New("engine: the topology is not the one this directory was formatted with")

// Events are callbacks to the owner of a node. Each of them may be nil.
type Events struct {
	// Ready is called when recovery has ended and the node serves.
	Ready func()
	// Admit is called after the recovery of a node that has never taken part in its cluster. The
	// program that runs the node can then compare its configuration with that of the other nodes.
	// If it calls `done` with nil, the node takes part in the cluster. If it calls `done` with an
	// error, the node ends. The program must call `done` on the event loop, but not within Admit.
	Admit func(done func(error))
	// Failed is called when the node has stopped itself because of an error. This happens at most
	// once. The program that runs the node should end the process.
	Failed func(error)
	// Differs is called when the differences between this node's settings and those of the other
	// nodes have changed. Its argument is the list of all present differences. Once all settings
	// are equal, the list is empty.
	Differs func([]announce.Difference)
	// Nodes is called in a managed cluster when the list of nodes or one of their addresses
	// changes. The program that runs the node has to connect to them. A removed node stays in the
	// list as long as a group may need it.
	Nodes func([]NodeInfo)
	// SharesAddress is called when the list of nodes that announce the same address for Kafka clients
	// as this one has changed. Clients would reach one of these nodes instead of the others.
	SharesAddress func(with []env.NodeID)
	// KnowsCluster is called when the result of Node.KnowsCluster has changed. Kafka clients should
	// only be able to connect to the node while it is true.
	KnowsCluster func(bool)
}

// Node is one node of a cluster. All its methods must be called on its event loop.
type Node struct {
	cfg      Config
	env      env.Env
	events   Events
	tasks    env.Tasks
	journal  *journal.Journal
	idle     *replica.Idle // nil if replicas never quiesce
	ship     *ship.Ship
	pool     *wal.Pool
	tails    *wal.Tails
	rewrites env.Lock // held by the log that is compacted now

	checkpoints CheckpointStats
	dropped     drops.Counts
	disk        *watchedDisk // for the journal; all other parts use env.Disk

	// The lists `replicated` and `unreplicated` have the partitions of this node, sorted by group.
	// The map byGroup has only the replicated ones.
	replicated   []*partition
	unreplicated []*partition
	byGroup      map[env.GroupID]*partition
	// leftAs has an entry for each group that has left this node and may return: the last replica
	// id that this process used in the group. If the group does return, the new replica id must be
	// higher. Otherwise the node could get the old id again from a leader that has not learned of
	// the removal yet.
	leftAs  map[env.GroupID]env.ReplicaID
	ticking []*partition // replicated partitions that need ticks: see Node.needTicks

	byName  map[topicPartition]*Partition // all partitions of a static cluster
	managed *managed                      // nil in a static cluster

	// The node uses these fields in each turn of the event loop, or at each tick.
	turn    turn
	outbox  outbox
	sums    crc.Entries // of the entries that were received or proposed in this turn
	tick    env.Timer
	ticked  func() // Node.onTick as a function value, allocated once
	release journalRelease
	sweeps  periodic.Due // when unused files are closed next
	trims   periodic.Due // when retention deletes records next
	unread  periodic.Due // when unused memory for reads is freed next
	scrub   scrub

	verifying verifying

	removals periodic.Due // when the replicas of a static cluster ask next whether they were removed

	// These fields are for requests of clients.
	window      *admit.Window[produceCall]
	commands    commands
	reads       *reads.Queue
	readBuffers reads.Buffers
	opener      record.Opener // opens the batches of requests without record.Opened
	searches    searches      // searches by timestamp
	transfers   []transfer    // requests of clients to transfer leadership that are not answered yet
	forwarder   *forwarder

	// These fields have what this node knows about the processes, settings, clocks and free space of
	// the cluster's nodes.
	peers           *peers.Table
	memberLists     peers.Members // memory for Node.members
	rollback        *rollback.Detector
	announcing      announcing
	settings        settings
	clock           *clocks.Cluster
	space           space
	leaderTransfers leaderTransfers

	readiness *readiness.Tracker
	guide     *Guide
	begun     bool          // the node takes part in its cluster, or has done so before
	founds    bool          // the node was formatted with FormatFirst
	stopped   bool          // no task, timer or callback of the node runs any more
	stops     []func(error) // callbacks of Stop; not empty while the node stops
}

type topicPartition struct {
	topic     string
	partition int32
}

// Start begins to recover a node and returns at once. Events.Ready is called when the node serves.
func Start(e env.Env, cfg Config, events Events) *Node {
	n := newNode(e, cfg, events)
	n.tasks.Go("recover", func(t *env.Task) {
		if err := n.recover(t); err != nil {
			n.fail(err)
		}
	})
	return n
}

// newNode returns a node that has not started to recover.
func newNode(e env.Env, cfg Config, events Events) *Node {
	cfg.FrameBytes = cmp.Or(cfg.FrameBytes, defaultFrameBytes)
	n := &Node{
		cfg: cfg, env: e, events: events,
		byGroup: map[env.GroupID]*partition{}, leftAs: map[env.GroupID]env.ReplicaID{},
		byName: map[topicPartition]*Partition{},
	}
	n.peers = newPeers(n)
	n.disk = &watchedDisk{Disk: e.Disk, full: n.lackedRoom, fail: n.fail}
	n.env.Disk = retryingDisk{n.disk, n}
	n.forwarder = newForwarder(n.forwarderEnv())
	n.reads = reads.NewQueue(cfg.FetchBytes)
	n.window = admit.NewWindow[produceCall](admit.Config{
		WindowBytes: cfg.ProduceWindowBytes, MaxWaiting: cfg.MaxWaiters, Clock: e.Clock, Ready: n.Ready,
		Headroom: func(most int64) int64 { return n.journal.Headroom(most) }, // the journal is opened later
	})
	n.settings = newSettings(&n.cfg)
	n.clock = newClock(n)
	n.rollback = newDetector(n)
	n.turn.end, n.ticked, n.release.next = n.endTurn, n.onTick, n.onReleased
	for i := range cfg.Topology.Partitions {
		p := &n.cfg.Topology.Partitions[i]
		n.byName[topicPartition{p.Topic, p.Partition}] = p
	}
	if cfg.Topology.managed() {
		n.managed = newManaged(n)
	}
	view := newView(n)
	n.readiness = newReadiness(n, view)
	n.guide = newGuide(&n.cfg, view, guideEnvOf(n))
	return n
}

// Machine returns this node's state machine of a group, or nil if it has no replica of the group.
func (n *Node) Machine(g env.GroupID) machine.StateMachine {
	if p := n.byGroup[g]; p != nil {
		return p.machine
	}
	return nil
}

// Replica returns this node's replica of a group, or nil if it has none. It is meant for observers,
// such as the oracles of the simulator, which must not change the replica.
func (n *Node) Replica(g env.GroupID) *replica.Replica {
	if p := n.byGroup[g]; p != nil {
		return p.replica
	}
	return nil
}

// PartitionOf returns the topic and the number of the partition that a group of this node replicates. The topic is
// empty if the node does not know it, and for the metadata group. A Tracer may call it.
func (n *Node) PartitionOf(g env.GroupID) (topic string, number int32) {
	p := n.partitionOf(g)
	if p == nil || p.isMetadata() {
		return "", 0
	}
	return p.spec.Topic, p.spec.Partition
}

// groupsDir is the directory that has one directory for each state machine.
const groupsDir = "groups"

func machineDir(g env.GroupID) string { return groupsDir + "/" + strconv.FormatUint(uint64(g), 10) }

// members returns the members with which a partition's group begins, by ascending replica id.
func members(p *Partition) []membership.Member {
	out := make([]membership.Member, 0, len(p.Replicas))
	for i, r := range p.Replicas {
		out = append(out, membership.Member{ID: r.ID, Node: r.Node, Learner: i >= len(p.Replicas)-p.learners})
	}
	slices.SortFunc(out, func(a, b membership.Member) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

var (
	_ env.Receiver = (*Node)(nil)
	_ replica.Host = (*Node)(nil)
)
