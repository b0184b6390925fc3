package view

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
)

// Group is what the run knows about a raft group from the events of its replicas. An unreplicated
// partition is also a group. It has one member, which counts as the leader while it serves.
type Group struct {
	ID           env.GroupID
	Part         engine.Partition
	Unreplicated *UnreplicatedLog // nil for a raft group
	Members      []*Replica       // the voters; in the topology's order unless Schedule.Managed is set
	Term         uint64           // the highest term whose leader has committed an entry of its own
	Leader       *Replica         // the leader of the term Term; nil if there was none yet
	Elections    int              // number of leaders that have committed an entry of their own
	GaveWay      sim.Time         // when a leader whose entries did not get through last gave way, or 0
	Elected      uint64           // the highest term in which a leader was elected

	// Unrecoverable is the proof that no correct system could recover the group, once the run has found one.
	Unrecoverable string

	MayDiffer bool          // the schedule can make replicas differ, or they have stopped because they do
	Since     env.ReplicaID // lower ids are those of replicas from before an operator last chose one

	// Of the following fields, only LagNs is set in every cluster. The others are set if the cluster
	// keeps its topics in replicated metadata (Schedule.Managed).
	IsMetadata       bool             // this is the metadata group
	Coordinates      bool             // the partition stores consumer groups and has no log
	LagNs            int64            // how long a replica in the in-sync set may be behind
	Topic            metadata.TopicID // 0 for the metadata group
	Deleted          bool             // the partition or its topic was deleted
	Others           []*Replica       // replicas without a vote, and former members
	Configured       uint64           // log index of the newest configuration
	MembersChangedNs sim.Time         // when the members last changed
	Joint            bool             // the newest configuration is joint
	Outgoing         []*Replica       // the old voters of a joint configuration; their majority is still needed
	Targets          []*Host          // the nodes that should have the partition's replicas
	// TargetsVersion is the index of the entry of the metadata that has set Targets.
	TargetsVersion uint64
	// FormerTargets has the earlier values of Targets, until the voters have reached the present one. A log may
	// have an entry that makes such nodes the voters, and any later leader may commit it.
	FormerTargets [][]*Host

	CompactedTo int64    // offset up to which the log was compacted; 0 if it never was
	Compactions uint64   // log index of the newest compaction; 0 if there was none
	QuietNs     sim.Time // since when all replicas are quiescent; 0 if one is awake
}

// Quorum returns how many members are a majority.
func (g *Group) Quorum() int { return len(g.Members)/2 + 1 }

// LeaderHost returns the host of the newest leader that has committed an entry
// of its term. It returns nil if that leader is gone or was deposed.
func (g *Group) LeaderHost() *Host {
	if g.Unreplicated != nil {
		return g.UnreplicatedHost()
	}
	if g.Leader == nil {
		return nil
	}
	m := g.Leader.Current()
	if m == nil || m.Role != env.Leader || m.Term != g.Term {
		return nil
	}
	return g.Leader.Host
}

// UnreplicatedHost returns the host of an unreplicated log, or nil if the log does not serve.
func (g *Group) UnreplicatedHost() *Host {
	if m := g.Members[0].Current(); m == nil || !m.Open {
		return nil
	}
	return g.Members[0].Host
}

// Present returns how many members of the group are on machines that still belong to the cluster.
func (g *Group) Present() (n int) {
	for _, r := range g.Members {
		if !r.Host.Absent() {
			n++
		}
	}
	return n
}

// VotersKnownTo returns the new and the old voters of the newest configuration that a replica has
// reported. If the replica has not reported any, or if m is nil, the new voters are the group's
// members, and there are no old voters.
func (g *Group) VotersKnownTo(m *Member) [2][]env.ReplicaID {
	if m != nil && m.Voters[0] != nil {
		return m.Voters
	}
	var members []env.ReplicaID
	for _, r := range g.Members {
		members = append(members, r.ID)
	}
	return [2][]env.ReplicaID{members}
}

// Replica is a group's replica on one host. It outlives the processes of the host.
type Replica struct {
	Group *Group
	Host  *Host
	ID    env.ReplicaID
	First env.ReplicaID // the id at the beginning, if the replica got a fresh one later; 0 if not
	Truth Entries
	Saved uint64 // index of the newest checkpoint that any process has made or has started from
}

// Current returns the replica's state in the present process of its host, or nil if no process
// runs.
func (r *Replica) Current() *Member {
	if r.Host.Process == nil {
		return nil
	}
	return r.Host.Process.Known(r.Group)
}

// Fenced reports whether the present process has fenced the replica. A process does not use a
// replica that it has fenced.
func (r *Replica) Fenced() bool {
	m := r.Current()
	return m != nil && m.Fenced
}

// Damaged reports whether the replica may have lost data. Unlike Damage.Affects, it ignores damage
// to the journal if the log is unreplicated, because such a log has no data there.
func (r *Replica) Damaged() bool {
	d := &r.Host.Damage
	return d.Groups[r.Group.ID] || d.Node && r.Group.Unreplicated == nil
}

// StillDamaged reports whether the replica was damaged, and has not been repaired or replaced since.
func (r *Replica) StillDamaged() bool { return r.Damaged() && r.Host.Damage.Lasts(r.Group.ID) }

// AppliedIndex returns the replica's applied index. For the metadata group, the index comes from the
// events of the replica, because the status of a node does not include this group.
func (r *Replica) AppliedIndex() uint64 {
	if m := r.Current(); m != nil && r.Group.IsMetadata {
		return m.Applied
	}
	return r.Host.Status(r.Group.ID).Applied
}

// Member is the state of a replica in one process.
type Member struct {
	*Replica
	Role      env.Role
	Term      uint64
	Commit    uint64
	Applied   uint64
	OwnFirst  uint64             // index of the replica's first entry as leader of its term; 0 if none
	Fenced    bool               // the replica is out of service, because its data may be damaged
	Recovered bool               // the process has read the replica from its disk, or has created it
	Confirmed bool               // the replica is leader and has committed an entry of its term
	Open      bool               // the replica is an unreplicated log and serves
	Quiet     bool               // the group is idle, so the replica neither sends nor expects heartbeats
	Changing  bool               // the newest configuration shows that the members are changing
	Voters    [2][]env.ReplicaID // new and old voters of the newest configuration; nil if unknown
	Leading   Leading

	SnapshotNs int64 // when a snapshot that the replica has sent last ended, by its clock; 0 if none has
}

// EndSnapshot records that the replica does not send a snapshot to another one any more.
func (m *Member) EndSnapshot(to env.ReplicaID) {
	if i := slices.Index(m.Leading.Snapshots, to); i >= 0 {
		m.Leading.Snapshots = slices.Delete(m.Leading.Snapshots, i, i+1)
		m.SnapshotNs = m.Host.Local()
	}
}

// Leading has what a leader has reported about its group in its present term.
type Leading struct {
	InSync    []env.NodeID
	Snapshots []env.ReplicaID // replicas to which the leader sends a snapshot
	HandsOver bool
	HandOver  sim.Time // when the last transfer of leadership began

	// These are times of the leader's own clock.
	HandOverNs int64
	InSyncNs   int64 // when InSync last changed
}

// HandsOverNow reports whether a transfer of leadership may still be under way. Raft gives one up after an election timeout,
// which it counts in ticks, and these stop during a pause and are up to eight times slower after failed elections.
func (m *Member) HandsOverNow() bool {
	return m.Leading.HandsOver && m.Host.Local()-max(m.Leading.HandOverNs, m.Host.ResumedNs()) < int64(5*time.Second)
}

// SettingOf returns a setting of a partition, or 0 for "no limit". It works out min ISR without the engine's help, because an
// engine that lowered it would otherwise excuse itself.
func SettingOf(s *metadata.State, p *metadata.Partition, k metadata.Key) int64 {
	if k != metadata.MinISR {
		configs := s.ConfigsOf(p)
		v, _ := configs.Get(k)
		return max(v, 0) // the metadata uses -1 for "no limit"
	}
	least, own := s.TopicByID(p.Topic).Configs.Get(k)
	if !own {
		least = s.Default(k).Value
	}
	replicas := len(p.Targets)
	if p.Moving() {
		replicas = min(replicas, len(p.Before))
	}
	return min(least, int64(replicas))
}

// UnreplicatedLog is what the run knows about the log of an unreplicated partition, in addition to
// what it knows about every group.
type UnreplicatedLog struct {
	// The log stores on its disk the offset up to which it is durable. The field Pending has the
	// ends of the batches after this offset, oldest first.
	Pending []BatchEnd
	Durable BatchEnd // the last batch that is recorded as durable
	Lost    bool     // the disk was lost at LostNs, and a new log replaces this one
	LostNs  sim.Time
	NewNs   sim.Time // when the new log began to serve; 0 if it does not serve yet
}

// BatchEnd is the end of a batch: the offset after its last record, and the position in the segment
// file.
type BatchEnd struct {
	End  int64
	File string
	Pos  int64
}
