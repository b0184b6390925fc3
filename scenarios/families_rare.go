package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// rareFamilies are further families of faults, only for the scenarios "mixed" and "managed". Add
// new families at the end, and set their field `apart`. A seed then keeps all the faults that it
// had before, because each family has its own random stream.
var rareFamilies = []family{
	{name: "mute leader", apart: true, onPPM: 150_000, draw: drawMuteLeader},
	{name: "most disks full", apart: true, onPPM: 150_000, draw: drawFullDisks},
	{name: "slow reads", apart: true, onPPM: 700_000, draw: drawSlowReads},
	{name: "struck snapshot", apart: true, onPPM: 250_000, draw: drawStruckSnapshot},
	{name: "strayed write of the journal", apart: true, onPPM: 200_000, draw: drawStrayedJournal},
	{name: "forgotten promise", apart: true, onPPM: 600_000, draw: drawForgottenPromise},
	{name: "deaf leader", apart: true, onPPM: 150_000, draw: drawDeafLeader},
	{name: "second thoughts", apart: true, managed: true, onPPM: 500_000, draw: drawSecondThoughts},
	{name: "lost nodes", apart: true, managed: true, onPPM: 400_000, draw: drawLostNodes},
	{name: "lost end", apart: true, onPPM: 100_000, draw: drawLostEnd},
	{name: "old copy", apart: true, onPPM: 150_000, draw: drawOldCopy},
	{name: "snapshot of a disk", apart: true, onPPM: 150_000, draw: drawDiskSnapshot},
}

// drawLostEnd cuts the end off a file.
func drawLostEnd(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	faults := drawLostEntry(s, draw, at)
	faults[0].Kind = cluster.LostEnd
	return faults
}

// drawMuteLeader drops all messages that a leader sends to the other nodes, and ends the leader's
// process a little later. Until then the leader still receives messages from the other nodes and
// requests from clients, so its log gets entries that no other node has.
func drawMuteLeader(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	group := 1 + draw.Below(uint64(s.Partitions))
	died := cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 50*time.Millisecond, 3*time.Second), Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Mode: "any",
		Role: schedule.RoleLeader, Group: group, On: schedule.OnIO, DelayNs: drawNs(draw, 10*time.Millisecond, 800*time.Millisecond),
	}
	mute := cluster.Fault{
		AtNs: at, ForNs: died.DelayNs + drawNs(draw, 0, 2*time.Second), Kind: cluster.OneWay, Direction: schedule.DirectionOut,
		Role: schedule.RoleLeader, Group: group,
	}
	return []cluster.Fault{mute, died}
}

// drawDeafLeader drops all messages that other nodes send to a leader. The leader's own messages still
// arrive, so its followers keep it until it steps down by itself. Most of these faults last so long that
// the leadership oracle reports a violation if the leader does not step down.
func drawDeafLeader(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	// The oracle needs up to 8 s to report a violation, and the fault ends no later than the load.
	// So the fault should begin at least 9 s before the end of the load.
	at = min(at, max(int64(2*time.Second), s.DurationNs-int64(9*time.Second)))
	return []cluster.Fault{{
		AtNs: at, ForNs: drawNs(draw, 6*time.Second, 12*time.Second), Kind: cluster.OneWay, Direction: schedule.DirectionIn,
		Role: schedule.RoleLeader, Group: 1 + draw.Below(uint64(s.Partitions)),
	}}
}

// drawForgottenPromise restarts a voter soon after it has given a promise to a leader with a lease.
// The voter has promised to elect no other leader for some time, and must keep this promise after
// the restart. To test this, another replica must campaign at the right moment. This does not
// always happen, so there are three attempts.
func drawForgottenPromise(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	if s.Engine.LeaseNs < int64(50*time.Millisecond) || s.Disk.SyncNs > int64(time.Millisecond) {
		return nil // the promise would end before the voter has recovered
	}
	var faults []cluster.Fault
	for range 3 {
		faults = append(faults, forgetPromise(s, draw, at)...)
		at += drawNs(draw, 1200*time.Millisecond, 2*time.Second)
	}
	return faults
}

// forgetPromise does the following:
//
//  1. The connections of a leader break, so its followers doubt that it is alive.
//  2. One voter can reach all nodes, and renews its promise to the leader. Other followers can
//     reach this voter but not the leader, so they want to campaign. Clients are cut off from the
//     leader, so that the leader appends no new entries. New entries would reach only the voter,
//     and a voter never votes for a node whose log is behind its own.
//  3. The voter restarts before its promise ends. The leader loses its connection to the voter,
//     too, but still answers reads until its lease ends.
//  4. One of the other followers campaigns and asks the voter for its vote.
func forgetPromise(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	group := 1 + draw.Below(uint64(s.Partitions))
	// `restart` is the time from the break of the connections to the restart of the voter. Another
	// follower campaigns when its own promise to the leader ends. At that moment, two things must
	// be true. First, the voter is up again, so it must not restart too late. Second, the leader's
	// lease is still valid. The voter renews the lease only until the restart, so the voter must
	// not restart too early.
	restart := draw.Between(s.Engine.LeaseNs/4, s.Engine.LeaseNs*3/5)
	apart := drawNs(draw, 300*time.Millisecond, 900*time.Millisecond)
	faults := []cluster.Fault{
		{Kind: cluster.Reset, Role: schedule.RoleLeader},
		{Kind: cluster.ClientCut, Role: schedule.RoleLeader, ForNs: restart},
		{Kind: cluster.Bridge, Role: schedule.RoleFollower, ForNs: apart, DelayNs: s.Network.BaseNs + s.Network.JitterNs},
		{Kind: cluster.Partition, Role: schedule.RoleLeader, ForNs: apart, DelayNs: restart},
		{
			Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Mode: "any", Role: schedule.RoleFollower,
			ForNs: drawNs(draw, time.Millisecond, 5*time.Millisecond), DelayNs: restart,
		},
	}
	for i := range faults {
		// All faults choose their targets at the same time, so those with the same role strike the
		// same node.
		faults[i].AtNs, faults[i].Group, faults[i].On = at, group, schedule.OnTime
	}
	return faults
}

// drawFullDisks fills the disks of a majority of a partition's replicas.
func drawFullDisks(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{{
		AtNs: at, ForNs: drawNs(draw, time.Second, 6*time.Second), Kind: cluster.FullDisk,
		Role:  pick(draw, schedule.RoleLeader, schedule.RoleLongestLog, schedule.RoleShortestLog),
		Group: 1 + draw.Below(uint64(s.Partitions)), Count: s.Replication/2 + 1,
	}}
}

// drawStruckSnapshot ends the process of a node, or fills its disk, while the node gets a snapshot from
// another node. This happens either while the node fetches the files of the snapshot, or between the
// end of the fetch and the installation.
func drawStruckSnapshot(_ *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 20*time.Millisecond, 2*time.Second), Kind: pick(draw, cluster.Crash, cluster.PowerLoss, cluster.FullDisk),
		Role: schedule.RoleAll, On: pick(draw, schedule.OnStageIO, schedule.OnInstallIO), Nth: int(draw.Between(1, 25)), Mode: "any",
	}
	if f.On == schedule.OnInstallIO {
		f.Nth = 1 + f.Nth%6 // there are only a few operations before a snapshot is installed
	}
	return []cluster.Fault{f}
}

// drawSlowReads slows down the disk of a leader. Each read then takes so long that its records can
// be deleted meanwhile. Records are deleted from the start of the log. If consumers never begin
// there, slow reads test nothing, and drawSlowReads returns no fault.
func drawSlowReads(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	if s.Workload.FromStartPPM == 0 {
		return nil
	}
	return []cluster.Fault{{
		AtNs: at, ForNs: drawNs(draw, time.Second, 5*time.Second), Kind: cluster.SlowDisk, LatencyNs: drawNs(draw, 10*time.Millisecond, 100*time.Millisecond),
		Role: schedule.RoleLeader, Group: 1 + draw.Below(uint64(s.Partitions)),
	}}
}

// drawStrayedJournal lets a disk lose or misdirect a write to the journal. The node crashes soon
// after that, and must notice the damage when it starts again.
func drawStrayedJournal(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	node := []uint64{1 + draw.Below(uint64(s.Nodes))}
	return []cluster.Fault{
		{AtNs: at, Kind: pick(draw, cluster.LostWrite, cluster.LostWrite, cluster.MisdirectedWrite), Nodes: node, Area: schedule.AreaJournal, Shift: pick(draw, int64(1), 8)},
		{AtNs: at + drawNs(draw, 0, 300*time.Millisecond), ForNs: drawNs(draw, 50*time.Millisecond, time.Second), Kind: cluster.Crash, Nodes: node},
	}
}
