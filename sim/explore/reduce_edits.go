package explore

import (
	"reflect"
	"slices"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// lower reduces a field to the given value, unless it is smaller already.
func lower[T int | int64 | uint64](field *T, to T) { *field = min(*field, to) }

// topologyEdits returns changes to a schedule that make the cluster smaller.
func topologyEdits() []edit {
	list := []edit{
		func(s *cluster.Schedule) { partitions(s, 1) },
		func(s *cluster.Schedule) { partitions(s, s.Partitions/2) },
		func(s *cluster.Schedule) { partitions(s, s.Partitions-1) },
		func(s *cluster.Schedule) { unreplicated(s, 0) },
		func(s *cluster.Schedule) { s.Limits, s.Racks, s.TopicSettings = nil, nil, nil },
		func(s *cluster.Schedule) { s.Restart = "" },
		func(s *cluster.Schedule) { s.MaxEvents = 0 },
		func(s *cluster.Schedule) { unreplicated(s, s.Unreplicated-1) },
	}
	for _, n := range []int{1, 2, 3, 5} {
		list = append(list, func(s *cluster.Schedule) { nodes(s, n, n) })
	}
	return append(list,
		func(s *cluster.Schedule) { nodes(s, s.Nodes-1, s.Nodes-1) },
		func(s *cluster.Schedule) { nodes(s, s.Nodes, 3) },
		func(s *cluster.Schedule) { lower(&s.MinISR, s.Replication/2+1) },
		unmanaged,
		func(s *cluster.Schedule) { joiners(s, 0) },
		func(s *cluster.Schedule) { joiners(s, 1) },
	)
}

// joiners removes all machines that may join the cluster, except the first n. If a fault strikes a
// removed machine, it is changed to strike one of the remaining ones.
func joiners(s *cluster.Schedule, n int) {
	lower(&s.Joiners, n)
	aimAtNodes(s, s.Nodes+s.Joiners)
}

// unmanaged removes the metadata group and all machines that may join the cluster.
func unmanaged(s *cluster.Schedule) {
	if s.Managed {
		s.Managed, s.Racks, s.TopicSettings = false, nil, nil
		renumberGroups(s, s.Partitions, 1)
	}
	joiners(s, 0)
}

// partitions removes all replicated partitions except the first n.
func partitions(s *cluster.Schedule, n int) {
	before := s.Partitions
	lower(&s.Partitions, max(n, 1))
	renumberGroups(s, s.Partitions, before-s.Partitions)
}

// unreplicated removes all unreplicated partitions except the first n.
func unreplicated(s *cluster.Schedule, n int) {
	before := s.Unreplicated
	lower(&s.Unreplicated, max(n, 0))
	renumberGroups(s, s.Partitions+s.Unreplicated, before-s.Unreplicated)
}

// renumberGroups corrects the group numbers in the faults. It is called when `count` groups were
// removed, beginning with the group kept+1. Faults that select a removed group now select the first
// partition. Faults that select a later group, such as the metadata group, get the new number of that
// group.
func renumberGroups(s *cluster.Schedule, kept, count int) {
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
func nodes(s *cluster.Schedule, n, replication int) {
	lower(&s.Nodes, max(n, 1))
	lower(&s.Replication, min(max(replication, 1), s.Nodes))
	if s.MinISR > s.Replication {
		s.MinISR = s.Replication/2 + 1
	}
	aimAtNodes(s, s.Nodes)
}

// aimAtNodes changes the targets of faults, so that faults strike only the first n nodes.
func aimAtNodes(s *cluster.Schedule, n int) {
	for i := range s.Faults {
		f := &s.Faults[i]
		for j := range f.Nodes {
			f.Nodes[j] = 1 + (f.Nodes[j]-1)%uint64(n)
		}
		slices.Sort(f.Nodes)
		f.Nodes = slices.Compact(f.Nodes)
		lower(&f.Count, s.Nodes)
	}
}

// loadEdits returns changes to a schedule that make the clients' operations fewer and simpler.
func loadEdits() []edit {
	load := func(f func(w *cluster.WorkloadSpec)) edit {
		return func(s *cluster.Schedule) { f(&s.Workload) }
	}
	return []edit{
		load(func(w *cluster.WorkloadSpec) { w.FetchesPerMinute, w.ListsPerMinute = 0, 0 }),
		load(func(w *cluster.WorkloadSpec) { w.FetchesPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.ListsPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.ProducesPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.Clients, 1) }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.Clients, 2) }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.Clients, max(w.Clients/2, 1)) }),
		load(func(w *cluster.WorkloadSpec) { w.ProducesPerMinute /= 4 }),
		load(func(w *cluster.WorkloadSpec) { w.ProducesPerMinute /= 2 }),
		load(func(w *cluster.WorkloadSpec) { w.FetchesPerMinute /= 4 }),
		load(func(w *cluster.WorkloadSpec) { w.FetchesPerMinute /= 2 }),
		load(func(w *cluster.WorkloadSpec) { w.ListsPerMinute /= 2 }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.ValueBytes, 16) }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.ValueBytes, max(w.ValueBytes/2, 16)) }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.MaxRecords, 1) }),
		load(func(w *cluster.WorkloadSpec) { w.LinearizablePPM = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.RetryUnknown = false }),
		load(func(w *cluster.WorkloadSpec) { w.DeletesPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.DeletesPerMinute /= 2 }),
		load(func(w *cluster.WorkloadSpec) { w.SearchesPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.SearchesPerMinute /= 2 }),
		load(func(w *cluster.WorkloadSpec) { w.CommandsPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.AgeNs = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.AssignedIDs, w.FirstSequence = 0, 0 }),
		load(func(w *cluster.WorkloadSpec) { w.FromStartPPM = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.CarelessPPM = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.MaxBurst = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.LargePPM, w.LargeBytes = 0, 0 }),
		load(func(w *cluster.WorkloadSpec) { w.Producers, w.InFlight = 0, 0 }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.Producers, 1) }),
		load(func(w *cluster.WorkloadSpec) { w.InFlight = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.CleanupPolicy, w.Keys, w.TombstonePPM = "", 0, 0 }),
		load(func(w *cluster.WorkloadSpec) { w.TombstonePPM = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.KafkaClients = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.ConsumerGroups, w.GroupMembers, w.ConsumerProtocolGroups = 0, 0, 0 }),
		load(func(w *cluster.WorkloadSpec) { w.ConsumerProtocolGroups = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.TransactionalIDs, w.TransactionTimeoutNs, w.FreshIDs = 0, 0, false }),
		load(func(w *cluster.WorkloadSpec) { w.FreshIDs = false }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.TransactionalIDs, 1) }),
		load(func(w *cluster.WorkloadSpec) { w.TransactionTimeoutNs = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.GroupActsPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.GroupTimeoutNs = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.AdminRequestsPerMinute = 0 }),
		load(func(w *cluster.WorkloadSpec) { w.AdminRequestsPerMinute /= 2 }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.ConsumerGroups, 1) }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.GroupMembers, 2) }),
		load(func(w *cluster.WorkloadSpec) { lower(&w.GroupMembers, 1) }),
		load(func(w *cluster.WorkloadSpec) {
			usual := cluster.Defaults(0).Workload
			w.FetchBytes, w.AttemptTimeoutNs, w.DeadlineNs = usual.FetchBytes, usual.AttemptTimeoutNs, usual.DeadlineNs
		}),
	}
}

// defaultEdits returns changes that replace settings of a schedule by their defaults. The list
// begins with changes that heal all nodes at the end of the run, and forbid damage beyond what the
// protocol promises to survive. Then comes one change that removes all random errors and delays of
// the network, the disks and the clocks, and also resets all settings of the engine. After it come
// changes that do only a part of this. The last changes reset a single setting each. The time limit
// for the recovery at the end of the run stays as it is, because a healthy cluster needs this time,
// too.
func defaultEdits() []edit {
	usual := cluster.Defaults(0)
	network := func(s *cluster.Schedule) { s.Network = cluster.Network{BaseNs: usual.Network.BaseNs} }
	disk := func(s *cluster.Schedule) {
		s.Disk = cluster.Disk{WriteNs: usual.Disk.WriteNs, SyncNs: usual.Disk.SyncNs}
	}
	clock := func(s *cluster.Schedule) { s.Clock = cluster.Clock{} }
	engine := func(s *cluster.Schedule) { s.Engine = usual.Engine }
	list := []edit{
		func(s *cluster.Schedule) { s.Heal, s.Beyond = "", false },
		func(s *cluster.Schedule) { s.Heal = "" },
		func(s *cluster.Schedule) { s.Beyond = false },
		func(s *cluster.Schedule) { network(s); disk(s); clock(s); engine(s) },
		func(s *cluster.Schedule) { network(s); disk(s); clock(s) },
		network, disk, clock, engine,
		func(s *cluster.Schedule) { s.Locks = cluster.Locks{} },
		func(s *cluster.Schedule) { s.Locks.SlowPPM /= 2 }, // the places that stay slow were slow before
		func(s *cluster.Schedule) { s.Network.LossPPM = 0 },
		func(s *cluster.Schedule) { s.Network.DuplicatePPM = 0 },
		func(s *cluster.Schedule) { s.Network.ReorderPPM, s.Network.ReorderNs = 0, 0 },
		func(s *cluster.Schedule) { s.Network.CorruptPPM = 0 },
		func(s *cluster.Schedule) { s.Network.SplitPPM = 0 },
		func(s *cluster.Schedule) { s.Network.JoinPPM = 0 },
		func(s *cluster.Schedule) { s.Network.TailPPM, s.Network.TailNs = 0, 0 },
		func(s *cluster.Schedule) { s.Network.BytesPerSecond, s.Network.QueueBytes = 0, 0 },
		func(s *cluster.Schedule) { s.Network.QueueBytes = 0 },
		func(s *cluster.Schedule) { s.Network.JitterNs = 0 },
		func(s *cluster.Schedule) { s.Network.BaseNs = usual.Network.BaseNs },
		func(s *cluster.Schedule) { s.Disk.TailPPM, s.Disk.TailNs = 0, 0 },
		func(s *cluster.Schedule) { s.Disk.JitterNs = 0 },
		func(s *cluster.Schedule) { s.Disk.WriteNs = usual.Disk.WriteNs },
		func(s *cluster.Schedule) { s.Disk.SyncNs = usual.Disk.SyncNs },
	}
	return append(list, engineEdits()...)
}

// engineEdits returns changes that each replace a single setting of the engine by its default.
func engineEdits() []edit {
	usual := reflect.ValueOf(cluster.Defaults(0).Engine)
	list := make([]edit, usual.NumField())
	for i := range list {
		list[i] = func(s *cluster.Schedule) { reflect.ValueOf(&s.Engine).Elem().Field(i).Set(usual.Field(i)) }
	}
	return list
}
