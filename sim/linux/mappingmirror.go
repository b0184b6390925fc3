//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// memoryFile is a sparse file in real memory. It has a slot for each mirror of a machine.
type memoryFile struct {
	fd        int // -1 once it is closed
	slots     int64
	freeSlots []int64
	scratch   []byte
}

const (
	memoryFileBytes = 1 << 56
	slotBytes       = 1 << 39
)

func (f *memoryFile) open() (err error) {
	if f.fd, err = unix.MemfdCreate("lockstep", unix.MFD_CLOEXEC); err != nil {
		return err
	}
	if err = unix.Ftruncate(f.fd, memoryFileBytes); err != nil {
		f.close()
	}
	return err
}

func (f *memoryFile) close() {
	if f.fd >= 0 {
		_ = unix.Close(f.fd) // no data can be lost
		f.fd = -1
	}
}

// Memory returns the descriptor of the real file that Mapper.Map maps. It is valid until the machine ends.
func (m *Machine) Memory() int { return m.memory.fd }

// mirror is real memory that programs map: a copy of a file, or anonymous memory. Nothing tells the simulator when
// the program stores to it. So it compares the mirror with a shadow whenever the difference could matter.
type mirror struct {
	file  *memoryFile
	base  int64
	users int // the mappings of anonymous memory; a file frees its mirror itself
	// shadow has the pages as the page cache knows them, by their offsets. A missing page has zeros. The map is nil as
	// long as no mapping can write to the file.
	shadow map[int64]*[pageBytes]byte
}

var pageOfZeros [pageBytes]byte

// newMirror returns a mirror of zeros, or nil if there are too many.
func (f *memoryFile) newMirror() *mirror {
	m := &mirror{file: f, base: f.slots * slotBytes}
	switch last := len(f.freeSlots) - 1; {
	case last >= 0:
		m.base, f.freeSlots = f.freeSlots[last], f.freeSlots[:last]
	case m.base < memoryFileBytes:
		f.slots++
	default:
		return nil
	}
	return m
}

// release frees a mirror without a file when it has lost its last user.
func (m *mirror) release() {
	m.users--
	if m.users == 0 {
		m.free()
	}
}

func (m *mirror) free() {
	m.shadow = nil
	m.erase(0, slotBytes)
	m.file.freeSlots = append(m.file.freeSlots, m.base)
}

// mustMirror stops the simulator if the real machine fails it, because the run would no longer be that of its seed.
func mustMirror(err error) {
	if err != nil {
		panic(fmt.Sprint("linux: the memory for the mapped files of a program cannot be used: ", err))
	}
}

// ReadAt implements io.ReaderAt. A mirror has no end.
func (m *mirror) ReadAt(into []byte, off int64) (int, error) {
	return unix.Pread(m.file.fd, into, m.base+off)
}

// write changes bytes that the page cache has, too.
func (m *mirror) write(data []byte, off int64) {
	for done := 0; done < len(data); {
		n, err := unix.Pwrite(m.file.fd, data[done:], m.base+off+int64(done))
		mustMirror(err)
		done += n
	}
	for m.shadow != nil && len(data) > 0 {
		n := copy(m.shadowPage(off &^ (pageBytes - 1))[off%pageBytes:], data)
		data, off = data[n:], off+int64(n)
	}
}

func (m *mirror) shadowPage(off int64) *[pageBytes]byte {
	if m.shadow[off] == nil {
		m.shadow[off] = new([pageBytes]byte)
	}
	return m.shadow[off]
}

// erase sets the bytes [from, to) to zero.
func (m *mirror) erase(from, to int64) {
	mustMirror(unix.Fallocate(m.file.fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, m.base+from, to-from))
	for off, page := range m.shadow { //lockstep:unordered each page by itself
		if off >= from && off+pageBytes <= to {
			delete(m.shadow, off)
		} else if off+pageBytes > from && off < to {
			clear(page[max(from-off, 0):min(to-off, pageBytes)])
		}
	}
}

// watch must be called before a mapping can write to the file.
func (m *mirror) watch() {
	if m.shadow == nil {
		m.shadow = map[int64]*[pageBytes]byte{}
		m.changes(0, FileBytes, func([]byte, int64) {})
	}
}

// changes passes the pages in [from, to) that differ from their shadows, and updates these.
func (m *mirror) changes(from, to int64, changed func(page []byte, off int64)) {
	if m.shadow == nil || from >= to {
		return
	}
	if m.file.scratch == nil {
		m.file.scratch = make([]byte, 32*pageBytes)
	}
	to = (to + pageBytes - 1) &^ (pageBytes - 1)
	for off := from &^ (pageBytes - 1); off < to; {
		data, err := unix.Seek(m.file.fd, m.base+off, unix.SEEK_DATA)
		if off = (data - m.base) &^ (pageBytes - 1); errors.Is(err, unix.ENXIO) || off >= to {
			return
		}
		mustMirror(err)
		chunk := m.file.scratch[:min(int64(len(m.file.scratch)), to-off)]
		_, err = unix.Pread(m.file.fd, chunk, m.base+off)
		mustMirror(err)
		for ; len(chunk) > 0; chunk, off = chunk[pageBytes:], off+pageBytes {
			known := m.shadow[off]
			if known == nil {
				known = &pageOfZeros
			}
			if page := chunk[:pageBytes]; !bytes.Equal(page, known[:]) {
				copy(m.shadowPage(off)[:], page)
				changed(page, off)
			}
		}
	}
}

// load gives the file its mirror. It must be called in the file's turn.
func (f *openFile) load() unix.Errno {
	if f.mirror != nil {
		return 0
	}
	m := f.m.memory.newMirror()
	if m == nil {
		return unix.ENOMEM
	}
	var page [pageBytes]byte
	for off := range f.inode.Stored() {
		n, readable := f.inode.Load(page[:], off)
		if !readable {
			m.free()
			return unix.EIO
		}
		m.write(page[:n], off)
	}
	f.mirror = m
	return 0
}
