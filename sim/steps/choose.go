package steps

import (
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// A run chooses among steps, not among their occurrences, or the inner loop of a program would get all faults. So each
// step earns credit at the same rate, and an occurrence spends a third of it. What it spends is its weight, and a waiting
// fault begins there with a chance of about weight/Fault.Nth. A step begins with full credit, which favours rare ones.
const (
	unit         = 1 << 16 // a weight of one
	fullCredit   = 6 * unit
	creditPerRun = 8 * unit
)

// credit belongs to a moment of a step.
type credit struct {
	spent  int64 // how much is missing from fullCredit
	lastNs int64 // of the last occurrence, plus one; 0 if there was none
}

// spend returns the weight of an occurrence, in a run whose faults last for spanNs.
func (c *credit) spend(atNs, spanNs int64) int64 {
	nsPerCredit := max(spanNs/creditPerRun, 1)
	c.spent = max(c.spent-(atNs/nsPerCredit-c.lastNs/nsPerCredit), 0)
	c.lastNs = atNs + 1
	weight := (fullCredit - c.spent) / 3
	c.spent += weight
	return weight
}

// chance is what speaks for an occurrence.
type chance struct {
	weight   int64
	struckNs int64 // when the last fault on one of its machines began, or -1
	first    bool  // the step has not occurred since then
	// resting means that a step was hit a short while ago, and that this one has not occurred since. Most faults then let
	// it pass. Otherwise each retry would meet a fault at its first steps, and the later ones would never come.
	resting bool
}

func (t *Tracker) chanceOf(o *occurrence) chance {
	c := chance{struckNs: -1}
	for _, a := range [...]netmodel.Addr{o.from, o.to} {
		if s := t.server(a); s != nil {
			c.struckNs = max(c.struckNs, s.struckNs)
		}
	}
	credit := &o.step.credits[o.moment]
	c.first = credit.lastNs <= c.struckNs+1 && credit.lastNs != o.atNs+1
	spanNs := t.w.Schedule.DurationNs - int64(t.config.Warmup)
	c.resting = t.hitNs > 0 && credit.lastNs <= t.hitNs+1 && o.atNs-t.hitNs < spanNs/4
	c.weight = credit.spend(o.atNs, spanNs)
	c.weight = c.weight * 4 / int64(3+max(t.below[withoutSite(o.step.Step)], 1)) // the sites of one operation are much alike
	return c
}

// mostAttraction is the largest result of attraction, and usualAttraction the one that changes nothing.
const (
	usualAttraction = 4
	mostAttraction  = 16
)

// leastPatient is the Nth from which a fault seldom begins, so that it may also strike during a restart.
const leastPatient = 32

// chooses decides whether a fault that names no step begins here.
func (t *Tracker) chooses(w *waiting, o *occurrence, target netmodel.Addr, c chance) bool {
	odds := int64(max(w.Nth, 1)) * unit
	switch {
	case o.end != nil && o.end == t.hitConnection && o.atNs == t.hitNs: // a fault has hit an earlier message of this write
		return false
	case w.On == schedule.OnStep && w.Nth == 1 && w.OnConnection():
		return t.hasTurn(o.step) && o.suits(w.Fault)
	case w.On == schedule.OnStep && c.resting && !o.exposes && (w.Nth < leastPatient || t.hitConnection != nil):
		return false
	case w.On == schedule.OnStep:
		odds = odds * int64(8+t.rivals(w.Fault)) / 16 // or the first of many steps would get all faults
	case !c.first || t.leaderWaits(w):
		return false
	case o.moment == atClose: // the other side learns late that the server has gone
		return o.suits(w.Fault)
	default:
		c.weight = unit
	}
	roll := int64(sim.Mix(t.w.Schedule.Seed, uint64(w.index), t.passed) % uint64(odds*usualAttraction))
	if roll >= c.weight*mostAttraction || !o.suits(w.Fault) {
		return false
	}
	tries := int64(1 + o.step.faults[w.Kind])
	return roll*tries*tries < c.weight*t.attraction(w.Fault, o, target)
}

// rivals returns among how many steps a fault chooses, without regard to call sites.
func (t *Tracker) rivals(f *schedule.Fault) int {
	if f.OnConnection() || f.Side != "" {
		return t.messages
	}
	return t.actions
}

const (
	fewMessages = 48
	turns       = 4
)

// hasTurn reports whether a message gets one of the faults whose Nth is 1. While there are few kinds of messages, each
// has its turn in every fourth seed, so that a short sweep misses none by chance.
func (t *Tracker) hasTurn(s *step) bool {
	return t.messages <= fewMessages && len(s.faults) == 0 && uint64(s.number%turns) == t.w.Schedule.Seed%turns
}

// leaderWaits reports whether the fault before w in the schedule has the same time and still waits. Seeds draw such pairs,
// and the recovery from a third fault should not use w up.
func (t *Tracker) leaderWaits(w *waiting) bool {
	return slices.ContainsFunc(t.waiting, func(other *waiting) bool { return other.index == w.index-1 && other.AtNs == w.AtNs })
}

// attraction says how promising a fault is here.
func (t *Tracker) attraction(f *schedule.Fault, o *occurrence, target netmodel.Addr) int64 {
	machine := t.w.Machines[target-1]
	switch {
	case o.moment == atClose: // only one kind of fault suits it
		return mostAttraction
	case f.OnConnection() && o.step.Answer: // the request has had its effect, and its sender does not know
		return 3 * usualAttraction / 2
	case f.OnConnection():
		return usualAttraction
	case machine.Process() == nil:
		return 0
	case f.Kind == schedule.PowerLoss && o.exposes:
		return mostAttraction
	case f.Kind == schedule.PowerLoss && len(machine.Device().UnsyncedChanges()) == 0:
		return usualAttraction / 4
	case f.Kind == schedule.PowerLoss && o.step.Answer && target == o.from: // it may have promised too much
		return 2 * usualAttraction
	case f.Side == "" && !o.step.OnDisk() && t.server(target).writes: // messages get the faults that have a side
		return usualAttraction / 4
	}
	return usualAttraction
}

// complete chooses what depends on the occurrence: where a message is cut, and what a power loss takes.
func (t *Tracker) complete(f *schedule.Fault, o *occurrence, target netmodel.Addr) {
	switch {
	case f.Kind == schedule.PowerLoss && f.Mode == "" && f.DelayNs == 0:
		draw := sim.NewRand(t.w.Schedule.Seed, "loss at a step", t.passed)
		chooseLoss(f, o, t.w.Machines[target-1].Device().UnsyncedChanges(), draw)
	case f.OnConnection():
		// A close is the regular end of a message in some protocols, and many libraries take it for the end of HTTP's
		// headers. No program could notice the loss there.
		f.Closes = f.Closes && o.framed
		least := int64(1)
		if f.Closes {
			least = max(o.headBytes, 1)
		}
		if f.Bytes > 0 {
			f.Bytes = least + (f.Bytes-1)%max(o.bytes-least, 1)
		}
	}
}

// chooseLoss lets a power loss take one of the unsynced changes, mostly of the step's own file, or sometimes all.
func chooseLoss(f *schedule.Fault, o *occurrence, changes []diskmodel.UnsyncedChange, draw *sim.Rand) {
	f.Mode = schedule.ModeName(diskmodel.LoseAll)
	if len(changes) == 0 || draw.Chance(1, 5) {
		return
	}
	own := slices.DeleteFunc(slices.Clone(changes), func(c diskmodel.UnsyncedChange) bool { return c.Path != o.file })
	if len(own) > 0 && draw.Chance(2, 3) {
		changes = own
	}
	type loss struct {
		file string
		mode diskmodel.LossMode
	}
	var losses []loss // each kind of file counts once
	for _, c := range changes {
		file := kindOfFile(c.Path)
		for _, mode := range c.Modes {
			if l := (loss{file: file, mode: mode}); !slices.Contains(losses, l) {
				losses = append(losses, l)
			}
		}
	}
	chosen := losses[draw.Pick(len(losses))]
	f.Mode = schedule.ModeName(chosen.mode)
	f.File = chosen.file
}
