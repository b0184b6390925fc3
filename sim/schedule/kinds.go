package schedule

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// The kinds of faults. Unless stated otherwise, a fault is undone when it ends.
const (
	// Crash ends the process only: written bytes stay readable, and connections
	// are closed. The process starts again when the fault ends.
	Crash = "crash"
	// PowerLoss turns the machine off. Unsynced bytes are lost according to
	// Mode, and peers are not notified.
	PowerLoss = "power-loss"
	// Stop asks the process to stop cleanly, then starts it again.
	Stop = "stop"
	// BatchLimit stops the process cleanly and starts it again with another batch size limit. The
	// limit is Bytes or, if Bytes is 0, Engine.MaxBatchBytes. It stays in force until all faults are
	// healed at the end of the run.
	BatchLimit = "batch-limit"
	// FrameLimit makes the targets refuse a frame from another node if the frame is larger than
	// Bytes.
	FrameLimit = "frame-limit"
	// Pause stops the event loop of the process. Events wait until the pause ends. The clocks go on.
	Pause = "pause"
	// Suspend is Pause and Freeze together: nothing executes, and the clocks are behind afterwards.
	Suspend = "suspend"
	// SlowPlaces delays the goroutines of the targets by up to LatencyNs when they reach certain places at which they
	// use a lock, a channel or an atomic value. Places names these places, or the seed chooses a share SlowPPM of all.
	SlowPlaces = "slow-places"
	// Upgrade stops the targets cleanly. When the fault ends, they start with the build Version, and keep it for good.
	// A rollback is an upgrade to an older version.
	Upgrade = "upgrade"
	// KillChild kills one of the processes that a target's first process has started, as the OOM killer does. Child
	// says which. The other processes go on.
	KillChild = "kill-child"
	// Partition cuts the targets off from all other nodes, in both directions.
	Partition = "partition"
	// OneWay cuts the links between the targets and all other nodes in one direction.
	OneWay = "one-way"
	// ClientCut cuts the targets off from all clients.
	ClientCut = "client-cut"
	// Degrade makes all links between a target and another node slower and less reliable. The other
	// node may be a target, too.
	Degrade = "degrade"
	// Ring arranges the targets in a ring and cuts the links between those that are not neighbours.
	// With Direction "out" each target can still send to the next target, but not to the previous
	// one. With "in" it is the other way round.
	Ring = "ring"
	// Bridge splits the nodes that are not targets into two halves that cannot reach each other.
	// The targets can reach both halves.
	Bridge = "bridge"
	// Flap cuts the targets off from all other nodes and connects them again, over and over, with
	// the period PeriodNs.
	Flap = "flap"
	// Reset breaks the connections between the targets and all other nodes once. Messages on their
	// way are lost.
	Reset = "reset"
	// Silence makes the present connections between the targets and all other machines carry nothing any more,
	// without closing them. New connections work. Only programs have such connections, not nodes.
	Silence = "silence"
	// Clog holds back all messages between the targets and all other nodes, and delivers them when
	// the fault ends.
	Clog = "clog"
	// DNSOutage gives Answer to the targets' lookups of names, and to other machines' lookups of the targets.
	DNSOutage = "dns-outage"
	// NewAddress stops the targets cleanly. They start again with other IP addresses, and keep those.
	NewAddress = "new-address"
	// IdleTimeout silences each connection of the targets that has been idle for PeriodNs, for good, as a NAT
	// gateway or a firewall does. TCP keep-alive prevents it.
	IdleTimeout = "idle-timeout"
	// SlowDisk adds LatencyNs to each disk operation of the targets. On nodes, SlowPPM limits it to some kinds of operations.
	SlowDisk = "slow-disk"
	// FailSync makes the next sync of the targets fail if it comes within
	// ForNs. The node then stops itself, and a supervisor starts it again.
	FailSync = "fail-sync"
	// SyncErrors makes all syncs of the targets fail.
	SyncErrors = "sync-errors"
	// ThrottleDisk limits the bandwidth of the targets' disks to
	// BytesPerSecond.
	ThrottleDisk = "throttle-disk"
	// StallDisk blocks all disk operations of the targets until the fault ends.
	StallDisk = "stall-disk"
	// FullDisk limits the capacity of the targets' disks to Bytes. If Bytes is
	// 0, no file can grow.
	FullDisk = "full-disk"
	// Shortage makes the targets run out of a resource for a while, as if another process used it.
	// The field Of selects the resource.
	Shortage = "shortage"
	// BadRead makes sectors of the targets' disks unreadable.
	BadRead = "bad-read"
	// Rot damages sectors by flipping one bit in each. The damage stays.
	Rot = "rot"
	// MisdirectedWrite makes the next write to a file of Area go to a place that is Shift sectors
	// away. LostWrite makes the disk drop the next write to such a file. In both cases the disk
	// reports success, and the damage stays. If Area is "journal", both faults strike an earlier
	// write instead of the next one.
	MisdirectedWrite = "misdirected-write"
	LostWrite        = "lost-write"
	// LostEntry turns the targets off, and permanently deletes the directory entry of one file on
	// each target's disk.
	LostEntry = "lost-entry"
	// LostEnd turns the targets off, and cuts the end off one file on each target's disk.
	LostEnd = "lost-end"
	// LostDisk turns the targets off and replaces their disks with empty ones.
	LostDisk = "lost-disk"
	// OldCopy restarts the targets and copies their disks in between. When the fault ends, it turns them off
	// and starts them on these copies. With Fault.Running, the targets do not restart for the copy.
	OldCopy = "old-copy"
	// SwapDisks moves each target's disk to the next target.
	SwapDisks = "swap-disks"
	// WallJump moves the targets' wall clocks by LatencyNs, for good.
	WallJump = "wall-jump"
	// Drift makes the targets' clocks run faster or slower by DriftPPM.
	Drift = "drift"
	// Freeze stops the targets' clocks.
	Freeze = "freeze"

	// TransferLeader asks Group's leader to transfer its leadership to the first target.
	TransferLeader = "transfer-leader"

	// CreateTopic lets an operator create a topic of Count partitions, and delete it after ForNs.
	CreateTopic = "create-topic"
	// AddPartitions adds Count partitions to the newest topic that CreateTopic has created.
	AddPartitions = "add-partitions"
	// AlterTopic sets min ISR of the load's topic to Count, and resets it ForNs
	// later.
	AlterTopic = "alter-topic"
	// Reassign moves Group's replicas to the targets. A move that takes longer
	// than ForNs is cancelled.
	Reassign = "reassign"
	// JoinNode adds the targets to the cluster, except those that are nodes already.
	JoinNode = "join-node"
	// DrainNode moves all replicas off the targets. After ForNs the targets may get replicas again.
	DrainNode = "drain-node"
	// Decommission drains the targets and removes them for good.
	Decommission = "decommission"
	// GiveUp lets an operator remove the targets by force, as if they were lost. They continue to
	// run for ForNs. Then their machines are taken away.
	GiveUp = "give-up"
	// TakeOver turns all nodes off and lets the target continue alone, as an operator would do
	// after the loss of all other nodes. The other nodes start again after ForNs.
	TakeOver = "take-over"
	// LoseNode turns the targets off for good. After ForNs, an operator removes them as lost.
	LoseNode = "lose-node"
)

// kinds has the record of each kind of fault. Families are together, and new kinds are last in theirs.
var kinds = []Kind{
	{Name: Crash, Family: processes, Span: Returns, Usual: true, Weaker: Stop},
	{Name: PowerLoss, Family: processes, Title: "power loss of", Span: Returns, Usual: true, Weaker: Crash, Details: lossText},
	{Name: Stop, Family: processes, Title: "clean stop of", Span: Returns, Usual: true, Weaker: Pause},
	{Name: Pause, Family: processes, Usual: true},
	{
		Name: BatchLimit, Family: processes, Title: "changed largest batch of", Span: Returns, Runs: Nodes, Harmless: true,
		Details: func(f *Fault) string {
			if f.Bytes == 0 {
				return ", the schedule's value"
			}
			return fmt.Sprintf(", %d bytes", f.Bytes)
		},
		Draw: func(f *Fault, draw *sim.Rand) { f.Bytes = draw.Between(leastBatchLimit, 16<<10) },
		Check: func(f *Fault, e *Engine) (field, problem string) {
			if largest := e.largestBatch(); f.Bytes != 0 && (f.Bytes < leastBatchLimit || f.Bytes > largest) {
				return ".bytes", fmt.Sprintf("%d is not within %d to engine.maxBatchBytes, %d", f.Bytes, leastBatchLimit, largest)
			}
			return "", ""
		},
	},
	{Name: Suspend, Family: processes, Title: "suspension of", Excuses: Elections | KeepingUp, Weaker: Pause},
	{Name: SlowPlaces, Family: processes, Title: "slow places in", Runs: TestsOrWhole, Details: placesText, Draw: drawSlowPlaces, Check: checkSlowPlaces},
	{
		Name: Upgrade, Family: processes, Title: "clean stop of", Span: Returns, Runs: Whole, Weaker: Stop,
		Details: func(f *Fault) string { return ", to come back as version " + f.Version },
		Check: func(f *Fault, _ *Engine) (field, problem string) {
			if f.Version == "" {
				return ".version", "an upgrade needs the name of a version from the cluster file"
			}
			return "", ""
		},
	},
	{
		Name: KillChild, Family: processes, Title: "SIGKILL for a child process of", Span: Momentary, Runs: Whole,
		// Young processes are more likely, because they tend to serve the requests.
		Draw: func(f *Fault, draw *sim.Rand) { f.Child = draw.Pick(2 << draw.Below(6)) },
	},

	{
		Name: Partition, Family: network, Usual: true, Weaker: OneWay,
		Details: func(f *Fault) string { return map[bool]string{true: ", and from the clients"}[f.Clients] },
	},
	{
		Name: OneWay, Family: network, Title: "one-way cut of", Usual: true, Weaker: Clog,
		Details: func(f *Fault) string {
			if f.Direction == DirectionIn {
				return ", incoming"
			}
			return ", outgoing"
		},
		Draw: func(f *Fault, draw *sim.Rand) { f.Direction = []string{DirectionIn, DirectionOut}[draw.Pick(2)] },
	},
	{Name: ClientCut, Family: network, Title: "cut between the clients and", Usual: true},
	{
		Name: Ring, Family: network, Title: "partition into a ring,", Together: true, Weaker: Partition,
		Details: func(f *Fault) string {
			return map[string]string{DirectionIn: ", incoming only", DirectionOut: ", outgoing only"}[f.Direction]
		},
	},
	{Name: Bridge, Family: network, Title: "partition of all other nodes, bridged by", Together: true, Weaker: Partition},
	{
		Name: Flap, Family: network, Title: "flapping partition of", Weaker: Partition,
		Details: func(f *Fault) string { return fmt.Sprintf(", every %v", Rounded(f.PeriodNs)) },
		Draw: func(f *Fault, draw *sim.Rand) {
			f.PeriodNs = draw.Between(int64(20*time.Millisecond), int64(time.Second))
		},
		Check: checkPeriod,
	},
	{Name: Reset, Family: network, Title: "reset of the connections of", Span: Momentary, Usual: true},
	{Name: Silence, Family: network, Title: "silence on the present connections of", Span: Momentary, Runs: Programs, Usual: true, Weaker: Reset},
	{
		Name: Clog, Family: network, Title: "clogged links of", Usual: true,
		Details: func(f *Fault) string {
			return map[string]string{DirectionIn: ", incoming", DirectionOut: ", outgoing"}[f.Direction]
		},
	},
	{
		Name: Degrade, Family: network, Title: "degraded links of", Usual: true, Details: linkText,
		Draw: func(f *Fault, draw *sim.Rand) {
			f.LatencyNs, f.LossPPM = draw.Between(0, int64(100*time.Millisecond)), draw.Below(200_000)
		},
	},
	{
		Name: FrameLimit, Family: network, Title: "small frame limit of", Runs: Nodes, Excuses: Elections, Answering: true, Harmless: true,
		Details: func(f *Fault) string { return fmt.Sprintf(", %d bytes", f.Bytes) },
		Draw:    func(f *Fault, _ *sim.Rand) { f.Bytes = 2 * FrameBytes },
		Check: func(f *Fault, e *Engine) (field, problem string) {
			// A long message can be added to a frame that is almost full.
			if least := 2 * int64(cmp.Or(e.FrameBytes, FrameBytes)); f.Bytes < least {
				return ".bytes", fmt.Sprintf("%d is less than two frames of engine.frameBytes, %d", f.Bytes, least)
			}
			return "", ""
		},
	},
	{
		Name: DNSOutage, Family: network, Title: "DNS outage of", Runs: Programs,
		Details: func(f *Fault) string { return ", lookups get " + f.AnswerText() },
		Draw: func(f *Fault, draw *sim.Rand) {
			f.Answer = []string{AnswerServfail, AnswerNXDomain, AnswerNone}[draw.Pick(3)]
		},
	},
	{Name: NewAddress, Family: network, Title: "clean stop, to return with a new address, of", Span: Returns, Runs: Programs, Weaker: Stop},
	{
		Name: IdleTimeout, Family: network, Title: "middlebox in front of", Runs: Programs, Check: checkPeriod,
		Details: func(f *Fault) string {
			return fmt.Sprintf(", which forgets connections after %v without traffic", Rounded(f.PeriodNs))
		},
		Draw: func(f *Fault, draw *sim.Rand) { f.PeriodNs = int64(250*time.Millisecond) << draw.Below(4) },
	},

	{
		Name: SlowDisk, Family: disks, Title: "slow disk of", Usual: true,
		Details: func(f *Fault) string {
			if f.SlowPPM > 0 {
				return fmt.Sprintf(", %v more for %s of the kinds of operations", Rounded(f.LatencyNs), Percent(f.SlowPPM))
			}
			return fmt.Sprintf(", %v more for each operation", Rounded(f.LatencyNs))
		},
		Draw: func(f *Fault, draw *sim.Rand) {
			f.LatencyNs = draw.Between(int64(time.Millisecond), int64(100*time.Millisecond))
		},
	},
	{
		Name: ThrottleDisk, Family: disks, Title: "throttled disk of", Excuses: Elections | KeepingUp, Weaker: SlowDisk,
		Details: func(f *Fault) string { return fmt.Sprintf(", %d bytes a second left", f.BytesPerSecond) },
		Draw:    func(f *Fault, draw *sim.Rand) { f.BytesPerSecond = draw.Between(10_000, 10_000_000) },
		Check: func(f *Fault, _ *Engine) (field, problem string) {
			if f.BytesPerSecond == 0 {
				return ".bytesPerSecond", "0 means no limit, so the fault has no effect"
			}
			return "", ""
		},
	},
	{Name: StallDisk, Family: disks, Title: "stalled disk of", Usual: true, Excuses: Elections | KeepingUp, Weaker: SlowDisk},
	{Name: FailSync, Family: disks, Title: "failure of the next sync of", Span: Waits},
	{Name: SyncErrors, Family: disks, Title: "failing syncs of", Excuses: Elections | KeepingUp, Weaker: FailSync},
	{
		Name: FullDisk, Family: disks, Title: "full disk of", Excuses: Elections | KeepingUp,
		Details: func(f *Fault) string {
			if f.Bytes > 0 && f.Left {
				return fmt.Sprintf(", but for %d bytes", f.Bytes)
			}
			if f.Bytes > 0 {
				return fmt.Sprintf(", which holds %d bytes", f.Bytes)
			}
			return ""
		},
	},
	{
		Name: Shortage, Family: disks, Title: "shortage on", Excuses: Elections | KeepingUp,
		Details: func(f *Fault) string {
			return ", " + map[string]string{
				OfDescriptors: "nothing can be opened", OfInodes: "no file can be made",
				OfCopies: "nothing can be written", "": "nothing can be written",
			}[f.Of]
		},
		Draw: func(f *Fault, draw *sim.Rand) { f.Of = []string{OfDescriptors, OfInodes, OfCopies}[draw.Pick(3)] },
	},
	{
		Name: SwapDisks, Family: disks, Title: "swapped disks of", Span: Returns, Runs: NodesOrWhole, Together: true, Weaker: PowerLoss,
		Draw: func(f *Fault, _ *sim.Rand) { f.Count = 2 },
		Check: func(f *Fault, _ *Engine) (field, problem string) {
			if len(f.Nodes) == 1 || len(f.Nodes) == 0 && f.Role != RoleAll && f.Count < 2 {
				return ".nodes", "a swap needs at least two nodes"
			}
			return "", ""
		},
	},

	{Name: BadRead, Family: damage, Title: "unreadable sectors of", Span: Momentary, Damages: true},
	{Name: Rot, Family: damage, Title: "rot on the disk of", Span: Momentary, Damages: true},
	{Name: MisdirectedWrite, Family: damage, Title: "misdirection of the next write of", Span: Waits, Damages: true, Weaker: LostWrite},
	{Name: LostWrite, Family: damage, Title: "silent loss of the next write of", Span: Waits, Damages: true},
	{Name: LostEntry, Family: damage, Title: "power loss, and loss of a file's name, on", Span: Returns, Damages: true, Weaker: PowerLoss},
	{Name: LostDisk, Family: damage, Title: "loss of the disk of", Span: Returns, Weaker: PowerLoss},
	{Name: LostEnd, Family: damage, Title: "power loss, and loss of a file's end, on", Span: Returns, Damages: true, Weaker: PowerLoss},
	{Name: OldCopy, Family: damage, Title: "copy, which is restored later, of the disk of", Span: Returns, Runs: Nodes, Weaker: LostDisk},

	{
		Name: WallJump, Family: clocks, Title: "jump of the wall clock of", Span: Momentary, Runs: NodesOrWhole,
		Details: func(f *Fault) string { return fmt.Sprintf(" by %v", Rounded(f.LatencyNs)) },
		Draw:    func(f *Fault, draw *sim.Rand) { f.LatencyNs = draw.Between(-int64(time.Minute), int64(time.Minute)) },
	},
	{
		Name: Drift, Family: clocks, Title: "drifting clock of", Usual: true,
		Details: func(f *Fault) string {
			if f.DriftPPM < 0 {
				return fmt.Sprintf(", %s slow", Percent(uint64(-f.DriftPPM)))
			}
			return fmt.Sprintf(", %s fast", Percent(uint64(f.DriftPPM)))
		},
		Draw: func(f *Fault, draw *sim.Rand) { f.DriftPPM = draw.Between(-200_000, 200_000) },
		Check: func(f *Fault, _ *Engine) (field, problem string) {
			if f.DriftPPM == 0 {
				return ".driftPPM", "0 means no drift, so the fault has no effect"
			}
			return "", ""
		},
	},
	{Name: Freeze, Family: clocks, Title: "frozen clock of", Excuses: Elections | KeepingUp},

	{Name: TransferLeader, Family: operators, Title: "transfer of leadership to", Span: Momentary, Runs: Nodes},
	{Name: CreateTopic, Family: operators, Title: "creation of a topic", Span: Returns, Runs: Managed, Topics: true, Answering: true, Harmless: true},
	{Name: AddPartitions, Family: operators, Title: "additional partitions of a topic", Span: Momentary, Runs: Managed, Topics: true, Answering: true, Harmless: true},
	{Name: AlterTopic, Family: operators, Title: "changed min ISR of the load's topic", Span: Returns, Runs: Managed, Topics: true, Answering: true},
	{Name: Reassign, Family: operators, Title: "reassignment of replicas to", Span: Returns, Runs: Managed, Answering: true},
	{Name: JoinNode, Family: operators, Title: "addition of", Span: Momentary, Runs: Managed, Answering: true},
	{Name: DrainNode, Family: operators, Title: "draining of", Span: Returns, Runs: Managed},
	{Name: Decommission, Family: operators, Title: "decommissioning of", Span: Momentary, Runs: Managed},
	{Name: GiveUp, Family: operators, Title: "removal by force of", Span: Returns, Runs: Managed},
	{Name: TakeOver, Family: operators, Title: "loss of all nodes, and takeover by", Span: Returns, Runs: Managed},
	{Name: LoseNode, Family: operators, Title: "permanent loss of", Span: Returns, Runs: Managed},
}

func checkPeriod(f *Fault, _ *Engine) (field, problem string) {
	if f.PeriodNs < minPeriod {
		return ".periodNs", fmt.Sprintf("%d is not within %d to %d", f.PeriodNs, minPeriod, maxTime)
	}
	return "", ""
}
