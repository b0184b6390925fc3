package steps

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

const (
	mostMessages = 8192 // that are kept although no fault is near
	nearFault    = 64   // so many messages before and after the beginning of a fault are always kept
)

// messageLog collects runs.Result.Messages.
type messageLog struct {
	entries []*logEntry
	thinned int // the entries before this index are all near a fault
	owed    int // so many of the next ones are
}

type logEntry struct {
	timeline.Message

	nearFault bool
}

func (l *messageLog) add(m timeline.Message) *timeline.Message {
	if len(l.entries)-l.thinned >= mostMessages {
		middle := len(l.entries) - mostMessages/2
		kept := slices.DeleteFunc(l.entries[:middle], func(e *logEntry) bool { return !e.nearFault })
		l.thinned = len(kept)
		l.entries = append(kept, l.entries[middle:]...)
	}
	e := &logEntry{Message: m, nearFault: l.owed > 0}
	l.owed--
	l.entries = append(l.entries, e)
	return &e.Message
}

// keepAround keeps the messages just before and after this moment.
func (l *messageLog) keepAround() {
	for _, e := range l.entries[max(len(l.entries)-nearFault, 0):] {
		e.nearFault = true
	}
	l.owed = nearFault
}

func (l *messageLog) all() (messages []timeline.Message) {
	for _, e := range l.entries {
		messages = append(messages, e.Message)
	}
	return messages
}
