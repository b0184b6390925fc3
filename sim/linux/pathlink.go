//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// sysLinkat gives a file a further name. A real file is copied to the disk first.
func sysLinkat(p *Process, c *Call) {
	fromPath, toPath, flags := pathAt(p, c, 1), pathAt(p, c, 3), c.Int(4)
	if flags&^(unix.AT_SYMLINK_FOLLOW|unix.AT_EMPTY_PATH) != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	if flags&unix.AT_SYMLINK_FOLLOW == 0 {
		flags |= unix.AT_SYMLINK_NOFOLLOW
	}
	changeNames(p, c, toPath, func(done func(error)) unix.Errno {
		from, fromErr := p.existing(fromPath, flags)
		to, toErr := p.resolve(toPath, false)
		switch err := cmp.Or(fromErr, toErr); {
		case err != 0:
			return err
		case to.exists():
			return unix.EEXIST
		case to.slash:
			return unix.ENOENT
		case from.ram != to.ram || (!from.onDisk && !from.isOfHost() && !from.isGenerated()):
			return unix.EXDEV
		}
		return linkOnDisk(p, from, to, done)
	})
}

func linkOnDisk(p *Process, from, to entry, done func(error)) unix.Errno {
	if err := p.mayChangeName(to); err != 0 {
		return err
	}
	if from.isDirectory() {
		return unix.EPERM
	}
	from, err := p.copyUp(from)
	name, named := from.present()
	if err != 0 || !named {
		return cmp.Or(err, unix.ENOENT)
	}
	if from.ram != to.ram { // the copy of one of the networkFiles
		return unix.EXDEV
	}
	diskmodel.Link(diskOf(p.Machine, to), name, to.name, onSuccess(done, func() { noteLinked(p.Machine, from, to.name) }))
	return 0
}

func init() { define(unix.SYS_LINKAT, sysLinkat, None, String, None, String) }
