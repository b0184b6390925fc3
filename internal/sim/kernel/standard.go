//go:build linux && (amd64 || arm64)

package kernel

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// device passes what a program writes to a function, without making it wait. Standard output is one.
type device struct {
	p       *Process
	d       *description // nil while it has no descriptor
	written func([]byte)
	unread  []byte
	ended   bool     // reading finds the end
	readers []func() // calls that wait for bytes
}

// deviceRoom is how much a program can write to a device in one turn without waiting.
const deviceRoom = 1 << 20

// openStandard opens the descriptors 0 to 2.
func (p *Process) openStandard() {
	p.install(&device{p: p, written: func([]byte) {}, ended: true}, unix.O_RDONLY)
	p.install(p.standardOutput(), unix.O_WRONLY)
	p.install(p.standardOutput(), unix.O_WRONLY)
}

func (p *Process) standardOutput() object { return &device{p: p, written: p.Output, ended: true} }

// openDevice ends a call that opens one of Machine.Devices.
func (p *Process) openDevice(c *native.Call, flags int, open func(reply func([]byte)) (write func([]byte))) {
	v := &device{p: p}
	v.written = open(v.reply)
	c.Return(p.install(v, flags))
}

func (v *device) reply(data []byte) {
	v.unread = append(v.unread, data...)
	if v.d == nil {
		return
	}
	readers := v.readers
	v.readers = nil
	for _, again := range readers {
		again()
	}
	for _, fd := range v.d.fds {
		v.p.program.Stream(fd).Readable()
	}
}

func (v *device) read(c *native.Call, d *description, into buffers) {
	switch {
	case len(v.unread) > 0 || v.ended:
		n := into.put(c, v.unread)
		v.unread = v.unread[n:]
		c.Return(int64(n))
	case d.blocks():
		v.readers = append(v.readers, func() { v.read(c, d, into) })
	default:
		c.Fail(unix.EAGAIN)
	}
}

func (v *device) write(c *native.Call, d *description, data []byte) {
	v.written(data)
	v.changed(d)
	c.Return(int64(len(data)))
}

func (v *device) changed(d *description) {
	v.d = d
	for _, fd := range d.fds {
		v.p.program.Stream(fd).SetRoom(deviceRoom)
	}
}

func (v *device) stat() unix.Stat_t {
	return unix.Stat_t{Mode: unix.S_IFIFO | 0o600, Nlink: 1, Blksize: 4096}
}

func (v *device) leaving(*description, int) {}

func (v *device) close(*description) { v.d = nil }
