package explore

import (
	"reflect"
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// edits returns the changes that make a cluster, its load and the engine's settings smaller.
func edits() sweep.Edits {
	return sweep.Edits{Machines: topologyEdits(), Load: loadEdits(), Settings: engineEdits()}
}

// topologyEdits returns changes to a schedule that make the cluster smaller.
func topologyEdits() []sweep.Edit {
	list := []sweep.Edit{
		func(s *schedule.Schedule) { partitions(s, 1) },
		func(s *schedule.Schedule) { partitions(s, s.Partitions/2) },
		func(s *schedule.Schedule) { partitions(s, s.Partitions-1) },
		func(s *schedule.Schedule) { unreplicated(s, 0) },
		func(s *schedule.Schedule) { s.Limits, s.Racks, s.TopicSettings = nil, nil, nil },
		func(s *schedule.Schedule) { s.Restart = "" },
		func(s *schedule.Schedule) { s.Chores = false },
		func(s *schedule.Schedule) { s.MaxEvents = 0 },
		func(s *schedule.Schedule) { unreplicated(s, s.Unreplicated-1) },
	}
	for _, n := range []int{1, 2, 3, 5} {
		list = append(list, func(s *schedule.Schedule) { nodes(s, n, n) })
	}
	return append(list,
		func(s *schedule.Schedule) { nodes(s, s.Nodes-1, s.Nodes-1) },
		func(s *schedule.Schedule) { nodes(s, s.Nodes, 3) },
		func(s *schedule.Schedule) { sweep.Lower(&s.MinISR, s.Replication/2+1) },
		unmanaged,
		func(s *schedule.Schedule) { joiners(s, 0) },
		func(s *schedule.Schedule) { joiners(s, 1) },
	)
}

// joiners removes all machines that may join the cluster, except the first n. If a fault strikes a
// removed machine, it is changed to strike one of the remaining ones.
func joiners(s *schedule.Schedule, n int) {
	sweep.Lower(&s.Joiners, n)
	aimAtNodes(s, s.Nodes+s.Joiners)
}

// unmanaged removes the metadata group and all machines that may join the cluster.
func unmanaged(s *schedule.Schedule) {
	if s.Managed {
		s.Managed, s.Racks, s.TopicSettings = false, nil, nil
		renumberGroups(s, s.Partitions, 1)
	}
	joiners(s, 0)
}

// partitions removes all replicated partitions except the first n.
func partitions(s *schedule.Schedule, n int) {
	before := s.Partitions
	sweep.Lower(&s.Partitions, max(n, 1))
	renumberGroups(s, s.Partitions, before-s.Partitions)
}

// unreplicated removes all unreplicated partitions except the first n.
func unreplicated(s *schedule.Schedule, n int) {
	before := s.Unreplicated
	sweep.Lower(&s.Unreplicated, max(n, 0))
	renumberGroups(s, s.Partitions+s.Unreplicated, before-s.Unreplicated)
}

// renumberGroups corrects the group numbers in the faults. It is called when `count` groups were
// removed, beginning with the group kept+1. Faults that select a removed group now select the first
// partition. Faults that select a later group, such as the metadata group, get the new number of that
// group.
func renumberGroups(s *schedule.Schedule, kept, count int) {
	for i := range s.Faults {
		switch group := &s.Faults[i].Group; {
		case *group > uint64(kept+count):
			*group -= uint64(count)
		case *group > uint64(kept):
			*group = 0
		}
	}
}

// nodes removes all nodes except the first n, and lowers the replication factor. If a fault strikes
// a removed node, it is changed to strike one of the remaining nodes.
func nodes(s *schedule.Schedule, n, replication int) {
	sweep.Lower(&s.Nodes, max(n, 1))
	sweep.Lower(&s.Replication, min(max(replication, 1), s.Nodes))
	if s.MinISR > s.Replication {
		s.MinISR = s.Replication/2 + 1
	}
	aimAtNodes(s, s.Nodes)
}

// aimAtNodes changes the targets of faults, so that faults strike only the first n nodes.
func aimAtNodes(s *schedule.Schedule, n int) {
	for i := range s.Faults {
		f := &s.Faults[i]
		for j := range f.Nodes {
			f.Nodes[j] = 1 + (f.Nodes[j]-1)%uint64(n)
		}
		slices.Sort(f.Nodes)
		f.Nodes = slices.Compact(f.Nodes)
		sweep.Lower(&f.Count, s.Nodes)
	}
}

// loadEdits returns changes to a schedule that make the clients' operations fewer and simpler.
func loadEdits() []sweep.Edit {
	load := func(f func(w *schedule.WorkloadSpec)) sweep.Edit {
		return func(s *schedule.Schedule) { f(&s.Workload) }
	}
	return []sweep.Edit{
		load(func(w *schedule.WorkloadSpec) { w.FetchesPerMinute, w.ListsPerMinute = 0, 0 }),
		load(func(w *schedule.WorkloadSpec) { w.FetchesPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.ListsPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.ProducesPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.Clients, 1) }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.Clients, 2) }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.Clients, max(w.Clients/2, 1)) }),
		load(func(w *schedule.WorkloadSpec) { w.ProducesPerMinute /= 4 }),
		load(func(w *schedule.WorkloadSpec) { w.ProducesPerMinute /= 2 }),
		load(func(w *schedule.WorkloadSpec) { w.FetchesPerMinute /= 4 }),
		load(func(w *schedule.WorkloadSpec) { w.FetchesPerMinute /= 2 }),
		load(func(w *schedule.WorkloadSpec) { w.ListsPerMinute /= 2 }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.ValueBytes, 16) }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.ValueBytes, max(w.ValueBytes/2, 16)) }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.MaxRecords, 1) }),
		load(func(w *schedule.WorkloadSpec) { w.LinearizablePPM = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.RetryUnknown = false }),
		load(func(w *schedule.WorkloadSpec) { w.DeletesPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.DeletesPerMinute /= 2 }),
		load(func(w *schedule.WorkloadSpec) { w.SearchesPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.SearchesPerMinute /= 2 }),
		load(func(w *schedule.WorkloadSpec) { w.CommandsPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.AgeNs = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.AssignedIDs, w.FirstSequence = 0, 0 }),
		load(func(w *schedule.WorkloadSpec) { w.FromStartPPM = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.CarelessPPM = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.MaxBurst = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.LargePPM, w.LargeBytes = 0, 0 }),
		load(func(w *schedule.WorkloadSpec) { w.Producers, w.InFlight = 0, 0 }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.Producers, 1) }),
		load(func(w *schedule.WorkloadSpec) { w.InFlight = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.CleanupPolicy, w.Keys, w.TombstonePPM = "", 0, 0 }),
		load(func(w *schedule.WorkloadSpec) { w.TombstonePPM = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.FollowerReads = false }),
		load(func(w *schedule.WorkloadSpec) { w.KafkaClients = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.StockProducers = 0 }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.StockProducers, 1) }),
		load(func(w *schedule.WorkloadSpec) { w.ConsumerGroups, w.GroupMembers, w.ConsumerProtocolGroups = 0, 0, 0 }),
		load(func(w *schedule.WorkloadSpec) { w.ConsumerProtocolGroups = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.TransactionalIDs, w.TransactionTimeoutNs, w.FreshIDs = 0, 0, false }),
		load(func(w *schedule.WorkloadSpec) { w.FreshIDs = false }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.TransactionalIDs, 1) }),
		load(func(w *schedule.WorkloadSpec) { w.TransactionTimeoutNs = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.GroupActsPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.GroupTimeoutNs = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.AdminRequestsPerMinute = 0 }),
		load(func(w *schedule.WorkloadSpec) { w.AdminRequestsPerMinute /= 2 }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.ConsumerGroups, 1) }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.GroupMembers, 2) }),
		load(func(w *schedule.WorkloadSpec) { sweep.Lower(&w.GroupMembers, 1) }),
		load(func(w *schedule.WorkloadSpec) {
			usual := schedule.Defaults(0).Workload
			w.FetchBytes, w.AttemptTimeoutNs, w.DeadlineNs = usual.FetchBytes, usual.AttemptTimeoutNs, usual.DeadlineNs
		}),
	}
}

// engineEdits returns changes that each replace a single setting of the engine by its default.
func engineEdits() []sweep.Edit {
	usual := reflect.ValueOf(schedule.Defaults(0).Engine)
	list := make([]sweep.Edit, usual.NumField())
	for i := range list {
		list[i] = func(s *schedule.Schedule) { reflect.ValueOf(&s.Engine).Elem().Field(i).Set(usual.Field(i)) }
	}
	return list
}
