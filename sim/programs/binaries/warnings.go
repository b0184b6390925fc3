//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"os"
	"sync"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// warned has the keys of the warnings that this process of the simulator has printed.
var warned sync.Map

// refuse reports something that the simulator does not offer.
func (p *process) refuse(what string, caller func() string) {
	p.warn("refuses "+what, caller)
	p.tried(what+", which the simulator refuses", "")
}

// ignore reports an option that has no effect in the simulator.
func (p *process) ignore(what string, caller func() string) { p.warn("ignores "+what, caller) }

// decline notes in the timeline, once, what a library has tried and usually does without.
func (p *process) decline(what string) {
	if !p.r.refused[what] {
		p.r.refused[what] = true
		p.r.tell(p.m, timeline.MarkDeclined, "has to do without "+what+", which the simulator does not have")
	}
}

// warn says once what the simulator does differently from Linux.
func (p *process) warn(what string, caller func() string) {
	if p.r.refused[what] {
		return
	}
	p.r.refused[what] = true
	runs.UnsupportedCalls.Note(p.r.w.Probes, "the simulator "+what)
	text := fmt.Sprintf("the simulator %s; the caller is %s", what, caller())
	p.r.tell(p.m, timeline.MarkLogged, text)
	p.printOnce(what, text)
}

// printOnce prints a text unless this process of the simulator has printed one with the same key.
func (p *process) printOnce(key, text string) {
	if _, before := warned.LoadOrStore(key, true); !before {
		fmt.Fprintf(os.Stderr, "sim: %s: %s\n", p.m.Name, text)
	}
}
