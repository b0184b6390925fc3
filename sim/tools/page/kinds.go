package page

import (
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// kind is a group of events that the page draws with the same sign.
type kind int64

// The kinds, in ascending order of importance. If several events fall on the same pixel, the page
// shows the most important one. The file marks.js draws the signs. It finds the sign of a kind by
// the name in kindNames.
const (
	other kind = iota
	connection
	logged
	written
	entry
	durable
	ack
	apply
	commit
	request
	response
	answer
	snapshot
	members
	boot
	vote
	role
	fault
	crash
	trouble
	kinds
)

var kindNames = [kinds]string{
	"other", "connection", "logged", "written", "entry", "durable", "ack", "apply", "commit", "request", "response", "answer", "snapshot", "members", "boot",
	"vote", "role", "fault", "crash", "trouble",
}

func kindOf(e *story.Event) kind {
	switch e.Kind {
	case story.Requested:
		return request
	case story.Answered:
		return response
	case story.FaultBegan, story.FaultEnded:
		return fault
	case story.OfProgram:
		if e.Sent != nil && e.Sent.Fate == "" {
			return connection
		}
		return kindOfProgram(e.Mark)
	default:
		return kindOfEngine(e.Engine.Kind)
	}
}

func kindOfProgram(m *timeline.Mark) kind {
	switch m.Kind {
	case timeline.MarkLogged:
		return logged
	case timeline.MarkConnection:
		if strings.HasPrefix(m.Text, timeline.ConnectsTo) {
			return connection
		}
		return trouble
	case timeline.MarkFile:
		return written
	case timeline.MarkRefused, timeline.MarkLost:
		return trouble
	case timeline.MarkServes:
		return boot
	case timeline.MarkStopped:
		return crash
	default:
		return other
	}
}

func kindOfEngine(k checker.EventKind) kind {
	switch k {
	case checker.EventWritten:
		return written
	case checker.EventEntry:
		return entry
	case checker.EventPersisted, checker.EventDurableEnd:
		return durable
	case checker.EventAckSent:
		return ack
	case checker.EventApply:
		return apply
	case checker.EventCommit:
		return commit
	case checker.EventProduceAcked, checker.EventLeaseRead, checker.EventServed:
		return answer
	case checker.EventSnapshotSent, checker.EventSnapshotStaged, checker.EventSnapshot, checker.EventCheckpoint, checker.EventTrim, checker.EventCompacted:
		return snapshot
	case checker.EventSurvives, checker.EventTakesOver,
		checker.EventISR, checker.EventMembers, checker.EventReplica, checker.EventTransfer,
		checker.EventTakenOver, checker.EventDiffers:
		return members
	case checker.EventBooted, checker.EventRecovered:
		return boot
	case checker.EventVoteSent:
		return vote
	case checker.EventRole:
		return role
	case checker.EventCrashed:
		return crash
	case checker.EventStopped, checker.EventFenced, checker.EventLost, checker.EventDiskLost, checker.EventDamaged,
		checker.EventUnrepairable, checker.EventFull, checker.EventTornTail, checker.EventSnapshotFailed:
		return trouble
	default:
		return other
	}
}
