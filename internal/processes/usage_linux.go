package processes

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// PeakMemory returns the largest resident memory of this process so far, in bytes. It does not use getrusage,
// whose value includes the memory of the process that started this one.
func PeakMemory() int64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0
	}
	_, rest, _ := bytes.Cut(status, []byte("VmHWM:"))
	var kib int64
	if _, err := fmt.Sscan(string(rest), &kib); err != nil {
		return 0
	}
	return kib << 10
}

// ticksPerSecond is the unit of the times in /proc. It is the same on all common systems.
const ticksPerSecond = 100

// Of returns the processor time and the resident memory, in bytes, that a process uses.
func Of(pid int) (processor time.Duration, memory int64) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0
	}
	// Field 2 is the name of the program in parentheses, which may contain spaces. So only the text after it is
	// split, and fields[0] is field 3. Fields 14 and 15 are the times in user mode and in the kernel, and field
	// 24 is the number of resident pages.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 24-2 {
		return 0, 0
	}
	number := func(field int) int64 {
		n, _ := strconv.ParseInt(string(fields[field-3]), 10, 64) // the kernel writes only numbers
		return n
	}
	return time.Duration(number(14)+number(15)) * (time.Second / ticksPerSecond), number(24) * int64(os.Getpagesize())
}

// awaitStop waits until a child process has stopped or ended. It leaves the exit status to the process's owner.
func awaitStop(pid int) error {
	for {
		var info unix.Siginfo
		if err := unix.Waitid(unix.P_PID, pid, &info, unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("waitid", err)
		}
	}
}
