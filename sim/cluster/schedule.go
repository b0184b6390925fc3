package cluster

import (
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// The names in this file let a program write and run a schedule with one import, as the manual does.

type (
	// Schedule determines a run completely. docs/reference/schedule.md describes its fields.
	Schedule = schedule.Schedule
	// Fault is a disturbance of the cluster, or an operation of an operator.
	Fault = schedule.Fault
	// Result says what happened in a run, and what the oracles have found.
	Result = runs.Result
)

// ParseSchedule reads a schedule strictly. Its errors name the line and the field.
func ParseSchedule(b []byte) (Schedule, error) { return schedule.Parse(b) }

// Defaults returns a schedule without faults, with three nodes and one partition. The load is that of
// the scenario "bench-r1".
func Defaults(seed uint64) Schedule { return schedule.Defaults(seed) }

// The kinds of faults. docs/reference/schedule.md describes them.
const (
	Crash            = schedule.Crash
	PowerLoss        = schedule.PowerLoss
	Stop             = schedule.Stop
	BatchLimit       = schedule.BatchLimit
	FrameLimit       = schedule.FrameLimit
	Pause            = schedule.Pause
	Suspend          = schedule.Suspend
	Partition        = schedule.Partition
	OneWay           = schedule.OneWay
	ClientCut        = schedule.ClientCut
	Degrade          = schedule.Degrade
	Ring             = schedule.Ring
	Bridge           = schedule.Bridge
	Flap             = schedule.Flap
	Reset            = schedule.Reset
	Silence          = schedule.Silence
	Clog             = schedule.Clog
	SlowDisk         = schedule.SlowDisk
	FailSync         = schedule.FailSync
	SyncErrors       = schedule.SyncErrors
	ThrottleDisk     = schedule.ThrottleDisk
	StallDisk        = schedule.StallDisk
	FullDisk         = schedule.FullDisk
	Shortage         = schedule.Shortage
	BadRead          = schedule.BadRead
	Rot              = schedule.Rot
	MisdirectedWrite = schedule.MisdirectedWrite
	LostWrite        = schedule.LostWrite
	LostEntry        = schedule.LostEntry
	LostEnd          = schedule.LostEnd
	LostDisk         = schedule.LostDisk
	OldCopy          = schedule.OldCopy
	SwapDisks        = schedule.SwapDisks
	WallJump         = schedule.WallJump
	Drift            = schedule.Drift
	Freeze           = schedule.Freeze
	TransferLeader   = schedule.TransferLeader
	CreateTopic      = schedule.CreateTopic
	AddPartitions    = schedule.AddPartitions
	AlterTopic       = schedule.AlterTopic
	Reassign         = schedule.Reassign
	JoinNode         = schedule.JoinNode
	DrainNode        = schedule.DrainNode
	Decommission     = schedule.Decommission
	GiveUp           = schedule.GiveUp
	TakeOver         = schedule.TakeOver
	LoseNode         = schedule.LoseNode
)
