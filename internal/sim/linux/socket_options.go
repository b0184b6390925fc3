//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/native"
)

// socketOptions has what getsockopt tells. Of the options that can be set, only IPV6_V6ONLY and SO_LINGER with no time
// have an effect.
type socketOptions struct {
	family, kind, protocol int
	listens                bool
	values                 map[socketOption][]byte
}

type socketOption struct{ level, name int }

// socketBufferBytes is Linux's default for the buffers of a socket.
const socketBufferBytes = 212992

func (o *socketOptions) options() *socketOptions { return o }

// resets reports whether closing resets the connection.
func (o *socketOptions) resets() bool {
	linger := native.ValueOf[unix.Linger](o.values[socketOption{unix.SOL_SOCKET, unix.SO_LINGER}])
	return linger.Onoff != 0 && linger.Linger == 0
}

func (p *Process) setsockopt(c *native.Call, s socket) {
	if c.Int(1) == unix.IPPROTO_UDP { // programs ask whether Linux splits and joins datagrams for them
		c.Fail(unix.ENOPROTOOPT)
		return
	}
	o := s.options()
	if o.values == nil {
		o.values = map[socketOption][]byte{}
	}
	o.values[socketOption{c.Int(1), c.Int(2)}] = slices.Clone(c.In[3])
	c.Return(0)
}

func (p *Process) getsockopt(c *native.Call, s socket) {
	if c.Int(1) == unix.IPPROTO_UDP {
		c.Fail(unix.ENOPROTOOPT)
		return
	}
	value := s.options().values[socketOption{c.Int(1), c.Int(2)}]
	if c.Int(1) == unix.SOL_SOCKET {
		value = socketLevelValue(s, c.Int(2), value)
	}
	if value == nil {
		value = make([]byte, 4)
	}
	space := addressIn(c, 3)
	space.put(c, value[:min(uint32(len(value)), space.bytes)])
	c.Return(0)
}

// socketLevelValue returns an option of the level SOL_SOCKET, given what the program has set.
func socketLevelValue(s socket, name int, set []byte) []byte {
	var number int32
	switch o := s.options(); name {
	case unix.SO_ERROR:
		number = int32(s.takeError())
	case unix.SO_TYPE:
		number = int32(o.kind)
	case unix.SO_DOMAIN:
		number = int32(o.family)
	case unix.SO_PROTOCOL:
		number = int32(o.protocol)
	case unix.SO_ACCEPTCONN:
		if o.listens {
			number = 1
		}
	case unix.SO_RCVBUF, unix.SO_SNDBUF:
		if number = socketBufferBytes; set != nil {
			number = 2 * min(native.ValueOf[int32](set), 1<<29) // Linux doubles it
		}
	case unix.SO_PEERCRED:
		return native.BytesOf(&unix.Ucred{Pid: ProcessID})
	default:
		return set
	}
	return native.BytesOf(&number)
}
