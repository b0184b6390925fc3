//go:build linux && (amd64 || arm64)

package kernel

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// netlinkSocket lists the interfaces of the machine, their addresses and its routes.
type netlinkSocket struct {
	mailbox
	socketOptions
}

// The indexes of the interfaces.
const (
	loopbackIndex = 1
	ethernetIndex = 2
)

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
		answer(unix.RTM_NEWLINK, netlinkInterfaces(s.m.IP)...)
	case lists && request.Type == unix.RTM_GETADDR:
		answer(unix.RTM_NEWADDR, netlinkAddresses(s.m.IP, data[unix.SizeofNlMsghdr])...)
	case lists && request.Type == unix.RTM_GETROUTE:
		answer(unix.RTM_NEWROUTE, netlinkRoutes(s.m.IP, data[unix.SizeofNlMsghdr])...)
	default:
		c.refuse(fmt.Sprint("a netlink request of type ", request.Type), unix.EOPNOTSUPP)
		return
	}
	answer(unix.NLMSG_DONE, make([]byte, 4))
	c.Return(int64(len(data)))
}

func netlinkInterfaces(ip netip.Addr) [][]byte {
	describe := func(info unix.IfInfomsg, name string, mtu uint32, hardware []byte) []byte {
		info.Flags |= unix.IFF_UP | unix.IFF_RUNNING
		return slices.Concat(BytesOf(&info), netlinkAttribute(unix.IFLA_IFNAME, []byte(name+"\x00")),
			netlinkAttribute(unix.IFLA_MTU, BytesOf(&mtu)), netlinkAttribute(unix.IFLA_ADDRESS, hardware))
	}
	loopback := unix.IfInfomsg{Type: unix.ARPHRD_LOOPBACK, Index: loopbackIndex, Flags: unix.IFF_LOOPBACK}
	ethernet := unix.IfInfomsg{Type: unix.ARPHRD_ETHER, Index: ethernetIndex, Flags: unix.IFF_BROADCAST}
	return [][]byte{
		describe(loopback, "lo", 65536, make([]byte, 6)),
		describe(ethernet, "eth0", 1500, append([]byte{2, 0}, ip.AsSlice()...)),
	}
}

// netlinkAddresses describes the addresses of one family, or all for AF_UNSPEC.
func netlinkAddresses(ip netip.Addr, family uint8) (all [][]byte) {
	add := func(info unix.IfAddrmsg, ip netip.Addr) {
		if family == unix.AF_UNSPEC || family == info.Family {
			all = append(all, slices.Concat(BytesOf(&info), netlinkAttribute(unix.IFA_ADDRESS, ip.AsSlice())))
		}
	}
	add(unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: 8, Scope: unix.RT_SCOPE_HOST, Index: loopbackIndex}, loopback4)
	add(unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: 16, Index: ethernetIndex}, ip)
	add(unix.IfAddrmsg{Family: unix.AF_INET6, Prefixlen: 128, Scope: unix.RT_SCOPE_HOST, Index: loopbackIndex}, netip.IPv6Loopback())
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
