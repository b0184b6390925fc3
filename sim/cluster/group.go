package cluster

import (
	"hash/crc32"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	raftgroup "github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/sim"
)

// group is what the run knows about a raft group from the events of its replicas. An unreplicated
// partition is also a group. It has one member, which counts as the leader while it serves.
type group struct {
	id           env.GroupID
	part         engine.Partition
	unreplicated *unreplicatedLog // nil for a raft group
	members      []*replica       // the voters; in the topology's order unless Schedule.Managed is set
	term         uint64           // the highest term whose leader has committed an entry of its own
	leader       *replica         // the leader of the term `term`; nil if there was none yet
	elections    int              // number of leaders that have committed an entry of their own
	elected      uint64           // the highest term in which a leader was elected
	outage       outage
	tenure       oracles.Tenure
	differences  *differences // nil unless the schedule can make replicas differ, or they have stopped

	// Of the following fields, only lagNs is set in every cluster. The others are set if the cluster
	// keeps its topics in replicated metadata (Schedule.Managed).
	isMetadata       bool             // this is the metadata group
	coordinates      bool             // the partition stores consumer groups and has no log
	lagNs            int64            // how long a replica in the in-sync set may be behind
	topic            metadata.TopicID // 0 for the metadata group
	deleted          bool             // the partition or its topic was deleted
	others           []*replica       // replicas without a vote, and former members
	configured       uint64           // log index of the newest configuration
	membersChangedNs sim.Time         // when the members last changed
	joint            bool             // the newest configuration is joint
	outgoing         []*replica       // the old voters of a joint configuration; their majority is still needed
	targets          []*host          // the nodes that should have the partition's replicas

	commands commands // indexes of the applied commands; only for state machines other than the log
	expired  []checker.Expiry
	trims    []int64 // the offsets below which records were deleted
	model    model
	jobs     [leaderJobs]job
	active   active
	sealed   sealed
	claim    claim

	compactedTo int64    // offset up to which the log was compacted; 0 if it never was
	compactions uint64   // log index of the newest compaction; 0 if there was none
	quietNs     sim.Time // since when all replicas are quiescent; 0 if one is awake
	restedNs    sim.Time // last time when all replicas had been quiescent for settledAfter; 0: none
	// compactionEnds has all compactions, earliest first.
	compactionEnds oracles.Compactions
}

// replica is a group's replica on one host. It outlives the processes of the host.
type replica struct {
	group *group
	host  *host
	id    env.ReplicaID
	first env.ReplicaID // the id at the beginning, if the replica got a fresh one later; 0 if not
	truth oracles.Log
}

// member is the state of a replica in one process.
type member struct {
	*replica
	role      env.Role
	term      uint64
	commit    uint64
	applied   uint64
	ownFirst  uint64 // index of the replica's first entry as leader of its term; 0 if none
	fenced    bool   // the replica is out of service, because its data may be damaged
	confirmed bool   // the replica is leader and has committed an entry of its term
	open      bool   // the replica is an unreplicated log and serves
	quiet     bool   // the group is idle, so the replica neither sends nor expects heartbeats
	// neglectedAt is 0 unless this replica or its leader is quiescent and has to wake. In this state,
	// neglectedAt is the time at which the state began. If the state was reported as a violation,
	// neglectedAt is the time of the last report.
	neglectedAt sim.Time
	dropped     bool               // the node has no replica of the group any more, which was reported
	changing    bool               // the newest configuration shows that the members are changing
	voters      [2][]env.ReplicaID // new and old voters of the newest configuration; nil if unknown
	leading     leading
	saved       uint64              // index of the newest checkpoint
	outrun      uint64              // index of the newest snapshot whose records were deleted during the fetch
	saves       job                 // the next checkpoint
	shown       oracles.SharedState // the state that observeState has reported last
}

// outage measures how long a group has no working leader.
type outage struct {
	leading  bool          // whether reassessGroup found a working leader when it was last called
	term     uint64        // term of the last working leader
	loss     loss          // how the last working leader was lost
	hindered uint64        // how many elections had begun when a fault last made them impossible
	slowed   uint64        // how often the replicas may have doubled their timeouts before the last leader was elected
	ended    sim.Time      // when the last leader began to work
	unknown  sim.Time      // when too few nodes last knew of the group to elect a leader
	reported sim.Time      // start of the last outage that was reported as too long; prevents a second report
	budget   time.Duration // how long the present outage may last; see leadershipBudget
	election stopwatch
	failover stopwatch // time from the loss of a leader until clients are served again
}

// stopwatch measures how long a group needs for an election or a failover. While faults make the
// election or the failover impossible, the stopwatch does not run. It starts from 0 when the election
// or the failover becomes possible.
type stopwatch struct {
	on    bool
	since sim.Time // when the measured event became possible; -1 if it is not possible now
}

// membersOf returns the initial states of the replicas on the host of a new process. The state for
// group g is at index g-1. It is nil if the host has no replica of the group.
func (c *Cluster) membersOf(p *process) []*member {
	members := make([]*member, len(c.groups))
	for i, g := range c.groups {
		for _, r := range g.members {
			if r.host == p.host {
				members[i] = &member{replica: r}
			}
		}
		for _, r := range g.others {
			if r.host == p.host {
				members[i] = &member{replica: r}
			}
		}
	}
	return members
}

// current returns the replica's state in the present process of its host, or nil if no process
// runs.
func (r *replica) current() *member {
	if r.host.process == nil {
		return nil
	}
	return r.host.process.known(r.group)
}

// fenced reports whether the present process has fenced the replica. A process does not use a
// replica that it has fenced.
func (r *replica) fenced() bool {
	m := r.current()
	return m != nil && m.fenced
}

// leaderHost returns the host of the newest leader that has committed an entry
// of its term. It returns nil if that leader is gone or was deposed.
func (g *group) leaderHost() *host {
	if g.unreplicated != nil {
		return g.unreplicatedHost()
	}
	if g.leader == nil {
		return nil
	}
	m := g.leader.current()
	if m == nil || m.role != env.Leader || m.term != g.term {
		return nil
	}
	return g.leader.host
}

func (g *group) quorum() int { return len(g.members)/2 + 1 }

// working reports whether the group's newest leader runs, is not paused, and is connected to a
// quorum.
func (c *Cluster) working(g *group) bool {
	h := g.leaderHost()
	if h == nil || !h.awake() {
		return false
	}
	reached := 0
	for _, r := range g.members {
		if r.host.awake() && !r.fenced() && c.connected(h, r.host) {
			reached++
		}
	}
	return reached >= g.quorum()
}

// commands finds the log indexes of a command in a group's log. It maps the checksum of each
// applied entry to the indexes of all entries with that checksum.
type commands struct {
	last    uint64 // highest index that was added so far
	indexes map[uint32][]uint64
}

// note adds an applied entry. It ignores the entry if another replica has applied it before.
func (c *commands) note(e *env.Event) {
	if e.Index <= c.last {
		return
	}
	if c.indexes == nil {
		c.indexes = map[uint32][]uint64{}
	}
	c.last = e.Index
	c.indexes[e.Sum] = append(c.indexes[e.Sum], e.Index)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sumOf returns the checksum of the log entry that contains a command.
func sumOf(command []byte) uint32 {
	return crc32.Checksum(raftgroup.AppendCommand(nil, command), castagnoli)
}

// logOf returns the log of a process's replica. It returns nil if the topics of the load are not
// compacted, or if the node has no replicated log for this group.
func (p *process) logOf(g *group) *wal.Log {
	if p == nil || p.node == nil || !p.c.schedule.Workload.Compacted() || g.isMetadata || g.unreplicated != nil {
		return nil
	}
	log, _ := p.node.Machine(g.id).(*wal.Log)
	return log
}

// planned reports whether a compaction of a replica's log has been planned but has not ended yet.
func (p *process) planned(g *group) bool {
	log := p.logOf(g)
	return log != nil && log.Planned()
}

// compacted is called when a replica has applied the command that ends a compaction.
func (p *process) compacted(g *group, e *env.Event) {
	log := p.logOf(g)
	if e.Index > g.compactions {
		// Until each node knows that all others run this release, compaction may keep tombstones longer.
		if log != nil && log.CleanTo() > 0 {
			g.compactionEnds = append(g.compactionEnds, oracles.CompactionEnd{Offset: e.Offset, At: p.c.k.Now()})
		}
		p.c.probes.ReachIf(p.c.k.Now() < p.c.schedule.DurationNs, probes.CompactedUnderLoad)
	}
	g.compactedTo, g.compactions = max(g.compactedTo, e.Offset), max(g.compactions, e.Index)
	p.c.k.After(0, func() { // check later, because the log is still executing the command
		p.c.probes.ReachIf(log != nil && p.loop.Alive() && log.Compacting(), probes.CompactedLate)
		p.compareFiles(g)
	})
}

// countPlanned is called when a process ends. It counts the logs for which a compaction was planned and
// has not ended.
func (p *process) countPlanned() {
	if !p.c.schedule.Workload.Compacted() {
		return
	}
	for _, g := range p.c.groups {
		p.c.probes.ReachIf(p.planned(g), probes.CompactedAcrossRestart)
	}
}

// fromOldSegment is called when a node has answered a fetch. It counts the answers for which the
// node read an old segment, because the compacted one was not on the disk yet.
func (n watchedNode) fromOldSegment(r *engine.FetchRequest, a *engine.FetchResponse) {
	if !n.c.schedule.Workload.Compacted() || a.Err != engine.None || len(a.Batches) == 0 {
		return
	}
	for _, g := range n.c.groups {
		if g.part.Topic == r.Topic && g.part.Partition == r.Partition && r.Offset < g.compactedTo {
			log := n.c.hosts[n.id-1].process.logOf(g)
			n.c.probes.ReachIf(log != nil && log.Compacting(), probes.StandInRead)
		}
	}
}
