package rules

import (
	"math/bits"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// swarm draws the faults of a seed that has few kinds of them. With all kinds at once, a cluster seldom stays in one
// difficulty for long enough to reach its timeouts, or meets the same one twice.
func (t *Search) swarm(seed uint64, plain []string) (faults []schedule.Fault) {
	draw, duration := sim.NewRand(seed, "swarm", 0), int64(t.Duration)
	kinds := slices.Clone(plain)
	draw.Shuffle(len(kinds), func(i, k int) { kinds[i], kinds[k] = kinds[k], kinds[i] })
	kinds = kinds[:min(len(kinds), 1+draw.Pick(3))]
	for range 1 + draw.Pick(2<<draw.Below(3)) {
		f := schedule.Fault{
			Kind: kinds[draw.Pick(len(kinds))], Nodes: t.someServers(draw), Clients: draw.Chance(1, 2),
			AtNs: draw.Between(0, duration*3/4), ForNs: max(magnitude(draw, duration/128, duration*3/4), 1),
		}
		if n := len(faults); n > 0 && draw.Chance(1, 2) { // it overlaps the one before, or follows it at once
			last := faults[n-1]
			if next := last.AtNs + last.ForNs*draw.Between(1, 4)/4; next < duration {
				f.AtNs = next
			}
		}
		faults = append(faults, completed(f, draw))
	}
	return faults
}

// someServers draws one server, or less often any number of them.
func (t *Search) someServers(draw *sim.Rand) []uint64 {
	all := make([]uint64, t.Servers)
	for i := range all {
		all[i] = uint64(i + 1)
	}
	draw.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	n := 1
	if draw.Chance(2, 5) {
		n += draw.Pick(len(all))
	}
	return slices.Sorted(slices.Values(all[:n]))
}

// atCalls has the kinds that change the outcome of a single call.
var atCalls = []string{
	schedule.Crash, schedule.PowerLoss, schedule.Pause, schedule.KillChild,
	schedule.StallDisk, schedule.FailSync, schedule.SyncErrors, schedule.FullDisk, schedule.Shortage,
}

// atPlaces draws faults that wait until a server has reached a number of different places of one kind.
func (t *Search) atPlaces(seed uint64, on string, plain []string) (faults []schedule.Fault) {
	draw, duration := sim.NewRand(seed, on, 0), int64(t.Duration)
	kinds := slices.DeleteFunc(slices.Clone(plain), func(kind string) bool {
		return schedule.KindOf(kind).Together || on == schedule.OnCall && !slices.Contains(atCalls, kind)
	})
	if len(kinds) == 0 {
		return nil
	}
	for range draw.Between(2, 8) {
		f := schedule.Fault{
			Kind: kinds[draw.Pick(len(kinds))], Nodes: t.someServers(draw)[:1], Clients: draw.Chance(1, 2),
			AtNs: draw.Between(0, duration*3/4), ForNs: max(magnitude(draw, duration/512, duration/4), 1),
			On: on, Nth: 1 + draw.Pick(4<<draw.Below(5)),
		}
		if ends := []string{schedule.Crash, schedule.PowerLoss}[draw.Pick(2)]; slices.Contains(kinds, ends) && draw.Chance(1, 3) {
			f.Kind = ends
		}
		if on == schedule.OnLog && draw.Chance(1, 2) { // programs log before they act, too
			f.DelayNs = magnitude(draw, int64(20*time.Microsecond), int64(50*time.Millisecond))
		}
		faults = append(faults, completed(f, draw))
	}
	return faults
}

// completed draws the fields of a fault that depend on its kind.
func completed(f schedule.Fault, draw *sim.Rand) schedule.Fault {
	if k := schedule.KindOf(f.Kind); k.Draw != nil {
		k.Draw(&f, draw)
	}
	return f
}

// magnitude draws a number from least to most. Each doubling is about as likely as the others.
func magnitude(draw *sim.Rand, least, most int64) int64 {
	least = max(least, 1)
	from := least << draw.Pick(max(bits.Len64(uint64(most/least)), 1))
	return draw.Between(min(from, most/2), min(2*from, most))
}
