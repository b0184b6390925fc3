package world

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

func init() {
	kinds[schedule.DNSOutage] = healed(doNothing, doNothing) // guests call Lookup
	kinds[schedule.NewAddress] = healed(beginNewAddress, release)
}

func doNothing(*World, *schedule.Fault, []*Machine) {}

// Lookup must be called when a machine asks for a name, which belongs to some machines or to none. It returns the
// Fault.Answer of the newest outage that affects the lookup, or "".
func Lookup(w *World, by netmodel.Addr, name string, owners []netmodel.Addr) (answer string) {
	involved := func(m *Machine) bool { return m.Addr() == by || slices.Contains(owners, m.Addr()) }
	for _, a := range slices.Backward(w.active) {
		f := a.fault
		spared := by >= netmodel.ClientBase && !f.Clients
		if a.over || f.Kind != schedule.DNSOutage || spared || !slices.ContainsFunc(a.targets, involved) {
			continue
		}
		w.hits[f]++
		tellOfNetwork(w, by, timeline.CannotLookUp+timeline.Printable(name)+": "+f.AnswerText())
		return cmp.Or(f.Answer, schedule.AnswerServfail)
	}
	return ""
}

func tellOfNetwork(w *World, a netmodel.Addr, text string) {
	w.Log(timeline.Mark{Kind: timeline.MarkConnection, Node: uint64(a), Text: text})
}

func beginNewAddress(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.moving = true
	}
	beginStop(w, f, targets)
}

// IP returns the machine's present IPv4 address. Machine n begins with 10.0.0.n, and moves to 10.0.101.n, 10.0.102.n
// and so on.
func (m *Machine) IP() [4]byte {
	const firstSubnet, subnets = 101, 150
	ip := [4]byte{10, 0, 0, byte(m.ID)}
	if m.moves > 0 {
		ip[2] = byte(firstSubnet + (m.moves-1)%subnets)
	}
	return ip
}

// move gives the machine its next address.
func (m *Machine) move() {
	old := ipText(m.IP())
	m.moving = false
	m.moves++
	m.w.Net.Move(m.Addr(), old, ipText(m.IP()))
	tellOfNetwork(m.w, m.Addr(), fmt.Sprintf("%s%s instead of %s", timeline.ReturnsAt, ipText(m.IP()), old))
}

func ipText(ip [4]byte) netmodel.IP {
	return netmodel.IP(fmt.Sprintf("%d.%d.%d.%d", ip[0], ip[1], ip[2], ip[3]))
}
