//go:build linux && (amd64 || arm64)

package linux_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// template is the number of a call and its arguments. Each is an int, a string, a []byte or a structure.
type template []any

// structure is an argument whose fields have eight bytes, and may be pointers.
type structure []any

func (c template) String() string {
	return fmt.Sprintf("%s %#v", linux.CallName(uintptr(c[0].(int))), []any(c[1:]))
}

func words(all ...uint64) (data []byte) {
	for _, word := range all {
		data = binary.NativeEndian.AppendUint64(data, word)
	}
	return data
}

// The descriptors that the prologue opens.
const (
	fileFD = 3 + iota
	sharedFD
	folderFD
	readFD
	writeFD
	leftFD
	rightFD
	listenerFD
	tcpFD
	udpFD
	unixListenerFD
	unixFD
	datagramFD
	netlinkFD
	epollFD
	timerFD
	notifyFD
)

const (
	here      = unix.AT_FDCWD
	mapped    = linux.FirstAddress
	readWrite = unix.PROT_READ | unix.PROT_WRITE
)

var (
	space     = make([]byte, 128)
	soon      = words(0, 50_000)
	vector    = structure{space, 128}
	inetName  = linux.BytesOf(&unix.RawSockaddrInet4{Family: unix.AF_INET, Port: 80, Addr: [4]byte{127, 0, 0, 1}})
	localName = []byte("\x01\x00/socket\x00")
	newThread = template{unix.SYS_CLONE, unix.CLONE_VM | unix.CLONE_FS | unix.CLONE_FILES | unix.CLONE_SIGHAND | unix.CLONE_THREAD}
)

var paths = []string{
	"", ".", "..", "/", "a", "/a", "/b", "/b/", "/b/c", "/tmp", "/socket", "/app", "/app/program", "/app/new", strings.Repeat("x", 300),
	"/dev", "/dev/null", "/dev/zero", "/dev/stdout", "/dev/shm", "/dev/shm/a", "/dev/shm/b", "/dev/shm/b/c", "/etc", "/etc/hosts",
	"/proc", "/proc/1/stat", "/proc/self", "/proc/self/cwd", "/proc/self/exe", "/proc/self/task", "/proc/self/maps",
	"/proc/self/fd", "/proc/self/fd/3", "/proc/self/fd/6", "/proc/self/fd/8", "/proc/net/tcp", "/proc/net/udp", "/proc/net/unix",
}

var prologue = []template{
	{unix.SYS_OPENAT, here, "/a", unix.O_RDWR | unix.O_CREAT, 0o755},
	{unix.SYS_OPENAT, here, "/dev/shm/a", unix.O_RDWR | unix.O_CREAT, 0o644},
	{unix.SYS_OPENAT, here, "/tmp", unix.O_RDONLY, 0},
	{unix.SYS_PIPE2, space, 0},
	{unix.SYS_SOCKETPAIR, unix.AF_UNIX, unix.SOCK_STREAM, 0, space},
	{unix.SYS_SOCKET, unix.AF_INET, unix.SOCK_STREAM},
	{unix.SYS_SOCKET, unix.AF_INET, unix.SOCK_STREAM},
	{unix.SYS_SOCKET, unix.AF_INET, unix.SOCK_DGRAM},
	{unix.SYS_SOCKET, unix.AF_UNIX, unix.SOCK_STREAM},
	{unix.SYS_SOCKET, unix.AF_UNIX, unix.SOCK_STREAM},
	{unix.SYS_SOCKET, unix.AF_UNIX, unix.SOCK_DGRAM},
	{unix.SYS_SOCKET, unix.AF_NETLINK, unix.SOCK_RAW},
	{unix.SYS_EPOLL_CREATE1, 0},
	{unix.SYS_TIMERFD_CREATE, unix.CLOCK_MONOTONIC},
	{unix.SYS_INOTIFY_INIT1, 0},
	{unix.SYS_EVENTFD2, 0, 0},
	{unix.SYS_SIGNALFD4, -1, words(0xffff), 8},
	{unix.SYS_BIND, listenerFD, inetName, 16},
	{unix.SYS_LISTEN, listenerFD, 1},
	{unix.SYS_BIND, unixListenerFD, localName, 10},
	{unix.SYS_LISTEN, unixListenerFD, 0},
	{unix.SYS_FTRUNCATE, fileFD, 10_000},
	{unix.SYS_FTRUNCATE, sharedFD, 10_000},
	{unix.SYS_MMAP, 0, 8192, readWrite, unix.MAP_SHARED, fileFD, 0},
	{unix.SYS_MMAP, 0, 8192, readWrite, unix.MAP_SHARED, sharedFD, 0},
	{unix.SYS_SEMGET, 0, 2, 0o600},
	{unix.SYS_SHMGET, 0, 8192, 0o600},
	{unix.SYS_TIMER_CREATE, unix.CLOCK_MONOTONIC, 0, space},
	{unix.SYS_RT_SIGACTION, int(unix.SIGPIPE), words(1, 0, 0, 0), 0},
	{unix.SYS_RT_SIGACTION, int(unix.SIGALRM), words(4096, 0, 0, 0), 0},
	newThread,
}

// templates has valid calls, of which the fuzzer changes up to two arguments.
var templates = slices.Concat(prologue, []template{
	{unix.SYS_READ, readFD, space, 128},
	{unix.SYS_READV, rightFD, vector, 1},
	{unix.SYS_WRITE, writeFD, make([]byte, 8), 8},
	{unix.SYS_WRITE, leftFD, 8, 8000},
	{unix.SYS_WRITEV, tcpFD, vector, 1},
	{unix.SYS_PREAD64, fileFD, space, 128, 0},
	{unix.SYS_PWRITE64, fileFD, space, 128, 0},
	{unix.SYS_PWRITE64, sharedFD, space, 128, 0},
	{unix.SYS_CLOSE, tcpFD},
	{unix.SYS_CLOSE, leftFD},
	{unix.SYS_CLOSE_RANGE, 20, 30, 0},
	{unix.SYS_DUP3, leftFD, 20, 0},
	{unix.SYS_LSEEK, fileFD, 0, unix.SEEK_END},
	{unix.SYS_LSEEK, folderFD, 1, unix.SEEK_SET},
	{unix.SYS_GETDENTS64, folderFD, space, 128},
	{unix.SYS_FSYNC, fileFD},
	{unix.SYS_FALLOCATE, fileFD, 0, 0, 4096},
	{unix.SYS_FLOCK, fileFD, unix.LOCK_EX},
	{unix.SYS_SENDFILE, leftFD, fileFD, words(0), 128},
	{unix.SYS_FCNTL, fileFD, unix.F_SETLKW, words(unix.F_WRLCK, 0, 10, 0)},
	{unix.SYS_FCNTL, tcpFD, unix.F_SETFL, unix.O_NONBLOCK},
	{unix.SYS_FCNTL, writeFD, unix.F_SETPIPE_SZ, 4096},
	{unix.SYS_IOCTL, udpFD, unix.SIOCGIFCONF, structure{128, space}},
	{unix.SYS_IOCTL, tcpFD, unix.SIOCINQ, space},
	{unix.SYS_IOCTL, leftFD, unix.SIOCOUTQ, space},
	{unix.SYS_MKDIRAT, here, "/b", 0o755},
	{unix.SYS_MKNODAT, here, "/b", unix.S_IFIFO | 0o644},
	{unix.SYS_OPENAT, here, "/b", unix.O_WRONLY, 0},
	{unix.SYS_UNLINKAT, here, "/a", 0},
	{unix.SYS_UNLINKAT, here, "/tmp", unix.AT_REMOVEDIR},
	{unix.SYS_RENAMEAT, here, "/a", here, "/b"},
	{unix.SYS_LINKAT, here, "/a", here, "/b", 0},
	{unix.SYS_SYMLINKAT, "/a", here, "/b"},
	{unix.SYS_READLINKAT, here, "/proc/self", space, 128},
	{unix.SYS_FCHMODAT, here, "/a", 0o700},
	{unix.SYS_UTIMENSAT, here, "/a", words(1, 0, 1, 0), 0},
	{unix.SYS_CHDIR, "/tmp"},
	{unix.SYS_CHROOT, "/app"},
	{unix.SYS_INOTIFY_ADD_WATCH, notifyFD, "/", unix.IN_ALL_EVENTS},
	{unix.SYS_MMAP, mapped, 4096, readWrite, unix.MAP_PRIVATE | unix.MAP_FIXED, fileFD, 0},
	{unix.SYS_MUNMAP, mapped, 4096},
	{unix.SYS_MREMAP, mapped, 8192, 16384, unix.MREMAP_MAYMOVE},
	{unix.SYS_MPROTECT, mapped, 4096, unix.PROT_READ},
	{unix.SYS_MSYNC, mapped, 4096, unix.MS_SYNC},
	{unix.SYS_MADVISE, mapped, 4096, unix.MADV_DONTNEED},
	{unix.SYS_SHMAT, 0, 0, 0},
	{unix.SYS_SHMCTL, 0, unix.IPC_RMID, space},
	{unix.SYS_SEMOP, 0, words(0x1000_ffff_0000), 1},
	{unix.SYS_SEMCTL, 0, 0, 16, 1},
	{unix.SYS_CONNECT, tcpFD, inetName, 16},
	{unix.SYS_CONNECT, udpFD, inetName, 16},
	{unix.SYS_CONNECT, unixFD, localName, 10},
	{unix.SYS_BIND, udpFD, inetName, 16},
	{unix.SYS_BIND, datagramFD, localName, 6},
	{unix.SYS_ACCEPT4, listenerFD, space, words(16), 0},
	{unix.SYS_ACCEPT4, unixListenerFD, space, words(16), 0},
	{unix.SYS_SHUTDOWN, tcpFD, unix.SHUT_RDWR},
	{unix.SYS_SENDTO, udpFD, space, 128, 0, inetName, 16},
	{unix.SYS_SENDTO, datagramFD, space, 128, 0, localName, 6},
	{unix.SYS_SENDTO, netlinkFD, words(0x0301_0012_0000_0018, 0, 0), 24},
	{unix.SYS_SENDTO, netlinkFD, askForInterface("eth0"), 44},
	{unix.SYS_SENDTO, netlinkFD, askForRoute(1), 36},
	{unix.SYS_RECVFROM, udpFD, space, 128, 0, space, words(16)},
	{unix.SYS_SENDMSG, leftFD, structure{0, 0, vector, 1, unix.UnixRights(readFD, rightFD), 24, 0}, 0},
	{unix.SYS_RECVMSG, rightFD, structure{space, 16, vector, 1, space, 128, 0}, 0},
	{unix.SYS_SETSOCKOPT, tcpFD, unix.SOL_SOCKET, unix.SO_RCVTIMEO, soon, 16},
	{unix.SYS_GETSOCKOPT, tcpFD, unix.SOL_SOCKET, unix.SO_ERROR, space, words(4)},
	{unix.SYS_EPOLL_CTL, epollFD, unix.EPOLL_CTL_ADD, readFD, words(unix.EPOLLIN, 0)},
	{unix.SYS_EPOLL_PWAIT, epollFD, space, 4, 1},
	{unix.SYS_PPOLL, words(1<<32 | readFD), 1, soon},
	{unix.SYS_PSELECT6, 20, words(1 << readFD), 0, 0, soon},
	{unix.SYS_TIMERFD_SETTIME, timerFD, 0, slices.Concat(soon, soon), space},
	{unix.SYS_TIMER_SETTIME, 0, 0, slices.Concat(soon, soon), space},
	{unix.SYS_SETITIMER, 0, words(0, 500, 0, 500), space},
	{unix.SYS_CLOCK_NANOSLEEP, 0, 0, soon, space},
	{unix.SYS_FUTEX, space, 0, 0, soon},
	{unix.SYS_FUTEX, mapped, 3, 1, 1, space},
	{unix.SYS_SET_ROBUST_LIST, structure{space, 0, space}, 24},
	{unix.SYS_CLONE, int(unix.SIGCHLD)},
	{unix.SYS_CLONE, unix.CLONE_VM | unix.CLONE_VFORK},
	{unix.SYS_EXECVE, "/app/program", structure{"program", 0}, 0},
	{unix.SYS_EXIT, 0},
	{unix.SYS_WAIT4, -1, space, 0, space},
	{unix.SYS_KILL, 0, int(unix.SIGALRM)},
	{unix.SYS_KILL, -1, int(unix.SIGKILL)},
	{unix.SYS_RT_SIGTIMEDWAIT, words(0xffff), space, soon},
	{unix.SYS_PRCTL, unix.PR_SET_CHILD_SUBREAPER, 1},
	{unix.SYS_PRCTL, unix.PR_SET_PDEATHSIG, int(unix.SIGKILL)},
	{unix.SYS_PRLIMIT64, 0, unix.RLIMIT_NOFILE, words(22, 22), space},
	{unix.SYS_SETRLIMIT, unix.RLIMIT_FSIZE, words(100, 100)},
	{unix.SYS_SETUID, 1000},
})
