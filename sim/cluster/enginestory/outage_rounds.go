package enginestory

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// round is one attempt of a replica to get the pre-votes or the votes of the others.
type round struct {
	story.Vote // the request
	asker      uint64
	atNs       int64
	endNs      int64 // when the asker stopped waiting for answers; 0 if it still waited at the violation
	won        bool
	asked      []*exchange
}

// exchange is the request of a round to one node, and its answer.
type exchange struct {
	of      *round
	voter   uint64
	request *story.Message
	answer  *story.Message // nil if there is none
	vote    story.Vote     // the content of the answer
}

// pair names the two nodes of an exchange.
type pair struct{ asker, voter uint64 }

// findRounds finds the rounds of the outage in the messages of the run.
func (o *outage) findRounds() {
	newest := map[uint64]*round{} // by asker
	open := map[pair][]*exchange{}
	for i := range o.s.Messages {
		m := &o.s.Messages[i]
		from := uint64(m.From)
		to := uint64(m.To)
		for _, v := range m.Votes {
			switch {
			case v.Group != o.group:
			case v.Answer:
				open[pair{to, from}] = answer(open[pair{to, from}], m, v)
			default:
				r := newest[from]
				same := func(x *exchange) bool { return x.voter == to }
				if r == nil || r.Vote != v || slices.ContainsFunc(r.asked, same) {
					r = o.roundOf(from, v, m)
					newest[from] = r
				}
				x := &exchange{of: r, voter: to, request: m}
				r.asked = append(r.asked, x)
				open[pair{from, to}] = append(open[pair{from, to}], x)
			}
		}
	}
	o.rounds = slices.DeleteFunc(o.rounds, func(r *round) bool { return r.atNs < o.fromNs() || r.atNs > o.toNs })
	slices.SortStableFunc(o.rounds, func(a, b *round) int { return cmp.Compare(a.atNs, b.atNs) })
	for _, r := range o.rounds {
		slices.SortFunc(r.asked, func(a, b *exchange) int { return cmp.Compare(a.voter, b.voter) })
		o.end(r)
	}
}

// roundOf returns the round of a request that does not belong to the asker's newest one. That is a new round, unless
// the request has waited for bandwidth since an earlier one.
func (o *outage) roundOf(asker uint64, v story.Vote, m *story.Message) *round {
	atNs := handedOver(m)
	for _, r := range slices.Backward(o.rounds) {
		if m.QueuedNs != 0 && r.asker == asker && r.Vote == v && r.atNs == atNs {
			return r
		}
	}
	r := &round{Vote: v, asker: asker, atNs: atNs}
	o.rounds = append(o.rounds, r)
	return r
}

// answer gives an answer to its request, and returns the requests that are still open. Repeated requests for a pre-vote
// are equal, and a node may ignore some. So the answer counts for the newest one that has arrived.
func answer(open []*exchange, m *story.Message, v story.Vote) []*exchange {
	for i, x := range slices.Backward(open) {
		arrived := x.request.ArriveNs
		if x.request.HeldNs != 0 { // the link may have been opened earlier than planned
			arrived = x.request.SentNs
		}
		// The refusal of a pre-vote has the voter's own term.
		fits := x.of.Pre == v.Pre && (x.of.Term == v.Term || (v.Pre && v.Refused))
		if fits && arrived != 0 && arrived <= handedOver(m) {
			x.answer = m
			x.vote = v
			return slices.Delete(open, i, i+1)
		}
	}
	return open
}

// end finds out when and how a round has ended.
func (o *outage) end(r *round) {
	role := checker.Candidate
	term := r.Term
	if r.Pre {
		role = checker.PreCandidate
		term--
	}
	r.endNs = o.first(r.asker, r.atNs+1, func(is *story.Replica) bool { return is.Role != role || is.Term != term })
	next := o.state(r.asker, r.endNs)
	r.won = r.endNs != 0 && next.Term == r.Term && (next.Role == checker.Leader || next.Role == checker.Candidate)
}

// handedOver returns when a message was given to the network.
func handedOver(m *story.Message) int64 { return cmp.Or(m.QueuedNs, m.SentNs) }

// arrival returns when a message has reached its receiver's machine, or 0 if it never did.
func arrival(m *story.Message) int64 { return cmp.Or(m.ArriveNs, m.HeldNs) }
