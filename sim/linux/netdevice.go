//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// netInterface is a network interface, as ioctls, netlink, /proc and /sys show it.
type netInterface struct {
	name     string
	index    int32
	kind     uint16
	flags    uint16
	mtu      int32
	hardware [6]byte
	prefix   netip.Prefix // has its IPv4 address
}

// The indexes of the interfaces.
const (
	loopbackIndex = 1
	ethernetIndex = 2
)

func ethernetOf(m *Machine) netInterface {
	return netInterface{
		name: "eth0", index: ethernetIndex, kind: unix.ARPHRD_ETHER, flags: unix.IFF_UP | unix.IFF_RUNNING | unix.IFF_BROADCAST,
		mtu: 1500, hardware: [6]byte(append([]byte{2, 0}, m.IP.AsSlice()...)), prefix: netip.PrefixFrom(m.IP, 16),
	}
}

func interfacesOf(m *Machine) []netInterface {
	loopback := netInterface{
		name: "lo", index: loopbackIndex, kind: unix.ARPHRD_LOOPBACK, flags: unix.IFF_UP | unix.IFF_RUNNING | unix.IFF_LOOPBACK,
		mtu: 65536, prefix: netip.PrefixFrom(loopback4, 8),
	}
	return []netInterface{loopback, ethernetOf(m)}
}

func (i netInterface) mask() (mask [4]byte) {
	binary.BigEndian.PutUint32(mask[:], ^uint32(0)<<(32-i.prefix.Bits()))
	return mask
}

// broadcast returns zeros for the loopback.
func (i netInterface) broadcast() (ip [4]byte) {
	if i.flags&unix.IFF_BROADCAST != 0 {
		for k, b := range i.prefix.Addr().As4() {
			ip[k] = b | ^i.mask()[k]
		}
	}
	return ip
}

// interfaceRequest is an ifreq.
type interfaceRequest struct {
	name  [unix.IFNAMSIZ]byte
	value [24]byte
}

// describe answers an ioctl of netdevice(7) that reads a property.
func (i netInterface) describe(request int) (r interfaceRequest, known bool) {
	address := func(ip [4]byte) []byte { return BytesOf(&unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: ip}) }
	var value []byte
	switch request {
	case unix.SIOCGIFNAME, unix.SIOCGIFINDEX:
		value = BytesOf(&i.index)
	case unix.SIOCGIFFLAGS:
		value = BytesOf(&i.flags)
	case unix.SIOCGIFMTU:
		value = BytesOf(&i.mtu)
	case unix.SIOCGIFADDR, unix.SIOCGIFDSTADDR:
		value = address(i.prefix.Addr().As4())
	case unix.SIOCGIFNETMASK:
		value = address(i.mask())
	case unix.SIOCGIFBRDADDR:
		value = address(i.broadcast())
	case unix.SIOCGIFHWADDR:
		value = slices.Concat(BytesOf(&i.kind), i.hardware[:])
	case unix.SIOCGIFTXQLEN:
		value = BytesOf(new(int32(1000)))
	case unix.SIOCGIFMETRIC, unix.SIOCGIFMAP:
	default:
		return r, false
	}
	copy(r.name[:], i.name)
	copy(r.value[:], value)
	return r, true
}

// interfaceIoctl carries out an ioctl of a socket. Interfaces cannot be changed.
func interfaceIoctl(p *Process, c *Call) {
	request := c.Int(1)
	if request == unix.SIOCGIFCONF {
		listInterfaces(p, c)
		return
	}
	if _, known := ethernetOf(p.Machine).describe(request); !known {
		c.refuse(c.ioctlName(), unix.ENOTTY)
		return
	}
	asked, ok := load[interfaceRequest](c, c.Args[2])
	if !ok {
		return
	}
	for _, i := range interfacesOf(p.Machine) {
		meant := i.name == unix.ByteSliceToString(asked.name[:])
		if request == unix.SIOCGIFNAME {
			meant = i.index == ValueOf[int32](asked.value[:])
		}
		if meant {
			r, _ := i.describe(request)
			answer(c, 2, r)
			return
		}
	}
	c.Fail(unix.ENODEV)
}

// listInterfaces carries out SIOCGIFCONF. Without a buffer, it tells how large that must be.
func listInterfaces(p *Process, c *Call) {
	room, ok := load[struct {
		bytes   int32
		address uint64
	}](c, c.Args[2])
	if !ok {
		return
	}
	var list []byte
	for _, i := range interfacesOf(p.Machine) {
		r, _ := i.describe(unix.SIOCGIFADDR)
		if room.address == 0 || len(list)+len(BytesOf(&r)) <= int(room.bytes) {
			list = append(list, BytesOf(&r)...)
		}
	}
	c.Put(room.address, list)
	answer(c, 2, int32(len(list)))
}
