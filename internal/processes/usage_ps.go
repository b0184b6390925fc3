//go:build unix && !linux

package processes

import (
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// PeakMemory returns the largest resident memory of this process so far, in bytes.
func PeakMemory() int64 {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return 0
	}
	if runtime.GOOS == "darwin" {
		return int64(u.Maxrss)
	}
	return int64(u.Maxrss) << 10
}

// Of returns the processor time and the resident memory, in bytes, that a process uses. It asks the command ps,
// because these systems have no /proc.
func Of(pid int) (processor time.Duration, memory int64) {
	out, err := exec.Command("ps", "-o", "time=,rss=", "-p", strconv.Itoa(pid)).Output()
	fields := strings.Fields(string(out))
	if err != nil || len(fields) != 2 {
		return 0, 0
	}
	var seconds float64 // the time has the form 1:02.34 or 1:02:03
	for part := range strings.SplitSeq(fields[0], ":") {
		n, _ := strconv.ParseFloat(part, 64) // ps writes only numbers
		seconds = seconds*60 + n
	}
	kib, _ := strconv.ParseInt(fields[1], 10, 64)
	return time.Duration(seconds * float64(time.Second)), kib << 10
}

// awaitStop does nothing, because package unix has no call here that waits without taking the exit status.
func awaitStop(int) error { return nil }
