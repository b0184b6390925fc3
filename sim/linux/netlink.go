//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// netlinkSocket lists the interfaces of the machine, their addresses and its routes.
type netlinkSocket struct {
	mailbox
	socketOptions
}

func (s *netlinkSocket) bind(*Process, []byte) unix.Errno { return 0 }

func (s *netlinkSocket) connect(c *Call, _ []byte) { c.Return(0) }

func (s *netlinkSocket) name() []byte {
	return BytesOf(&unix.RawSockaddrNetlink{Family: unix.AF_NETLINK, Pid: FirstID})
}

func (s *netlinkSocket) peer() []byte {
	return BytesOf(&unix.RawSockaddrNetlink{Family: unix.AF_NETLINK})
}

func (s *netlinkSocket) shutdown(_, _ bool) unix.Errno { return unix.EOPNOTSUPP }

func (s *netlinkSocket) close(*description) { s.abandon() }

func (s *netlinkSocket) write(c *Call, _ *description, data []byte) { s.send(c, data, nil, 0) }

func (s *netlinkSocket) send(c *Call, data, _ []byte, _ int) {
	if len(data) <= unix.SizeofNlMsghdr {
		c.Fail(unix.EINVAL)
		return
	}
	request := ValueOf[unix.NlMsghdr](data)
	body := data[unix.SizeofNlMsghdr:]
	switch lists := request.Flags&unix.NLM_F_DUMP != 0; {
	case lists && request.Type == unix.RTM_GETLINK:
		s.list(request, unix.RTM_NEWLINK, netlinkInterfaces(s.m))
	case lists && request.Type == unix.RTM_GETADDR:
		s.list(request, unix.RTM_NEWADDR, netlinkAddresses(s.m, body[0]))
	case lists && request.Type == unix.RTM_GETROUTE:
		s.list(request, unix.RTM_NEWROUTE, netlinkRoutes(s.m.IP, body[0]))
	case request.Type == unix.RTM_GETLINK && len(body) >= unix.SizeofIfInfomsg:
		s.acknowledge(request, s.findInterface(request, body))
	case request.Type == unix.RTM_GETROUTE && len(body) >= unix.SizeofRtMsg:
		s.acknowledge(request, s.findRoute(request, body))
	default:
		s.m.Refused("this netlink request of type "+routingNames.of(int(request.Type)), c.caller)
		s.acknowledge(request, unix.EOPNOTSUPP)
	}
	c.Return(int64(len(data)))
}

// reply delivers one datagram with a message for each body.
func (s *netlinkSocket) reply(request unix.NlMsghdr, kind, flags uint16, bodies ...[]byte) {
	var all []byte
	for _, body := range bodies {
		h := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: kind, Flags: flags, Seq: request.Seq, Pid: FirstID}
		all = slices.Concat(all, BytesOf(&h), body)
	}
	if len(all) > 0 {
		s.deliver(datagram{from: s.peer(), data: all})
	}
}

func (s *netlinkSocket) list(request unix.NlMsghdr, kind uint16, bodies [][]byte) {
	s.reply(request, kind, unix.NLM_F_MULTI, bodies...)
	s.reply(request, unix.NLMSG_DONE, unix.NLM_F_MULTI, make([]byte, 4))
}

// acknowledge delivers an error, or a success if the request asks for that.
func (s *netlinkSocket) acknowledge(request unix.NlMsghdr, err unix.Errno) {
	if err != 0 || request.Flags&unix.NLM_F_ACK != 0 {
		s.reply(request, unix.NLMSG_ERROR, unix.NLM_F_CAPPED, BytesOf(&unix.NlMsgerr{Error: -int32(err), Msg: request}))
	}
}

// findInterface replies with the interface that has an index or a name.
func (s *netlinkSocket) findInterface(request unix.NlMsghdr, body []byte) unix.Errno {
	index := ValueOf[unix.IfInfomsg](body).Index
	name := unix.ByteSliceToString(findAttribute(body[unix.SizeofIfInfomsg:], unix.IFLA_IFNAME))
	at := slices.IndexFunc(interfacesOf(s.m), func(i netInterface) bool { return i.index == index || (index == 0 && i.name == name) })
	if at < 0 {
		return unix.ENODEV
	}
	s.reply(request, unix.RTM_NEWLINK, 0, netlinkInterfaces(s.m)[at])
	return 0
}

// findRoute replies with the interface and the source address for a destination.
func (s *netlinkSocket) findRoute(request unix.NlMsghdr, body []byte) unix.Errno {
	to, valid := netip.AddrFromSlice(findAttribute(body[unix.SizeofRtMsg:], unix.RTA_DST))
	if !valid {
		return unix.EINVAL
	}
	way, err := new(inet).pathTo(s.m, netip.AddrPortFrom(to, 0))
	if err != 0 {
		return err
	}
	route := unix.RtMsg{Family: body[0], Dst_len: uint8(to.BitLen()), Table: unix.RT_TABLE_MAIN, Type: unix.RTN_UNICAST, Flags: unix.RTM_F_CLONED}
	index := int32(ethernetIndex)
	if way.from.IsLoopback() || way.from == to {
		route.Type = unix.RTN_LOCAL
		index = loopbackIndex
	}
	s.reply(request, unix.RTM_NEWROUTE, 0, slices.Concat(BytesOf(&route), netlinkAttribute(unix.RTA_DST, to.AsSlice()),
		netlinkAttribute(unix.RTA_OIF, BytesOf(&index)), netlinkAttribute(unix.RTA_PREFSRC, way.from.AsSlice())))
	return 0
}

func netlinkInterfaces(m *Machine) (all [][]byte) {
	const up = 6 // IF_OPER_UP
	for _, i := range interfacesOf(m) {
		info := unix.IfInfomsg{Type: i.kind, Index: i.index, Flags: uint32(i.flags)}
		all = append(all, slices.Concat(BytesOf(&info), netlinkAttribute(unix.IFLA_IFNAME, []byte(i.name+"\x00")),
			netlinkAttribute(unix.IFLA_MTU, BytesOf(&i.mtu)), netlinkAttribute(unix.IFLA_ADDRESS, i.hardware[:]),
			netlinkAttribute(unix.IFLA_OPERSTATE, []byte{up})))
	}
	return all
}

// netlinkAddresses describes the addresses of one family, or all for AF_UNSPEC.
func netlinkAddresses(m *Machine, family uint8) (all [][]byte) {
	add := func(info unix.IfAddrmsg, ip netip.Addr, label []byte) {
		info.Flags = unix.IFA_F_PERMANENT
		if ip.IsLoopback() {
			info.Scope = unix.RT_SCOPE_HOST
		}
		if family == unix.AF_UNSPEC || family == info.Family {
			all = append(all, slices.Concat(BytesOf(&info), netlinkAttribute(unix.IFA_ADDRESS, ip.AsSlice()), label))
		}
	}
	for _, i := range interfacesOf(m) {
		label := netlinkAttribute(unix.IFA_LABEL, []byte(i.name+"\x00"))
		add(unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(i.prefix.Bits()), Index: uint32(i.index)}, i.prefix.Addr(), label)
	}
	add(unix.IfAddrmsg{Family: unix.AF_INET6, Prefixlen: 128, Index: loopbackIndex}, netip.IPv6Loopback(), nil)
	return all
}

// netlinkRoutes describes the route to the other machines. There is no default route.
func netlinkRoutes(ip netip.Addr, family uint8) [][]byte {
	if family != unix.AF_UNSPEC && family != unix.AF_INET {
		return nil
	}
	route := unix.RtMsg{
		Family: unix.AF_INET, Dst_len: 16, Table: unix.RT_TABLE_MAIN, Protocol: unix.RTPROT_KERNEL, Scope: unix.RT_SCOPE_LINK, Type: unix.RTN_UNICAST,
	}
	return [][]byte{slices.Concat(BytesOf(&route), netlinkAttribute(unix.RTA_DST, netip.PrefixFrom(ip, 16).Masked().Addr().AsSlice()),
		netlinkAttribute(unix.RTA_OIF, binary.NativeEndian.AppendUint32(nil, ethernetIndex)), netlinkAttribute(unix.RTA_PREFSRC, ip.AsSlice()))}
}

func netlinkAttribute(kind uint16, value []byte) []byte {
	b := binary.NativeEndian.AppendUint16(nil, uint16(unix.SizeofRtAttr+len(value)))
	b = binary.NativeEndian.AppendUint16(b, kind)
	return slices.Concat(b, value, make([]byte, -len(value)&3))
}

// findAttribute returns the value of an attribute in a list, or nil.
func findAttribute(list []byte, kind uint16) []byte {
	for len(list) >= unix.SizeofRtAttr {
		a := ValueOf[unix.RtAttr](list)
		length := int(a.Len)
		if length < unix.SizeofRtAttr || length > len(list) {
			break
		}
		if a.Type == kind {
			return list[unix.SizeofRtAttr:length]
		}
		list = list[min((length+3)&^3, len(list)):]
	}
	return nil
}
