//go:build linux && amd64

package ptrace

import (
	"sync"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/linux/driver/host"
)

// In a container, programs inherit a seccomp filter whose errors outrank the stops of ours. A call that it denies, such
// as clone3 under Docker, would never reach the simulated kernel, and the run would differ. So there, threads run with
// PTRACE_SYSEMU, which stops them before any filter and never executes their calls. Elsewhere they do not, because each
// mprotect and madvise then costs two stops, and threads cannot park.

// runRequest returns the request of ptrace that lets a thread run its program.
var runRequest = sync.OnceValue(func() int {
	if mode, err := unix.PrctlRetInt(unix.PR_GET_SECCOMP, 0, 0, 0, 0); err == nil && mode == unix.SECCOMP_MODE_DISABLED {
		return unix.PTRACE_CONT
	}
	return unix.PTRACE_SYSEMU
})

// beforeCall is the stop of PTRACE_SYSEMU.
const beforeCall = stop(unix.SIGTRAP) | 0x80

// passBeforeCall completes a call that filter or passes would leave to Linux, and reports whether it is one.
func (t *thread) passBeforeCall(number uint64) bool {
	args := t.args()
	ofKernel := args[0] >= linux.FirstAddress && args[0] < stubAddress
	changesPages := number == unix.SYS_MPROTECT || number == unix.SYS_MADVISE
	var result int64
	switch {
	case t.regs.Rcx != t.regs.Rip: // the instruction syscall makes them equal, so this is a 32-bit call
		result = -int64(unix.ENOSYS)
	case (changesPages && !ofKernel) || t.passes(number):
		result = t.real(number, args[:]...)
	default:
		return false
	}
	t.regs.Rax = uint64(result)
	return true
}

// checkHost returns an error if the real machine denies a call that only this driver needs.
var checkHost = sync.OnceValue(func() error {
	return host.Allows([]host.Call{
		{Name: "ptrace", Number: unix.SYS_PTRACE, Args: [3]uintptr{uintptr(runRequest())}},
		{Name: "process_vm_readv", Number: unix.SYS_PROCESS_VM_READV},
		{Name: "process_vm_writev", Number: unix.SYS_PROCESS_VM_WRITEV},
		{Name: "seccomp", Number: unix.SYS_SECCOMP, Args: [3]uintptr{unix.SECCOMP_SET_MODE_FILTER, host.Invalid}},
		{Name: "mremap", Number: unix.SYS_MREMAP},
		{Name: "open", Number: unix.SYS_OPEN},
	})
})
