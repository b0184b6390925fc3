package replica

import (
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A removed replica continues to vote until no member needs its vote.
//
// In raft, a configuration takes effect when it is applied. A member that crashes may restart with
// fewer applied entries than before. It may then be back in the joint configuration that preceded
// the removal, and need the votes of the removed replicas. If these replicas had stopped at once,
// the group might never elect a leader again.
//
// So a removed replica asks the leader whether it may stop. After the leader has applied the
// removal, it proposes an empty entry, the mark. When the mark is committed, the leader permits the
// replica to stop.
//
// This is safe for the following reason. The message with the mark also contains a commit index
// that covers the removal, and the journal writes both in one record. So each member that has the
// mark also knows durably that the removal is committed. A majority has the mark. So in any
// majority, the member with the newest log has the mark, and does not need the vote of a removed
// replica.
//
// The leader does not wait until all voters have the mark, because one of them may be away for
// hours. If the leader waited for that voter, the removed replica would have to run for hours.
// During that time, its node could not join the group again, for example as a learner.

// removalEvery is the minimum time between two messages of a replica about a removal.
const removalEvery = time.Second

// departure limits how often a replica sends messages about removals.
type departure struct {
	askAt    time.Duration // time at which a removed replica asks again whether it may stop
	notifyAt time.Duration // time at which a member may answer a removed replica again
}

// mark describes the empty entry that a leader proposes after it has applied a membership (see the
// top of this file).
type mark struct {
	config uint64 // index of the applied membership
	index  uint64
}

// leave is called when the group has removed this replica. From then on, the replica asks the
// members of the group whether it may stop.
func (r *Replica) leave() {
	if r.life.stage != leaving {
		become(r, &r.life.stage, leaving)
		r.reported.changed = true
	}
}

// askToLeave asks the other members whether this replica, which was removed, may stop.
func (r *Replica) askToLeave(now time.Duration) {
	if r.life.stage != leaving || now < r.departure.askAt {
		return
	}
	r.departure.askAt = now + removalEvery
	// The target replicas are asked, too, because all members that this replica knows may have been
	// replaced.
	t := r.targets()
	nodes := slices.Concat(t.Voters, t.Learners)
	for _, m := range r.members.Members {
		nodes = append(nodes, m.Node)
	}
	slices.Sort(nodes)
	for _, node := range slices.Compact(nodes) {
		if node != r.members.Node(r.cfg.Self) {
			r.sendControl(node, &wire.Leaving{From: r.cfg.Self, Index: r.members.Index})
		}
	}
}

// Leaving answers a removed replica that asks whether it may stop. A replica with the id of another
// node's member counts as removed. It has got that id from a restored node, which the group has given up.
func (r *Replica) Leaving(from env.NodeID, o *wire.Leaving) {
	m, member := r.members.Member(o.From)
	if r.rn == nil || (member && m.Node == from) || o.From == 0 || o.From >= r.members.Next {
		return
	}
	r.guard(func() { r.releaseIfUnneeded(from, o.From) })
}

// answerRemoved handles a raft message of a removed replica, which may not know of its removal. It
// answers at most once a second (removalEvery), because such a replica may send many messages.
func (r *Replica) answerRemoved(node env.NodeID, id env.ReplicaID) {
	if now := r.now(); now >= r.departure.notifyAt {
		r.departure.notifyAt = now + removalEvery
		r.releaseIfUnneeded(node, id)
	}
}

// releaseIfUnneeded tells a removed replica to stop, if this replica is the leader and no member
// can need the removed replica's vote any more.
func (r *Replica) releaseIfUnneeded(node env.NodeID, id env.ReplicaID) {
	if r.CheckLeader() == nil && r.removalIsKnown() {
		r.tellRemoved(node, id)
	}
}

func (r *Replica) tellRemoved(node env.NodeID, id env.ReplicaID) {
	r.sendControl(node, &wire.Removed{From: r.cfg.Self, To: id, Index: r.members.Index})
}

// removalIsKnown reports whether enough members know that a removal is committed, so that the
// removed replica may stop.
//
// After the removal, the leader proposes an empty entry, which is called the mark. Once the mark is
// committed, enough members know of the removal. If the leader has not proposed the mark yet,
// removalIsKnown makes the leader do so.
func (r *Replica) removalIsKnown() bool {
	c := &r.changes
	if c.mark.config != r.members.Index || c.mark.index == 0 {
		c.markDue = true
		r.requestFlush()
		return false
	}
	return r.applied >= c.mark.index
}

// proposeMark proposes the mark, if removalIsKnown has requested it. The mark is an empty entry. Once
// it is committed, the removed replica may stop.
func (r *Replica) proposeMark() {
	c := &r.changes
	if !c.markDue || r.CheckLeader() != nil {
		return
	}
	c.markDue = false
	config := r.members.Index
	rd, err := r.proposeEntries([]*raftpb.Entry{{}})
	if err != nil {
		return // the removed replica asks again later, and this method then makes another attempt
	}
	c.mark = mark{config: config, index: rd.Entries[len(rd.Entries)-1].GetIndex()}
	r.ready(rd)
}

// Removed handles the notice that the group has removed this replica and
// that the replica may stop. Ids are never reused, so the replica is fenced for good.
func (r *Replica) Removed(o *wire.Removed) {
	newer := o.Index > r.members.Index || r.life.stage == leaving && o.Index == r.members.Index
	if r.rn == nil && !r.notChosen(o) || o.To != r.cfg.Self || !newer {
		return
	}
	r.fenceDurably(fmt.Errorf("%w: group %d replica %d, in configuration %d, according to replica %d", ErrRemoved, r.cfg.Group, r.cfg.Self, o.Index, o.From))
}
