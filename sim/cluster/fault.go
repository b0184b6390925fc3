package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// kind says what faults of one kind do. Everything else about the kind is in its schedule.Kind.
type kind struct {
	// begin applies a fault to its targets, and end undoes it. If there is nothing to undo, end is nil.
	begin, end func(c *Cluster, f *Fault, targets []*host)
	// healed means that such faults are not undone when the time for faults is over. Instead, healNodes
	// removes their effects on machines and links. What operators have changed stays.
	healed bool
	// apply is set for the kinds that stacked returns. It gives a host the effects of all faults of the
	// kind that are in force on it, and is nil for other kinds.
	apply func(*host)
	// may reports whether a fault may strike this target now. If may is nil, it always may.
	may func(c *Cluster, target *host) bool
}

// kinds has an entry for each schedule.Kind. The files fault_*.go add the entries.
var kinds = map[string]kind{}

// healed returns a kind whose faults need not be undone when the nodes are healed.
func healed(begin, end func(c *Cluster, f *Fault, targets []*host)) kind {
	return kind{begin: begin, end: end, healed: true}
}

// stacked returns a kind that can strike a host several times at once. The function `apply` gives the host
// the effect of all such faults together: see host.under. If there are none, it removes the effect.
func stacked(apply func(*host)) kind {
	each := func(_ *Cluster, _ *Fault, targets []*host) {
		for _, h := range targets {
			apply(h)
		}
	}
	k := healed(each, each)
	k.apply = apply
	return k
}

// applyFaults is called when faults were healed, or when the host has got another disk. It gives the
// host the effects of the stacked faults that are in force on it, and no others.
func (h *host) applyFaults() {
	for _, k := range schedule.Kinds() {
		if apply := kinds[k.Name].apply; apply != nil {
			apply(h)
		}
	}
}

// inflict applies a fault to its targets.
func (c *Cluster) inflict(f *Fault, targets []*host) {
	if kinds[f.Kind].end != nil {
		for _, h := range targets {
			h.faults = append(h.faults, f)
		}
	}
	kinds[f.Kind].begin(c, f, targets)
}

// lift undoes what inflict has done.
func (c *Cluster) lift(f *Fault, targets []*host) {
	for _, h := range targets {
		h.faults = without(h.faults, f)
	}
	kinds[f.Kind].end(c, f, targets)
}

// under returns the faults of a kind that are in force on the host, the oldest first.
func (h *host) under(kind string) (all []*Fault) {
	for _, f := range h.faults {
		if f.Kind == kind {
			all = append(all, f)
		}
	}
	return all
}

// excused reports whether a fault that is in force on the host excuses it.
func (h *host) excused(from schedule.Excuses) bool {
	return slices.ContainsFunc(h.faults, func(f *Fault) bool { return schedule.KindOf(f.Kind).Excuses&from != 0 })
}

// FaultFamily is a group of similar kinds of faults. Reports show them together.
type FaultFamily struct {
	Name  string
	Kinds []string
}

// FaultFamilies returns all kinds of faults by family.
func FaultFamilies() (all []FaultFamily) {
	for _, k := range schedule.Kinds() {
		if len(all) == 0 || all[len(all)-1].Name != k.Family {
			all = append(all, FaultFamily{Name: k.Family})
		}
		last := &all[len(all)-1]
		last.Kinds = append(last.Kinds, k.Name)
	}
	return all
}
