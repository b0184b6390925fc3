package programs

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// onlySteps reports whether a seed aims its faults at steps, without faults at random times.
func (t *Search) onlySteps(seed uint64) bool {
	if !t.Steps || len(t.among(slices.Clone(schedule.KindsAtSteps)...)) == 0 {
		return false
	}
	// Seeds take turns, so that even a few have their share. The period is prime to those of schedule.Draw.
	turn := seed % 11
	return turn%3 == 1 || (t.FewSteps && (turn == 2 || turn == 8))
}

// stepShares says how much more often than the other kinds some are aimed at steps.
var stepShares = map[string]int{schedule.Reset: 6, schedule.PowerLoss: 6, schedule.Crash: 4, schedule.Clog: 3, schedule.KillChild: 2, schedule.Stop: 2}

// atSteps draws faults that leave the choice of their steps to the run. Many are followed by one in their recovery.
func (t *Search) atSteps(seed uint64) (faults []schedule.Fault) {
	draw := sim.NewRand(seed, "steps", 0)
	var kinds []string
	for _, kind := range t.among(slices.Clone(schedule.KindsAtSteps)...) {
		kinds = append(kinds, slices.Repeat([]string{kind}, max(stepShares[kind], 1))...)
	}
	if draw.Chance(1, 2) { // a restart would wipe out what a fault of a connection has left behind, such as a leak
		draw.Shuffle(len(kinds), func(i, k int) { kinds[i], kinds[k] = kinds[k], kinds[i] })
		kinds = kinds[:min(len(kinds), 2+draw.Pick(2))]
	}
	for range draw.Between(4, 12) {
		f := t.atStep(kinds[draw.Pick(len(kinds))], draw)
		f.AtNs = max(draw.Between(-int64(t.Duration)/8, int64(t.Duration)*3/4), 0) // some steps come only at the start
		f.Nth = 2 << draw.Below(5)
		faults = append(faults, f)
		if draw.Chance(1, 2) {
			faults = append(faults, t.inRecovery(&f, kinds, draw))
		}
	}
	return faults
}

// inRecovery draws a fault for one of the first steps after another fault.
func (t *Search) inRecovery(first *schedule.Fault, kinds []string, draw *sim.Rand) schedule.Fault {
	kind := first.Kind
	switch {
	case draw.Chance(1, 2):
		kind = kinds[draw.Pick(len(kinds))]
	case kind == schedule.Stop && slices.Contains(t.Kinds, schedule.Clog): // its peers learn of it late, or in part
		kind = schedule.Clog
	}
	f := t.atStep(kind, draw)
	f.On = schedule.OnRecoveryStep
	f.AtNs = first.AtNs
	f.Nth = 3 << draw.Below(3)
	return f
}

// atStep draws a fault of a kind for any server, without its time.
func (t *Search) atStep(kind string, draw *sim.Rand) schedule.Fault {
	duration := int64(t.Duration)
	f := completed(schedule.Fault{Kind: kind, On: schedule.OnStep, Role: schedule.RoleAll}, draw)
	switch span := schedule.KindOf(kind).Span; {
	case span == schedule.Momentary:
		f.Child = 0
	case kind == schedule.Clog || kind == schedule.Pause || kind == schedule.Partition: // long enough for a timeout
		f.ForNs = magnitude(draw, duration/32, duration*3/4)
	case t.FewSteps || draw.Chance(1, 2): // nobody takes over, so a long fault only costs steps
		f.ForNs = magnitude(draw, duration/512, duration/32)
	default:
		f.ForNs = magnitude(draw, duration/32, duration/4)
	}
	switch kind {
	case schedule.Reset, schedule.Silence, schedule.Clog:
		if draw.Chance(1, 4) {
			f.Bytes = magnitude(draw, 2, 1<<16)
		}
		f.Closes = kind == schedule.Reset && draw.Chance(1, 3)
	case schedule.Crash, schedule.PowerLoss, schedule.Stop, schedule.Pause:
		f.Side = []string{"", "", "", schedule.SideSender, schedule.SideReceiver}[draw.Pick(5)]
	case schedule.Partition:
		f.Side = []string{schedule.SideSender, schedule.SideReceiver}[draw.Pick(2)]
		f.Clients = t.Servers == 1 || draw.Chance(1, 2)
	}
	return f
}

// callsAsSteps lets the faults that were drawn for calls wait for steps. One that was to follow another at the same call
// waits for its recovery.
func callsAsSteps(faults []schedule.Fault) {
	for i := range faults {
		f := &faults[i]
		if f.On != schedule.OnCall {
			continue
		}
		f.On = schedule.OnStep
		if f.DelayNs > 0 {
			f.On = schedule.OnRecoveryStep
			f.DelayNs = 0
		}
	}
}

// syncFirst lets three seeds in four write back what the programs have set up, before any machine loses power. Otherwise
// a data directory that was never synced fails most runs, and hides all other bugs.
func (t *Search) syncFirst(s *schedule.Schedule) {
	if sim.NewRand(s.Seed, "synced", 0).Chance(1, 4) {
		return
	}
	syncedNs := int64(t.Warmup)
	if t.Warmup == 0 {
		syncedNs = int64(min(time.Second, t.Duration/10))
	}
	for i := range s.Faults {
		if f := &s.Faults[i]; f.CutsPower() {
			f.AtNs = max(f.AtNs, syncedNs)
			s.SyncedNs = syncedNs
		}
	}
}
