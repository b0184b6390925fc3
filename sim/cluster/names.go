package cluster

import (
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/judge"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// This file gives programs the names of what lives in internal packages.

// Observer receives details of a run that can be shown to people. `go doc` shows its fields with the package
// internal/sim/runs.
type Observer = runs.Observer

// Attempt is one request of a client to a node, and its answer.
type Attempt = runs.Attempt

// Mark is one event in the timeline of a run, for the checks of scenarios.
type Mark = timeline.Mark

// MarkKind is the kind of a Mark.
type MarkKind = timeline.MarkKind

// Note is one line of the timeline, written for people.
type Note = timeline.Note

// Names has the names of the machines in a run of programs.
type Names = timeline.Names

// These are the kinds of events in the timeline; package timeline describes them.
const (
	MarkLoad          = timeline.MarkLoad
	MarkFault         = timeline.MarkFault
	MarkOver          = timeline.MarkOver
	MarkServes        = timeline.MarkServes
	MarkRecovered     = timeline.MarkRecovered
	MarkStopped       = timeline.MarkStopped
	MarkLeader        = timeline.MarkLeader
	MarkISR           = timeline.MarkISR
	MarkHealed        = timeline.MarkHealed
	MarkCoreSettled   = timeline.MarkCoreSettled
	MarkUnrecoverable = timeline.MarkUnrecoverable
	MarkRestHealed    = timeline.MarkRestHealed
	MarkFenced        = timeline.MarkFenced
	MarkDamage        = timeline.MarkDamage
	MarkConverged     = timeline.MarkConverged
	MarkPanic         = timeline.MarkPanic
	MarkLogged        = timeline.MarkLogged
	MarkConnection    = timeline.MarkConnection

	ConnectsTo = timeline.ConnectsTo
)

// GroupPhase is a protocol phase of a group, such as an election.
type GroupPhase = runs.GroupPhase

// PhaseSet is a set of protocol phases.
type PhaseSet = runs.PhaseSet

// GroupPhases returns all protocol phases, from the usual to the unusual ones. A group can be in
// several of them at once. Only "steady" excludes all others.
func GroupPhases() []GroupPhase { return runs.GroupPhases() }

// The names of some oracles. docs/reference/oracles.md describes them.
const (
	HonestTimestamps     = judge.HonestTimestamps
	OracleBackground     = judge.OracleBackground
	OracleCompleteEvents = judge.CompleteEvents
	OracleDeadlines      = judge.OracleDeadlines
	OracleHang           = world.OracleHang
	OracleHonestDamage   = judge.HonestDamage
	OracleHonestErrors   = judge.OracleHonestErrors
	OracleLeadership     = judge.OracleLeadership
	OracleLeases         = judge.OracleLeases
	OracleLogAnswers     = judge.OracleLogAnswers
	OracleLogState       = judge.OracleLogState
	OracleProducerIDs    = judge.OracleProducerIDs
	OracleQuiescence     = judge.OracleQuiescence
)
