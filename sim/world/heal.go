package world

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Heal ends all faults of the schedule, and no further ones begin. It heals the machines in `core`,
// which must then recover without the other machines. So Heal breaks all other machines on purpose, for
// example by a crash. These machines stay broken until HealRest is called.
func (w *World) Heal(core []*Machine) {
	w.Watch.Changing()
	w.healed = true
	for _, a := range w.active {
		w.abandon(a)
	}
	w.active = nil
	w.underFaults.endAll(w.Now(), w.Load.Counts().OK)
	for _, fl := range w.flapping {
		fl.timer.Stop()
	}
	w.flapping = nil
	for _, m := range w.Machines {
		m.armed = nil
	}
	w.healedNs = w.Now()
	w.setCore(core)
	var rest []string
	for _, m := range w.Present() {
		if !slices.Contains(core, m) {
			rest = append(rest, fmt.Sprintf("node %d %s", m.ID, w.breakMachine(m)))
		}
	}
	w.Mark(timeline.Mark{Kind: timeline.MarkHealed, Nodes: IDs(core), Text: strings.Join(rest, ", ")})
	w.healMachines(core)
}

// HealRest heals the machines that stayed broken while the others had to recover without them.
func (w *World) HealRest() {
	w.Watch.Changing()
	w.setCore(w.Present())
	w.Mark(timeline.Mark{Kind: timeline.MarkRestHealed})
	w.healMachines(w.core)
}

func (w *World) setCore(core []*Machine) {
	w.core = core
	for _, m := range w.Machines {
		m.inCore = slices.Contains(core, m)
	}
}

// abandon marks a fault as ended without undoing it, if healMachines removes its effects. Other
// faults are undone. For example, swapped disks are put back, as an operator would do.
func (w *World) abandon(a *activeFault) {
	if a.over {
		return
	}
	if !kindOf(w, a.fault).Healed {
		w.undo(a)
		return
	}
	a.over, a.strike.EndNs = true, w.Now()
	w.measure(a.effect, a.targets)
	w.recordFault(a.fault, a.targets, 1)
	w.Watch.FaultEnds(a.fault, a.targets)
}

// healMachines removes all effects of faults on the given machines, on the links between them and on their
// links to clients. Then it starts the machines. Damage to disks stays.
func (w *World) healMachines(machines []*Machine) {
	w.wholeNs = w.Now()
	w.healLinks(machines)
	for _, m := range machines {
		m.heal()
	}
	for _, m := range machines {
		if m.lostNs != 0 {
			continue
		}
		m.down = 0
		w.Watch.Healed(m)
		m.StartUnlessDown()
	}
	w.Watch.Changed()
}

// heal removes the effects of faults on the clock, the disk and the process of a machine.
func (m *Machine) heal() {
	if m.clock.still {
		m.thaw()
	}
	m.faults = nil
	m.applyFaults()
	m.healDisk()
	if m.paused > 0 {
		m.paused = 0
		m.resume()
	}
}

func (w *World) healLinks(machines []*Machine) {
	for i, a := range machines {
		for _, b := range machines[i+1:] {
			w.healLink(a.Addr(), b.Addr())
			w.healLink(b.Addr(), a.Addr())
		}
		for n := range w.Rules.Clients {
			w.healLink(ClientAddr(n), a.Addr())
			w.healLink(a.Addr(), ClientAddr(n))
		}
	}
}

func (w *World) healLink(from, to netmodel.Addr) {
	l := w.Link(from, to)
	if l.clogs > 0 {
		w.Net.Unclog(from, to)
	}
	if len(l.degradedBy) > 0 {
		w.Net.ResetLink(from, to)
	}
	cut := l.cuts > 0
	*l = Link{resetAt: l.resetAt}
	if cut {
		w.Net.Heal(from, to)
	}
}

// healDisk ends the faults of the disk that are not stacked.
func (m *Machine) healDisk() {
	m.diskFaults = diskFaults{refusals: m.refusals, roomRefusals: m.roomRefusals, short: m.short, shortageEnd: m.shortageEnd}
	for _, o := range m.writeFaults {
		o.over = true
	}
	m.writeFaults = nil
	m.disk.Unstall()
	m.disk.FailNextSync(0)
	m.disk.ForgetNextWrites()
}

// breakMachine breaks a machine in a random way, and returns a description. The other machines must then
// recover without it. A machine that is already down or paused stays as it is.
func (w *World) breakMachine(m *Machine) string {
	w.Watch.Breaks(m)
	switch {
	case m.down > 0 && m.process == nil:
		return "stays down"
	case m.paused > 0:
		return "stays paused"
	}
	m.down++ // this keeps the end of another fault, or a timer, from starting the machine again
	switch sim.NewRand(w.Schedule.Seed, "rest", uint64(m.ID)).Pick(6) {
	case 0:
		m.Crash()
		return "is down"
	case 1:
		m.PowerLoss("any")
		return "is without power"
	case 2:
		m.pause()
		return "is paused"
	case 3:
		w.isolate(m, true, false)
		return "receives nothing"
	case 4:
		w.isolate(m, false, true)
		return "cannot send"
	default:
		w.isolate(m, true, true)
		return "is cut off"
	}
}

// isolate cuts a machine off from all other machines, in one or both directions, and from all clients.
func (w *World) isolate(m *Machine, in, out bool) {
	for _, o := range w.Machines {
		if o != m && in {
			w.cut(o.Addr(), m.Addr(), +1)
		}
		if o != m && out {
			w.cut(m.Addr(), o.Addr(), +1)
		}
	}
	w.cutClients([]*Machine{m}, +1)
}
