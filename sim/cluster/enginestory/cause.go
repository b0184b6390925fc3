package enginestory

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// link finds the causes of all events. Its rules are those of the protocol: a follower's entry
// comes from the leader's entry, an acknowledgement from a sync, a commit from the acknowledgements
// of a quorum, and an answer from an applied entry. Events that merely happened earlier are no
// causes.
func (s nodeStory) link() {
	l := linker{
		s: s, entries: map[place]int32{}, persisted: map[replicaKey][]step{}, acked: map[replicaKey][]step{},
		committed: map[replicaKey][]step{}, applied: map[replicaKey][]step{}, latest: map[replicaKey]map[checker.EventKind]int32{},
		votes: map[election][]int32{}, candidates: map[election]int32{}, leaders: map[election]int32{}, down: map[uint64]int32{},
		st: story.NewTracker(s.Story), requests: map[uint64][]int32{}, stored: map[*runs.Attempt]bool{}, followed: map[replicaKey]uint64{},
	}
	for i := range s.Events {
		l.event(int32(i), &s.Events[i])
	}
}

// place identifies an entry of a node's log.
type place struct{ group, node, index, term uint64 }

type replicaKey struct{ group, node uint64 }

// step is an event that raised an index of a replica, such as its commit index, to a new value.
type step struct {
	index uint64
	event int32
}

// election identifies the election of one candidate. The field `node` is the candidate.
type election struct{ group, term, node uint64 }

type linker struct {
	s          nodeStory
	st         *story.Tracker
	entries    map[place]int32
	persisted  map[replicaKey][]step
	acked      map[replicaKey][]step
	committed  map[replicaKey][]step
	applied    map[replicaKey][]step
	latest     map[replicaKey]map[checker.EventKind]int32
	votes      map[election][]int32
	candidates map[election]int32
	leaders    map[election]int32
	down       map[uint64]int32       // node -> the last fault or crash of the node
	followed   map[replicaKey]uint64  // node of the last leader that a replica followed
	requests   map[uint64][]int32     // node -> requests of clients that have no answer yet
	stored     map[*runs.Attempt]bool // requests whose batch has become an entry of the leader's log
}

func (l *linker) event(i int32, e *story.Event) {
	switch e.Kind {
	case story.OfNode:
		l.engine(i, e)
		l.st.Follow(&e.Engine)
	case story.Requested:
		l.requests[e.Attempt.Node] = append(l.requests[e.Attempt.Node], i)
	case story.Answered:
		l.answer(e)
	case story.OfProgram: // only its author knows the causes
	case story.FaultBegan, story.FaultEnded:
		if schedule.KindOf(e.Fault.Kind).Answering {
			return
		}
		for _, n := range e.Fault.Nodes {
			l.down[n] = i
		}
	}
}

// because adds causes to an event. It ignores -1, which stands for an unknown cause.
func because(e *story.Event, causes ...int32) {
	for _, c := range causes {
		if c >= 0 {
			e.Causes = append(e.Causes, c)
		}
	}
}

// reached returns the first event in `steps` that raised the index to at least the given value, or
// -1. If the log was truncated below this value, only later events count.
func reached(steps []step, index uint64) int32 {
	found := int32(-1)
	for i := len(steps) - 1; i >= 0 && steps[i].index >= index; i-- {
		found = steps[i].event
	}
	return found
}

func lookup[K comparable](m map[K]int32, k K) int32 {
	if i, ok := m[k]; ok {
		return i
	}
	return -1
}

func (l *linker) engine(i int32, at *story.Event) {
	e := &at.Engine
	r := replicaKey{e.Group, e.Node}
	switch e.Kind {
	case checker.EventCrashed:
		because(at, lookup(l.down, e.Node))
		l.down[e.Node] = i
	case checker.EventBooted, checker.EventRecovered:
		because(at, lookup(l.down, e.Node))
	case checker.EventRole:
		l.role(i, at)
	case checker.EventVoteSent:
		candidate := election{e.Group, e.Term, l.st.NodeIn(e.Group, e.Peer)}
		because(at, lookup(l.candidates, candidate))
		l.votes[candidate] = append(l.votes[candidate], i)
	case checker.EventEntry:
		l.entry(i, at)
	case checker.EventPersisted:
		if e.First != 0 {
			because(at, lookup(l.latest[r], checker.EventEntry))
			l.persisted[r] = append(l.persisted[r], step{e.Last, i})
		} else {
			because(at, lookup(l.latest[r], checker.EventWritten))
		}
	case checker.EventAckSent:
		because(at, reached(l.persisted[r], e.Index))
		l.acked[r] = append(l.acked[r], step{e.Index, i})
	case checker.EventCommit:
		l.commit(i, at)
	case checker.EventApply:
		because(at, reached(l.committed[r], e.Index))
		l.applied[r] = append(l.applied[r], step{e.Index, i})
	case checker.EventProduceAcked:
		because(at, reached(l.applied[r], e.Index), lookup(l.entries, place{e.Group, e.Node, e.Index, e.Term}))
	case checker.EventSnapshotSent:
		because(at, lookup(l.latest[r], checker.EventCheckpoint))
	case checker.EventSnapshotStaged, checker.EventSnapshotFailed:
		because(at, l.offered(e))
	case checker.EventSnapshot:
		because(at, lookup(l.latest[r], checker.EventSnapshotStaged))
	case checker.EventMembers:
		because(at, reached(l.applied[r], e.Index))
	case checker.EventFenced:
		because(at, lookup(l.latest[r], checker.EventDamaged), lookup(l.down, e.Node))
	case checker.EventISR, checker.EventLeaseRead, checker.EventLeaseRevoked, checker.EventTransfer:
		because(at, lookup(l.leaders, election{e.Group, e.Term, e.Node}))
	default: // no rule of the protocol names a cause for other events
	}
	if l.latest[r] == nil {
		l.latest[r] = map[checker.EventKind]int32{}
	}
	l.latest[r][e.Kind] = i
}

func (l *linker) role(i int32, at *story.Event) {
	e := &at.Engine
	own := election{e.Group, e.Term, e.Node}
	switch e.Role {
	case checker.Leader:
		because(at, lookup(l.candidates, own))
		because(at, l.votes[own]...)
		l.leaders[own] = i
	case checker.Candidate, checker.PreCandidate:
		l.candidates[own] = i
		// A replica campaigns because it has received nothing from the leader.
		if r := (replicaKey{e.Group, e.Node}); l.followed[r] != 0 {
			because(at, l.disturbed(l.followed[r]))
		}
		because(at, l.disturbed(e.Node))
	default:
		if leader := l.st.NodeIn(e.Group, e.Peer); leader != 0 {
			l.followed[replicaKey{e.Group, e.Node}] = leader
		}
		because(at, lookup(l.leaders, election{e.Group, e.Term, l.st.NodeIn(e.Group, e.Peer)}))
	}
}

// disturbed returns the index of the last event that disturbed a node: the beginning of a fault, or
// a crash. It returns -1 if there was none, or if the fault has ended.
func (l *linker) disturbed(node uint64) int32 {
	i := lookup(l.down, node)
	if i >= 0 && l.s.Events[i].Kind == story.FaultEnded {
		return -1
	}
	return i
}

func (l *linker) entry(i int32, at *story.Event) {
	e := &at.Engine
	r := replicaKey{e.Group, e.Node}
	if leader := lookup(l.leaders, election{e.Group, e.Term, e.Node}); leader >= 0 {
		because(at, leader)
		because(at, l.requestOf(e))
	} else {
		for _, node := range l.s.Nodes {
			if node != e.Node {
				if from := lookup(l.entries, place{e.Group, node, e.Index, e.Term}); from >= 0 {
					because(at, from)
					break
				}
			}
		}
	}
	l.entries[place{e.Group, e.Node, e.Index, e.Term}] = i
	// The new entry replaces all entries from its index on, so earlier syncs and acknowledgements
	// of these entries no longer count.
	for _, steps := range []map[replicaKey][]step{l.persisted, l.acked} {
		all := steps[r]
		for len(all) > 0 && all[len(all)-1].index >= e.Index {
			all = all[:len(all)-1]
		}
		steps[r] = all
	}
}

// requestOf returns the request whose batch became the leader's entry e, or -1. Nodes handle
// requests in the order in which they arrive, so requestOf returns the oldest request that matches.
func (l *linker) requestOf(e *checker.Event) int32 {
	for _, i := range l.requests[e.Node] {
		a := l.s.Events[i].Attempt
		if a.Kind == checker.Produce && !l.stored[a] && int64(len(a.Batch)+commandBytes) == e.Length && l.s.groupOf(a.Topic, a.Partition) == e.Group {
			l.stored[a] = true
			return i
		}
	}
	return -1
}

// commandBytes is the number of bytes before the batch in an entry: one for the kind of the entry,
// and one for the kind of the command.
const commandBytes = 2

func (l *linker) commit(i int32, at *story.Event) {
	e := &at.Engine
	r := replicaKey{e.Group, e.Node}
	leads := l.st.Of(e.Group, e.Node).Role == checker.Leader
	for _, node := range l.s.Nodes {
		other := replicaKey{e.Group, node}
		if leads {
			because(at, reached(l.acked[other], e.Index))
		} else if node != e.Node && l.st.Of(e.Group, node).Role == checker.Leader {
			because(at, reached(l.committed[other], e.Index))
		}
	}
	l.committed[r] = append(l.committed[r], step{e.Index, i})
}

// offered returns the newest event in which any node offered a snapshot of the group that e is
// about, or -1.
func (l *linker) offered(e *checker.Event) int32 {
	newest := int32(-1)
	for _, node := range l.s.Nodes {
		newest = max(newest, lookup(l.latest[replicaKey{e.Group, node}], checker.EventSnapshotSent))
	}
	return newest
}

// answer adds the causes of an answer: the request, and the event on the node that led to the
// answer.
func (l *linker) answer(at *story.Event) {
	a := at.Attempt
	waiting := l.requests[a.Node]
	for k, i := range waiting {
		if l.s.Events[i].Attempt == a {
			because(at, i)
			l.requests[a.Node] = append(waiting[:k:k], waiting[k+1:]...)
			break
		}
	}
	if a.Error != "" {
		because(at, lookup(l.down, a.Node))
		return
	}
	for _, g := range l.s.Groups {
		if g.Topic == a.Topic && g.Partition == a.Partition && a.Kind == checker.Produce && a.Code == 0 {
			because(at, lookup(l.latest[replicaKey{g.ID, a.Node}], checker.EventProduceAcked))
		}
	}
}
