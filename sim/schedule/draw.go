package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// UsualKinds returns the names of the kinds that are Kind.Usual.
func UsualKinds() (names []string) {
	for _, k := range kinds {
		if k.Usual {
			names = append(names, k.Name)
		}
	}
	return names
}

// Draw returns the schedule of a seed for programs, with faults of the given kinds. If duration is 0, the seed chooses
// it. Users keep seeds that have failed, so a change here must not give a seed another schedule.
func Draw(seed uint64, machines, clients int, duration time.Duration, kinds []string) Schedule {
	draw := sim.NewRand(seed, "programs", 0)
	s := Defaults(seed).ForPrograms()
	s.Nodes, s.Workload.Clients = machines, clients
	s.DurationNs = draw.Between(int64(5*time.Second), int64(15*time.Second))
	if duration > 0 {
		s.DurationNs = int64(duration)
	}
	s.drawHardware()
	if len(kinds) == 0 {
		return s
	}
	for range draw.Below(16) {
		f := Fault{
			AtNs: draw.Between(0, s.DurationNs*9/10), ForNs: min(int64(50*time.Millisecond)<<draw.Below(8), s.DurationNs/4),
			Kind: kinds[draw.Pick(len(kinds))], Clients: draw.Chance(1, 2),
		}
		s.Faults = append(s.Faults, s.complete(f, draw))
	}
	s.Faults = append(s.Faults, s.aimed(kinds)...)
	SortFaults(s.Faults)
	return s
}

// SortFaults sorts faults by their time. Those with the same time keep their order.
func SortFaults(faults []Fault) {
	slices.SortStableFunc(faults, func(a, b Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

// manyMachines is from how many machines on some faults strike half of them, because single ones hardly matter.
const manyMachines = 10

// complete draws the targets of a fault, and the fields that depend on its kind.
func (s *Schedule) complete(f Fault, draw *sim.Rand) Fault {
	machines := uint64(s.Nodes)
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
	if k := KindOf(f.Kind); k.Draw != nil {
		k.Draw(&f, draw)
	}
	return f
}

// aimed draws faults that wait for an operation of the disk. The time between a write and the end of its sync is so
// short that faults at random times hardly ever fall into it. Two of five seeds get none, because other bugs need a
// program that runs undisturbed for a while.
func (s *Schedule) aimed(kinds []string) (faults []Fault) {
	draw := sim.NewRand(s.Seed, "aimed", 0)
	kinds = slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return KindOf(kind).Together })
	if len(kinds) == 0 || s.Seed%5 == 0 || s.Seed%5 == 4 {
		return nil
	}
	for range draw.Between(2, 6) {
		f := Fault{
			AtNs: draw.Between(0, s.DurationNs*3/4), ForNs: min(int64(20*time.Millisecond)<<draw.Below(5), s.DurationNs/8),
			Kind: kinds[draw.Pick(len(kinds))], Clients: draw.Chance(1, 2),
			On: []string{OnWrite, OnWrite, OnIO, OnSync}[draw.Pick(4)], Nth: draw.Pick(4),
		}
		if draw.Chance(1, 6) { // some programs write only when they begin
			f.AtNs = 0
		}
		for _, kind := range []string{Crash, PowerLoss} { // these end a program between two operations
			if slices.Contains(kinds, kind) && draw.Chance(2, 3) {
				f.Kind = kind
			}
		}
		if f.On != OnSync && draw.Chance(3, 4) {
			f.DelayNs, f.HoldsSyncs = min(int64(20*time.Millisecond)<<draw.Below(5), s.DurationNs/8), true
		}
		if f.Kind == PowerLoss && draw.Chance(1, 2) {
			f.Mode = "all"
		}
		if f = s.complete(f, draw); draw.Chance(1, 3) { // perhaps only few of the machines use their disks
			f.Nodes, f.Role = nil, RoleAll
		}
		faults = append(faults, f)
	}
	return faults
}

// drawHardware draws how the network and the disks work while no fault affects them.
func (s *Schedule) drawHardware() {
	draw := sim.NewRand(s.Seed, "hardware", 0)
	s.Network.BaseNs = int64(50*time.Microsecond) << draw.Below(8)
	s.Network.JitterNs = draw.Between(0, 2*s.Network.BaseNs)
	s.Disk.SyncNs = int64(100*time.Microsecond) << draw.Below(8)
	s.Disk.JitterNs = draw.Between(0, s.Disk.SyncNs)
	// These values take turns, so that even a few seeds have all of them.
	s.Network.SplitPPM = []uint64{0, 1_000_000, 30_000, 300_000}[s.Seed%4]
	s.Network.JoinPPM = []uint64{20_000, 0, 200_000}[s.Seed%3]
	// Programs see these only with UDP.
	s.Network.ReorderPPM = []uint64{0, 10_000, 100_000}[draw.Pick(3)]
	s.Network.DuplicatePPM = []uint64{0, 5_000, 50_000}[draw.Pick(3)]
	if s.Network.ReorderPPM+s.Network.DuplicatePPM > 0 {
		s.Network.ReorderNs = int64(time.Millisecond) << draw.Below(9)
	}
}
