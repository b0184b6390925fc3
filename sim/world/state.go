package world

import (
	"slices"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// State is what can be read of a world. None of its methods changes the run.
type State struct {
	Schedule *schedule.Schedule

	k           *sim.Scheduler
	machines    []*MachineState
	clientLinks map[[2]netmodel.Addr]*Link

	active []*activeFault
	begun  []*schedule.Fault
	core   []*Machine // the machines that were healed after the faults
	count  counts

	loading bool // the load has begun
	lifted  bool // Options.LiftNs has passed, so no fault begins any more
	healed  bool
	ended   bool

	loadedNs, healedNs, wholeNs sim.Time
}

// Now returns the true time since the run began.
func (s *State) Now() sim.Time { return s.k.Now() }

// Booted reports whether the machines have booted, so that the load and the faults have begun.
func (s *State) Booted() bool { return s.loading }

// Healed reports whether the faults of the schedule have ended.
func (s *State) Healed() bool { return s.healed }

// Ended reports whether the run has ended. No process is started any more.
func (s *State) Ended() bool { return s.ended }

// HealedNs returns when the faults ended, or 0.
func (s *State) HealedNs() sim.Time { return s.healedNs }

// WholeNs returns when machines were last healed. If only a quorum is healed first, this is later than HealedNs.
func (s *State) WholeNs() sim.Time { return s.wholeNs }

// WholeCore reports whether all machines that take part were healed, and not only a quorum.
func (s *State) WholeCore() bool {
	return !slices.ContainsFunc(s.machines, func(m *MachineState) bool { return m.inCore == m.absent })
}

// Begun returns the faults that have begun. One that struck several machines at different times is listed once for each.
func (s *State) Begun() []*schedule.Fault { return s.begun }

// InForce reports whether a fault that matches has begun and has not been undone yet.
func (s *State) InForce(matches func(*schedule.Fault) bool) bool {
	return slices.ContainsFunc(s.active, func(a *activeFault) bool { return !a.over && matches(a.fault) })
}

// Damages returns how often faults have damaged a disk.
func (s *State) Damages() uint64 { return s.count.damages }

// Starts returns how many first starts and restarts the machines have had.
func (s *State) Starts() uint64 { return s.count.restarts + uint64(len(s.machines)) }
