package netmodel

import "slices"

// noRouteTries is after how many requests for a connection Linux stops looking for a machine. They take three seconds.
const noRouteTries = 2

// Move gives a machine without a process another IP address. Nothing answers at the old one any more, not even with a
// reset, and dialling it ends with ErrNoRoute.
func (n *Net) Move(a Addr, from, to IP) {
	m := n.stack(a)
	for _, c := range slices.Clone(m.conns) {
		c.push() // the process may have closed it a moment ago
		c.forget()
	}
	m.moves++
	m.former = append(slices.DeleteFunc(m.former, func(ip IP) bool { return ip == to }), from)
}

// hasLeft reports whether the machine has given up an address.
func (m *stack) hasLeft(ip IP) bool { return slices.Contains(m.former, ip) }
