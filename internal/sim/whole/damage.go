package whole

import (
	"slices"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// Damage says how many servers may have their disks damaged or replaced in one run.
type Damage int

// The values of Damage.
const (
	DamageAny      Damage = iota
	DamageMinority        // fewer than half of them
	DamageNone
)

// mostDamaged returns the number of servers whose disks may be damaged.
func (c *Cluster) mostDamaged() int {
	switch c.Damage {
	case DamageMinority:
		return (len(c.Servers) - 1) / 2
	case DamageNone:
		return 0
	default:
		return len(c.Servers)
	}
}

// withoutDamage returns the kinds of faults that damage no disk.
func withoutDamage(kinds []string) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool {
		return schedule.KindOf(kind).Damages || kind == schedule.LostDisk
	})
}

// fewDisks is an atlas that allows damage only on the first servers that faults choose.
type fewDisks struct {
	world.Atlas
	most   int
	chosen []*world.Machine
}

// Allows counts the machine from now on, because the damage may come later, with one of its writes.
func (a *fewDisks) Allows(m *world.Machine, _ string) bool {
	if len(a.chosen) < a.most && !slices.Contains(a.chosen, m) {
		a.chosen = append(a.chosen, m)
	}
	return slices.Contains(a.chosen, m)
}

func (a *fewDisks) MayStray(_ *schedule.Fault, m *world.Machine, file string) bool {
	return a.Allows(m, file)
}
