//go:build linux && (amd64 || arm64)

package native

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// StayOnCore keeps the calling goroutine on its present core, with the processes that it starts, until leave is called.
// Only one of them runs at a time, and waking a process on another core costs more than most turns. Linux may choose
// another core between two runs.
func StayOnCore() (leave func()) {
	runtime.LockOSThread()
	var allowed, present unix.CPUSet
	var core uint32
	_, _, errno := unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&core)), 0, 0)
	present.Set(int(core))
	if errno != 0 || unix.SchedGetaffinity(0, &allowed) != nil || unix.SchedSetaffinity(0, &present) != nil {
		return runtime.UnlockOSThread // the run is only slower
	}
	return func() {
		if unix.SchedSetaffinity(0, &allowed) == nil { // otherwise the thread is of no use to other goroutines
			runtime.UnlockOSThread()
		}
	}
}

// shareCores lets a process run where the calling thread does.
func shareCores(pid int) {
	var cores unix.CPUSet
	if unix.SchedGetaffinity(0, &cores) == nil {
		_ = unix.SchedSetaffinity(pid, &cores) // the run is only slower
	}
}
