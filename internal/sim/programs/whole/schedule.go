package whole

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// UsualFaults returns the kinds of faults that happen unless a cluster file chooses others.
func (c *Cluster) UsualFaults() []string {
	kinds := append(schedule.UsualKinds(), schedule.SlowPlaces)
	if slices.ContainsFunc(c.Servers, func(m Machine) bool { return len(m.Versions) > 1 }) {
		kinds = append(kinds, schedule.Upgrade)
	}
	return kinds
}

// Schedule draws the run of a seed: the faults that any program gets, and those that are aimed at whole ones.
func (t *Trial) Schedule(seed uint64) schedule.Schedule {
	plain := slices.DeleteFunc(slices.Clone(t.Faults), func(kind string) bool { return schedule.KindOf(kind).Runs == schedule.Whole })
	s := schedule.Draw(seed, len(t.Cluster.Servers), len(t.Cluster.Clients), t.Duration, plain)
	s.Scenario, s.HealNs = schedule.WholeScenario, int64(t.Settle)
	// Each piece of a stream costs a switch to the process that reads it, so few seeds have pieces.
	s.Network.SplitPPM, s.Network.JoinPPM = 0, 0
	switch seed % 8 {
	case 3:
		s.Network.SplitPPM = 30_000
	case 6:
		s.Network.JoinPPM = 20_000
	}
	switch search := sim.NewRand(seed, "search", 0); {
	case len(plain) == 0:
	case search.Chance(1, 3):
		s.Faults = append(s.Faults, t.crashPoints(seed)...)
	default:
		s.Faults = t.swarm(seed, plain)
		if search.Chance(2, 3) {
			s.Faults = append(s.Faults, t.atPlaces(seed, schedule.OnCall, plain)...)
		}
		if search.Chance(1, 3) {
			s.Faults = append(s.Faults, t.atPlaces(seed, schedule.OnLog, plain)...)
		}
	}
	for i := range s.Faults {
		if f := &s.Faults[i]; f.Kind == schedule.SwapDisks && len(f.Nodes) == 1 {
			f.Nodes = append(f.Nodes, f.Nodes[0]%uint64(s.Nodes)+1)
		}
	}
	s.Faults = slices.Concat(t.slowPlaces(seed), s.Faults, t.upgrades(seed))
	if t.Cluster.AtomicSectors {
		keepSectorsWhole(seed, s.Faults)
	}
	s.DurationNs += int64(t.Warmup)
	for i := range s.Faults {
		s.Faults[i].AtNs += int64(t.Warmup)
	}
	schedule.SortFaults(s.Faults)
	return s
}

// keepSectorsWhole chooses what each power loss destroys, among the ways that tear no sector, so that the story names
// it. The disks tear none anyway.
func keepSectorsWhole(seed uint64, faults []schedule.Fault) {
	draw, modes := sim.NewRand(seed, "atomic sectors", 0), []string{"all", "prefix", "subset"}
	cutPower := []string{schedule.PowerLoss, schedule.LostEntry, schedule.LostEnd, schedule.SwapDisks}
	for i := range faults {
		if f := &faults[i]; slices.Contains(cutPower, f.Kind) && !slices.Contains(modes, f.Mode) {
			f.Mode = modes[draw.Pick(len(modes))]
		}
	}
}

// slowPlaces draws the slow places of three seeds in four. Mostly they last as long as the faults, because a race needs
// another fault or a certain request at the same time.
func (t *Trial) slowPlaces(seed uint64) []schedule.Fault {
	draw := sim.NewRand(seed, "slow places", 0)
	if !slices.Contains(t.Faults, schedule.SlowPlaces) || draw.Chance(1, 4) {
		return nil
	}
	f := schedule.Fault{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, ForNs: int64(t.Duration)}
	if draw.Chance(1, 5) { // these let a cluster come up undisturbed
		f.AtNs = draw.Between(0, f.ForNs/2)
		f.ForNs = draw.Between(f.ForNs/8, f.ForNs-f.AtNs)
	}
	schedule.KindOf(f.Kind).Draw(&f, draw)
	return []schedule.Fault{f}
}

// crashPoints draws crashes and power losses that strike right after the n-th operation of a disk, for two seeds in
// three. Some are followed by another one that counts the operations of the restart.
func (t *Trial) crashPoints(seed uint64) (faults []schedule.Fault) {
	draw, duration := sim.NewRand(seed, "crash points", 0), int64(t.Duration)
	kinds := slices.DeleteFunc([]string{schedule.Crash, schedule.PowerLoss}, func(kind string) bool { return !slices.Contains(t.Faults, kind) })
	if len(kinds) == 0 || draw.Chance(1, 3) {
		return nil
	}
	crash := func(server uint64, atNs int64) schedule.Fault {
		return schedule.Fault{
			Kind: kinds[draw.Pick(len(kinds))], Nodes: []uint64{server},
			AtNs: atNs, ForNs: min(int64(20*time.Millisecond)<<draw.Below(6), duration/8),
		}
	}
	for range draw.Between(1, 4) {
		server, atNs, doublings := 1+draw.Below(uint64(len(t.Cluster.Servers))), draw.Between(0, duration*3/4), uint64(9)
		switch draw.Below(6) {
		case 0: // the first start creates the files
			atNs, doublings = 0, 7
		case 1, 2:
			first := crash(server, atNs)
			faults = append(faults, first)
			atNs, doublings = atNs+first.ForNs/2, 6 // the machine is down, so the count begins with its restart
		}
		f := crash(server, atNs)
		f.On, f.Nth = schedule.OnIO, 1+draw.Pick(2<<draw.Below(doublings))
		faults = append(faults, f)
	}
	return faults
}

// upgrades draws a rolling upgrade for three seeds in four. It takes the servers through their versions in order, one
// server at a time. It may stop halfway, and some of its last steps may be taken back.
func (t *Trial) upgrades(seed uint64) (steps []schedule.Fault) {
	draw := sim.NewRand(seed, "upgrades", 0)
	if !slices.Contains(t.Faults, schedule.Upgrade) || draw.Chance(1, 4) {
		return nil
	}
	var back []schedule.Fault // undoes the step with the same index
	servers := t.Cluster.Servers
	first := draw.Pick(len(servers))
	for v := 1; slices.ContainsFunc(servers, func(m Machine) bool { return len(m.Versions) > v }); v++ {
		for i := range servers {
			n := (first + i) % len(servers)
			if versions := servers[n].Versions; len(versions) > v {
				steps = append(steps, schedule.Fault{Kind: schedule.Upgrade, Nodes: []uint64{uint64(n + 1)}, Version: versions[v].Version})
				back = append(back, schedule.Fault{Kind: schedule.Upgrade, Nodes: []uint64{uint64(n + 1)}, Version: versions[v-1].Version})
			}
		}
	}
	if len(steps) == 0 {
		return nil
	}
	if draw.Chance(1, 3) {
		steps = steps[:1+draw.Pick(len(steps))]
	}
	if done := len(steps); draw.Chance(1, 3) && !t.NoRollback {
		back = back[draw.Pick(done):done]
		slices.Reverse(back)
		steps = append(steps, back...)
	}
	begin := draw.Between(int64(t.Duration)/10, int64(t.Duration)/3)
	gap := (int64(t.Duration)*9/10 - begin) / int64(len(steps))
	for i := range steps {
		steps[i].AtNs = begin + int64(i)*gap + draw.Between(0, gap/4)
		steps[i].ForNs = min(int64(50*time.Millisecond)<<draw.Below(5), gap/2)
	}
	return steps
}
