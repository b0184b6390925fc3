//go:build linux && (amd64 || arm64)

package binaries

import (
	"net/netip"
	"slices"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// watchNames takes the other machines out of each /etc/hosts if faults can change names, so that programs ask the
// resolver. It is enough that the cluster file lists such a kind: then removing a fault does not change the rest of a run.
func (r *run) watchNames(c *Cluster) {
	unlist := func(kind string) {
		if schedule.ChangesNames(kind) {
			for i := range r.hosts {
				r.hosts[i].Unlisted = true
			}
		}
	}
	for _, kind := range c.faults {
		unlist(kind)
	}
	for _, f := range r.w.Schedule.Faults {
		unlist(f.Kind)
	}
	begins := r.w.Watch.FaultBegins
	r.w.Watch.FaultBegins = func(f *schedule.Fault, targets []*world.Machine, lasts bool, strike *runs.Strike) {
		unlist(f.Kind) // a program may have asked for it
		begins(f, targets, lasts, strike)
	}
}

// updateAddress must be called before a server starts. If it has a new address, that replaces the old one for all
// machines, and in the server's own commands and environment.
func (r *run) updateAddress(m *machine) {
	old := m.host.IP
	ip := netip.AddrFrom4(m.server.IP())
	if ip == old {
		return
	}
	h := &r.hosts[m.server.ID-1]
	h.IP = ip
	h.Former = append(h.Former, old)
	m.host = *h
	moved := *m.Machine // other runs share the original
	moved.Ready = withAddress(moved.Ready, old, ip)
	moved.Versions = slices.Clone(moved.Versions)
	for i := range moved.Versions {
		v := &moved.Versions[i]
		v.Args = withAddress(v.Args, old, ip)
		v.Env = withAddress(v.Env, old, ip)
	}
	m.Machine = &moved
}

// withAddress returns a copy of the words in which one address replaces another.
func withAddress(words []string, old, ip netip.Addr) []string {
	words = slices.Clone(words)
	for i, word := range words {
		words[i] = dottedNumbers.ReplaceAllStringFunc(word, func(found string) string {
			if found == old.String() {
				return ip.String()
			}
			return found
		})
	}
	return words
}
