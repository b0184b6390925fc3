package programs

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim"
)

// drawLocks returns how a seed delays programs at their mutexes. Every third seed does not.
func drawLocks(seed uint64) schedule.Locks {
	if seed%3 == 0 {
		return schedule.Locks{}
	}
	draw := sim.NewRand(seed, "locks", 0)
	return schedule.Locks{SlowPPM: 1_000_000 >> draw.Below(3), DelayNs: int64(time.Millisecond) << draw.Between(1, 5)}
}

// slowPlaces lets other goroutines overtake one that is about to lock a mutex or to use an atomic value. Otherwise a
// goroutine would only be interrupted where it waits, and nothing could come between two such operations.
type slowPlaces struct {
	schedule.Locks
	seed   uint64
	over   bool
	places [8191]place // a cache
	recent []delay     // the last delays
}

// place is a line of code for which the function of bubble.OnLock is called.
type place struct {
	pc   uintptr
	name string // empty unless the code is the user's
	slow bool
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
func (s *slowPlaces) at(pc uintptr) (name string, slow bool) {
	if pc == 0 {
		return "", false
	}
	p := &s.places[pc%uintptr(len(s.places))]
	if p.pc != pc {
		name := stack.Place(pc)
		*p = place{pc: pc, name: name, slow: name != "" && sim.Mix(s.seed, sim.Sum([]byte(name)))%1_000_000 < s.SlowPPM}
	}
	return p.name, p.slow && !s.over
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
	s := w.slow
	place, slow := s.at(pc)
	if place != "" || pc == 0 {
		w.step(holding)
	}
	if !slow {
		return
	}
	switch draw := rand.N(4); {
	case draw == 0 && !holding && s.DelayNs > 0:
		// Short delays are more frequent than long ones.
		if lasts := 1 + rand.N(time.Duration(s.DelayNs))>>rand.N(6); w.delays(place, locking, lasts) {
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
	s, p, now := w.slow, w.running, time.Duration(w.sim.Kernel.Now())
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
