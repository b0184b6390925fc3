//go:build linux && (amd64 || arm64)

package kernel

import (
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// sharedFolder has files that are only in memory. They last as long as the Machine.
const sharedFolder = "dev/shm"

// sharedMemory has the memory that the processes of a machine can share by a name or a key.
type sharedMemory struct {
	files    map[string]*special // by their names
	segments []*segment          // the index is the id; nil if it was removed
	made     uint64
}

// sharedFile is the content of a file in memory. Its names, descriptions and mappings are the users of the mirror.
type sharedFile struct {
	mirror *mirror
	size   int64
	owner  User
}

func newSharedFile(p *Process, perm uint32) (*special, unix.Errno) {
	m := p.memory.newMirror()
	if m == nil {
		return nil, unix.ENOMEM
	}
	p.shared.made++
	return &special{mode: unix.S_IFREG | perm, number: 1<<32 + p.shared.made, memory: &sharedFile{mirror: m, owner: p.owner()}}, 0
}

// isShared reports whether the entry is a name in sharedFolder, which need not exist.
func (p *Process) isShared(e entry) bool {
	return !e.onDisk && p.program.Root != nil && parentName(e.name) == sharedFolder
}

// name gives a file a name, or takes a name away if the file is nil.
func (s *sharedMemory) name(name string, file *special) {
	if file != nil {
		file.memory.mirror.users++
	}
	if old := s.files[name]; old != nil {
		old.memory.mirror.release()
		delete(s.files, name)
	}
	if file != nil {
		s.files[name] = file
	}
}

// openShared is the object of a file in memory.
type openShared struct {
	entry
	alwaysReady

	offset int64
}

func openSharedFile(p *Process, c *Call, e entry, flags int) {
	if !e.exists() {
		var err unix.Errno
		if e.special, err = newSharedFile(p, uint32(c.Args[3])&^p.umask&0o777); err != 0 {
			c.Fail(err)
			return
		}
		p.shared.name(e.name, e.special)
	}
	if flags&unix.O_TRUNC != 0 {
		e.special.memory.resize(0)
	}
	e.special.memory.mirror.users++
	c.Return(p.install(&openShared{entry: e}, flags&^(unix.O_CREAT|unix.O_EXCL|unix.O_TRUNC)))
}

func (f *sharedFile) resize(size int64) unix.Errno {
	if size < 0 || size > MemoryBytes {
		return unix.EFBIG
	}
	f.mirror.erase(min(size, f.size), slotBytes)
	f.size = size
	return 0
}

func (o *openShared) read(c *Call, d *description, into buffers) { o.readFrom(c, d, into, atOffset) }
func (o *openShared) write(c *Call, d *description, data []byte) { o.writeTo(c, d, data, atOffset) }
func (o *openShared) close(*description)                         { o.special.memory.mirror.release() }

// at returns the offset of a transfer, which the caller advances.
func (o *openShared) at(off int64) *int64 {
	if off == atOffset {
		return &o.offset
	}
	return &off
}

func (o *openShared) readFrom(c *Call, d *description, into buffers, off int64) {
	if !d.readable() {
		c.Fail(unix.EBADF)
		return
	}
	f, at := o.special.memory, o.at(off)
	data := make([]byte, max(min(int64(into.size()), f.size-*at), 0))
	if len(data) > 0 {
		_, err := unix.Pread(f.mirror.file.fd, data, f.mirror.base+*at)
		mustMirror(err)
	}
	*at += int64(len(data))
	c.Return(int64(into.put(c, data)))
}

func (o *openShared) writeTo(c *Call, d *description, data []byte, off int64) {
	f, at := o.special.memory, o.at(off)
	if d.flags&unix.O_APPEND != 0 {
		*at = f.size
	}
	switch {
	case !d.writable():
		c.Fail(unix.EBADF)
	case *at > MemoryBytes-int64(len(data)):
		c.Fail(unix.EFBIG)
	default:
		f.mirror.write(data, *at)
		*at += int64(len(data))
		f.size = max(f.size, *at)
		c.Return(int64(len(data)))
	}
}

func (o *openShared) seek(off int64, whence int) (int64, unix.Errno) {
	return moveOffset(&o.offset, o.special.memory.size, off, whence)
}

func sysMemfdCreate(p *Process, c *Call) {
	file, err := newSharedFile(p, 0o777)
	if err != 0 {
		c.Fail(err)
		return
	}
	flags := unix.O_RDWR
	if c.Int(1)&unix.MFD_CLOEXEC != 0 {
		flags |= unix.O_CLOEXEC
	}
	file.memory.mirror.users++
	name := "memfd:" + strings.ReplaceAll(string(c.In[0]), "/", "")
	c.Return(p.install(&openShared{entry: entry{name: name, special: file}}, flags))
}

// segment is shared memory of System V. Its id is one of the users of its mirror.
type segment struct {
	sharedFile

	key     int
	mode    uint32
	creator int
}

func sysShmget(p *Process, c *Call) {
	key, flags, s := c.Int(0), c.Int(2), &p.shared
	id := slices.IndexFunc(s.segments, func(one *segment) bool { return one != nil && one.key == key && key != unix.IPC_PRIVATE })
	switch {
	case id >= 0 && flags&unix.IPC_CREAT != 0 && flags&unix.IPC_EXCL != 0:
		c.Fail(unix.EEXIST)
	case id >= 0:
		c.Return(int64(id))
	case flags&unix.IPC_CREAT == 0 && key != unix.IPC_PRIVATE:
		c.Fail(unix.ENOENT)
	case c.Args[1] == 0 || c.Args[1] > MemoryBytes:
		c.Fail(unix.EINVAL)
	default:
		file, err := newSharedFile(p, 0)
		if err != 0 {
			c.Fail(err)
			return
		}
		made := &segment{sharedFile: *file.memory, key: key, mode: uint32(flags & 0o777), creator: p.ID}
		made.size = int64(c.Args[1])
		made.mirror.users++
		s.segments = append(s.segments, made)
		c.Return(int64(len(s.segments) - 1))
	}
}

func onSegment(h func(*Process, *Call, *segment)) handler {
	return func(p *Process, c *Call) {
		if id := c.Int(0); id < 0 || id >= len(p.shared.segments) || p.shared.segments[id] == nil {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, p.shared.segments[c.Int(0)])
	}
}

func sysShmat(p *Process, c *Call, s *segment) {
	if c.Args[1] != 0 {
		c.refuse("a mapping at an address that the program has chosen", unix.EINVAL)
		return
	}
	m := mapping{bytes: wholePages(uint64(s.size)), protection: unix.PROT_READ | unix.PROT_WRITE, mirror: s.mirror, shared: true}
	if c.Int(2)&unix.SHM_RDONLY != 0 {
		m.protection = unix.PROT_READ
	}
	c.Return(p.addMapping(m))
}

func sysShmdt(p *Process, c *Call) {
	i := slices.IndexFunc(p.mappings, func(m mapping) bool { return m.address == c.Args[0] && m.shared })
	if i < 0 {
		c.Fail(unix.EINVAL)
		return
	}
	p.removeMappings(p.mappings[i].address, p.mappings[i].bytes)
	c.Return(0)
}

func sysShmctl(p *Process, c *Call, s *segment) {
	switch c.Int(1) {
	case unix.IPC_RMID:
		p.shared.segments[c.Int(0)] = nil
		s.mirror.release()
		c.Return(0)
	case unix.IPC_STAT:
		perm := unix.SysvIpcPerm{Key: int32(s.key), Uid: s.owner.UID, Gid: s.owner.GID, Cuid: s.owner.UID, Cgid: s.owner.GID, Mode: s.mode}
		answer(c, 2, unix.SysvShmDesc{Perm: perm, Segsz: uint64(s.size), Cpid: int32(s.creator), Nattch: uint64(s.mirror.users - 1)})
	default:
		c.refuse("this command of shmctl", unix.EINVAL)
	}
}

func init() {
	define(unix.SYS_MEMFD_CREATE, sysMemfdCreate, String)
	define(unix.SYS_SHMGET, sysShmget)
	define(unix.SYS_SHMAT, onSegment(sysShmat))
	define(unix.SYS_SHMDT, sysShmdt)
	define(unix.SYS_SHMCTL, onSegment(sysShmctl))
}
