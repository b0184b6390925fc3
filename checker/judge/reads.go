package judge

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/models/groupmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// oracleReads checks the rule of ReadIndex (Ongaro, Consensus: Bridging Theory and Practice, section 6.4) on the messages
// that a leader sends and receives. A read that breaks the rule is stale only if another leader has acknowledged a
// write just then, which few runs bring about.
var oracleReads = checker.Declare(checker.Oracle{
	Name: "confirmed-reads",
	About: "a leader answers a linearizable read only from its lease, or after a quorum has answered a round of heartbeats that " +
		"began after the read arrived; by then it has applied all that was committed before",
	Meaning: "A leader answered a read without proof that it still leads, or too early, so the answer could have been outdated.",
})

var readOutlasts = excuse.Declare(excuse.Excuse{
	Name: "read-outlasts-quorum", Oracles: []string{oracleReads}, When: "the term or the members have changed while the read waited", Until: "it is answered",
})

// Messages has the oracles that look at the messages of raft.
type Messages struct {
	*Judge
	reads  perProcess[[]*pendingRead]
	rounds perMember[round]
	traced perMember[tracedAnswers]
}

// round is the newest round of heartbeats that a leader has sent for reads. Raft counts them from 1 in each term.
type round struct{ term, number uint64 }

type pendingRead struct {
	member *view.Member
	after  round           // only later rounds of this term confirm the read
	by     []env.ReplicaID // who has confirmed it
	leased bool
}

// linearizable is called when a request for a linearizable read of a group arrives. The group may be nil. The result must be
// called with the code of the answer.
func (c *Messages) linearizable(p *view.Process, g *view.Group) func(engine.Code) {
	if g == nil || g.Unreplicated != nil || p.Leading(g) == nil || p.Node.Replica(g.ID) == nil {
		return func(engine.Code) {}
	}
	m, pending := p.Known(g), c.reads.of(p)
	read := &pendingRead{member: m, after: round{term: m.Term}, by: []env.ReplicaID{m.ID}}
	if sent := *c.rounds.of(m); sent.term == m.Term {
		read.after = sent
	}
	*pending = append(*pending, read)
	members, commit := p.Node.Replica(g.ID).Membership(), m.Commit
	return func(code engine.Code) {
		*pending = slices.DeleteFunc(*pending, func(r *pendingRead) bool { return r == read })
		r := p.Node.Replica(g.ID)
		if code != engine.None || c.found.Excuses(oracleReads, readOutlasts, r == nil || r.Term() != read.after.term || r.Membership().Index != members.Index) {
			return
		}
		problem := ""
		switch {
		case !read.leased && !isQuorum(members, func(v membership.Member) bool { return slices.Contains(read.by, v.ID) }):
			problem = fmt.Sprintf("group %d: node %d answers a read in term %d, although only the replicas %v have confirmed since its arrival that the node leads",
				g.ID, p.Host.ID, m.Term, read.by)
		case m.Applied < commit:
			problem = fmt.Sprintf("group %d: node %d answers a read at index %d, although index %d was committed before", g.ID, p.Host.ID, m.Applied, commit)
		}
		c.found.Rule(oracleReads, problem)
	}
}

// readsOffsets is called when a request in Kafka's protocol arrives. It judges those for committed offsets, which are
// linearizable reads of a coordinator. The result must be called with the response.
func (c *Messages) readsOffsets(p *view.Process, request kmsg.Request) func(kmsg.Response) {
	r, ok := request.(*kmsg.OffsetFetchRequest)
	const listsGroups = 8 // the first version in which a request may be about no group, or about several
	if !ok || r.Version >= listsGroups && len(r.Groups) != 1 {
		return func(kmsg.Response) {}
	}
	name := r.Group
	if r.Version >= listsGroups {
		name = r.Groups[0].Group
	}
	var home *view.Group
	for _, g := range c.Groups {
		if g.Coordinates && !g.Deleted && g.Part.Partition == groupmodel.PartitionOf(name) {
			home = g
		}
	}
	answered := c.linearizable(p, home)
	return func(response kmsg.Response) {
		code := engine.UnknownServerError
		if a, ok := response.(*kmsg.OffsetFetchResponse); ok && len(a.Groups) == 1 {
			code = engine.Code(a.Groups[0].ErrorCode)
		} else if ok && r.Version < listsGroups {
			code = engine.Code(a.ErrorCode)
		}
		answered(code)
	}
}

// isQuorum reports whether the voters that count are a majority, in a joint configuration also of the outgoing ones.
func isQuorum(s membership.State, counts func(membership.Member) bool) bool {
	for _, half := range [...][]membership.Member{s.Members, s.Outgoing} {
		voters, counted := 0, 0
		for _, m := range half {
			if !m.Learner {
				if voters++; counts(m) {
					counted++
				}
			}
		}
		if voters > 0 && 2*counted <= voters {
			return false
		}
	}
	return true
}

// leaseUsed is called when a leader has found its lease valid. That confirms all reads that wait there.
func (c *Messages) leaseUsed(p *view.Process, m *view.Member) {
	for _, read := range *c.reads.of(p) {
		read.leased = read.leased || read.member == m
	}
}

// roundOf returns the round to which a heartbeat, or the answer to one, belongs. Its number is 0 if it is not for reads.
func roundOf(m *raftpb.Message) round {
	r := round{term: m.GetTerm()}
	if len(m.GetContext()) == 8 {
		r.number = binary.LittleEndian.Uint64(m.GetContext())
	}
	return r
}

func (c *Messages) sendsHeartbeat(from *view.Member, m *raftpb.Message) {
	if sent, r := c.rounds.of(from), roundOf(m); r.term > sent.term || r.term == sent.term && r.number > sent.number {
		*sent = r
	}
}

func (c *Messages) getsHeartbeatAnswer(p *view.Process, group env.GroupID, m *raftpb.Message) {
	r, from := roundOf(m), env.ReplicaID(m.GetFrom())
	for _, read := range *c.reads.of(p) {
		if read.member.Group.ID == group && r.term == read.after.term && r.number > read.after.number && !slices.Contains(read.by, from) {
			read.by = append(read.by, from)
		}
	}
}
