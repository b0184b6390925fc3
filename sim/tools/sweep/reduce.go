package sweep

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// reducer looks for the smallest schedule that still fails. It makes smaller schedules, which are
// called candidates, and passes them to the function `try`.
type reducer struct {
	best  schedule.Schedule // smallest schedule found that still fails
	width int               // number of candidates that are tried at once
	own   Edits
	// try reports for each candidate whether it still fails in the same way. If `ok` is false,
	// the search must end.
	try  func(candidates []schedule.Schedule) (fails []bool, ok bool)
	over bool                       // whether the search must end
	seen map[[sha256.Size]byte]bool // digests of the schedules that were tried

	firstWarmupNs int64 // of the original schedule
}

// Edit simplifies a schedule, or leaves it as it is.
type Edit func(s *schedule.Schedule)

// Edits are the simplifications that only a guest knows to be possible. Without them, shrinking changes the faults, the
// times, and the behaviour of networks, disks and clocks.
type Edits struct {
	Machines []Edit // make the cluster smaller; only for runs with partitions
	Load     []Edit // make the clients' operations fewer and simpler; only for runs with partitions
	Settings []Edit // replace settings by their defaults, which may also remove machines

	// Warmup returns how long the programs of a schedule run before the first fault. It may be nil.
	Warmup func(*schedule.Schedule) time.Duration

	noAreas bool // the disks have other files than those of the engine, so Fault.Area means nothing
}

// pass is a kind of simplification.
type pass struct {
	name string
	run  func(r *reducer) bool // returns whether it has made the schedule smaller
}

// passes lists the kinds of simplification. A limit may end the search at any time. So a few runs first make all further
// ones shorter, and the next passes find out what tells bugs apart: the faults, their kinds, the settings and the places.
var passes = []pass{
	{"shorten the run", func(r *reducer) bool { return r.shorten(8, 16) }},
	{"remove faults", (*reducer).removeFaults},
	{"use milder faults", (*reducer).soften},
	{"use the first settings", func(r *reducer) bool { return len(r.best.Settings) > 0 && r.edits(r.settingEdits()) }},
	{"remove slow places", (*reducer).removePlaces},
	{"shorten the run", (*reducer).shortenFully},
	{"reduce the cluster", func(r *reducer) bool { return r.edits(r.own.Machines) }},
	{"reduce the load", func(r *reducer) bool { return r.edits(r.own.Load) }},
	{"use default settings", func(r *reducer) bool { return r.edits(append(defaultEdits(), r.settingEdits()...)) }},
	{"weaken faults", func(r *reducer) bool { return r.edits(faultEdits(len(r.best.Faults), !r.own.noAreas)) }},
	{"wait for fewer operations", (*reducer).lowerCounts},
	{"shorten gaps", func(r *reducer) bool { return r.edits(gapEdits(len(r.best.Faults), r.warmupNs(&r.best))) }},
	{"round times", func(r *reducer) bool { return r.edits(roundEdits(len(r.best.Faults))) }},
	{"replace roles by nodes", func(r *reducer) bool { return r.edits(targetEdits(len(r.best.Faults), r.best.Nodes)) }},
}

// Reduce repeats the passes until none of them makes the schedule smaller, and returns the smallest one. It calls
// `begin` before each pass. For `width` and `try`, see the fields of reducer.
func Reduce(s schedule.Schedule, own Edits, width int, begin func(pass string), try func([]schedule.Schedule) (fails []bool, ok bool)) schedule.Schedule {
	r := &reducer{best: s, width: width, own: own, try: try, seen: map[[sha256.Size]byte]bool{}}
	r.firstWarmupNs = r.warmupNs(&s)
	r.fresh(&r.best)
	for changed := true; changed && !r.over; {
		changed = false
		for _, p := range passes {
			if r.over {
				break
			}
			begin(p.name)
			changed = p.run(r) || changed
		}
	}
	return r.best
}

// take tries n candidates in order. The first one that still fails in the same way becomes the best
// schedule. The result is its number, or -1 if there is none.
func (r *reducer) take(n int, candidate func(i int) schedule.Schedule) int {
	var batch []schedule.Schedule
	var numbers []int
	for i := 0; i < n && !r.over; i++ {
		if c := candidate(i); r.fresh(&c) && c.Validate() == nil && r.early(&c) <= r.early(&r.best) {
			batch, numbers = append(batch, c), append(numbers, i)
		}
		if len(batch) == 0 || len(batch) < r.width && i < n-1 {
			continue
		}
		fails, ok := r.try(batch)
		r.over = !ok
		if at := slices.Index(fails, true); at >= 0 {
			r.best = batch[at]
			for j := at + 1; j < len(batch); j++ {
				r.forget(&batch[j])
			}
			return numbers[at]
		}
		batch, numbers = batch[:0:0], numbers[:0]
	}
	return -1
}

// fresh reports whether a schedule has not been tried yet, and remembers it.
func (r *reducer) fresh(s *schedule.Schedule) bool {
	key := sha256.Sum256(s.JSON())
	known := r.seen[key]
	r.seen[key] = true
	return !known
}

// forget allows a schedule to be tried again. The method `take` runs several candidates at once,
// and accepts the first one in the list that still fails. It ignores the results of the candidates
// after that one, and calls `forget` for each of them.
func (r *reducer) forget(s *schedule.Schedule) { delete(r.seen, sha256.Sum256(s.JSON())) }

// edits tries one edit after the other, each on the best schedule so far. It reports whether any
// edit was accepted.
func (r *reducer) edits(list []Edit) bool {
	changed := false
	for len(list) > 0 {
		at := r.take(len(list), func(i int) schedule.Schedule { return Edited(r.best, list[i]) })
		if at < 0 {
			break
		}
		changed, list = true, list[at+1:]
	}
	return changed
}

// Edited returns a copy of the schedule to which an edit was applied. The faults of the copy are
// sorted by time.
func Edited(s schedule.Schedule, e Edit) schedule.Schedule {
	s.Faults = slices.Clone(s.Faults)
	for i := range s.Faults {
		s.Faults[i].Nodes = slices.Clone(s.Faults[i].Nodes)
		s.Faults[i].Places = slices.Clone(s.Faults[i].Places)
	}
	e(&s)
	schedule.SortFaults(s.Faults)
	return s
}

// shorten tries to reduce the time with faults to each of some fractions, in 32nds, until one still fails. It removes the
// faults that would begin after that time.
func (r *reducer) shorten(shares ...int64) bool {
	from := r.warmupNs(&r.best)
	if len(r.best.Faults) == 0 || r.early(&r.best) > 0 || from >= r.best.DurationNs {
		from = 0
	}
	return r.take(len(shares), func(i int) schedule.Schedule {
		return Edited(r.best, func(s *schedule.Schedule) {
			s.DurationNs = from + max((s.DurationNs-from)*shares[i]/32, 1)
			s.Faults = slices.DeleteFunc(s.Faults, func(f schedule.Fault) bool { return f.AtNs >= s.DurationNs })
		})
	}) >= 0
}

func (r *reducer) shortenFully() (changed bool) {
	for r.shorten(4, 8, 16, 20, 24, 28, 30) {
		changed = true
	}
	return changed
}
