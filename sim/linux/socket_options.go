//go:build linux && (amd64 || arm64)

package linux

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
	backlog                int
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

// socketOptionNames has the names of the options by their levels.
var socketOptionNames = map[int]names{
	unix.SOL_SOCKET: socketLevelNames, unix.IPPROTO_TCP: tcpLevelNames, unix.IPPROTO_UDP: udpLevelNames,
	unix.IPPROTO_IP: ipLevelNames, unix.IPPROTO_IPV6: ipv6LevelNames,
	unix.SOL_NETLINK: {unix.NETLINK_ADD_MEMBERSHIP: "NETLINK_ADD_MEMBERSHIP", unix.NETLINK_EXT_ACK: "NETLINK_EXT_ACK", unix.NETLINK_GET_STRICT_CHK: "NETLINK_GET_STRICT_CHK"},
}

func (option socketOption) String() string {
	name := socketOptionNames[option.level][uint64(option.name)]
	return "the socket option " + cmp.Or(name, fmt.Sprintf("%d of the level %d", option.name, option.level))
}

// ignoredValues says which values are ignored, for the options of which others work.
var ignoredValues = map[socketOption]string{
	{unix.SOL_SOCKET, unix.SO_LINGER}:    " with a time",
	{unix.IPPROTO_TCP, unix.TCP_NODELAY}: " set to 0",
}

// usualValues has what getsockopt tells about further options before they are set.
var usualValues = map[socketOption][]int32{
	keepAlive: {0}, reusePort: {0}, receiveTimeout: {0, 0, 0, 0}, sendTimeout: {0, 0, 0, 0},

	{unix.SOL_SOCKET, unix.SO_REUSEADDR}:        {0},
	{unix.SOL_SOCKET, unix.SO_BROADCAST}:        {0},
	{unix.SOL_SOCKET, unix.SO_OOBINLINE}:        {0},
	{unix.SOL_SOCKET, unix.SO_LINGER}:           {0, 0},
	{unix.SOL_SOCKET, unix.SO_RCVLOWAT}:         {1},
	{unix.SOL_SOCKET, unix.SO_SNDLOWAT}:         {1},
	{unix.SOL_SOCKET, unix.SO_INCOMING_NAPI_ID}: {0},
	{unix.IPPROTO_TCP, unix.TCP_NODELAY}:        {0},
	{unix.IPPROTO_TCP, unix.TCP_CORK}:           {0},
	{unix.IPPROTO_TCP, unix.TCP_QUICKACK}:       {1},
	{unix.IPPROTO_TCP, unix.TCP_MAXSEG}:         {1448},
	{unix.IPPROTO_IP, unix.IP_TOS}:              {0},
	{unix.IPPROTO_IP, unix.IP_TTL}:              {64},
	{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}:       {0},
	{unix.IPPROTO_IPV6, unix.IPV6_TCLASS}:       {0},
	{unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS}: {64},
}

// usualValue returns an option that was not set. If the simulator does not know it, it says so and returns zeros.
func usualValue(c *Call, s socket, option socketOption) (value []byte) {
	if t, is := s.(*tcpSocket); is && option == (socketOption{unix.IPPROTO_TCP, unix.TCP_INFO}) {
		c.ignore(option.String() + ", except for the state")
		return BytesOf(&unix.TCPInfo{State: t.state()})
	}
	for _, number := range usualValues[option] {
		value = append(value, BytesOf(&number)...)
	}
	if value == nil {
		c.ignore(option.String())
		return make([]byte, 4)
	}
	return value
}

// describe names a kind of socket for a report.
func (o *socketOptions) describe() string {
	var protocols names
	switch o.family {
	case unix.AF_INET, unix.AF_INET6:
		protocols = protocolNames
	case unix.AF_NETLINK:
		protocols = netlinkNames
	}
	return fmt.Sprintf("a socket of family %s, type %s and protocol %s", familyNames.of(o.family), socketTypeNames.of(o.kind), protocols.of(o.protocol))
}

func sysSetsockopt(p *Process, c *Call, s socket) {
	o, option := s.options(), socketOption{c.Int(1), c.Int(2)}
	if option.level == unix.IPPROTO_UDP { // programs ask whether Linux splits and joins datagrams for them
		c.decline(option.String(), unix.ENOPROTOOPT)
		return
	}
	if err := option.check(c.In[3]); err != 0 {
		c.Fail(err)
		return
	}
	switch {
	case o.obeys(option, c.In[3]):
	case option == socketOption{unix.IPPROTO_IP, unix.IP_RECVERR} && o.kind == unix.SOCK_DGRAM: // glibc sets it for each lookup
		p.Declined(option.String())
	default:
		c.ignore(option.String() + ignoredValues[option])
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
	option := socketOption{c.Int(1), c.Int(2)}
	if option.level == unix.IPPROTO_UDP {
		c.decline(option.String(), unix.ENOPROTOOPT)
		return
	}
	value := s.options().values[option]
	if _, is := tcpNumbers[option]; is {
		value = BytesOf(new(s.options().number(option)))
	}
	if c.Int(1) == unix.SOL_SOCKET {
		value = socketLevelValue(p, s, c.Int(2), value)
	}
	if value == nil {
		value = usualValue(c, s, option)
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
