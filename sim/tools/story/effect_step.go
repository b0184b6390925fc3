package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// effect says what a fault did, with the step at which it was aimed or the request that it has met.
func (f span) effect() effect {
	e := f.effectOfKind()
	if f.Step != nil && f.Step.OnDisk() {
		e.text = fmt.Sprintf(`at the step "%v", %s`, f.Step.What, e.text)
	}
	at := f.s.met(f.Strike)
	if at < 0 {
		return e
	}
	m := f.s.Events[at].Sent
	if f.Step != nil && !f.Step.OnDisk() {
		text := f.s.request(m) + " " + m.Fate
		if e.harm > interrupts {
			return effect{text + ", and " + e.text, e.harm}
		}
		return effect{text, interrupts}
	}
	if f.Step != nil && !m.Step.Answer {
		return effect{"after " + f.s.request(m) + ", " + e.text, e.harm}
	}
	cuts := keepsDown(f.Kind) || slices.Contains([]string{schedule.Reset, schedule.Silence, schedule.Pause, schedule.KillChild}, f.Kind)
	if cuts && (!m.Step.Answer || e.harm <= interrupts) && !strings.Contains(e.text, "("+m.Step.Action()+")") {
		e.text += "; the last message was " + f.s.request(m)
	}
	return e
}
