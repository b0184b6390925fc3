package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// unreplicated is a scenario with unreplicated partitions, which have one copy and no raft group,
// next to a partition with three replicas. The nodes of the unreplicated partitions die during
// writes and recovery. The disks of these nodes fill up, stall and fail to sync. Afterwards all
// acknowledged records must be there. In two of five seeds, the only copy of an unreplicated
// partition is also damaged or lost. This partition must then report which records are lost, or
// serve nothing.
func unreplicated() Scenario {
	const name = "unreplicated"
	return Scenario{
		Name:  name,
		Extra: true,
		About: "nodes of unreplicated partitions die, and their disks fill up, fail and get damaged: acknowledged records are there or reported as lost",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Unreplicated = pick(draw, 1, 1, 2, 3)
			s.Engine.SegmentBytes = pick(draw, int64(2<<10), 8<<10)
			s.Engine.LogTailBytes = pick(draw, 512, 8<<10)
			s.Engine.CheckpointBytes = pick(draw, int64(8<<10), 64<<10)
			s.Engine.ScrubBytesPerSecond = pick(draw, int64(0), 1<<20)
			if draw.Chance(1, 3) {
				s.Engine.RetentionBytes = 5 * s.Engine.SegmentBytes
			}
			s.Workload.MaxRecords = pick(draw, 1, 4)
			s.Disk.SyncNs = int64(pick(draw, 200*time.Microsecond, 2*time.Millisecond, 8*time.Millisecond))
			if more := sim.NewRand(seed, name+".services", 0); more.Chance(1, 2) {
				drawProducers(&s.Workload, more)
				drawServices(&s, more)
				s.Engine.ProducerExpiryNs = int64(pick(more, 0, 0, 300*time.Millisecond, 2*time.Second))
			}
			node := uint64(1 + draw.Pick(s.Unreplicated))
			at := drawNs(draw, 2*time.Second, 3*time.Second)
			s.Faults = append(s.Faults, pageCacheTrap(draw, time.Duration(at), node, s.Disk.SyncNs)...)
			at += drawNs(draw, 4*time.Second, 5*time.Second)
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: at, ForNs: drawNs(draw, time.Second, 3*time.Second), Kind: cluster.FullDisk, Nodes: []uint64{node},
			})
			for at += drawNs(draw, 3*time.Second, 4*time.Second); at < s.DurationNs-int64(5*time.Second); at += drawNs(draw, 2*time.Second, 4*time.Second) {
				s.Faults = append(s.Faults, drawRecoverable(&s, draw, at, 1+uint64(draw.Pick(s.Unreplicated)))...)
			}
			// Two syncs fail, so that one can be a sync of data and the other a sync of a directory.
			for range 2 {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: drawNs(draw, 3*time.Second, 16*time.Second), ForNs: drawNs(draw, 20*time.Millisecond, 500*time.Millisecond),
					Kind: cluster.SyncErrors, Nodes: []uint64{node}, On: schedule.OnSync, Nth: int(draw.Between(1, 30)),
				})
			}
			if draw.Chance(2, 5) {
				s.Faults = append(s.Faults, damageOnlyCopy(draw, s.DurationNs-drawNs(draw, 3*time.Second, 5*time.Second), node)...)
			}
			// The other faults may all strike right after a checkpoint, and leave nothing for a recovery to write
			// again. A running log writes its durable end after new records, which a checkpoint seldom covers by then.
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: int64(time.Second), ForNs: int64(10 * time.Millisecond),
				Kind: cluster.Crash, Nodes: []uint64{node}, On: schedule.OnCall, Where: "write durable end",
			})
			return s
		},
		Check: checkReached(name, "storage/direct-durable-end-written", "storage/direct-tail-resynced"),
	}
}

// drawRecoverable draws a fault that strikes a node but does not destroy durable data.
func drawRecoverable(s *cluster.Schedule, draw *sim.Rand, at int64, node uint64) []cluster.Fault {
	f := cluster.Fault{AtNs: at, ForNs: drawNs(draw, 20*time.Millisecond, 1500*time.Millisecond), Nodes: []uint64{node}}
	switch draw.Pick(8) {
	case 0, 1, 2:
		f.Kind, f.Mode = cluster.PowerLoss, pick(draw, "any", "all", "prefix", "subset", "torn")
		f.On, f.DelayNs = schedule.OnWrite, draw.Between(s.Disk.WriteNs, s.Disk.WriteNs+s.Disk.SyncNs)
	case 3, 4:
		f.Kind, f.Mode = pick(draw, cluster.Crash, cluster.PowerLoss), "any"
		f.On, f.Nth = pick(draw, schedule.OnIO, schedule.OnSync), int(draw.Between(1, 40))
		again := f
		again.AtNs++
		again.Kind, again.On, again.Nth = pick(draw, cluster.Crash, cluster.PowerLoss), schedule.OnRecoveryIO, int(draw.Between(1, 40))
		return []cluster.Fault{f, again}
	case 5:
		f.Kind = pick(draw, cluster.FailSync, cluster.SyncErrors)
	case 6:
		f.Kind = pick(draw, cluster.StallDisk, cluster.Stop, cluster.Pause)
	default:
		f.Kind, f.LatencyNs = cluster.SlowDisk, drawNs(draw, 5*time.Millisecond, 300*time.Millisecond)
	}
	return []cluster.Fault{f}
}

// damageOnlyCopy destroys all or a part of the only copy of a partition, and then restarts the
// node.
func damageOnlyCopy(draw *sim.Rand, at int64, node uint64) []cluster.Fault {
	nodes := []uint64{node}
	f := cluster.Fault{AtNs: at, Nodes: nodes, Sectors: pick(draw, 1, 4)}
	switch draw.Pick(6) {
	case 0, 1:
		f.Kind, f.Area = cluster.Rot, schedule.AreaSegment
	case 2:
		f.Kind, f.Area = cluster.Rot, pick(draw, schedule.AreaCheckpoint, schedule.AreaIndex)
	case 3:
		f.Kind, f.Area = cluster.BadRead, schedule.AreaSegment
	case 4:
		f.Kind, f.ForNs, f.Area, f.Mode = cluster.LostEntry, int64(300*time.Millisecond), schedule.AreaSegment, "all"
		if draw.Chance(1, 2) {
			f.Kind, f.Area = cluster.LostEnd, pick(draw, schedule.AreaSegment, schedule.AreaCheckpoint)
		}
	default:
		f.Kind, f.ForNs = cluster.LostDisk, int64(300*time.Millisecond)
	}
	return []cluster.Fault{f, {AtNs: at + int64(500*time.Millisecond), ForNs: int64(100 * time.Millisecond), Kind: cluster.Crash, Nodes: nodes}}
}
