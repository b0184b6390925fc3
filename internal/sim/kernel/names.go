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

// missingNames has the calls that programs try most often among those that the simulator does not have.
var missingNames = map[uintptr]string{
	unix.SYS_IO_SETUP: "io_setup", unix.SYS_IO_SUBMIT: "io_submit", unix.SYS_IO_GETEVENTS: "io_getevents",
	unix.SYS_INOTIFY_INIT1: "inotify_init1", unix.SYS_INOTIFY_ADD_WATCH: "inotify_add_watch", unix.SYS_FANOTIFY_INIT: "fanotify_init",
	unix.SYS_SETXATTR: "setxattr", unix.SYS_LSETXATTR: "lsetxattr", unix.SYS_FSETXATTR: "fsetxattr",
	unix.SYS_OPENAT2: "openat2", unix.SYS_NAME_TO_HANDLE_AT: "name_to_handle_at", unix.SYS_EXECVEAT: "execveat",
	unix.SYS_RECVMMSG: "recvmmsg", unix.SYS_SENDMMSG: "sendmmsg", unix.SYS_VMSPLICE: "vmsplice", unix.SYS_TEE: "tee",
	unix.SYS_MINCORE: "mincore", unix.SYS_MBIND: "mbind", unix.SYS_SET_MEMPOLICY: "set_mempolicy", unix.SYS_USERFAULTFD: "userfaultfd",
	unix.SYS_MSGGET: "msgget", unix.SYS_MQ_OPEN: "mq_open", unix.SYS_KEYCTL: "keyctl",
	unix.SYS_IOPRIO_GET: "ioprio_get", unix.SYS_IOPRIO_SET: "ioprio_set", unix.SYS_SCHED_GETATTR: "sched_getattr", unix.SYS_SCHED_SETATTR: "sched_setattr",
	unix.SYS_CLOCK_SETTIME: "clock_settime", unix.SYS_SETTIMEOFDAY: "settimeofday", unix.SYS_ADJTIMEX: "adjtimex", unix.SYS_CLOCK_ADJTIME: "clock_adjtime",
	unix.SYS_MOUNT: "mount", unix.SYS_CHROOT: "chroot", unix.SYS_UNSHARE: "unshare", unix.SYS_SETNS: "setns", unix.SYS_SETHOSTNAME: "sethostname",
	unix.SYS_CAPSET: "capset", unix.SYS_PERSONALITY: "personality", unix.SYS_SECCOMP: "seccomp", unix.SYS_BPF: "bpf",
	unix.SYS_PTRACE: "ptrace", unix.SYS_PROCESS_VM_READV: "process_vm_readv", unix.SYS_PERF_EVENT_OPEN: "perf_event_open",
}

// CallName returns the name of a system call, or its number.
func CallName(number uintptr) string {
	if name, known := callNames[number]; known {
		return name
	}
	return fmt.Sprint("system call ", number)
}
