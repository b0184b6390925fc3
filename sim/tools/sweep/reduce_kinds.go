package sweep

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// soften replaces each fault by the mildest kind that still fails. It tries all milder kinds, the mildest first, because
// a failure that survives a pause need not survive the clean stop that lies between a pause and a kill.
func (r *reducer) soften() bool {
	changed := false
	for i := range r.best.Faults {
		milder := milderThan(&r.best.Faults[i])
		at := r.take(len(milder), func(n int) schedule.Schedule {
			return Edited(r.best, func(s *schedule.Schedule) { s.Faults[i] = milder[n] })
		})
		changed = changed || at >= 0
	}
	return changed
}

// lossModes has the values of Fault.Mode, from the one that leaves the most orderly files.
var lossModes = []string{"all", "prefix", "subset", "torn"}

// milderThan returns the faults that can take the place of f, the mildest first.
func milderThan(f *schedule.Fault) (all []schedule.Fault) {
	for kind := schedule.KindOf(f.Kind).Weaker; kind != ""; kind = schedule.KindOf(kind).Weaker {
		all = slices.Concat(converted(kind, f), all)
	}
	if f.Kind == schedule.Clog && f.Direction == "" {
		all = append(all, directed(*f)...)
	}
	if f.Kind == schedule.PowerLoss && !f.LossMode().Chosen() { // a chosen outcome takes the least already
		for _, mode := range lossModes {
			if mode == f.Mode {
				break
			}
			all = append(all, *f)
			all[len(all)-1].Mode = mode
		}
	}
	return all
}

// converted returns the forms that f can have as a fault of another kind. They keep its time and its targets, and omit
// the fields that only the old kind uses.
func converted(kind string, f *schedule.Fault) []schedule.Fault {
	p := schedule.Fault{
		AtNs: f.AtNs, ForNs: f.ForNs, Kind: kind, Nodes: f.Nodes, Role: f.Role, Group: f.Group, Count: f.Count,
		On: f.On, Nth: f.Nth, Where: f.Where, Side: f.Side, DelayNs: f.DelayNs, HoldsSyncs: f.HoldsSyncs, Clients: f.Clients,
	}
	if f.OnConnection() {
		p.Bytes = f.Bytes
	}
	if schedule.KindOf(kind).Damages {
		p.Area = f.Area
	}
	switch kind {
	case schedule.OneWay:
		return directed(p)
	case schedule.Clog:
		if f.Kind == schedule.OneWay {
			p.Direction = cmp.Or(f.Direction, schedule.DirectionOut)
		}
	case schedule.PowerLoss:
		p.Mode = f.Mode
		p.File = f.File
	case schedule.SlowDisk:
		p.LatencyNs = int64(100 * time.Millisecond) // the most that seeds draw
	}
	return []schedule.Fault{p}
}

// directed returns a fault for each direction.
func directed(f schedule.Fault) []schedule.Fault {
	in := f
	f.Direction, in.Direction = schedule.DirectionOut, schedule.DirectionIn
	return []schedule.Fault{f, in}
}
