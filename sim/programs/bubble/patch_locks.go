package bubble

// lockEdits call the function of OnLock, and count the mutexes that each goroutine holds.
var lockEdits = []edit{
	{"runtime/runtime2.go", "	valgrindStackID uintptr\n", "	valgrindStackID uintptr\n\n	lockstepHeld int32\n	lockstepAsks bool\n"},
	{"runtime/proc.go", "		newg.bubble = callergp.bubble\n", "		newg.bubble, newg.lockstepHeld, newg.lockstepAsks = callergp.bubble, 0, false\n"},
	{"runtime/synctest.go", "", `
var lockstepLocks func(pc uintptr, locking, holding bool)

//go:linkname lockstepOnLock
func lockstepOnLock(f func(uintptr, bool, bool)) { lockstepLocks = f }

func LockstepLock(pc uintptr, count int32) {
	if gp := getg(); gp.bubble != nil {
		lockstepAsk(gp, pc, true)
		gp.lockstepHeld += count
	}
}

func LockstepStep(pc uintptr) {
	if gp := getg(); gp.bubble != nil {
		lockstepAsk(gp, pc, false)
	}
}

// lockstepAsk passes over the function's own operations, and those of timers, which run on the system stack.
func lockstepAsk(gp *g, pc uintptr, locking bool) {
	if lockstepLocks != nil && !gp.lockstepAsks && gp == gp.m.curg && gp.m.locks == 0 {
		gp.lockstepAsks = true
		lockstepLocks(pc, locking, gp.lockstepHeld > 0)
		gp.lockstepAsks = false
	}
}

func LockstepTried(locked *bool) {
	if gp := getg(); *locked && gp.bubble != nil {
		gp.lockstepHeld++
	}
}

func LockstepUnlock() {
	if gp := getg(); gp.lockstepHeld > 0 { // another goroutine may have locked the mutex
		gp.lockstepHeld--
	}
}
`},
	beforeLock("sync/mutex.go", "func (m *Mutex) Lock() {", "1"),
	beforeLock("sync/rwmutex.go", "func (rw *RWMutex) RLock() {", "1"),
	beforeLock("sync/rwmutex.go", "func (rw *RWMutex) Lock() {", "0"), // it locks a Mutex, which counts
	first("sync/mutex.go", "func (m *Mutex) Unlock() {", "lockstepRuntime.LockstepUnlock()"),
	first("sync/rwmutex.go", "func (rw *RWMutex) RUnlock() {", "lockstepRuntime.LockstepUnlock()"),
	beforeTry("sync/mutex.go", "func (m *Mutex) TryLock() "),
	beforeTry("sync/rwmutex.go", "func (rw *RWMutex) TryRLock() "),
	beforeLock("sync/rwmutex.go", "func (rw *RWMutex) TryLock() bool {", "0"),

	// A goroutine can spin on these operations, because they do not wait.
	first("runtime/chan.go", "func selectnbsend(c *hchan, elem unsafe.Pointer) (selected bool) {", stepInRuntime),
	first("runtime/chan.go", "func selectnbrecv(elem unsafe.Pointer, c *hchan) (selected, received bool) {", stepInRuntime),
	first("runtime/chan.go", "func chanlen(c *hchan) int {", stepInRuntime),
	first("runtime/chan.go", "func chancap(c *hchan) int {", stepInRuntime),
	first("runtime/select.go", "func selectgo(cas0 *scase, order0 *uint16, pc0 *uintptr, nsends, nrecvs int, block bool) (int, bool) {",
		"if !block { "+stepInRuntime+" }"),
	first("context/context.go", "func (c *cancelCtx) Err() error {", "lockstepRuntime.LockstepStep(0)"),
}

// These statements call the function of OnLock for an operation that locks nothing.
const (
	step          = "lockstepRuntime.LockstepStep(lockstepSys.GetCallerPC())"
	stepInRuntime = "LockstepStep(sys.GetCallerPC())"
)

// beforeTry is beforeLock for a method that reports whether it has locked. The declaration lacks the result.
func beforeTry(file, declaration string) edit {
	return edit{file, "\n" + declaration + "bool {", "\n" + declaration + "(locked bool) { " + step + "; defer lockstepRuntime.LockstepTried(&locked);"}
}

func beforeLock(file, signature, count string) edit {
	e := first(file, signature, "lockstepRuntime.LockstepLock(lockstepSys.GetCallerPC(), "+count+")")
	e.new = "\n//go:noinline" + e.new
	return e
}

// first adds a statement at the beginning of a function.
func first(file, signature, statement string) edit {
	return edit{file, "\n" + signature, "\n" + signature + " " + statement + ";"}
}
