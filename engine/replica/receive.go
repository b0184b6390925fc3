package replica

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// SmallAppendBytes is how much entry data an append may carry while the disk is full. It is enough
// for the empty entry of a new leader, for changes of the in-sync set and of the membership, and
// for commands that make room. If these entries could not be replicated, the disk would stay full.
const SmallAppendBytes = journal.SmallBytes

// maxRoutes limits the number of routes that a replica remembers. If there are more, it forgets the
// oldest one.
const maxRoutes = 16

// route says on which node another replica is. It is needed until this replica has applied the
// change that adds the other replica to the group.
type route struct {
	id   env.ReplicaID
	node env.NodeID
}

// Step handles a raft message of another replica. The parameter `from` is the node that sent the
// message, and `disk` is the id of that node's disk.
//
// Raft checks neither the receiver nor the type of a message. For example, replica 3 would grant a
// vote that was requested from replica 77. So Step drops the messages that this replica must not
// process.
func (r *Replica) Step(from env.NodeID, disk uint64, w wire.Message) {
	m := w.Raft
	sender := env.ReplicaID(m.GetFrom())
	if r.rn != nil && r.precedesTakeOver(sender) {
		r.cfg.Dropped.Add(drops.MessageRefused, uint64(from))
		r.tellRemoved(from, sender)
		return
	}
	if r.rn == nil || m.GetTo() != uint64(r.cfg.Self) || from == 0 || !acceptable(m.GetType()) || r.acknowledgesNothing(m) || !r.admitsSender(from, disk, sender) {
		r.cfg.Dropped.Add(drops.MessageRefused, uint64(from))
		return
	}
	// Raft puts this pointer into its response, which may wait for the disk. The decoded one would keep all
	// messages of the frame in memory.
	m.From = new(uint64(sender))
	if r.wakesGroup(m) {
		r.noteActivity()
	}
	r.guard(func() {
		if w.RetainFrom > 0 {
			r.cfg.Journal.Retain(r.cfg.Group, w.RetainFrom)
		}
		switch {
		case !r.mayReachRaft(from, disk, w), r.lacksAcknowledged(m), r.contradictsCommitted(m), r.isAhead(m):
			return
		case r.postponesRejection(m), r.yields(m):
			return
		case m.GetType() == raftpb.MsgApp && r.cfg.Journal.Congested() && !r.completesElection(m):
			r.cfg.Dropped.Add(drops.MessageNoRoom, uint64(from))
			return
		case m.GetType() == raftpb.MsgSnap:
			r.handleSnapshot(from, m)
		case m.GetType() == raftpb.MsgApp && !r.cutToRoom(m):
			r.cfg.Dropped.Add(drops.MessageNoRoom, uint64(from))
			return // there is no room for any entry; raft sends the message again
		default:
			r.noteLate(m)
			r.campaignIfNewer(m)
			r.step(sender, m)
		}
		r.requestFlush()
	})
}

func (r *Replica) step(sender env.ReplicaID, m *raftpb.Message) {
	r.repeatResponse(m)
	// Raft refuses only a response whose sender is not a member in raft's view: the sender was
	// removed, or its addition is not applied yet. Such a response can be ignored.
	_ = r.rn.Step(m)
	// A former leader asks for the vote of a learner that has missed its promotion. That is no sign of a leader.
	if sender == r.leader && m.GetType() != raftpb.MsgPreVote {
		r.leaderHeardAt = r.now()
	}
	if sender == r.campaign.suspect.leader {
		r.campaign.suspect.silentTicks = 0
	}
	if r.role == env.Leader && m.GetTerm() == r.term && isResponse(m.GetType()) {
		r.insync.heard(sender)
		r.sharing.heard(sender)
		r.readQuorum.heard(r, m)
		if m.GetType() == raftpb.MsgAppResp && !m.GetReject() {
			r.sendings.reached(r, sender, m.GetIndex())
		}
	}
}

// acceptable reports whether another node may send messages of this type. It returns false for
// types that raft uses only within a replica, and for forwarded requests.
func acceptable(t raftpb.MessageType) bool {
	return !raft.IsLocalMsg(t) && t != raftpb.MsgProp && t != raftpb.MsgReadIndex
}

// acknowledgesNothing reports whether a message is an append response with index 0. Such a message is
// ignored. Raft sends it to the leader of an older term, to make that leader step down. But the leader
// may have been elected again before the message arrives. It would then conclude that the follower's
// log is empty, and send the whole log or a snapshot.
func (r *Replica) acknowledgesNothing(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgAppResp && !m.GetReject() && m.GetIndex() == 0 && m.GetTerm() == r.term
}

func isResponse(t raftpb.MessageType) bool {
	return t == raftpb.MsgAppResp || t == raftpb.MsgHeartbeatResp
}

// admitsSender reports whether this replica accepts a message from another replica. The parameter
// `sender` is the id in the message; `from` and `disk` are the node and the disk that have sent it.
//
// A member must send from its own node and, if the group knows its disk, from that disk. This check
// is skipped if this replica has not yet applied the change that adds the sender. The reason is
// that a new member may have joined and become the leader while this replica was away. Without the
// exception, this replica could never accept that leader's messages. A sender that was removed is
// refused, and is told of its removal.
func (r *Replica) admitsSender(from env.NodeID, disk uint64, sender env.ReplicaID) bool {
	if sender == 0 || sender == r.cfg.Self {
		return false
	}
	if m, ok := r.members.Member(sender); ok {
		return m.Node == from && (m.Disk == 0 || m.Disk == disk)
	}
	if sender < r.members.Next {
		r.answerRemoved(from, sender)
		return false
	}
	return r.learnRoute(sender, from)
}

// learnRoute remembers the node of a replica that the applied membership does not have yet. It
// returns false if the replica is already known to be on another node.
func (r *Replica) learnRoute(id env.ReplicaID, node env.NodeID) bool {
	for _, known := range r.routes {
		if known.id == id {
			return known.node == node
		}
	}
	if len(r.routes) == maxRoutes {
		r.routes = append(r.routes[:0], r.routes[1:]...)
	}
	r.routes = append(r.routes, route{id, node})
	return true
}

// forgetRoutes keeps only the routes to replicas that the applied membership does not have yet. It
// drops those to present and former members.
func (r *Replica) forgetRoutes() {
	kept := r.routes[:0]
	for _, one := range r.routes {
		if one.id >= r.members.Next {
			kept = append(kept, one)
		}
	}
	r.routes = kept
}

// NodeOf returns the node of a replica of this group, or 0 if the replica is unknown.
func (r *Replica) NodeOf(id env.ReplicaID) env.NodeID { return r.nodeOf(id) }

func (r *Replica) nodeOf(id env.ReplicaID) env.NodeID {
	if node := r.members.Node(id); node != 0 {
		return node
	}
	for _, one := range r.routes {
		if one.id == id {
			return one.node
		}
	}
	return 0
}

// cutToRoom shortens an append to the entries for which the disk and the journal have room. Raft
// sends the other entries again. cutToRoom returns false if nothing of use is left.
//
// An entry may already be in the log of this replica. It then needs no room, because it is not
// written again. If it were refused, the leader could not learn that this replica has it, and might
// never commit it.
func (r *Replica) cutToRoom(m *raftpb.Message) bool {
	known := r.countKnown(m.GetEntries())
	size := int64(0)
	for _, e := range m.GetEntries()[known:] {
		size += int64(len(e.GetData()))
	}
	room, records := r.cfg.Accepts(size)
	for i, e := range m.GetEntries()[known:] {
		if room -= int64(len(e.GetData())); room < 0 || !records && r.holdsRecords(e) {
			m.Entries = m.Entries[:known+i]
			return known+i > 0 || r.commitsOwnEntries(m)
		}
		r.expect(int64(len(e.GetData())))
	}
	return true
}

// commitsOwnEntries reports whether an append may commit entries that this replica has already. A replica without
// room needs that: it cannot release their journal files before it has applied them. Heartbeats do not help, because
// their commit index covers only what the replica has acknowledged to this leader.
func (r *Replica) commitsOwnEntries(m *raftpb.Message) bool {
	return m.GetIndex() <= r.lastIndex && min(m.GetIndex(), m.GetCommit()) > r.commit
}

// expect reserves room in the journal for an entry that raft keeps until the next Flush. Otherwise all appends that
// arrive in one turn of the event loop would get the same room.
func (r *Replica) expect(bytes int64) {
	r.expected += bytes
	r.cfg.Journal.Expect(bytes)
}

// endExpectation gives up the room that expect has reserved.
func (r *Replica) endExpectation() {
	r.cfg.Journal.Expect(-r.expected)
	r.expected = 0
}

// countKnown returns how many entries at the beginning of an append are already in the log of this
// replica. Two entries are the same if they have the same index and term.
func (r *Replica) countKnown(entries []*raftpb.Entry) int {
	for i, e := range entries {
		if e.GetIndex() <= r.commit {
			continue
		}
		if e.GetIndex() > r.lastIndex {
			return i
		}
		if term, err := r.view.Term(e.GetIndex()); err != nil || term != e.GetTerm() {
			return i
		}
	}
	return len(entries)
}

// holdsRecords reports whether an entry contains a command with which clients could fill the disk,
// for example a batch of records (see Config.Fills).
func (r *Replica) holdsRecords(e *raftpb.Entry) bool {
	data := e.GetData()
	return r.cfg.Fills != nil && e.GetType() == raftpb.EntryNormal && len(data) > 0 && data[0] == commandMachine && r.cfg.Fills(data[1:])
}

// ReceiveControl handles a control message from another node.
func (r *Replica) ReceiveControl(from env.NodeID, c wire.Control) {
	r.noteActivity()
	switch o := c.(type) {
	case *wire.Unthrottle:
		r.unthrottle(o)
	case *wire.SnapshotStatus:
		r.SnapStatus(from, o)
	case *wire.Leaving:
		r.Leaving(from, o)
	case *wire.Removed:
		r.Removed(o)
	case *wire.LeaseRound:
		r.support(from, o)
	case *wire.LeaseSupport:
		r.supported(from, o)
	case *wire.Verify, *wire.Verified:
		if v := r.targets().Verifier; v != nil {
			v.Receive(from, o)
		}
	default: // messages of other kinds are for the node, or from a newer version
	}
}

// lacksAcknowledged reports whether a heartbeat shows that this replica has lost entries which it
// had acknowledged. If so, lacksAcknowledged also fences the replica.
//
// The commit index in a heartbeat covers only entries that the receiver has acknowledged. If the
// log ends before that index, the disk has lost entries, or it is the disk of another replica. Raft
// would panic if it got such a heartbeat.
func (r *Replica) lacksAcknowledged(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgHeartbeat || m.GetTerm() < r.term || m.GetCommit() <= r.lastIndex {
		return false
	}
	r.Fence(fmt.Errorf("%w: the log ends at index %d, but entry %d was acknowledged", ErrDamaged, r.lastIndex, m.GetCommit()))
	return true
}

// contradictsCommitted reports whether an append shows that this replica and the leader have committed
// different entries at the same index. If so, contradictsCommitted also takes the replica out of service.
//
// The log of every leader contains all committed entries, so this only happens after a bug, or after
// disks have lost data. Raft would refuse the append, and the leader would send it again at once,
// without end. The replica is not replaced by a new one, because it may have the last copy of
// acknowledged entries.
func (r *Replica) contradictsCommitted(m *raftpb.Message) bool {
	// While a snapshot is being installed, the commit index is already that of the snapshot, but the log
	// is still the old one. So the entry at the commit index cannot be compared.
	if m.GetType() != raftpb.MsgApp || m.GetTerm() < r.term || m.GetIndex() != r.commit || r.install.phase == installing {
		return false
	}
	own, err := r.view.Term(r.commit)
	if err != nil || own == m.GetLogTerm() {
		return false
	}
	r.contradicted(fmt.Sprintf("entry %d is of term %d, but of term %d in the leader's log", r.commit, own, m.GetLogTerm()))
	return true
}
