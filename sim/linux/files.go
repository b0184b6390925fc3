//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// The limits of a machine's disk.
const (
	// DiskBytes limits the data on a disk. Holes and pages of zeros do not count.
	DiskBytes = 1 << 30
	// FileBytes limits the length of a file.
	FileBytes = 16 << 30
)

const (
	pageBytes   = 4096
	sectorBytes = 512
)

// usualUmask is the umask of a new process. A Go program keeps it, because golang.org/x/sys changes it in assembly, and
// such calls can only have constant results.
const usualUmask = 0o022

// fileSystem is what the processes of a machine share of its files.
type fileSystem struct {
	disk   diskmodel.ProgramDisk
	naming jobs // the calls that use the disk's operations on names
	open   map[diskmodel.Inode]*openFile
	pipes  map[diskmodel.Inode]*namedPipe // those that are open
	locks  fileLocks
	random *sim.Rand
	ram    *ramDisk

	watches fileWatches
	renames uint32 // the cookie of the last one
}

// File is a file that a machine has at first.
type File struct {
	Path  string
	Data  []byte
	Perm  fs.FileMode // 0 means 0644
	Link  string      // the target, if it is a symbolic link
	Owner User
	// SameAs is the path of an earlier File if this one is a hard link to that. Only Path counts then.
	SameAs string
	// Time is set for a file that a program has left. Such a file keeps a Perm of 0, and replaces the attributes of a
	// usual directory.
	Time time.Time
}

// Furnish puts the usual directories and the files on a disk that no process has used yet. They are durable at once. The
// usual directories belong to the user, so that a server which refuses to run as root can make its own.
func Furnish(d *diskmodel.Disk, user User, files []File) {
	if root, _ := d.Lookup(""); !root.Info().Stamp.Time.IsZero() { // mount has stamped it
		return
	}
	d.Place("tmp", nil, fs.ModeDir|fs.ModeSticky|0o777)
	for _, dir := range []string{"etc", "home", "root", "run", "var/lib", "var/log"} {
		place(d, File{Path: dir, Perm: fs.ModeDir | 0o755, Owner: user})
	}
	for _, f := range files {
		place(d, f)
	}
	if user.UID != 0 {
		place(d, File{Path: "home/" + user.Name, Perm: fs.ModeDir | 0o755, Owner: user})
		root, _ := d.Lookup("")
		root.Restamp(diskmodel.Stamp{Time: mountedTime, Perm: 0o755, UID: user.UID, GID: user.GID})
	}
}

// place makes a file and its missing parents durable at once, unless the name exists.
func place(d *diskmodel.Disk, f File) {
	name := path.Clean("/" + f.Path)[1:]
	_, exists := d.Lookup(name)
	if exists && f.Time.IsZero() {
		return
	}
	place(d, File{Path: parentName(name), Perm: fs.ModeDir | 0o755, Owner: f.Owner})
	if f.SameAs != "" {
		d.PlaceLink(path.Clean("/" + f.SameAs)[1:], name)
		return
	}
	if f.Time.IsZero() {
		f.Perm = cmp.Or(f.Perm, 0o644)
	}
	d.Place(name, f.Data, f.Perm)
	if inode, made := d.Lookup(name); made {
		inode.Restamp(diskmodel.Stamp{Time: f.Time, Perm: f.Perm &^ fs.ModeDir, Link: f.Link, UID: f.Owner.UID, GID: f.Owner.GID})
	}
}

// Files returns all that the disk of the machine has, as Furnish takes it. Sockets are left out.
func (m *Machine) Files() (all []File) {
	first := map[diskmodel.Inode]string{}
	for _, name := range m.Disk.Names() {
		inode, _ := m.Disk.Lookup(name)
		info := inode.Info()
		f := File{Path: "/" + name, Perm: info.Stamp.Perm, Link: info.Stamp.Link, Owner: User{UID: info.Stamp.UID, GID: info.Stamp.GID}}
		f.Time = cmp.Or(info.Stamp.Time, mountedTime)
		switch {
		case info.Directory:
			f.Perm |= fs.ModeDir
		case first[inode] != "":
			f.SameAs = first[inode]
		default:
			first[inode] = f.Path
			f.Data, _ = m.Disk.ReadRaw(name)
		}
		if f.Perm&fs.ModeSocket == 0 {
			all = append(all, f)
		}
	}
	return all
}

func (m *Machine) mount() {
	m.Disk.SetMaxFileBytes(FileBytes)
	m.files = fileSystem{disk: m.Disk.MountProgram(m.Do), open: map[diskmodel.Inode]*openFile{}, pipes: map[diskmodel.Inode]*namedPipe{}}
	m.files.ram = newRAMDisk(m)
	m.files.watches = fileWatches{}
	m.stamp()
}

// collectAll passes what programs have stored in mapped files on to the page cache.
func (m *Machine) collectAll() {
	byNumber := func(a, b diskmodel.Inode) int { return int(a.Number()) - int(b.Number()) }
	for _, inode := range slices.SortedFunc(maps.Keys(m.files.open), byNumber) {
		m.files.open[inode].collect(0, FileBytes)
	}
}

// changesDisk reports whether a call may change the disk.
func changesDisk(p *Process, c *Call) bool {
	switch c.Number {
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2:
		d := p.descriptors.get(c.Int(0))
		if d == nil {
			return false
		}
		r, is := d.object.(*regular)
		return is && r.ram == nil
	case unix.SYS_OPENAT:
		return c.Int(2)&(unix.O_CREAT|unix.O_TRUNC) != 0
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_MSYNC, unix.SYS_FTRUNCATE, unix.SYS_TRUNCATE, unix.SYS_FALLOCATE,
		unix.SYS_MKDIRAT, unix.SYS_SYMLINKAT, unix.SYS_UNLINKAT, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_SYNC, unix.SYS_SYNCFS,
		unix.SYS_LINKAT, unix.SYS_MKNODAT:
		return true
	}
	return false
}

// diskAtLimit reports whether the disk has DiskBytes, even without the files that were removed.
func (m *Machine) diskAtLimit() bool {
	if m.Disk.Occupied() >= DiskBytes {
		m.Disk.Reclaim()
	}
	return m.Disk.Occupied() >= DiskBytes
}

func (m *Machine) fileTime() time.Time { return time.Unix(0, m.Clock.Wall()).UTC() }

// stamp must be called before an operation that changes the disk.
func (m *Machine) stamp() { setStamp(m, diskmodel.Stamp{Time: m.fileTime()}) }

func setStamp(m *Machine, s diskmodel.Stamp) {
	diskmodel.SetStamp(m.files.disk, s)
	diskmodel.SetStamp(m.files.ram.mounted, s)
}

// diskOf returns the disk that has an entry, or would get it.
func diskOf(m *Machine, e entry) diskmodel.ProgramDisk {
	if e.ram != nil {
		return e.ram.mounted
	}
	return m.files.disk
}

// inNamingTurn runs a job that uses the operations on names, after the earlier ones. If its path avoids the disk,
// it does not wait for them, because the disk may hang.
func inNamingTurn(p *Process, path filePath, job func(next func())) {
	queue := &p.files.naming
	if queue.busy && avoidsDisk(p, path, false) && avoidsDisk(p, path, true) {
		queue = new(jobs)
	}
	origin := diskmodel.OriginOf(p.Disk)
	queue.add(func(next func()) {
		defer diskmodel.SetOrigin(p.Disk, diskmodel.OriginOf(p.Disk))
		diskmodel.SetOrigin(p.Disk, origin)
		job(next)
		p.files.ram.finish()
	})
}

// avoidsDisk reports whether a path leads to the RAM disk or to a special file, such as one in /proc.
func avoidsDisk(p *Process, path filePath, follow bool) bool {
	e, err := p.resolve(path, follow)
	if err != 0 {
		return strings.HasPrefix(path.text, "/proc/") || strings.HasPrefix(path.text, "/sys/")
	}
	if !e.exists() {
		e = p.find(parentName(e.name))
	}
	return p.files.ram.covers(e.name) || (e.special != nil && !e.isOfHost() && !e.isGenerated())
}

// newStamp returns the stamp for a file that the process makes.
func (p *Process) newStamp(mode uint32, link string) diskmodel.Stamp {
	return diskmodel.Stamp{Time: p.fileTime(), Perm: permissions(mode), Link: link, UID: p.user.effective(), GID: p.group.effective()}
}

// jobs runs system calls one after the other, like a lock of the kernel. So what a call has checked still holds when
// the disk carries it out.
type jobs struct {
	waiting       []func(next func())
	busy, running bool
}

// add runs a job when the earlier ones have called next.
func (j *jobs) add(job func(next func())) {
	j.waiting = append(j.waiting, job)
	j.run()
}

func (j *jobs) run() {
	if j.running {
		return
	}
	for j.running = true; !j.busy && len(j.waiting) > 0; {
		job := j.waiting[0]
		j.waiting, j.busy = slices.Delete(j.waiting, 0, 1), true
		job(func() {
			j.busy = false
			j.run()
		})
	}
	j.running = false
}

var diskErrors = []struct {
	err   error
	errno unix.Errno
}{
	{io.EOF, 0},
	{diskmodel.ErrIsDirectory, unix.EISDIR},
	{diskmodel.ErrNotDirectory, unix.ENOTDIR},
	{diskmodel.ErrNotEmpty, unix.ENOTEMPTY},
	{diskmodel.ErrIntoItself, unix.EINVAL},
	{diskmodel.ErrNoDescriptors, unix.EMFILE},
	{env.ErrNotExist, unix.ENOENT},
	{env.ErrExist, unix.EEXIST},
	{env.ErrNoSpace, unix.ENOSPC},
}

// diskErrno translates an error of the disk, or of a check that comes before the disk's operation.
func diskErrno(err error) unix.Errno {
	if errno, is := errors.AsType[unix.Errno](err); is || err == nil {
		return errno
	}
	for _, e := range diskErrors {
		if errors.Is(err, e.err) {
			return e.errno
		}
	}
	return unix.EIO
}

// ending returns a function that ends a call whose only result is its error.
func ending(c *Call) func(error) { return func(err error) { c.Fail(diskErrno(err)) } }

// onSuccess returns a callback that calls done, and before that, if there is no error, succeeded.
func onSuccess(done func(error), succeeded func()) func(error) {
	return func(err error) {
		if err == nil {
			succeeded()
		}
		done(err)
	}
}

func init() {
	// Go falls back to other calls if these are missing.
	for _, number := range []uintptr{unix.SYS_COPY_FILE_RANGE, unix.SYS_STATX} {
		define(number, declined(unix.ENOSYS))
	}
	define(unix.SYS_SPLICE, declined(unix.EINVAL))
	constants[unix.SYS_UMASK] = usualUmask
}
