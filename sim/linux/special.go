//go:build linux && (amd64 || arm64)

package linux

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim"
)

// special is a file, link or directory that is not on the disk. Faults do not affect it.
type special struct {
	mode   uint32
	number uint64
	text   func() string // the content of a file, or the target of a link
	fill   func([]byte)  // makes the bytes of a device that never ends
	output bool          // whether it is the standard output
	device func(reply func([]byte)) (write func([]byte))
	same   *description // for an entry of /proc/self/fd that is opened by duplicating this
	host   *hostFile    // for a file of a Root
}

// isDirectory may be called for nil.
func (s *special) isDirectory() bool { return s != nil && s.mode&unix.S_IFMT == unix.S_IFDIR }

func (s *special) stat() unix.Stat_t {
	stat := unix.Stat_t{Dev: 2, Ino: s.number, Nlink: 1, Mode: s.mode, Blksize: pageBytes}
	if h := s.host; h != nil {
		stat.Dev, stat.Size, stat.Uid, stat.Gid = 1, h.size, h.owner.UID, h.owner.GID
		setCount(&stat.Nlink, max(h.links, 1))
		stat.Mtim = unix.Timespec{Sec: h.time.Unix()}
		stat.Atim, stat.Ctim = stat.Mtim, stat.Mtim
	}
	stat.Blocks = (stat.Size + sectorBytes - 1) / sectorBytes
	return stat
}

// ownDirectory returns the folder of the process in /proc.
func (p *Process) ownDirectory() string { return "proc/" + strconv.Itoa(p.ID) }

// ownDescriptors returns the folder that lists the descriptors of the process.
func (p *Process) ownDescriptors() string { return p.ownDirectory() + "/fd" }

// ownThreads returns the folder that lists the threads of the process. Each is a link to the folder of the process.
func (p *Process) ownThreads() string { return p.ownDirectory() + "/task" }

// subjectOf returns the process whose folder in /proc has a name, or p for all other names.
func (p *Process) subjectOf(name string) *Process {
	if strings.HasPrefix(name, "proc/") {
		for _, other := range p.processes {
			if _, inside := below(name, other.ownDirectory()); inside && !other.ended {
				return other
			}
		}
	}
	return p
}

// specialFiles returns the special files by their names, with the directories that they are in.
func (p *Process) specialFiles() map[string]*special {
	if p.specials == nil {
		p.specials = makeSpecialFiles(p)
	}
	return p.specials
}

func makeSpecialFiles(p *Process) map[string]*special {
	ownDirectory := p.ownDirectory()
	const device = unix.S_IFCHR | 0o666
	link := func(target func() string) *special { return &special{mode: unix.S_IFLNK | 0o777, text: target} }
	executable := "bin/program"
	if strings.Trim(p.Name(), "./") != "" {
		executable = "bin/" + p.Name()
	}
	all := map[string]*special{
		"dev/null":         {mode: device},
		"dev/stdin":        {mode: device},
		"dev/zero":         {mode: device, fill: func([]byte) {}},
		"dev/random":       {mode: device, fill: p.fillRandomly},
		"dev/urandom":      {mode: device, fill: p.fillRandomly},
		"dev/stdout":       {mode: device, output: true},
		"dev/stderr":       {mode: device, output: true},
		executable:         {mode: unix.S_IFREG | 0o555},
		p.ownDescriptors(): {mode: unix.S_IFDIR | 0o555},

		"proc/net":            link(fixedText("self/net")),
		"proc/self":           link(fixedText(strconv.Itoa(p.ID))),
		ownDirectory + "/exe": link(fixedText("/" + executable)),
		ownDirectory + "/cwd": link(func() string {
			name, _ := p.cwd.present()
			return "/" + name
		}),
	}
	if p.program.Root != nil {
		delete(all, executable)
		all[ownDirectory+"/exe"], all["dev/fd"] = link(fixedText(p.program.Path)), link(fixedText("/proc/self/fd"))
		all[p.ownThreads()] = &special{mode: unix.S_IFDIR | 0o555}
		all[ownDirectory+"/maps"] = &special{mode: unix.S_IFREG | 0o444, text: func() string { return p.task.(Loader).Maps() }}
		for fd, name := range []string{"stdin", "stdout", "stderr"} {
			all["dev/"+name] = link(fixedText("/proc/self/fd/" + strconv.Itoa(fd)))
		}
	}
	for name, text := range specialTexts(p) { //lockstep:unordered fills a map
		all[name] = &special{mode: unix.S_IFREG | 0o444, text: text}
	}
	for name, open := range p.Devices { //lockstep:unordered fills a map
		all[path.Clean("/" + name)[1:]] = &special{mode: device, device: open}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for dir := parentName(name); dir != "" && all[dir] == nil; dir = parentName(dir) {
			all[dir] = &special{mode: unix.S_IFDIR | 0o555}
		}
	}
	for _, name := range []string{"etc", "etc/passwd", "etc/group"} {
		if p.program.Root.isImage() && p.program.Root.lookup(name) != nil {
			delete(all, name)
		}
	}
	for i, name := range slices.Sorted(maps.Keys(all)) {
		all[name].number = uint64(Descriptors + 1 + i)
	}
	return all
}

func (m *Machine) fillRandomly(data []byte) {
	if m.files.random == nil { // each start of each machine has a stream of its own
		ip := m.IP.As16()
		m.files.random = m.Scheduler.Rand("linux.urandom", sim.Mix(ValueOf[uint64](ip[8:]), uint64(m.Scheduler.Now())))
	}
	_, _ = m.files.random.Read(data) // it never fails
}

// specialFile returns the special file with a name, or nil.
func (p *Process) specialFile(name string) *special {
	if !strings.HasPrefix(name, "proc/") {
		return p.specialFiles()[name]
	}
	p = p.subjectOf(name)
	if p.program.Root != nil && parentName(name) == p.ownThreads() && slices.Contains(p.specialNames(p.ownThreads()), path.Base(name)) {
		return &special{mode: unix.S_IFLNK | 0o777, number: sim.Sum([]byte(name)) >> 2, text: fixedText("..")}
	}
	if parentName(name) != p.ownDescriptors() {
		return p.specialFiles()[name]
	}
	fd, err := strconv.Atoi(path.Base(name))
	d := p.descriptors.get(fd)
	if err != nil || d == nil {
		return nil
	}
	if !entryOf(d).exists() && p.program.Root != nil { // opening it must give the same pipe, which no path leads to
		return &special{mode: unix.S_IFIFO | 0o666, number: uint64(1 + fd), same: d}
	}
	target := "socket:[" + strconv.Itoa(fd) + "]"
	if e := entryOf(d); e.exists() {
		name, _ := e.present()
		target = "/" + name
	} else if fd <= 2 {
		target = "/dev/" + []string{"stdin", "stdout", "stderr"}[fd]
	}
	return &special{mode: unix.S_IFLNK | 0o700, number: uint64(1 + fd), text: fixedText(target)}
}

// specialNames returns the names of the special files in a directory, in any order.
func (p *Process) specialNames(dir string) (names []string) {
	p = p.subjectOf(dir)
	switch dir {
	case p.ownDescriptors():
		for number, fd := range p.descriptors {
			if fd != nil {
				names = append(names, strconv.Itoa(number))
			}
		}
	case p.ownThreads():
		for _, t := range p.threads {
			names = append(names, strconv.Itoa(t.ID))
		}
	case "proc":
		for _, other := range p.Processes() {
			names = append(names, strconv.Itoa(other.ID))
		}
	}
	for name := range p.specialFiles() { //lockstep:unordered the caller sorts
		if parentName(name) == dir {
			names = append(names, path.Base(name))
		}
	}
	if dir == parentName(sharedFolder) {
		names = append(names, path.Base(sharedFolder))
	}
	return append(names, p.program.Root.names(dir)...)
}

func openSpecialFile(p *Process, c *Call, e entry, flags int) {
	flags &^= unix.O_CREAT | unix.O_TRUNC
	switch s := e.special; {
	case s.same != nil:
		c.Return(p.duplicate(s.same, 0, flags&unix.O_CLOEXEC != 0))
	case s.device != nil:
		openDevice(p, c, flags, s.device)
	case s.output:
		c.Return(p.install(standardOutput(p), flags))
	case e.kind() == unix.S_IFREG && flags&unix.O_ACCMODE != unix.O_RDONLY:
		c.Fail(unix.EROFS)
	case s.text != nil:
		c.Return(p.install(&openSpecial{entry: e, content: []byte(s.text())}, flags))
	default:
		c.Return(p.install(&openSpecial{entry: e}, flags))
	}
}

// openSpecial is the object of a special file. It drops what is written to it.
type openSpecial struct {
	entry
	alwaysReady

	content []byte // as it was when the file was opened, or last read from its start
	offset  int64
	wasRead bool
}

func (o *openSpecial) read(c *Call, d *description, into buffers) {
	o.readFrom(c, d, into, atOffset)
}

func (o *openSpecial) write(c *Call, d *description, data []byte) {
	o.writeTo(c, d, data, atOffset)
}

func (*openSpecial) close(*description) {}

func (o *openSpecial) readFrom(c *Call, d *description, into buffers, off int64) {
	fromStart := off == 0 || (off == atOffset && o.offset == 0)
	if fromStart && o.wasRead && o.special.text != nil { // monitors keep the files of /proc open
		o.content = []byte(o.special.text())
	}
	o.wasRead = true
	switch size := int64(len(o.content)); {
	case !d.readable():
		c.Fail(unix.EBADF)
	case o.special.fill != nil:
		data := make([]byte, into.size())
		o.special.fill(data)
		c.Return(int64(into.put(c, data)))
	case off == atOffset:
		n := int64(into.put(c, o.content[min(o.offset, size):]))
		o.offset += n
		c.Return(n)
	default:
		c.Return(int64(into.put(c, o.content[min(off, size):])))
	}
}

func (*openSpecial) writeTo(c *Call, d *description, data []byte, _ int64) {
	if d.writable() {
		c.Return(int64(len(data)))
	} else {
		c.Fail(unix.EBADF)
	}
}

func (o *openSpecial) seek(off int64, whence int) (int64, unix.Errno) {
	return moveOffset(&o.offset, int64(len(o.content)), off, whence)
}
