//go:build linux && (amd64 || arm64)

package linux

import (
	"time"

	"golang.org/x/sys/unix"
)

// refusedAcceptTime is how long accept takes to fail. The connection goes on waiting, so many servers try again at once,
// and hardly any simulated time would pass.
const refusedAcceptTime = time.Millisecond

// lacksDescriptor fails a call that opens something other than a file during a shortage, and reports whether it did.
func lacksDescriptor(p *Process, c *Call) bool {
	if !opensDescriptor(c) || !p.Disk.RefusesDescriptor() {
		return false
	}
	if c.Number == unix.SYS_ACCEPT4 {
		p.Clock.AfterFunc(refusedAcceptTime, func() { c.Fail(unix.EMFILE) })
	} else {
		c.Fail(unix.EMFILE)
	}
	return true
}

func opensDescriptor(c *Call) bool {
	switch c.Number {
	case unix.SYS_SOCKET, unix.SYS_SOCKETPAIR, unix.SYS_ACCEPT4, unix.SYS_PIPE2, unix.SYS_EVENTFD2,
		unix.SYS_EPOLL_CREATE1, unix.SYS_TIMERFD_CREATE, unix.SYS_INOTIFY_INIT1, unix.SYS_MEMFD_CREATE:
		return true
	case unix.SYS_SIGNALFD4:
		return c.Int(0) < 0
	}
	return false
}
