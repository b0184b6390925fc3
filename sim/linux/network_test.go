//go:build linux && (amd64 || arm64)

package linux

import (
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

func TestPacketsOnlyHaveAWayToMachines(t *testing.T) {
	hosts := []Host{{Name: "a", IP: netip.MustParseAddr("10.0.0.1"), Addr: 1}, {Name: "b", IP: netip.MustParseAddr("10.0.0.2"), Addr: 2}}
	m := &Machine{Config: Config{Host: hosts[0], Hosts: hosts}}
	for _, c := range []struct {
		bound, to, from string
		err             unix.Errno
	}{
		{bound: "0.0.0.0:1", to: "10.0.0.2:1", from: "10.0.0.1"},
		{bound: "[::]:1", to: "0.0.0.0:1", from: "127.0.0.1"},
		{bound: "127.0.0.2:1", to: "10.0.0.1:1", from: "127.0.0.2"},
		{bound: "127.0.0.1:1", to: "10.0.0.2:1", err: unix.EINVAL},
		{bound: "0.0.0.0:1", to: "10.0.0.3:1", err: unix.ENETUNREACH},
		{bound: "[::]:1", to: "[2001:db8::1]:1", err: unix.ENETUNREACH},
	} {
		s := inet{local: netip.MustParseAddrPort(c.bound)}
		if way, err := s.pathTo(m, netip.MustParseAddrPort(c.to)); err != c.err || err == 0 && way.from.String() != c.from {
			t.Errorf("%+v: got the source %v and the error %d", c, way.from, err)
		}
	}
}
