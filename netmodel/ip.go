package netmodel

import "strings"

// IP is one of the addresses that a machine has, in its usual form, such as "127.0.0.1". Listeners and sockets may also
// be at several of them.
type IP string

// These values stand for several addresses of a machine.
const (
	AllIPs  IP = ""
	AllIPv4 IP = "0.0.0.0"
	AllIPv6 IP = "::"
)

// covers reports whether something that is bound to ip gets what is sent to the other address.
func (ip IP) covers(other IP) bool {
	v6 := strings.Contains(string(other), ":")
	return ip == other || ip == AllIPs || ip == AllIPv4 && !v6 || ip == AllIPv6 && v6
}

// binding is where on its machine a listener or a socket is.
type binding struct {
	ip   IP
	port uint16
}

// gets reports whether packets for the other binding arrive here.
func (b binding) gets(other binding) bool { return b.port == other.port && b.ip.covers(other.ip) }

// overlaps reports whether both cannot exist together.
func (b binding) overlaps(other binding) bool { return b.gets(other) || other.gets(b) }

func first[T any](all []*T, matches func(*T) bool) *T {
	for _, one := range all {
		if matches(one) {
			return one
		}
	}
	return nil
}
