package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/judge/groupmodel"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Topic is the topic that the load of a simulated cluster uses.
const Topic = clients.Topic

// Options are the parameters of a run that are not part of its schedule. Only LiftNs and the
// functions whose names begin with New change what happens in the run.
type Options struct {
	// Sink receives every recorded event, for a trace file.
	Sink func(sim.Event)

	// OnEvent receives every event that the oracles see, for a debug log. Its
	// slices are valid only during the call.
	OnEvent func(checker.Event)

	// Observer receives details of the run that are shown to people, such as the requests of clients.
	Observer Observer

	// LiftNs ends all faults at this virtual time, counted from the start of the run. Later faults
	// never begin. 0 means that the schedule alone decides.
	LiftNs int64

	// KeepHistory keeps the clients' operations in the Result if the run
	// passes. A failed run always has them.
	KeepHistory bool

	// WithoutPorcupine skips the library porcupine, which checks linearizability again after our
	// own check and takes about a twentieth of a run's time.
	WithoutPorcupine bool

	// NewWorkload makes the workload. If it is nil, the run uses NewLogLoad.
	NewWorkload func(World) Workload

	// NewMachine makes the state machine of each replica. If it is nil, the state machine is the
	// log, and the final content of the log is compared with what the clients wrote and read.
	NewMachine func(engine.MachineSpec) machine.StateMachine

	// NewGuests is set if other programs run on the machines in place of nodes. It is used in place of
	// NewWorkload.
	NewGuests func(World) Guests

	// network returns the network that a node uses instead of the simulated network n. Only tests
	// set it.
	network func(node env.NodeID, n env.Network) env.Network
}

// Cluster is one run: engine nodes on simulated machines, simulated clients,
// and the faults that strike them.
type Cluster struct {
	schedule Schedule
	options  Options
	topology engine.Topology

	k       *sim.Kernel
	net     *netmodel.Net
	entropy *entropy // replaces crypto/rand.Reader during the run
	hosts   []*host  // the index is the node id - 1
	groups  []*group // the index is the group id - 1
	loaded  []*group // the groups of the topic that the clients use, by partition
	// journals is the journal configuration of node 1. The oracles use its size limit for all
	// nodes, because the journals of all nodes have the same limit.
	journals journal.Config
	links    map[[2]netmodel.Addr]*link
	clocks   wrongClocks
	livelock oracles.Livelock
	hangs    bool // the run was ended because of a livelock
	load     Workload
	guests   Guests    // nil unless other programs run on the machines in place of nodes
	duties   []duty    // what the cluster was working on at the last look; empty while a fault is in force
	operator *operator // the operator of a managed cluster (Schedule.Managed), otherwise nil
	// steadySince is since when no fault is in force and no node joins or leaves; 0 if one does.
	steadySince sim.Time
	// consumers has the consumer groups of the load. It is nil until the load begins.
	consumers  *clients.Consumers
	admin      *clients.Administrator // nil unless the load has administrative requests
	followed   uint64                 // version of the metadata that was last copied to the groups
	groupModel *groupmodel.Model      // judges the coordinators of consumer groups; nil if the load has no groups

	active   []*activeFault
	flapping []*flapping
	swaps    []swap // present swaps of disks between nodes
	healed   bool   // the faults have ended
	lifted   bool   // Options.LiftNs has passed, so no fault begins any more
	strikes  []*Strike
	core     []*host // the nodes that were healed after the faults
	proof    string  // proof that no correct system could recover, or empty
	ended    bool    // the run has ended; no process is started any more

	underFaults oracles.UnderFaults
	// occurrences counts the events of each class since the load began. It is nil unless a fault waits for a rare one.
	occurrences map[eventClass]uint

	monitor    *checker.Monitor
	probes     *probes.Prober
	seq        uint64
	event      checker.Event // reused for every event that the oracles get
	set        []uint64      // reused for event.Set
	found      *runs.Findings
	sample     checker.Sample // reused for every sample that the oracles get
	sight      oracles.Sight  // reused for every look at a group
	logs       []checker.Log
	readable   bool // all logs could be read at the end of the run
	faults     map[string]int
	begun      []*Fault // the faults that began; a fault that struck several nodes at different times is listed once for each node
	count      counts
	electionNs []int64
	failoverNs []int64
	// These are the durations of failovers: disconnectedNs has those that began when the leader's
	// process ended, and silencedNs has those that began when the leader became unreachable.
	disconnectedNs, silencedNs []int64
	marks                      []Mark

	historyChecked map[string]uint64

	healedNs sim.Time
	// wholeNs is when all nodes were healed. If only a quorum is healed first, this is later than healedNs.
	wholeNs      sim.Time
	transactions *clients.Transactions // nil if the load has none

	takenNs  sim.Time // when an operator let the last node continue alone; 0 if this did not happen
	believed believed
	loadedNs sim.Time
	movedNs  sim.Time // when a partition was last created, or got other target nodes
	jobsNs   sim.Time // when the run last looked at the background jobs
	// askedNs says when each client has last sent a request to each node.
	askedNs  map[clientAnd[env.NodeID]]sim.Time
	searches map[clientAnd[env.GroupID]]search
	// passed has the commands of passRequests, by their numbers.
	passed []passedCommand
	// producerIDs has the producer ids that the nodes have given out.
	producerIDs map[int64]env.NodeID
}

// replicaStride is the distance between the replica ids of successive groups. It makes every replica
// id different from all node ids and from the replica ids of other groups. Code that confuses these
// ids therefore fails.
const replicaStride = 100

func newCluster(s Schedule, o Options) *Cluster {
	c := &Cluster{
		schedule: s, options: o, k: sim.New(s.Seed), entropy: new(entropy),
		links: map[[2]netmodel.Addr]*link{}, faults: map[string]int{}, producerIDs: map[int64]env.NodeID{},
		askedNs: map[clientAnd[env.NodeID]]sim.Time{}, searches: map[clientAnd[env.GroupID]]search{},
	}
	c.found = runs.NewFindings(c.k.Now)
	c.k.SetSink(o.Sink)
	c.k.SetInspector(c.inspect)
	c.net = netmodel.New(c.k, netmodel.Config{Default: c.linkConfig()})
	for n := range s.Nodes {
		h := newHost(c, env.NodeID(n+1))
		if n < s.Engine.SmallNodes {
			h.batchBytes = s.Engine.SmallBatchBytes
		}
		c.hosts = append(c.hosts, h)
		c.topology.Nodes = append(c.topology.Nodes, engine.NodeInfo{ID: env.NodeID(n + 1)})
	}
	for n := range s.Joiners {
		h := newHost(c, env.NodeID(s.Nodes+n+1))
		h.absent = true
		c.hosts = append(c.hosts, h)
	}
	if s.Managed {
		c.addMetadataGroup()
		c.operator = &operator{c: c, target: 1}
	}
	for i := range s.Partitions {
		if !s.Managed && o.NewGuests == nil {
			c.addGroup(i)
		}
	}
	c.journals = c.engineConfig(1).Journal
	for i := range s.Unreplicated {
		c.addUnreplicated(i)
	}
	if !s.Managed {
		c.loaded = c.groups
	}
	if clients.CountConsumers(&s.Workload) > 0 {
		c.groupModel = c.newGroupModel()
	}
	c.monitor = c.newMonitor()
	c.probes = probes.New(len(c.hosts), c.clients(), c.checkedGroups())
	return c
}

// addGroup adds the group of partition i, and places its replicas on consecutive nodes.
func (c *Cluster) addGroup(i int) {
	id := env.GroupID(i + 1)
	g := &group{id: id, lagNs: c.schedule.Engine.ISRLagNs, outage: outage{election: stopwatch{on: true, since: -1}}}
	g.differences = c.newDifferences()
	p := engine.Partition{Group: id, Topic: Topic, Partition: int32(i), MinISR: c.schedule.MinISR}
	p.RetentionBytes, p.RetentionMs = c.schedule.Engine.RetentionBytes, c.schedule.Engine.RetentionNs/million
	for k := range c.schedule.Replication {
		h := c.hosts[(i+k)%len(c.hosts)]
		r := engine.ReplicaInfo{Node: h.id, ID: env.ReplicaID(replicaStride*(i+1)) + env.ReplicaID(h.id)}
		p.Replicas = append(p.Replicas, r)
		g.members = append(g.members, &replica{group: g, host: h, id: r.ID})
	}
	g.part = p
	c.groups = append(c.groups, g)
	c.topology.Partitions = append(c.topology.Partitions, p)
}

// groupOf returns the group of a partition of the load's topic.
func (c *Cluster) groupOf(partition int32) *group { return c.loaded[partition] }

// topologyOf returns the topology that a node is configured with. If the topics are in the
// cluster's own metadata (Schedule.Managed), the topology has no partitions, only the nodes and the
// replicas of the metadata group.
func (c *Cluster) topologyOf(node env.NodeID) engine.Topology {
	t := c.topology
	if !c.schedule.Managed {
		return t
	}
	t.Partitions, t.Nodes = nil, slices.Clone(t.Nodes)
	if int(node) > c.schedule.Nodes {
		t.Nodes = append(t.Nodes, engine.NodeInfo{ID: node})
	}
	for i := range t.Nodes {
		if t.Nodes[i].ID == node {
			t.Nodes[i].Address, t.Nodes[i].Rack = c.hosts[node-1].address(), c.hosts[node-1].rack()
		}
	}
	return t
}

func (c *Cluster) attach(p *process) env.Network {
	n := c.net.Attach(p.host.id, p.loop.Do)
	if slices.ContainsFunc(c.schedule.Faults, func(f Fault) bool { return f.Kind == FrameLimit }) {
		n = &limited{Network: n, p: p}
	}
	if slices.ContainsFunc(c.schedule.Faults, func(f Fault) bool { return f.Kind == OldCopy }) {
		n = &witness{Network: n, p: p, heard: map[env.NodeID]uint64{}, accepted: map[env.NodeID]uint64{}}
	}
	if c.options.network != nil {
		n = c.options.network(p.host.id, n)
	}
	return c.observed(p, n)
}

// linkConfig returns the properties of a link without faults.
func (c *Cluster) linkConfig() netmodel.Link {
	n := &c.schedule.Network
	return netmodel.Link{
		Base: time.Duration(n.BaseNs), Jitter: time.Duration(n.JitterNs), PerKiB: time.Microsecond,
		Tail: time.Duration(n.TailNs), TailPPM: n.TailPPM, LossPPM: n.LossPPM,
		DuplicatePPM: n.DuplicatePPM, ReorderPPM: n.ReorderPPM, ReorderBy: time.Duration(n.ReorderNs),
		CorruptPPM: n.CorruptPPM, BytesPerSecond: n.BytesPerSecond, QueueBytes: n.QueueBytes,
		SplitPPM: n.SplitPPM, JoinPPM: n.JoinPPM,
	}
}

// diskConfig returns the properties of a disk without faults.
func (c *Cluster) diskConfig() diskmodel.Config {
	d := &c.schedule.Disk
	latency := func(baseNs int64) diskmodel.Latency {
		return diskmodel.Latency{
			Base: time.Duration(baseNs), Jitter: time.Duration(d.JitterNs), PerKiB: time.Microsecond,
			TailPPM: d.TailPPM, Tail: time.Duration(d.TailNs),
		}
	}
	cfg := diskmodel.DefaultConfig()
	cfg.Read, cfg.Write, cfg.Entry = latency(d.WriteNs), latency(d.WriteNs), latency(d.WriteNs)
	cfg.Sync, cfg.SyncDir = latency(d.SyncNs), latency(d.SyncNs)
	return cfg
}

// These intervals and timeouts of the engine are shorter than on real nodes, so that more happens in
// a short run.
const (
	scrubEvery     = 2 * time.Second
	retentionEvery = time.Second
	repairEvery    = time.Second
	voterSilence   = 3 * time.Second
)

// consumerSession returns the session timeout of the consumer protocol.
func consumerSession(e *Engine) time.Duration {
	return cmp.Or(time.Duration(e.ConsumerSessionNs), 8*time.Second)
}

func (c *Cluster) engineConfig(node env.NodeID) engine.Config {
	e, cfg := &c.schedule.Engine, engine.DefaultConfig()
	cfg.Cluster = sim.Mix(c.schedule.Seed, 1) | 1
	cfg.Node, cfg.Topology, cfg.NewMachine = node, c.topologyOf(node), c.options.NewMachine
	cfg.ScrubBytes = 0
	set(&cfg.ISRLag, time.Duration(e.ISRLagNs))
	limit := c.largestBatch(node)
	set(&cfg.MaxBatchBytes, int(limit))
	set(&cfg.CheckpointBytes, e.CheckpointBytes)
	set(&cfg.LogTailBytes, e.LogTailBytes)
	cfg.LogTailsBytes = 2 * int64(cfg.LogTailBytes)
	set(&cfg.Log.SegmentBytes, e.SegmentBytes)
	set(&cfg.Log.IndexIntervalBytes, e.IndexIntervalBytes)
	set(&cfg.Log.MaxBatchBytes, limit)
	set(&cfg.MaxTransactionalIDs, e.MaxTransactionalIDs)
	set(&cfg.Log.MaxProducers, e.MaxProducers)
	set(&cfg.Log.ProducerExpiryMs, e.ProducerExpiryNs/million)
	set(&cfg.Journal.FileBytes, e.JournalFileBytes)
	set(&cfg.Journal.WindowBytes, e.JournalWindowBytes)
	set(&cfg.Journal.Spares, e.JournalSpares)
	set(&cfg.Journal.RetainBytes, e.JournalRetainBytes)
	set(&cfg.Journal.MaxBytes, e.JournalMaxBytes)
	if e.JournalRetainBytes == 0 {
		cfg.Journal.RetainBytes = min(cfg.Journal.RetainBytes, cfg.Journal.MaxBytes-2*cfg.Journal.FileBytes)
	}
	set(&cfg.Ship.ChunkBytes, int(e.ChunkBytes))
	set(&cfg.Ship.StageSyncBytes, e.StageSyncBytes)
	set(&cfg.Ship.SendBytes, e.ShipBytesPerSecond)
	set(&cfg.Ship.ReceiveBytes, e.ShipBytesPerSecond)
	set(&cfg.MaxOpenFiles, e.MaxOpenFiles)
	set(&cfg.FrameBytes, e.FrameBytes)
	cfg.ScrubBytes, cfg.ScrubEvery = e.ScrubBytesPerSecond, scrubEvery
	cfg.RetentionEvery, cfg.RepairEvery, cfg.VoterSilence = retentionEvery, repairEvery, voterSilence
	cfg.ConsumerSession = consumerSession(e)
	cfg.Rebalance = e.Rebalance
	set(&cfg.OffsetRetention, time.Duration(e.OffsetRetentionNs))
	cfg.TransactionalIDExpiry, cfg.MaxTransactionTimeout = time.Duration(e.TransactionalIDExpiryNs), clients.TransactionTimeout(&c.schedule.Workload)
	cfg.Lease = leaseConfig(e)
	cfg.Idle = idleConfig(e)
	cfg.StallAfter = time.Duration(e.StallNs)
	if c.schedule.Workload.KafkaClients > 0 || clients.CountConsumers(&c.schedule.Workload) > 0 || c.schedule.Workload.AdminRequestsPerMinute > 0 {
		cfg.KafkaAddress = fmt.Sprintf("node%d:9092", node)
	}
	if limit != 0 {
		cfg.Journal.MaxBatchBytes = int(2 * limit)
	}
	setLimits(&cfg, c.schedule.Limits)
	return cfg
}

// setLimits sets the numbers that Schedule.Limits names.
func setLimits(cfg *engine.Config, limits map[string]int64) {
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		field := reflect.ValueOf(cfg).Elem()
		if strings.HasPrefix(name, "Idle.") && cfg.Idle == (quiet.Config{}) {
			continue // groups never quiesce
		}
		for part := range strings.SplitSeq(name, ".") {
			field = field.FieldByName(part)
		}
		if field.CanUint() {
			field.SetUint(uint64(limits[name]))
		} else {
			field.SetInt(limits[name])
		}
	}
}

// idleConfig returns the configuration for idle groups. It is zero if groups never quiesce.
func idleConfig(e *Engine) quiet.Config {
	if e.IdleNs == 0 {
		return quiet.Config{}
	}
	idle := quiet.DefaultConfig()
	idle.IdleAfter = time.Duration(e.IdleNs)
	set(&idle.Crowd, e.IdleCrowd)
	return idle
}

func leaseConfig(e *Engine) lease.Config {
	if e.LeaseNs == 0 {
		return lease.Config{}
	}
	cfg := lease.DefaultConfig()
	cfg.Promise = time.Duration(e.LeaseNs)
	set(&cfg.DriftPPM, e.LeaseDriftPPM)
	cfg.RenewEvery = cfg.Length() / 3
	return cfg
}

// set changes a field of the engine's configuration to a value of the schedule. If this value is
// zero, the field keeps its default.
func set[T comparable](field *T, knob T) { *field = cmp.Or(knob, *field) }
