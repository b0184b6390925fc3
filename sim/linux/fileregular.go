//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// regular is the object of an open file of the disk or the RAM disk.
type regular struct {
	*openFile
	alwaysReady

	offset   int64
	watch    *diskmodel.SyncWatch
	openedAs string // the name that the program has used
}

func (r *regular) location() entry {
	e := r.entry
	e.name = r.openedAs
	return e
}

// positioned is an object with an offset. Its transfers use and advance this offset if theirs is atOffset.
type positioned interface {
	readFrom(c *Call, d *description, into buffers, off int64)
	writeTo(c *Call, d *description, data []byte, off int64)
	seek(off int64, whence int) (int64, unix.Errno)
}

const atOffset = -1

func (d *description) readable() bool { return d.flags&(unix.O_WRONLY|unix.O_PATH) == 0 }
func (d *description) writable() bool { return d.flags&unix.O_ACCMODE != unix.O_RDONLY }

// misaligned reports whether a transfer breaks the rules of O_DIRECT.
func (d *description) misaligned(off int64, memory buffers) bool {
	return d.flags&unix.O_DIRECT != 0 && slices.ContainsFunc(memory, func(b buffer) bool {
		return (uint64(off)|b.address|b.bytes)%sectorBytes != 0
	})
}

func (r *regular) read(c *Call, d *description, into buffers) {
	r.readFrom(c, d, into, atOffset)
}

func (r *regular) write(c *Call, d *description, data []byte) {
	r.writeTo(c, d, data, atOffset)
}

func (r *regular) close(d *description) {
	r.m.unlockDescription(r.entry, d)
	r.drop()
}

// transferred ends a read or a write. As on Linux, an error only counts if no byte was transferred.
func transferred(c *Call, n int, err error) {
	if n > 0 {
		c.Return(int64(n))
	} else {
		c.Fail(diskErrno(err))
	}
}

func (r *regular) readFrom(c *Call, d *description, into buffers, off int64) {
	if !d.readable() {
		c.Fail(unix.EBADF)
		return
	}
	r.inTurn(func(next func()) {
		advances := off == atOffset
		if advances {
			off = r.offset
		}
		if off < r.size() && d.misaligned(off, into) {
			c.Fail(unix.EINVAL)
			next()
			return
		}
		end := off + max(min(int64(into.total()), r.size()-off), 0)
		r.readPieces(c, into, off, end, func(reached int64, err error) {
			if reached > off {
				noteAccess(r.m, d)
			}
			if advances {
				r.offset = reached
			}
			transferred(c, int(reached-off), err)
			next()
		})
	})
}

// readPieces copies the bytes [off, end) to the buffers, in the file's turn. It passes how far it has got.
func (r *regular) readPieces(c *Call, into buffers, off, end int64, done func(reached int64, err error)) {
	data := make([]byte, min(end-off, pieceBytes))
	r.collect(off, off+int64(len(data)))
	r.handle.ReadAt(data, off, func(n int, err error) {
		into.put(c, data[:n])
		if off += int64(n); off == end || err != nil {
			done(off, err)
			return
		}
		r.readPieces(c, into.after(n), off, end, done)
	})
}

// writeFlags returns the flags of open that hold for one write. Those of pwritev2 are added to the description's.
func writeFlags(c *Call, d *description) int {
	flags := d.flags
	if c.Number != unix.SYS_PWRITEV2 {
		return flags
	}
	if c.Int(5)&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0 {
		flags |= unix.O_DSYNC
	}
	if c.Int(5)&unix.RWF_APPEND != 0 {
		flags |= unix.O_APPEND
	}
	return flags
}

func (r *regular) writeTo(c *Call, d *description, data []byte, off int64) {
	if !d.writable() {
		c.Fail(unix.EBADF)
		return
	}
	if len(data) == 0 {
		c.Return(0)
		return
	}
	memory := buffer{c.Args[1], uint64(len(data))}
	if c.Number != unix.SYS_WRITE && c.Number != unix.SYS_PWRITE64 {
		memory.address = 0 // the addresses in the vectors are not known here
	}
	data = bytes.Clone(data)
	r.inTurn(func(next func()) {
		advances := off == atOffset
		flags := writeFlags(c, d)
		if flags&unix.O_APPEND != 0 {
			off = r.size()
		} else if advances {
			off = r.offset
		}
		if d.misaligned(off, buffers{memory}) {
			c.Fail(unix.EINVAL)
			next()
			return
		}
		if data = c.withinFileLimit(data, off); data == nil {
			next()
			return
		}
		syncs := flags&unix.O_DSYNC != 0 && r.ram == nil // O_SYNC includes this bit
		paid := func() {}
		if syncs {
			paid = r.inode.OweSyncRange(off, off+int64(len(data)))
		}
		r.writeAt(data, off, func(n int, err error) {
			defer next()
			if n > 0 {
				r.m.notify(r.location(), unix.IN_MODIFY)
			}
			if n > 0 && flags&unix.O_DIRECT != 0 && r.ram == nil {
				r.inode.WroteDirectly(off, off+int64(n))
			}
			before, after := r.offset, off+int64(n)
			if advances && n > 0 {
				r.offset = after
			}
			if n == 0 || !syncs {
				paid()
				transferred(c, n, err)
				return
			}
			r.sync(r.watch, off, after, func(err error) {
				paid()
				if err == nil {
					c.Return(int64(n))
					return
				}
				if advances && r.offset == after { // on Linux, a write that fails does not move the offset
					r.offset = before
				}
				c.Fail(diskErrno(err))
			})
		})
	})
}

func (r *regular) seek(off int64, whence int) (int64, unix.Errno) {
	return moveOffset(&r.offset, r.size(), off, whence)
}

// moveOffset carries out lseek for a file that shows no holes.
func moveOffset(offset *int64, size, off int64, whence int) (int64, unix.Errno) {
	switch whence {
	case unix.SEEK_SET:
	case unix.SEEK_CUR:
		off += *offset
	case unix.SEEK_END:
		off += size
	case unix.SEEK_DATA, unix.SEEK_HOLE:
		if off < 0 || off >= size {
			return 0, unix.ENXIO
		}
		if whence == unix.SEEK_HOLE {
			off = size
		}
	default:
		return 0, unix.EINVAL
	}
	if off < 0 {
		return 0, unix.EINVAL
	}
	*offset = off
	return off, 0
}

// atPosition returns the handler of a call whose fourth argument is an offset.
func atPosition(h func(o positioned, c *Call, d *description, off int64)) handler {
	return onDescriptor(func(_ *Process, c *Call, d *description) {
		if o, is := d.object.(positioned); !is {
			c.Fail(unix.ESPIPE)
		} else if off := int64(c.Args[3]); off < 0 {
			c.Fail(unix.EINVAL)
		} else {
			h(o, c, d, off)
		}
	})
}

// withFlags returns the handler of preadv2 or pwritev2. With the offset -1, these are like another call.
func withFlags(positioned handler, without uintptr) handler {
	const known = unix.RWF_HIPRI | unix.RWF_DSYNC | unix.RWF_SYNC | unix.RWF_APPEND
	return func(p *Process, c *Call) {
		switch {
		case c.Int(5)&^known != 0:
			c.refuse("preadv2 or pwritev2 with RWF_NOWAIT or a newer flag", unix.EOPNOTSUPP)
		case int64(c.Args[3]) == -1:
			handlers[without](p, c)
		default:
			positioned(p, c)
		}
	}
}

func init() {
	write := atPosition(func(o positioned, c *Call, d *description, off int64) { o.writeTo(c, d, c.In[1], off) })
	define(unix.SYS_PWRITE64, write, None, Bytes)
	define(unix.SYS_PWRITEV, vectored(write), None, Content)
	define(unix.SYS_PWRITEV2, withFlags(vectored(write), unix.SYS_WRITEV), None, Content)
	define(unix.SYS_PREAD64, atPosition(func(o positioned, c *Call, d *description, off int64) {
		o.readFrom(c, d, buffers{{c.Args[1], c.Args[2]}}, off)
	}))
	read := vectored(atPosition(func(o positioned, c *Call, d *description, off int64) {
		o.readFrom(c, d, buffersOf(c.In[1]), off)
	}))
	define(unix.SYS_PREADV, read, None, Vectors)
	define(unix.SYS_PREADV2, withFlags(read, unix.SYS_READV), None, Vectors)
	define(unix.SYS_LSEEK, onFile(func(_ *Process, c *Call, d *description) {
		if o, is := d.object.(positioned); !is {
			c.Fail(unix.ESPIPE)
		} else if off, err := o.seek(int64(c.Args[1]), c.Int(2)); err != 0 {
			c.Fail(err)
		} else {
			c.Return(off)
		}
	}))
	define(unix.SYS_FTRUNCATE, onFile(func(_ *Process, c *Call, d *description) {
		if r, is := d.object.(*regular); is && d.writable() && int64(c.Args[1]) >= 0 {
			if int64(c.Args[1]) > r.size() && c.exceedsFileLimit(c.Args[1]) {
				return
			}
			r.resize(int64(c.Args[1]), true, notifying(r.m, r.location(), ending(c)))
		} else if v, is := d.object.(*device); is && !v.ended { // one of Config.Devices, which programs may take for a file
			c.Return(0)
		} else {
			c.Fail(unix.EINVAL)
		}
	}))
}
