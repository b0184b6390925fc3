package story

import (
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// mishaps has the words for the fates that a fault can give a message.
var mishaps = map[netmodel.Fate]string{
	netmodel.Lost: "is lost", netmodel.CutOff: "is cut off", netmodel.Corrupted: "is corrupted", netmodel.Held: "is held back",
	netmodel.WasReset: "is lost in a reset", netmodel.QueueFull: "is dropped from a full queue",
}

// onMessages tells of the first message that came to harm while the fault lasted, or else of the slowest.
func (f span) onMessages() effect {
	var first, slowest *Message
	harmed := 0
	for i := range f.s.Messages {
		m := &f.s.Messages[i]
		switch {
		case !f.meets(m):
		case f.explains(m.Fate):
			if harmed++; first == nil {
				first = m
			}
		case m.ArriveNs != 0 && (slowest == nil || m.ArriveNs-m.SentNs > slowest.ArriveNs-slowest.SentNs):
			slowest = m
		}
	}
	switch {
	case harmed > 1:
		return effect{fmt.Sprintf("%s %s, the first of %d", f.s.message(first), mishaps[first.Fate], harmed), interrupts}
	case harmed == 1:
		return effect{f.s.message(first) + " " + mishaps[first.Fate], interrupts}
	case slowest != nil && f.Kind == schedule.Degrade:
		return effect{fmt.Sprintf("%s takes %v", f.s.message(slowest), schedule.Rounded(slowest.ArriveNs-slowest.SentNs)), delays}
	}
	return effect{}
}

// firstMark tells of the first mark with a prefix that the fault has left in the timeline.
func (f span) firstMark(prefix string) effect {
	for _, e := range f.s.Events[f.s.IndexAt(f.AtNs-1)+1 : f.s.IndexAt(max(f.AtNs, f.untilNs))+1] {
		if e.Mark == nil || e.Mark.Kind != timeline.MarkConnection || !strings.HasPrefix(e.Mark.Text, prefix) {
			continue
		}
		if f.Kind != schedule.NewAddress || f.targets(e.Mark.Node) {
			return effect{fmt.Sprintf("at %s, %s %s", Moment(e.AtNs), f.s.Names.Of(netmodel.Addr(e.Mark.Node)), e.Mark.Text), interrupts}
		}
	}
	return effect{}
}

// meets reports whether a message was on a link that the fault affects, at some time while it lasted.
func (f span) meets(m *Message) bool {
	onLink := f.targets(uint64(m.From)) || f.targets(uint64(m.To)) || f.Kind == schedule.Bridge
	if m.harmedNs != 0 {
		return onLink && f.AtNs <= m.harmedNs && m.harmedNs <= f.untilNs
	}
	return onLink && f.AtNs <= m.SentNs && m.SentNs <= f.untilNs
}

// explains reports whether a fault of this kind gives messages that fate. Faults may overlap, and a network also loses
// messages by itself.
func (f span) explains(fate netmodel.Fate) bool {
	switch f.Kind {
	case schedule.Degrade, "":
		return fate == netmodel.Lost || fate == netmodel.Corrupted || fate == netmodel.QueueFull
	case schedule.Clog:
		return fate == netmodel.Held
	case schedule.Reset:
		return fate == netmodel.WasReset
	case schedule.FrameLimit:
		return false
	}
	return fate == netmodel.CutOff
}

func (s *Story) message(m *Message) string {
	content := Count(m.Bytes, "byte")
	if m.Text != "" {
		content = clip(m.Text, 60)
	}
	return fmt.Sprintf("a message from %s to %s at %s (%s)", s.Names.Of(m.From), s.Names.Of(m.To), Moment(m.SentNs), content)
}
