//go:build linux && amd64

package ptrace

import (
	"time"

	"golang.org/x/sys/unix"
)

// polling delays a process that polls in a loop without waiting or working, as Kafka's Java consumer does while a broker
// is away. A call takes more real time than virtual time, so a simulated minute of such a loop would take ten real ones.
// On a busy machine, Linux also keeps such a thread waiting for milliseconds.
type polling struct {
	idle int // grows with each poll that returns at once, and shrinks with each call that does work
}

const (
	freePolls    = 100                   // so many polls are not delayed
	pollDelay    = 10 * time.Microsecond // for each further one
	mostPolls    = 600                   // so that a delay is at most 5 ms
	shortestWait = 50 * time.Microsecond // a faster call has not waited
)

// after is called at the end of each system call, and returns how long its thread must pause.
func (p *polling) after(number uint64, result int64, took time.Duration) time.Duration {
	switch {
	case onlyWakes(number, result):
	case !isPoll(number) && result != -int64(unix.EAGAIN):
		p.idle = p.idle * 7 / 8
	case took < shortestWait:
		p.idle = min(p.idle+1, mostPolls)
		return time.Duration(max(p.idle-freePolls, 0)) * pollDelay
	}
	return 0
}

func isPoll(number uint64) bool {
	switch number {
	case unix.SYS_EPOLL_WAIT, unix.SYS_EPOLL_PWAIT, unix.SYS_EPOLL_PWAIT2, unix.SYS_POLL, unix.SYS_PPOLL, unix.SYS_SELECT, unix.SYS_PSELECT6:
		return true
	}
	return false
}

// onlyWakes reports whether a call is one by which threads wake each other, which is neither polling nor work.
func onlyWakes(number uint64, result int64) bool {
	const eventBytes = 8 // of an eventfd
	return number == unix.SYS_FUTEX || (number == unix.SYS_READ || number == unix.SYS_WRITE) && result > 0 && result <= eventBytes
}
