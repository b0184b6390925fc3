package cluster

import (
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// A schedule and its parts. docs/reference/schedule.md describes their fields, and `go doc` shows them with the
// package internal/sim/schedule.
type (
	// Schedule determines a run completely: the same schedule gives the same run in the same version of
	// the program.
	Schedule = schedule.Schedule
	// Network describes every link while no fault affects it.
	Network = schedule.Network
	// Disk describes the disk of every node while no fault affects it.
	Disk = schedule.Disk
	// Clock limits how wrong the clocks of a node can be while no fault affects them.
	Clock = schedule.Clock
	// Locks lets the goroutines of simulated programs be overtaken before they lock a mutex.
	Locks = schedule.Locks
	// Engine has settings of the engine.
	Engine = schedule.Engine
	// WorkloadSpec describes the load.
	WorkloadSpec = schedule.WorkloadSpec
	// Fault is a disturbance of the cluster, or an operation of an operator.
	Fault = schedule.Fault
)

// Version is the version of the schedule format.
const Version = schedule.Version

// ErrSchedule is wrapped by every error of ParseSchedule.
var ErrSchedule = schedule.ErrSchedule

// ParseSchedule reads a schedule strictly. Its errors name the line and the field. Numbers may be strings
// with units, such as "10s" and "64KiB".
func ParseSchedule(b []byte) (Schedule, error) { return schedule.Parse(b) }

// Defaults returns a schedule without faults, with three nodes and one partition. The load is that of
// the scenario "bench-r1".
func Defaults(seed uint64) Schedule { return schedule.Defaults(seed) }

// Rounded returns a time with three significant digits.
func Rounded(ns int64) time.Duration { return schedule.Rounded(ns) }

// Percent formats parts per million as a percentage, with as many digits as needed.
func Percent(ppm uint64) string { return schedule.Percent(ppm) }

// The values of WorkloadSpec.CleanupPolicy for compacted topics.
const (
	CleanupCompact = schedule.CleanupCompact
	CleanupBoth    = schedule.CleanupBoth
)

// The values of Schedule.Heal.
const (
	HealAll    = schedule.HealAll
	HealQuorum = schedule.HealQuorum
)

// Roles, triggers and directions of a Fault.
const (
	RoleLeader      = schedule.RoleLeader
	RoleFollower    = schedule.RoleFollower
	RoleISRFollower = schedule.RoleISRFollower
	RoleLongestLog  = schedule.RoleLongestLog
	RoleShortestLog = schedule.RoleShortestLog
	RoleAll         = schedule.RoleAll
	OnTime          = schedule.OnTime
	OnWrite         = schedule.OnWrite
	OnStart         = schedule.OnStart
	OnSync          = schedule.OnSync
	OnIO            = schedule.OnIO
	OnRecoveryIO    = schedule.OnRecoveryIO
	OnStageIO       = schedule.OnStageIO
	OnInstallIO     = schedule.OnInstallIO
	OnRare          = schedule.OnRare
	OnJoint         = schedule.OnJoint
	DirectionIn     = schedule.DirectionIn
	DirectionOut    = schedule.DirectionOut
)

// The values of Fault.Of.
const (
	OfDescriptors = schedule.OfDescriptors
	OfInodes      = schedule.OfInodes
	OfCopies      = schedule.OfCopies
)

// The values of Fault.Area.
const (
	AreaAny        = schedule.AreaAny
	AreaJournal    = schedule.AreaJournal
	AreaTail       = schedule.AreaTail
	AreaSegment    = schedule.AreaSegment
	AreaIndex      = schedule.AreaIndex
	AreaCheckpoint = schedule.AreaCheckpoint
)
