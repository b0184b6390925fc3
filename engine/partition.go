package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/admit"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// log has the methods that a state machine needs for produce, fetch and list-offsets requests.
// Package wal implements it.
type log interface {
	EndOffset() int64
	StartOffset() int64
	ReadInto(memory wal.Memory, offset, limit int64, maxBytes int, done func(batches []byte, err error))
	FirstSince(t *env.Task, sinceMs, limit int64, deadline time.Duration) (record.Timed, error)
	Newest(t *env.Task, limit int64, deadline time.Duration) (record.Timed, error)
	TermEnd(term uint64) (found uint64, end int64)
	EpochAt(offset int64) uint64
}

// Keeper is implemented by a state machine whose files the node scrubs, repairs and replaces.
// wal.Log describes what each method has to do. If a state machine lacks one of the methods, the
// node does not look after its files.
type Keeper interface {
	Bad() []wal.BadFile
	Repair(t *env.Task, base int64, staged machine.Giver) error
	Reformat(t *env.Task, meta []byte, above uint64) error
	Scrub(t *env.Task, pace func(t *env.Task, bytes int64)) error
	TrimPoint(nowMs int64) (offset int64, why string)
	NoSpace() bool
	Backlog() int64
}

// partition has the state that this node keeps for one partition, and the requests that wait for an
// answer. The type of each embedded or nested struct is declared in the file with its logic.
type partition struct {
	kind // replicated or unreplicated
	node *Node
	spec *Partition

	log     log                  // nil if the state machine is no log
	keeper  Keeper               // nil if the state machine is no Keeper, or is closed
	replica *replica.Replica     // nil if the partition is unreplicated
	machine machine.StateMachine // the replica's state machine; nil if unreplicated
	opens   uint64               // number of times that a replica was built for this partition

	phase   phase
	why     error // reason why the partition cannot be served; nil if it can
	misstep error // the first change of phase that was not allowed; nil if there was none

	placement
	early      []earlyRequest // requests that wait until this node can serve as the new leader
	admission  *admit.Queue[produceCall]
	awaited    awaited
	fetches    fetches
	referrals  []referral // the newest fetches that this leader has referred to followers
	applyLag   applyLag
	permits    permits
	retention  retention
	compaction compaction
	coordination
	repair      repair
	replacement replacement
	survival    survival
	rescue      *rescue // nil unless an operator's recovery is under way
	staging     staging
	agreement   agreement
	hold        hold
	leadership  leadership
	leadReport  leadReport
	contact     contact
	vacancy     vacancy

	tasks      int  // number of tasks that use the partition
	scrubs     int  // number of scrubs that read the log's files now; not counted in tasks
	created    bool // this process has created the partition on this node
	recovering bool // the replica and its log are being opened, and must not be closed meanwhile
	choosing   bool // an operator has chosen the replica, and the choice is not durable yet
	ticking    bool // each tick of the node includes the partition
	shares     bool // the replica shared heartbeats at its last tick, so it needs only some of the ticks
	skipped    bool // it did not need the last one
	usage      diskUsage

	tellingTime bool // the time was proposed for the log's producers, and has no result yet
}

// buildReplica makes a new replica and its state machine. It opens neither of them.
func (p *partition) buildReplica(self env.ReplicaID) {
	n := p.node
	p.buildMachine(self)
	config := replica.Config{
		Checkpointed: n.checkpoints.took,
		Env:          n.env, Host: n, Journal: n.journal, Machine: p.machine,
		Group: p.spec.Group, Self: self, Genesis: members(p.spec), MinISR: p.spec.MinISR,
		Disk: n.journal.Disk(), Opens: p.opens, Created: p.created && p.opens == 0,
		ElectionTicks: n.cfg.ElectionTicks, Tick: n.cfg.Tick, ISRLag: p.lag(),
		MaxInflight: n.cfg.MaxInflight, MaxInflightByte: n.cfg.MaxInflightByte,
		MaxUncommitted: n.cfg.MaxUncommitted, MaxWaiters: n.cfg.MaxWaiters, ReservedWaiters: p.reservedWaiters(),
		CheckpointBytes: n.cfg.CheckpointBytes, Lease: n.cfg.Lease, Idle: n.idle, StallAfter: n.cfg.StallAfter,
		SnapshotTimeout: n.cfg.SnapshotTimeout, Space: p.hasSpace, SlowDisk: p.slowDisk,
		Accepts: p.roomFor, Fills: p.fills, Begun: n.Begun,
		MaxMessageBytes: min(int64(n.cfg.FrameBytes), 2*n.cfg.Journal.FileBytes), Recycle: n.commands.give,
		Announced: n.peers.HasAnnounced, DigestTime: n.digestTime, Stopped: p.differs, Dropped: &n.dropped,
		Leaving: n.peers.Leaving, LowPriority: p.lowPriority,
		Unthrottle: func(d time.Duration) { n.ship.Unthrottle(p.spec.Group, d) },
	}
	if n.managed != nil {
		config.Targets = p.targets
		if p.spec.Group != metadataGroup {
			// A takeover may have lost an earlier partition with this name, whose leader epochs clients remember.
			config.FirstTerm = n.managed.metadata.replica.TakeOverTerm()
		}
	}
	p.replica = replica.New(config)
	p.applyLag = applyLag{}
	n.needTicks(p)
	p.opens++
	p.enter(phaseOpening, nil)
}

// buildMachine makes the state machine for a replica that does not exist yet. The parameter `self`
// is 0 if the replica has no id yet.
func (p *partition) buildMachine(self env.ReplicaID) {
	n := p.node
	p.machine = newMachine(&n.cfg, MachineSpec{
		Env: n.env, Tasks: &n.tasks, Partition: *p.spec, Dir: machineDir(p.spec.Group), Fail: n.fail,
	}, wal.Config{
		Replica: uint64(self), Pool: n.pool, Tails: n.tails,
		OnDamage: p.foundDamage, OnRepaired: p.traceRepaired, OnTrim: p.traceTrim,
		OnCompact: p.traceCompaction, OnRewritten: p.compactSoon, Rewrites: &n.rewrites, MakeRoom: n.makeRoom,
		Standby: p.standsBy,
	})
	p.log, _ = p.machine.(log)
	p.keeper, _ = p.machine.(Keeper)
}

// standsBy reports whether another node leads the partition, and no compaction will read its records here.
func (p *partition) standsBy() bool {
	return p.replica != nil && p.leader() != 0 && p.leader() != p.node.cfg.Node && !p.configs.Compaction().Compact
}

// task starts f as a task. The partition counts as in use until f returns.
func (p *partition) task(name string, f func(*env.Task)) {
	p.tasks++
	p.node.tasks.Go(name, func(t *env.Task) {
		defer func() { p.tasks-- }()
		f(t)
	})
}

// awaitTasks waits until no task uses the partition.
func (p *partition) awaitTasks(t *env.Task) {
	for p.tasks > 0 {
		t.Sleep(p.node.env.Clock, p.node.cfg.Tick)
	}
}

// trace adds the group and the replica id to an event, and traces it.
func (p *partition) trace(e env.Event) {
	e.Group, e.Replica = p.spec.Group, p.self()
	p.node.env.Tracer.Trace(e)
}

// find returns the partition that a request is for. If the partition is not available on this node,
// it returns the error code for the response.
func (n *Node) find(topic string, number int32) (*partition, Code) {
	p, code := n.findAny(topic, number)
	if code == None && p.log == nil {
		return nil, UnknownTopicOrPartition
	}
	return p, code
}

// findAny is like find, but also finds the partitions that are no logs, such as those of coordinators.
func (n *Node) findAny(topic string, number int32) (*partition, Code) {
	spec := n.lookUp(topic, number)
	if spec == nil {
		return nil, UnknownTopicOrPartition
	}
	if !n.Ready() {
		return nil, LeaderNotAvailable
	}
	p := n.partitionOf(spec.Group)
	if p == nil {
		return nil, NotLeaderOrFollower
	}
	return p, None
}

// lookUp returns a partition of the cluster by its name, or nil if there is none.
func (n *Node) lookUp(topic string, number int32) *Partition {
	if n.managed == nil {
		return n.byName[topicPartition{topic, number}]
	}
	s := n.managed.current()
	if s == nil {
		return nil
	}
	t := s.Topic(topic)
	if t == nil || t.Group(number) == 0 {
		return nil
	}
	g := t.Group(number)
	if p := n.partitionOf(g); p != nil && p.placed != nil {
		return p.spec
	}
	return specOf(s, s.Partition(g))
}

// epoch compares the leader epoch of a request with that of the partition (KIP-320), and returns an
// error code if they differ. A negative epoch is not compared.
func (p *partition) epoch(requested int32) Code {
	switch current := p.leaderEpoch(); {
	case requested < 0 || requested == current:
		return None
	case requested < current:
		return FencedLeaderEpoch
	default:
		return UnknownLeaderEpoch
	}
}

// codeOf returns Kafka's code for the error of a write.
func codeOf(err error) Code {
	switch {
	case err == nil:
		return None
	case errors.Is(err, replica.ErrNotLeader), errors.Is(err, replica.ErrNotReady):
		return NotLeaderOrFollower
	case errors.Is(err, direct.ErrClosed):
		return NotLeaderOrFollower
	case errors.Is(err, replica.ErrNotEnoughReplicas):
		return NotEnoughReplicas
	case errors.Is(err, replica.ErrUnacknowledged):
		return NotEnoughReplicasAfterAppend
	case errors.Is(err, replica.ErrTimeout), errors.Is(err, direct.ErrTimeout):
		return RequestTimedOut
	case errors.Is(err, replica.ErrOverloaded), errors.Is(err, direct.ErrOverloaded),
		errors.Is(err, admit.ErrOverloaded):
		return ThrottlingQuotaExceeded
	case errors.Is(err, replica.ErrFenced), errors.Is(err, replica.ErrStorage), errors.Is(err, env.ErrNoSpace):
		return KafkaStorageError
	default:
		return UnknownServerError
	}
}

// readCodeOf returns Kafka's code for the error of a read. It differs from codeOf in one case: it
// returns OffsetNotAvailable if the leader has not committed an entry in its term yet. Such a
// leader does not know the high watermark.
func readCodeOf(err error) Code {
	if errors.Is(err, replica.ErrNotReady) {
		return OffsetNotAvailable
	}
	return codeOf(err)
}

func orDefault(d, otherwise time.Duration) time.Duration {
	if d <= 0 {
		return otherwise
	}
	return d
}
