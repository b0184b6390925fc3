package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// aim adjusts a finished schedule, so that its limits and its damage have an effect. Faults that are drawn independently
// of each other and of the load often have none, and their oracles then have nothing to judge.
func aim(s *cluster.Schedule, draw *sim.Rand) {
	if e := &s.Engine; e.JournalMaxBytes > 0 && draw.Chance(4, 5) {
		e.JournalMaxBytes = 8 * e.JournalFileBytes // a short run does not come close to a higher limit
	}
	aimTransactions(s)
	aimSizeLimits(s)
	aimSnapshot(s)
	aimDamage(s, draw)
	slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

// firstFault returns the earliest fault that matches, or nil.
func firstFault(s *cluster.Schedule, matches func(cluster.Fault) bool) *cluster.Fault {
	if i := slices.IndexFunc(s.Faults, matches); i >= 0 {
		return &s.Faults[i]
	}
	return nil
}

// aimTransactions delays the faults of a short run with transactions, so that the members of their group own partitions
// first. Only then do transactions commit offsets.
func aimTransactions(s *cluster.Schedule) {
	const joining = int64(2500 * time.Millisecond)
	if s.Workload.TransactionalIDs == 0 || s.DurationNs > int64(shortRun) {
		return
	}
	s.DurationNs += joining
	for i := range s.Faults {
		s.Faults[i].AtNs += joining
	}
}

// aimSizeLimits lets large batches meet the lower limit of a follower. The first limit of each kind comes before most
// other faults, while the cluster still works.
func aimSizeLimits(s *cluster.Schedule) {
	const early = int64(2 * time.Second)
	w := &s.Workload
	if w.LargePPM == 0 {
		return
	}
	w.Producers = min(w.Producers, w.Clients/3) // idempotent producers send no large batches
	w.AssignedIDs, w.LargePPM = min(w.AssignedIDs, w.Producers), max(w.LargePPM, 400_000)
	if s.Replication == 1 {
		return
	}
	if f := firstFault(s, func(f cluster.Fault) bool { return f.Kind == cluster.FrameLimit }); f != nil {
		f.AtNs, f.ForNs, f.Role, f.Group, f.Nodes = early, max(f.ForNs, s.DurationNs/3), schedule.RoleFollower, 1, nil
	}
	if f := firstFault(s, func(f cluster.Fault) bool { return f.Kind == cluster.BatchLimit && f.Bytes > 0 }); f != nil {
		f.AtNs, f.ForNs, f.Role, f.Group, f.Nodes = early, int64(50*time.Millisecond), schedule.RoleFollower, 1, nil
	}
}

// aimSnapshot makes sure that the first snapshot of a disk is restored during the load. Other damage until then is left
// out, because the atlas would then spare the disk.
func aimSnapshot(s *cluster.Schedule) {
	first := firstFault(s, func(f cluster.Fault) bool { return f.Kind == cluster.OldCopy && f.Running })
	if first == nil {
		return
	}
	at, met := first.AtNs, first.AtNs+first.ForNs+int64(2*time.Second)
	s.DurationNs = max(s.DurationNs, met)
	s.Faults = slices.DeleteFunc(s.Faults, func(f cluster.Fault) bool {
		otherCopy := f.Kind == cluster.OldCopy && (!f.Running || f.AtNs != at)
		return f.AtNs < met && (damagesFiles(f) || f.Kind == cluster.LostDisk || otherCopy)
	})
}

func damagesFiles(f cluster.Fault) bool { return schedule.KindOf(f.Kind).Damages }

// aimDamage adds rot in segments to runs that damage files. A segment must be repaired, whereas journals, indexes
// and checkpoints are mostly replaced before anybody reads them.
func aimDamage(s *cluster.Schedule, draw *sim.Rand) {
	first, e := firstFault(s, damagesFiles), &s.Engine
	if first == nil || s.Beyond || e.ScrubBytesPerSecond == 0 {
		return
	}
	e.SegmentBytes = min(e.SegmentBytes, max(1<<10, 4*int64(s.Workload.ValueBytes))) // the scrub reads only finished segments
	// The atlas decides on which nodes there is rot. In a managed cluster it allows only one, so the rot comes after the first
	// damage, unless that is so late that the run may use up its events before.
	rot := cluster.Fault{AtNs: min(first.AtNs, int64(10*time.Second)), Kind: cluster.Rot, Area: schedule.AreaSegment, Sectors: 1, Role: schedule.RoleAll}
	if rot.AtNs < first.AtNs && len(first.Nodes) > 0 {
		rot.Role, rot.Nodes = "", first.Nodes
	}
	for range 4 {
		if rot.AtNs += drawNs(draw, 200*time.Millisecond, 3*time.Second); rot.AtNs < s.DurationNs {
			s.Faults = append(s.Faults, rot)
		}
	}
	for _, left := range []time.Duration{time.Second, time.Millisecond} { // by then, most replicas that were replaced have segments again
		rot.AtNs, rot.Role, rot.Nodes = s.DurationNs-int64(left), schedule.RoleAll, nil
		s.Faults = append(s.Faults, rot)
	}
}
