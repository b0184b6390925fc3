package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
)

// CompleteEvents is the oracle for the content of a node's events. Events are the only source
// from which the node's debug log, its metrics and the other oracles learn what happens in the
// node. So an event must have the details that its kind requires: a group, a file or a reason. Two
// further rules compare events of the same process:
//
//   - If a node asks its group to replace a replica, this must be the replica that the node has
//     fenced.
//   - A node reports the damage of a checkpoint before it reports the repair.
const CompleteEvents = "complete-events"

var _ = checker.Declare(checker.Oracle{
	Name: CompleteEvents, About: "each event of a node names the group, the file or the reason that belongs to it",
	Meaning: "A node reported something without saying what it is about, or why.",
})

var repairsItself = excuse.Declare(excuse.Excuse{
	Name: "machine-repairs-itself", Oracles: []string{CompleteEvents},
	When: "a user's state machine reports a repair, whose damage it need not report first", Until: excuse.EndOfRun,
})

// details is a set of fields that an event must have.
type details uint8

const (
	hasGroup details = 1 << iota
	hasFile
	hasText
)

// detailsOf lists, for each kind of event, the fields that an event must have. Kinds without an
// entry are not checked here, because they are frequent or because other oracles judge them.
var detailsOf = [env.EventKinds]details{
	env.EventRecycled:       hasFile,
	env.EventTornTail:       hasFile,
	env.EventDamaged:        hasFile | hasText,
	env.EventRepaired:       hasFile | hasText,
	env.EventFenced:         hasGroup | hasText,
	env.EventStopped:        hasText,
	env.EventSnapshotFailed: hasGroup | hasText,
	env.EventLostReported:   hasGroup,
	env.EventRetention:      hasGroup | hasText,
	env.EventLeaseRevoked:   hasGroup | hasText,
	env.EventTransfer:       hasGroup | hasText,
	env.EventWoken:          hasGroup | hasText,
}

// Reported is what a process has reported in its events.
type Reported struct {
	fenced  map[env.GroupID]env.ReplicaID // the replica of each group that was fenced last
	damaged []string                      // damaged files that are not repaired yet
}

// Judge returns what is wrong with an event of the process, or "". It must be called for each event,
// because some are compared with earlier ones. It returns false for events that it does not judge.
func (r *Reported) Judge(node env.NodeID, e *env.Event) (problem string, judged bool) {
	needed := detailsOf[e.Kind]
	if needed == 0 {
		return "", false
	}
	if problem = r.contradicts(e, needed); problem != "" {
		problem = fmt.Sprintf("node %d, group %d, event %v: %s", node, e.Group, checker.EventKind(e.Kind), problem)
	}
	return problem, true
}

// contradicts returns what is wrong with an event, or "" if nothing is wrong. It also records the
// fenced replica or the damaged file that the event reports, to compare later events with it.
func (r *Reported) contradicts(e *env.Event, needed details) string {
	switch {
	case needed&hasGroup != 0 && e.Group == 0:
		return "an event does not name its group"
	case needed&hasFile != 0 && e.File == "":
		return "an event does not name its file"
	case needed&hasText != 0 && e.Text == "":
		return "an event gives no reason"
	}
	switch e.Kind {
	case env.EventFenced:
		if r.fenced == nil {
			r.fenced = map[env.GroupID]env.ReplicaID{}
		}
		r.fenced[e.Group] = e.Replica
	case env.EventLostReported:
		if fenced := r.fenced[e.Group]; e.Replica != fenced {
			return fmt.Sprintf("the node asks for a successor of replica %d, but has fenced replica %d", e.Replica, fenced)
		}
	case env.EventDamaged:
		r.damaged = append(r.damaged, e.File)
	case env.EventRepaired:
		at := slices.Index(r.damaged, e.File)
		if at >= 0 {
			r.damaged = slices.Delete(r.damaged, at, at+1)
		} else if e.Text == "checkpoint" {
			return fmt.Sprintf("%s is repaired, but its damage was not reported", e.File)
		}
	default: // the fields of other events are enough
	}
	return ""
}
