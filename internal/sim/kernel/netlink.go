//go:build linux && (amd64 || arm64)

package kernel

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
	answer := func(kind uint16, bodies ...[]byte) {
		var all []byte
		for _, body := range bodies {
			h := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: kind, Flags: unix.NLM_F_MULTI, Seq: request.Seq, Pid: FirstID}
			all = slices.Concat(all, BytesOf(&h), body)
		}
		if len(all) > 0 {
			s.deliver(datagram{from: s.peer(), data: all})
		}
	}
	switch lists := request.Flags&unix.NLM_F_DUMP != 0; {
	case lists && request.Type == unix.RTM_GETLINK:
		answer(unix.RTM_NEWLINK, netlinkInterfaces(s.m)...)
	case lists && request.Type == unix.RTM_GETADDR:
		answer(unix.RTM_NEWADDR, netlinkAddresses(s.m, data[unix.SizeofNlMsghdr])...)
	case lists && request.Type == unix.RTM_GETROUTE:
		answer(unix.RTM_NEWROUTE, netlinkRoutes(s.m.IP, data[unix.SizeofNlMsghdr])...)
	default:
		c.refuse("this netlink request of type "+routingNames.of(int(request.Type)), unix.EOPNOTSUPP)
		return
	}
	answer(unix.NLMSG_DONE, make([]byte, 4))
	c.Return(int64(len(data)))
}

func netlinkInterfaces(m *Machine) (all [][]byte) {
	for _, i := range interfacesOf(m) {
		info := unix.IfInfomsg{Type: i.kind, Index: i.index, Flags: uint32(i.flags)}
		all = append(all, slices.Concat(BytesOf(&info), netlinkAttribute(unix.IFLA_IFNAME, []byte(i.name+"\x00")),
			netlinkAttribute(unix.IFLA_MTU, BytesOf(&i.mtu)), netlinkAttribute(unix.IFLA_ADDRESS, i.hardware[:])))
	}
	return all
}

// netlinkAddresses describes the addresses of one family, or all for AF_UNSPEC.
func netlinkAddresses(m *Machine, family uint8) (all [][]byte) {
	add := func(info unix.IfAddrmsg, ip netip.Addr) {
		if ip.IsLoopback() {
			info.Scope = unix.RT_SCOPE_HOST
		}
		if family == unix.AF_UNSPEC || family == info.Family {
			all = append(all, slices.Concat(BytesOf(&info), netlinkAttribute(unix.IFA_ADDRESS, ip.AsSlice())))
		}
	}
	for _, i := range interfacesOf(m) {
		add(unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(i.prefix.Bits()), Index: uint32(i.index)}, i.prefix.Addr())
	}
	add(unix.IfAddrmsg{Family: unix.AF_INET6, Prefixlen: 128, Index: loopbackIndex}, netip.IPv6Loopback())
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
		netlinkAttribute(unix.RTA_OIF, binary.NativeEndian.AppendUint32(nil, ethernetIndex)))}
}

func netlinkAttribute(kind uint16, value []byte) []byte {
	b := binary.NativeEndian.AppendUint16(nil, uint16(unix.SizeofRtAttr+len(value)))
	b = binary.NativeEndian.AppendUint16(b, kind)
	return slices.Concat(b, value, make([]byte, -len(value)&3))
}
