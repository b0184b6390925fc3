package replica

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/varints"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// The leader compares its state machine with that of each other member: at the start of its term, when a
// node has restarted, when the log has stopped growing, and in between at every fourth of its rounds,
// which are an election timeout apart. It asks for the digest at its last index, which no member can
// have passed yet. Each replica takes its digest when it has applied exactly that index. A question
// stays open, and is repeated, until the member answers, so a member that lags is compared too. A member
// that was compared at the last index is not asked again, and a group does not quiesce before that.
//
// Nothing is written to the log, so the comparison does not rely on what it checks. difference.go
// says what follows from a difference.

const (
	// digestRest is how many times as long as the digests took the leader waits before the next one.
	digestRest = 100
	// busyRounds is how many rounds lie between two comparisons while the log grows. With fewer, the
	// messages would weigh too much on a node with many partitions that each get few records.
	busyRounds = 4
)

// comparison is the state of the comparisons on one replica.
type comparison struct {
	machine machine.Comparer // nil if the state machine offers no digests
	taking  uint64           // index of the digest that the state machine is computing; 0 if none
	own     sample           // the newest digest of this replica
	took    time.Duration    // how long that digest took
	restEnd time.Duration    // a leader takes no digest before this time
	termComparison
}

// termComparison is the part of a comparison that ends with the term.
type termComparison struct {
	term      uint64
	asker     env.ReplicaID // the leader, once it has asked this replica
	at        uint64        // index at which the next digest is taken; 0 if none is wanted
	nextAt    time.Duration // when a leader asks next
	rounds    int           // since a leader's last comparison with all members
	lastIndex uint64        // that of the leader at its last round
	questions []question    // on a leader, one for each other member
	answered  bool          // some question has got both digests since the last Flush
	differing []env.NodeID  // the nodes whose replicas differ from the leader's, sorted
}

type sample struct {
	index  uint64
	digest machine.Digest
}

// question is a leader's comparison with one member.
type question struct {
	member   env.ReplicaID
	index    uint64 // index of the open question; 0 if there is none
	own, its sample // the digests, which count only if they have that index
	compared uint64 // index of the last comparison
	differs  bool
}

// comparing returns the state of the comparisons in the present term.
func (r *Replica) comparing() *comparison {
	c := &r.comparison
	if c.term != r.term {
		c.termComparison = termComparison{term: r.term}
	}
	return c
}

// compares reports whether the replicas of this group are compared.
func (r *Replica) compares() bool { return r.comparison.machine != nil && r.cfg.Announced != nil }

// mayAsk reports whether a member is another replica whose node has announced itself.
func (r *Replica) mayAsk(m membership.Member) bool {
	return r.cfg.Announced(m.Node) && m.ID != r.cfg.Self
}

// questionTo returns the comparison with a member, or nil if there has been none in this term.
func (c *comparison) questionTo(id env.ReplicaID) *question {
	if i := slices.IndexFunc(c.questions, func(q question) bool { return q.member == id }); i >= 0 {
		return &c.questions[i]
	}
	return nil
}

func (c *comparison) ensureQuestion(id env.ReplicaID) *question {
	if c.questionTo(id) == nil {
		c.questions = append(c.questions, question{member: id})
	}
	return c.questionTo(id)
}

// comparisonDue reports whether a leader still has to compare its last index with a member whose
// node is up.
func (r *Replica) comparisonDue() bool {
	return r.compares() && slices.ContainsFunc(r.members.Members, func(m membership.Member) bool {
		q := r.comparing().questionTo(m.ID)
		return r.mayAsk(m) && r.nodeUp(m) && (q == nil || q.compared != r.lastIndex)
	})
}

// PeerAnnounced is called when a new process of another node has announced its features. The
// process may run on other data than the last one, so a leader compares its replica again.
func (r *Replica) PeerAnnounced(node env.NodeID) {
	m, member := r.members.OnNode(node)
	if !member || r.role != env.Leader || !r.compares() {
		return
	}
	c := r.comparing()
	c.ensureQuestion(m.ID).compared, c.nextAt = 0, 0
	r.noteActivity()
}

// askForDigests is called at each tick of a leader. It repeats the open questions, and asks the
// members without one for the digest at the last index.
func (r *Replica) askForDigests(now time.Duration) {
	c := r.comparing()
	if now < c.nextAt || !r.Leading() || !r.compares() {
		return
	}
	c.nextAt = now + r.electionTimeout()
	if r.sharing.on {
		// Among many logs, a busy one also pauses between its entries, so the rounds in between are left out.
		c.nextAt = now + busyRounds*r.electionTimeout()
		c.rounds += busyRounds
	}
	r.reviewDiffering()
	free := c.at == 0 && c.taking == 0 && now >= c.restEnd
	c.rounds++
	due := c.rounds >= busyRounds || c.lastIndex == r.lastIndex
	if c.lastIndex = r.lastIndex; due && free {
		c.rounds = 0
	}
	for _, m := range r.members.Members {
		if !r.mayAsk(m) {
			continue
		}
		q := c.ensureQuestion(m.ID)
		if q.index == 0 && q.compared != r.lastIndex && free && (due || q.compared == 0) {
			q.index, q.own, q.its, c.at = r.lastIndex, sample{}, sample{}, r.lastIndex
		}
		if q.index != 0 {
			o := &wire.DigestRequest{From: r.cfg.Self, To: m.ID, Term: r.term, Index: q.index}
			for _, node := range c.differing {
				o.Differing = binary.AppendUvarint(o.Differing, uint64(node))
			}
			r.sendControl(m.Node, o)
		}
	}
	r.digestIfDue()
}

// digestIfDue takes a digest if the applied index is the one that the leader has named.
func (r *Replica) digestIfDue() {
	c, index := &r.comparison, r.applied
	if c.at != index || r.rn == nil || r.install.phase == installing {
		return
	}
	c.at = 0
	switch {
	case c.own.index == index:
		r.digested()
	case c.taking == 0:
		c.taking = index
		began := r.now()
		c.machine.Digest(func(d machine.Digest) {
			now := r.now()
			c.taking, c.own, c.took = 0, sample{index, d}, now-began
			c.restEnd = now + r.restAfterDigest()
			r.guard(r.digested)
		})
	}
}

// DigestTime returns how long the replica's last digest took. It is 0 for a log, whose digest is always ready.
func (r *Replica) DigestTime() time.Duration {
	if r.log != nil {
		return 0
	}
	return r.comparison.took
}

// restAfterDigest returns how long a leader takes no further digest. The states of a node share the time for
// digests, so many of them cost no more than one. A log does not wait for them.
func (r *Replica) restAfterDigest() time.Duration {
	if r.log != nil || r.cfg.DigestTime == nil {
		return digestRest * r.comparison.took
	}
	return digestRest * r.cfg.DigestTime()
}

// digested passes on the newest digest: a leader to its open questions, another replica to the leader.
func (r *Replica) digested() {
	c := r.comparing()
	if r.role != env.Leader {
		r.answerDigest(c.own, wire.OK)
		return
	}
	for i := range c.questions {
		if q := &c.questions[i]; q.index == c.own.index {
			q.own, c.answered = c.own, true
		}
	}
	r.requestFlush()
}

func (r *Replica) answerDigest(s sample, code wire.Code) {
	if node := r.nodeOf(r.leader); node != 0 && r.comparison.asker == r.leader {
		data := binary.AppendUvarint(binary.AppendUvarint(nil, s.digest.Version), s.digest.Sum)
		r.sendControl(node, &wire.DigestAnswer{
			From: r.cfg.Self, To: r.leader, Term: r.term, Index: s.index, Code: code, Digest: data,
		})
	}
}

// Compare handles the messages with which replicas are compared. It does not wake a quiescent group.
func (r *Replica) Compare(from env.NodeID, c wire.Control) {
	current := func(sender, to env.ReplicaID, term, index uint64) bool {
		return to == r.cfg.Self && term == r.term && index != 0 && r.nodeOf(sender) == from
	}
	switch o := c.(type) {
	case *wire.Diverged:
		r.heardOfStop(from, o)
	case *wire.DigestRequest:
		if current(o.From, o.To, o.Term, o.Index) && o.From == r.leader {
			r.guard(func() { r.asked(o) })
		}
	case *wire.DigestAnswer:
		if current(o.From, o.To, o.Term, o.Index) && r.role == env.Leader {
			r.guard(func() { r.answered(o) })
		}
	}
}

// asked handles the leader's question for a digest.
func (r *Replica) asked(o *wire.DigestRequest) {
	c := r.comparing()
	c.asker, c.differing = o.From, nil
	for in := (varints.Reader{B: o.Differing}); len(in.B) > 0 && !in.Bad; {
		c.differing = append(c.differing, env.NodeID(in.Uvarint()))
	}
	switch {
	case c.machine == nil:
		r.answerDigest(sample{index: o.Index}, wire.OK)
	case c.own.index == o.Index:
		r.answerDigest(c.own, wire.OK)
	case c.taking == o.Index:
	case r.applied > o.Index:
		r.answerDigest(sample{index: o.Index}, wire.Gone)
	default:
		c.at = o.Index
		r.digestIfDue()
	}
}

// answered handles a member's answer.
func (r *Replica) answered(o *wire.DigestAnswer) {
	c := r.comparing()
	in := varints.Reader{B: o.Digest}
	q, digest := c.questionTo(o.From), machine.Digest{Version: in.Uvarint(), Sum: in.Uvarint()}
	switch {
	case q == nil || q.index != o.Index || in.Bad:
	case o.Code != wire.OK: // the member had passed the index, so it gets a new question
		q.index = 0
	default:
		q.its, c.answered = sample{o.Index, digest}, true
		r.requestFlush()
	}
}

// compareDigests closes the questions that have both digests. It runs at the end of a Flush, because
// a replica cannot stop while it applies entries.
func (r *Replica) compareDigests() {
	c := r.comparing()
	if !c.answered {
		return
	}
	c.answered = false
	for i := range c.questions {
		q := &c.questions[i]
		if q.index == 0 || q.own.index != q.index || q.its.index != q.index {
			continue
		}
		q.compared, q.index = q.index, 0
		if own, its := q.own.digest, q.its.digest; own.Version != 0 && own.Version == its.Version {
			q.differs = own.Sum != its.Sum
		}
		if q.differs && r.stopsOnDifference() {
			r.stopForDifference(fmt.Sprintf("after entry %d, node %d has other content than node %d", q.compared, r.nodeOf(q.member), r.Leader()))
			return
		}
	}
	r.reviewDiffering()
}

// reviewDiffering updates a leader's list of the nodes whose replicas differ from its own. The other
// members learn of a change with their next question.
func (r *Replica) reviewDiffering() {
	c := r.comparing()
	c.questions = slices.DeleteFunc(c.questions, func(q question) bool { return r.members.Node(q.member) == 0 })
	var nodes []env.NodeID
	for _, q := range c.questions {
		if q.differs {
			nodes = append(nodes, r.members.Node(q.member))
		}
	}
	slices.Sort(nodes)
	if slices.Equal(nodes, c.differing) {
		return
	}
	c.differing, r.reported.changed = nodes, true
	for i := range c.questions {
		c.questions[i].compared, c.questions[i].index = 0, 0
	}
	r.trace(env.Event{Kind: env.EventDiffers, Term: r.term, Index: r.applied, Text: r.Difference()})
}
