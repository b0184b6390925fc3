package judge

import (
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// Promises is the part of the oracle leases that judges voters by their messages. One that has promised a leader to support it
// must neither campaign nor vote, also after a restart. The other parts notice a broken promise only if an election is won.
type Promises struct {
	*Judge
	groups perGroup[promised]
}

// promised has what the replicas of a group have sent about leases.
type promised struct {
	round    promise   // the newest request of a leader
	given    []promise // the newest promise of each voter
	released uint64    // the highest term whose leader has handed over, which ends its promises
}

type promise struct {
	replica env.ReplicaID
	term    uint64
	id      uint64
	givenNs sim.Time
	untilNs sim.Time
}

// sendsControl is called for each message of a replica that is not raft's.
func (c *Promises) sendsControl(from *view.Member, control wire.Control) {
	p := c.groups.of(from.Group)
	switch o := control.(type) {
	case *wire.LeaseRound:
		if o.Term == p.round.term && o.ID == p.round.id {
			return
		}
		// A promise begins when this request arrives. Half of it is left out, because the voter's clock may be fast.
		p.round = promise{term: o.Term, id: o.ID, untilNs: c.Now() + sim.Time(o.Promise/2)}
	case *wire.LeaseSupport:
		if o.Term != p.round.term || o.ID != p.round.id {
			return
		}
		given := p.round
		given.replica = o.From
		given.givenNs = c.Now()
		p.given = append(slices.DeleteFunc(p.given, func(old promise) bool { return old.replica == o.From }), given)
	}
}

// sends is called for each message of raft.
func (c *Promises) sends(from *view.Member, m *raftpb.Message) {
	p := c.groups.of(from.Group)
	kind := m.GetType()
	if kind == raftpb.MsgTimeoutNow {
		p.released = max(p.released, m.GetTerm())
	}
	// A pre-vote may have been granted before the promise, and have waited for the disk since. A vote would have prevented it.
	votes := kind == raftpb.MsgVoteResp && !m.GetReject()
	if !votes && kind != raftpb.MsgVote && kind != raftpb.MsgPreVote {
		return
	}
	i := slices.IndexFunc(p.given, func(one promise) bool { return one.replica == env.ReplicaID(m.GetFrom()) })
	if i < 0 || m.GetTerm() <= p.given[i].term || p.given[i].term <= p.released || !c.Leaders.clocksFitLeases(from.Group) ||
		c.found.Excuses(OracleLeases, leaseGivenUp, c.TakenNs != 0) {
		return
	}
	if kind == raftpb.MsgPreVote && p.given[i].givenNs == c.Now() {
		return // raft's messages leave at the end of a turn, in which the leader may have been heard again
	}
	problem := ""
	if left := p.given[i].untilNs - c.Now(); left > 0 {
		problem = fmt.Sprintf("group %d: replica %d sends a %v for term %d, although its promise to the leader of term %d lasts for another %v",
			from.Group.ID, m.GetFrom(), kind, m.GetTerm(), p.given[i].term, time.Duration(left))
	}
	c.found.Rule(OracleLeases, problem)
}
