//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// callNames has the calls in which threads are mostly found waiting.
var callNames = map[uintptr]string{
	unix.SYS_READ: "read", unix.SYS_READV: "readv", unix.SYS_PREAD64: "pread", unix.SYS_OPENAT: "openat",
	unix.SYS_WRITE: "write", unix.SYS_WRITEV: "writev", unix.SYS_PWRITE64: "pwrite",
	unix.SYS_FSYNC: "fsync", unix.SYS_FDATASYNC: "fdatasync", unix.SYS_FLOCK: "flock", unix.SYS_FCNTL: "fcntl",
	unix.SYS_ACCEPT4: "accept", unix.SYS_CONNECT: "connect",
	unix.SYS_RECVFROM: "recv", unix.SYS_RECVMSG: "recvmsg", unix.SYS_SENDTO: "send", unix.SYS_SENDMSG: "sendmsg",
	unix.SYS_PPOLL: "poll", unix.SYS_PSELECT6: "select", unix.SYS_EPOLL_PWAIT: "epoll_wait", unix.SYS_EPOLL_PWAIT2: "epoll_wait",
	unix.SYS_FUTEX: "futex", unix.SYS_NANOSLEEP: "nanosleep", unix.SYS_CLOCK_NANOSLEEP: "nanosleep",
	unix.SYS_WAIT4: "wait", unix.SYS_CLONE: "clone", unix.SYS_RT_SIGSUSPEND: "sigsuspend", unix.SYS_RT_SIGTIMEDWAIT: "sigtimedwait",
	unix.SYS_KILL: "kill", unix.SYS_TGKILL: "tgkill", unix.SYS_SEMOP: "semop", unix.SYS_SEMTIMEDOP: "semop",
}

// CallName returns the name of a system call, or its number.
func CallName(number uintptr) string {
	if name, known := callNames[number]; known {
		return name
	}
	return fmt.Sprint("system call ", number)
}
