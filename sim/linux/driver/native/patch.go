package native

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/linux/driver/overlay"
)

var (
	//go:embed shared.go
	sharedSource string
	//go:embed guest/turns.go.txt
	turnsSource string
	//go:embed guest/calls.go.txt
	callsSource string
	//go:embed guest/slow.go.txt
	slowSource string
)

func whole(file, text string) overlay.Edit { return overlay.Edit{File: file, New: text, Whole: true} }

func replace(file, old, text string) overlay.Edit {
	return overlay.Edit{File: file, Old: old, New: text}
}

// first adds statements at the beginning of a function. The numbers of all lines stay the same.
func first(file, signature, statements string) overlay.Edit {
	return replace(file, "\nfunc "+signature+" {", "\nfunc "+signature+" { "+statements+";")
}

// instead replaces the body of a function.
func instead(file, signature, statements string) overlay.Edit {
	return first(file, signature, "if true { "+statements+" }")
}

// edits returns the changes to Go. They fit Go 1.26 and 1.27, and need the build tag faketime.
func edits(arch string) []overlay.Edit {
	return slices.Concat(turnEdits(arch), workEdits(), callEdits(arch))
}

// turnEdits make a program run in turns, and repeat.
func turnEdits(arch string) []overlay.Edit {
	argument := map[string]string{"amd64": "rdi", "arm64": "regs[0]"}[arch]
	result := map[string]string{"amd64": "rax", "arm64": "regs[0]"}[arch]
	return []overlay.Edit{
		whole("runtime/lockstep_shared.go", strings.Replace(sharedSource, "package native", "package runtime", 1)),
		whole("runtime/time_fake.go", turnsSource),
		whole("runtime/lockstep_calls.go", callsSource),
		whole("runtime/lockstep_slow.go", slowSource),
		whole("runtime/netpoll_epoll.go", "package runtime\n"),

		// The program has one thread, which runs only in its turns.
		instead("runtime/os_linux.go", "osinit()", "numCPUStartup = 1; simAttach(); return"),
		replace("runtime/proc.go", "\tmainStarted = true\n", "\tmainStarted = true; simConfine()\n"),
		replace("runtime/proc.go", `const haveSysmon = GOARCH != "wasm"`, "const haveSysmon = false"),
		first("runtime/proc.go", "procresize(nprocs int32) *p", "nprocs = 1"),
		first("runtime/debug.go", "GOMAXPROCS(n int) int", "n = 0"),
		instead("runtime/debug.go", "SetDefaultGOMAXPROCS()", "return"),
		instead("runtime/cgroup_linux.go", "defaultGOMAXPROCSInit()", "return"),
		instead("runtime/proc.go", "LockOSThread()", "return"),
		instead("runtime/proc.go", "lockOSThread()", "return"),
		instead("runtime/proc.go", "unlockOSThread()", "return"),
		instead("runtime/lock_futex.go", "notetsleepg(n *note, ns int64) bool", "return simSleep(n, ns)"),
		instead("runtime/lock_futex.go", "beforeIdle(int64, int64) (*g, bool)", "simIdle(); return nil, true"),
		replace("runtime/proc.go", "\tnow, pollUntil, _ := pp.timers.check(0, nil)\n", "\tsimSchedules(); now, pollUntil, _ := pp.timers.check(0, nil)\n"),
		replace("runtime/signal_unix.go", "const preemptMSupported = true", "const preemptMSupported = false"),
		instead("runtime/os_linux.go", "setProcessCPUProfiler(hz int32)", "return"),
		instead("runtime/os_linux.go", "setThreadCPUProfiler(hz int32)", "return"),
		instead("runtime/set_vma_name_linux.go", "setVMAName(start unsafe.Pointer, length uintptr, name string)", "return"),

		// The program's signals are simulated.
		instead("runtime/signal_unix.go", "sigenable(sig uint32)", "return"),
		instead("runtime/signal_unix.go", "sigdisable(sig uint32)", "return"),
		instead("runtime/signal_unix.go", "sigignore(sig uint32)", "return"),
		instead("runtime/sigqueue.go", "sigInitIgnored(s uint32)", "return"),
		first("runtime/signal_unix.go", "sighandler(sig uint32, info *siginfo, ctxt unsafe.Pointer, gp *g)",
			"if simHandles(sig, &sigctxt{info, ctxt}, gp) { return }"),
		replace("runtime/signal_linux_"+arch+".go", "", "\nfunc (c *sigctxt) simReturn(x int64) { c.regs()."+result+" = uint64(x) }\n"+
			"func (c *sigctxt) simArgument() uint64 { return c.regs()."+argument+" }\n"),

		// The seed decides all that is random, also the order of goroutines. The heap stays clear of FirstAddress.
		replace("runtime/rand.go", "\tglobalRand.state.Init(*seed)\n", "\t*seed = [32]byte{}; byteorder.LEPutUint64(seed[:], sim.seed); globalRand.state.Init(*seed)\n"),
		replace("runtime/proc.go", "const randomizeScheduler = raceenabled", "const randomizeScheduler = true"),
		replace("runtime/runtime1.go", "argslice[i] = gostringnocopy(", "argslice[i] = gostring("), // in a container, the first stack has a random address
		replace("runtime/malloc.go", "randomizeHeapBase = goexperiment.", "randomizeHeapBase = false && goexperiment."),
		replace("runtime/mem_linux.go", "mmap(nil, n, _PROT_READ", "mmap(simAddress(nil, n), n, _PROT_READ"),
		replace("runtime/mem_linux.go", "mmap(v, n, _PROT_NONE, _MAP_ANON|_MAP_PRIVATE,", "mmap(simAddress(v, n), n, _PROT_NONE, _MAP_ANON|_MAP_PRIVATE,"),
	}
}

// workEdits make work take time, and some places slow.
func workEdits() []overlay.Edit {
	const place = "lockstepRuntime.LockstepPlace()"
	return append(overlay.Atomics(place),
		first("runtime/proc.go", "Gosched()", "faketime += simYieldCost"),
		first("runtime/time.go", "time_runtimeNano() int64", "simReadClock()"),
		first("runtime/chan.go", "chansend1(c *hchan, elem unsafe.Pointer)", "LockstepPlace()"),
		first("runtime/chan.go", "chanrecv1(c *hchan, elem unsafe.Pointer)", "LockstepPlace()"),
		first("runtime/chan.go", "chanrecv2(c *hchan, elem unsafe.Pointer) (received bool)", "LockstepPlace()"),
		first("runtime/chan.go", "selectnbsend(c *hchan, elem unsafe.Pointer) (selected bool)", "LockstepPlace()"),
		first("runtime/chan.go", "selectnbrecv(elem unsafe.Pointer, c *hchan) (selected, received bool)", "LockstepPlace()"),
		first("runtime/chan.go", "closechan(c *hchan)", "LockstepPlace()"),
		first("runtime/chan.go", "chanlen(c *hchan) int", "LockstepPlace()"),
		first("runtime/chan.go", "chancap(c *hchan) int", "LockstepPlace()"),
		first("runtime/select.go", "selectgo(cas0 *scase, order0 *uint16, pc0 *uintptr, nsends, nrecvs int, block bool) (int, bool)", "LockstepPlace()"),
		first("sync/mutex.go", "(m *Mutex) Lock()", place),
		first("sync/mutex.go", "(m *Mutex) TryLock() bool", place),
		first("sync/rwmutex.go", "(rw *RWMutex) RLock()", place),
		first("sync/rwmutex.go", "(rw *RWMutex) TryRLock() bool", place),
	)
}

// callEdits send system calls to the simulator.
func callEdits(arch string) []overlay.Edit {
	// The second result is a register that Linux leaves alone. Badger relies on that after mremap.
	results := "; if e == 0 { r2 = " + map[string]string{"amd64": "a3", "arm64": "a2"}[arch] + " }; return r, r2, Errno(e)"
	call3 := "r, e := lockstepRuntime.LockstepCall(trap, a1, a2, a3, 0, 0, 0)" + results
	call6 := "r, e := lockstepRuntime.LockstepCall(trap, a1, a2, a3, a4, a5, a6)" + results
	all := []overlay.Edit{
		replace("runtime/runtime2.go", "\tvalgrindStackID uintptr\n", "\tvalgrindStackID uintptr; simResult int64\n"),
		first("runtime/os_linux.go", "fcntl(fd, cmd, arg int32) (ret int32, errno int32)",
			"if mainStarted { r, e := LockstepCall(linux.SYS_FCNTL, uintptr(fd), uintptr(cmd), uintptr(arg), 0, 0, 0); return int32(r), int32(e) }"),
		instead("runtime/stack.go", "shrinkstack(gp *g)", "return"),
		instead("syscall/syscall_linux.go", "Syscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno)", call3),
		instead("syscall/syscall_linux.go", "Syscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno)", call6),
		instead("syscall/syscall_linux.go", "RawSyscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno)", call6),
		replace("syscall/time_fake.go", "const faketime = true", "const faketime = false"),
		replace("syscall/syscall_linux.go", "\nfunc rawSyscallNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr)\n",
			"\nfunc rawSyscallNoError(trap, a1, a2, a3 uintptr) (r1, r2 uintptr) { r1, r2, _ = RawSyscall(trap, a1, a2, a3); return }\n"),
		replace("syscall/asm_linux_"+arch+".s", "TEXT ·rawSyscallNoError(SB)", "TEXT unused<>(SB)"),
		instead("syscall/exec_unix.go", "forkExec(argv0 string, argv []string, attr *ProcAttr) (pid int, err error)", "return 0, Exec(argv0, argv, nil)"),
		replace("syscall/exec_unix.go", "\truntime_BeforeExec()\n", "\n"),
		replace("syscall/exec_unix.go", "\truntime_AfterExec()\n", "\n"),
		instead("os/pidfd_linux.go", "pidfdWorks() bool", "return false"),
	}
	if arch == "amd64" { // there, these would read real clocks without entering Linux
		all = append(all,
			replace("runtime/asm_amd64.s", "TEXT runtime·cputicks(SB),NOSPLIT,$0-0\n", "TEXT runtime·cputicks(SB),NOSPLIT,$0-0\n\tMOVQ runtime·faketime(SB), AX; MOVQ AX, ret+0(FP); RET\n"),
			replace("syscall/asm_linux_amd64.s", "TEXT ·gettimeofday(SB),NOSPLIT,$0-16\n", "TEXT ·gettimeofday(SB),NOSPLIT,$0-16\n\tJMP ·simTimeOfDay(SB)\nTEXT unusedTime<>(SB),NOSPLIT,$0-16\n"),
			replace("syscall/syscall_linux_amd64.go", "", "\nfunc simTimeOfDay(tv *Timeval) Errno { _, _, e := Syscall(SYS_GETTIMEOFDAY, uintptr(lockstepUnsafe.Pointer(tv)), 0, 0); return e }\n"))
	}
	return all
}
