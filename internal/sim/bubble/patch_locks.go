package bubble

// lockEdits call the function of OnLock, and count the mutexes that each goroutine holds.
var lockEdits = []edit{
	{"runtime/runtime2.go", "	valgrindStackID uintptr\n", "	valgrindStackID uintptr\n\n	lockstepHeld int32\n"},
	{"runtime/proc.go", "		newg.bubble = callergp.bubble\n", "		newg.bubble, newg.lockstepHeld = callergp.bubble, 0\n"},
	{"runtime/synctest.go", "", `
var lockstepLocks func(pc uintptr, holding bool)

//go:linkname lockstepOnLock
func lockstepOnLock(f func(uintptr, bool)) { lockstepLocks = f }

func LockstepLock(pc uintptr, count int32) {
	if gp := getg(); lockstepLocks != nil && gp.bubble != nil {
		lockstepLocks(pc, gp.lockstepHeld > 0)
		gp.lockstepHeld += count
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
