//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// names has the names of constants by their values, for reports. The tables are in names_*.go.
type names map[uint64]string

// of returns the name of a value, or the value if Linux has no name for it.
func (all names) of(value int) string { return cmp.Or(all[uint64(uint32(value))], strconv.Itoa(value)) }

// ofBits returns the names of the bits in a value.
func (all names) ofBits(value int) string {
	var set []string
	for i := range 32 {
		if value>>i&1 != 0 {
			set = append(set, all.of(1<<i))
		}
	}
	return strings.Join(set, "|")
}

// familiarNames has the calls that programmers know by the name of a function or of an older call.
var familiarNames = names{
	unix.SYS_PREAD64: "pread", unix.SYS_PWRITE64: "pwrite", unix.SYS_ACCEPT4: "accept", unix.SYS_RECVFROM: "recv", unix.SYS_SENDTO: "send",
	unix.SYS_PPOLL: "poll", unix.SYS_PSELECT6: "select", unix.SYS_EPOLL_PWAIT: "epoll_wait", unix.SYS_EPOLL_PWAIT2: "epoll_wait",
	unix.SYS_CLOCK_NANOSLEEP: "nanosleep", unix.SYS_WAIT4: "wait", unix.SYS_SEMTIMEDOP: "semop",
	unix.SYS_RT_SIGSUSPEND: "sigsuspend", unix.SYS_RT_SIGTIMEDWAIT: "sigtimedwait",
}

// CallName returns the name of a system call for a stack, or its number.
func CallName(number uintptr) string {
	return cmp.Or(familiarNames[uint64(number)], callNames[uint64(number)], DescribeCall(number))
}

// DescribeCall returns the number and the name of a system call for a report.
func DescribeCall(number uintptr) string {
	if name, known := callNames[uint64(number)]; known {
		return fmt.Sprintf("system call %d (%s)", number, name)
	}
	return fmt.Sprint("system call ", number)
}
