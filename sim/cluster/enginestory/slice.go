package enginestory

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// slice returns the events that led to a violation: see story.Story.Slice.
func (s nodeStory) slice(v *checker.Violation, most int) (lines []story.Line, omitted int) {
	u := s.subject(v)
	o := s.outageOf(v, u)
	if o == nil {
		return s.heaviest(s.weights(u), most)
	}
	weights := o.weights()
	if most == 0 {
		return s.tell(weights), 0
	}
	all := len(s.tell(weights))
	maps.DeleteFunc(weights, func(_, weight int) bool { return weight == minorInOutage })
	lines, _ = s.heaviest(weights, most)
	return lines, all - len(lines)
}

// weights returns how much each event matters for a violation that is not about an outage.
func (s nodeStory) weights(u *subject) map[int]int {
	w := weigher{s: s, u: u, st: story.NewTracker(s.Story), reached: map[replicaKey]map[checker.EventKind]bool{}, last: map[replicaKey]map[checker.EventKind]int{}, states: map[checker.EventKind]hardState{}}
	weights := map[int]int{}
	for i := range s.Events[:u.to+1] {
		if weight := w.weigh(i); weight > 0 {
			weights[i] = weight
		}
	}
	for r, kinds := range w.last { //lockstep:unordered each event is changed on its own
		// If the violation names an entry or a request, the last events on nodes other than the
		// violation's node do not matter.
		if r.node != u.node && len(u.entries)+len(u.attempts) > 0 {
			continue
		}
		for kind, i := range kinds { //lockstep:unordered each event is changed on its own
			if e := &s.Events[i].Engine; lastMatters[kind] && !firstStart(e) {
				weights[i] = max(weights[i], 120)
			}
		}
	}
	for i := range s.Events {
		if e := &s.Events[i]; e.Kind == story.OfNode && e.Engine.Kind == checker.EventCrashed && e.AtNs < s.LoadedNs {
			delete(weights, i) // the process has only formatted the disk
		}
	}
	return weights
}

// heaviest describes the events with the highest weights in at most `most` lines, or in all if that is 0.
func (s nodeStory) heaviest(weights map[int]int, most int) (lines []story.Line, omitted int) {
	lines = s.tell(weights)
	if most == 0 || len(lines) <= most {
		return lines, 0
	}
	order := make([]int, len(lines))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(weights[lines[b].Event], weights[lines[a].Event]), cmp.Compare(b, a))
	})
	kept := order[:most]
	slices.Sort(kept)
	var chosen []story.Line
	for _, i := range kept {
		chosen = append(chosen, lines[i])
	}
	return chosen, len(lines) - most
}

// tell describes the events that have a weight in the map `weights`. Successive events that belong
// together share a line.
func (s nodeStory) tell(weights map[int]int) []story.Line {
	t := newTeller(s)
	var lines []story.Line
	for i := range s.Events {
		e := &s.Events[i]
		text := t.tell(e)
		if weights[i] == 0 {
			continue
		}
		line := story.LineOf(s.Story, i, text)
		line.Violates = weights[i] == violating
		if n := len(lines) - 1; n < 0 || !s.join(&lines[n], &line) {
			lines = append(lines, line)
		}
		if n := len(lines) - 1; n > 0 && repeats(&lines[n-1], &lines[n]) {
			lines[n-1].Times++
			lines[n-1].UntilNs = lines[n].AtNs
			lines = lines[:n]
		}
	}
	return lines
}

// join merges the next line into l if the next line describes the same event on another node, or
// the answer to the request in l. It reports whether it has merged the line.
func (s nodeStory) join(l, next *story.Line) bool {
	switch kind := s.Events[next.Event].Kind; {
	case l.Violates || next.Violates:
		return false
	case kind == story.OfNode && l.Text == next.Text && !slices.Contains(l.Nodes, next.Nodes[0]):
		l.Nodes = append(l.Nodes, next.Nodes[0])
		return true
	case kind == story.Answered && s.Events[l.Event].Attempt == s.Events[next.Event].Attempt:
		l.Text += ", and " + next.Text
		return true
	default:
		return false
	}
}

// repeats reports whether the next line has the same text and the same nodes or client.
func repeats(l, next *story.Line) bool {
	return !l.Fault && !l.Violates && !next.Violates && l.Client == next.Client && l.Text == next.Text && slices.Equal(l.Nodes, next.Nodes)
}

// violating is the weight of the event to which an oracle objected. The heavier an event is, the
// more it matters for the explanation.
const violating = 1000

// lastMatters has the kinds of events that show the state of a replica. For each kind, the last
// event on the violation's node is part of the explanation. If the violation names no entry and no
// request, the last events on the other nodes are part of it, too.
var lastMatters = map[checker.EventKind]bool{
	checker.EventPersisted: true, checker.EventAckSent: true, checker.EventApply: true, checker.EventCommit: true, checker.EventRole: true,
	checker.EventEntry: true, checker.EventRecovered: true, checker.EventMembers: true, checker.EventCheckpoint: true, checker.EventSnapshot: true,
}

// weigher decides how much each event matters for a violation. It must see the events in order.
type weigher struct {
	s  nodeStory
	u  *subject
	st *story.Tracker
	// reached says for each replica what it has already done with the entry that the violation is
	// about. For example, EventCommit is set if the replica has committed this entry or a later one.
	reached map[replicaKey]map[checker.EventKind]bool
	last    map[replicaKey]map[checker.EventKind]int // index of the last event of each kind
	states  map[checker.EventKind]hardState          // term and vote in the last event on the violation's node
}

// hardState is a term and a vote that a replica has written or made durable.
type hardState struct{ term, vote uint64 }

func (w *weigher) weigh(i int) int {
	e, u := &w.s.Events[i], w.u
	switch e.Kind {
	case story.Requested, story.Answered:
		switch {
		case !u.attempts[e.Attempt]:
			return 0
		case e.Attempt.Code == int(engine.NotLeaderOrFollower):
			return 60 // the client was looking for the leader
		}
		return 200
	case story.FaultBegan:
		switch {
		case !w.strikes(e):
			return 0
		case schedule.KindOf(e.Fault.Kind).Harmless:
			return 60
		}
		return 160
	case story.FaultEnded:
		if i >= u.from && w.strikes(e) {
			return 50
		}
		return 0
	default:
		return w.ofEngine(i, e)
	}
}

// ofEngine returns how much an event of a process matters for the violation.
func (w *weigher) ofEngine(i int, e *story.Event) int {
	u := w.u
	defer w.st.Follow(&e.Engine)
	g := &e.Engine
	if i == u.event {
		return violating
	}
	switch {
	case g.Group == 0 && w.member(g.Node):
		return ofProcess[g.Kind]
	case g.Group == 0 || g.Group != u.group:
		return 0
	}
	r := replicaKey{g.Group, g.Node}
	if w.last[r] == nil {
		w.last[r], w.reached[r] = map[checker.EventKind]int{}, map[checker.EventKind]bool{}
	}
	w.last[r][g.Kind] = i
	if g.Kind == checker.EventRole && g.Role == checker.Leader {
		return 140 // every change of leadership matters
	}
	if i < u.from || firstStart(g) {
		return 0
	}
	if u.voting {
		return w.ofVote(g)
	}
	return w.ofEntry(g, r)
}

// firstStart reports whether the event is the first start of a replica, which has no data yet.
func firstStart(e *checker.Event) bool { return e.Kind == checker.EventRecovered && e.Term == 0 }

// member reports whether a node has a replica of the group that the violation is about. If the
// violation names a node but no group, member reports whether the given node is the named one. If
// the violation names neither, member returns true.
func (w *weigher) member(node uint64) bool {
	if w.u.group == 0 {
		return w.u.node == 0 || w.u.node == node
	}
	return slices.ContainsFunc(w.st.All(), func(r *story.Replica) bool { return r.Group == w.u.group && r.Node == node })
}

func (w *weigher) strikes(e *story.Event) bool {
	return len(e.Fault.Nodes) == 0 || slices.ContainsFunc(e.Fault.Nodes, w.member)
}

// ofProcess has the weights of events that concern a whole node.
var ofProcess = map[checker.EventKind]int{
	checker.EventCrashed: 110, checker.EventDiskLost: 130, checker.EventLost: 70, checker.EventStopped: 130,
	checker.EventFull: 90, checker.EventSpace: 60, checker.EventClock: 90,
}

// ofGroup has the weights of events that matter for any violation in the same group.
var ofGroup = map[checker.EventKind]int{
	checker.EventRecovered: 130, checker.EventSnapshot: 130, checker.EventSnapshotSent: 90, checker.EventMembers: 120, checker.EventISR: 100,
	checker.EventFenced: 110, checker.EventReplica: 100, checker.EventDamaged: 120, checker.EventLeaseRevoked: 100, checker.EventTransfer: 100,
	checker.EventTrim: 80, checker.EventRetention: 80, checker.EventCompacted: 80, checker.EventTakenOver: 150,
}

func (w *weigher) ofVote(e *checker.Event) int {
	own := w.u.node == e.Node
	switch {
	case e.Kind == checker.EventVoteSent && w.u.terms[e.Term] && own:
		return 190
	case e.Kind == checker.EventVoteSent && w.u.terms[e.Term]:
		return 90
	case (e.Kind == checker.EventWritten || e.Kind == checker.EventPersisted) && e.First == 0 && own:
		state := hardState{e.Term, e.Vote}
		if w.states[e.Kind] == state {
			return 0 // only the commit index is new
		}
		w.states[e.Kind] = state
		return 135
	case e.Kind == checker.EventRole && own:
		return 130
	case e.Kind == checker.EventRole && e.Role != checker.Follower:
		return 70
	}
	return ofGroup[e.Kind]
}

// ofEntry returns how much an event matters if the violation is about an entry. An event such as a
// commit includes all entries up to an index. A replica can have several such events that include
// the violation's entry, but only the first of each kind matters.
func (w *weigher) ofEntry(e *checker.Event, r replicaKey) int {
	reaches := func(index uint64, weight int) int {
		if w.reached[r][e.Kind] {
			return 0
		}
		for wanted := range w.u.entries { //lockstep:unordered the answer is the same in any order
			if index >= wanted {
				w.reached[r][e.Kind] = true
				return weight
			}
		}
		return 0
	}
	switch e.Kind {
	case checker.EventEntry:
		if w.u.entries[e.Index] {
			clear(w.reached[r])
			return 150
		}
		return 0
	case checker.EventWritten:
		return reaches(e.Last, 85)
	case checker.EventPersisted:
		return reaches(e.Last, 95)
	case checker.EventAckSent:
		return reaches(e.Index, 80)
	case checker.EventCommit:
		return reaches(e.Index, 100)
	case checker.EventApply:
		return reaches(e.Index, 90)
	case checker.EventProduceAcked:
		if w.u.entries[e.Index] {
			return 200
		}
		return 0
	case checker.EventLeaseRead:
		return 105
	case checker.EventRole:
		return 45
	default:
		return ofGroup[e.Kind]
	}
}
