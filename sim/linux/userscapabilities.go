//go:build linux && (amd64 || arm64)

package linux

import (
	"golang.org/x/sys/unix"
)

// Capabilities exist only as far as entry points of images need them to change the user, as with setpriv. Root has all,
// and cannot give up single ones.

// mayChangeIDs reports whether the process may take any user or group.
func (c *credentials) mayChangeIDs() bool { return c.isRoot() || c.keepsCapabilities }

// allCapabilities has a bit for each capability.
const allCapabilities uint64 = 1<<(unix.CAP_LAST_CAP+1) - 1

func sysCapget(p *Process, c *Call) {
	if header := ValueOf[unix.CapUserHeader](c.In[0]); header.Version != unix.LINUX_CAPABILITY_VERSION_3 {
		header.Version = unix.LINUX_CAPABILITY_VERSION_3 // this is how libraries ask for it
		c.Put(c.Args[0], BytesOf(&header))
		if c.Args[1] != 0 {
			c.Fail(unix.EINVAL)
			return
		}
	}
	var sets [2]unix.CapUserData
	for i := range sets {
		if p.mayChangeIDs() {
			bits := uint32(allCapabilities >> (32 * i))
			sets[i] = unix.CapUserData{Effective: bits, Permitted: bits}
		}
	}
	if c.Args[1] != 0 {
		c.Put(c.Args[1], BytesOf(&sets))
	}
	c.Return(0)
}

func sysCapset(p *Process, c *Call) {
	if !p.mayChangeIDs() && ValueOf[[2]unix.CapUserData](c.In[1]) != [2]unix.CapUserData{} {
		c.Fail(unix.EPERM)
		return
	}
	if p.mayChangeIDs() {
		p.Declined("single capabilities (capset)")
	}
	c.Return(0)
}

func init() {
	define(unix.SYS_CAPGET, sysCapget, Fixed(8))
	define(unix.SYS_CAPSET, sysCapset, None, Fixed(24))
}
