//go:build linux && (amd64 || arm64)

package linux

import (
	"golang.org/x/sys/unix"
)

// device passes what a program writes to a function, without making it wait. Standard output is one.
type device struct {
	d       *description // nil while it has no descriptor
	written func(*Process, []byte)
	unread  []byte
	ended   bool // reading finds the end
	readers waiters
}

// deviceRoom is how much a program can write to a device in one turn without waiting.
const deviceRoom = 1 << 20

// openStandard opens the descriptors 0 to 2.
func openStandard(p *Process) {
	p.install(&device{written: func(*Process, []byte) {}, ended: true}, unix.O_RDONLY)
	p.install(standardOutput(p), unix.O_WRONLY)
	p.install(standardOutput(p), unix.O_WRONLY)
}

func standardOutput(p *Process) object { return &device{written: p.Output, ended: true} }

// openDevice ends a call that opens one of Config.Devices.
func openDevice(p *Process, c *Call, flags int, open func(reply func([]byte)) (write func([]byte))) {
	v := &device{}
	write := open(v.reply)
	v.written = func(_ *Process, data []byte) { write(data) }
	c.Return(p.install(v, flags))
}

func (v *device) reply(data []byte) {
	v.unread = append(v.unread, data...)
	if v.d == nil {
		return
	}
	v.readers.retry()
	v.d.starved |= canRead
	v.d.notify(canRead)
}

func (v *device) read(c *Call, d *description, into buffers) {
	v.readers.attempt(c, func() bool {
		switch {
		case len(v.unread) > 0 || v.ended:
			n := into.put(c, v.unread)
			v.unread = v.unread[n:]
			c.Return(int64(n))
		case d.blocks():
			return false
		default:
			c.Fail(unix.EAGAIN)
		}
		return true
	})
}

func (v *device) write(c *Call, d *description, data []byte) {
	v.written(c.process(), data)
	v.changed(d)
	c.Return(int64(len(data)))
}

func (v *device) poll() events {
	if len(v.unread) > 0 || v.ended {
		return canRead | canWrite
	}
	return canWrite
}

func (v *device) changed(d *description) {
	v.d = d
	for _, fd := range d.fds {
		if fd.stream != nil {
			fd.stream.SetRoom(deviceRoom)
		}
	}
}

func (v *device) stat() unix.Stat_t {
	return unix.Stat_t{Mode: unix.S_IFIFO | 0o600, Nlink: 1, Blksize: 4096}
}

func (v *device) close(*description) { v.d = nil }
