package rules

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Search draws the schedules of seeds. Each way to search has its own random numbers, so that a new one changes as few
// seeds as possible. Users keep seeds that have failed, and the manual names some.
type Search struct {
	Servers, Clients int
	Kinds            []string      // the kinds of faults that seeds draw from
	Warmup           time.Duration // how long the programs run before the first fault
	Duration         time.Duration // how long faults strike; if it is 0, each seed chooses
	Settle           time.Duration // how long the clients may take to end after that

	Versions      [][]string // for each server, in the order of its upgrades; may be nil
	NoRollback    bool       // no seed takes an upgrade back
	AtomicSectors bool       // no power loss tears a sector

	// Steps is for programs whose steps are known. FewSteps aims more seeds at them, and is for clusters without replicas.
	Steps, FewSteps bool
	// Replicas says that some servers can take over from others.
	Replicas bool
	// ManyPieces lets most seeds split and join the writes to a connection. Otherwise few do, because each piece costs
	// a switch to the process that reads it.
	ManyPieces bool
	// NoCallSites is for programs that cannot tell where they make a call. Their swarms have faults that wait for
	// writes and syncs instead.
	NoCallSites bool
	// DenseSlowPlaces is for small programs, in which a share of a few percent is no place at all. Seeds then have
	// slow places whatever Kinds says: many of them, with short delays, also in the clients.
	DenseSlowPlaces bool
	// NoExtras leaves out what search_extras.go adds to a seed.
	NoExtras bool
}

// Schedule draws the run of a seed. The caller sets its scenario.
func (t *Search) Schedule(seed uint64) schedule.Schedule {
	plain := slices.DeleteFunc(slices.Clone(t.Kinds), func(kind string) bool { return kind == schedule.SlowPlaces || kind == schedule.Upgrade })
	s := schedule.Draw(seed, t.Servers, t.Clients, t.Duration, plain)
	chosen := *t
	chosen.Duration = time.Duration(s.DurationNs)
	s.HealNs = int64(t.Settle)
	if !t.ManyPieces {
		s.Network.SplitPPM, s.Network.JoinPPM = 0, 0
		switch seed % 8 {
		case 3:
			s.Network.SplitPPM = 30_000
		case 6:
			s.Network.JoinPPM = 20_000
		}
	}
	s.Faults = slices.Concat(chosen.slowPlaces(seed), chosen.faults(seed, plain, s.Faults), chosen.upgrades(seed))
	if !t.NoExtras {
		s.Faults = chosen.withExtras(seed, plain, s.Faults)
	}
	for i := range s.Faults {
		if f := &s.Faults[i]; f.Kind == schedule.SwapDisks && len(f.Nodes) == 1 {
			f.Nodes = append(f.Nodes, f.Nodes[0]%uint64(s.Nodes)+1)
		}
	}
	if t.AtomicSectors {
		keepSectorsWhole(seed, s.Faults)
	}
	if t.Steps {
		s.Faults = chosen.withSteps(seed, s.Faults)
	}
	s.DurationNs += int64(t.Warmup)
	for i := range s.Faults {
		s.Faults[i].AtNs += int64(t.Warmup)
	}
	if t.Steps {
		chosen.syncFirst(&s)
	}
	schedule.SortFaults(s.Faults)
	return s
}

// faults chooses how a seed searches: with outages, with the scattered faults of schedule.Draw and crash points, or with
// a swarm.
func (t *Search) faults(seed uint64, plain []string, scattered []schedule.Fault) []schedule.Fault {
	if len(plain) == 0 || t.onlySteps(seed) {
		return nil
	}
	if t.onlyOutages(seed) {
		return t.outages(seed)
	}
	draw := sim.NewRand(seed, "search", 0)
	if draw.Chance(1, 3) {
		return append(scattered, t.crashPoints(seed)...)
	}
	faults := t.swarm(seed, plain)
	if t.NoCallSites {
		aimed := slices.DeleteFunc(scattered, func(f schedule.Fault) bool { return f.On == "" })
		faults = append(faults, aimed...)
	} else if draw.Chance(2, 3) {
		faults = append(faults, t.atPlaces(seed, schedule.OnCall, plain)...)
	}
	if draw.Chance(1, 3) {
		faults = append(faults, t.atPlaces(seed, schedule.OnLog, plain)...)
	}
	return faults
}

// keepSectorsWhole chooses what each power loss destroys, among the ways that tear no sector, so that the story names
// it. The disks tear none anyway.
func keepSectorsWhole(seed uint64, faults []schedule.Fault) {
	draw, modes := sim.NewRand(seed, "atomic sectors", 0), []string{"all", "prefix", "subset"}
	for i := range faults {
		if f := &faults[i]; f.CutsPower() && !slices.Contains(modes, f.Mode) {
			f.Mode = modes[draw.Pick(len(modes))]
		}
	}
}

// slowPlaces draws the slow places of three seeds in four. Mostly they last as long as the faults, because a race needs
// another fault or a certain request at the same time.
func (t *Search) slowPlaces(seed uint64) []schedule.Fault {
	draw := sim.NewRand(seed, "slow places", 0)
	wanted := t.DenseSlowPlaces || slices.Contains(t.Kinds, schedule.SlowPlaces)
	if !wanted || draw.Chance(1, 4) {
		return nil
	}
	f := schedule.Fault{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, ForNs: int64(t.Duration)}
	if draw.Chance(1, 5) { // these let a cluster come up undisturbed
		f.AtNs = draw.Between(0, f.ForNs/2)
		f.ForNs = draw.Between(f.ForNs/8, f.ForNs-f.AtNs)
	}
	if t.DenseSlowPlaces {
		f.Clients = true
		f.SlowPPM = 1_000_000 >> draw.Below(3)
		f.LatencyNs = int64(time.Millisecond) << draw.Between(1, 5)
	} else {
		schedule.KindOf(f.Kind).Draw(&f, draw)
	}
	return []schedule.Fault{f}
}

// crashPoints draws crashes and power losses that strike right after the n-th operation of a disk, for two seeds in
// three. Some are followed by another one that counts the operations of the restart.
func (t *Search) crashPoints(seed uint64) (faults []schedule.Fault) {
	draw, duration := sim.NewRand(seed, "crash points", 0), int64(t.Duration)
	kinds := slices.DeleteFunc([]string{schedule.Crash, schedule.PowerLoss}, func(kind string) bool { return !slices.Contains(t.Kinds, kind) })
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
		server, atNs, doublings := 1+draw.Below(uint64(t.Servers)), draw.Between(0, duration*3/4), uint64(9)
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
func (t *Search) upgrades(seed uint64) (steps []schedule.Fault) {
	draw := sim.NewRand(seed, "upgrades", 0)
	if len(t.Versions) == 0 || !slices.Contains(t.Kinds, schedule.Upgrade) || draw.Chance(1, 4) {
		return nil
	}
	var back []schedule.Fault // undoes the step with the same index
	servers := t.Versions
	first := draw.Pick(len(servers))
	for v := 1; slices.ContainsFunc(servers, func(versions []string) bool { return len(versions) > v }); v++ {
		for i := range servers {
			n := (first + i) % len(servers)
			if versions := servers[n]; len(versions) > v {
				steps = append(steps, schedule.Fault{Kind: schedule.Upgrade, Nodes: []uint64{uint64(n + 1)}, Version: versions[v]})
				back = append(back, schedule.Fault{Kind: schedule.Upgrade, Nodes: []uint64{uint64(n + 1)}, Version: versions[v-1]})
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
