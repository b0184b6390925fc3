package explore

import core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"

// AtomicFile is a file that appears under its name only when it is complete.
type AtomicFile = core.AtomicFile

// AuditAll is the value of Sweep.Audit that means "repeat all passing runs". Sweep.Audit says how
// many of a million passing runs are repeated.
const AuditAll = core.AuditAll

// Distribution collects the times of many runs in a limited amount of memory.
type Distribution = core.Distribution

// Excuse is a run that passed although it did not show what runs should show: its cluster did not recover, or
// nothing succeeded while faults lasted.
type Excuse = core.Excuse

// Excuses counts the runs that passed with the same kind of excuse, and lists the first of them.
type Excuses = core.Excuses

// NothingDuringFaults is the title of the runs in Report.Unproven.
const NothingDuringFaults = core.NothingDuringFaults

// Exploration says how many behaviours the runs of a sweep have reached, and estimates how many are missing.
type Exploration = core.Exploration

// CurvePoint is a point of Exploration.Curve.
type CurvePoint = core.CurvePoint

// Discovery is a behaviour, such as a fault during an election (see Exploration), with the first run that
// reached it.
type Discovery = core.Discovery

// Matrix shows how often each kind of fault struck groups in each protocol phase.
type Matrix = core.Matrix

// MatrixRow has the counts of a kind of fault, in the order of Matrix.Phases.
type MatrixRow = core.MatrixRow

// MatrixTitle is the title of the table that shows a Matrix.
const MatrixTitle = core.MatrixTitle

// WorkerHeapBytes is the heap size above which a worker collects garbage more often.
const WorkerHeapBytes = core.WorkerHeapBytes

// FailureKind summarizes all failures with the same Signature, which means that they have the same oracle and
// message.
type FailureKind = core.FailureKind

// Part is the range of seeds that one of several merged reports covers.
type Part = core.Part

// ErrMerge is wrapped by the errors of Merge.
var ErrMerge = core.ErrMerge

// Origin describes how a report was made, so that somebody can repeat the sweep.
type Origin = core.Origin

// Outcome is the result of a run.
type Outcome = core.Outcome

// Violation is a violation that an oracle reported.
type Violation = core.Violation

// Ops counts the clients' operations by outcome.
type Ops = core.Ops

// Metrics are the measured values of a run.
type Metrics = core.Metrics

// Quantiles are the quantiles of a measured time, in milliseconds.
type Quantiles = core.Quantiles

// Verdict is how much an oracle checked and how many violations it found.
type Verdict = core.Verdict

// Hash is the trace hash of a run.
type Hash = core.Hash

// These are names of failures that no oracle reports, such as a run that never ends. In
// Violation.Oracle, they take the place of an oracle's name.
const (
	Crash  = core.Crash  // the run panicked, or its worker process died
	Hang   = core.Hang   // the run would not end, or took longer than its budget of real time
	Memory = core.Memory // the worker process exceeded its memory budget
	// NothingProven means that no operation succeeded, so the oracles had nothing to check.
	NothingProven = core.NothingProven
	// Nondeterminism means that two runs of the same schedule had different traces.
	Nondeterminism = core.Nondeterminism
	// Unrecoverable is not a failure. It means that no correct system could have recovered. If it
	// is given to Shrink as the oracle, Shrink looks for a small schedule after which recovery is
	// still impossible.
	Unrecoverable = core.Unrecoverable
)

// Pool runs jobs in worker processes, several at a time.
type Pool = core.Pool

// WorkerCommand is the command line argument that makes a binary a worker.
const WorkerCommand = core.WorkerCommand

// ProbeCount is how often something occurred in a sweep: a rare situation (cluster.Probe), or a kind of fault that
// struck a group in one protocol phase.
type ProbeCount = core.ProbeCount

// RunName is a Job that is written as one short text, such as "mixed 12", because a report has hundreds of them.
type RunName = core.RunName

// Budget limits a run.
type Budget = core.Budget

// ErrWorker means that a worker process cannot be started, which is not the fault of a run.
// Functions that start workers return errors that wrap it.
var ErrWorker = core.ErrWorker

// Job identifies a run of a sweep.
type Job = core.Job

// ErrScenario means that there is no scenario with the given name. The error of Lookup wraps it.
var ErrScenario = core.ErrScenario

// Recorded is a trace file that OpenTrace has checked.
type Recorded = core.Recorded

// Divergence is the first event in which a replay differs from its recording.
type Divergence = core.Divergence

// Report is the result of a sweep so far.
type Report = core.Report

// SweepMetrics are the metrics over the samples of all runs.
type SweepMetrics = core.SweepMetrics

// Failure is one failed run.
type Failure = core.Failure

// ErrReport means that a report is not valid, or that a sweep cannot resume it, for example because
// it belongs to a different sweep. The errors that ParseReport and Sweep.Run return in these cases
// wrap ErrReport.
var ErrReport = core.ErrReport

// Recording names the files for the trace and the history of a run.
type Recording = core.Recording

// ScheduleName is the name of the schedule's file in the folder of a failed run.
const ScheduleName = core.ScheduleName

// Shard is a part of a sweep's seeds.
type Shard = core.Shard

// MaxShards is the largest value of Shard.Of.
const MaxShards = core.MaxShards

// ShrinkProgress describes the state of a search.
type ShrinkProgress = core.ShrinkProgress

// Size describes how large a schedule and its run are.
type Size = core.Size

// Shrunk is the result of a search.
type Shrunk = core.Shrunk

// Errors of Shrink.Run.
var (
	// ErrPasses means that the schedule does not fail, so there is nothing to shrink.
	ErrPasses = core.ErrPasses
	// ErrVaries means that a schedule gave another hash or another failure when it was
	// repeated. The results of smaller schedules would then mean nothing.
	ErrVaries = core.ErrVaries
)

// The reasons why a search ended.
const (
	EndedSmallest    = core.EndedSmallest
	EndedTime        = core.EndedTime
	EndedRuns        = core.EndedRuns
	EndedInterrupted = core.EndedInterrupted
)

// Signature identifies a kind of failure.
type Signature = core.Signature

// Target is a metric with its goals and the value that a sweep measured. docs/internals/simulation.md explains the metrics.
type Target = core.Target
