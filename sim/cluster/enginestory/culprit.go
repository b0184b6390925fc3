package enginestory

import (
	"regexp"
	"strconv"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// culprit returns the event that shows a violation. It is for oracles that do not name an event,
// for example because they check the answers to clients. It returns -1 if no event shows the
// violation.
func (s nodeStory) culprit(u *subject, v *checker.Violation) int {
	if v.Oracle == checker.LostWrite && len(v.Ops()) > 0 {
		return s.loss(u)
	}
	for i := range s.Events {
		e := &s.Events[i]
		if e.Kind != story.OfNode || e.AtNs != v.AtNs {
			continue
		}
		switch g := &e.Engine; {
		case v.Oracle == checker.Retention && g.Kind == checker.EventRetention && g.Group == u.group:
			return i
		case v.Oracle == oracleCrash && (g.Kind == checker.EventStopped || g.Kind == checker.EventFenced) && g.Node == u.node:
			return i
		}
	}
	return -1
}

// oracleCrash is the name of the oracle that reports a node which stopped without a fault.
const oracleCrash = "crash"

// loss returns the first event which shows that one of the acknowledged entries in u is lost, or -1.
// These events show a loss:
//
//   - An entry of a later term replaces it.
//   - The partition has only one copy, and this copy recovers without the entry.
//   - The group continues with a single replica after the loss of the others. New entries then get
//     the indexes of the entries that this replica lacks.
func (s nodeStory) loss(u *subject) int {
	var acked *checker.Event
	for i := range s.Events {
		e := &s.Events[i].Engine
		switch {
		case s.Events[i].Kind != story.OfNode || e.Group != u.group:
		case acked == nil:
			if e.Kind == checker.EventProduceAcked && u.entries[e.Index] {
				acked = e
			}
		case e.Kind == checker.EventEntry && e.Index == acked.Index && e.Term > acked.Term,
			e.Kind == checker.EventTakenOver,
			e.Kind == checker.EventRecovered && s.alone(u.group) && e.Last < acked.Index:
			return i
		}
	}
	return -1
}

// alone reports whether the partition with the given group id has only one copy, which is not
// replicated with raft.
func (s nodeStory) alone(group uint64) bool {
	for i := range s.Groups {
		if s.Groups[i].ID == group {
			return s.Groups[i].Unreplicated
		}
	}
	return false
}

// Some oracles name the node and the group only in their messages.
var (
	nodeInText  = regexp.MustCompile(`\bnode (\d+)`)
	groupInText = regexp.MustCompile(`\bgroup (\d+)`)
)

// numberIn returns the number that a pattern finds in a message, or 0.
func numberIn(message string, pattern *regexp.Regexp) uint64 {
	found := pattern.FindStringSubmatch(message)
	if found == nil {
		return 0
	}
	n, _ := strconv.ParseUint(found[1], 10, 64)
	return n
}
