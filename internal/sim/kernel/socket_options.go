//go:build linux && (amd64 || arm64)

package kernel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/netmodel"
)

// socketOptions has what getsockopt tells.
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
	linger := ValueOf[unix.Linger](o.values[socketOption{unix.SOL_SOCKET, unix.SO_LINGER}])
	return linger.Onoff != 0 && linger.Linger == 0
}

// The options that decide when a connection times out.
var (
	keepAlive    = socketOption{unix.SOL_SOCKET, unix.SO_KEEPALIVE}
	keepIdle     = socketOption{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}
	keepInterval = socketOption{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}
	keepCount    = socketOption{unix.IPPROTO_TCP, unix.TCP_KEEPCNT}
	userTimeout  = socketOption{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT}
)

var reusePort = socketOption{unix.SOL_SOCKET, unix.SO_REUSEPORT}

// The options that limit how long a call waits.
var (
	receiveTimeout = socketOption{unix.SOL_SOCKET, unix.SO_RCVTIMEO}
	sendTimeout    = socketOption{unix.SOL_SOCKET, unix.SO_SNDTIMEO}
)

// applyTimeouts must be called when the socket has got other options.
func applyTimeouts(s socket) {
	timeout := func(option socketOption) time.Duration {
		t := ValueOf[unix.Timeval](s.options().values[option])
		limit, _ := timeoutOf(unix.Timespec{Sec: t.Sec, Nsec: t.Usec * 1000}) // 0 if it is not valid
		return limit
	}
	reading, writing := s.sides()
	reading.timeout, writing.timeout = timeout(receiveTimeout), timeout(sendTimeout)
}

// tcpNumbers has the defaults and the limits of Linux for these options.
var tcpNumbers = map[socketOption]struct{ usual, least, most int32 }{
	keepIdle:     {usual: 7200, least: 1, most: 32767},
	keepInterval: {usual: 75, least: 1, most: 32767},
	keepCount:    {usual: 9, least: 1, most: 127},
	userTimeout:  {most: math.MaxInt32},
}

// number returns the value of an option that is an int.
func (o *socketOptions) number(option socketOption) int32 {
	if set := o.values[option]; set != nil {
		return ValueOf[int32](set)
	}
	return tcpNumbers[option].usual
}

// patience returns when a connection with these options gives up.
func (o *socketOptions) patience() netmodel.Patience {
	p := netmodel.Patience{Timeout: time.Duration(o.number(userTimeout)) * time.Millisecond}
	if o.number(keepAlive) != 0 {
		p.Idle = time.Duration(o.number(keepIdle)) * time.Second
		p.Interval = time.Duration(o.number(keepInterval)) * time.Second
		p.Probes = int(o.number(keepCount))
	}
	return p
}

// check returns the error for a value that Linux refuses.
func (option socketOption) check(value []byte) unix.Errno {
	limits, limited := tcpNumbers[option]
	if n := ValueOf[int32](value); limited && (n < limits.least || n > limits.most) {
		return unix.EINVAL
	}
	return 0
}

// obeys reports whether the socket behaves as an option with this value demands.
func (o *socketOptions) obeys(option socketOption, value []byte) bool {
	off := !slices.ContainsFunc(value, func(b byte) bool { return b != 0 })
	switch option {
	case keepAlive, keepIdle, keepInterval, keepCount, userTimeout, receiveTimeout, sendTimeout, socketOption{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}:
		return true
	case reusePort:
		return off || o.kind == unix.SOCK_STREAM
	case socketOption{unix.SOL_SOCKET, unix.SO_BROADCAST}: // Go sets it for UDP; a broadcast fails when it is sent
		return true
	case socketOption{unix.SOL_SOCKET, unix.SO_REUSEADDR}: // TCP always behaves as with it, and UDP as without it
		return off == (o.kind != unix.SOCK_STREAM) || o.family == unix.AF_UNIX
	case socketOption{unix.IPPROTO_TCP, unix.TCP_NODELAY}: // nothing waits for Nagle's algorithm
		return !off
	case socketOption{unix.SOL_SOCKET, unix.SO_LINGER}:
		linger := ValueOf[unix.Linger](value)
		return linger.Onoff == 0 || linger.Linger == 0
	case socketOption{unix.SOL_SOCKET, unix.SO_RCVBUF}, socketOption{unix.SOL_SOCKET, unix.SO_SNDBUF}:
		return false
	}
	return off
}

// socketOptionNames has the names of the options that programs often set, and that are ignored.
var socketOptionNames = map[socketOption]string{
	{unix.SOL_SOCKET, unix.SO_REUSEADDR}: "SO_REUSEADDR",
	{unix.SOL_SOCKET, unix.SO_REUSEPORT}: "SO_REUSEPORT",
	{unix.SOL_SOCKET, unix.SO_LINGER}:    "SO_LINGER with a time",
	{unix.SOL_SOCKET, unix.SO_RCVBUF}:    "SO_RCVBUF",
	{unix.SOL_SOCKET, unix.SO_SNDBUF}:    "SO_SNDBUF",
	{unix.IPPROTO_TCP, unix.TCP_NODELAY}: "TCP_NODELAY set to 0",
	{unix.IPPROTO_TCP, unix.TCP_CORK}:    "TCP_CORK",
	{unix.IPPROTO_IP, unix.IP_TOS}:       "IP_TOS",
	{unix.IPPROTO_IP, unix.IP_TTL}:       "IP_TTL",
	{unix.IPPROTO_IP, unix.IP_PKTINFO}:   "IP_PKTINFO",
}

func (option socketOption) String() string {
	return cmp.Or(socketOptionNames[option], fmt.Sprintf("%d of the level %d", option.name, option.level))
}

func sysSetsockopt(p *Process, c *Call, s socket) {
	if c.Int(1) == unix.IPPROTO_UDP { // programs ask whether Linux splits and joins datagrams for them
		c.Fail(unix.ENOPROTOOPT)
		return
	}
	o, option := s.options(), socketOption{c.Int(1), c.Int(2)}
	if err := option.check(c.In[3]); err != 0 {
		c.Fail(err)
		return
	}
	if !o.obeys(option, c.In[3]) {
		c.ignore("the socket option " + option.String())
	}
	if o.values == nil {
		o.values = map[socketOption][]byte{}
	}
	o.values[option] = slices.Clone(c.In[3])
	applyTimeouts(s)
	if t, is := s.(*tcpSocket); is && t.conn != nil {
		t.conn.SetPatience(o.patience())
	}
	c.Return(0)
}

func sysGetsockopt(p *Process, c *Call, s socket) {
	if c.Int(1) == unix.IPPROTO_UDP {
		c.Fail(unix.ENOPROTOOPT)
		return
	}
	option := socketOption{c.Int(1), c.Int(2)}
	value := s.options().values[option]
	if _, is := tcpNumbers[option]; is {
		value = BytesOf(new(s.options().number(option)))
	}
	if c.Int(1) == unix.SOL_SOCKET {
		value = socketLevelValue(p, s, c.Int(2), value)
	}
	if value == nil {
		value = make([]byte, 4)
	}
	space := addressIn(c, 3)
	space.put(c, value[:min(uint32(len(value)), space.bytes)])
	c.Return(0)
}

// socketLevelValue returns an option of the level SOL_SOCKET, given what the program has set.
func socketLevelValue(p *Process, s socket, name int, set []byte) []byte {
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
			number = 2 * min(ValueOf[int32](set), 1<<29) // Linux doubles it
		}
	case unix.SO_PEERCRED:
		if u, is := s.(*unixStream); is && u.other != nil {
			return BytesOf(&u.other.identity)
		}
		return BytesOf(new(p.identity()))
	default:
		return set
	}
	return BytesOf(&number)
}
