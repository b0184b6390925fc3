//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"io/fs"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// changeNames runs a job that makes, moves or removes a name. The job either returns an error, or sees to it that done
// is called. Both end the call.
func changeNames(p *Process, c *Call, path filePath, job func(done func(error)) unix.Errno) {
	inNamingTurn(p, path, func(next func()) {
		done := func(err error) {
			c.Fail(diskErrno(err))
			next()
		}
		p.stamp()
		if err := job(done); err != 0 {
			done(err)
		}
	})
}

func sysOpenat(p *Process, c *Call) {
	path, flags := pathAt(p, c, 1), c.Int(2)
	if flags&unix.O_TMPFILE == unix.O_TMPFILE {
		c.decline("a file without a name (O_TMPFILE)", unix.EOPNOTSUPP)
		return
	}
	if _, exists := freeDescriptor(p, 0); !exists { // before the file is created or truncated
		c.Fail(unix.EMFILE)
		return
	}
	inNamingTurn(p, path, func(next func()) {
		e, err := openable(p, path, flags)
		if opened := p.Machine.Opened; opened != nil && err == 0 {
			opened(e.name)
		}
		switch {
		case err != 0:
			c.Fail(err)
		case flags&unix.O_PATH != 0:
			c.Return(p.install(&directory{m: p.Machine, entry: e}, flags&(unix.O_PATH|unix.O_CLOEXEC)))
		case e.isDirectory():
			c.Return(p.install(&directory{m: p.Machine, entry: e}, flags))
		case e.isOfHost():
			openHostFile(p, c, e, flags)
		case e.special != nil:
			openSpecialFile(p, c, e, flags)
		case e.kind() == unix.S_IFIFO:
			openNamedPipe(p, c, e, flags)
		default:
			openRegular(p, c, e, flags, next)
			return
		}
		next()
	})
}

// openable resolves the path of an open, and checks that the flags fit what is there.
func openable(p *Process, path filePath, flags int) (entry, unix.Errno) {
	creates := flags&unix.O_CREAT != 0
	exclusive := creates && flags&unix.O_EXCL != 0
	e, err := p.resolve(path, flags&unix.O_NOFOLLOW == 0 && !exclusive || strings.HasSuffix(path.text, "/"))
	switch kind := e.kind(); {
	case err != 0:
	case creates && e.slash:
		err = unix.EISDIR
	case kind == 0 && !creates:
		err = unix.ENOENT
	case kind == 0:
		err = p.mayChangeName(e)
	case exclusive:
		err = unix.EEXIST
	case kind != unix.S_IFDIR && (e.slash || flags&unix.O_DIRECTORY != 0):
		err = unix.ENOTDIR
	case flags&unix.O_PATH != 0:
	case kind == unix.S_IFLNK:
		err = unix.ELOOP
	case kind == unix.S_IFSOCK:
		err = unix.ENXIO
	case kind == unix.S_IFDIR && flags&(unix.O_ACCMODE|unix.O_CREAT|unix.O_TRUNC) != 0:
		err = unix.EISDIR
	default:
		return accessible(p, e, flags)
	}
	return e, err
}

// accessible checks that the process may open a file that exists. A real file that it opens to write is copied first.
func accessible(p *Process, e entry, flags int) (entry, unix.Errno) {
	var access uint32
	if flags&unix.O_ACCMODE != unix.O_WRONLY {
		access |= unix.R_OK
	}
	if flags&(unix.O_ACCMODE|unix.O_TRUNC) != 0 {
		access |= unix.W_OK
	}
	if err := p.may(e, access); err != 0 || access&unix.W_OK == 0 {
		return e, err
	}
	return p.copyUp(e)
}

// mayChangeName checks that the process may make or remove the name of an entry, and puts its directory on the disk.
func (p *Process) mayChangeName(e entry) unix.Errno {
	dir := p.find(parentName(e.name))
	if err := p.may(dir, unix.W_OK); err != 0 {
		return err
	}
	if err := p.mayDisplace(e); err != 0 {
		return err
	}
	if dir, err := p.copyUp(dir); err != 0 || !dir.onDisk {
		return unix.EROFS
	}
	return 0
}

// mayRemove checks that the process may take the name of an entry away.
func (p *Process) mayRemove(e entry) unix.Errno {
	if e.ram != nil && !e.ram.covers(parentName(e.name)) { // it is a mount point
		return unix.EBUSY
	}
	if !e.onDisk && !e.isOfHost() {
		return unix.EROFS
	}
	return p.mayChangeName(e)
}

func openRegular(p *Process, c *Call, e entry, flags int, next func()) {
	openEntry(p.Machine, e, p.newStamp(uint32(c.Args[3])&^p.umask&0o7777, ""), func(f *openFile, err error) {
		defer next()
		if err != nil {
			c.Fail(diskErrno(err))
			return
		}
		opened := func(err error) {
			if err != nil {
				f.drop()
				c.Fail(diskErrno(err))
				return
			}
			c.Return(p.install(&regular{openFile: f, openedAs: e.name, watch: f.inode.WatchSyncs()}, flags&^(unix.O_CREAT|unix.O_EXCL|unix.O_TRUNC)))
		}
		if flags&unix.O_TRUNC != 0 && e.exists() {
			f.resize(0, true, notifying(p.Machine, e, opened))
		} else {
			opened(nil)
		}
	})
}

func sysTruncate(p *Process, c *Call) {
	path, size := p.pathOf(c.In[0]), int64(c.Args[1])
	changeNames(p, c, path, func(done func(error)) unix.Errno {
		e, err := p.existing(path, 0)
		if err == 0 && (e.isOfHost() || e.isGenerated()) && !e.isDirectory() {
			e, err = accessible(p, e, unix.O_WRONLY)
		}
		switch {
		case err != 0:
			return err
		case e.isDirectory():
			return unix.EISDIR
		case size < 0 || e.kind() != unix.S_IFREG || !e.onDisk:
			return unix.EINVAL
		case p.may(e, unix.W_OK) != 0:
			return unix.EACCES
		default:
			openEntry(p.Machine, e, diskmodel.Stamp{Time: p.fileTime()}, func(f *openFile, err error) {
				if err != nil {
					done(err)
					return
				}
				if size > f.size() && c.exceedsFileLimit(uint64(size)) {
					done(unix.EFBIG)
				} else {
					f.resize(size, true, notifying(p.Machine, e, done))
				}
				f.drop()
			})
			return 0
		}
	})
}

func sysMkdirat(p *Process, c *Call) {
	path := pathAt(p, c, 1)
	changeNames(p, c, path, func(done func(error)) unix.Errno {
		e, err := p.vacant(path)
		if err == 0 {
			setStamp(p.Machine, p.newStamp(uint32(c.Args[2])&^p.umask&0o1777, ""))
			diskOf(p.Machine, e).Mkdir(e.name, onSuccess(done, func() { noteCreated(p.Machine, e.name) }))
		}
		return err
	})
}

// sysSymlinkat makes an empty file whose stamp has the target, so that a link is as durable as its name.
func sysSymlinkat(p *Process, c *Call) {
	if len(c.In[0]) == 0 {
		c.Fail(unix.ENOENT)
		return
	}
	makeEmptyFile(p, c, pathAt(p, c, 2), 0o777, string(c.In[0]))
}

// makeEmptyFile carries out a call that makes a file of which only the stamp matters.
func makeEmptyFile(p *Process, c *Call, path filePath, mode fs.FileMode, link string) {
	changeNames(p, c, path, func(done func(error)) unix.Errno {
		e, err := p.vacant(path)
		if err != 0 || e.slash {
			return cmp.Or(err, unix.ENOENT)
		}
		stamp := p.newStamp(0, link)
		stamp.Perm = mode
		openEntry(p.Machine, e, stamp, func(f *openFile, err error) {
			if err == nil {
				f.drop()
			}
			done(err)
		})
		return 0
	})
}

// makeSocketFile makes the file to which a Unix socket is bound, and returns the number of its inode.
func makeSocketFile(p *Process, path string) (uint64, unix.Errno) {
	e, err := p.vacant(p.pathOf([]byte(path)))
	if err == unix.EEXIST {
		return 0, unix.EADDRINUSE
	} else if err != 0 || e.slash {
		return 0, cmp.Or(err, unix.ENOENT)
	}
	stamp := p.newStamp(0o777&^p.umask, "")
	stamp.Perm |= fs.ModeSocket
	disk := p.Disk
	if e.ram != nil {
		disk = e.ram.tree
	}
	if e.inode, e.onDisk = disk.Make(e.name, stamp); !e.onDisk {
		return 0, unix.EADDRINUSE
	}
	noteCreated(p.Machine, e.name)
	return e.stat().Ino, 0
}

// findSocketFile returns the number of the inode of a Unix socket's file.
func findSocketFile(p *Process, path string) (uint64, unix.Errno) {
	e, err := p.existing(p.pathOf([]byte(path)), 0)
	if err != 0 || e.kind() != unix.S_IFSOCK {
		return 0, cmp.Or(err, unix.ECONNREFUSED)
	}
	return e.stat().Ino, p.may(e, unix.W_OK)
}

func sysUnlinkat(p *Process, c *Call) {
	path, wantsDirectory := pathAt(p, c, 1), c.Int(2)&unix.AT_REMOVEDIR != 0
	if c.Int(2)&^unix.AT_REMOVEDIR != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	changeNames(p, c, path, func(done func(error)) unix.Errno {
		switch e, err := p.resolve(path, false); {
		case err != 0 || !e.exists():
			return cmp.Or(err, unix.ENOENT)
		case !e.isDirectory() && (wantsDirectory || e.slash):
			return unix.ENOTDIR
		case e.isDirectory() && !wantsDirectory:
			return unix.EISDIR
		case path.lastPart() == ".":
			return unix.EINVAL
		case path.lastPart() == "..":
			return unix.ENOTEMPTY
		case e.name == "":
			return unix.EBUSY
		default:
			if err := p.mayRemove(e); err != 0 {
				return err
			}
			if err := p.detach(e); err != 0 {
				return err
			}
			e = p.lookup(e.name) // it may be a copy now
			diskOf(p.Machine, e).Remove(e.name, onSuccess(done, func() { noteRemoved(p.Machine, e) }))
			return 0
		}
	})
}

func sysRenameat(p *Process, c *Call, flags int) {
	if flags&^unix.RENAME_NOREPLACE != 0 {
		c.refuse("renameat2 with RENAME_EXCHANGE or RENAME_WHITEOUT", unix.EINVAL)
		return
	}
	fromPath, toPath := pathAt(p, c, 1), pathAt(p, c, 3)
	changeNames(p, c, fromPath, func(done func(error)) unix.Errno {
		from, fromErr := p.resolve(fromPath, false)
		to, toErr := p.resolve(toPath, false)
		dotted := func(path filePath) bool { return len(path.lastPart()) <= 2 && strings.Trim(path.lastPart(), ".") == "" }
		switch err := cmp.Or(fromErr, toErr); {
		case err != 0 || !from.exists():
			return cmp.Or(err, unix.ENOENT)
		case dotted(fromPath) || dotted(toPath):
			return unix.EBUSY
		case p.files.ram.covers(from.name) != p.files.ram.covers(to.name):
			return unix.EXDEV
		case flags != 0 && to.exists():
			return unix.EEXIST
		case !from.isDirectory() && (from.slash || to.slash):
			return unix.ENOTDIR
		case p.mayRemove(from) == unix.EROFS || p.hasOriginals(from.name) || p.mayChangeName(to) == unix.EROFS:
			return unix.EXDEV
		case p.mayRemove(from) != 0 || p.mayChangeName(to) != 0:
			return cmp.Or(p.mayRemove(from), p.mayChangeName(to))
		case from.id() == to.id():
			done(nil)
		case strings.HasPrefix(to.name, from.name+"/"):
			return unix.EINVAL
		case strings.HasPrefix(from.name, to.name+"/"):
			return unix.ENOTEMPTY
		case to.exists() && from.isDirectory() && !to.isDirectory():
			return unix.ENOTDIR
		case to.isDirectory() && !from.isDirectory():
			return unix.EISDIR
		case to.isDirectory() && !to.onDisk && !to.isOfHost():
			return unix.EBUSY
		case p.hasOriginals(to.name):
			return unix.ENOTEMPTY
		case p.detach(from) != 0 || p.detach(to) != 0:
			return unix.EACCES
		default:
			renameEntry(p.Machine, p.lookup(from.name), p.lookup(to.name), done)
		}
		return 0
	})
}

func renameEntry(m *Machine, from, to entry, done func(error)) {
	done = onSuccess(done, func() { noteRenamed(m, from, to) })
	if to.isDirectory() {
		diskmodel.ReplaceDirectory(diskOf(m, from), from.name, to.name, done)
	} else {
		diskOf(m, from).Rename(from.name, to.name, done)
	}
}

func init() {
	none, text := None, String
	define(unix.SYS_OPENAT, sysOpenat, none, text)
	define(unix.SYS_TRUNCATE, sysTruncate, text)
	define(unix.SYS_MKDIRAT, sysMkdirat, none, text)
	define(unix.SYS_SYMLINKAT, sysSymlinkat, text, none, text)
	define(unix.SYS_UNLINKAT, sysUnlinkat, none, text)
	define(unix.SYS_RENAMEAT, func(p *Process, c *Call) { sysRenameat(p, c, 0) }, none, text, none, text)
	define(unix.SYS_RENAMEAT2, func(p *Process, c *Call) { sysRenameat(p, c, c.Int(4)) }, none, text, none, text)
}
