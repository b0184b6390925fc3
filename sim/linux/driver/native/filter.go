//go:build linux && (amd64 || arm64)

package native

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// permitted has the real system calls that Go's runtime needs with one thread. None of them can open anything.
var permitted = []uint32{
	unix.SYS_READ, unix.SYS_WRITE, unix.SYS_FUTEX, unix.SYS_SCHED_YIELD, unix.SYS_NANOSLEEP,
	unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MADVISE, unix.SYS_FSTAT,
	unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGRETURN, unix.SYS_SIGALTSTACK, unix.SYS_RESTART_SYSCALL,
	unix.SYS_EXIT, unix.SYS_EXIT_GROUP,
}

// filter returns the seccomp program that traps all other calls.
func filter() []uint64 {
	instruction := func(code uint16, skipIfEqual int, value uint32) uint64 {
		return linux.ValueOf[uint64](linux.BytesOf(&unix.SockFilter{Code: code, Jt: uint8(skipIfEqual), K: value}))
	}
	program := []uint64{instruction(unix.BPF_LD|unix.BPF_W|unix.BPF_ABS, 0, 0)} // the number of the call
	for i, number := range permitted {
		program = append(program, instruction(unix.BPF_JMP|unix.BPF_JEQ|unix.BPF_K, len(permitted)-i, number))
	}
	return append(program, instruction(unix.BPF_RET, 0, unix.SECCOMP_RET_TRAP), instruction(unix.BPF_RET, 0, unix.SECCOMP_RET_ALLOW))
}
