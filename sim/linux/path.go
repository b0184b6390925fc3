//go:build linux && (amd64 || arm64)

package linux

import (
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// entry is what a path leads to: something on the disk, a special file, or a free name in a directory that exists.
type entry struct {
	name    string   // as the disk has it: without links, dots and a leading slash
	onDisk  bool     // whether it has an inode, on the disk or on the RAM disk
	ram     *ramDisk // nil unless it is on the RAM disk, or is a free name there
	inode   diskmodel.Inode
	special *special
	number  uint64 // for the copy of a directory of the Root, the inode's number of the original, which tools compare
	granted uint32 // for the copy of a mounted directory, see hostFile.granted
	slash   bool   // whether the path ended with a slash
}

// located is an object that has a place in the file system.
type located interface{ location() entry }

func (e entry) location() entry { return e }

func (e entry) exists() bool { return e.onDisk || e.special != nil }

// kind returns the type in the mode of stat, or 0.
func (e entry) kind() uint32 {
	if e.special != nil {
		return e.special.mode & unix.S_IFMT
	}
	if !e.onDisk {
		return 0
	}
	switch info := e.inode.Info(); {
	case info.Directory:
		return unix.S_IFDIR
	case info.Stamp.Link != "":
		return unix.S_IFLNK
	case info.Stamp.Perm&fs.ModeSocket != 0:
		return unix.S_IFSOCK
	case info.Stamp.Perm&fs.ModeNamedPipe != 0:
		return unix.S_IFIFO
	}
	return unix.S_IFREG
}

func (e entry) isDirectory() bool { return e.kind() == unix.S_IFDIR }

// size returns the length of an entry that has an inode.
func (e entry) size() int64 {
	if e.ram != nil {
		return e.ram.content(e.inode).size
	}
	return e.inode.Info().Bytes
}

// target returns the content of a symbolic link.
func (e entry) target() string {
	if e.special != nil {
		return e.special.text()
	}
	return e.inode.Info().Stamp.Link
}

// present returns the name that an entry has now, and false if it was removed.
func (e entry) present() (string, bool) {
	if e.onDisk {
		return e.inode.Name()
	}
	return e.name, true
}

func parentName(name string) string { return name[:max(strings.LastIndexByte(name, '/'), 0)] }

func childName(dir, base string) string {
	if dir == "" {
		return base
	}
	return dir + "/" + base
}

// lookup returns what the disk or the RAM disk has under a name.
func (m *Machine) lookup(name string) entry {
	e := entry{name: name}
	ram := m.files.ram
	e.inode, e.onDisk = m.Disk.Lookup(name)
	if ram.covers(name) || (!e.onDisk && slices.Contains(networkFiles, name)) {
		e.inode, e.onDisk = ram.tree.Lookup(name)
		e.ram = ram
	}
	return e
}

// find returns the entry with a name of the disk. The disk hides special files, except the machine's devices, and
// both hide the files of the Root, except those that are mounted in place of a special one.
func (p *Process) find(name string) entry {
	if name == whiteouts {
		return entry{name: name}
	}
	s := p.specialFile(name)
	e := p.lookup(name)
	if e.onDisk && (s == nil || s.device == nil) {
		if e.ram == nil && e.isDirectory() {
			e.inheritFrom(p.original(name))
		}
		return e
	}
	if s == nil || (s.text != nil && p.program.Root.isMountPoint(name)) {
		s = p.original(name)
	}
	if s == nil && p.files.ram.covers(name) {
		return e
	}
	return entry{name: name, special: s}
}

// filePath is a path as a program has given it, with the directory at which it begins if it is relative.
type filePath struct {
	from entry
	text string
	err  unix.Errno
}

// pathAt returns the path in an argument. The argument before it has the descriptor of the directory.
func pathAt(p *Process, c *Call, arg int) filePath {
	path := filePath{from: p.cwd, text: string(c.In[arg])}
	if fd := c.Int(arg - 1); fd != unix.AT_FDCWD && !strings.HasPrefix(path.text, "/") {
		if d := p.descriptors.get(fd); d == nil {
			path.err = unix.EBADF
		} else if o, is := d.object.(located); is {
			path.from = o.location()
		} else {
			path.err = unix.ENOTDIR
		}
	}
	return path
}

// pathOf returns a path that begins at the working directory.
func (p *Process) pathOf(text []byte) filePath {
	return filePath{from: p.cwd, text: string(text)}
}

// resolve follows a path, and a link at its end only if follow is true. The last part need not exist. The parent of
// the root is the root, so no path leads out of the machine.
func (p *Process) resolve(path filePath, follow bool) (entry, unix.Errno) {
	const mostLinks = 40
	switch {
	case path.text == "":
		return entry{}, unix.ENOENT
	case len(path.text) >= unix.PathMax:
		return entry{}, unix.ENAMETOOLONG
	case path.err != 0:
		return entry{}, path.err
	}
	at, rest := p.current(path.from), path.text
	var named bool
	if at.name, named = at.present(); rest[0] == '/' {
		at = rootDirectory(p)
	} else if !named && rest != "." {
		return entry{}, unix.ENOENT
	}
	for links := 0; strings.Trim(rest, "/") != ""; {
		part, _, _ := strings.Cut(strings.TrimLeft(rest, "/"), "/")
		rest = strings.TrimLeft(rest, "/")[len(part):]
		switch {
		case !at.exists():
			return entry{}, unix.ENOENT
		case !at.isDirectory():
			return entry{}, unix.ENOTDIR
		case p.may(at, unix.X_OK) != 0:
			return entry{}, unix.EACCES
		case len(part) > unix.NAME_MAX:
			return entry{}, unix.ENAMETOOLONG
		case part == "." || (part == ".." && at.name == rootDirectory(p).name):
			continue
		case part == "..":
			at = p.find(parentName(at.name))
			continue
		}
		next := p.find(childName(at.name, part))
		if next.kind() != unix.S_IFLNK || !follow && strings.Trim(rest, "/") == "" {
			at = next
			continue
		}
		if file, is := namelessTarget(p, next); is {
			at = file
			continue
		}
		if links++; links > mostLinks {
			return entry{}, unix.ELOOP
		}
		if rest = next.target() + rest; rest[0] == '/' {
			at = rootDirectory(p)
		}
	}
	at.slash = rest != ""
	return at, 0
}

// namelessTarget returns the open file behind a link in /proc/PID/fd, if no path leads to it. That is how programs
// load a library from memfd_create.
func namelessTarget(p *Process, link entry) (entry, bool) {
	owner := p.subjectOf(link.name)
	number, inside := below(link.name, owner.ownDescriptors())
	fd, err := strconv.Atoi(number)
	if !inside || err != nil || owner.descriptors.get(fd) == nil {
		return entry{}, false
	}
	r, is := owner.descriptors.get(fd).object.(*regular)
	if !is || r.inode.Links() > 0 {
		return entry{}, false
	}
	e := r.entry
	e.name = link.name
	return e, true
}

// existing is resolve for a path that must exist. It knows the flags AT_SYMLINK_NOFOLLOW and AT_EMPTY_PATH.
func (p *Process) existing(path filePath, flags int) (entry, unix.Errno) {
	if path.text == "" && flags&unix.AT_EMPTY_PATH != 0 {
		return p.current(path.from), path.err
	}
	e, err := p.resolve(path, flags&unix.AT_SYMLINK_NOFOLLOW == 0 || strings.HasSuffix(path.text, "/"))
	switch {
	case err != 0:
	case !e.exists():
		err = unix.ENOENT
	case e.slash && !e.isDirectory():
		err = unix.ENOTDIR
	}
	return e, err
}

// vacant is resolve for a name that is to be made.
func (p *Process) vacant(path filePath) (entry, unix.Errno) {
	e, err := p.resolve(path, false)
	switch {
	case err != 0:
	case e.exists():
		err = unix.EEXIST
	default:
		err = p.mayChangeName(e)
	}
	return e, err
}

// lastPart returns the end of a path as it was written, which may be a dot or two.
func (path filePath) lastPart() string {
	text := strings.TrimRight(path.text, "/")
	return text[strings.LastIndexByte(text, '/')+1:]
}

func changeDirectory(p *Process, c *Call, to entry, err unix.Errno) {
	if err == 0 && !to.isDirectory() {
		err = unix.ENOTDIR
	}
	if err == 0 {
		err = p.may(to, unix.X_OK)
	}
	if err == 0 {
		p.cwd = to
	}
	c.Fail(err)
}

func sysGetcwd(p *Process, c *Call) {
	name, named := p.cwd.present()
	text, reachable := p.pathTo(name)
	if !reachable {
		text = "(unreachable)/" + name
	}
	switch {
	case !named:
		c.Fail(unix.ENOENT)
	case uint64(len(text)+1) > c.Args[1]:
		c.Fail(unix.ERANGE)
	default:
		c.Put(c.Args[0], []byte(text+"\x00"))
		c.Return(int64(len(text) + 1))
	}
}

func sysReadlinkat(p *Process, c *Call) {
	switch e, err := p.existing(pathAt(p, c, 1), unix.AT_SYMLINK_NOFOLLOW); {
	case err != 0:
		c.Fail(err)
	case e.special.socketLink() != nil && c.Int(3) > 0:
		c.Return(int64(buffers{{c.Args[2], c.Args[3]}}.put(c, e.special.socketLink())))
	case e.kind() != unix.S_IFLNK || c.Int(3) <= 0:
		c.Fail(unix.EINVAL)
	default:
		noteRead(p.Machine, e)
		c.Return(int64(buffers{{c.Args[2], c.Args[3]}}.put(c, []byte(e.target()))))
	}
}

// entryOf returns the entry of an open file. Sockets and pipes have none.
func entryOf(d *description) entry {
	if o, is := d.object.(located); is {
		return o.location()
	}
	return entry{}
}

func init() {
	define(unix.SYS_GETCWD, sysGetcwd)
	define(unix.SYS_READLINKAT, sysReadlinkat, None, String)
	define(unix.SYS_CHDIR, func(p *Process, c *Call) {
		to, err := p.existing(p.pathOf(c.In[0]), 0)
		changeDirectory(p, c, to, err)
	}, String)
	define(unix.SYS_FCHDIR, onDescriptor(func(p *Process, c *Call, d *description) {
		changeDirectory(p, c, entryOf(d), 0)
	}))
}
