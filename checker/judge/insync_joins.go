package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleJoinsInSync is the oracle for the return to the in-sync set. The oracle isr-accuracy only asks for how long a
// follower has lagged, so it accepts one that lacks the newest committed entries.
var oracleJoinsInSync = runs.Declare(runs.Subject{Runs: "runs that have a fault and several replicas", In: mayLag}, checker.Oracle{
	Name: "joins-in-sync", About: "a leader gives a learner a vote, or adds a voter to the in-sync set, only if it has acknowledged all committed entries",
	Meaning: "A replica got a vote or counted as in sync although it lacked committed records, or counted as in sync without a vote.",
})

func mayLag(s *schedule.Schedule) bool { return s.Replication > 1 && len(s.Faults) > 0 }

// Joins is the state of the oracle joins-in-sync.
type Joins struct {
	*Judge
	acks    perGroup[[]ack]
	leaders perMember[[]proposal]
}

// ack is the highest acknowledgement of a replica in its newest term.
type ack struct {
	replica     env.ReplicaID
	term, index uint64
}

// proposal describes a group at the moment when its leader appended an entry that may change the in-sync set or the members.
type proposal struct {
	term, index, commit uint64
	acks                []ack
}

// Acknowledges is called for each EventAckSent, also for those of a node that runs on an old copy.
func (c *Joins) Acknowledges(g *view.Group, e *env.Event) {
	all := c.acks.of(g)
	switch i := slices.IndexFunc(*all, func(a ack) bool { return a.replica == e.Replica }); {
	case i < 0:
		*all = append(*all, ack{e.Replica, e.Term, e.Index})
	case e.Term > (*all)[i].term, e.Term == (*all)[i].term && e.Index > (*all)[i].index:
		(*all)[i] = ack{e.Replica, e.Term, e.Index}
	}
}

// appends is called for each EventEntry. The command for an in-sync set is shorter than any batch of records.
func (c *Joins) appends(m *view.Member, e *env.Event) {
	if m.Role != env.Leader || (e.Length >= record.HeaderBytes && !m.Changing) {
		return
	}
	list := c.leaders.of(m)
	*list = slices.DeleteFunc(*list, func(p proposal) bool { return p.index <= m.Applied || p.term != e.Term })
	*list = append(*list, proposal{term: e.Term, index: e.Index, commit: m.Commit, acks: slices.Clone(*c.acks.of(m.Group))})
}

// applied is called when an entry has changed the shared state of a replica, which was `before` until then.
func (c *Joins) applied(m *view.Member, e *env.Event, before, now *SharedState) {
	list := *c.leaders.of(m)
	i := slices.IndexFunc(list, func(p proposal) bool { return p.index == e.Index && p.term == e.Term })
	if i < 0 {
		return
	}
	// A replica that is opened again may apply the entry once more, and `before` is a later state then.
	*c.leaders.of(m) = list[i+1:]
	for _, id := range now.inSync {
		if now.version == e.Index && id != now.replica && !slices.Contains(before.inSync, id) {
			c.found.Rule(oracleJoinsInSync, list[i].forbids(m, id, "in-sync set", now.members.Members))
		}
	}
	for _, one := range now.members.Members {
		if was, known := before.members.Member(one.ID); now.members.Index == e.Index && known && was.Learner && !one.Learner {
			c.found.Rule(oracleJoinsInSync, list[i].forbids(m, one.ID, "voters", now.members.Members))
		}
	}
}

// forbids returns why the proposal should not have added a replica to a set, or "".
func (p *proposal) forbids(leader *view.Member, id env.ReplicaID, set string, members []membership.Member) string {
	var why string
	acked := uint64(0)
	if i := slices.IndexFunc(p.acks, func(a ack) bool { return a.replica == id }); i >= 0 && p.acks[i].term > p.term {
		acked = p.commit // what it has acknowledged to this leader is not known any more
	} else if i >= 0 && p.acks[i].term == p.term {
		acked = p.acks[i].index
	}
	switch {
	case acked < p.commit:
		why = fmt.Sprintf("it had acknowledged entries up to %d, and %d was committed", acked, p.commit)
	case slices.ContainsFunc(members, func(m membership.Member) bool { return m.ID == id && m.Learner }):
		why = "it has no vote"
	default:
		return ""
	}
	return fmt.Sprintf("group %d: node %d adds replica %d to the %s with entry %d, but %s", leader.Group.ID, leader.Host.ID, id, set, p.index, why)
}
