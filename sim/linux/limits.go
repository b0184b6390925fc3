//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"strconv"

	"golang.org/x/sys/unix"
)

// StackBytes is the usual size of the stack of a process's first thread.
const StackBytes = 8 << 20

// mostDescriptors is the highest limit of descriptors, as in fs.nr_open.
const mostDescriptors = 1 << 20

// resources has the name of each limit, and its line in /proc/self/limits.
var resources = [...]struct{ name, title, unit string }{
	unix.RLIMIT_CPU:        {"RLIMIT_CPU", "cpu time", "seconds"},
	unix.RLIMIT_FSIZE:      {"RLIMIT_FSIZE", "file size", "bytes"},
	unix.RLIMIT_DATA:       {"RLIMIT_DATA", "data size", "bytes"},
	unix.RLIMIT_STACK:      {"RLIMIT_STACK", "stack size", "bytes"},
	unix.RLIMIT_CORE:       {"RLIMIT_CORE", "core file size", "bytes"},
	unix.RLIMIT_RSS:        {"RLIMIT_RSS", "resident set", "bytes"},
	unix.RLIMIT_NPROC:      {"RLIMIT_NPROC", "processes", "processes"},
	unix.RLIMIT_NOFILE:     {"RLIMIT_NOFILE", "open files", "files"},
	unix.RLIMIT_MEMLOCK:    {"RLIMIT_MEMLOCK", "locked memory", "bytes"},
	unix.RLIMIT_AS:         {"RLIMIT_AS", "address space", "bytes"},
	unix.RLIMIT_LOCKS:      {"RLIMIT_LOCKS", "file locks", "locks"},
	unix.RLIMIT_SIGPENDING: {"RLIMIT_SIGPENDING", "pending signals", "signals"},
	unix.RLIMIT_MSGQUEUE:   {"RLIMIT_MSGQUEUE", "msgqueue size", "bytes"},
	unix.RLIMIT_NICE:       {"RLIMIT_NICE", "nice priority", ""},
	unix.RLIMIT_RTPRIO:     {"RLIMIT_RTPRIO", "realtime priority", ""},
	unix.RLIMIT_RTTIME:     {"RLIMIT_RTTIME", "realtime timeout", "us"},
}

// limits has those of setrlimit. Children inherit them, and execve keeps them.
type limits [len(resources)]unix.Rlimit

func usualLimits(program Program) (all limits) {
	for i := range all {
		all[i] = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	}
	all[unix.RLIMIT_NOFILE] = unix.Rlimit{Cur: Descriptors, Max: Descriptors}
	if program.Root != nil {
		all[unix.RLIMIT_NOFILE].Max = mostDescriptors
		all[unix.RLIMIT_STACK].Cur = StackBytes
	}
	return all
}

// text returns the content of /proc/self/limits.
func (all *limits) text() string {
	const line = "%-25s %-20s %-20s %-10s\n"
	show := func(limit uint64) string {
		if limit == unix.RLIM_INFINITY {
			return "unlimited"
		}
		return strconv.FormatUint(limit, 10)
	}
	text := fmt.Appendf(nil, line, "Limit", "Soft Limit", "Hard Limit", "Units")
	for i, r := range resources {
		text = fmt.Appendf(text, line, "Max "+r.title, show(all[i].Cur), show(all[i].Max), r.unit)
	}
	return string(text)
}

// Limit returns the soft limit of a resource, such as unix.RLIMIT_STACK.
func (p *Process) Limit(resource int) uint64 { return p.limits[resource].Cur }

// descriptorLimit is above the number of each new descriptor.
func descriptorLimit(p *Process) int { return int(p.Limit(unix.RLIMIT_NOFILE)) }

// hasMostThreads reports whether RLIMIT_NPROC forbids another thread or process.
func hasMostThreads(p *Process) bool {
	var n uint64
	for _, other := range p.processes {
		if other.user[0] == p.user[0] {
			n += uint64(len(other.threads))
		}
	}
	return n >= p.Limit(unix.RLIMIT_NPROC) && p.user[0] != 0 && !p.isRoot()
}

// exceedsFileLimit reports whether RLIMIT_FSIZE forbids a size. If so, the call fails, and the thread gets SIGXFSZ.
func (c *Call) exceedsFileLimit(size uint64) bool {
	if size <= c.process().Limit(unix.RLIMIT_FSIZE) {
		return false
	}
	c.raise(unix.SIGXFSZ)
	c.Fail(unix.EFBIG)
	return true
}

// withinFileLimit returns the part of a write that RLIMIT_FSIZE permits. If that is nothing, the call fails.
func (c *Call) withinFileLimit(data []byte, off int64) []byte {
	if c.exceedsFileLimit(uint64(off) + 1) {
		return nil
	}
	return data[:min(uint64(len(data)), c.process().Limit(unix.RLIMIT_FSIZE)-uint64(off))]
}

// obeysLimit reports whether the present limit of a resource has the effect that it has on Linux.
func obeysLimit(p *Process, resource int) bool {
	_, limitsMemory := p.task.(Limiter)
	switch limit := p.Limit(resource); resource {
	case unix.RLIMIT_CPU, unix.RLIMIT_MEMLOCK, unix.RLIMIT_SIGPENDING:
		return limit == unix.RLIM_INFINITY
	case unix.RLIMIT_AS, unix.RLIMIT_DATA:
		return limitsMemory || limit >= MemoryBytes
	case unix.RLIMIT_STACK:
		return limit >= StackBytes
	}
	return true
}

// exchangeLimit sets a limit of a process unless the value is empty, and puts the old one at an address unless that is 0.
func exchangeLimit(p *Process, c *Call, resource int, value []byte, oldAt uint64) {
	if resource < 0 || resource >= len(resources) {
		c.Fail(unix.EINVAL)
		return
	}
	old := p.limits[resource]
	switch to := ValueOf[unix.Rlimit](value); {
	case len(value) == 0:
	case to.Cur > to.Max:
		c.Fail(unix.EINVAL)
		return
	case to.Max > old.Max && !c.process().isRoot(), resource == unix.RLIMIT_NOFILE && to.Max > mostDescriptors:
		c.Fail(unix.EPERM)
		return
	default:
		p.limits[resource] = to
		if limiter, can := p.task.(Limiter); can {
			limiter.ApplyLimits()
		}
		if !obeysLimit(p, resource) {
			c.ignore("a lower " + resources[resource].name + " (setrlimit)")
		}
	}
	c.Put(oldAt, BytesOf(&old))
	c.Return(0)
}

func sysPrlimit(p *Process, c *Call) {
	switch other := processOf(p, c); {
	case other == nil:
	case other != p && !p.isRoot() && other.user != sameIDs(p.user[0]):
		c.Fail(unix.EPERM)
	default:
		exchangeLimit(other, c, c.Int(1), c.In[2], c.Args[3])
	}
}

func init() {
	define(unix.SYS_PRLIMIT64, sysPrlimit, None, None, Fixed(16))
	define(unix.SYS_SETRLIMIT, func(p *Process, c *Call) { exchangeLimit(p, c, c.Int(0), c.In[1], 0) }, None, Fixed(16))
	define(unix.SYS_GETRLIMIT, func(p *Process, c *Call) { exchangeLimit(p, c, c.Int(0), nil, c.Args[1]) })
}
