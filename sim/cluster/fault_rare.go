package cluster

import (
	"math/bits"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// eventClass is what two events have in common if they count as the same for the trigger OnRare.
type eventClass struct {
	kind     env.EventKind
	role     env.Role
	metadata bool
	text     string
	bytes    int64 // length of a command, which stands for its kind
}

// noteRare lets faults that wait for OnRare count an event if it is the first, second, fourth, eighth and so on of
// its class. A node spends nearly all of its time on a few kinds of work, so faults at random times seldom interrupt the
// others, such as a change of members or of settings.
func (p *process) noteRare(e *env.Event) {
	c := p.c
	if c.occurrences == nil {
		return
	}
	class := eventClass{kind: e.Kind, role: e.Role, metadata: c.schedule.Managed && e.Group == metadataGroup, text: e.Text}
	switch e.Kind { //nolint:exhaustive // all other events count
	case env.EventWritten, env.EventPersisted, env.EventAckSent, env.EventCommit, env.EventApply, env.EventProduceAcked, env.EventLeaseRead:
		return // other triggers are for the way of every entry
	case env.EventEntry:
		m := p.member(e.Group)
		if m == nil || m.role != env.Leader || e.Length >= record.HeaderBytes && !class.metadata && !m.group.coordinates {
			return // this is no leader, or the entry has records
		}
		class.bytes = min(e.Length, 2*record.HeaderBytes)
	}
	c.occurrences[class]++
	if bits.OnesCount(c.occurrences[class]) == 1 {
		p.host.trigger(OnRare)
	}
}
