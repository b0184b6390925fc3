//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"fmt"

	"golang.org/x/sys/unix"
)

// The requests of ioctl that concern no terminal.
const (
	unreadBytes    = unix.TIOCINQ // FIONREAD
	setNonBlocking = 0x5421       // FIONBIO
	setSignalling  = 0x5452       // FIOASYNC
	keepOnExec     = 0x5450       // FIONCLEX
	closeOnExec    = 0x5451       // FIOCLEX
)

func sysIoctl(p *Process, c *Call, d *description) {
	switch request := c.Int(1); request {
	case keepOnExec, closeOnExec:
		p.descriptors[c.Int(0)].closeOnExec = request == closeOnExec
		c.Return(0)
	case setNonBlocking:
		if on, ok := load[int32](c, c.Args[2]); ok {
			d.flags &^= unix.O_NONBLOCK
			if on != 0 {
				d.flags |= unix.O_NONBLOCK
			}
			if w, waits := d.object.(waitable); waits {
				w.changed(d)
			}
			c.Return(0)
		}
	case setSignalling:
		c.ignore("a request for SIGIO (FIOASYNC)")
		c.Return(0)
	case unreadBytes:
		if o, has := d.object.(interface{ available() int }); has {
			answer(c, 2, int32(o.available()))
			return
		}
		if file, is := d.object.(positioned); is && d.object.stat().Mode&unix.S_IFMT == unix.S_IFREG {
			offset, _ := file.seek(0, unix.SEEK_CUR) // that cannot fail
			answer(c, 2, int32(d.object.stat().Size-offset))
			return
		}
		c.Fail(unix.ENOTTY)
	case unix.FICLONE, unix.FICLONERANGE:
		c.decline(c.ioctlName(), unix.EOPNOTSUPP) // as on ext4
	default:
		s, isSocket := d.object.(socket)
		switch {
		case isSocket && request == unix.SIOCOUTQ:
			answer(c, 2, int32(unconfirmedBytes(s)))
		case uint8(request>>8) == 'T' && ioctlNames[uint64(request)] == "": // it is for terminals, and this is none
			c.Fail(unix.ENOTTY)
		case isSocket:
			interfaceIoctl(p, c)
		default:
			c.refuse(c.ioctlName(), unix.ENOTTY)
		}
	}
}

func (c *Call) ioctlName() string {
	request := uint64(uint32(c.Args[1]))
	return "the ioctl " + cmp.Or(ioctlNames[request], fmt.Sprintf("%#x", request))
}

// unconfirmedBytes returns how much of what was written to a socket is still in its queue.
func unconfirmedBytes(s socket) int {
	if t, is := s.(*tcpSocket); is && t.conn != nil {
		return t.conn.Unconfirmed()
	}
	if u, is := s.(*unixStream); is && u.other != nil {
		return u.other.available()
	}
	return 0
}
