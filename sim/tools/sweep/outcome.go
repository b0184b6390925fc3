package sweep

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Unrecoverable is not a failure. It means that no correct system could have recovered. If it is given to Shrink as the
// oracle, Shrink looks for a small schedule after which recovery is still impossible.
const Unrecoverable = "unrecoverable"

// Outcome is the result of a run. `sim run --json` prints it, and workers send it to their
// sweep.
type Outcome struct {
	Seed       uint64      `json:"seed"`
	Scenario   string      `json:"scenario"`
	Hash       Hash        `json:"hash"`
	Passed     bool        `json:"passed"`
	Violations []Violation `json:"violations"`
	// Severity is Serious or Minor if the run has failed.
	Severity string `json:"severity,omitempty"`
	// Expected contains the violations that the scenario requires, because it breaks an assumption
	// of the engine on purpose. They do not make the run fail. Instead, a run of such a scenario
	// fails if it has no expected violation.
	Expected []Violation `json:"expected,omitempty"`
	// Known contains the violations that are known failures. They do not make the run fail.
	Known []Violation `json:"known,omitempty"`
	// Unrecoverable is the proof, taken from the disks, that no correct system could have
	// recovered. A run with such a proof passes, unless an oracle found a violation. The text is
	// empty if there is no proof.
	Unrecoverable string `json:"unrecoverable,omitempty"`
	// Unproven says that no operation succeeded while faults lasted, so that the run proves nothing
	// about that time. The text is empty if an operation succeeded, or if there were no faults.
	Unproven  string         `json:"unproven,omitempty"`
	VirtualNs int64          `json:"virtualNs"`
	WallNs    int64          `json:"wallNs"`
	Events    uint64         `json:"events"` // number of events in the trace
	Ops       Ops            `json:"ops"`
	Faults    map[string]int `json:"faults"` // how often each kind of fault was applied
	// Missed names the faults of the schedule that never took effect, each with the reason.
	Missed    []string          `json:"missed,omitempty"`
	Elections int               `json:"elections"`
	Metrics   Metrics           `json:"metrics"`
	Oracles   []Verdict         `json:"oracles"`
	Counters  map[string]uint64 `json:"counters"`
	Probes    map[string]uint64 `json:"probes,omitempty"` // how often each runs.Probe occurred
	// Concerned names the oracles whose subject the run has, and Excused says how many checks each excuse has cost.
	Concerned []string      `json:"concerned,omitempty"`
	Excused   []excuse.Cost `json:"excused,omitempty"`
	// Struck says how often each kind of fault struck groups in each protocol phase. If a fault struck
	// groups in several phases, it counts once for each of these phases.
	Struck   map[string]map[string]uint64 `json:"struck,omitempty"`
	Timeline []timeline.Note              `json:"timeline,omitempty"` // what happened in the run, in words

	// Openings has the first three lines of each violation's story, by the violation's message. Only runs that were watched
	// or recorded have them: see Outcome.Opening.
	Openings map[string]story.Opening `json:"openings,omitempty"`

	// Wheres has the places at which faults have struck that waited for a call or a line, by their index in the schedule.
	Wheres map[int]string `json:"wheres,omitempty"`
	// Pinned has the steps that the run has chosen for its faults: see schedule.Schedule.Pin.
	Pinned map[int]schedule.Fault `json:"pinned,omitzero"`
	// Nearby is runs.Result.Nearby.
	Nearby map[int][]schedule.Fault `json:"nearby,omitempty"`
	// Asserted is runs.Result.Asserted.
	Asserted []string `json:"asserted,omitempty"`
	// SlowPlaces has the places that have delayed a goroutine of a whole program.
	SlowPlaces []string `json:"slowPlaces,omitempty"`
	// Steps and Servers say where the faults of whole programs have hit.
	Steps   []runs.StepCount   `json:"steps,omitempty"`
	Servers []runs.ServerCount `json:"servers,omitempty"`

	// Unrecorded says that the programs have recorded no operation, so that Ops counts their connections and syncs.
	Unrecorded bool `json:"unrecorded,omitempty"`
	// Programs says that programs ran on the machines, in place of the engine's nodes.
	Programs bool `json:"programs,omitempty"`
	// ran is the result of such a run if it took place in this process, and otherwise nil.
	ran *runs.Result
	// shown is what a report keeps of a run with violations.
	shown *known.Run
	// stories has the story of each violation in shown, if a sweep has asked for them.
	stories []string
	// withoutFaults is set if programs have failed under faults. Its first call repeats the run without them.
	withoutFaults func() *Outcome

	// samples contains the measured times from which Metrics are computed. A sweep collects the
	// samples of all its runs.
	samples samples
}

// samples are the times that were measured in a run.
type samples struct {
	ElectionNs     []int64 `json:"electionNs,omitempty"`
	FailoverNs     []int64 `json:"failoverNs,omitempty"`
	DisconnectedNs []int64 `json:"disconnectedNs,omitempty"`
	SilencedNs     []int64 `json:"silencedNs,omitempty"`
	LeftOutNs      []int64 `json:"leftOutNs,omitempty"`
}

// Violation is a violation that an oracle reported.
type Violation struct {
	Oracle  string `json:"oracle"`
	Message string `json:"message"`
	AtNs    int64  `json:"atNs"` // virtual time of the violation
	// Details are further lines for people, such as the stack of a panic. They can differ between
	// builds and machines.
	Details string `json:"details,omitempty"`
	// Known is the name of the known failure that the violation is, or "".
	Known string `json:"known,omitempty"`
}

// Ops counts the clients' operations by outcome.
type Ops struct {
	OK      int `json:"ok"`
	Failed  int `json:"failed"`
	Unknown int `json:"unknown"`
	// Unanswered is the number of operations without any answer. Unknown includes these operations.
	Unanswered int `json:"unanswered"`
}

func (o *Ops) add(p Ops) {
	o.OK += p.OK
	o.Failed += p.Failed
	o.Unknown += p.Unknown
	o.Unanswered += p.Unanswered
}

// Total is the number of operations.
func (o Ops) Total() int { return o.OK + o.Failed + o.Unknown }

// Metrics are the measured values of a run. A value without samples is nil, not zero.
type Metrics struct {
	ElectionMs     *Quantiles `json:"electionMs"`
	FailoverMs     *Quantiles `json:"failoverMs"`
	DataLoss       int        `json:"dataLoss"` // number of acknowledged records that are lost
	ISRAccuracyPct *float64   `json:"isrAccuracyPct"`
	// LeftOutMs has the elections and failovers that injected delays made too long. No other metric has them.
	LeftOutMs *Quantiles `json:"leftOutMs,omitempty"`
	// ExcusedLoss counts the acknowledged records that were lost with an excuse, such as with their only copy.
	ExcusedLoss int `json:"excusedLoss,omitempty"`
}

// Quantiles are the quantiles of a measured time, in milliseconds.
type Quantiles struct {
	P50     float64 `json:"p50"`
	P99     float64 `json:"p99"`
	Max     float64 `json:"max"`
	Samples uint64  `json:"samples"`
}

// Verdict is how much an oracle checked and how many violations it found.
type Verdict struct {
	Name    string `json:"name"`
	Checked uint64 `json:"checked"`
	// InHistory is the number of checks that were made on the history. "sim check" can repeat them.
	InHistory  uint64 `json:"inHistory"`
	Violations int    `json:"violations"`
}

// outcomeOf converts the result of a run.
func outcomeOf(r *runs.Result) *Outcome {
	o := &Outcome{
		Seed: r.Seed, Scenario: r.Scenario, Hash: Hash(r.Hash), Passed: r.Passed, Violations: []Violation{}, Unrecoverable: r.Unrecoverable, Unproven: r.Unproven,
		VirtualNs: r.VirtualNs, WallNs: r.WallNs, Events: r.Events, Ops: Ops(r.Ops), Faults: r.Faults, Missed: r.Missed,
		Elections: r.Elections, Counters: r.Counters, Probes: r.Probes, Struck: struckOf(r.Strikes), Timeline: r.Notes, Oracles: []Verdict{},
		Concerned: r.Concerned, Excused: r.Excused, SlowPlaces: r.SlowPlaces, Wheres: r.Wheres, Pinned: r.Pinned, Unrecorded: r.Unrecorded,
		Steps: r.Steps, Servers: r.Servers, Nearby: r.Nearby, Asserted: r.Asserted,
		Metrics: Metrics{
			ElectionMs: quantilesOf(r.Metrics.ElectionMs), FailoverMs: quantilesOf(r.Metrics.FailoverMs), LeftOutMs: quantilesOf(r.Metrics.LeftOutMs),
			DataLoss: r.Metrics.DataLoss, ExcusedLoss: r.Metrics.ExcusedLoss,
		},
		samples: samples{
			ElectionNs: r.ElectionNs, FailoverNs: r.FailoverNs, DisconnectedNs: r.DisconnectedNs, SilencedNs: r.SilencedNs, LeftOutNs: r.LeftOutNs,
		},
	}
	if pct := r.Metrics.ISRAccuracyPct; pct != nil {
		o.Metrics.ISRAccuracyPct = new(float64(*pct) / 1000)
	}
	if o.Faults == nil {
		o.Faults = map[string]int{}
	}
	for _, v := range r.Violations {
		o.Violations = append(o.Violations, violationOf(v))
	}
	for _, v := range r.Expected {
		o.Expected = append(o.Expected, violationOf(v))
	}
	for _, v := range r.Oracles {
		o.Oracles = append(o.Oracles, Verdict{v.Oracle, v.Checked, r.HistoryChecked[v.Oracle], v.Violations})
	}
	o.Rate()
	return o
}

func violationOf(v checker.Violation) Violation {
	return Violation{Oracle: v.Oracle, Message: v.Message, AtNs: v.AtNs, Details: v.Details}
}

func quantilesOf(q *runs.Quantiles) *Quantiles {
	if q == nil {
		return nil
	}
	return &Quantiles{float64(q.P50) / 1000, float64(q.P99) / 1000, float64(q.Max) / 1000, uint64(q.Samples)}
}

// Oracle returns the oracle of the first violation, which stands for the whole failure. It
// returns "" if the run passed.
func (o *Outcome) Oracle() string {
	if len(o.Violations) == 0 {
		return ""
	}
	return o.Violations[0].Oracle
}

// Found reports whether the given oracle reported a violation.
func (o *Outcome) Found(oracle string) bool {
	for _, v := range o.Violations {
		if v.Oracle == oracle {
			return true
		}
	}
	return false
}

// findings returns everything that Shrink can preserve while it makes the schedule smaller: the
// violations, and the proof that recovery was impossible.
func (o *Outcome) findings() []Violation {
	if o.Unrecoverable == "" {
		return o.Violations
	}
	return append(slices.Clone(o.Violations), Violation{Oracle: Unrecoverable, Message: o.Unrecoverable, AtNs: o.VirtualNs})
}

// died returns the outcome for a run that could not report its own result.
func died(job Job, oracle, message string) *Outcome {
	return &Outcome{
		Seed: job.Seed, Scenario: job.Scenario,
		Violations: []Violation{{Oracle: oracle, Message: message}},
	}
}

// Hash is the trace hash of a run. In text and JSON it has 16 hexadecimal digits, because
// many JSON readers round numbers of 64 bits.
type Hash uint64

func (h Hash) String() string { return fmt.Sprintf("%016x", uint64(h)) }

// MarshalJSON returns the digits as a JSON string.
func (h Hash) MarshalJSON() ([]byte, error) { return json.Marshal(h.String()) }

// UnmarshalJSON reads what MarshalJSON wrote.
func (h *Hash) UnmarshalJSON(b []byte) error {
	var s string
	if err := json.Unmarshal(b, &s); err != nil {
		return err
	}
	v, err := strconv.ParseUint(s, 16, 64)
	if err != nil || len(s) != 16 {
		return fmt.Errorf("%q is not a hash of 16 hexadecimal digits", s)
	}
	*h = Hash(v)
	return nil
}
