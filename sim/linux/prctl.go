//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"math"

	"golang.org/x/sys/unix"
)

// attributes are what a thread can set and read back, and what its children inherit. They concern core dumps, debuggers,
// set-user-ID programs and speed, so a simulated machine has nothing on which they could have an effect.
type attributes struct {
	name         string // empty for that of the program
	undumpable   bool
	noPrivileges bool
	noHugePages  bool
	timerSlackNs uint32 // 0 for the usual one
	nice         int
}

// command returns the name of the thread as /proc shows it.
func (t *Thread) command() string {
	const mostBytes = 15
	name := cmp.Or(t.attributes.name, t.Process.name)
	return name[:min(len(name), mostBytes)]
}

// sysPrctl has the options that servers use.
func sysPrctl(p *Process, c *Call) {
	const usualSlackNs = 50_000
	a := &c.thread.attributes
	on := c.Args[1] != 0
	var result int32
	switch c.Int(0) {
	case unix.PR_SET_DUMPABLE:
		a.undumpable = !on
	case unix.PR_GET_DUMPABLE:
		result = bitOf(!a.undumpable)
	case unix.PR_SET_NO_NEW_PRIVS:
		a.noPrivileges = true
	case unix.PR_GET_NO_NEW_PRIVS:
		result = bitOf(a.noPrivileges)
	case unix.PR_SET_THP_DISABLE:
		a.noHugePages = on
	case unix.PR_GET_THP_DISABLE:
		result = bitOf(a.noHugePages)
	case unix.PR_SET_TIMERSLACK:
		a.timerSlackNs = uint32(min(c.Args[1], math.MaxInt32))
	case unix.PR_GET_TIMERSLACK:
		result = int32(cmp.Or(a.timerSlackNs, usualSlackNs))
	case unix.PR_SET_KEEPCAPS:
		p.keepsCapabilities = on && p.mayChangeIDs()
	case unix.PR_GET_KEEPCAPS:
		result = bitOf(p.keepsCapabilities)
	case unix.PR_SET_CHILD_SUBREAPER:
		p.adopts = on
	case unix.PR_GET_CHILD_SUBREAPER:
		c.Put(c.Args[1], BytesOf(new(bitOf(p.adopts))))
	case unix.PR_GET_PDEATHSIG:
		c.Put(c.Args[1], BytesOf(&p.orphanSignal))
	case unix.PR_GET_NAME:
		var name [16]byte
		copy(name[:], c.thread.command())
		c.Put(c.Args[1], name[:])
	case unix.PR_SET_PTRACER, unix.PR_GET_SECUREBITS:
	default:
		falliblePrctl(p, c)
		return
	}
	c.Return(int64(result))
}

// falliblePrctl has the options that can fail or are reported.
func falliblePrctl(p *Process, c *Call) {
	switch what := "the option " + prctlNames.of(c.Int(0)) + " of prctl"; c.Int(0) {
	case unix.PR_SET_NAME:
		name, ok := readText(p.task, c.Args[1], 16)
		if !ok {
			c.Fail(unix.EFAULT)
			return
		}
		c.thread.attributes.name = string(name)
		c.Return(0)
	case unix.PR_SET_PDEATHSIG:
		if info, ok := c.sent(1, sentByKill); ok {
			p.orphanSignal = info.Signal
			c.Return(0)
		}
	case unix.PR_CAPBSET_READ:
		if c.Args[1] > unix.CAP_LAST_CAP {
			c.Fail(unix.EINVAL) // this is how libraries find the last one
			return
		}
		c.Return(1)
	case unix.PR_CAPBSET_DROP, unix.PR_CAP_AMBIENT:
		c.decline(what, 0)
	case unix.PR_SET_VMA:
		c.decline(what, unix.EINVAL)
	default:
		c.refuse(what, unix.EINVAL)
	}
}

func init() { define(unix.SYS_PRCTL, sysPrctl) }
