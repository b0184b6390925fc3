package bubble

// schedulerEdits make the order of goroutines, their timers and their random numbers depend on the seed alone.
var schedulerEdits = []edit{
	{"runtime/synctest.go", "", `
//go:linkname lockstepRun
func lockstepRun(f func()) { synctestRun(f) }

//go:linkname lockstepHandle
func lockstepHandle() uintptr { return uintptr(unsafe.Pointer(getg())) }

// lockstepChange continues another goroutine, which waits in lockstepChange, and waits until it is continued itself.
//
//go:linkname lockstepChange
func lockstepChange(to uintptr) {
	gopark(func(_ *g, to unsafe.Pointer) bool {
		if to != nil {
			goready((*g)(to), 1)
		}
		return true
	}, unsafe.Pointer(to), waitReasonZero, traceBlockGeneric, 1)
}

//go:linkname lockstepNextTimer
func lockstepNextTimer() int64 { return getg().bubble.timers.wakeTime() }

var (
	lockstepState    uint64 // of the random numbers in bubbles
	lockstepOutside  uint64 // of those outside
	lockstepPointers uint64 // of the numbers that stand for pointers in maps
	lockstepClock    int64  // the clock of the bubble that runs shows at least this time
)

//go:linkname lockstepSet
func lockstepSet(seed uint64, clock int64) {
	lockstepState, lockstepClock = seed, clock
	lockstepOutside, lockstepPointers = ^seed, seed^0x5555555555555555
}

func LockstepSeed(name string) {
	seed := uint64(0)
	for _, c := range name {
		seed ^= uint64(c)
		seed = lockstepNext(&seed)
	}
	lockstepSet(seed, lockstepClock)
}

func LockstepRead(b []byte) {
	for i := range b {
		b[i] = byte(rand())
	}
}

//go:nosplit
func lockstepRand() uint64 { return lockstepNext(&lockstepState) }

//go:nosplit
func lockstepNext(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	z := *state
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}

func lockstepRandn(n uint32) uint32 {
	if g := getg().m.curg; g != nil && g.bubble != nil {
		return uint32((uint64(uint32(lockstepRand()>>32)) * uint64(n)) >> 32)
	}
	return cheaprandn(n)
}

//go:linkname lockstepBubble sync.lockstepBubble
func lockstepBubble() uint64 { return lockstepID() }

//go:linkname lockstepID
func lockstepID() uint64 {
	if b := getg().bubble; b != nil {
		return b.id
	}
	return 0
}

var lockstepPanicked func(any)

//go:linkname lockstepOnPanic
func lockstepOnPanic(f func(any)) { lockstepPanicked = f }
`},

	// The clock passes over the times at which the program could not run. Timers that were due in the meantime then
	// fire together, and late, as after a pause of a real process.
	{"runtime/synctest.go", "		bubble.now = next\n", "		bubble.now = max(next, lockstepClock)\n"},

	// The hash function of maps, and so their order, is the same in each process.
	{"runtime/rand.go", "	globalRand.state.Init(*seed)", "	for i := range seed {\n		seed[i] = byte(i) + 1\n	}\n	globalRand.state.Init(*seed)"},
	// math/rand, and where the iteration over a map begins.
	{"runtime/rand.go", "	mp := getg().m\n	c := &mp.chacha8", "	mp := getg().m\n	if g := mp.curg; g != nil && g == getg() {\n		if g.bubble != nil {\n			return lockstepRand()\n		}\n		return lockstepNext(&lockstepOutside)\n	}\n	c := &mp.chacha8"},
	// Outside of bubbles, each process draws the same numbers, also from crypto/rand. They begin anew for each test,
	// because the flags of a process decide how many were drawn before. Temporary files still need names of their own.
	{"crypto/internal/sysrand/rand.go", "func Read(b []byte) {\n", "func Read(b []byte) {\n	lockstepRuntime.LockstepRead(b)\n	return\n"},
	{"testing/testing.go", "	t.resetRaces()\n	fn(t)\n", "	t.resetRaces()\n	if !t.isSynctest {\n		lockstepRuntime.LockstepSeed(t.name)\n	}\n	fn(t)\n"},
	{"os/tempfile.go", "uint32(runtime_rand())", "uint32(runtime_rand()) + uint32(lockstepPID)*2654435761"},
	{"os/proc.go", "", "\nvar lockstepPID = syscall.Getpid()\n"},
	// Which of several ready cases a select takes, and which of several timers for the same moment fires first.
	{"runtime/select.go", "j := cheaprandn(uint32(norder + 1))", "j := lockstepRandn(uint32(norder + 1))"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = lockstepRandn(1 << 31)"},

	// Real time does not decide which goroutine of a bubble runs next: neither long computations nor system calls
	// end its turn, and goroutines outside of bubbles wait behind those that are ready.
	{"runtime/proc.go", "const forcePreemptNS = 10 * 1000 * 1000", "const forcePreemptNS = 10 * 1000 * 1000 * 1000"},
	{"runtime/proc.go", "		// Drop allpLock so we can take sched.lock.\n", "		if mp := pp.m.ptr(); !sysretake && mp != nil && mp.curg != nil && mp.curg.bubble != nil {\n			continue\n		}\n\n		// Drop allpLock so we can take sched.lock.\n"},
	{"runtime/proc.go", "const randomizeScheduler = raceenabled", "const randomizeScheduler = false"},
	// A goroutine that becomes ready usually runs next. The stream sometimes decides that it runs last.
	{"runtime/proc.go", "	if randomizeScheduler && next && randn(2) == 0 {\n		next = false\n	}\n", "	if gp.bubble == nil || next && lockstepRand()%4 == 0 {\n		next = false\n	}\n"},
	{"runtime/proc.go", "	checkTimeouts()\n	mcall(gosched_m)\n}\n\n// goschedguarded", "	checkTimeouts()\n	if getg().bubble != nil {\n		mcall(goyield_m)\n		return\n	}\n	mcall(gosched_m)\n}\n\n// goschedguarded"},
	// If more than 256 goroutines are ready, the others are in a second queue. It gets its turn when the first is
	// empty, not after a number of steps that real time influences.
	{"runtime/proc.go", "	if pp.schedtick%61 == 0 && !sched.runq.empty() {", "	if false {"},
	{"internal/sync/mutex.go", "starvationThresholdNs = 1e6", "starvationThresholdNs = 1e18"},

	// Time passes while a goroutine waits for a mutex (golang/go#77687), or for something outside of the bubble.
	{"runtime/runtime2.go", "var isIdleInSynctest = [len(waitReasonStrings)]bool{", `var isIdleInSynctest = [len(waitReasonStrings)]bool{
	waitReasonSyncMutexLock: true, waitReasonSyncRWMutexRLock: true, waitReasonSyncRWMutexLock: true,
	waitReasonSyncWaitGroupWait: true, waitReasonChanReceive: true, waitReasonChanSend: true, waitReasonSelect: true,`},

	// A panic in a bubble that nobody recovers ends one simulated process, not the simulator.
	{"runtime/panic.go", "func preprintpanics(p *_panic) {\n", "func preprintpanics(p *_panic) {\n	if f := lockstepPanicked; f != nil && getg().bubble != nil {\n		f(p.arg)\n	}\n"},

	// Most goroutines of servers need more stack than Go gives them at first, and copying it costs a tenth of a run.
	{"runtime/stack.go", "var startingStackSize uint32 = fixedStack", "var startingStackSize uint32 = 8 << 10"},
	{"runtime/stack.go", "	if avg < fixedStack {\n		avg = fixedStack\n	}", "	if avg < 8<<10 {\n		avg = 8 << 10\n	}"},

	// Each bubble has its own items in a pool.
	{"sync/pool.go", "	noCopy noCopy\n\n	local ", "	noCopy noCopy\n\n	lockstepItems *lockstepItems\n\n	local "},
	{"sync/pool.go", "	if x == nil {\n		return\n	}\n	if race.Enabled {\n		if runtime_randn(4) == 0 {", "	if x == nil {\n		return\n	}\n	if id := lockstepBubble(); id != 0 {\n		p.lockstepPut(id, x)\n		return\n	}\n	if race.Enabled {\n		if runtime_randn(4) == 0 {"},
	{"sync/pool.go", "func (p *Pool) Get() any {\n", "func (p *Pool) Get() any {\n	if id := lockstepBubble(); id != 0 {\n		x := p.lockstepGet(id)\n		if x == nil && p.New != nil {\n			x = p.New()\n		}\n		return x\n	}\n"},
	{"sync/pool.go", "", `
func lockstepBubble() uint64

// lockstepItems are the items of a pool for one bubble. The race detector must not see how they are kept, or it would
// report races between goroutines that only use the same pool. So this has neither a map nor append.
type lockstepItems struct {
	bubble uint64
	count  int
	items  [32]any
	next   *lockstepItems
}

//go:norace
func (p *Pool) lockstepOf(id uint64) *lockstepItems {
	var before *lockstepItems
	for l := p.lockstepItems; l != nil; before, l = l, l.next {
		if l.bubble == id {
			if before != nil { // the next call probably needs it again
				before.next, l.next, p.lockstepItems = l.next, p.lockstepItems, l
			}
			return l
		}
	}
	p.lockstepItems = &lockstepItems{bubble: id, next: p.lockstepItems}
	return p.lockstepItems
}

//go:norace
func (p *Pool) lockstepPut(id uint64, x any) {
	if race.Enabled {
		race.ReleaseMerge(poolRaceAddr(x))
	}
	if l := p.lockstepOf(id); l.count < len(l.items) {
		l.items[l.count] = x
		l.count++
	}
}

//go:norace
func (p *Pool) lockstepGet(id uint64) any {
	l := p.lockstepOf(id)
	if l.count == 0 {
		return nil
	}
	l.count--
	x := l.items[l.count]
	l.items[l.count] = nil
	if race.Enabled {
		race.Acquire(poolRaceAddr(x))
	}
	return x
}
`},
}
