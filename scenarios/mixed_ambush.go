package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// drawAmbushes adds faults that strike a node right after it has done something rare, such as proposing a change of
// members. Most of them make this one step fail and leave the process alive, with whatever the failure has left behind.
func drawAmbushes(s *cluster.Schedule, draw *sim.Rand) {
	if !draw.Chance(1, 2) || takesOver(s) {
		return
	}
	kinds := []string{
		cluster.OneWay, cluster.OneWay, cluster.OneWay, cluster.Partition, cluster.Clog, cluster.StallDisk, cluster.Pause,
		cluster.FullDisk, cluster.Stop, cluster.Crash, cluster.PowerLoss,
	}
	planned, every := len(s.Faults), max(draw.Duration(time.Second, 4*time.Second), time.Duration(s.DurationNs/40))
	for at := drawNs(draw, 0, every); at < s.DurationNs-int64(2*time.Second); at += drawNs(draw, 0, 2*every) {
		f := cluster.Fault{
			AtNs: at, Kind: pick(draw, kinds...), On: schedule.OnRare, Nth: 1 + draw.Pick(3), Role: schedule.RoleLeader,
			ForNs: drawNs(draw, 50*time.Millisecond, 1500*time.Millisecond), DelayNs: pick(draw, 0, 0, drawNs(draw, 0, 5*time.Millisecond)),
			Group: 1 + draw.Below(uint64(s.Partitions+s.Unreplicated)),
		}
		switch {
		case draw.Chance(1, 3):
			f.Role, f.Group, f.Nodes = "", 0, anyNode(s, draw)
		case s.Managed && draw.Chance(1, 2):
			f.Group = uint64(s.Partitions) + 1 // the controller
		}
		if f.Kind == cluster.OneWay {
			f.Direction = pick(draw, schedule.DirectionIn, schedule.DirectionOut)
		}
		if planned > 0 && draw.Chance(1, 3) {
			follow(&f, &s.Faults[draw.Pick(planned)], draw)
		}
		s.Faults = append(s.Faults, f)
	}
	slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

// takesOver reports whether a schedule has a takeover. Its simulated operator does not expect that the tool fails for other
// reasons than its own fault names.
func takesOver(s *cluster.Schedule) bool {
	return slices.ContainsFunc(s.Faults, func(f cluster.Fault) bool { return f.Kind == cluster.TakeOver })
}

// follow lets an ambush wait for what another fault causes when it begins or ends, such as the files of a new topic or
// the repair of damage.
func follow(f, other *cluster.Fault, draw *sim.Rand) {
	f.AtNs = other.AtNs + pick(draw, 0, 0, other.ForNs)
	if len(other.Nodes) > 0 {
		f.Role, f.Group, f.Nodes = "", 0, []uint64{pick(draw, other.Nodes...)}
	}
	if draw.Chance(1, 2) {
		f.Kind, f.Direction, f.DelayNs = pick(draw, cluster.PowerLoss, cluster.PowerLoss, cluster.FullDisk), "", 0
		f.On, f.Nth = schedule.OnIO, 1+draw.Pick(1<<draw.Pick(7))
	}
}
