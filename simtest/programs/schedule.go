package programs

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/harness"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// UsualFaults returns the kinds of faults that happen unless World.Faults chooses others. A correct program survives
// them.
func UsualFaults() (names []string) {
	for _, k := range schedule.Kinds() {
		if k.Usual {
			names = append(names, k.Name)
		}
	}
	return names
}

// possibleFaults returns the kinds of faults that can strike programs.
func possibleFaults() (names []string) {
	for _, k := range schedule.Kinds() {
		if k.ForPrograms() {
			names = append(names, k.Name)
		}
	}
	return names
}

// schedule draws the faults of a run.
func (w *World) schedule(seed uint64) schedule.Schedule {
	draw := sim.NewRand(seed, "programs", 0)
	s := schedule.Defaults(seed)
	s.Scenario = "faults"
	s.Nodes = len(w.machines)
	s.Replication, s.MinISR = 1, 1
	s.Workload.Clients = len(w.clients)
	s.DurationNs = draw.Between(int64(5*time.Second), int64(15*time.Second))
	if w.lasts > 0 {
		s.DurationNs = int64(w.lasts)
	}
	s.HealNs = int64(harness.EndTime + time.Duration(len(w.finally)+1)*finalTime) // a final check that fails ends before, and says why
	w.hardware(&s)
	kinds := w.faults
	if len(kinds) == 0 {
		kinds = UsualFaults()
	}
	for range draw.Below(16) {
		f := schedule.Fault{
			AtNs: draw.Between(0, s.DurationNs*9/10), ForNs: min(int64(50*time.Millisecond)<<draw.Below(8), s.DurationNs/4),
			Kind: kinds[draw.Pick(len(kinds))], Clients: draw.Chance(1, 2),
		}
		s.Faults = append(s.Faults, w.complete(f, draw))
	}
	s.Faults = append(s.Faults, w.aimed(&s, kinds)...)
	slices.SortStableFunc(s.Faults, func(a, b schedule.Fault) int { return int(a.AtNs - b.AtNs) })
	return s
}

// manyMachines is from how many machines on some faults strike half of them, because single ones hardly matter.
const manyMachines = 10

// complete draws the targets of a fault, and the fields that depend on its kind.
func (w *World) complete(f schedule.Fault, draw *sim.Rand) schedule.Fault {
	machines := uint64(len(w.machines))
	oneIn := 2 * machines
	if machines >= manyMachines && draw.Chance(1, 4) {
		oneIn = 2
	}
	for i := range machines {
		if draw.Chance(1, oneIn) {
			f.Nodes = append(f.Nodes, i+1)
		}
	}
	if len(f.Nodes) == 0 {
		f.Nodes = []uint64{1 + draw.Below(machines)}
	}
	if k := schedule.KindOf(f.Kind); k.Draw != nil {
		k.Draw(&f, draw)
	}
	return f
}

// aimed draws faults that wait for an operation of the disk. The time between a write and the end of its sync is so
// short that faults at random times hardly ever fall into it. Two of five seeds get none, because other bugs need a
// program that runs undisturbed for a while.
func (w *World) aimed(s *schedule.Schedule, kinds []string) (faults []schedule.Fault) {
	draw := sim.NewRand(s.Seed, "aimed", 0)
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return schedule.KindOf(kind).Together })
	if len(kinds) == 0 || s.Seed%5 == 0 || s.Seed%5 == 4 {
		return nil
	}
	for range draw.Between(2, 6) {
		f := schedule.Fault{
			AtNs: draw.Between(0, s.DurationNs*3/4), ForNs: min(int64(20*time.Millisecond)<<draw.Below(5), s.DurationNs/8),
			Kind: kinds[draw.Pick(len(kinds))], Clients: draw.Chance(1, 2),
			On: []string{schedule.OnWrite, schedule.OnWrite, schedule.OnIO, schedule.OnSync}[draw.Pick(4)], Nth: draw.Pick(4),
		}
		if draw.Chance(1, 6) { // some programs write only when they begin
			f.AtNs = 0
		}
		for _, kind := range []string{schedule.Crash, schedule.PowerLoss} { // these end a program between two operations
			if slices.Contains(kinds, kind) && draw.Chance(2, 3) {
				f.Kind = kind
			}
		}
		if f.On != schedule.OnSync && draw.Chance(3, 4) {
			f.DelayNs, f.HoldsSyncs = min(int64(20*time.Millisecond)<<draw.Below(5), s.DurationNs/8), true
		}
		if f.Kind == schedule.PowerLoss && draw.Chance(1, 2) {
			f.Mode = "all"
		}
		if f = w.complete(f, draw); draw.Chance(1, 3) { // perhaps only few of the machines use their disks
			f.Nodes, f.Role = nil, schedule.RoleAll
		}
		faults = append(faults, f)
	}
	return faults
}

// hardware draws how the network and the disks work while no fault affects them.
func (w *World) hardware(s *schedule.Schedule) {
	draw := sim.NewRand(s.Seed, "hardware", 0)
	s.Network.BaseNs = int64(50*time.Microsecond) << draw.Below(8)
	s.Network.JitterNs = draw.Between(0, 2*s.Network.BaseNs)
	s.Disk.SyncNs = int64(100*time.Microsecond) << draw.Below(8)
	s.Disk.JitterNs = draw.Between(0, s.Disk.SyncNs)
	// These values take turns, so that even a few seeds have all of them.
	s.Network.SplitPPM = []uint64{0, 1_000_000, 30_000, 300_000}[s.Seed%4]
	s.Network.JoinPPM = []uint64{20_000, 0, 200_000}[s.Seed%3]
}
