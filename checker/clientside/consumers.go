package clientside

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var (
	ownerTime = excuse.Declare(excuse.Excuse{
		Name: "new-owner", Oracles: []string{checker.GroupProgress},
		When: "the group has only just changed for the last time, or its sessions began again at a new coordinator",
		For:  10 * time.Second,
		Plus: "twice the longest timeout of its members, or three times in a classic group if messages get lost",
	})
	// groupDeleted is for the oracles of package checker. They do not know that offsets expire and that groups are
	// deleted, after which generations begin anew. Package groupmodel does.
	groupDeleted = excuse.Declare(excuse.Excuse{
		Name: "group-deleted", Oracles: []string{checker.GroupOwnership, checker.CommittedOffsets},
		When: "a group or its offsets may have been deleted or have expired, so that only the coordinators are judged, and not what clients saw", Until: excuse.EndOfRun,
	})
)

// OwnersWithin returns how long a partition may have no owner at the end of a run, when the cluster works
// and no member of the group comes or goes any more. In the worst case the members wait until the
// session of a crashed member times out, and then for the rebalance timeout of another member. If `joins`
// is true, the time also allows for one JoinGroup or SyncGroup that the network loses, and whose sender times out.
func OwnersWithin(s *schedule.Schedule, joins bool) time.Duration {
	longest := max(10*time.Second, time.Duration(s.Workload.GroupTimeoutNs), time.Duration(s.Engine.ConsumerSessionNs))
	timeouts := 2 * longest
	if joins && s.Network.LossPPM+s.Network.CorruptPPM > 0 {
		timeouts += longest
	}
	return time.Duration(ownerTime.Limit(int64(timeouts)))
}

// ExcuseDeletedGroups removes from a history what concerns groups or offsets that may have been deleted. asked says for
// each group whether somebody has asked to delete it.
func ExcuseDeletedGroups(found *runs.Findings, s *schedule.Schedule, seen *checker.Consumers, asked map[string]bool) {
	deleted := func(group string) bool {
		yes, listed := asked[group]
		return yes || (listed && s.Engine.OffsetRetentionNs > 0)
	}
	seen.Assignments = slices.DeleteFunc(seen.Assignments, func(a checker.Assignment) bool {
		return found.Excuses(checker.GroupOwnership, groupDeleted, deleted(a.Group))
	})
	seen.Tenures = slices.DeleteFunc(seen.Tenures, func(t checker.Tenure) bool {
		return found.Excuses(checker.GroupOwnership, groupDeleted, deleted(t.Group))
	})
	seen.Offsets = slices.DeleteFunc(seen.Offsets, func(o checker.OffsetOp) bool {
		vanished := s.Workload.GroupActsPerMinute > 0 && !o.Commit && o.Tag == ""
		return found.Excuses(checker.CommittedOffsets, groupDeleted, deleted(o.Group) || vanished)
	})
}
