package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// drawCrashPoint ends a process by a crash or a power loss right after a random disk operation. In
// half of the cases the process ends once more while it recovers.
func drawCrashPoint(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 20*time.Millisecond, 2*time.Second), Kind: pick(draw, cluster.Crash, cluster.PowerLoss),
		On: pick(draw, schedule.OnIO, schedule.OnSync), Nth: int(draw.Between(1, 40)), Mode: "any",
	})
	if !draw.Chance(1, 2) {
		return []cluster.Fault{f}
	}
	// The restarted process dies at another operation, while it recovers.
	again := f
	again.AtNs++
	again.Kind, again.On, again.Nth = pick(draw, cluster.Crash, cluster.PowerLoss), schedule.OnRecoveryIO, int(draw.Between(1, 30))
	return []cluster.Fault{f, again}
}

func drawPartialBlackout(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 300*time.Millisecond, 3*time.Second), Kind: cluster.PowerLoss, Role: schedule.RoleLeader,
		Group: 1 + draw.Below(uint64(s.Partitions)), Count: 2, Mode: pick(draw, "any", "all", "torn"),
	}
	if draw.Chance(1, 2) {
		f.On, f.DelayNs = schedule.OnWrite, draw.Between(s.Disk.WriteNs, s.Disk.WriteNs+s.Disk.SyncNs)
	}
	return []cluster.Fault{f}
}

// drawShape draws one of two kinds of partial network partitions. In a ring, each node reaches only
// its neighbours. With a bridge, a few nodes reach all others, and the remaining nodes are split
// into two halves that do not reach each other.
func drawShape(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := cluster.Fault{AtNs: at, ForNs: drawNs(draw, time.Second, 6*time.Second), Kind: cluster.Ring, Role: schedule.RoleAll}
	switch {
	case draw.Chance(1, 2):
		f = drawTarget(s, draw, f)
		f.Kind = cluster.Bridge
	// A ring cuts the links between nodes that are not neighbours. With three nodes, all nodes are
	// neighbours, so nothing would be cut. The fault therefore also cuts one direction between
	// neighbours: each node can send to only one neighbour.
	case s.Nodes < 4 || draw.Chance(1, 3):
		f.Direction = pick(draw, schedule.DirectionIn, schedule.DirectionOut)
	}
	return []cluster.Fault{f}
}

func drawFlap(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, time.Second, 5*time.Second), Kind: cluster.Flap,
		PeriodNs: drawNs(draw, 50*time.Millisecond, 2*time.Second), Clients: draw.Chance(1, 5),
	})}
}

func drawReset(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, Kind: cluster.Reset, Clients: draw.Chance(1, 2)})}
}

func drawClog(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 100*time.Millisecond, 4*time.Second), Kind: cluster.Clog,
		Direction: pick(draw, "", schedule.DirectionIn, schedule.DirectionOut),
	})}
}

func drawThrottleDisk(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, time.Second, 5*time.Second), Kind: cluster.ThrottleDisk,
		BytesPerSecond: pick(draw, int64(50_000), 500_000, 5_000_000),
	})}
}

func drawDrift(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, time.Second, 10*time.Second), Kind: cluster.Drift,
		DriftPPM: pick(draw, int64(-500), -200, 200, 500),
	})}
}

// drawReplacedLeader pauses a leader, and cuts it off from the other nodes for longer than the
// pause. When the leader continues, clients still reach it, and it does not know that it was
// replaced.
func drawReplacedLeader(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	group := 1 + draw.Below(uint64(s.Partitions))
	paused := drawNs(draw, 500*time.Millisecond, 3*time.Second)
	return []cluster.Fault{
		{AtNs: at, ForNs: paused + drawNs(draw, 100*time.Millisecond, 3*time.Second), Kind: cluster.Partition, Role: schedule.RoleLeader, Group: group},
		{AtNs: at, ForNs: paused, Kind: cluster.Pause, Role: schedule.RoleLeader, Group: group},
	}
}

// drawSuspended stops a leader's machine together with its clock, as a cloud may do with a virtual
// machine.
func drawSuspended(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return suspend(draw, at, drawNs(draw, 500*time.Millisecond, 4*time.Second), 1+draw.Below(uint64(s.Partitions)))
}

// drawWrongClock moves the wall clock of a node forward or back, by at least an hour and at most a
// day. All calls for one seed choose from the same minority of the nodes. So a majority keeps
// correct clocks, and the cluster's time stays correct.
func drawWrongClock(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	nodes := sim.NewRand(s.Seed, "mixed.wrong-clock", 0)
	first := nodes.Below(uint64(s.Nodes))
	wrong := 1 + (first+draw.Below(uint64(s.Nodes-1)/2))%uint64(s.Nodes)
	return []cluster.Fault{{AtNs: at, Kind: cluster.WallJump, Nodes: []uint64{wrong}, LatencyNs: wrongBy(draw)}}
}

// keepMostClocksRight removes faults until at most half of the nodes have wrong wall clocks. A node
// with a correct clock does not count if it will leave the cluster, because the nodes with wrong
// clocks could be a majority after that.
func keepMostClocksRight(s *cluster.Schedule) {
	var wrong, leave []uint64
	for i := range s.Faults {
		switch f := &s.Faults[i]; {
		case f.Kind == cluster.Decommission, f.Kind == cluster.LoseNode:
			leave = append(leave, f.Nodes...)
		case isWrongClock(f) && !slices.Contains(wrong, f.Nodes[0]):
			wrong = append(wrong, f.Nodes[0])
		}
	}
	stay := s.Nodes // number of nodes, without those that have right clocks and will leave
	for node := range uint64(s.Nodes) {
		if slices.Contains(leave, node+1) && !slices.Contains(wrong, node+1) {
			stay--
		}
	}
	wrong = wrong[:min(len(wrong), stay/2)]
	s.Faults = slices.DeleteFunc(s.Faults, func(f cluster.Fault) bool {
		return isWrongClock(&f) && !slices.Contains(wrong, f.Nodes[0])
	})
}

func isWrongClock(f *cluster.Fault) bool {
	return f.Kind == cluster.WallJump && len(f.Nodes) == 1 && max(f.LatencyNs, -f.LatencyNs) > int64(time.Hour)
}

func wrongBy(draw *sim.Rand) int64 {
	return drawNs(draw, 61*time.Minute, 24*time.Hour) * pick(draw, int64(-1), 1)
}

func drawSwapDisks(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	a := 1 + draw.Below(uint64(s.Nodes))
	b := 1 + (a+draw.Below(uint64(s.Nodes-1)))%uint64(s.Nodes)
	return []cluster.Fault{{AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 3*time.Second), Kind: cluster.SwapDisks, Nodes: []uint64{a, b}, Mode: "any"}}
}

func drawRot(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, Kind: cluster.Rot, Area: drawArea(draw), Sectors: pick(draw, 1, 1, 4)})}
}

func drawBadRead(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, Kind: cluster.BadRead, Area: pick(draw, drawArea(draw), drawArea(draw), drawArea(draw), schedule.AreaTail), Sectors: pick(draw, 1, 1, 8)})}
}

func drawArea(draw *sim.Rand) string {
	return pick(draw, schedule.AreaAny, schedule.AreaJournal, schedule.AreaSegment, schedule.AreaIndex, schedule.AreaCheckpoint)
}

// drawLog draws the part of the disk in which a write is lost or goes to the wrong place. It never
// draws the journal, because drawStrayedJournal returns the faults in which writes to the journal
// are lost or misdirected.
func drawLog(draw *sim.Rand) string {
	return pick(draw, schedule.AreaSegment, schedule.AreaIndex, schedule.AreaCheckpoint)
}

func drawMisdirectedWrite(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: int64(10 * time.Second), Kind: cluster.MisdirectedWrite, Area: drawLog(draw),
		Shift: pick(draw, int64(-8), -1, 1, 8, 64),
	})}
}

func drawLostWrite(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, ForNs: int64(10 * time.Second), Kind: cluster.LostWrite, Area: drawLog(draw)})}
}

func drawLostEntry(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, ForNs: drawNs(draw, 100*time.Millisecond, 2*time.Second), Kind: cluster.LostEntry, Area: drawArea(draw)})}
}

// drawTransfer lets a leader transfer its leadership. In a third of the cases the message to the
// new leader is delayed.
func drawTransfer(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	transfer := cluster.Fault{AtNs: at, Kind: cluster.TransferLeader, Role: schedule.RoleISRFollower, Group: 1 + draw.Below(uint64(s.Partitions))}
	if !draw.Chance(1, 3) {
		return []cluster.Fault{transfer}
	}
	late := transfer // both faults strike the same node, because they have the same time and role
	late.Kind, late.Direction, late.ForNs = cluster.Clog, schedule.DirectionIn, drawNs(draw, 50*time.Millisecond, 2*time.Second)
	return []cluster.Fault{late, transfer}
}
