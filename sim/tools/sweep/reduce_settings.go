package sweep

import "github.com/lockstep-log/lockstep/sim/schedule"

// Lower reduces a field to the given value, unless it is smaller already.
func Lower[T int | int64 | uint64](field *T, to T) { *field = min(*field, to) }

// defaultEdits returns changes that replace settings of a schedule by their defaults. The list
// begins with changes that heal all nodes at the end of the run, and forbid damage beyond what the
// protocol promises to survive. Then comes one change that removes all random errors and delays of
// the network, the disks and the clocks, and also resets all settings of the engine. After it come
// changes that do only a part of this. The last changes reset a single setting each. The time limit
// for the recovery at the end of the run stays as it is, because a healthy cluster needs this time,
// too.
func defaultEdits() []Edit {
	usual := schedule.Defaults(0)
	network := func(s *schedule.Schedule) { s.Network = schedule.Network{BaseNs: usual.Network.BaseNs} }
	disk := func(s *schedule.Schedule) {
		s.Disk = schedule.Disk{WriteNs: usual.Disk.WriteNs, SyncNs: usual.Disk.SyncNs}
	}
	clock := func(s *schedule.Schedule) { s.Clock = schedule.Clock{} }
	engine := func(s *schedule.Schedule) {
		s.Engine = usual.Engine
		if s.Programs {
			s.Engine = schedule.Engine{}
		}
	}
	return []Edit{
		func(s *schedule.Schedule) { s.Heal, s.Beyond = "", false },
		func(s *schedule.Schedule) { s.Heal = "" },
		func(s *schedule.Schedule) { s.Beyond = false },
		func(s *schedule.Schedule) { network(s); disk(s); clock(s); engine(s) },
		func(s *schedule.Schedule) { network(s); disk(s); clock(s) },
		network, disk, clock, engine,
		func(s *schedule.Schedule) { s.Locks = schedule.Locks{} },
		func(s *schedule.Schedule) { s.Locks.SlowPPM /= 2 }, // the places that stay slow were slow before
		func(s *schedule.Schedule) { s.Network.LossPPM = 0 },
		func(s *schedule.Schedule) { s.Network.DuplicatePPM = 0 },
		func(s *schedule.Schedule) { s.Network.ReorderPPM, s.Network.ReorderNs = 0, 0 },
		func(s *schedule.Schedule) { s.Network.CorruptPPM = 0 },
		func(s *schedule.Schedule) { s.Network.SplitPPM = 0 },
		func(s *schedule.Schedule) { s.Network.JoinPPM = 0 },
		func(s *schedule.Schedule) { s.Network.TailPPM, s.Network.TailNs = 0, 0 },
		func(s *schedule.Schedule) { s.Network.BytesPerSecond, s.Network.QueueBytes = 0, 0 },
		func(s *schedule.Schedule) { s.Network.QueueBytes = 0 },
		func(s *schedule.Schedule) { s.Network.JitterNs = 0 },
		func(s *schedule.Schedule) { s.Network.BaseNs = usual.Network.BaseNs },
		func(s *schedule.Schedule) { s.Disk.TailPPM, s.Disk.TailNs = 0, 0 },
		func(s *schedule.Schedule) { s.Disk.SlowRemovalNs = 0 },
		func(s *schedule.Schedule) { s.Disk.StrictRoom = false },
		func(s *schedule.Schedule) { s.Disk.JitterNs = 0 },
		func(s *schedule.Schedule) { s.Disk.WriteNs = usual.Disk.WriteNs },
		func(s *schedule.Schedule) { s.Disk.SyncNs = usual.Disk.SyncNs },
	}
}
