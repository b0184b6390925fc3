package engine

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A move never deletes the last good copy of a record. When everything else is ready for the removal of a member, the
// leader asks the replicas that stay to verify their copies (partition_verify.go). It waits for all of them that are
// in sync, and for at least one. Nothing of this is stored, so a new leader asks again.

// moveCheck is what a leader knows about the copies that stay.
type moveCheck struct {
	id      uint64 // random; a replica reads its files once for each id
	term    uint64
	voters  []env.NodeID
	answers []copyState

	wantedAt time.Duration // when the replica last wanted to remove a member
	askAt    time.Duration
	waits    string // why that was not allowed; empty if it was
}

// copyState is the newest answer of a replica (wire.Verified).
type copyState struct {
	replica   env.ReplicaID
	code      wire.Code
	base, end int64
	at        time.Duration
}

const (
	// verifyEvery is how often the leader repeats its question.
	verifyEvery = 500 * time.Millisecond
	// verifiedFor is how long a question or an answer counts unless it is repeated.
	verifiedFor = 10 * time.Second
	// fewVoters is the number of voters up to which a group cannot replace one whose journal is damaged. Their
	// journals are verified, too.
	fewVoters = 2
)

// Verified implements replica.Verifier.
func (p *partition) Verified(r replica.Removal) bool {
	n := p.node
	now := n.env.Clock.Monotonic()
	c := p.moveCheck
	if !p.checks(now) || !slices.Equal(c.voters, r.Voters) {
		c = &moveCheck{id: n.env.Entropy.Uint64() | 1, term: p.replica.Term(), voters: slices.Clone(r.Voters)}
		p.moveCheck = c
	}
	c.wantedAt = now
	asks := now >= c.askAt
	if asks {
		c.askAt = now + verifyEvery
	}
	good := false
	c.waits = ""
	none := "no replica that stays is in sync"
	for _, m := range r.Stay {
		switch knows, announced := n.hasFeature(m.Node, announce.RevisedCommands); {
		case m.Node == n.cfg.Node, knows:
			if asks {
				p.askToVerify(m, &r)
			}
			waits := p.waitsFor(m, r.Empty, now)
			good = good || waits == ""
			c.waits = cmp.Or(c.waits, waits)
		case !announced:
			c.waits = cmp.Or(c.waits, fmt.Sprintf("node %d has not announced its version yet", m.Node))
		case m.Learner && !r.Fewer: // it has checked each file and entry on arrival, during this move
			good = true
		default:
			none = fmt.Sprintf("node %d has an earlier version, which cannot verify its copy: upgrade it", m.Node)
		}
	}
	if !good {
		c.waits = cmp.Or(c.waits, none)
	}
	return c.waits == ""
}

// Receive implements replica.Verifier.
func (p *partition) Receive(from env.NodeID, c wire.Control) {
	switch o := c.(type) {
	case *wire.Verify:
		p.askedToVerify(from, o)
	case *wire.Verified:
		p.heardVerified(o)
	}
}

// checks reports whether p.moveCheck belongs to a removal that this leader still wants.
func (p *partition) checks(now time.Duration) bool {
	c := p.moveCheck
	return c != nil && c.term == p.replica.Term() && now-c.wantedAt <= verifiedFor
}

func (p *partition) askToVerify(m membership.Member, r *replica.Removal) {
	n := p.node
	c := p.moveCheck
	o := &wire.Verify{
		From: p.replica.Self(), To: m.ID, Term: c.term, ID: c.id, Index: r.Commit, Journal: len(r.Voters) <= fewVoters,
	}
	if m.Node == n.cfg.Node {
		n.env.Clock.Post(func() { p.askedToVerify(m.Node, o) }) // the replica is in the middle of a step
	} else {
		n.Send(m.Node, wire.Message{Group: p.spec.Group, Control: o})
	}
}

// heardVerified handles the answer of a replica that stays.
func (p *partition) heardVerified(o *wire.Verified) {
	c := p.moveCheck
	if c == nil || c.id != o.ID {
		return
	}
	c.answers = slices.DeleteFunc(c.answers, func(s copyState) bool { return s.replica == o.From })
	c.answers = append(c.answers, copyState{
		replica: o.From, code: o.Code, base: o.LostBase, end: o.LostEnd, at: p.node.env.Clock.Monotonic(),
	})
}

// waitsFor returns why the copy of a member is not good enough, or "". Damage that nobody can repair does not keep an
// empty replica in the group. Otherwise a move that cannot copy the damaged records could not even be cancelled.
func (p *partition) waitsFor(m membership.Member, removesEmpty bool, now time.Duration) string {
	c := p.moveCheck
	at := slices.IndexFunc(c.answers, func(s copyState) bool { return s.replica == m.ID && now-s.at <= verifiedFor })
	if at < 0 || c.answers[at].code == wire.Busy {
		return fmt.Sprintf("node %d verifies its copy", m.Node)
	}
	switch s := c.answers[at]; {
	case s.code == wire.OK, s.code == wire.Gone && removesEmpty:
		return ""
	case s.code == wire.Gone:
		return p.beyondRepair(m.Node, s.base, s.end)
	default:
		return fmt.Sprintf("node %d repairs its copy", m.Node)
	}
}

// beyondRepair says what an operator can do about damage that holds up a move.
func (p *partition) beyondRepair(node env.NodeID, base, end int64) string {
	first := ""
	if !p.configs.Compaction().Delete {
		first = ", after you have set retention.ms=-1 and cleanup.policy=compact,delete"
	}
	return fmt.Sprintf("offsets %d to %d are damaged on node %d, and no node that answers can repair them: "+
		"start those that are down, or give up all records before offset %d with \"adapter delete-records %s %d %d\"%s",
		base, end-1, node, end, p.spec.Topic, p.spec.Partition, end, first)
}

// moveWaits returns PartitionStatus.MoveWaits.
func (p *partition) moveWaits() string {
	if p.placed == nil || !p.placed.Moving() || !p.leads() {
		return ""
	}
	lost := slices.DeleteFunc(p.damagedRanges(), func(r DamagedRange) bool { return !r.Everywhere })
	if len(lost) > 0 { // new replicas cannot copy these records
		return p.beyondRepair(p.node.cfg.Node, lost[0].Base, lost[len(lost)-1].End)
	}
	if p.checks(p.node.env.Clock.Monotonic()) && slices.Equal(p.moveCheck.voters, p.placed.Targets) {
		return p.moveCheck.waits
	}
	return ""
}
