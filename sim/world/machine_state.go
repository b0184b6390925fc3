package world

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// MachineState is what can be read of a machine. None of its methods changes the run. Several faults can have
// the same effect on a machine, so the machine counts them. The effect ends when the last of these faults ends.
type MachineState struct {
	ID env.NodeID

	state   *State
	disk    *diskmodel.Disk
	process *Process // nil if no process runs
	boots   uint64
	clock   Clock
	links   []Link // to the other machines; the index is the node id - 1

	faults []*schedule.Fault // those in force that have an end, the oldest first
	diskFaults

	down       int  // number of faults that keep the machine down
	restarting bool // the process stopped itself, and a supervisor will start it again
	unpowered  bool // the machine has no power, so clients get no answer
	paused     int  // number of faults that pause the process
	resumedNs  int64
	lastErr    error // why the process last stopped itself

	absent bool
	lostNs sim.Time
	inCore bool

	lowOnSpace    bool  // a fault limits the capacity of the disk
	lowOnSpaceEnd int64 // when the last one ended, by the clock of the machine
}

// Disk is what can be read of a disk. The methods are those of diskmodel.Disk.
type Disk interface {
	Files() []string
	Size(name string) int64
	SizeOf(dir string) int64
	ReadRaw(name string) ([]byte, bool)
	Durable(name string, off, n int64) bool
	Keeps(name string, n int64) bool
	Remnants(dir, prefix string) []diskmodel.Remnant
	Fork(k *sim.Scheduler, prefix string) *diskmodel.Disk
	Damaged() []diskmodel.Damage
	Hidden(diskmodel.Damage) bool
	Stats() diskmodel.Stats
	Delays() bool
}

// Addr returns the address of the machine.
func (m *MachineState) Addr() netmodel.Addr { return netmodel.Addr(m.ID) }

// Disk returns the disk that the machine has now.
func (m *MachineState) Disk() Disk { return m.disk }

// Clock returns the machine's hardware clock.
func (m *MachineState) Clock() *Clock { return &m.clock }

// Local returns how many nanoseconds the machine's clock has counted since the run began.
func (m *MachineState) Local() int64 { return m.clock.Local(m.state.Now()) }

// Boots returns how many processes the machine has had.
func (m *MachineState) Boots() uint64 { return m.boots }

// Serves reports whether the guest's program works and accepts requests.
func (m *MachineState) Serves() bool {
	p := m.process
	return p != nil && p.ready && p.failed == nil && !p.stopping
}

// Awake reports whether the program serves and its event loop runs.
func (m *MachineState) Awake() bool { return m.Serves() && m.paused == 0 }

// HandsOver reports whether the program was asked to stop and its process still runs. It may still answer, and
// its last messages may still be on their way.
func (m *MachineState) HandsOver() bool {
	p := m.process
	return p != nil && p.stopping && m.paused == 0
}

// Paused reports whether a fault keeps the machine from executing anything.
func (m *MachineState) Paused() bool { return m.paused > 0 }

// ResumedNs returns when the last pause ended, by the machine's clock, or 0 if there was none.
func (m *MachineState) ResumedNs() int64 { return m.resumedNs }

// Unpowered reports whether the machine has no power.
func (m *MachineState) Unpowered() bool { return m.unpowered }

// Absent reports whether the machine has not joined the others yet, or was removed.
func (m *MachineState) Absent() bool { return m.absent }

// LostNs returns when the machine was lost for good, or 0.
func (m *MachineState) LostNs() sim.Time { return m.lostNs }

// InCore reports whether the machine was healed after the faults, so that its program must work.
func (m *MachineState) InCore() bool { return m.inCore }

// Because returns why the program last stopped itself, for the end of a message, or "".
func (m *MachineState) Because() string {
	if m.lastErr == nil {
		return ""
	}
	return fmt.Sprintf(" (it stopped itself: %v)", m.lastErr)
}

// Reaches reports whether two machines can communicate in both directions.
func (m *MachineState) Reaches(o *MachineState) bool {
	return m == o || m.links[o.ID-1].Open() && o.links[m.ID-1].Open()
}

// Faults returns the faults that are in force on the machine and have an end, the oldest first.
func (m *MachineState) Faults() []*schedule.Fault { return m.faults }

// Under returns the faults of a kind that are in force on the machine, the oldest first.
func (m *MachineState) Under(kind string) (all []*schedule.Fault) {
	for _, f := range m.faults {
		if f.Kind == kind {
			all = append(all, f)
		}
	}
	return all
}

// Excused reports whether a fault that is in force on the machine excuses it.
func (m *MachineState) Excused(from schedule.Excuses) bool {
	return slices.ContainsFunc(m.faults, func(f *schedule.Fault) bool { return schedule.KindOf(f.Kind).Excuses&from != 0 })
}

// Degraded reports whether a fault slows the machine down, or makes its disk return errors.
func (m *MachineState) Degraded() bool {
	return m.slowNs != 0 || m.foreign || m.Excused(schedule.KeepingUp)
}

// Refused reports whether the disk has returned an error to the machine's present process.
func (m *MachineState) Refused() bool { return m.disk.Stats().Errors > m.refusals }

// RefusedRoom reports whether the disk has had no room for an operation of the present process.
func (m *MachineState) RefusedRoom() bool { return m.disk.Stats().NoSpace > m.roomRefusals }

// RoomyNs returns for how long, by the machine's clock, no fault has limited the room on its disk.
func (m *MachineState) RoomyNs() int64 {
	if m.lowOnSpace || m.Short() {
		return 0
	}
	return m.Local() - max(m.lowOnSpaceEnd, m.ShortageEnd())
}

// Short reports whether the disk lacks a resource now.
func (m *MachineState) Short() bool { return m.short != diskmodel.NoShortage }

// SlowNs returns by how much faults delay each operation of the disk.
func (m *MachineState) SlowNs() int64 { return m.slowNs }

// Foreign reports whether the disk belongs to another machine.
func (m *MachineState) Foreign() bool { return m.foreign }

// ShortageEnd returns when the last shortage ended, by the machine's clock, or 0 if there was none.
func (m *MachineState) ShortageEnd() int64 { return m.shortageEnd }
