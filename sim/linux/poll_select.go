//go:build linux && (amd64 || arm64)

package linux

import (
	"time"

	"golang.org/x/sys/unix"
)

// selected has the events for which each of the three sets of select asks.
var selected = [3]events{canRead | hungUp | inError, canWrite | inError, unix.POLLPRI}

// selectSets carries out select or pselect6. The function left, which may be nil, tells the program the rest of its timeout.
func selectSets(p *Process, c *Call, timeout time.Duration, left func(time.Duration)) {
	count := min(c.Int(0), max(Descriptors, len(p.descriptors)))
	if count < 0 {
		c.Fail(unix.EINVAL)
		return
	}
	var asked, found [3][]byte
	var watched []*description
	for i := range asked {
		if c.Args[1+i] == 0 {
			continue
		}
		asked[i], found[i] = make([]byte, (count+63)/64*8), make([]byte, (count+63)/64*8)
		if !p.task.Read(c.Args[1+i], asked[i]) {
			c.Fail(unix.EFAULT)
			return
		}
		for _, fd := range members(asked[i], count) {
			if p.descriptors.get(fd) == nil {
				c.Fail(unix.EBADF)
				return
			}
			watched = append(watched, p.descriptors.get(fd))
		}
	}
	began := p.Clock.Monotonic()
	end := func(ready int) {
		for i := range found {
			c.Put(c.Args[1+i], found[i])
		}
		if left != nil && timeout != forever {
			left(max(timeout-(p.Clock.Monotonic()-began), 0))
		}
		c.Return(int64(ready))
	}
	c.awaitReady(watched, timeout, func() bool {
		ready := 0
		for i := range asked {
			for _, fd := range members(asked[i], count) {
				if d := p.descriptors.get(fd); d != nil && d.pollFor(p)&selected[i] != 0 {
					found[i][fd/8] |= 1 << (fd % 8)
					ready++
				}
			}
		}
		if ready > 0 {
			end(ready)
		}
		return ready > 0
	}, func() { end(0) })
}

// members returns the descriptors below a number that are in a set.
func members(set []byte, below int) (fds []int) {
	for fd := range min(below, 8*len(set)) {
		if set[fd/8]>>(fd%8)&1 != 0 {
			fds = append(fds, fd)
		}
	}
	return fds
}

func sysPselect6(p *Process, c *Call) {
	timeout, ok := c.timeoutAt(4)
	if ok && c.maskDuring(ValueOf[uint64](c.In[5])) {
		selectSets(p, c, timeout, func(left time.Duration) { c.Put(c.Args[4], BytesOf(new(unix.NsecToTimespec(int64(left))))) })
	}
}

func init() { define(unix.SYS_PSELECT6, sysPselect6, None, None, None, None, None, Fixed(8)) }
