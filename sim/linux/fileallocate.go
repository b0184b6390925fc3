//go:build linux && (amd64 || arm64)

package linux

import (
	"golang.org/x/sys/unix"
)

func sysFallocate(p *Process, c *Call, d *description) {
	r, is := d.object.(*regular)
	mode, off, length := c.Int(1), int64(c.Args[2]), int64(c.Args[3])
	keepsSize, how := mode&unix.FALLOC_FL_KEEP_SIZE != 0, mode&^unix.FALLOC_FL_KEEP_SIZE
	done := notifying(p.Machine, entryOf(d), ending(c))
	switch {
	case off < 0 || length <= 0:
		c.Fail(unix.EINVAL)
	case !d.writable():
		c.Fail(unix.EBADF)
	case !is:
		c.Fail(unix.ENODEV)
	case length > FileBytes-off:
		c.Fail(unix.EFBIG)
	case !keepsSize && off+length > r.size() && c.exceedsFileLimit(uint64(off+length)):
	case how == 0:
		r.allocate(off+length, keepsSize, done)
	case how == unix.FALLOC_FL_PUNCH_HOLE && keepsSize:
		r.erase(off, off+length, done)
	case how == unix.FALLOC_FL_ZERO_RANGE:
		r.erase(off, off+length, func(err error) {
			if err != nil {
				done(err)
				return
			}
			r.allocate(off+length, keepsSize, done)
		})
	default:
		c.refuse("fallocate with "+allocationNames.ofBits(mode), unix.EOPNOTSUPP)
	}
}

// allocate gives the file room up to an offset, so that writing there works on a full disk.
func (r *regular) allocate(end int64, keepsSize bool, done func(error)) {
	if r.ram != nil && end > MemoryBytes {
		done(unix.ENOSPC)
		return
	}
	if !keepsSize {
		r.resize(end, false, done)
		return
	}
	if content, inRAM := r.handle.(*ramContent); inRAM {
		content.reserved = max(content.reserved, int64(wholePages(uint64(end))))
		done(nil)
		return
	}
	r.inTurn(func(next func()) {
		if r.inode.Reserve(end) {
			done(nil)
		} else {
			done(unix.ENOSPC)
		}
		next()
	})
}

// erase overwrites those of the bytes [from, to) that the file has with zeros.
func (r *regular) erase(from, to int64, done func(error)) {
	if r.ram != nil {
		r.mirror.erase(from, to)
		noteWrite(r.m, r.inode)
		done(nil)
		return
	}
	r.inTurn(func(next func()) {
		r.zero(from, min(to, r.size()), func(err error) {
			done(err)
			next()
		})
	})
}

// zero overwrites the bytes [from, to), in the file's turn.
func (r *regular) zero(from, to int64, done func(error)) {
	if from >= to {
		done(nil)
		return
	}
	r.writeAt(make([]byte, min(to-from, 1<<20)), from, func(n int, err error) {
		if err != nil {
			done(err)
			return
		}
		r.zero(from+int64(n), to, done)
	})
}

func init() { define(unix.SYS_FALLOCATE, onFile(sysFallocate)) }
