//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socket is an object of any family of sockets. Addresses are the bytes of a sockaddr. A method that gets a call must
// see to it that the call ends.
type socket interface {
	object
	options() *socketOptions
	sides() (reading, writing *side)
	bind(p *Process, address []byte) unix.Errno
	connect(c *Call, address []byte)
	name() []byte
	// peer returns nil if the socket is not connected.
	peer() []byte
	receive(r receipt)
	// send gets no address if the data is for the peer.
	send(c *Call, data, address []byte, flags int)
	shutdown(reading, writing bool) unix.Errno
	// takeError returns the error that the next call would get otherwise.
	takeError() unix.Errno
}

// acceptor is a socket that can listen.
type acceptor interface {
	listen() unix.Errno
	// accept calls got with the next connection, or fails the call.
	accept(c *Call, got func(socket))
}

// receipt is a call that receives.
type receipt struct {
	call  *Call
	into  buffers
	flags int
	// describe, unless it is nil, tells the program the sender and the flags of what it has received.
	describe func(from []byte, flags int32)
}

// end ends the call with a result.
func (r receipt) end(bytes int, from []byte, flags int32) {
	if r.describe != nil {
		r.describe(from, flags)
	}
	r.call.Return(int64(bytes))
}

// socketFlags may be added to the type of a socket. They equal the flags of open.
const socketFlags = unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC

// onSocket returns the handler of a call whose first argument is a socket.
func onSocket(h func(*Process, *Call, socket)) handler {
	return onDescriptor(func(p *Process, c *Call, d *description) {
		s, is := d.object.(socket)
		if !is {
			c.Fail(unix.ENOTSOCK)
			return
		}
		h(p, c, s)
	})
}

func init() {
	const none, bytes = None, Bytes
	length := Fixed(4)
	define(unix.SYS_SOCKET, sysSocket)
	define(unix.SYS_SOCKETPAIR, sysSocketpair)
	define(unix.SYS_PIPE2, sysPipe2)
	define(unix.SYS_BIND, onSocket(func(p *Process, c *Call, s socket) { c.Fail(s.bind(p, c.In[1])) }), none, bytes)
	define(unix.SYS_CONNECT, onSocket(func(_ *Process, c *Call, s socket) { s.connect(c, c.In[1]) }), none, bytes)
	define(unix.SYS_LISTEN, onSocket(sysListen))
	define(unix.SYS_ACCEPT4, onSocket(sysAccept4), none, none, length)
	define(unix.SYS_SHUTDOWN, onSocket(sysShutdown))
	define(unix.SYS_SETSOCKOPT, onSocket(sysSetsockopt), none, none, none, bytes)
	define(unix.SYS_GETSOCKOPT, onSocket(sysGetsockopt), none, none, none, none, length)
	define(unix.SYS_GETSOCKNAME, onSocket(func(_ *Process, c *Call, s socket) {
		addressIn(c, 1).put(c, s.name())
		c.Return(0)
	}), none, none, length)
	define(unix.SYS_GETPEERNAME, onSocket(sysGetpeername), none, none, length)
	define(unix.SYS_SENDTO, onSocket(func(_ *Process, c *Call, s socket) {
		if !checkFlags(c, s, c.Int(3)) {
			return
		}
		s.send(c, c.In[1], c.In[4], c.Int(3))
	}), none, bytes, none, none, bytes)
	define(unix.SYS_RECVFROM, onSocket(func(_ *Process, c *Call, s socket) {
		if !checkFlags(c, s, c.Int(3)) {
			return
		}
		sender := addressIn(c, 4)
		s.receive(receipt{c, buffers{{c.Args[1], c.Args[2]}}, c.Int(3), func(from []byte, _ int32) { sender.put(c, from) }})
	}), none, none, none, none, none, length)
	define(unix.SYS_SENDMSG, onSocket(sysSendmsg), none, Message)
	define(unix.SYS_SENDMMSG, onSocket(sysSendmmsg))
	define(unix.SYS_RECVMSG, onSocket(sysRecvmsg), none, Header)
}

func sysSocket(p *Process, c *Call) {
	o := socketOptions{family: c.Int(0), kind: c.Int(1) &^ socketFlags, protocol: c.Int(2)}
	internet := o.family == unix.AF_INET || o.family == unix.AF_INET6
	var s socket
	switch {
	case internet && o.kind == unix.SOCK_STREAM && (o.protocol == 0 || o.protocol == unix.IPPROTO_TCP):
		s = newTCP(p.Machine, o.family)
	case internet && o.kind == unix.SOCK_DGRAM && (o.protocol == 0 || o.protocol == unix.IPPROTO_UDP):
		s = newUDP(p.Machine, o.family)
	case internet && o.protocol == unix.IPPROTO_MPTCP: // Go tries this for each listener, and then takes TCP
		c.decline(o.describe(), unix.EPROTONOSUPPORT)
		return
	case o.family == unix.AF_UNIX && o.kind == unix.SOCK_STREAM:
		s = newUnixStream(p.Machine)
	case o.family == unix.AF_UNIX && o.kind == unix.SOCK_DGRAM:
		s = newUnixDatagrams(p.Machine)
	case o.family == unix.AF_NETLINK && o.protocol == unix.NETLINK_ROUTE:
		s = &netlinkSocket{mailbox: mailbox{poller: p.newPoller()}, socketOptions: o}
	default:
		c.refuse(o.describe(), unix.EPROTONOSUPPORT)
		return
	}
	c.Return(p.install(s, unix.O_RDWR|c.Int(1)&socketFlags))
}

// installPair ends a call that returns two descriptors at an address.
func installPair(p *Process, c *Call, address uint64, objects [2]object, flags [2]int) {
	var fds [2]int32
	for i, o := range objects {
		fds[i] = int32(p.install(o, flags[i]))
	}
	if fds[1] < 0 {
		if fds[0] >= 0 {
			p.release(int(fds[0]))
		}
		c.Return(int64(fds[1]))
		return
	}
	c.Put(address, BytesOf(&fds))
	c.Return(0)
}

// mostWaiting limits the backlog of listen, as net.core.somaxconn does.
const mostWaiting = 4096

func sysListen(p *Process, c *Call, s socket) {
	a, can := s.(acceptor)
	if !can {
		c.Fail(unix.EOPNOTSUPP)
		return
	}
	s.options().backlog = int(min(uint32(c.Args[1]), mostWaiting))
	err := a.listen()
	s.options().listens = err == 0
	c.Fail(err)
}

func sysAccept4(p *Process, c *Call, s socket) {
	a, can := s.(acceptor)
	switch _, hasRoom := freeDescriptor(p, 0); {
	case !hasRoom: // the connection goes on waiting
		c.Fail(unix.EMFILE)
	case !can:
		c.Fail(unix.EOPNOTSUPP)
	case !s.options().listens || c.Int(3)&^socketFlags != 0:
		c.Fail(unix.EINVAL)
	default:
		peer := addressIn(c, 1)
		a.accept(c, func(got socket) {
			address := got.peer()
			if t, is := got.(*tcpSocket); is {
				address = t.format(t.remote) // even if a reset has followed
			}
			peer.put(c, address)
			c.Return(p.install(got, unix.O_RDWR|c.Int(3)))
		})
	}
}

func sysShutdown(p *Process, c *Call, s socket) {
	how := c.Int(1)
	if how < unix.SHUT_RD || how > unix.SHUT_RDWR {
		c.Fail(unix.EINVAL)
		return
	}
	c.Fail(s.shutdown(how != unix.SHUT_WR, how != unix.SHUT_RD))
}

func sysGetpeername(p *Process, c *Call, s socket) {
	peer := s.peer()
	if peer == nil {
		c.Fail(unix.ENOTCONN)
		return
	}
	addressIn(c, 1).put(c, peer)
	c.Return(0)
}

// checkFlags reports the flags of a call that sends or receives which the socket lacks. It returns false if the call has failed.
func checkFlags(c *Call, s socket, flags int) bool {
	ignored := unix.MSG_ZEROCOPY | unix.MSG_MORE | unix.MSG_OOB
	if s.options().kind == unix.SOCK_STREAM {
		ignored = unix.MSG_ZEROCOPY | unix.MSG_TRUNC
	}
	switch {
	case flags&unix.MSG_FASTOPEN != 0:
		c.refuse("the flag MSG_FASTOPEN", unix.EOPNOTSUPP)
	case flags&unix.MSG_ERRQUEUE != 0: // the options that would fill this queue are reported
		c.Fail(unix.EAGAIN)
	case flags&ignored != 0:
		c.ignore("the flag " + messageFlagNames.ofBits(flags&ignored))
	}
	return !c.ended
}

func sysSendmsg(p *Process, c *Call, s socket) {
	if !checkFlags(c, s, c.Int(2)) {
		return
	}
	h := ValueOf[messageHeader](c.In[1])
	switch stream, isStream := s.(*unixStream); {
	case h.controlBytes == 0:
	case isStream && stream.other != nil && p.program.Root != nil:
		sendRights(p, c, stream, h)
		return
	case s.options().family == unix.AF_UNIX:
		c.refuse("sending descriptors or credentials over a Unix socket", unix.EOPNOTSUPP)
		return
	default:
		c.ignore("the control messages of sendmsg")
	}
	s.send(c, c.In[4], c.In[2], c.Int(2))
}

// sysSendmmsg is only for UDP, where sending never waits. glibc sends its DNS queries with it.
func sysSendmmsg(p *Process, c *Call, s socket) {
	if _, is := s.(*udpSocket); !is {
		c.refuse("sendmmsg for other protocols than UDP", unix.ENOSYS)
		return
	}
	const entryBytes = unix.SizeofMsghdr + 8 // an mmsghdr ends with the length that was sent, and padding
	var sent, result int64
	for ; sent < int64(min(uint32(c.Args[2]), mostIOVecs)); sent++ {
		entry := c.Args[1] + uint64(sent)*entryBytes
		one := c.step(func(bytes int64) { result = bytes })
		one.Args = [6]uint64{c.Args[0], entry, c.Args[3]}
		result = -int64(unix.EFAULT)
		if one.readInput(1, Message) {
			sysSendmsg(p, one, s)
		}
		if result < 0 {
			break
		}
		c.Put(entry+unix.SizeofMsghdr, BytesOf(new(uint32(result))))
	}
	c.Return(cmp.Or(sent, result))
}

func sysRecvmsg(p *Process, c *Call, s socket) {
	if !checkFlags(c, s, c.Int(2)) {
		return
	}
	h, at := ValueOf[messageHeader](c.In[1]), c.Args[1]
	sender := nameSpace{h.name, at + uint64(unsafe.Offsetof(h.nameBytes)), h.nameBytes}
	s.receive(receipt{c, buffersOf(c.In[3]), c.Int(2), func(from []byte, flags int32) {
		sender.put(c, from)
		var control []byte
		if stream, is := s.(*unixStream); is {
			var cut bool
			if control, cut = receiveRights(p, stream, h.controlBytes, c.Int(2)); cut {
				flags |= unix.MSG_CTRUNC
			}
		}
		c.Put(h.control, control)
		c.Put(at+uint64(unsafe.Offsetof(h.controlBytes)), BytesOf(new(uint64(len(control)))))
		c.Put(at+uint64(unsafe.Offsetof(h.flags)), BytesOf(&flags))
	}})
}

// messageHeader is a msghdr whose pointers are numbers, because they point into the program.
type messageHeader struct {
	name                          uint64
	nameBytes                     uint32
	vectors, vectorCount, control uint64
	controlBytes                  uint64
	flags                         int32
}

// nameSpace is where the program wants a sockaddr and its length.
type nameSpace struct {
	at, lengthAt uint64
	bytes        uint32
}

// addressIn returns the space that an argument and the next one describe.
func addressIn(c *Call, arg int) nameSpace {
	return nameSpace{c.Args[arg], c.Args[arg+1], ValueOf[uint32](c.In[arg+1])}
}

func (s nameSpace) put(c *Call, address []byte) {
	if length := uint32(len(address)); s.at != 0 {
		c.Put(s.at, address[:min(length, s.bytes)])
		c.Put(s.lengthAt, BytesOf(&length))
	}
}
