package rules

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// onlySteps reports whether a seed aims its faults at steps, without faults at random times.
func (t *Search) onlySteps(seed uint64) bool {
	if !t.Steps || len(t.kindsAtSteps()) == 0 {
		return false
	}
	// Seeds take turns, so that even a few have their share. The period is prime to those of schedule.Draw.
	turn := seed % 11
	return turn%3 == 1 || (t.FewSteps && (turn == 2 || turn == 8))
}

// kindsAtSteps returns the kinds that seeds may aim at steps. A machine that is alone has no messages.
func (t *Search) kindsAtSteps() []string {
	return slices.DeleteFunc(t.among(slices.Clone(schedule.KindsAtSteps)...), func(kind string) bool {
		return t.isAlone() && slices.Contains(schedule.KindsForClients, kind)
	})
}

func (t *Search) isAlone() bool { return t.Servers+t.Clients == 1 }

// stepShares says how much more often than the other kinds some are aimed at steps.
var stepShares = map[string]int{schedule.Reset: 5, schedule.PowerLoss: 6, schedule.Crash: 4, schedule.Clog: 3, schedule.KillChild: 2, schedule.Stop: 2}

// atSteps draws faults that leave the choice of their steps to the run. Many are followed by one in their recovery.
func (t *Search) atSteps(seed uint64) (faults []schedule.Fault) {
	draw := sim.NewRand(seed, "steps", 0)
	var kinds []string
	for _, kind := range t.kindsAtSteps() {
		kinds = append(kinds, slices.Repeat([]string{kind}, max(stepShares[kind], 1))...)
	}
	if draw.Chance(1, 2) { // a restart would wipe out what a fault of a connection has left behind, such as a leak
		draw.Shuffle(len(kinds), func(i, k int) { kinds[i], kinds[k] = kinds[k], kinds[i] })
		kinds = kinds[:min(len(kinds), 2+draw.Pick(2))]
	}
	earliestNs := -int64(t.Duration) / 8   // some steps come only at the start
	if !t.isAlone() && draw.Chance(1, 2) { // this leaves time for resetsInTurn
		earliestNs = int64(t.Duration) / 3
	}
	for range draw.Between(4, 12) {
		f := t.atStep(kinds[draw.Pick(len(kinds))], draw)
		f.AtNs = max(draw.Between(earliestNs, int64(t.Duration)*3/4), 0)
		f.Nth = 2 << draw.Below(5)
		faults = append(faults, f)
		if draw.Chance(1, 2) {
			faults = append(faults, t.inRecovery(&f, kinds, draw))
		}
	}
	return faults
}

// withSteps adds the faults at steps to those that a seed has so far.
func (t *Search) withSteps(seed uint64, faults []schedule.Fault) []schedule.Fault {
	callsAsSteps(faults)
	if t.onlySteps(seed) {
		faults = slices.Concat(faults, t.atSteps(seed), t.resetsAfterAnswers(seed))
	}
	faults = slices.Concat(t.resetsInTurn(seed), t.withLateCloses(seed, faults))
	cutCloses(seed, faults)
	return faults
}

// cutCloses lets most orderly closes come within their message. A receiver gets no error from its connection then, and has
// to notice by itself that the message is not whole.
func cutCloses(seed uint64, faults []schedule.Fault) {
	draw := sim.NewRand(seed, "cuts", 0)
	for i := range faults {
		if f := &faults[i]; f.Closes && f.Bytes == 0 && draw.Chance(2, 3) {
			f.Bytes = draw.Between(1, 1<<16)
		}
	}
}

// resetsAfterAnswers draws resets that come shortly after an answer has arrived. No request is under way then, so a
// library may connect again in silence, although its transaction or session is gone.
func (t *Search) resetsAfterAnswers(seed uint64) (faults []schedule.Fault) {
	draw := sim.NewRand(seed, "resets after answers", 0)
	if !slices.Contains(t.kindsAtSteps(), schedule.Reset) || draw.Chance(1, 2) {
		return nil
	}
	for range draw.Between(2, 4) {
		faults = append(faults, schedule.Fault{
			Kind: schedule.Reset, On: schedule.OnStep, Role: schedule.RoleAll, Nth: 2 << draw.Below(4),
			AtNs: draw.Between(0, int64(t.Duration)*3/4), DelayNs: magnitude(draw, int64(time.Microsecond), int64(10*time.Millisecond)),
		})
	}
	return faults
}

// AddAimed adds a fault to the schedule of a seed. It waits for an occurrence of the step with a digest. Until
// then the run stays the same, because the other faults keep their indexes, on which their choices depend.
func (t *Search) AddAimed(s *schedule.Schedule, kind, digest string) {
	chosen := *t
	chosen.Duration = time.Duration(s.DurationNs) - t.Warmup
	f := chosen.atStep(kind, sim.NewRand(s.Seed, "aimed at "+digest, 0))
	f.AtNs = int64(t.Warmup)
	f.Where = schedule.DigestMark + digest
	if kind != schedule.Partition {
		f.Side = ""
	}
	s.Faults = append(s.Faults, f)
	if t.AtomicSectors {
		keepSectorsWhole(s.Seed, s.Faults)
	}
	chosen.syncFirst(s)
}

// resetsInTurn draws resets that go through the kinds of messages in turn. A run with many kinds does not inject them.
func (t *Search) resetsInTurn(seed uint64) (faults []schedule.Fault) {
	draw := sim.NewRand(seed, "resets in turn", 0)
	wanted := t.onlySteps(seed) || (t.FewSteps && draw.Chance(1, 3))
	if !wanted || !slices.Contains(t.kindsAtSteps(), schedule.Reset) {
		return nil
	}
	atNs := max(draw.Between(-int64(t.Duration)/16, int64(t.Duration)/16), 0)
	for range 8 {
		f := t.atStep(schedule.Reset, draw)
		f.AtNs = atNs
		f.Nth = 1
		faults = append(faults, f)
	}
	return faults
}

// withLateCloses lets a clog follow half of the clean stops. It mostly holds up the end of a connection, after the last
// words of the server have arrived.
func (t *Search) withLateCloses(seed uint64, faults []schedule.Fault) (all []schedule.Fault) {
	draw := sim.NewRand(seed, "late closes", 0)
	for _, f := range faults {
		all = append(all, f)
		if f.Kind == schedule.Stop && slices.Contains(t.kindsAtSteps(), schedule.Clog) && draw.Chance(1, 2) {
			late := t.atStep(schedule.Clog, draw)
			late.On = schedule.OnRecoveryStep
			late.AtNs = f.AtNs
			late.Nth = 16
			all = append(all, late)
		}
	}
	return all
}

// inRecovery draws a fault for one of the first steps after another fault.
func (t *Search) inRecovery(first *schedule.Fault, kinds []string, draw *sim.Rand) schedule.Fault {
	kind := first.Kind
	if draw.Chance(1, 2) {
		kind = kinds[draw.Pick(len(kinds))]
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
	side := []string{schedule.SideSender, schedule.SideReceiver}[draw.Pick(2)]
	switch kind {
	case schedule.Reset, schedule.Silence, schedule.Clog:
		if draw.Chance(1, 4) {
			f.Bytes = magnitude(draw, 2, 1<<16)
		}
		f.Closes = kind == schedule.Reset && draw.Chance(1, 3)
	case schedule.Crash, schedule.PowerLoss, schedule.Stop, schedule.Pause:
		if !t.isAlone() && draw.Chance(2, 5) {
			f.Side = side
		}
	case schedule.Partition:
		f.Side = side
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
