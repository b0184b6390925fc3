//go:build linux && (amd64 || arm64)

package linux

import "golang.org/x/sys/unix"

// sysSendfile reads a piece of a file, and sends it as write would. Go falls back to other calls if this one is missing,
// and Java does not.
func sysSendfile(p *Process, c *Call) {
	const mostBytes = 1 << 20
	to, from := p.descriptors.get(c.Int(0)), p.descriptors.get(c.Int(1))
	if p.program.Root == nil {
		c.decline(DescribeCall(c.Number), unix.ENOSYS)
		return
	}
	if to == nil || from == nil || !from.readable() {
		c.Fail(unix.EBADF)
		return
	}
	file, isFile := from.object.(positioned)
	if _, isSocket := to.object.(socket); !isFile || !isSocket {
		c.decline("sendfile other than from a file to a socket", unix.EINVAL)
		return
	}
	off, _ := file.seek(0, unix.SEEK_CUR)
	if c.Args[2] != 0 {
		off = ValueOf[int64](c.In[2])
	}
	if off < 0 {
		c.Fail(unix.EINVAL)
		return
	}
	advance := func(sent int64) {
		if sent > 0 && c.Args[2] != 0 {
			c.Put(c.Args[2], BytesOf(new(off+sent)))
		} else if sent > 0 {
			_, _ = file.seek(off+sent, unix.SEEK_SET) // the offset is valid
		}
		c.Return(sent)
	}
	var data []byte
	reading := c.step(func(n int64) {
		if n <= 0 || len(to.fds) == 0 {
			c.Return(min(n, 0))
			return
		}
		to.object.write(c.step(advance), to, data)
	})
	reading.received = &data
	file.readFrom(reading, from, buffers{{address: 1, bytes: min(c.Args[3], mostBytes)}}, off)
}

func init() { define(unix.SYS_SENDFILE, sysSendfile, None, None, Fixed(8)) }
