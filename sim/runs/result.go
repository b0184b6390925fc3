package runs

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// OpCounts counts the clients' operations by outcome. An operation without an
// answer counts as unknown and as unanswered.
type OpCounts struct {
	OK         int `json:"ok"`
	Failed     int `json:"failed"`
	Unknown    int `json:"unknown"`
	Unanswered int `json:"unanswered"`
}

// Add counts an operation with this outcome.
func (n *OpCounts) Add(o checker.Outcome) {
	switch o {
	case checker.OK:
		n.OK++
	case checker.Failed:
		n.Failed++
	case checker.Unknown:
		n.Unknown++
	}
}

// RequiredRecovery is the time that every election and failover must stay below.
const RequiredRecovery = 5 * time.Second

// Metrics has the metrics of one run. Package sim/cluster defines them under "Metrics". A metric
// without samples is nil.
type Metrics struct {
	ElectionMs     *Quantiles   `json:"electionMs"`
	FailoverMs     *Quantiles   `json:"failoverMs"`
	DataLoss       int          `json:"dataLoss"`       // acknowledged records missing in the final log
	ISRAccuracyPct *Thousandths `json:"isrAccuracyPct"` // share of the reported in-sync states that are true, in percent
	// LeftOutMs has the elections and failovers that injected delays made too long. No other metric has them.
	LeftOutMs *Quantiles `json:"leftOutMs,omitempty"`
	// ExcusedLoss counts the acknowledged records that were lost with an excuse, such as with their only copy.
	ExcusedLoss int `json:"excusedLoss,omitempty"`
}

// The names in Result.Counters that say whether the clients of simulated programs have reached a server.
const (
	WithClients = "runsWithClients"
	WithContact = "runsThatReachedAServer"
)

// Result is the outcome of a run. Everything in it depends only on the schedule, with two
// exceptions: WallNs, and the Details of Violations, which differ between builds.
type Result struct {
	Seed     uint64 `json:"seed"`
	Scenario string `json:"scenario"`
	Hash     uint64 `json:"-"`
	Passed   bool   `json:"passed"`

	// Settings describes the values that the settings of a cluster file had. It is empty if there are none.
	Settings string `json:"settings,omitempty"`

	// Unrecoverable is the proof that no correct system could recover. It is empty if the run
	// needed no such proof. With a proof, the run ended early, and the oracles judged only the
	// events before that.
	Unrecoverable string `json:"unrecoverable,omitempty"`
	// Unproven says that the run had faults, but that no operation succeeded while they lasted. So it
	// proves nothing about that time. It is empty for all other runs.
	Unproven string `json:"unproven,omitempty"`

	// Violations lists at most checker.KeptViolations of each oracle. Oracles counts all of them.
	Violations []checker.Violation `json:"violations"`
	// Unlisted has the further violations of programs: those beyond that limit, and assertions that have failed again.
	// One of them may be new although the listed ones are known failures.
	Unlisted []checker.Violation `json:"-"`
	// Expected has the violations that the scenario causes on purpose: see Expect.
	Expected  []checker.Violation `json:"expected,omitempty"`
	VirtualNs int64               `json:"virtualNs"`
	WallNs    int64               `json:"wallNs"` // real time that the run took; the caller sets it
	Events    uint64              `json:"events"` // number of events in the trace
	Ops       OpCounts            `json:"ops"`
	Faults    map[string]int      `json:"faults"`
	// Unrecorded says that programs have recorded no operation, so that Ops counts their connections and syncs.
	Unrecorded bool `json:"unrecorded,omitempty"`
	// Missed lists the faults of the schedule that never began or had no effect, with the reasons.
	Missed    []string          `json:"missed,omitempty"`
	Elections int               `json:"elections"`
	Metrics   Metrics           `json:"metrics"`
	Oracles   []checker.Verdict `json:"oracles"`
	Counters  map[string]uint64 `json:"counters"`
	// Probes says how often each rare situation (see Probe) occurred. It omits situations that
	// never occurred, except those whose names begin with Sometimes.
	Probes map[string]uint64 `json:"probes"`

	// Wheres has the places at which faults have struck that waited for a call or a line, by their index in the schedule.
	Wheres map[int]string `json:"wheres,omitempty"`
	// SlowPlaces has the places that have delayed a goroutine of a whole program, in the form of
	// schedule.Fault.Places.
	SlowPlaces []string `json:"slowPlaces,omitempty"`

	// Steps has the steps of whole programs, in the order of their first occurrences, and Servers has their servers.
	Steps   []StepCount   `json:"steps,omitempty"`
	Servers []ServerCount `json:"servers,omitempty"`
	// Messages has the named messages of whole programs, in the order of their times. Of a busy run it has only those
	// around the beginning of each fault, and the last ones.
	Messages []timeline.Message `json:"-"`
	// Pinned has the faults for which the run has chosen a step, by their index in the schedule, in a form that names
	// the step. See schedule.Schedule.Pin.
	Pinned map[int]schedule.Fault `json:"pinned,omitzero"`
	// Nearby has, for the faults of whole programs by their index, similar faults at the steps around them, the most
	// similar first. Their names survive a rebuild. It is nil without Options.Nearby.
	Nearby map[int][]schedule.Fault `json:"-"`

	// Asserted has, for each assertion that whole programs have evaluated, the first line that its violation would have.
	// It is nil unless the schedule records such a violation.
	Asserted []string `json:"-"`

	// Concerned names the oracles whose subject the run has. Such an oracle could have failed if it has made a check.
	Concerned []string `json:"concerned,omitempty"`
	// Excused says how many checks each excuse has cost each oracle.
	Excused []excuse.Cost `json:"excused,omitempty"`

	// HistoryChecked is how many checks each oracle made on the clients' operations after the run.
	// The numbers in the field Oracles include these checks.
	HistoryChecked map[string]uint64 `json:"-"`

	// ElectionNs has the measured durations of elections, and FailoverNs those of failovers. Metrics
	// has their quantiles for this run. A report combines the durations of many runs.
	ElectionNs []int64 `json:"-"`
	FailoverNs []int64 `json:"-"`
	LeftOutNs  []int64 `json:"-"` // see Metrics.LeftOutMs
	// CrashElectionNs has those elements of ElectionNs for which the old leader had closed its connections.
	CrashElectionNs []int64 `json:"-"`
	// DisconnectedNs has the durations of the failovers that began when the leader's process ended,
	// which closes its connections. SilencedNs has the durations of the failovers that began when
	// the leader became unreachable. Both are empty if clients wait longer for an answer than they
	// do by default, because the durations would not be comparable with those of other runs.
	DisconnectedNs []int64           `json:"-"`
	SilencedNs     []int64           `json:"-"`
	ISR            checker.ISRMetric `json:"-"`

	// DiskOperations has the number of operations that changed each disk since the load began. The
	// index is the node id - 1. The trigger "io" counts the same operations.
	DiskOperations []uint64 `json:"-"`

	// LoadedNs is the time at which the load began. HealedNs is the time at which the faults ended.
	LoadedNs int64 `json:"-"`
	HealedNs int64 `json:"-"`

	// Strikes are the faults that began, in the order in which they began.
	Strikes []*Strike `json:"-"`

	Timeline []timeline.Mark  `json:"-"`
	Notes    []timeline.Note  `json:"-"` // the timeline in words
	Names    timeline.Names   `json:"-"` // empty unless programs ran in place of nodes
	History  *checker.History `json:"-"` // nil if the run passed and Options.KeepHistory is not set
}

// Fail adds violations that were found outside of the run, for example by a scenario. The result
// then lists no more than checker.KeptViolations of each oracle.
func (r *Result) Fail(v ...checker.Violation) {
	if len(v) > 0 {
		r.Violations = checker.Merge(checker.Report{Violations: r.Violations}, checker.Report{Violations: v}).Violations
		r.Passed = false
	}
}

// Expect moves the violations of an oracle to Expected, so that they do not fail the run. It
// reports whether Expected now has violations of this oracle, including those that an earlier call has
// moved. It is for scenarios that break an assumption of the engine on purpose.
func (r *Result) Expect(oracle string) bool {
	var others []checker.Violation
	for _, v := range r.Violations {
		if v.Oracle == oracle {
			r.Expected = append(r.Expected, v)
		} else {
			others = append(others, v)
		}
	}
	r.Violations = append([]checker.Violation{}, others...)
	r.Passed = len(r.Violations) == 0
	return slices.ContainsFunc(r.Expected, func(v checker.Violation) bool { return v.Oracle == oracle })
}

// Strike is one occurrence of a fault in a run.
type Strike struct {
	Kind  string
	Text  string // what the fault does, with its targets
	Nodes []uint64
	// Phases are the protocol phases of the affected groups just before the fault began. The set is
	// empty if the targets have no replica.
	Phases PhaseSet
	AtNs   int64
	EndNs  int64 // when the fault ended; 0 if there was nothing to undo

	// Step is the step at which the fault was aimed, or nil. Text names it, too.
	Step *timeline.Step
	// Outcome says in a word or two what the fault has done at Step. For a message that is "lost", "cut short", "held",
	// "silence", or a kind with its target, as in "crash of sender" and "pause of receiver". For a disk it is the kind.
	Outcome string
}

// Probe is a rare situation that should occur at least once in a sweep, which is a series of many
// runs. A sweep in which a situation never occurs does not test it.
type Probe struct {
	Name  string `json:"name"`
	About string `json:"about"`

	// Required is set for a Probe that occurs with at least 5% of the seeds of the scenario "mixed". A
	// sweep over 200 of these seeds misses such a probe by chance in fewer than one of 20,000 cases. So
	// if such a sweep misses the probe, something is wrong with the scenario, the models or the engine.
	Required bool `json:"required"`
}

// Sometimes is how the name of a probe begins that a simulated program has declared itself. It must occur in some run
// of each sweep.
const Sometimes = "sometimes/"

// Exit is how the name of a probe begins that counts the ends of a server that nobody has stopped. The rest of the name
// says how it has ended.
const Exit = "exit/"

// Skipped is how the name of a probe begins that tells of an operation which a client has left out, and why.
const Skipped = "skipped/"

// Tolerated is how the name of a probe begins that counts a failure of tests or of a load during the faults.
const Tolerated = "tolerated/"

// TheTest precedes the name of a test in a violation. The name ends at the last quotation mark of the line.
const TheTest = ` the test "`
