//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// addNetworkTexts adds /proc/net and /sys/class/net. The counters of traffic are 0.
func addNetworkTexts(texts map[string]func() string, p *Process) {
	folder := p.ownDirectory() + "/net/"
	texts[folder+"tcp"] = func() string { return inetTable(p.Machine, unix.AF_INET, unix.SOCK_STREAM) }
	texts[folder+"tcp6"] = func() string { return inetTable(p.Machine, unix.AF_INET6, unix.SOCK_STREAM) }
	texts[folder+"udp"] = func() string { return inetTable(p.Machine, unix.AF_INET, unix.SOCK_DGRAM) }
	texts[folder+"udp6"] = func() string { return inetTable(p.Machine, unix.AF_INET6, unix.SOCK_DGRAM) }
	texts[folder+"unix"] = func() string { return unixTable(p.Machine) }
	texts[folder+"dev"] = func() string { return deviceTable(p.Machine) }
	texts[folder+"route"] = func() string { return routeTable(p.Machine) }
	texts[folder+"if_inet6"] = fixedText("00000000000000000000000000000001 01 80 10 80       lo\n")
	texts[folder+"netstat"] = fixedText("IpExt: InOctets OutOctets\nIpExt: 0 0\n")
	texts[folder+"snmp"] = fixedText(protocolCounters)
	texts[folder+"sockstat"] = func() string { return socketCounts(p.Machine) }
	for _, i := range interfacesOf(p.Machine) {
		folder := "sys/class/net/" + i.name + "/"
		texts[folder+"address"] = func() string { return strings.ReplaceAll(fmt.Sprintf("% x\n", i.hardware), " ", ":") }
		texts[folder+"ifindex"] = fixedText(fmt.Sprintln(i.index))
		texts[folder+"mtu"] = fixedText(fmt.Sprintln(i.mtu))
		texts[folder+"operstate"] = fixedText("up\n")
	}
}

const protocolCounters = `Ip: Forwarding DefaultTTL InReceives InHdrErrors InAddrErrors ForwDatagrams InUnknownProtos InDiscards InDelivers OutRequests
Ip: 2 64 0 0 0 0 0 0 0 0
Tcp: RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens AttemptFails EstabResets CurrEstab InSegs OutSegs RetransSegs InErrs OutRsts
Tcp: 1 200 120000 -1 0 0 0 0 0 0 0 0 0 0
Udp: InDatagrams NoPorts InErrors OutDatagrams RcvbufErrors SndbufErrors
Udp: 0 0 0 0 0 0
`

func socketCounts(m *Machine) string {
	all := 0
	inUse := map[int]int{}
	for _, family := range []int{unix.AF_INET, unix.AF_INET6, unix.AF_UNIX} {
		eachSocket(m, family, func(s socket, _ *Process) {
			all++
			if family == unix.AF_INET && inetColumns(s) != "" {
				inUse[s.options().kind]++
			}
		})
	}
	const text = "sockets: used %d\nTCP: inuse %d orphan 0 tw 0 alloc %[2]d mem 0\nUDP: inuse %d mem 0\n"
	return fmt.Sprintf(text, all, inUse[unix.SOCK_STREAM], inUse[unix.SOCK_DGRAM])
}

func deviceTable(m *Machine) string {
	text := []byte("Inter-|   Receive                                                |  Transmit\n" +
		" face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed\n")
	for _, i := range interfacesOf(m) {
		text = fmt.Appendf(text, "%6s:%s\n", i.name, strings.Repeat("       0", 16))
	}
	return string(text)
}

func routeTable(m *Machine) string {
	i := ethernetOf(m)
	mask := i.mask()
	return "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n" +
		fmt.Sprintf("%s\t%s\t00000000\t0001\t0\t0\t0\t%s\t0\t0\t0\n", i.name, hexWords(i.prefix.Masked().Addr().AsSlice()), hexWords(mask[:]))
}

// hexWords returns an IP address as /proc/net has it.
func hexWords(ip []byte) (text []byte) {
	for word := range slices.Chunk(ip, 4) {
		text = fmt.Appendf(text, "%08X", ValueOf[uint32](word))
	}
	return text
}

// eachSocket visits the sockets of a family that are open, each with the oldest process that has it.
func eachSocket(m *Machine, family int, visit func(socket, *Process)) {
	seen := map[socket]bool{}
	for _, p := range m.processes {
		for _, fd := range p.descriptors {
			if fd == nil {
				continue
			}
			if s, is := fd.object.(socket); is && s.options().family == family && !seen[s] {
				seen[s] = true
				visit(s, p)
			}
		}
	}
}

// state returns the state of TCP. BPF's constants have the numbers that all of Linux uses.
func (s *tcpSocket) state() uint8 {
	switch {
	case s.listener != nil:
		return unix.BPF_TCP_LISTEN
	case s.dialling:
		return unix.BPF_TCP_SYN_SENT
	case s.conn == nil || s.conn.Broken():
		return unix.BPF_TCP_CLOSE
	}
	switch _, writes := s.conn.Room(); {
	case writes && s.conn.Ended():
		return unix.BPF_TCP_CLOSE_WAIT
	case writes:
		return unix.BPF_TCP_ESTABLISHED
	case s.conn.Ended():
		return unix.BPF_TCP_CLOSE
	}
	return unix.BPF_TCP_FIN_WAIT2
}

// columns returns the addresses, the state and the queues of a socket for its line in /proc/net.
func (s *inet) columns(state uint8, unconfirmed, unread int) string {
	show := func(a netip.AddrPort) string {
		ip := a.Addr().As16()
		if s.family == unix.AF_INET {
			return fmt.Sprintf("%s:%04X", hexWords(ip[12:]), a.Port())
		}
		return fmt.Sprintf("%s:%04X", hexWords(ip[:]), a.Port())
	}
	return fmt.Sprintf("%s %s %02X %08X:%08X", show(s.local), show(s.remote), state, unconfirmed, unread)
}

// inetColumns returns "" for a socket that Linux does not list.
func inetColumns(s socket) string {
	switch s := s.(type) {
	case *tcpSocket:
		if s.listener != nil {
			return s.columns(s.state(), 0, s.listener.Waiting())
		}
		if s.state() != unix.BPF_TCP_CLOSE {
			return s.columns(s.state(), unconfirmedBytes(s), s.available())
		}
	case *udpSocket:
		if s.remote.IsValid() {
			return s.columns(unix.BPF_TCP_ESTABLISHED, 0, s.bytes)
		}
		if s.port != nil {
			return s.columns(unix.BPF_TCP_CLOSE, 0, s.bytes)
		}
	}
	return ""
}

func inetTable(m *Machine, family, kind int) string {
	lines := []string{"  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"}
	eachSocket(m, family, func(s socket, p *Process) {
		if columns := inetColumns(s); columns != "" && s.options().kind == kind {
			const line = "%4d: %s 00:00000000 00000000 %5d        0 %d 1 0000000000000000 0\n"
			lines = append(lines, fmt.Sprintf(line, len(lines)-1, columns, p.user.effective(), s.stat().Ino))
		}
	})
	return strings.Join(lines, "")
}

func unixTable(m *Machine) string {
	const acceptsFlag, unconnected, connected = 0x10000, 1, 3
	text := []byte("Num       RefCount Protocol Flags    Type St Inode Path\n")
	eachSocket(m, unix.AF_UNIX, func(s socket, _ *Process) {
		o := s.options()
		state := unconnected
		if s.peer() != nil {
			state = connected
		}
		text = fmt.Appendf(text, "0000000000000000: 00000002 00000000 %08X %04X %02X %5d", bitOf(o.listens)*acceptsFlag, o.kind, state, s.stat().Ino)
		if name, _ := unixPath(s.name()); name != "" {
			text = append(text, " "+strings.ReplaceAll(name, "\x00", "@")...)
		}
		text = append(text, '\n')
	})
	return string(text)
}

// socketLink returns what readlink tells about a socket in /proc/self/fd, or nil for any other file. By it, programs find
// the owners of the sockets in /proc/net.
func (s *special) socketLink() []byte {
	if s == nil || s.same == nil {
		return nil
	}
	if _, is := s.same.object.(socket); !is {
		return nil
	}
	return fmt.Appendf(nil, "socket:[%d]", s.same.object.stat().Ino)
}
