package rules

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// withExtras adds to the faults of a seed what the other ways to search seldom reach.
func (t *Search) withExtras(seed uint64, plain []string, faults []schedule.Fault) []schedule.Fault {
	t.holdForSeconds(seed, faults)
	faults = t.withAskedKinds(seed, plain, faults)
	faults = t.withPhases(seed, plain, faults)
	for i := range faults {
		if schedule.KindOf(faults[i].Kind).Damages {
			faults[i].Area = schedule.AreaAnyKind
		}
	}
	return faults
}

// holdForSeconds makes the slow places of one seed in six so slow that timeouts and leases expire while a goroutine or
// a thread waits. A place can afford such a delay only about once in a run, so the fault mostly begins at a random time.
// It ends so early that the last delay is over when the faults are.
func (t *Search) holdForSeconds(seed uint64, faults []schedule.Fault) {
	draw := sim.NewRand(seed, "long delays", 0)
	i := slices.IndexFunc(faults, func(f schedule.Fault) bool { return f.Kind == schedule.SlowPlaces })
	if i < 0 || t.Duration < 2*time.Second || !draw.Chance(1, 6) {
		return
	}
	f := &faults[i]
	f.LatencyNs = int64(min(2*time.Second<<draw.Below(3), t.Duration/2))
	end := int64(t.Duration) - f.LatencyNs
	if f.AtNs = 0; draw.Chance(3, 4) {
		f.AtNs = draw.Between(0, end*3/4)
	}
	f.ForNs = end - f.AtNs
	if draw.Chance(1, 2) { // the others go on, and may replace it
		f.Role, f.Nodes = "", t.someServers(draw)[:1]
	}
}

// withAskedKinds adds faults of the kinds that are not usual, because somebody has asked for each of them by name. A
// seed that lacks such a kind gets it in one case of three, or less often if there are more than three.
func (t *Search) withAskedKinds(seed uint64, plain []string, faults []schedule.Fault) []schedule.Fault {
	asked := slices.DeleteFunc(slices.Clone(plain), func(kind string) bool { return schedule.KindOf(kind).Usual || kind == schedule.KillChild })
	for _, kind := range asked {
		draw, duration := sim.NewRand(seed, "asked for "+kind, 0), int64(t.Duration)
		if slices.ContainsFunc(faults, func(f schedule.Fault) bool { return f.Kind == kind }) || !draw.Chance(1, uint64(max(len(asked), 3))) {
			continue
		}
		f := t.shortFault(kind, draw)
		f.AtNs = draw.Between(0, duration*3/4)
		faults = append(faults, f)
		// A program mostly reads its files only when it starts.
		if k := schedule.KindOf(kind); k.Damages && k.Span != schedule.Returns {
			if restart, ok := t.restart(f.Nodes, draw); ok {
				restart.AtNs = draw.Between(f.AtNs, duration*7/8)
				faults = append(faults, restart)
			}
		}
	}
	return faults
}

// shortFault draws a fault of a kind, without its time.
func (t *Search) shortFault(kind string, draw *sim.Rand) schedule.Fault {
	duration := int64(t.Duration)
	return completed(schedule.Fault{
		Kind: kind, Nodes: t.someServers(draw), Clients: draw.Chance(1, 2), ForNs: max(magnitude(draw, duration/256, duration/4), 1),
	}, draw)
}

// restart draws a fault after which some servers start again, without its time. It reports whether there is such a kind.
func (t *Search) restart(servers []uint64, draw *sim.Rand) (schedule.Fault, bool) {
	kinds := t.among(schedule.Crash, schedule.PowerLoss, schedule.Stop)
	if len(kinds) == 0 {
		return schedule.Fault{}, false
	}
	duration := int64(t.Duration)
	return schedule.Fault{Kind: kinds[draw.Pick(len(kinds))], Nodes: servers, ForNs: max(magnitude(draw, duration/256, duration/8), 1)}, true
}

// among returns those of some kinds that seeds may draw.
func (t *Search) among(kinds ...string) []string {
	return slices.DeleteFunc(kinds, func(kind string) bool { return !slices.Contains(t.Kinds, kind) })
}

// withPhases adds up to three faults to one seed in three. Each is aimed at a phase that is too short for random times:
// the first start, a recovery, or the moment after another fault.
func (t *Search) withPhases(seed uint64, plain []string, faults []schedule.Fault) []schedule.Fault {
	draw := sim.NewRand(seed, "phases", 0)
	if !draw.Chance(1, 3) {
		return faults
	}
	faults = t.withEarlyUpgrade(draw, faults)
	if len(plain) == 0 {
		return faults
	}
	ofProcesses := t.among(schedule.Crash, schedule.PowerLoss, schedule.Stop, schedule.Pause)
	for range draw.Between(1, 3) {
		kinds := plain
		if len(ofProcesses) > 0 && draw.Chance(1, 2) {
			kinds = ofProcesses
		}
		f := t.shortFault(kinds[draw.Pick(len(kinds))], draw)
		restart, canRestart := t.restart(f.Nodes, draw)
		switch phase := draw.Below(3); {
		case phase == 0 && t.Warmup == 0:
			t.aimAtStart(&f, 0, draw)
		case phase <= 1 && canRestart:
			restart.AtNs = draw.Between(0, int64(t.Duration)*5/8)
			faults = append(faults, restart)
			t.aimAtStart(&f, restart.AtNs+restart.ForNs-1, draw)
		case !t.aimAfter(&f, faults, draw):
			continue
		}
		faults = append(faults, f)
	}
	return faults
}

// moment draws a time that is short for some program. Starts take from less than a millisecond to seconds.
func (t *Search) moment(draw *sim.Rand) int64 {
	return magnitude(draw, int64(500*time.Microsecond), int64(min(2*time.Second, t.Duration/8)))
}

// aimAtStart lets a fault begin soon after its targets start, which they do right after atNs.
func (t *Search) aimAtStart(f *schedule.Fault, atNs int64, draw *sim.Rand) {
	f.AtNs = atNs
	if on := []string{"", schedule.OnLog, schedule.OnCall}[draw.Pick(3)]; on == "" || schedule.KindOf(f.Kind).Together {
		f.AtNs += t.moment(draw)
	} else {
		f.On, f.Nth = on, 1+draw.Pick(2<<draw.Below(5))
	}
}

// aimAfter lets a fault begin just after one of the others has begun or ended. It reports whether that is possible.
func (t *Search) aimAfter(f *schedule.Fault, others []schedule.Fault, draw *sim.Rand) bool {
	others = slices.DeleteFunc(slices.Clone(others), func(other schedule.Fault) bool {
		// Faults that wait for a place count independently, so two of them can wait for the same one.
		atPlace := (other.On == schedule.OnCall || other.On == schedule.OnLog) && !schedule.KindOf(f.Kind).Together
		return other.Kind == schedule.SlowPlaces || other.On != "" && !atPlace
	})
	if len(others) == 0 {
		return false
	}
	other, after := others[draw.Pick(len(others))], t.moment(draw)
	if schedule.KindOf(other.Kind).Span != schedule.Momentary && draw.Chance(1, 2) {
		after += other.ForNs
	}
	if other.On != "" {
		f.AtNs, f.Nodes, f.On, f.Nth, f.DelayNs = other.AtNs, other.Nodes, other.On, other.Nth, other.DelayNs+after
		return true
	}
	if f.AtNs = other.AtNs + after; draw.Chance(1, 2) {
		f.Nodes = other.Nodes
	}
	return f.AtNs < int64(t.Duration)
}

// withEarlyUpgrade sometimes moves the first step of an upgrade into its server's first start or into a recovery. The
// other steps keep their times, and so their order.
func (t *Search) withEarlyUpgrade(draw *sim.Rand, faults []schedule.Fault) []schedule.Fault {
	i := slices.IndexFunc(faults, func(f schedule.Fault) bool { return f.Kind == schedule.Upgrade })
	if i < 0 || !draw.Chance(1, 3) {
		return faults
	}
	latest, startNs := faults[i].AtNs, int64(0)
	if restart, ok := t.restart(faults[i].Nodes, draw); ok && draw.Chance(2, 3) {
		restart.AtNs = draw.Between(0, latest/2)
		restart.ForNs = min(restart.ForNs, latest/4)
		faults, startNs = append(faults, restart), restart.AtNs+restart.ForNs
	}
	faults[i].AtNs = min(startNs+t.moment(draw), latest)
	return faults
}
