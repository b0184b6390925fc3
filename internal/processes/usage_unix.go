//go:build unix

package processes

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// ProcessorTime returns the time that this process has used, in user mode and in the kernel.
func ProcessorTime() time.Duration {
	var u unix.Rusage
	if unix.Getrusage(unix.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// Pause stops a child process until Continue is called. On Linux, it returns only when all threads have stopped: on a
// busy machine, they can answer further requests after the signal was sent.
func Pause(p *os.Process) error {
	if err := p.Signal(unix.SIGSTOP); err != nil {
		return err
	}
	return awaitStop(p.Pid)
}

// Continue resumes a paused process.
func Continue(p *os.Process) error { return p.Signal(unix.SIGCONT) }
