package probes

import (
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Started is called when a process begins to recover from the given files.
func (p *Prober) Started(node uint64, files []string) {
	n := &p.nodes[node-1]
	if n.boots > 0 {
		for i := range p.nodes {
			if o := &p.nodes[i]; o != n && !o.running {
				p.Reach(RestartWhileOthersDown)
				break
			}
		}
	}
	n.boots++
	n.running, n.booted, n.unpowered, n.resynced = true, false, false, false
	n.findFiles(files)
	p.ReachIf(haveTwoCheckpoints(files), TwoCheckpoints)
}

// haveTwoCheckpoints reports whether one of the directories has two complete checkpoints. The
// parameter `files` has the sorted paths of all files.
func haveTwoCheckpoints(files []string) bool {
	last := ""
	for _, name := range files {
		dir, base := path.Split(name)
		if !strings.HasPrefix(base, "checkpoint-") || strings.HasSuffix(base, ".tmp") {
			continue
		}
		if last == dir {
			return true
		}
		last = dir
	}
	return false
}

func (p *Prober) booted(n *probedNode) {
	n.booted, n.diedEarly = true, false
	p.ReachIf(n.boots > 1 && !n.resynced, EmptyTail)
}

// LosesPower is called just before a machine loses power. If a process runs on the machine, the
// process ends only after this call.
func (p *Prober) LosesPower(node uint64) {
	n := &p.nodes[node-1]
	p.ReachIf(!n.booted && n.died && !n.diedUnpowered, PowerLossAfterCrash)
	n.unpowered = true
	for i := range p.nodes {
		if !p.nodes[i].unpowered {
			return
		}
	}
	p.Reach(PowerLossOfAll)
}

// crashed is called when a process has ended. It ignores processes that only formatted the disk. The
// prober does not know these processes, because Started is not called for them.
func (p *Prober) crashed(e *checker.Event) {
	n := &p.nodes[e.Node-1]
	if !n.running {
		return
	}
	p.ReachIf(n.paused > 0, DiedPaused)
	p.ReachIf(n.damaged > 0, DiedRepairing)
	n.damaged = 0
	if !n.booted {
		p.Reach(CrashInRecovery)
		p.ReachIf(n.diedEarly, CrashLoop)
		n.diedEarly = true
	}
	for i := range p.groups {
		if g := &p.groups[i]; g.members[e.Node-1].replica != 0 {
			p.memberDied(g, n, e)
		}
	}
	n.running, n.booted, n.died, n.diedUnpowered = false, false, true, n.unpowered
	n.full = false
	p.countRunning()
}

func (p *Prober) memberDied(g *probedGroup, n *probedNode, e *checker.Event) {
	m := &g.members[e.Node-1]
	g.offererDied(e.Node)
	p.ReachIf(m.written > m.persisted, WriteInFlight)
	if m.role == checker.Leader {
		p.ReachIf(m.own == 0 || m.commit < m.own, LeaderDiedUnproven)
		p.ReachIf(n.mute > 0, LeaderMuteDied)
		if !n.unpowered {
			g.diedTerm, g.diedAtNs = m.term, e.AtNs
		}
	}
	if n.booted {
		m.leftTerm, m.leftPeer = m.term, m.peer
	}
	m.role = checker.Follower
}

// countRunning is called after a process has ended. It counts the processes that still run, to find
// groups without a quorum.
func (p *Prober) countRunning() {
	running := 0
	for i := range p.nodes {
		if p.nodes[i].running {
			running++
		}
	}
	p.ReachIf(running == 0, AllDown)
	for i := range p.groups {
		g := &p.groups[i]
		if g.unreplicated {
			continue
		}
		up := 0
		for k := range g.members {
			if g.members[k].replica != 0 && p.nodes[k].running {
				up++
			}
		}
		p.ReachIf(up == g.size/2, QuorumDown)
	}
}

// Began is called when a fault begins on some nodes. If it will be undone, Ended must be called then.
func (p *Prober) Began(f *schedule.Fault, nodes []uint64, undone bool) {
	p.ReachIf(p.active > 0, FaultsOverlap)
	if undone {
		p.active++
	}
	p.targeted(f)
	if at, some := struckProbes[f.Kind]; some {
		p.Reach(at)
	}
	if at, some := leaderStruckProbes[f.Kind]; some && slices.ContainsFunc(nodes, p.leads) {
		p.Reach(at)
	}
	switch f.Kind {
	case schedule.Pause:
		p.pause(nodes, +1)
		p.suspended(nodes)
	case schedule.Freeze:
		p.freeze(nodes, +1)
		p.suspended(nodes)
	case schedule.Suspend:
		p.pause(nodes, +1)
		p.freeze(nodes, +1)
		p.suspended(nodes)
	case schedule.SyncErrors:
		p.failing(nodes, +1)
	case schedule.FullDisk:
		p.bounded(f, nodes, +1)
		p.filled()
	case schedule.OneWay:
		p.muted(f, nodes, +1)
	case schedule.LostWrite, schedule.MisdirectedWrite:
		p.badWrites(f, nodes)
	case schedule.Partition:
		p.partitioned(nodes)
	case schedule.WallJump:
		p.ReachIf(f.LatencyNs > 0, ClockForward)
		p.ReachIf(f.LatencyNs < 0, ClockBackward)
	}
}

// struckProbes maps a kind of fault to the rare situation (runs.Probe) that it causes on any node.
// leaderStruckProbes does the same for faults that only count if they strike the leader of a group.
var (
	struckProbes = map[string]ID{
		schedule.Ring: RingCut, schedule.Bridge: BridgeLeft, schedule.SwapDisks: DisksSwapped, schedule.Drift: ClockDrifted,
	}
	leaderStruckProbes = map[string]ID{
		schedule.Stop: LeaderStopped, schedule.Pause: LeaderPaused, schedule.Freeze: LeaderFrozen, schedule.Flap: LeaderFlapped,
		schedule.Reset: LeaderReset, schedule.Clog: LeaderClogged, schedule.StallDisk: LeaderStalled, schedule.Suspend: LeaderPaused,
	}
)

// targeted counts a fault that chose its targets by their role, or that waited for an event.
func (p *Prober) targeted(f *schedule.Fault) {
	p.ReachIf(f.Role == schedule.RoleISRFollower, InSyncStruck)
	p.ReachIf(f.Role == schedule.RoleLongestLog, LongestStruck)
	p.ReachIf(f.Kind == schedule.FullDisk && f.On == schedule.OnStageIO, FilledFetching)
	if f.DelayNs != 0 || f.Kind != schedule.Crash && f.Kind != schedule.PowerLoss {
		return
	}
	p.ReachIf(f.On == schedule.OnIO, DiedAtOperation)
	p.ReachIf(f.On == schedule.OnSync, DiedAtSync)
	p.ReachIf(f.On == schedule.OnRecoveryIO, DiedAtRecovery)
	p.ReachIf(f.On == schedule.OnStageIO, DiedFetching)
	p.ReachIf(f.On == schedule.OnInstallIO, DiedInstalling)
}

// Broke is called for each node that the simulator breaks on purpose. That happens when the time
// for faults is over and only some nodes are healed.
func (p *Prober) Broke(node uint64) {
	p.Reach(RestBroken)
	p.ReachIf(p.leads(node), LeaderInRest)
}

// Ended is called when a fault is undone.
func (p *Prober) Ended(f *schedule.Fault, nodes []uint64) {
	p.active--
	switch f.Kind {
	case schedule.Pause:
		p.pause(nodes, -1)
	case schedule.Freeze:
		p.freeze(nodes, -1)
	case schedule.Suspend:
		p.pause(nodes, -1)
		p.freeze(nodes, -1)
	case schedule.SyncErrors:
		p.failing(nodes, -1)
	case schedule.FullDisk:
		p.bounded(f, nodes, -1)
	case schedule.OneWay:
		p.muted(f, nodes, -1)
	}
}

func (p *Prober) pause(nodes []uint64, by int) {
	for _, node := range nodes {
		p.nodes[node-1].paused += by
	}
}

func (p *Prober) freeze(nodes []uint64, by int) {
	for _, node := range nodes {
		p.nodes[node-1].frozen += by
	}
}

// suspended counts leaders whose process is paused while the clock of its machine is stopped.
func (p *Prober) suspended(nodes []uint64) {
	for _, node := range nodes {
		n := &p.nodes[node-1]
		p.ReachIf(n.paused > 0 && n.frozen > 0 && p.leads(node), LeaderSuspended)
	}
}

// failing is called when all syncs of some nodes begin to fail (by = 1), and when this fault ends
// (by = -1).
func (p *Prober) failing(nodes []uint64, by int) {
	for _, node := range nodes {
		n := &p.nodes[node-1]
		n.failing += by
		n.stops = 0
	}
}

// bounded is called when a fault limits the capacity of disks (by = 1), and when this fault ends
// (by = -1). For each node, the field `fulls` counts all present faults of this kind. The field
// `small` counts only those with a capacity above 0, because a node can then make room by removing
// files.
func (p *Prober) bounded(f *schedule.Fault, nodes []uint64, by int) {
	for _, node := range nodes {
		p.nodes[node-1].fulls += by
		if f.Bytes > 0 {
			p.nodes[node-1].small += by
		}
	}
}

// filled counts groups in which most disks are full and at least one is not.
func (p *Prober) filled() {
	for i := range p.groups {
		g, full := &p.groups[i], 0
		for k := range g.members {
			if g.members[k].replica != 0 && p.nodes[k].fulls > 0 {
				full++
			}
		}
		p.ReachIf(2*full > g.size && full < g.size, MostDisksFull)
	}
}

// muted counts the faults that keep a node's messages from the other nodes. The parameter `by` is 1
// when such a fault begins, and -1 when it ends. Faults that let the node send do not count.
func (p *Prober) muted(f *schedule.Fault, nodes []uint64, by int) {
	if f.Direction == schedule.DirectionIn {
		return
	}
	for _, node := range nodes {
		p.nodes[node-1].mute += by
	}
}

// stopped is called when a node has stopped itself.
func (p *Prober) stopped(n *probedNode) {
	p.Reach(StoppedItself)
	if n.failing > 0 {
		n.stops++
		p.ReachIf(n.stops == 2, StoppedAgain)
	}
}

// leads reports whether a node leads a group.
func (p *Prober) leads(node uint64) bool {
	for i := range p.groups {
		if p.groups[i].led() == node {
			return true
		}
	}
	return false
}

// led returns the node of the newest leader. If that leader does not lead any more, the result is
// 0.
func (g *probedGroup) led() uint64 {
	if g.leader == 0 || g.members[g.leader-1].role != checker.Leader {
		return 0
	}
	return g.leader
}

// partitioned is called when nodes are cut off from all other nodes.
func (p *Prober) partitioned(nodes []uint64) {
	for i := range p.groups {
		g := &p.groups[i]
		leader := g.led()
		if leader == 0 {
			continue
		}
		inside, with := slices.Contains(nodes, leader), 0
		for k := range g.members {
			if g.members[k].replica != 0 && slices.Contains(nodes, uint64(k+1)) == inside {
				with++
			}
		}
		p.ReachIf(with <= g.size/2, LeaderCutOff)
	}
}
