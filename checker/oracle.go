package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/excuse"
)

// The names of the oracles.
const (
	ElectionSafety        = "election-safety"
	LeaderAppendOnly      = "leader-append-only"
	LogMatching           = "log-matching"
	LeaderCompleteness    = "leader-completeness"
	StateMachineSafety    = "state-machine-safety"
	MonotoneTerm          = "monotone-term"
	Durability            = "durability"
	RecoveredState        = "recovered-state"
	LostWrite             = "lost-write"
	Duplicate             = "duplicate"
	InconsistentOffsets   = "inconsistent-offsets"
	AbortedRead           = "aborted-read"
	NonmonotonicPoll      = "nonmonotonic-poll"
	PollSkip              = "poll-skip"
	GaplessOffsets        = "gapless-offsets"
	MonotoneHighWatermark = "monotone-high-watermark"
	ReplicasEqual         = "replicas-equal"
	Linearizability       = "linearizability"
	ISRAccuracy           = "isr-accuracy"
	Convergence           = "convergence"
	Configuration         = "configuration-equals-log"
	FencedSpeaks          = "fenced-speaks"
	SnapshotSafety        = "snapshot-safety"
	Retention             = "retention"
	DamageRepaired        = "damage-repaired"
	JournalBounded        = "journal-bounded"
	TopicExists           = "topic-exists"
	ProducerOrder         = "producer-order"
	Compaction            = "compaction"
	GroupOwnership        = "group-ownership"
	CommittedOffsets      = "committed-offsets"
	GroupProgress         = "group-progress"
	GroupState            = "group-state"
	Recency               = "recency"
	StoredCommit          = "stored-commit"
	Membership            = "membership"
	Rest                  = "rest"
)

// KeptViolations is the largest number of violations of one oracle that a report lists. The report
// only counts the others, but always lists the earliest. The limit also applies to a report that
// combines other reports, such as one from Merge or Check.
const KeptViolations = 10

// Oracle says everything about an oracle, except how it checks.
type Oracle struct {
	Name  string
	About string // what the oracle promises, in one line
	// Meaning explains a violation to people who know logs and clusters but not this code.
	Meaning string
	// Unless says when the oracle does not judge, or what it tolerates. It is empty if it always judges.
	// For Lockstep's own oracles, Oracles and AllOracles make it from the excuses in docs/reference/oracles.md.
	Unless string
	// Minor marks an oracle for a deadline, a limit of size, or a report that is wrong for a while. Violations of all
	// other oracles are serious.
	Minor bool
}

// IsMinor reports whether an oracle is declared as minor. An unknown one is not.
func IsMinor(name string) bool {
	minor := func(o Oracle) bool { return o.Minor && o.Name == name }
	return slices.ContainsFunc(oracleTable[:], minor) || slices.ContainsFunc(declared, minor)
}

// Promise returns what the oracle promises, with the exception.
func (o *Oracle) Promise() string {
	if o.Unless == "" {
		return o.About
	}
	return o.About + ", unless " + o.Unless
}

// declared has the oracles that a Report has no fixed place for.
var declared []Oracle

// Declare adds an oracle to AllOracles, and returns its name. It is for the declarations of variables in this package
// and below it, so that the list is complete when the program begins.
func Declare(o Oracle) (name string) {
	declared = append(declared, o)
	return o.Name
}

// AllOracles returns the result of Oracles, and then the declared oracles, by name.
func AllOracles() []Oracle {
	others := slices.SortedFunc(slices.Values(declared), func(a, b Oracle) int { return strings.Compare(a.Name, b.Name) })
	return append(Oracles(), withExcuses(others)...)
}

// withExcuses adds the declared excuses of each oracle to its field Unless.
func withExcuses(all []Oracle) []Oracle {
	for i := range all {
		all[i].Unless += excuse.Unless(all[i].Name)
	}
	return all
}

// oracle identifies an oracle. It is an index of the array `oracleTable`.
type oracle uint8

const (
	oElectionSafety oracle = iota
	oLeaderAppendOnly
	oLogMatching
	oLeaderCompleteness
	oStateMachineSafety
	oMonotoneTerm
	oDurability
	oRecoveredState
	oLostWrite
	oDuplicate
	oInconsistentOffsets
	oAbortedRead
	oNonmonotonicPoll
	oPollSkip
	oGaplessOffsets
	oMonotoneHighWatermark
	oReplicasEqual
	oLinearizability
	oISRAccuracy
	oConvergence
	oConfiguration
	oFencedSpeaks
	oSnapshotSafety
	oRetention
	oDamageRepaired
	oJournalBounded
	oTopicExists
	oProducerOrder
	oCompaction
	oGroupOwnership
	oCommittedOffsets
	oGroupProgress
	oGroupState
	oRecency
	oStoredCommit
	oMembership
	oRest
	oracleCount
)

// oracleTable has the records of the oracles in this package. Their checks use the same constants.
var oracleTable = [oracleCount]Oracle{
	oElectionSafety: {
		Name: ElectionSafety, About: "each term of a group has at most one leader, and each replica votes at most once in a term, for a voter",
		Meaning: "A vote or an election breaks the rules, so two leaders are possible.",
	},
	oLeaderAppendOnly: {
		Name: LeaderAppendOnly, About: "a leader never replaces or cuts entries of its own log",
		Meaning: "A leader changed entries that were already in its own log.",
	},
	oLogMatching: {
		Name: LogMatching, About: "the same index and term is the same entry after the same predecessor; no committed entry is removed",
		Meaning: "The logs of two replicas contradict each other.",
	},
	oLeaderCompleteness: {
		Name: LeaderCompleteness, About: "committed entries are on a quorum and in the log of every later leader; a leader commits only by entries of its own term",
		Meaning: "An entry counts as committed although it can still be lost, or a leader lacks a committed entry.",
	},
	oStateMachineSafety: {
		Name: StateMachineSafety, About: "the same index applies the same entry everywhere, in order, and never past the commit index",
		Meaning: "A replica applied something else than the others, or applied it too early or twice.",
	},
	oMonotoneTerm: {
		Name: MonotoneTerm, About: "a replica's term, commit index and applied index never go back",
		Meaning: "A replica went back to an older state.",
	},
	oDurability: {
		Name: Durability, About: "what was acknowledged, voted or called persisted is durable on the disks at that moment",
		Meaning: "A node promised something that was not safely on the disks.",
	},
	oRecoveredState: {
		Name: RecoveredState, About: "a restart recovers everything that was promised, and nothing that was never completely written",
		Meaning: "A node restarted with another state than the one that it had promised to keep.",
	},
	oLostWrite: {
		Name: LostWrite, About: "an acknowledged value is in the agreed log, at the acknowledged offset",
		Meaning: "A record was acknowledged, but it is missing from the log.",
	},
	oDuplicate: {
		Name: Duplicate, About: "a value is in the agreed log no more often than its attempts can explain",
		Meaning: "A record is in the log more often than it was sent.",
	},
	oInconsistentOffsets: {
		Name: InconsistentOffsets, About: "an offset never has two different values",
		Meaning: "One offset had two different records.",
	},
	oAbortedRead: {
		Name: AbortedRead, About: "no fetch returns records that are not in the agreed log, and failed produces are not in it",
		Meaning: "A client read a record that is not in the log, or a refused record is in it.",
	},
	oNonmonotonicPoll: {
		Name: NonmonotonicPoll, About: "the offsets in the answers to a client's fetches only grow",
		Meaning: "A reader went backwards.",
	},
	oPollSkip: {
		Name: PollSkip, About: "an answer to a fetch begins at the requested offset and has no gaps, except where records were compacted away",
		Meaning: "A reader was not given all records.",
	},
	oGaplessOffsets: {
		Name: GaplessOffsets, About: "the offsets of the agreed log never go back, and have no gap except where records were compacted away",
		Meaning: "The offsets of the log have a gap.",
	},
	oMonotoneHighWatermark: {
		Name: MonotoneHighWatermark, About: "a fetch's records end at or before its high watermark, and that at or before the agreed log's end",
		Meaning: "A client read records that were not committed yet.",
	},
	oReplicasEqual: {
		Name: ReplicasEqual, About: "replicas with the same applied index are equal, byte for byte",
		Meaning: "Two replicas applied the same entries and have different data.",
	},
	oLinearizability: {
		Name: Linearizability, About: "produces, list-offsets and linearizable fetches take effect at one point between call and return",
		Meaning: "A client was given an outdated answer.",
	},
	oISRAccuracy: {
		Name: ISRAccuracy, About: "the reported in-sync set is correct, except for the detection delay",
		Meaning: "The in-sync set that the leader reports is wrong.",
		Minor:   true,
	},
	oConvergence: {
		Name: Convergence, About: "at the end all replicas of a partition have the same applied index",
		Meaning: "After all faults had ended, the cluster did not recover.",
	},
	oConfiguration: {
		Name: Configuration, About: "every replica is in the configuration that the committed log gives for what it has applied",
		Meaning: "A replica uses another list of members than the log prescribes.",
	},
	oFencedSpeaks: {
		Name: FencedSpeaks, About: "no replica promises anything after it was fenced or replaced, and a replica id is used only once, on one disk",
		Meaning: "A replica that had been taken out of service still took part.",
	},
	oSnapshotSafety: {
		Name: SnapshotSafety, About: "installed snapshots and new replicas begin with committed state",
		Meaning: "A snapshot contains something that was not committed.",
	},
	oRetention: {
		Name: Retention, About: "records are deleted only by a command in the log, on all replicas alike and permanently, and because of their age only if they are old enough",
		Meaning: "Records were deleted that had to be kept, or kept that had to be deleted.",
	},
	oDamageRepaired: {
		Name: DamageRepaired, About: "at the end all damage that was found is repaired",
		Meaning: "Damage on a disk was found and never repaired.",
	},
	oJournalBounded: {
		Name: JournalBounded, About: "a node's journal never exceeds its size limit",
		Meaning: "A journal is larger than it may be.",
		Minor:   true,
	},
	oTopicExists: {
		Name: TopicExists, About: "a created partition exists on every node that it was placed on, and for every client",
		Meaning: "A topic that was created is missing.",
	},
	oProducerOrder: {
		Name: ProducerOrder, About: "the batches of an idempotent producer are in the order in which they were sent",
		Meaning: "The records of one producer are in the wrong order.",
	},
	oCompaction: {
		Name: Compaction, About: "compaction keeps only the newest record of each key; a tombstone stays for delete.retention.ms, and is removed once no older record of its key is left",
		Meaning: "Compaction removed a record that had to stay, or kept one that had to go.",
	},
	oGroupOwnership: {
		Name: GroupOwnership, About: "a consumer group never gives a partition to two members at the same time",
		Meaning: "Two members of a consumer group had the same partition at the same time.",
	},
	oCommittedOffsets: {
		Name: CommittedOffsets, About: "a committed offset of a consumer group stays until a member of the same or a later generation commits another one",
		Meaning: "A consumer group lost an offset that it had committed.",
	},
	oGroupProgress: {
		Name: GroupProgress, About: "every partition that a consumer group reads has an owner, soon after the group changed for the last time",
		Meaning: "A consumer group left a partition without an owner.",
	},
	oGroupState: {
		Name: GroupState, About: "replicas that have applied the same entries have the same in-sync set, members and settings",
		Meaning: "Two replicas applied the same entries and disagree about the in-sync set, the members or the settings.",
	},
	oRecency: {
		Name: Recency, About: "later leaders never tell clients of a shorter log, and no offset that a client was told is out of range, unless it was deleted",
		Meaning: "Clients were told of records, and later that these do not exist.",
	},
	oStoredCommit: {
		Name: StoredCommit, About: "a journal stores the highest commit index that the replica knows and that the entries on its disk reach",
		Meaning: "After a crash, a replica could take entries for committed that were replaced, or forget who the members of its group are.",
	},
	oMembership: {
		Name: Membership, About: "a change of a group's members never takes a vote away that the group may still need",
		Meaning: "A group may be unable to elect a leader, because of a change of its members.",
	},
	oRest: {
		Name: Rest, About: "a replica becomes quiescent only when it has committed and applied its whole log, which is the one that its leader had when it permitted this",
		Meaning: "A replica stopped working before its work was done.",
	},
}

// Oracles returns the oracles of this package, in the order in which a report lists them.
func Oracles() []Oracle {
	return withExcuses(slices.Clone(oracleTable[:]))
}

// Violation is one violation that an oracle has found.
type Violation struct {
	Oracle  string `json:"oracle"`
	Message string `json:"message"`
	// Details are further lines for people, such as the stack of a panic. They can differ between
	// builds and machines.
	Details string `json:"details,omitempty"`
	// AtNs is the time of the event or of the operation's return, in nanoseconds since the start of
	// the history. It is 0 if the violation belongs to neither, for example if the final logs of
	// two replicas differ.
	AtNs int64 `json:"atNs"`
	// Seq is the number of the event or operation, or 0 if there is none.
	Seq uint64 `json:"seq,omitempty"`

	// Group and Node are where the event happened. They are 0 for an operation.
	Group uint64    `json:"group,omitempty"`
	Node  uint64    `json:"node,omitempty"`
	ops   [2]uint64 // the arguments of WithOps, each plus 1; 0 means none
}

// WithOps returns the violation with the numbers of one or two operations that show it, such as a read
// and the write that it missed.
func (v Violation) WithOps(first uint64, second ...uint64) Violation {
	v.ops = [2]uint64{first + 1}
	if len(second) > 0 {
		v.ops[1] = second[0] + 1
	}
	return v
}

// Ops returns the numbers of the operations that show the violation, or none.
func (v Violation) Ops() (seqs []uint64) {
	for _, seq := range v.ops {
		if seq != 0 {
			seqs = append(seqs, seq-1)
		}
	}
	return seqs
}

// String returns the violation as one line.
func (v Violation) String() string { return v.Oracle + ": " + v.Message }

// Verdict is the result of one oracle.
type Verdict struct {
	Oracle string `json:"oracle"`
	// Checked counts the checks that the oracle made and that could have failed. If it is 0, the oracle has
	// proven nothing.
	Checked    uint64 `json:"checked"`
	Violations int    `json:"violations"`
}

// Report has the results of all oracles.
type Report struct {
	Violations []Violation `json:"violations"`
	// Verdicts has one element per oracle, in the order of Oracles.
	Verdicts []Verdict `json:"verdicts"`
	// ISR says how often leaders reported correctly whether a replica was in sync.
	ISR ISRMetric `json:"isr"`
	// Excused says how many checks each oracle has skipped, for each of the excuses in docs/reference/oracles.md. An
	// element has the fields Oracle, Excuse and Checks.
	Excused []excuse.Cost `json:"excused,omitempty"`
}

// Passed reports whether no oracle has found a violation.
func (r *Report) Passed() bool {
	for i := range r.Verdicts {
		if r.Verdicts[i].Violations > 0 {
			return false
		}
	}
	return true
}

// Verdict returns the verdict of the oracle with that name.
func (r *Report) Verdict(name string) (Verdict, bool) {
	for _, v := range r.Verdicts {
		if v.Oracle == name {
			return v, true
		}
	}
	return Verdict{}, false
}

// Merge combines reports about the same run. Violations stay in the order of the reports. If there are
// more than KeptViolations violations of an oracle, Merge lists only the first ones. If the earliest violation in
// time is not among them, it takes the place of the last one.
func Merge(reports ...Report) Report {
	var t tally
	out := Report{}
	listed := map[string]int{}
	for _, r := range reports {
		for i, v := range r.Verdicts {
			t.checked[i] += v.Checked
			t.found[i] += v.Violations
		}
		for _, v := range r.Violations {
			if listed[v.Oracle]++; listed[v.Oracle] <= KeptViolations {
				out.Violations = append(out.Violations, v)
			} else if i := displacedBy(v, out.Violations); i >= 0 {
				out.Violations[i] = v
			}
		}
		out.Excused = excuse.Sum(out.Excused, r.Excused)
		out.ISR.Decided += r.ISR.Decided
		out.ISR.Right += r.ISR.Right
	}
	out.Verdicts = t.verdicts()
	return out
}

// tally collects the results of oracles.
type tally struct {
	checked    [oracleCount]uint64
	found      [oracleCount]int
	violations []Violation
	excuses    excuse.Tally
}

// fail adds a violation to the results. The caller sets the time and the place in v, and the method
// adds the oracle and the message.
func (t *tally) fail(o oracle, v Violation, format string, args ...any) {
	t.found[o]++
	v.Oracle = oracleTable[o].Name
	if t.found[o] <= KeptViolations {
		v.Message = fmt.Sprintf(format, args...)
		t.violations = append(t.violations, v)
	} else if i := displacedBy(v, t.violations); i >= 0 {
		v.Message = fmt.Sprintf(format, args...)
		t.violations[i] = v
	}
}

// displacedBy returns the index of the violation whose place v takes in a list that is full for its oracle, or -1. The
// list must have the earliest violation, because an excuse may hold only from a certain time on.
func displacedBy(v Violation, listed []Violation) int {
	last := -1
	for i, o := range listed {
		if o.Oracle != v.Oracle {
			continue
		}
		if v.AtNs == 0 || (o.AtNs != 0 && o.AtNs <= v.AtNs) {
			return -1
		}
		last = i
	}
	return last
}

// verdicts returns the results of all oracles. Each violation needed a check, even if none was counted.
func (t *tally) verdicts() []Verdict {
	out := make([]Verdict, oracleCount)
	for i := range out {
		out[i] = Verdict{Oracle: oracleTable[i].Name, Checked: max(t.checked[i], uint64(t.found[i])), Violations: t.found[i]}
	}
	return out
}
