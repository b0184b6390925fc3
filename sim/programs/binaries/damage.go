package binaries

import (
	"bytes"
	"path"
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Damage says how many servers may have their disks damaged or replaced in one run.
type Damage int

// The values of Damage.
const (
	DamageAny      Damage = iota
	DamageMinority        // fewer than half of those that keep running
	DamageNone
)

// mostDamaged returns the number of servers whose disks may be damaged.
func (c *Cluster) mostDamaged() int {
	switch c.Damage {
	case DamageMinority:
		lasting := slices.DeleteFunc(slices.Clone(c.Servers), func(m Machine) bool { return m.Once })
		return (len(lasting) - 1) / 2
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

// ownFiles is an atlas that spares the files which a server was given, until it changes them. They are mostly its
// configuration and its programs, and no server promises to work with damaged ones.
type ownFiles struct {
	world.Atlas
	servers []Machine
	isCopy  func(m *world.Machine, file string) bool // of a real file or one of the image, as chown makes it
}

func (a ownFiles) Sectors(f *schedule.Fault, m *world.Machine, file string) []world.Sector {
	if a.isCopy(m, file) {
		return nil
	}
	for _, given := range a.servers[m.ID-1].Files {
		if path.Clean("/" + given.Path)[1:] != file {
			continue
		}
		if now, _ := m.Device().ReadRaw(file); bytes.Equal(now, given.Data) {
			return nil
		}
	}
	return a.Atlas.Sectors(f, m, file)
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
