//go:build linux && (amd64 || arm64)

package linux

import "golang.org/x/sys/unix"

// rootDirectory returns the directory at which the absolute paths of the process begin. If that was removed, the
// entry does not exist.
func rootDirectory(p *Process) entry {
	name, named := p.current(p.root).present()
	if !named {
		return entry{name: name}
	}
	return p.find(name)
}

// pathTo returns the absolute path under which the process finds a name, and false if that is outside of its root.
func (p *Process) pathTo(name string) (string, bool) {
	rest, inside := below(name, rootDirectory(p).name)
	return "/" + rest, inside
}

func sysChroot(p *Process, c *Call) {
	switch to, err := p.existing(p.pathOf(c.In[0]), 0); {
	case err != 0:
		c.Fail(err)
	case !to.isDirectory():
		c.Fail(unix.ENOTDIR)
	case p.may(to, unix.X_OK) != 0:
		c.Fail(unix.EACCES)
	case !p.isRoot():
		c.Fail(unix.EPERM)
	default:
		p.root = to
		c.Return(0)
	}
}

func init() { define(unix.SYS_CHROOT, sysChroot, String) }
