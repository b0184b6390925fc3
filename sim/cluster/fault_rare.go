package cluster

import (
	"math/bits"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// eventClass is what two events have in common if they count as the same for the trigger OnRare.
type eventClass struct {
	kind     env.EventKind
	role     env.Role
	metadata bool
	text     string
	bytes    int64 // length of a command, which stands for its kind
}

// awaitRare is called when the load begins. Events are counted only if a fault waits for a rare one.
func (t *tracker) awaitRare() {
	if slices.ContainsFunc(t.c.Schedule.Faults, func(f Fault) bool { return f.On == schedule.OnRare }) {
		t.occurrences = map[eventClass]uint{}
	}
}

// noteRare lets faults that wait for OnRare count an event if it is the first, second, fourth, eighth and so on of
// its class. A node spends nearly all of its time on a few kinds of work, so faults at random times seldom interrupt the
// others, such as a change of members or of settings.
func (p *process) noteRare(e *env.Event) {
	c := p.c
	if c.tracker.occurrences == nil {
		return
	}
	class := eventClass{kind: e.Kind, role: e.Role, metadata: c.Schedule.Managed && e.Group == view.MetadataGroup, text: e.Text}
	switch e.Kind { //nolint:exhaustive // all other events count
	case env.EventWritten, env.EventPersisted, env.EventAckSent, env.EventCommit, env.EventApply, env.EventProduceAcked, env.EventLeaseRead:
		return // other triggers are for the way of every entry
	case env.EventEntry:
		m := p.member(e.Group)
		if m == nil || m.Role != env.Leader || e.Length >= record.HeaderBytes && !class.metadata && !m.Group.Coordinates {
			return // this is no leader, or the entry has records
		}
		class.bytes = min(e.Length, 2*record.HeaderBytes)
	}
	c.tracker.occurrences[class]++
	if bits.OnesCount(c.tracker.occurrences[class]) == 1 {
		p.host.machine.Trigger(schedule.OnRare)
	}
}
