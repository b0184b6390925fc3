//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim"
)

// Root has the real files that a process sees below those of its disk. They are only read, and each at most once, so
// runs can share a Root. A link in them is followed on the simulated machine, and never on the real one.
type Root struct {
	mounts []Mount

	mu    sync.Mutex
	known map[string]*special // nil for a name that does not exist
}

// Mount shows a real file or folder at a path.
type Mount struct {
	At, From string
	// Owner is nil for installed files, which belong to root and keep their permissions and times. The others belong to
	// this user, and get a fixed time and their MountedMode, because checkouts differ in these.
	Owner *User
	// Image replaces all other fields. Only the first mount can have one.
	Image Image
}

// NewRoot returns a Root. Where mounts overlap, the later one counts.
func NewRoot(mounts []Mount) *Root {
	r := &Root{known: map[string]*special{}}
	for _, m := range mounts {
		at := path.Clean("/" + m.At)[1:]
		m.At = childName(r.follow(parentName(at)), at[strings.LastIndexByte(at, '/')+1:])
		r.mounts = append(r.mounts, m)
		clear(r.known)
	}
	return r
}

// follow returns the name to which the links of the earlier mounts lead, such as usr/lib for lib.
func (r *Root) follow(name string) (reached string) {
	const mostLinks = 40
	rest := strings.Split(name, "/")
	for links := 0; len(rest) > 0; {
		next := path.Join("/", reached, rest[0])[1:]
		rest = rest[1:]
		s := r.lookupLocked(next)
		if s == nil || s.text == nil || links == mostLinks {
			reached = next
			continue
		}
		links++
		rest = append(strings.Split(s.text(), "/"), rest...)
		if path.IsAbs(s.text()) {
			reached = ""
		}
	}
	return reached
}

// isMountPoint reports whether something is mounted at exactly this name. The Root may be nil.
func (r *Root) isMountPoint(name string) bool {
	return r != nil && slices.ContainsFunc(r.mounts, func(m Mount) bool { return m.At == name })
}

// hostFile is a real file, link or folder.
type hostFile struct {
	path  string // empty for a folder that only leads to a mount, and for the folders and links of an image
	links int    // how many names it has, if that is known
	owner User
	size  int64
	time  time.Time
	// granted has the accesses, such as R_OK, that everybody has whatever the mode says. A program that changes its
	// user can so still read its mounts, whose owner the cluster file cannot choose.
	granted uint32
	// changedNs is the ctime of the real file, or 0 in an image.
	changedNs int64

	names   func() []string
	content func() (io.ReaderAt, error)
}

// mountedTime is the time of all files that have an Owner.
var mountedTime = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

// below returns the rest of a name that is in a directory, or is the directory itself.
func below(name, dir string) (rest string, is bool) {
	if dir == "" || name == dir {
		return name[len(dir):], true
	}
	if len(name) > len(dir) && name[len(dir)] == '/' && strings.HasPrefix(name, dir) {
		return name[len(dir)+1:], true
	}
	return name, false
}

// lookup returns the file with a name, or nil. The Root may be nil.
func (r *Root) lookup(name string) *special {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lookupLocked(name)
}

func (r *Root) lookupLocked(name string) *special {
	s, known := r.known[name]
	if known {
		return s
	}
	for _, m := range slices.Backward(r.mounts) {
		rest, inside := below(name, m.At)
		if !inside {
			continue
		}
		if m.Image != nil {
			s = describeImageFile(m.Image(name))
		} else if rest == "" || r.isRealDirectory(parentName(name)) {
			s = describeHostFile(filepath.Join(m.From, rest), m.Owner)
		}
		break
	}
	if !s.isDirectory() && len(r.mountsIn(name)) > 0 {
		s = &special{mode: unix.S_IFDIR | 0o755, host: &hostFile{time: mountedTime, names: func() []string { return nil }}}
	}
	if s != nil && s.number == 0 {
		s.number = rootNumber(name)
	}
	r.known[name] = s
	return s
}

// rootNumber returns the number of an inode, far above those of the disk.
func rootNumber(name string) uint64 { return sim.Sum([]byte(name))>>2 | 1<<61 }

// isRealDirectory reports whether the real machine can look into a directory without following a link.
func (r *Root) isRealDirectory(name string) bool {
	s := r.lookupLocked(name)
	return s.isDirectory() && s.host.path != ""
}

// mountsIn returns the names in a directory that lead to mounts.
func (r *Root) mountsIn(dir string) (names []string) {
	for _, m := range r.mounts {
		if rest, inside := below(m.At, dir); inside && rest != "" {
			first, _, _ := strings.Cut(rest, "/")
			names = append(names, first)
		}
	}
	return names
}

// names returns the names in a directory. Some may occur twice, or not exist.
func (r *Root) names(dir string) []string {
	s := r.lookup(dir)
	if !s.isDirectory() {
		return nil
	}
	return slices.Concat(s.host.names(), r.mountsIn(dir))
}

// describeHostFile returns nil for what is missing, and for devices, pipes and sockets.
func describeHostFile(realPath string, owner *User) *special {
	info, err := os.Lstat(realPath)
	if err != nil {
		return nil
	}
	h := &hostFile{path: realPath, size: info.Size(), time: info.ModTime(), changedNs: changeTime(info)}
	s := &special{mode: linuxMode(info.Mode()), host: h}
	if owner != nil {
		h.owner, h.time = *owner, mountedTime
		s.mode = linuxMode(MountedMode(info.Mode()))
		h.granted = s.mode >> 6 &^ unix.W_OK & 7
	}
	switch info.Mode().Type() {
	case 0:
		s.mode |= unix.S_IFREG
		h.content = sync.OnceValues(h.open)
	case fs.ModeDir:
		s.mode |= unix.S_IFDIR
		h.size, h.names = pageBytes, sync.OnceValue(h.list)
	case fs.ModeSymlink:
		target, err := os.Readlink(realPath)
		if err != nil {
			return nil
		}
		s.mode, s.text = unix.S_IFLNK|0o777, fixedText(target)
	default:
		return nil
	}
	return s
}

// open keeps small files in memory, so that few stay open.
func (h *hostFile) open() (io.ReaderAt, error) {
	const smallBytes = 256 << 10
	if h.size > smallBytes {
		return os.Open(h.path)
	}
	data, err := os.ReadFile(h.path)
	return bytes.NewReader(data), err
}

func (h *hostFile) list() (names []string) {
	entries, _ := os.ReadDir(h.path) // a folder that cannot be read is empty
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// openHost is the object of a real file that is open for reading.
type openHost struct {
	entry
	alwaysReady

	m       *Machine
	content io.ReaderAt
	offset  int64
}

func openHostFile(p *Process, c *Call, e entry, flags int) {
	content, err := e.special.host.content()
	if err != nil {
		c.Fail(unix.EACCES)
		return
	}
	c.Return(p.install(&openHost{entry: e, m: p.Machine, content: content}, flags))
}

func (o *openHost) read(c *Call, d *description, into buffers) { o.readFrom(c, d, into, atOffset) }

func (o *openHost) stat() unix.Stat_t { return statOpen(o.m, o.entry) }

var readBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (o *openHost) readFrom(c *Call, d *description, into buffers, off int64) {
	advances := off == atOffset
	if advances {
		off = o.offset
	}
	size := int(max(min(int64(into.size()), o.special.host.size-off), 0))
	spare := readBuffers.Get().(*[]byte)
	defer readBuffers.Put(spare)
	*spare = slices.Grow(*spare, size)
	data := (*spare)[:size]
	n, _ := o.content.ReadAt(data, off) // a file that has become shorter ends there
	if advances {
		o.offset += int64(n)
	}
	if n > 0 {
		noteAccess(o.m, d)
	}
	c.Return(int64(into.put(c, data[:n])))
}

func (*openHost) write(c *Call, _ *description, _ []byte)            { c.Fail(unix.EBADF) }
func (*openHost) writeTo(c *Call, _ *description, _ []byte, _ int64) { c.Fail(unix.EBADF) }
func (*openHost) close(*description)                                 {}

func (o *openHost) seek(off int64, whence int) (int64, unix.Errno) {
	return moveOffset(&o.offset, o.special.host.size, off, whence)
}
