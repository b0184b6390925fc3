package world

import (
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Machine has a disk and clocks, and runs at most one process at a time. The disk and the clocks outlive the process.
type Machine struct {
	MachineState

	w           *World
	ownDisk     *diskmodel.Disk // the disk with which the machine began
	writeFaults []*writeFault
	armed       []armed     // faults that wait for an event on this machine
	aimed       []*aimed    // faults that wait for a place in its program
	operations  uint64      // number of operations that changed the disk since the load began
	clockShown  clockErrors // clock errors that Observer.Clock got last
	moves       int         // how often it has got a new address
	moving      bool        // its next process gets one

	capacities map[*schedule.Fault]int64 // see capacityUnder
}

func (w *World) newMachine(id env.NodeID) *Machine {
	s := w.Schedule
	draw := w.Scheduler.Rand("clock", uint64(id))
	spread, drift := s.Clock.WallSpreadNs, s.Clock.DriftPPM
	disk := diskmodel.New(w.Scheduler, uint64(id), w.diskConfig())
	m := &Machine{MachineState: MachineState{ID: id, state: &w.State, disk: disk, links: make([]Link, s.Nodes+s.Joiners)}, w: w, ownDisk: disk}
	m.clock.wallOffset = draw.Between(-spread, spread)
	m.clock.ownPPM = draw.Between(-drift, drift)
	m.clock.ppm = m.clock.ownPPM
	return m
}

// Device returns the disk that the machine has now, with the methods that change it.
func (m *Machine) Device() *diskmodel.Disk { return m.disk }

// Process returns the process that runs on the machine, or nil.
func (m *Machine) Process() *Process { return m.process }

// LimitDrift sets how much the clock may drift before it is no longer exact (see Clock.Exact).
func (m *Machine) LimitDrift(ppm int64) { m.clock.limitPPM = ppm }

// Boot creates a process without the guest's program. The caller must run something else in it, such as a tool
// that formats the disk.
func (m *Machine) Boot() *Process {
	if m.moving {
		m.move()
	}
	p := m.newProcess()
	m.boots++
	m.process = p
	m.refusals, m.roomRefusals = m.disk.Stats().Errors, m.disk.Stats().NoSpace
	m.disk.Observe(m.stepped)
	m.unpowered = false
	m.w.Net.PowerOn(m.ID)
	return p
}

// Start runs the guest's program on the current content of the disk.
func (m *Machine) Start() {
	p := m.Boot()
	m.Trigger(schedule.OnStart)
	m.w.Guest.Start(p)
}

// StartUnlessDown starts the guest's program, unless it runs or a fault keeps the machine down.
func (m *Machine) StartUnlessDown() {
	if m.process != nil || m.down > 0 || m.restarting || m.w.ended || m.absent || m.lostNs != 0 || m.w.Rules.Prepare(m) {
		return
	}
	m.w.count.restarts++
	m.Start()
}

// Hold keeps the program from starting until Release is called as often.
func (m *Machine) Hold() { m.down++ }

// Release undoes a call of Hold, unless healing has done so, and starts the program if nothing else keeps it down.
func (m *Machine) Release() {
	m.down = max(m.down-1, 0)
	m.StartUnlessDown()
}

// Crash ends only the process. The operating system closes the connections of the process, and
// keeps the bytes that the process has written.
func (m *Machine) Crash() {
	if m.process == nil {
		return
	}
	m.EndProcess()
	m.disk.Kill()
	m.w.Net.Close(m.ID)
	m.w.Watch.Crashed(m)
	m.w.Watch.Changed()
}

// PowerLoss turns the machine off. It also works if no process runs. The mode is that of Fault.Mode.
func (m *Machine) PowerLoss(mode string) { m.PowerLossBy(&schedule.Fault{Mode: mode}) }

// PowerLossBy is like PowerLoss, with the mode and the file that a fault names.
func (m *Machine) PowerLossBy(f *schedule.Fault) {
	m.unpowered = true
	m.w.Watch.LosesPower(m)
	m.EndProcess()
	m.disk.Crash()
	m.w.Watch.LosesWrites(m, func() { m.loseWrites(f) })
	m.w.Net.PowerOff(m.ID)
	m.w.Watch.Changed()
}

// loseWrites destroys unsynced writes, and tells those who want to know which.
func (m *Machine) loseWrites(f *schedule.Fault) {
	watch, observe := m.w.Watch.Lost, m.w.options.Observer.Lost
	var lost []diskmodel.Lost
	if watch != nil || observe != nil {
		m.disk.ObserveLoss(func(l diskmodel.Lost) { lost = append(lost, l) })
		defer m.disk.ObserveLoss(nil)
	}
	m.w.count.loss(m.disk.PowerLossOf(f.LossMode(), f.FileMatcher()))
	if watch != nil {
		watch(m, lost)
	}
	if observe != nil {
		observe(m.w.Now(), uint64(m.ID), lost)
	}
}

// EndProcess kills the process, if there is one, and does nothing else.
func (m *Machine) EndProcess() {
	if p := m.process; p != nil {
		m.process = nil
		p.kill()
	}
}

// Join lets an absent machine take part. If the time for faults is over, the others were healed before it joined,
// so it is healed now.
func (m *Machine) Join() {
	m.absent = false
	if w := m.w; w.healed {
		w.setCore(append(w.core, m))
		w.healLinks(w.core)
		m.heal()
		m.down = 0
	}
}

// Lose turns the machine off for good.
func (m *Machine) Lose() {
	m.lostNs = m.w.Now()
	m.PowerLoss("all")
}

// Remove ends the process, erases the disk, and makes the machine absent.
func (m *Machine) Remove() {
	m.absent = true
	m.Crash()
	m.disk.Lose()
	m.disk.Replace()
	m.w.setCore(without(slices.Clone(m.w.core), m))
}

// pause stops the event loop of the machine's process. If a new process starts during the pause, its
// loop does not run either. Several faults may pause a machine at the same time.
func (m *Machine) pause() {
	if m.paused == 0 {
		m.w.Watch.Paused(m)
	}
	m.paused++
	if m.process != nil {
		m.process.Loop.Pause()
	}
}

// resume lets the process run again if no fault pauses it any more.
func (m *Machine) resume() {
	if m.paused == 0 && m.process != nil {
		m.resumedNs = m.Local()
		m.w.Watch.Resumed(m)
		m.process.Loop.Resume()
	}
}
