package enginestory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Without --all, an explanation shows this many of the first and of the last rounds of an outage.
const (
	firstRounds = 16
	lastRounds  = 6
)

// answersWidth is the width from which the answers of a round continue on the next line.
const answersWidth = 150

// told is a round in words. It also stands for the asker's following rounds if they take the same course.
type told struct {
	*round
	replies []reply // in the order of round.asked
	times   int
	last    *round
}

// write prints the summary of the outage and its rounds.
func (o *outage) write(b *strings.Builder, all bool) {
	rounds := make([]*told, len(o.rounds))
	for i, r := range o.rounds {
		rounds[i] = &told{round: r, times: 1, last: r}
		for _, x := range r.asked {
			rounds[i].replies = append(rounds[i].replies, o.replyTo(x))
		}
	}
	fmt.Fprintf(b, "The outage%s, from %s on\n", o.s.partition(o.group), story.Moment(o.beganNs))
	for _, sentence := range slices.Concat(o.elections(), requestsText(rounds), o.stall()) {
		b.WriteString("  " + sentence + "\n")
	}
	b.WriteString("\n")
	if len(rounds) == 0 {
		return
	}
	if !all {
		rounds = fold(rounds)
	}
	b.WriteString("Who asked whom, and what each answer waited for\n")
	hidden := 0
	for i, r := range rounds {
		if !all && i >= firstRounds && i < len(rounds)-lastRounds {
			hidden += r.times
			continue
		}
		if hidden > 0 {
			fmt.Fprintf(b, "  %11s  (--all shows %s)\n", "...", story.Count(hidden, "more round"))
			hidden = 0
		}
		o.writeRound(b, r)
	}
	b.WriteString("\n")
}

// fold merges the successive rounds of an asker that differ only in their times.
func fold(rounds []*told) (folded []*told) {
	newest := map[uint64]*told{}
	for _, r := range rounds {
		before := newest[r.asker]
		if before != nil && before.Vote == r.Vote && before.won == r.won &&
			slices.EqualFunc(before.replies, r.replies, func(a, b reply) bool { return a.text == b.text }) {
			before.times++
			before.last = r.round
			continue
		}
		newest[r.asker] = r
		folded = append(folded, r)
	}
	return folded
}

func (o *outage) writeRound(b *strings.Builder, r *told) {
	what := "votes"
	if r.Pre {
		what = "pre-votes"
	}
	line := fmt.Sprintf("  %11s  node %d asks for %s in term %d", story.Moment(r.atNs), r.asker, what, r.Term)
	if r.won && !r.Pre {
		line += ", and wins"
	}
	if r.times > 1 {
		line += fmt.Sprintf(" (%d times, until %s)", r.times, story.Moment(r.last.atNs))
	}
	separator := ":"
	for _, part := range append(r.answers(), o.ownVote(r.round)...) {
		line += separator
		if len(line)+len(part) >= answersWidth {
			b.WriteString(line + "\n")
			line = strings.Repeat(" ", 18)
		}
		line += " " + part
		separator = ";"
	}
	b.WriteString(line + "\n")
}

// answers describes the replies to a round. Nodes with the same reply share a text.
func (r *told) answers() (parts []string) {
	var texts []string
	nodes := map[string][]uint64{}
	for i, reply := range r.replies {
		text := reply.text + waitsText(reply.waits)
		if nodes[text] == nil {
			texts = append(texts, text)
		}
		nodes[text] = append(nodes[text], r.asked[i].voter)
	}
	for _, text := range texts {
		parts = append(parts, eachOf(nodes[text])+" "+text)
	}
	return parts
}

func eachOf(nodes []uint64) string {
	if len(nodes) > 1 {
		return "each of " + story.NodeList(nodes)
	}
	return story.NodeList(nodes)
}

// ownVote describes the wait for a candidate's own vote, if another vote has arrived before it was durable.
func (o *outage) ownVote(r *round) []string {
	if r.Pre {
		return nil
	}
	durable := o.toNs
	for _, e := range o.s.Events[o.s.IndexAt(r.atNs-1)+1 : o.s.IndexAt(o.toNs)+1] {
		g := &e.Engine
		if g.Kind == checker.EventVoteSent && g.Group == o.group && g.Node == r.asker && g.Term == r.Term {
			durable = e.AtNs
			break
		}
	}
	earlier := func(x *exchange) bool {
		return x.answer != nil && !x.vote.Refused && arrival(x.answer) != 0 && arrival(x.answer) < durable
	}
	if !slices.ContainsFunc(r.asked, earlier) {
		return nil
	}
	return []string{"its own vote takes longer" + waitsText(o.waitsOn(r.asker, r.atNs, durable))}
}

// elections sums up the terms of the outage.
func (o *outage) elections() (sentences []string) {
	var terms, split, failed, won []uint64
	candidates := map[uint64][]uint64{}
	for _, r := range o.rounds {
		if r.Pre {
			continue
		}
		terms = append(terms, r.Term)
		candidates[r.Term] = append(candidates[r.Term], r.asker)
		if r.won {
			won = append(won, r.Term)
		}
	}
	var rivals, open []uint64
	for _, term := range distinct(terms) {
		switch askers := distinct(candidates[term]); {
		case slices.Contains(won, term):
		case len(askers) > 1:
			split = append(split, term)
			rivals = append(rivals, askers...)
		case slices.ContainsFunc(o.rounds, func(r *round) bool { return !r.Pre && r.Term == term && r.endNs == 0 }):
			open = append(open, term)
		default:
			failed = append(failed, term)
		}
	}
	if split != nil {
		sentences = append(sentences,
			fmt.Sprintf("Votes were split in %s, between %s.", termsText(split), story.NodeList(distinct(rivals))))
	}
	if failed != nil {
		sentences = append(sentences, fmt.Sprintf("The only candidate did not win in %s.", termsText(failed)))
	}
	if won != nil {
		sentences = append(sentences,
			fmt.Sprintf("A leader was elected in %s, but committed nothing.", termsText(distinct(won))))
	}
	if open != nil {
		sentences = append(sentences, fmt.Sprintf("A candidate was still waiting for votes in %s.", termsText(open)))
	}
	switch {
	case len(o.rounds) == 0:
		return []string{"No replica asked for a vote or a pre-vote."}
	case len(terms) == 0:
		return []string{"No election began, because no replica got beyond asking for pre-votes."}
	}
	return sentences
}

func distinct(numbers []uint64) []uint64 {
	return slices.Compact(slices.Sorted(slices.Values(numbers)))
}

// termsText returns a text such as "term 2" or "5 terms from 2 to 6".
func termsText(terms []uint64) string {
	if len(terms) == 1 {
		return fmt.Sprintf("term %d", terms[0])
	}
	return fmt.Sprintf("%d terms from %d to %d", len(terms), terms[0], terms[len(terms)-1])
}

// requestsText sums up what became of the requests of all rounds, and what the answers waited for most.
func requestsText(rounds []*told) []string {
	if len(rounds) == 0 {
		return nil
	}
	requests := 0
	outcomes := map[outcome]int{}
	sums := map[string]int64{}
	longest := map[string]int64{}
	for _, r := range rounds {
		for _, reply := range r.replies {
			requests++
			outcomes[reply.outcome]++
			for _, w := range reply.waits {
				sums[w.what] += w.ns
				longest[w.what] = max(longest[w.what], w.ns)
			}
		}
	}
	var parts []string
	for _, f := range []outcome{granted, late, refused, unanswered, lost, pending} {
		if n := outcomes[f]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, f))
		}
	}
	sentences := []string{fmt.Sprintf("The replicas sent %s in %s: %s.",
		story.Count(requests, "request"), story.Count(len(rounds), "round"), strings.Join(parts, ", "))}
	most := slices.MaxFunc([]string{forLink, forSync, forWrite, forPause, forNode},
		func(a, b string) int { return cmp.Compare(sums[a], sums[b]) })
	if longest[most] >= int64(time.Millisecond) {
		sentences = append(sentences,
			fmt.Sprintf("Answers waited mostly for %s, up to %s each.", most, lasting(longest[most])))
	}
	return sentences
}

// stall describes a leader that a majority follows at the violation, and how far its oldest waiting entry has come.
func (o *outage) stall() []string {
	l := o.leader(o.toNs)
	if l == nil {
		return nil
	}
	index := o.committed + 1
	sentences := []string{
		fmt.Sprintf("Node %d leads in term %d, but has not committed entry %d:", l.Node, l.Term, index),
	}
	for _, node := range o.electorate() {
		r := o.state(node, o.toNs)
		text := "has it on its disk"
		switch {
		case !r.Up || r.Fenced != "":
			text = "is " + roleOf(r)
		case o.paused(node, o.toNs):
			text = "is paused"
		case r.Last < index:
			text = fmt.Sprintf("has not stored it, and has entries up to %d", r.Last)
		case r.Durable < index:
			stored := o.first(node, o.progressNs, func(r *story.Replica) bool { return r.Last >= index })
			text = "has not made it durable" + waitsText(o.waitsOn(node, cmp.Or(stored, o.progressNs), o.toNs))
		}
		if heard := o.s.lastHeard(node, l.Node, o.toNs); node != l.Node && o.toNs-heard > usualElection {
			text += ", and none of its messages has reached the leader since " + story.Moment(heard)
		}
		sentences = append(sentences, fmt.Sprintf("  node %d %s", node, text))
	}
	return sentences
}
