package enginestory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// teller describes events in words. It must get all events in order, because the words depend on
// the state before the event.
type teller struct {
	s  nodeStory
	st *story.Tracker
	// synced counts the syncs of each node's disk so far. The map `written` has the value of this
	// count at the last write of each replica. If the count is still the same later, the write has
	// not been synced.
	synced  map[uint64]int
	written map[replicaKey]int
	terms   map[place]uint64 // term of each entry, by its place without the term
	disk    int              // how many elements of s.DiskOps are counted in `synced`
}

func newTeller(s nodeStory) *teller {
	return &teller{s: s, st: story.NewTracker(s.Story), synced: map[uint64]int{}, written: map[replicaKey]int{}, terms: map[place]uint64{}}
}

// tell describes the next event, without its time and node. The text continues a sentence that
// begins with the node or the client.
func (t *teller) tell(e *story.Event) string {
	for t.disk < len(t.s.DiskOps) && t.s.DiskOps[t.disk].AtNs <= e.AtNs {
		if op := &t.s.DiskOps[t.disk]; op.Kind == syncStep && op.Error == "" {
			t.synced[op.Node]++
		}
		t.disk++
	}
	switch e.Kind {
	case story.Requested:
		return requestText(e.Attempt)
	case story.Answered:
		return answerText(e.Attempt) + t.doubts(e.Attempt)
	case story.FaultBegan, story.FaultEnded, story.OfProgram:
		return story.Describe(t.s.Story, e)
	default:
		text := t.engine(&e.Engine)
		t.st.Follow(&e.Engine)
		return text
	}
}

func (t *teller) engine(e *checker.Event) string {
	r := &story.Replica{}
	if e.Group != 0 {
		r = t.st.Of(e.Group, e.Node)
	}
	node := func(replica uint64) string {
		switch n := t.st.NodeOf(replica); n {
		case 0:
			return "an unknown node"
		case e.Node:
			return "itself"
		default:
			return fmt.Sprintf("node %d", n)
		}
	}
	switch e.Kind {
	case checker.EventBooted:
		return "has recovered and serves"
	case checker.EventRecovered:
		return recoveredText(e, node)
	case checker.EventRole:
		return roleText(e, r, node)
	case checker.EventEntry, checker.EventWritten, checker.EventPersisted:
		return t.logText(e, r, node)
	case checker.EventCheckpoint, checker.EventSnapshotSent, checker.EventSnapshotStaged, checker.EventSnapshot:
		return snapshotText(e, r, node)
	case checker.EventVoteSent:
		return fmt.Sprintf("votes for %s in term %d", node(e.Peer), e.Term)
	case checker.EventAckSent:
		if t.st.NodeOf(e.Peer) == e.Node {
			return fmt.Sprintf("acknowledges its own entries up to %d", e.Index)
		}
		return fmt.Sprintf("tells %s that it has the entries up to %d", node(e.Peer), e.Index)
	case checker.EventCommit:
		return fmt.Sprintf("raises its commit index to %d", e.Index)
	case checker.EventApply:
		return fmt.Sprintf("applies entry %d of term %d", e.Index, e.Term)
	case checker.EventProduceAcked:
		return ackedText(e, r)
	case checker.EventISR:
		return "reports as in sync: " + story.NodeList(e.Set)
	case checker.EventMembers:
		return t.membersText(e, r)
	case checker.EventLeaseRead:
		return "answers a read under its lease, without asking the other nodes"
	case checker.EventTransfer:
		return fmt.Sprintf("hands the leadership over to %s: %s", node(e.Peer), e.Text)
	default:
		return otherText(e)
	}
}

// logText describes an event that concerns the log or the hard state of a replica.
func (t *teller) logText(e *checker.Event, r *story.Replica, node func(uint64) string) string {
	entries := func() string { return span("entry", "entries", e.First, e.Last) }
	if r.Alone { // events of an unreplicated log number the records from 1, but offsets begin at 0
		entries = func() string { return span("the record at offset", "the records at offsets", e.First-1, e.Last-1) }
	}
	switch e.Kind {
	case checker.EventEntry:
		own := place{e.Group, e.Node, e.Index, 0}
		before := t.terms[own]
		t.terms[own] = e.Term
		if r.Last >= e.Index && before == e.Term {
			return fmt.Sprintf("keeps its entry %d of term %d", e.Index, e.Term)
		}
		if r.Last >= e.Index {
			return fmt.Sprintf("replaces %s by entry %d of term %d", span("its entry", "its entries", e.Index, r.Last), e.Index, e.Term)
		}
		return fmt.Sprintf("stores entry %d of term %d", e.Index, e.Term)
	case checker.EventWritten:
		t.written[replicaKey{e.Group, e.Node}] = t.synced[e.Node]
		if e.First != 0 {
			return fmt.Sprintf("writes %s to its disk", entries())
		}
		return fmt.Sprintf("writes term %d and %s to its disk", e.Term, voteText(e.Vote, node))
	default:
		what := fmt.Sprintf("considers term %d and %s durable", e.Term, voteText(e.Vote, node))
		if e.First != 0 {
			what = fmt.Sprintf("considers %s durable", entries())
		}
		if t.written[replicaKey{e.Group, e.Node}] == t.synced[e.Node] && !r.Alone {
			what += ", but has synced nothing since it wrote them"
		}
		return what
	}
}

func snapshotText(e *checker.Event, r *story.Replica, node func(uint64) string) string {
	switch e.Kind {
	case checker.EventSnapshotSent:
		return fmt.Sprintf("offers %s a snapshot up to entry %d", node(e.Peer), e.Index)
	case checker.EventSnapshotStaged:
		return fmt.Sprintf("has fetched the snapshot up to entry %d", e.Index)
	case checker.EventSnapshot:
		if r.Last > e.Index {
			return fmt.Sprintf("installs the snapshot up to entry %d of term %d; its log had entries up to %d", e.Index, e.Term, r.Last)
		}
		return fmt.Sprintf("installs the snapshot up to entry %d of term %d", e.Index, e.Term)
	default:
		return fmt.Sprintf("has made a checkpoint at entry %d", e.Index)
	}
}

func recoveredText(e *checker.Event, node func(uint64) string) string {
	text := fmt.Sprintf("recovers term %d, %s", e.Term, voteText(e.Vote, node))
	if e.Last < e.First {
		text += ", no entries"
	} else {
		text += fmt.Sprintf(", entries %d to %d", e.First, e.Last)
	}
	if c := e.CheckpointIndex(); c != 0 {
		text += fmt.Sprintf(", the checkpoint at entry %d", c)
	}
	return text
}

// roleText describes a change of role. r is the state of the replica before the change.
func roleText(e *checker.Event, r *story.Replica, node func(uint64) string) string {
	switch e.Role {
	case checker.Leader:
		// The text shows r.Last, the last entry before the change. The event's index would be too
		// high, because it includes the first entry of the new term, which the leader adds itself.
		if r.Last == 0 {
			return fmt.Sprintf("becomes the leader of term %d, with an empty log", e.Term)
		}
		return fmt.Sprintf("becomes the leader of term %d, with entries up to %d", e.Term, r.Last)
	case checker.Candidate:
		return fmt.Sprintf("asks for votes in term %d", e.Term)
	case checker.PreCandidate:
		return fmt.Sprintf("misses the leader of term %d and prepares an election", e.Term)
	default:
		return followerText(e, node)
	}
}

func followerText(e *checker.Event, node func(uint64) string) string {
	if e.Peer == 0 {
		return fmt.Sprintf("is in term %d and knows no leader", e.Term)
	}
	return fmt.Sprintf("follows %s in term %d", node(e.Peer), e.Term)
}

func voteText(vote uint64, node func(uint64) string) string {
	if vote == 0 {
		return "no vote"
	}
	return "its vote for " + node(vote)
}

func ackedText(e *checker.Event, r *story.Replica) string {
	if r.Alone {
		return fmt.Sprintf("acknowledges the records at offset %d to a client", e.Offset)
	}
	text := fmt.Sprintf("acknowledges entry %d of term %d to a client", e.Index, e.Term)
	if e.Offset >= 0 {
		text += fmt.Sprintf(", at offset %d", e.Offset)
	}
	if r.Term != e.Term || r.Role != checker.Leader {
		text += fmt.Sprintf(", while it is a %v in term %d", r.Role, r.Term)
	}
	return text
}

func (t *teller) membersText(e *checker.Event, r *story.Replica) string {
	nodes := func(ids []uint64) string {
		var out []uint64
		for _, id := range ids {
			out = append(out, t.st.NodeOf(id))
		}
		slices.Sort(out)
		return story.NodeList(out)
	}
	text := fmt.Sprintf("uses the members of entry %d: voters on %s", e.Index, nodes(e.Voters))
	if len(e.Outgoing) > 0 {
		text = fmt.Sprintf("uses the joint members of entry %d: old voters on %s, new voters on %s", e.Index, nodes(e.Outgoing), nodes(e.Voters))
	}
	if len(e.Learners) > 0 {
		text += ", learners on " + nodes(e.Learners)
	}
	if e.Index > r.Applied+1 {
		text += fmt.Sprintf(", but has applied only up to %d", r.Applied)
	}
	return text
}

// otherText describes events whose text does not depend on the state of a replica.
func otherText(e *checker.Event) string {
	switch e.Kind {
	case checker.EventLost:
		return fmt.Sprintf("loses %d unsynced bytes of %s", e.Length, e.File)
	case checker.EventFenced:
		return "stops serving its replica: " + firstLine(e.Text)
	case checker.EventStopped:
		return "stops itself: " + firstLine(e.Text)
	case checker.EventDamaged:
		return fmt.Sprintf("finds damage in %s: %s", e.File, firstLine(e.Text))
	case checker.EventRepaired:
		return "has repaired " + e.File
	case checker.EventTrim:
		return fmt.Sprintf("deletes the records below offset %d", e.Offset)
	case checker.EventCompacted:
		return fmt.Sprintf("compacts the records below offset %d and saves %d bytes", e.Offset, e.Length)
	case checker.EventDiffers:
		return "reports a difference of the replicas: " + cmp.Or(e.Text, "it has ended")
	case checker.EventRetention:
		return fmt.Sprintf("decides to delete the records below offset %d because of their %s", e.Offset, strings.Replace(e.Text, "time", "age", 1))
	case checker.EventTornTail:
		return "removes an incomplete write from the end of " + e.File
	case checker.EventLeaseRevoked:
		return "gives up its leases: " + e.Text
	case checker.EventWoken:
		return "ticks again: " + e.Text
	case checker.EventClock:
		return fmt.Sprintf("has a wall clock that is %v ahead of the majority's", e.ClockAhead())
	case checker.EventSnapshotFailed:
		return "gives up a snapshot: " + firstLine(e.Text)
	case checker.EventServed:
		return fmt.Sprintf("serves records up to offset %d", e.Offset)
	case checker.EventDurableEnd:
		return fmt.Sprintf("notes on its disk that the records below offset %d are durable", e.Offset)
	default:
		return cmp.Or(fixedTexts[e.Kind], strings.TrimSpace(fmt.Sprintf("%v %s", e.Kind, e.File)))
	}
}

// fixedTexts describes the events that have no details.
var fixedTexts = map[checker.EventKind]string{
	checker.EventCrashed:      "ends its process",
	checker.EventDiskLost:     "loses its disk",
	checker.EventReplica:      "continues with a new replica id",
	checker.EventUnrepairable: "finds no intact copy of some records",
	checker.EventFull:         "has a full disk",
	checker.EventSpace:        "has room on its disk again",
	checker.EventQuiet:        "becomes quiescent",
	checker.EventTakenOver:    "continues the partition alone",
	checker.EventSurvives:     "removes the other voter, which is lost",
	checker.EventTakesOver:    "begins to recover the partition from its own copy",
}

// shownValue is the length to which the value of a record is shortened.
const shownValue = 16

// syncStep is the disk operation that makes writes durable.
const syncStep = diskmodel.StepSync

func clip(text string) string {
	if len(text) > shownValue {
		return strings.ToValidUTF8(strings.TrimRight(text[:shownValue], "."), "") + "..."
	}
	return strings.TrimRight(text, ".")
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// span returns a text such as "entry 3" or "entries 3 to 5".
func span(one, several string, from, to uint64) string {
	if from >= to {
		return fmt.Sprintf("%s %d", one, from)
	}
	return fmt.Sprintf("%s %d to %d", several, from, to)
}
