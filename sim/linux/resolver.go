//go:build linux && (amd64 || arm64)

package linux

import (
	"encoding/binary"
	"net/netip"

	"github.com/lockstep-log/lockstep/netmodel"
)

// resolverAddress is where each machine reaches the DNS resolver, as in Docker. The resolver does not occupy the port,
// so a program can be a DNS server itself. It never forwards a query.
var resolverAddress = netip.MustParseAddrPort("127.0.0.11:53")

var resolverIP = netmodel.IP(resolverAddress.Addr().String())

// askResolver sends a datagram to the resolver.
func (s *udpSocket) askResolver(query []byte) {
	m := s.m
	reply := resolver{m: m}.answerQuery(query, true)
	if reply == nil {
		return
	}
	m.Net.Transfer(m.Addr, m.Addr, len(reply), func() {
		if !m.ended && !s.closed {
			s.arrived(netmodel.Datagram{From: netmodel.Endpoint{Addr: m.Addr, Port: resolverAddress.Port()}, FromIP: resolverIP, Data: reply})
		}
	})
}

// resolverEndpoint returns where TCP connections to the resolver are redirected to.
func (m *Machine) resolverEndpoint() netmodel.Endpoint {
	n := &m.network
	if n.resolver == nil {
		accept := func() { resolver{m: m}.serveQueries(n.resolver.Accept()) }
		n.resolver, _ = m.Net.ListenAt(netmodel.Endpoint{Addr: m.Addr}, resolverIP, accept) // it chooses a free port
	}
	return n.resolver.Endpoint()
}

// serveQueries answers the queries on a connection. Each message follows its length (RFC 1035, section 4.2.2).
func (r resolver) serveQueries(conn *netmodel.Conn) {
	var pending []byte
	conn.SetNotify(func() {
		arrived := make([]byte, conn.Available())
		n, _ := conn.Read(arrived) // Ended tells of an error
		pending = append(pending, arrived[:n]...)
		for len(pending) >= 2 {
			end := 2 + int(binary.BigEndian.Uint16(pending))
			if len(pending) < end {
				break
			}
			if reply := r.answerQuery(pending[2:end], false); reply != nil {
				framed := append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...)
				if written, _ := conn.Write(framed); written < len(framed) { // the program does not read its answers
					conn.Abort()
					return
				}
			}
			pending = pending[end:]
		}
		if conn.Ended() {
			conn.Close()
		}
	})
}
