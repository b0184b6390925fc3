package probes

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// probedStorage has what the prober knows about the disk of one machine. The prober needs it to notice
// rare situations (see runs.Probe).
type probedStorage struct {
	full    bool // the present process has found the disk full
	damaged int  // number of damages that the present process has found and not repaired
	// These are set when the disk was told to lose or to misdirect a write. They are reset when the
	// node finds damage.
	swallows, misdirects bool

	files     int    // number of journal files in use
	returned  int    // number of journal files that were recycled so far
	since     int    // number of journal files that were begun since the first one was recycled
	usedAgain string // name of the newest journal file if it is certainly a recycled one, otherwise empty
}

// A journal with manyFiles files counts as the rare situation journal-of-many-files (see runs.Probe).
//
// When a journal recycles a file for the first time, the journal may still have up to sparesReady
// spare files that were never used. The journal uses these spare files first. Every file that the
// journal begins to use after them counts as a recycled file.
const (
	manyFiles   = 24
	sparesReady = 3
)

// findFiles is called with the names of the files that a new process finds on the disk.
func (n *probedStorage) findFiles(files []string) {
	n.files = 0
	for _, name := range files {
		if strings.HasPrefix(name, "journal/j-") {
			n.files++
		}
	}
}

func (n *probedStorage) recycled() {
	n.files--
	n.returned++
}

// begunFile is called when the journal begins to use a file.
func (p *Prober) begunFile(n *probedNode, file string) {
	n.files++
	p.ReachIf(n.files == manyFiles, JournalOfMany)
	n.usedAgain = ""
	if n.returned == 0 {
		return
	}
	if n.since++; n.since > sparesReady {
		n.usedAgain = file
	}
}

// badWrites is called when disks are told to lose or to misdirect a write.
func (p *Prober) badWrites(f *schedule.Fault, nodes []uint64) {
	for _, node := range nodes {
		n := &p.nodes[node-1]
		n.swallows = n.swallows || f.Kind == schedule.LostWrite
		n.misdirects = n.misdirects || f.Kind == schedule.MisdirectedWrite
	}
}

// repairOf returns the index under which a kind of repair is counted. It reports false if this kind
// is not counted.
func repairOf(what string) (ID, bool) {
	switch what {
	case "segment":
		return SegmentRepaired, true
	case "index":
		return IndexRebuilt, true
	case "checkpoint":
		return CheckpointRebuilt, true
	case "journal":
		return JournalReplaced, true
	}
	return 0, false
}

// diskEvent counts rare events about a node's disk.
func (p *Prober) diskEvent(e *checker.Event) {
	n := &p.nodes[e.Node-1]
	switch e.Kind {
	case checker.EventDamaged:
		p.ReachIf(n.booted, DamageInService)
		p.ReachIf(!n.booted, DamageAtStart)
		p.ReachIf(strings.Contains(e.Text, journal.InDoubt), TailInDoubt)
		p.ReachIf(n.swallows, StaleFound)
		p.ReachIf(n.misdirects, MisdirectedFound)
		n.swallows, n.misdirects = false, false
		n.damaged++
	case checker.EventRepaired:
		n.damaged = max(n.damaged-1, 0)
		if at, known := repairOf(e.Text); known {
			p.Reach(at)
			p.ReachIf(at == SegmentRepaired && isCompacted(e.File), CompactedFetched)
		}
	case checker.EventScrubbed:
		p.Reach(ScrubPassed)
	case checker.EventFull:
		n.full = true
	case checker.EventSpace:
		p.ReachIf(n.full, FullRecovered)
		p.ReachIf(n.full && n.small > 0, FullFreed)
		p.roomAgain(n.full, e.Node)
		n.full = false
	case checker.EventDiskLost:
		n.probedStorage = probedStorage{}
		for i := range p.groups {
			p.groups[i].members[e.Node-1].diskGone = true
		}
	default: // the other events are not about the disk
	}
}

// electedDuring counts elections that take place in rare circumstances, such as while a replica is
// being replaced. It is called before the prober records the new leader.
func (p *Prober) electedDuring(g *probedGroup, e *checker.Event) {
	if e.Role != checker.Leader || g.led() == e.Node {
		return
	}
	p.ReachIf(g.joint, LeaderInJoint)
	var replacing, repairing bool
	for i := range g.members {
		m := &g.members[i]
		replacing = replacing || m.fenced || m.fresh != 0
		repairing = repairing || (m.replica != 0 && p.nodes[i].damaged > 0)
	}
	p.ReachIf(repairing, ElectedRepairing)
	p.ReachIf(replacing, ReplacedUnderLeaders)
	p.ReachIf(g.leader != 0 && p.nodes[g.leader-1].full, FullLeaderLeft)
}

// replaced is called for events in which a replica gets a fresh id or the members change. A replica
// counts as replaced once its fresh id has a vote.
func (p *Prober) replaced(g *probedGroup, m *probedMember, e *checker.Event) {
	if e.Kind == checker.EventReplica {
		p.ReachIf(e.Index > 0, OwnCheckpoint)
		m.replica, m.fresh, m.offer = e.Replica, e.Replica, probedOffer{}
		return
	}
	if e.Index < g.membersIndex {
		return
	}
	g.membersIndex, g.joint = e.Index, len(e.Outgoing) > 0
	if g.joint {
		return
	}
	for i := range g.members {
		if m := &g.members[i]; m.fresh != 0 && slices.Contains(e.Voters, m.fresh) {
			p.ReachIf(m.diskGone, DiskReplaced)
			p.ReachIf(!m.diskGone, ReplicaReplaced)
			m.fresh, m.fenced, m.diskGone = 0, false, false
		}
	}
}

// trimmed is called when a log gets a higher start offset.
func (p *Prober) trimmed(g *probedGroup, e *checker.Event) {
	p.Reach(LogTrimmed)
	p.ReachIf(g.catchingUp(), TrimmedUnderSnapshot)
	if g.start = max(g.start, e.Offset); e.Offset == g.retainedTo {
		p.ReachIf(g.retainedCause == "size", TrimmedBySize)
		p.ReachIf(g.retainedCause == "time", TrimmedByTime)
	}
}

// probedOffer is a snapshot that was offered to a replica and is not installed
// yet.
type probedOffer struct {
	open   bool
	index  uint64
	commit uint64 // commit index of the group when the snapshot was first offered
	boot   uint64 // number of the receiving node's process when the snapshot was first offered
	from   uint64 // the node that made the last offer
	orphan bool   // the process that made the last offer has ended
	staged bool
}

// catchingUp reports whether a member has been offered a snapshot that it has not installed yet.
func (g *probedGroup) catchingUp() bool {
	for i := range g.members {
		if g.members[i].offer.open {
			return true
		}
	}
	return false
}

// offererDied is called when a node's process has ended. It marks the snapshots that this process
// had offered.
func (g *probedGroup) offererDied(node uint64) {
	for i := range g.members {
		if o := &g.members[i].offer; o.open && o.from == node {
			o.orphan = true
		}
	}
}

// snapshot handles the events of a snapshot, from its offer to its installation.
func (p *Prober) snapshot(g *probedGroup, m *probedMember, e *checker.Event) {
	switch e.Kind {
	case checker.EventSnapshotSent:
		p.offered(g, e)
	case checker.EventSnapshotFailed:
		p.ReachIf(e.Peer != 0, SnapshotFailed)
	case checker.EventSnapshotResumed:
		p.ReachIf(m.offer.open && p.nodes[e.Node-1].boots > m.offer.boot, SnapshotResumed)
	case checker.EventSnapshotStaged:
		m.offer.staged = true
		p.ReachIf(m.offer.orphan, SnapshotOutlived)
	case checker.EventSnapshot:
		if m.offer.staged {
			p.Reach(SnapshotInstalled)
			p.ReachIf(m.offer.open && g.commit > m.offer.commit, SnapshotUnderLoad)
			p.ReachIf(m.end < g.start, FollowerBelowStart)
			p.ReachIf(m.last > e.Index, SnapshotBelowEnd)
			p.ReachIf(g.compactedAt > 0 && e.Index >= g.compactedAt, CompactedInSnapshot)
		}
		m.offer = probedOffer{}
		m.last, m.written, m.persisted, m.commit = e.Index, e.Index, e.Index, max(m.commit, e.Index)
	default: // the other events are not about snapshots
	}
}

func (p *Prober) offered(g *probedGroup, e *checker.Event) {
	for i := range g.members {
		m := &g.members[i]
		if m.replica != e.Peer || m.replica == 0 {
			continue
		}
		o := &m.offer
		if !o.open {
			*o = probedOffer{open: true, commit: g.commit, boot: p.nodes[i].boots}
		} else {
			p.ReachIf(e.Index > o.index, SnapshotSuperseded)
		}
		o.index, o.from = e.Index, e.Node
	}
}
