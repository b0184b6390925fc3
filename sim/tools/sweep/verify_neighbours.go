package sweep

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Neighbourhood makes the schedules that are like a saved one. They all keep its settings.
//
// A rebuild changes a run much as another seed does. So Neighbour keeps neither the seed nor any line number: a rate that
// relied on those would be far too high for the next build. Saved rates refer to its distribution, so change it with care.
type Neighbourhood struct {
	saved    schedule.Schedule
	whole    bool   // each client has a seed of its own
	warmupNs int64  // before which no fault is moved
	longNs   int64  // the duration of a long neighbour
	slowPPM  uint64 // the largest share of slow places, which stands in for their names
}

// Around returns the neighbourhood of a schedule.
func (r *Registry) Around(saved schedule.Schedule) *Neighbourhood {
	saved = Edited(saved, func(s *schedule.Schedule) { s.Shrunk = "" })
	n := &Neighbourhood{saved: saved, whole: r.OwnProcesses, longNs: saved.DurationNs, slowPPM: 400_000}
	if r.Edits.Warmup != nil {
		n.warmupNs = int64(r.Edits.Warmup(&saved))
	}
	n.warmupNs = max(n.warmupNs, saved.SyncedNs)
	if r.Partitions {
		return n
	}
	n.longNs += int64(time.Second)
	for seed := range uint64(32) {
		drawn := r.Scenarios[0].Schedule(seed + 1)
		n.longNs = max(n.longNs, drawn.DurationNs)
		for _, f := range drawn.Faults {
			n.slowPPM = max(n.slowPPM, f.SlowPPM)
		}
	}
	return n
}

// Neighbour returns the neighbour with a number from 0. It has another seed, and mostly other times and occurrences.
func (n *Neighbourhood) Neighbour(number int) schedule.Schedule {
	draw := sim.NewRand(n.saved.Seed, "neighbour", uint64(number))
	return n.edited(func(s *schedule.Schedule) {
		n.reseed(s, draw, number%3 != 2)
		if number%8 < 4 {
			onAnyReplica(s)
		}
		for i := range s.Faults {
			if f := &s.Faults[i]; len(f.Places) > 0 {
				f.Places = nil
				f.SlowPPM = n.slowPPM >> draw.Below(3)
			}
		}
		spanNs := max(s.DurationNs-n.warmupNs, 0)
		switch number % 4 {
		case 0:
			return
		case 1:
			n.shift(s, draw.Between(-spanNs/16, spanNs/16))
		case 2:
			n.shift(s, draw.Between(-spanNs/2, spanNs/4))
			s.DurationNs = max(s.DurationNs, n.saved.DurationNs)
		default:
			n.shift(s, draw.Between(0, max(n.longNs-s.DurationNs, spanNs)/2))
			s.DurationNs = max(s.DurationNs, n.longNs)
		}
		for i := range s.Faults {
			vary(&s.Faults[i], draw)
		}
	})
}

// edited returns the saved schedule after an edit, with names that survive a rebuild. If the edit takes a value beyond
// its limit, only its seed counts.
func (n *Neighbourhood) edited(edit Edit) schedule.Schedule {
	stable := Edited(n.saved, func(s *schedule.Schedule) {
		for i := range s.Faults {
			f := &s.Faults[i]
			f.Where = f.StableWhere()
			if f.Kind == schedule.SlowPlaces && f.ForNs < int64(time.Second) { // shrinking has left a race only one chance
				f.ForNs = int64(time.Second)
				s.DurationNs = max(s.DurationNs, f.AtNs+f.ForNs)
			}
		}
	})
	s := Edited(stable, edit)
	if s.Validate() != nil {
		stable.Seed = s.Seed
		return stable
	}
	return s
}

func (n *Neighbourhood) reseed(s *schedule.Schedule, draw *sim.Rand, sameClients bool) {
	s.Seed = 1 + draw.Below(1_000_000_000)
	s.ClientSeed = 0
	if n.whole && sameClients {
		s.ClientSeed = cmp.Or(n.saved.ClientSeed, n.saved.Seed)
	}
}

// shift moves all faults and the end of the run, but no fault into the warmup.
func (n *Neighbourhood) shift(s *schedule.Schedule, byNs int64) {
	if len(s.Faults) == 0 {
		return
	}
	byNs = max(byNs, min(n.warmupNs-s.Faults[0].AtNs, 0))
	s.DurationNs += byNs
	for i := range s.Faults {
		s.Faults[i].AtNs += byNs
	}
}

// vary changes what shrinking has fitted to one run: the occurrence, the delay, the length, and what a power loss takes.
func vary(f *schedule.Fault, draw *sim.Rand) {
	if f.On != "" && f.On != schedule.OnTime && !f.Unpinned() {
		if draw.Chance(2, 3) {
			f.Nth = max(f.Nth+int(draw.Between(-1, 4)), 1)
		}
		f.DelayNs = draw.Between(f.DelayNs/2, 2*f.DelayNs)
	}
	if draw.Chance(1, 3) {
		f.ForNs += draw.Between(0, f.ForNs)
	}
	if draw.Chance(1, 2) {
		f.File = ""
	}
}

// long returns the saved schedule with more time. Its run shows which steps the programs have now.
func (n *Neighbourhood) long() schedule.Schedule {
	return n.edited(func(s *schedule.Schedule) { s.DurationNs = n.longNs })
}

// variantsOfFault is how many variants there are for each fault, up to two.
const variantsOfFault = 12

// variants returns the neighbours that look for the bug where a change may have moved it. It takes Outcome.Nearby of the
// long run. They depend on the build, so they are no part of the rate.
func (n *Neighbourhood) variants(nearby map[int][]schedule.Fault) (all []schedule.Schedule) {
	faults := slices.Sorted(maps.Keys(nearby))
	count := variantsOfFault * min(len(faults), 2)
	if slices.ContainsFunc(n.saved.Faults, func(f schedule.Fault) bool { return len(f.Places) > 0 }) {
		count = max(count, variantsOfFault) // only variants have the slow places by their names
	}
	for number := range count {
		draw := sim.NewRand(n.saved.Seed, "variant", uint64(number))
		all = append(all, n.edited(func(s *schedule.Schedule) {
			s.DurationNs = n.longNs
			if len(faults) == 0 {
				n.reseed(s, draw, true)
				return
			}
			i := faults[number%len(faults)]
			own := s.Faults[i]
			near := nearby[i]
			turn := number / len(faults)
			if turn >= len(near) {
				n.reseed(s, draw, true)
			}
			s.Faults[i] = near[turn%len(near)]
			if len(faults) == 1 && slices.Contains(schedule.KindsAtSteps, own.Kind) {
				n.repeat(s, draw, own, near[(turn+count)%len(near)], near[(turn+2*count)%len(near)])
			}
		}))
	}
	return all
}

// repeat adds faults at later times, so that one run tries several steps. Some are harsher than shrinking has left them.
func (n *Neighbourhood) repeat(s *schedule.Schedule, draw *sim.Rand, faults ...schedule.Fault) {
	for _, f := range faults {
		leftNs := max(s.DurationNs-f.AtNs, 0)
		f.AtNs += draw.Between(0, (leftNs*3/4)>>draw.Below(3))
		vary(&f, draw)
		if f.ForNs > 0 && draw.Chance(1, 4) {
			f.ForNs += draw.Between(0, leftNs)
		}
		if f.Kind == schedule.PowerLoss && draw.Chance(1, 2) {
			f.Mode = lossModes[draw.Pick(3)] // none that tears a sector
			f.File = ""
		}
		s.Faults = append(s.Faults, f)
	}
}
