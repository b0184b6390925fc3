package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// space is what this node knows about the free space on its disk.
//
// While the disk is full, the node refuses produce requests before anything is written. It accepts
// appends of other leaders only while they fit into the current journal file. After that, it accepts
// only very small appends without records (see journal.Class). It hands over its leadership to nodes with
// room. Reads go on, and so do consumer groups (node_full_disk_reserve.go). Once there is room, everything
// continues without a restart, because nothing has failed.
type space struct {
	out     bool         // the disk was full at the last tick
	backlog int64        // bytes that the logs had applied, but not written, at the last tick
	moved   periodic.Due // when the node next tries to transfer its leadership

	yieldUntil time.Duration // until when the journal keeps no additional spares; see Node.lackedRoom
}

// fullEvery is the minimum time between two trims of a partition on a full disk.
const fullEvery = 2 * time.Second

// admits asks the journal whether the node has room for entries of the partition. Consumer groups may use the reserve.
func (p *partition) admits(c journal.Class, bytes int64) journal.Refusal {
	n := p.node
	logs := journal.Neighbours{Full: n.space.out, Slow: n.space.backlog > n.cfg.BacklogBytes}
	if p.usesReserve(c) && n.journal.Admit(journal.Coordination, bytes, logs) == journal.Admitted {
		return journal.Admitted
	}
	// An entry that the other nodes refuse would block everything after it, including commands that free space.
	if c == journal.NewRecords && p.mostFull() {
		return journal.DiskFull
	}
	return n.journal.Admit(c, bytes, logs)
}

// hasSpace reports whether entries with the given number of bytes may be proposed. Small entries that free space are
// proposed without this check.
func (p *partition) hasSpace(bytes int64) bool {
	return p.admits(journal.NewRecords, bytes) == journal.Admitted
}

// slowDisk reports whether proposals are refused because the disk is slow, and not because it is full.
func (p *partition) slowDisk() bool { return p.admits(journal.NewRecords, 0) == journal.DiskSlow }

// roomFor returns how many bytes of a leader's append this node has room for, and whether these bytes may contain records.
// The result is -1 if it does not even accept an empty entry.
func (p *partition) roomFor(bytes int64) (room int64, records bool) {
	// A small journal may never have room for the whole append. It can make room for one file, which holds any entry.
	bytes = min(bytes, max(p.node.journal.Room(), p.node.cfg.Journal.FileBytes))
	if p.admits(journal.ProposedRecords, bytes) == journal.Admitted {
		return bytes, true
	}
	if p.admits(journal.Control, journal.SmallBytes) == journal.Admitted {
		return journal.SmallBytes, false
	}
	return -1, false
}

// fills reports whether clients could fill the disk with commands of this kind, for example with
// batches of records. While a follower's disk is full, it accepts such commands only as long as
// they fit into the current journal file. It still accepts small commands of other kinds, such as
// trims.
func (p *partition) fills(command []byte) bool {
	if _, ok := p.machine.(*wal.Log); ok {
		return wal.IsBatchCommand(command)
	}
	return p.spec.Group != metadataGroup
}

// mostFull reports whether the voters that still have disk space are too few for a majority.
func (p *partition) mostFull() bool {
	voters, full := 0, 0
	for _, m := range p.replica.Membership().Members {
		if !m.Learner {
			voters++
			if p.node.isFull(m.Node) {
				full++
			}
		}
	}
	return 2*full >= voters && full > 0
}

// journalConfig returns the configuration of the journal, with a limit for entries that are
// proposed and not committed yet. Such entries stay in the journal until other nodes have them, so
// each node needs room for the uncommitted entries of all leaders. Without the limit, two leaders
// could fill their own journals and then refuse each other's entries, and neither could ever
// commit. The calculation assumes that up to half of each journal file stays empty.
func (c *Config) journalConfig() journal.Config {
	j := c.Journal
	if j.PendingBytes == 0 {
		j.PendingBytes = (j.MaxBytes - 2*j.FileBytes) / 2 / int64(len(c.Topology.Nodes)+1)
	}
	return j
}

// Full reports whether the node's disk was full at the last tick.
func (n *Node) Full() bool { return n.space.out }

// diskUsage is what a log has reported at its last tick.
type diskUsage struct {
	noSpace bool
	backlog int64
}

func (p *partition) diskUsage() diskUsage {
	if p.keeper == nil || !p.serves() {
		return diskUsage{}
	}
	return diskUsage{noSpace: p.keeper.NoSpace(), backlog: p.keeper.Backlog()}
}

// reviewSpace is called at each tick. It checks whether the disk is full, and tells the other nodes
// if that has changed. While the disk is full, it transfers leadership to other nodes.
func (n *Node) reviewSpace() {
	s, now := &n.space, n.env.Clock.Monotonic()
	out := n.journal.NoSpace()
	s.backlog = 0
	// Replicated partitions that need no ticks are left out, because their logs have written
	// everything to the disk.
	for _, of := range [...][]*partition{n.ticking, n.unreplicated} {
		for _, p := range of {
			if !p.skipped {
				p.usage = p.diskUsage()
			}
			out = out || p.usage.noSpace
			s.backlog += p.usage.backlog
		}
	}
	n.journal.SaveSpace(out || now < s.yieldUntil)
	if out != s.out {
		s.out, s.moved = out, 0
		kind := env.EventSpace
		if out {
			kind = env.EventFull
		}
		n.env.Tracer.Trace(env.Event{Kind: kind})
		n.announceToAll()
	}
	if !out {
		return
	}
	if s.moved == 0 || s.moved.Passed(now, time.Duration(n.cfg.ElectionTicks)*n.cfg.Tick) {
		s.moved = periodic.Due(now + time.Duration(n.cfg.ElectionTicks)*n.cfg.Tick)
		n.transferAllLeaders()
	}
}

// tellStart sends the log start offset of this partition to a node whose disk is full and whose
// replica is behind. The node can then delete older records at once, before it receives the trim
// that deletes them. Otherwise it might have no room for the log entries before that trim, or for a
// snapshot.
func (p *partition) tellStart(node env.NodeID) {
	if p.leads() && p.log != nil && p.log.StartOffset() > 0 && p.replica.Behind(node) {
		p.node.Send(node, wire.Message{Group: p.spec.Group, Control: &wire.LogStart{Offset: p.log.StartOffset()}})
	}
}

// trimAhead deletes the records before the offset `start`, which is the leader's log start offset
// (see tellStart). The disk is full, so trimAhead does not wait until the replica has applied the
// leader's trim.
func (p *partition) trimAhead(start int64) {
	log, ok := p.machine.(*wal.Log)
	if !ok || !p.serves() || p.replica.Busy() {
		return
	}
	log.TrimAhead(start)
	p.freeSegmentsSoon()
}

// transferAllLeaders tries to give up all leadership of this node. It transfers the leadership of
// each partition to a node whose disk has room. If no such node can take over, this node continues
// to lead the partition.
func (n *Node) transferAllLeaders() {
	for _, p := range n.replicated {
		p.transferAway(n.isFull)
	}
}

// isFull reports whether a node has recently reported that its disk is full.
func (n *Node) isFull(node env.NodeID) bool { return n.peers.IsFull(node, n.env.Clock.Monotonic()) }

// diskRetry returns how long a partition waits before it tries again to open its files, as on a full disk. Its group
// may have no leader meanwhile, so a long Config.LostEvery does not apply.
func (n *Node) diskRetry() time.Duration { return min(n.cfg.LostEvery, time.Second) }
