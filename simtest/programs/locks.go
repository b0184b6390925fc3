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

// slowPlaces lets other goroutines overtake one that is about to lock a mutex. Otherwise a goroutine would only be
// interrupted where it waits, and nothing could come between two sections that are locked one after the other.
type slowPlaces struct {
	schedule.Locks
	seed   uint64
	over   bool
	places [1024]place // a cache
	recent []delay     // the last delays
}

// place is a line of code that locks a mutex.
type place struct {
	pc   uintptr
	name string // empty if the place is not slow
}

type delay struct {
	machine, place string
	at, lasts      time.Duration
}

const shownDelays = 3

// slow returns the name of the place at a return address if it is slow now. Only users' code has slow places, and they
// depend on its lines, not on the build. Only one goroutine runs at a time, and a lock here would hide the data races of
// programs.
//
//go:norace
func (s *slowPlaces) slow(pc uintptr) string {
	if s.over {
		return ""
	}
	p := &s.places[pc%uintptr(len(s.places))]
	if p.pc != pc {
		name := stack.Place(pc)
		if sim.Mix(s.seed, sim.Sum([]byte(name)))%1_000_000 >= s.SlowPPM {
			name = ""
		}
		p.pc, p.name = pc, name
	}
	return p.name
}

// locks is called before a goroutine of a program locks a mutex. No time passes for one that holds another mutex: if
// machines share it, a crash would leave it locked for ever.
func (w *World) locks(pc uintptr, holding bool) {
	s := w.slow
	place := s.slow(pc)
	if place == "" {
		return
	}
	switch draw := rand.N(4); {
	case draw == 0 && !holding && s.DelayNs > 0:
		// Short delays are more frequent than long ones.
		if lasts := 1 + rand.N(time.Duration(s.DelayNs))>>rand.N(6); w.delays(place, lasts) {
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
func (w *World) delays(place string, lasts time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	s, p, now := w.slow, w.running, time.Duration(w.sim.Kernel.Now())
	if p.delayed[place] > now+delayAhead {
		return false
	}
	p.delayed[place] = max(p.delayed[place], now) + delayShare*lasts
	s.recent = append(s.recent[max(0, len(s.recent)+1-shownDelays):], delay{p.m.name, place, now, lasts})
	return true
}

// String names the last delays.
func (s *slowPlaces) String() string {
	var b strings.Builder
	for _, d := range s.recent {
		fmt.Fprintf(&b, "At %v, a goroutine of %s was delayed for %v before the lock at %s.\n", d.at.Round(time.Microsecond), d.machine, d.lasts.Round(time.Microsecond), d.place)
	}
	return strings.TrimSpace(b.String())
}
