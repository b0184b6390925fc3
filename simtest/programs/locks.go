package programs

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
)

// slowPlaces lets other goroutines overtake one that is about to lock a mutex or to use an atomic value. Otherwise a
// goroutine would only be interrupted where it waits, and nothing could come between two such operations.
type slowPlaces struct {
	now     rules.Slow // of the process that runs
	seed    uint64
	places  [8191]place // a cache
	recent  []delay     // the last delays
	reached *reached    // the slow places so far, the latest first
}

// place is a line of code for which the function of bubble.OnLock is called.
type place struct {
	pc      uintptr
	name    string // empty unless the code is the user's
	rank    uint64 // the place is slow if the share in ppm is larger
	reached bool   // it is in slowPlaces.reached
}

// reached is an element of a list. The race detector would see two programs append to a slice.
type reached struct {
	name   string
	before *reached
}

type delay struct {
	machine, before string
	at, lasts       time.Duration
}

const shownDelays = 3

// at returns the place at a return address. Only users' code has slow places, and they depend on its lines, not on the
// build. Only one goroutine runs at a time, and a lock here would hide the data races of programs.
//
//go:norace
func (s *slowPlaces) at(pc uintptr) (name string, slow bool, longest time.Duration) {
	if pc == 0 {
		return "", false, 0
	}
	p := &s.places[pc%uintptr(len(s.places))]
	if p.pc != pc {
		name := stack.Place(pc)
		*p = place{pc: pc, name: name, rank: sim.Mix(s.seed, sim.Sum([]byte(name))) % 1_000_000}
	}
	if p.name == "" || p.rank >= s.now.PPM && !s.named(p.name) {
		return p.name, false, 0
	}
	if !p.reached {
		p.reached = true
		s.reach(p.name)
	}
	return p.name, true, s.now.Longest
}

// named reports whether a fault names a place.
//
//go:norace
func (s *slowPlaces) named(name string) bool {
	for _, named := range s.now.Places { //nolint:modernize // the race detector would look into slices.Contains
		if named == name {
			return true
		}
	}
	return false
}

// reach notes a slow place, also if it delays nothing: it may let others overtake, and it draws random numbers.
//
//go:norace
func (s *slowPlaces) reach(name string) {
	for r := s.reached; r != nil; r = r.before {
		if r.name == name {
			return
		}
	}
	s.reached = &reached{name: name, before: s.reached}
}

// end tells the rules which slow places the run has reached. No place is slow afterwards.
//
//go:norace
func (s *slowPlaces) end(run *rules.Run) {
	s.now = rules.Slow{}
	for r := s.reached; r != nil; r = r.before {
		run.Delayed(r.name)
	}
}

// Operations take stepCost each, as in whole programs, so that a loop that spins until something happens comes to an end.
// A process pays for stepsAtOnce of them together, and nothing for fewer in one turn.
const (
	stepCost     = 50 * time.Nanosecond
	stepsAtOnce  = 20_000
	stepsHolding = 50 * stepsAtOnce // a goroutine that holds a mutex only lets others run, up to this count
)

// step counts an operation of the present process, and lets time pass if there were many.
//
//go:norace
func (w *World) step(holding bool) {
	p := w.running
	if p == nil {
		return
	}
	p.steps++
	switch {
	case p.steps%stepsAtOnce != 0:
	case holding && p.steps < stepsHolding:
		runtime.Gosched()
	default:
		lasts := time.Duration(p.steps) * stepCost
		p.steps = 0
		time.Sleep(lasts) //nolint:forbidigo // simulated time
	}
}

// locks is the function of bubble.OnLock. A slow place does not delay a goroutine that holds a mutex: if machines share
// it, a crash would leave it locked for ever. The operations of the standard library are not counted, because some of
// them depend on the garbage collector.
func (w *World) locks(pc uintptr, locking, holding bool) {
	place, slow, longest := w.slow.at(pc)
	if place != "" || pc == 0 {
		w.step(holding)
	}
	if !slow {
		return
	}
	switch draw := rand.N(4); {
	case draw == 0 && !holding && longest > 0:
		// Short delays are more frequent than long ones.
		if lasts := 1 + rand.N(longest)>>rand.N(6); w.delays(place, locking, lasts) {
			time.Sleep(lasts) //nolint:forbidigo // simulated time
		}
	case draw <= 1:
		runtime.Gosched()
	}
}

// A place may delay a process for one part in delayShare of the time, and use its share delayAhead in advance. Without
// a limit, a loop that locks some thousand times would take the whole run, and nothing else would be tested.
const (
	delayShare = 16
	delayAhead = time.Second
)

// delays notes a delay of the present process, unless the place has used up its share.
func (w *World) delays(place string, locking bool, lasts time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.slow
	p := w.running
	now := time.Duration(w.sim.Scheduler.Now())
	if p.delayed[place] > now+delayAhead {
		return false
	}
	p.delayed[place] = max(p.delayed[place], now) + delayShare*lasts
	before := "the operation at " + place
	if locking {
		before = "the lock at " + place
	}
	s.recent = append(s.recent[max(0, len(s.recent)+1-shownDelays):], delay{p.m.name, before, now, lasts})
	return true
}

// String names the last delays.
func (s *slowPlaces) String() string {
	var b strings.Builder
	for _, d := range s.recent {
		fmt.Fprintf(&b, "At %v, a goroutine of %s was delayed for %v before %s.\n", d.at.Round(time.Microsecond), d.machine, d.lasts.Round(time.Microsecond), d.before)
	}
	return strings.TrimSpace(b.String())
}
