package enginestory

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// reply says what became of the request of a round to one node.
type reply struct {
	text    string // continues a sentence that begins with the node
	outcome outcome
	waits   []wait
}

// outcome says whether a request has brought a vote, or why not.
type outcome string

const (
	granted    outcome = "granted"
	refused    outcome = "refused"
	unanswered outcome = "left unanswered"
	lost       outcome = "lost on the way there or back"
	pending    outcome = "still under way"
	late       outcome = "granted too late"
)

// wait is the time for which an answer has waited for something.
type wait struct {
	what string
	ns   int64
}

// What answers wait for.
const (
	forLink  = "the link"
	forPause = "a pause"
	forSync  = "a sync of the journal"
	forWrite = "a write of the journal"
	forNode  = "the node" // for anything else
)

// replyTo describes an exchange as far as it has come at the violation.
func (o *outage) replyTo(x *exchange) reply {
	arrived := arrival(x.request)
	switch {
	case arrived == 0:
		return reply{text: "is not reached (" + fateText(x.request.Fate) + ")", outcome: lost}
	case arrived > o.toNs && (x.answer == nil || handedOver(x.answer) > o.toNs):
		return reply{text: "is not reached yet", outcome: pending, waits: []wait{{forLink, o.toNs - x.of.atNs}}}
	case x.answer == nil:
		return reply{text: "does not answer" + o.silence(x), outcome: unanswered}
	}
	answered := handedOver(x.answer)
	arrived = min(arrived, answered)
	if answered > o.toNs {
		waits := append(o.waitsOn(x.voter, arrived, o.toNs), wait{forLink, arrived - x.of.atNs})
		return reply{text: "has not answered yet", outcome: pending, waits: waits}
	}
	back := arrival(x.answer)
	r := reply{text: "grants it", outcome: granted, waits: o.waitsOn(x.voter, arrived, answered)}
	r.waits = append(r.waits, wait{forLink, arrived - x.of.atNs + max(min(back, o.toNs)-answered, 0)})
	if x.vote.Refused {
		r.text = "refuses" + o.refusal(x)
		r.outcome = refused
	}
	switch {
	case back == 0:
		r.text += ", but the answer is lost (" + fateText(x.answer.Fate) + ")"
		r.outcome = lost
	case back > o.toNs:
		r.text += ", but the answer is still on the link"
		r.outcome = pending
	case x.vote.Refused, x.of.won:
	case x.of.endNs != 0 && back > x.of.endNs:
		r.text += " too late"
		r.outcome = late
	}
	return r
}

func fateText(f netmodel.Fate) string {
	if f == netmodel.Unreachable {
		return "no connection"
	}
	return f.String()
}

// refusal returns the reason for a refusal, if the state of the voter shows it.
func (o *outage) refusal(x *exchange) string {
	asked := x.of
	r := o.state(x.voter, handedOver(x.answer))
	voted := o.votedFor(x.voter, asked.Term)
	switch {
	case asked.Pre && x.vote.Term >= asked.Term:
		return fmt.Sprintf(", as it is in term %d already", x.vote.Term)
	case !asked.Pre && voted == x.voter:
		return ", as it has voted for itself"
	case !asked.Pre && voted != 0 && voted != asked.asker:
		return fmt.Sprintf(", as it has voted for node %d", voted)
	case r.LastTerm > asked.LastTerm, r.Last > asked.Last && (r.LastTerm == asked.LastTerm || r.LastTerm == 0):
		return ", as its log is newer"
	}
	return following(r)
}

// votedFor returns the node for which a node has voted in a term, or 0.
func (o *outage) votedFor(node, term uint64) uint64 {
	if o.first(node, 0, func(r *story.Replica) bool { return r.Term == term && r.Role == checker.Candidate }) != 0 {
		return node
	}
	for _, r := range o.rounds {
		grants := func(x *exchange) bool { return x.voter == node && x.answer != nil && !x.vote.Refused }
		if !r.Pre && r.Term == term && slices.ContainsFunc(r.asked, grants) {
			return r.asker
		}
	}
	return 0
}

// following returns the reason of a replica that wants no election because it knows a leader, or "".
func following(r *story.Replica) string {
	switch {
	case r.Role == checker.Leader:
		return ", as it still leads"
	case r.Leader != 0:
		return fmt.Sprintf(", as it still follows node %d", r.Leader)
	}
	return ""
}

// silence returns the reason for which a request that has arrived is never answered, if the story shows one.
func (o *outage) silence(x *exchange) string {
	arrived := arrival(x.request)
	r := o.state(x.voter, arrived)
	switch {
	case x.request.Fate == netmodel.Corrupted:
		return ", as the request is damaged"
	case r.Fenced != "":
		return ", as its replica is out of service"
	case !r.Up:
		return ", as its replica does not run"
	case o.paused(x.voter, arrived):
		return ", as it is paused"
	case !x.of.Pre && r.Term > x.of.Term:
		return fmt.Sprintf(", as it is in term %d already", r.Term)
	case following(r) != "":
		return following(r)
	case o.first(x.voter, arrived, func(r *story.Replica) bool { return !r.Up }) != 0:
		return " before its process ends"
	}
	return ""
}

// waitsOn divides a time that has passed on a node among the things for which the node was waiting.
func (o *outage) waitsOn(node uint64, fromNs, toNs int64) []wait {
	var syncs, all [][2]int64
	ops := o.s.DiskOps // in the order of their ends
	ops = ops[sort.Search(len(ops), func(i int) bool { return ops[i].AtNs > fromNs }):]
	for i := range ops {
		op := &ops[i]
		if op.Node != node || op.RequestedNs >= toNs || !strings.Contains(op.File, "journal") {
			continue
		}
		all = append(all, [2]int64{op.RequestedNs, op.AtNs})
		if op.Kind == diskmodel.StepSync {
			syncs = append(syncs, [2]int64{op.RequestedNs, op.AtNs})
		}
	}
	pauses := o.pauses[node]
	paused := covered(pauses, fromNs, toNs)
	synced := covered(slices.Concat(pauses, syncs), fromNs, toNs)
	known := covered(slices.Concat(pauses, all), fromNs, toNs)
	return []wait{
		{forPause, paused}, {forWrite, known - synced}, {forSync, synced - paused}, {forNode, toNs - fromNs - known},
	}
}

// pauses returns for each node the times in which its process stood still.
func (s nodeStory) pauses() map[uint64][][2]int64 {
	spans := map[uint64][][2]int64{}
	for i := range s.Events {
		f := s.Events[i].Fault
		if s.Events[i].Kind == story.FaultBegan && (f.Kind == schedule.Pause || f.Kind == schedule.Suspend) {
			for _, node := range f.Nodes {
				spans[node] = append(spans[node], [2]int64{f.AtNs, cmp.Or(f.EndNs, s.EndNs)})
			}
		}
	}
	return spans
}

// paused reports whether the process of a node stands still at a time.
func (o *outage) paused(node uint64, atNs int64) bool {
	return slices.ContainsFunc(o.pauses[node], func(span [2]int64) bool { return span[0] <= atNs && atNs <= span[1] })
}

// covered returns how much of the time from fromNs to toNs lies in at least one of the spans.
func covered(spans [][2]int64, fromNs, toNs int64) (ns int64) {
	slices.SortFunc(spans, func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
	for _, span := range spans {
		if end := min(span[1], toNs); end > max(span[0], fromNs) {
			ns += end - max(span[0], fromNs)
			fromNs = end
		}
	}
	return ns
}

// waitsText returns a text such as " (46ms for a sync of the journal)". It leaves out what is below a tenth of the sum.
func waitsText(waits []wait) string {
	sum := int64(0)
	for _, w := range waits {
		sum += w.ns
	}
	var parts []string
	for _, w := range waits {
		if w.ns > 0 && 10*w.ns >= sum {
			parts = append(parts, lasting(w.ns)+" for "+w.what)
		}
	}
	if parts == nil {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// lasting formats a duration with no more digits than a reader needs.
func lasting(ns int64) string {
	switch d := time.Duration(ns); {
	case d >= time.Second:
		return d.Round(10 * time.Millisecond).String()
	case d >= time.Millisecond:
		return d.Round(time.Millisecond).String()
	default:
		return fmt.Sprintf("%.1fms", d.Seconds()*1000)
	}
}
