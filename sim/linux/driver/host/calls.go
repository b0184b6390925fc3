//go:build linux && (amd64 || arm64)

package host

import (
	"fmt"
	"sync"

	"golang.org/x/sys/unix"
)

// Call is a system call with arguments for which it has no effect.
type Call struct {
	Name   string
	Number uintptr
	Args   [3]uintptr // further ones are 0
}

// Invalid is no valid descriptor, address or set of flags.
const Invalid = ^uintptr(0)

// Allows tries the calls, and returns an error for the first one that is denied.
func Allows(calls []Call) error {
	for _, c := range calls {
		_, _, errno := unix.RawSyscall6(c.Number, c.Args[0], c.Args[1], c.Args[2], 0, 0, 0)
		if err := Denial(c.Name, errno); err != nil {
			return err
		}
	}
	return nil
}

// Denial returns an error for users if a call has failed for another reason than its arguments, and otherwise nil.
func Denial(call string, errno unix.Errno) error {
	switch errno {
	case 0, unix.EBADF, unix.EFAULT, unix.EINVAL, unix.ENOMEM, unix.ESRCH:
		return nil
	default:
		return fmt.Errorf("this machine denies the system call %s, which the simulator needs (%s); "+
			"allow it in the seccomp profile of the container, as Docker's default does, and use no emulator", call, errno.Error())
	}
}

// Check is Allows for the calls that the kernel and all drivers need.
var Check = sync.OnceValue(func() error {
	invalid := [3]uintptr{Invalid, Invalid, Invalid}
	return Allows([]Call{
		{Name: "memfd_create", Number: unix.SYS_MEMFD_CREATE, Args: invalid},
		{Name: "ftruncate", Number: unix.SYS_FTRUNCATE, Args: invalid},
		{Name: "fallocate", Number: unix.SYS_FALLOCATE, Args: invalid},
		{Name: "fstat", Number: unix.SYS_FSTAT, Args: invalid},
		{Name: "lseek", Number: unix.SYS_LSEEK, Args: invalid},
		{Name: "pread64", Number: unix.SYS_PREAD64, Args: invalid},
		{Name: "pwrite64", Number: unix.SYS_PWRITE64, Args: invalid},
		{Name: "pipe2", Number: unix.SYS_PIPE2, Args: invalid},
		{Name: "madvise", Number: unix.SYS_MADVISE},
		{Name: "mprotect", Number: unix.SYS_MPROTECT},
		{Name: "munmap", Number: unix.SYS_MUNMAP},
		{Name: "clone", Number: unix.SYS_CLONE, Args: [3]uintptr{unix.CLONE_THREAD}}, // invalid without CLONE_SIGHAND
		{Name: "dup3", Number: unix.SYS_DUP3, Args: invalid},
		{Name: "chdir", Number: unix.SYS_CHDIR},
		{Name: "getppid", Number: unix.SYS_GETPPID},
		{Name: "setpgid", Number: unix.SYS_SETPGID, Args: invalid},
		{Name: "setitimer", Number: unix.SYS_SETITIMER, Args: invalid},
		{Name: "prlimit64", Number: unix.SYS_PRLIMIT64},
		{Name: "prctl", Number: unix.SYS_PRCTL, Args: [3]uintptr{unix.PR_SET_PDEATHSIG, Invalid}},
		{Name: "kill", Number: unix.SYS_KILL, Args: [3]uintptr{uintptr(unix.Getpid())}},
		{Name: "wait4", Number: unix.SYS_WAIT4, Args: invalid},
	})
})
