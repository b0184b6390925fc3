package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// family is a group of similar faults, such as all kinds of crashes. Its function `draw` returns
// faults that begin at a given time.
type family struct {
	name   string
	always bool
	onPPM  uint64 // probability that a seed has faults of this family
	// managed is set if the family consists of an operator's commands, such as adding a node, and
	// not of faults. These commands need a managed cluster, whose topics and nodes are replicated
	// metadata.
	managed bool
	// If `apart` is set, drawFaults does not count this family. The more active families drawFaults
	// counts, the less often each of them strikes (see usualFamilies). So this family does not make
	// the faults of other families rarer.
	apart bool
	draw  func(s *cluster.Schedule, draw *sim.Rand, atNs int64) []cluster.Fault
}

// families are the families of faults in "mixed" and in the scenarios that are based on it. Add new
// families at the end of rareFamilies, not here. Otherwise the faults of existing seeds would
// change.
var families = []family{
	{name: "crash", always: true, draw: drawCrash},
	{name: "partition", always: true, draw: drawPartition},
	{name: "power loss", onPPM: 600_000, draw: drawPowerLoss},
	{name: "pause", onPPM: 400_000, draw: drawPause},
	{name: "one-way", onPPM: 300_000, draw: drawOneWay},
	{name: "client cut", onPPM: 250_000, draw: drawClientCut},
	{name: "degraded links", onPPM: 400_000, draw: drawDegrade},
	{name: "slow disk", onPPM: 300_000, draw: drawSlowDisk},
	{name: "failed sync", onPPM: 250_000, draw: drawFailSync},
	{name: "clean stop", onPPM: 250_000, draw: drawStop},
	{name: "wall jump", onPPM: 200_000, draw: drawWallJump},
	{name: "page cache trap", onPPM: 250_000, draw: drawPageCacheTrap},
	{name: "power loss of all", onPPM: 200_000, draw: drawBlackout},
	{name: "crash in recovery", onPPM: 250_000, draw: drawCrashLoop},
	{name: "crash at an operation of the disk", onPPM: 300_000, draw: drawCrashPoint},
	{name: "power loss of several", onPPM: 150_000, draw: drawPartialBlackout},
	{name: "ring or bridge", onPPM: 200_000, draw: drawShape},
	{name: "flapping", onPPM: 150_000, draw: drawFlap},
	{name: "connection reset", onPPM: 200_000, draw: drawReset},
	{name: "clog", onPPM: 200_000, draw: drawClog},
	{name: "throttled disk", onPPM: 150_000, draw: drawThrottleDisk},
	{name: "stalled disk", onPPM: 150_000, draw: drawKind(cluster.StallDisk, 50*time.Millisecond, 4*time.Second)},
	{name: "failing syncs", onPPM: 100_000, draw: drawKind(cluster.SyncErrors, 500*time.Millisecond, 5*time.Second)},
	{name: "drift", onPPM: 150_000, draw: drawDrift},
	{name: "frozen clock", onPPM: 150_000, draw: drawKind(cluster.Freeze, 50*time.Millisecond, 4*time.Second)},
	{name: "leader paused and cut off", onPPM: 200_000, draw: drawReplacedLeader},
	{name: "swapped disks", onPPM: 80_000, draw: drawSwapDisks},
	{name: "rot", onPPM: 200_000, draw: drawRot},
	{name: "bad read", onPPM: 150_000, draw: drawBadRead},
	{name: "misdirected write", onPPM: 100_000, draw: drawMisdirectedWrite},
	{name: "lost write", onPPM: 100_000, draw: drawLostWrite},
	{name: "lost entry", onPPM: 100_000, draw: drawLostEntry},
	{name: "lost disk", onPPM: 100_000, draw: drawLostDisk},
	{name: "full disk", onPPM: 150_000, draw: drawFullDisk},
	{name: "leadership transferred", onPPM: 300_000, draw: drawTransfer},
	{name: "join", managed: true, onPPM: 700_000, draw: drawJoin},
	{name: "create topic", managed: true, onPPM: 500_000, draw: drawCreateTopic},
	{name: "add partitions", managed: true, onPPM: 300_000, draw: drawAddPartitions},
	{name: "alter topic", managed: true, onPPM: 400_000, draw: drawAlterTopic},
	{name: "reassign", managed: true, onPPM: 700_000, draw: drawReassign},
	{name: "drain", managed: true, onPPM: 250_000, draw: drawDrain},
	{name: "decommission", managed: true, onPPM: 250_000, draw: drawDecommission},
	{name: "leader suspended", onPPM: 150_000, draw: drawSuspended},
	{name: "shortage", onPPM: 150_000, draw: drawShortage},
	{name: "wrong clock", onPPM: 200_000, draw: drawWrongClock},
	{name: "batch limit", onPPM: 200_000, draw: drawBatchLimit},
	{name: "frame limit", onPPM: 150_000, draw: drawFrameLimit},
}

// damages are the families of faults that damage disks more than a power loss does. The scenarios
// "damaged" and "beyond" use them in addition to the list `families`.
var damages = []family{
	{name: "rot", onPPM: 500_000, draw: drawRot},
	{name: "bad read", onPPM: 400_000, draw: drawBadRead},
	{name: "misdirected write", onPPM: 300_000, draw: drawMisdirectedWrite},
	{name: "lost write", onPPM: 300_000, draw: drawLostWrite},
	{name: "lost entry", onPPM: 250_000, draw: drawLostEntry},
	{name: "lost disk", onPPM: 250_000, draw: drawLostDisk},
	{name: "full disk", onPPM: 300_000, draw: drawFullDisk},
	{name: "lost end", apart: true, onPPM: 250_000, draw: drawLostEnd},
}

// drawTarget draws the target of a fault: either a replica with a certain role in a random group,
// such as the leader, or any node.
func drawTarget(s *cluster.Schedule, draw *sim.Rand, f cluster.Fault) cluster.Fault {
	f.Group = 1 + draw.Below(uint64(s.Partitions+s.Unreplicated))
	switch draw.Pick(8) {
	case 0, 1:
		f.Role = schedule.RoleLeader
	case 2, 3:
		f.Role = schedule.RoleFollower
	case 4:
		f.Role = pick(draw, schedule.RoleISRFollower, schedule.RoleLongestLog, schedule.RoleShortestLog)
	default:
		f.Group = 0
		f.Nodes = []uint64{1 + draw.Below(uint64(s.Nodes))}
	}
	single := s.Replication == 1 || f.Group > uint64(s.Partitions)
	if single && (f.Role == schedule.RoleFollower || f.Role == schedule.RoleISRFollower) {
		f.Role = schedule.RoleLeader // a partition with one replica has no followers, so the fault would strike nobody
	}
	return f
}

// drawKind returns a function that draws faults of one kind. They last for a time between lo and hi. The
// record of the kind draws the fields that only this kind uses.
func drawKind(kind string, lo, hi time.Duration) func(s *cluster.Schedule, draw *sim.Rand, atNs int64) []cluster.Fault {
	return func(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
		f := drawTarget(s, draw, cluster.Fault{AtNs: at, ForNs: drawNs(draw, lo, hi), Kind: kind})
		if k := schedule.KindOf(kind); k.Draw != nil {
			k.Draw(&f, draw)
		}
		return []cluster.Fault{f}
	}
}

// These functions are used by several scenarios.
var (
	drawPause     = drawKind(cluster.Pause, 50*time.Millisecond, 3*time.Second)
	drawClientCut = drawKind(cluster.ClientCut, 500*time.Millisecond, 3*time.Second)
	drawStop      = drawKind(cluster.Stop, 100*time.Millisecond, 3*time.Second)
	drawLostDisk  = drawKind(cluster.LostDisk, 500*time.Millisecond, 4*time.Second)
	drawFullDisk  = drawKind(cluster.FullDisk, time.Second, 6*time.Second)
)

// drawNs draws a time between lo and hi and returns it in nanoseconds.
func drawNs(draw *sim.Rand, lo, hi time.Duration) int64 { return draw.Between(int64(lo), int64(hi)) }

func drawCrash(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := drawTarget(s, draw, cluster.Fault{AtNs: at, ForNs: drawNs(draw, 50*time.Millisecond, 4*time.Second), Kind: cluster.Crash})
	if draw.Chance(1, 3) {
		f.On, f.DelayNs = schedule.OnWrite, draw.Between(0, s.Disk.SyncNs)
	}
	return []cluster.Fault{f}
}

func drawPowerLoss(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 300*time.Millisecond, 4*time.Second), Kind: cluster.PowerLoss,
		Mode: pick(draw, "any", "all", "prefix", "subset", "torn"),
	})
	if draw.Chance(2, 3) {
		f.On, f.DelayNs = schedule.OnWrite, draw.Between(s.Disk.WriteNs, s.Disk.WriteNs+s.Disk.SyncNs)
	}
	return []cluster.Fault{f}
}

// drawPartition draws a network partition. It cuts off a leader (alone or with followers), a
// follower, or one or two random nodes.
func drawPartition(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 6*time.Second), Kind: cluster.Partition, Clients: draw.Chance(1, 5),
	})
	switch {
	case f.Role == schedule.RoleLeader:
		f.Count = 1 + draw.Pick((s.Replication+1)/2)
	case len(f.Nodes) > 0 && s.Nodes > 3 && draw.Chance(1, 2):
		other := 1 + draw.Below(uint64(s.Nodes))
		if other != f.Nodes[0] {
			f.Nodes = append(f.Nodes, other)
		}
	}
	return []cluster.Fault{f}
}

func drawOneWay(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 5*time.Second), Kind: cluster.OneWay,
		Direction: pick(draw, schedule.DirectionIn, schedule.DirectionOut),
	})}
}

func drawDegrade(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, time.Second, 6*time.Second), Kind: cluster.Degrade,
		LatencyNs: drawNs(draw, 0, 100*time.Millisecond), LossPPM: pick(draw, uint64(0), 20_000, 150_000),
		DuplicatePPM: pick(draw, uint64(0), 50_000), ReorderPPM: pick(draw, uint64(0), 100_000),
		CorruptPPM: pick(draw, uint64(0), 20_000),
	})}
}

func drawSlowDisk(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, time.Second, 6*time.Second), Kind: cluster.SlowDisk,
		LatencyNs: drawNs(draw, 5*time.Millisecond, 800*time.Millisecond),
	})}
}

func drawFailSync(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, ForNs: int64(3 * time.Second), Kind: cluster.FailSync})}
}

func drawWallJump(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{drawTarget(s, draw, cluster.Fault{AtNs: at, Kind: cluster.WallJump, LatencyNs: drawNs(draw, -time.Minute, time.Minute)})}
}

func drawPageCacheTrap(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return pageCacheTrap(draw, time.Duration(at), 1+draw.Below(uint64(s.Nodes)), s.Disk.SyncNs)
}

func drawBlackout(_ *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{{
		AtNs: at, ForNs: drawNs(draw, 300*time.Millisecond, 2*time.Second), Kind: cluster.PowerLoss, Role: schedule.RoleAll,
		Mode: pick(draw, "any", "all", "subset"),
	}}
}

// drawCrashLoop kills a node, and then kills it one to three more times while it recovers.
func drawCrashLoop(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	node := []uint64{1 + draw.Below(uint64(s.Nodes))}
	faults := []cluster.Fault{{AtNs: at, ForNs: drawNs(draw, 50*time.Millisecond, time.Second), Kind: cluster.Crash, Nodes: node}}
	for i := range draw.Between(1, 3) {
		faults = append(faults, cluster.Fault{
			AtNs: at + i + 1, ForNs: drawNs(draw, 10*time.Millisecond, 300*time.Millisecond),
			Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node,
			On: schedule.OnStart, DelayNs: drawNs(draw, 0, 5*time.Millisecond),
		})
	}
	return faults
}
