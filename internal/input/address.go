package input

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// HostPort checks that an address has the form host:port, and that the port is not 0.
func HostPort(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		example := "127.0.0.1:9101"
		if strings.Count(address, ":") > 1 && !strings.Contains(address, "/") {
			// An address with several colons is probably an IPv6 address without brackets or
			// without a port, so show an example with an IPv6 address.
			example = "[::1]:9101"
		}
		return fmt.Errorf("%q is no host:port, as in %s", address, example)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	switch {
	case err != nil || strings.ContainsAny(host, "/ "):
		return fmt.Errorf("%q is no host:port, as in 127.0.0.1:9101", address)
	case n == 0:
		return fmt.Errorf("%q has port 0, which nobody can connect to; name the port", address)
	}
	return nil
}

// Dialable checks an address that other machines will use to connect to this one. It refuses, for
// example, 0.0.0.0 and multicast addresses.
func Dialable(address string) error {
	if err := HostPort(address); err != nil {
		return err
	}
	// This cannot fail, because HostPort has checked the address.
	host, port, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "" || host == "*" || host == "0" || err == nil && ip.IsUnspecified():
		return fmt.Errorf("%q names no machine, so the others cannot connect to it; write the host's name or address, as in 192.0.2.7:%s", address, port)
	case err == nil && (ip.IsMulticast() || ip == netip.AddrFrom4([4]byte{255, 255, 255, 255})):
		return fmt.Errorf("%q is the address of many machines; write that of one, as in 192.0.2.7:%s", address, port)
	case err == nil && ip.Is6() && ip.IsLinkLocalUnicast() && ip.Zone() == "":
		return fmt.Errorf("%q is reached only by naming a network interface, as in [%s%%eth0]:%s; better write an address that all machines know", address, host, port)
	case err != nil && strings.Trim(host, "0123456789.") == "":
		return fmt.Errorf("%q is no IPv4 address, which has four numbers from 0 to 255, as in 192.0.2.7:%s", address, port)
	case err != nil && !hostName.MatchString(host):
		return fmt.Errorf("%q is no host's name, which has letters, digits, hyphens and dots, as in node-1.example.org:%s", address, port)
	}
	return nil
}

// Loopback reports whether only this machine can reach an address.
func Loopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback() || strings.EqualFold(strings.TrimSuffix(host, "."), "localhost")
}

// hostName matches names that resolvers look up: labels with letters of any script, and with
// underscores, which container networks use.
var hostName = regexp.MustCompile(`^[\pL\pN_][\pL\pM\pN_-]*(\.[\pL\pN_][\pL\pM\pN_-]*)*\.?$`)
