package probes

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
)

// Prober counts how often rare situations (see runs.Probe) occur in a run. It observes the faults and the
// events that the oracles get, and does not change the run. It allocates no memory for an event, and
// an event costs the same in a long run as in a short one.
type Prober struct {
	counts [probeCount]uint64
	groups []probedGroup // the index is the group id - 1
	nodes  []probedNode  // the index is the node id - 1
	hints  []uint64      // for each client, the leader that the last answer named; 0 if it named none
	active int           // number of faults in force
	// repeated is set if the leader has just acknowledged a batch that added nothing to its log.
	repeated bool
	writers  []writer // the idempotent producers that have written to each group
}

// probedNode is what a prober knows about a machine and its process.
type probedNode struct {
	boots     uint64
	running   bool // a process runs, and may still be recovering
	booted    bool // the process has recovered and serves
	paused    int
	frozen    int  // number of faults that stop the machine's clock
	unpowered bool // the machine has no power
	// died is set once a process of the machine has ended. The other two fields describe the
	// process that ended last. diedUnpowered is set if the process ended because the machine lost
	// power. diedEarly is set if the process ended while it was still starting.
	died, diedUnpowered, diedEarly bool

	// failing is the number of faults in force that make all syncs of the disk fail. The field
	// `stops` is the number of times that the node has stopped itself during these faults.
	failing, stops int

	small int // number of full-disk faults that leave the disk some capacity
	fulls int // number of all full-disk faults
	mute  int // number of one-way faults that keep the node's messages from the other nodes

	file     string // the journal file that was written last
	resynced bool   // the recovery has written the end of the journal again

	probedStorage
}

// probedGroup is what a prober knows about a raft group or an unreplicated log.
type probedGroup struct {
	members []probedMember // the index is the node id - 1; nodes outside the group have replica 0
	size    int
	minISR  int
	commit  uint64

	candidacy  uint64 // the highest term in which a replica was a candidate
	candidates int    // number of candidates in the term `candidacy`

	leader     uint64 // the node of the newest leader; 0 if the group had none yet
	leaderTerm uint64
	leaderBoot uint64

	diedTerm uint64 // term of the leader whose process ended last
	diedAtNs int64

	isrTerm uint64
	isr     int // size of the last in-sync set that was reported in isrTerm

	compactedAt uint64 // log index of the last compaction; 0 if there was none

	start         int64  // highest start offset that was reported
	retainedTo    int64  // the start offset that retention asked for last
	retainedCause string // the limit that retainedTo is due to: "size" or "time"

	membersIndex uint64 // log index of the newest configuration
	joint        bool   // the newest configuration is joint

	unreplicated bool // the group is an unreplicated log
	// roomAgain is set when the full disk of an unreplicated log has room again. It is reset when
	// the log acknowledges a produce.
	roomAgain bool
}

// probedMember is what a prober knows about a replica. Most fields describe the present process of
// the replica's node. Fields about the last vote and the last leader are kept when the process
// ends.
type probedMember struct {
	replica uint64
	role    checker.Role
	term    uint64
	peer    uint64 // the leader that the replica follows
	own     uint64 // index of the first entry that the replica appended as leader of `term`; 0 if none

	last, written, persisted, commit uint64
	entryAtNs                        int64

	file         string // the journal file to which the replica's entries were last written
	fileFirst    uint64 // index of the replica's first entry in `file`
	replaced     uint64 // index of a written entry that was truncated; 0 once it is written again
	replacedFile string // journal file with the truncated entry; "" if that is a file before `file`

	voteTerm, voteBoot uint64
	leftTerm, leftPeer uint64 // term and leader of the replica when its last process ended

	acknowledged uint64 // the index that the replica acknowledged last
	parts        int    // number of acknowledgements since the replica was last caught up

	end            int64     // end offset of the log after the last applied entry or installed snapshot
	unchangedAt    [8]uint64 // raft indexes of the newest entries that added no records to the log
	unchangedCount int
	offer          probedOffer
	// fenced is set if the node has stopped using the replica, and diskGone is set if the node's
	// disk was lost. Both are reset when a new replica with a vote has replaced this one.
	fenced, diskGone bool
	fresh            uint64 // the replica's new id while it has no vote yet; otherwise 0
}

// New returns a Prober for a number of nodes and clients.
func New(nodes, clients int, groups []checker.Group) *Prober {
	p := &Prober{
		nodes: make([]probedNode, nodes), groups: make([]probedGroup, len(groups)), hints: make([]uint64, clients),
	}
	p.groups = p.groups[:0]
	for _, g := range groups {
		p.AddGroup(g)
	}
	return p
}

// AddGroup adds a group that was created during the run.
func (p *Prober) AddGroup(g checker.Group) {
	own := probedGroup{members: make([]probedMember, len(p.nodes)), size: len(g.Members), minISR: g.MinISR, unreplicated: g.Unreplicated}
	for _, m := range g.Members {
		own.members[m.Node-1].replica = m.Replica
	}
	p.groups = append(p.groups, own)
}

// SetMinISR is called when a group of a managed cluster has got its settings.
func (p *Prober) SetMinISR(group uint64, minISR int) { p.groups[group-1].minISR = minISR }

// UnderFault reports whether a fault is in force.
func (p *Prober) UnderFault() bool { return p.active > 0 }

// Reach counts a rare situation that only the caller can notice.
func (p *Prober) Reach(at ID) { p.counts[at]++ }

// ReachIf counts the situation if the condition is true.
func (p *Prober) ReachIf(cond bool, at ID) {
	if cond {
		p.counts[at]++
	}
}

// Reached returns how often each situation occurred, by its name (runs.Probe.Name). It omits those that
// did not occur.
func (p *Prober) Reached() map[string]uint64 {
	m := map[string]uint64{}
	for at, n := range p.counts {
		if n > 0 {
			m[probes[at].Name] = n
		}
	}
	return m
}

// Observe handles an event. It must not keep slices of the event, because the caller reuses their
// memory.
func (p *Prober) Observe(e *checker.Event) {
	switch e.Kind {
	case checker.EventBooted:
		p.booted(&p.nodes[e.Node-1])
	case checker.EventCrashed:
		p.crashed(e)
	case checker.EventLost:
		p.Reach(WriteLost)
	case checker.EventRecycled:
		p.Reach(JournalRecycled)
		p.nodes[e.Node-1].recycled()
	case checker.EventTornTail:
		p.Reach(TornTail)
		p.ReachIf(p.unreplicated(e.Group), DirectCut)
		n := &p.nodes[e.Node-1]
		p.ReachIf(n.usedAgain != "" && e.File == n.usedAgain, RecycledThenTorn)
	case checker.EventResynced:
		p.Reach(Resynced)
		p.ReachIf(p.unreplicated(e.Group), DirectResynced)
		p.nodes[e.Node-1].resynced = true
	case checker.EventClock:
		p.ReachIf(e.ClockAhead() != 0, ClockAlone)
	case checker.EventStopped:
		p.stopped(&p.nodes[e.Node-1])
	case checker.EventDamaged, checker.EventRepaired, checker.EventScrubbed, checker.EventFull, checker.EventSpace, checker.EventDiskLost:
		p.diskEvent(e)
	default:
		if e.Group != 0 && e.Group <= uint64(len(p.groups)) {
			g := &p.groups[e.Group-1]
			p.observeMember(g, &g.members[e.Node-1], e)
		}
	}
}

func (p *Prober) observeMember(g *probedGroup, m *probedMember, e *checker.Event) {
	if g.unreplicated {
		p.observeUnreplicated(g, m, e)
		return
	}
	switch e.Kind {
	case checker.EventEntry:
		p.entry(m, e)
	case checker.EventWritten:
		p.written(m, e)
	case checker.EventPersisted:
		if e.First != 0 {
			m.persisted = min(max(m.persisted, e.Last), m.last)
		}
	case checker.EventCommit:
		p.committed(g, m, e)
	case checker.EventAckSent:
		p.acknowledged(g, m, e)
	case checker.EventRole:
		p.electedDuring(g, e)
		p.changed(g, m, e)
	case checker.EventVoteSent:
		p.voted(m, e)
	case checker.EventISR:
		p.inSync(g, e)
	case checker.EventRecovered:
		p.recovered(m, e)
	case checker.EventCheckpoint:
		p.ReachIf(m.last > e.Index && m.last > m.commit, CheckpointUnderLoad)
	case checker.EventReadBack:
		p.ReachIf(m.role == checker.Leader, SentFromJournal)
	case checker.EventFenced:
		p.Reach(ReplicaFenced)
		m.fenced = true
	case checker.EventUnrepairable:
		p.Reach(AllCopiesDamaged)
	case checker.EventApply:
		m.apply(e)
	case checker.EventRetention:
		g.retainedTo, g.retainedCause = e.Offset, e.Text
	case checker.EventTrim:
		p.trimmed(g, e)
	case checker.EventCompacted:
		p.Reach(LogCompacted)
		g.compactedAt = max(g.compactedAt, e.Index)
	case checker.EventReplica, checker.EventMembers:
		p.replaced(g, m, e)
	case checker.EventProduceAcked:
		p.repeated = m.addedNothing(e.Index)
	case checker.EventLeaseRead, checker.EventLeaseRevoked, checker.EventTransfer, checker.EventQuiet, checker.EventWoken:
		p.leadership(e)
	default:
		p.snapshot(g, m, e)
	}
}

// leadership handles events about leases, transfers of leadership and idle
// groups.
func (p *Prober) leadership(e *checker.Event) {
	switch e.Kind {
	case checker.EventLeaseRead:
		p.Reach(LeaseRead)
	case checker.EventLeaseRevoked:
		p.ReachIf(strings.Contains(e.Text, "stall"), LeaseRevokedOnStall)
	case checker.EventTransfer:
		p.Reach(LeadershipHandedOver)
	case checker.EventQuiet:
		p.Reach(GroupQuiet)
	case checker.EventWoken:
		p.Reach(GroupWoken)
	default: // other events are not counted
	}
}

// apply is called when the replica has applied an entry. It records the new end offset of the log.
// If the entry has added no record to the log, the method also adds the index of the entry to
// unchangedAt.
func (m *probedMember) apply(e *checker.Event) {
	end := max(e.Offset, 0)
	if end == m.end {
		m.unchangedAt[m.unchangedCount%len(m.unchangedAt)] = e.Index
		m.unchangedCount++
	}
	m.end = end
}

// addedNothing reports whether the entry at the given index added no record to the log. The prober
// remembers only the newest of these entries (unchangedAt), so the result is false for older ones.
func (m *probedMember) addedNothing(index uint64) bool {
	return slices.Contains(m.unchangedAt[:], index)
}
