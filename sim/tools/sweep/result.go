package sweep

import "strings"

// The exit codes of sweeps and of all other commands; see the comment of package sim/cli.
const (
	ExitPassed           = 0
	ExitViolated         = 1
	ExitBadInput         = 2
	ExitNondeterministic = 3
	ExitNothingProven    = 4
	ExitInterrupted      = 130
)

// Demands says what a sweep needs to pass, besides runs that pass.
type Demands struct {
	Complete          bool // no run may be missing
	SometimesOptional bool // a Sometimes need not hold in any run
	ProbesOptional    bool // required probes may be missed, and oracles may rarely have a chance to fail
	AllowMinor        bool // each minor oracle may fail one run, or one in runsPerMinor
}

// SweepResult is the verdict on a whole sweep. The exit code and all forms of the report take it from here.
type SweepResult struct {
	Verdict  string   `json:"verdict"` // PASS, FAIL, NOTHING PROVEN or STOPPED
	ExitCode int      `json:"exitCode"`
	Untested []string `json:"untested,omitempty"` // why nothing is proven
}

// Decide sets Report.Result and the severities of the failures.
func (r *Report) Decide(d Demands) {
	r.rate()
	r.Result = r.resultFor(d)
}

// result returns Report.Result, or the result for the usual demands if nobody has decided.
func (r *Report) result() *SweepResult {
	if r.Result != nil {
		return r.Result
	}
	return r.resultFor(Demands{})
}

func (r *Report) resultFor(d Demands) *SweepResult {
	switch untested := r.untested(d); {
	case r.Nondeterministic() > 0:
		return &SweepResult{Verdict: "FAIL", ExitCode: ExitNondeterministic}
	case r.failsWith(d):
		return &SweepResult{Verdict: "FAIL", ExitCode: ExitViolated}
	case d.Complete && !r.Complete:
		return &SweepResult{Verdict: "STOPPED", ExitCode: ExitInterrupted}
	case len(untested) > 0:
		return &SweepResult{Verdict: "NOTHING PROVEN", ExitCode: ExitNothingProven, Untested: untested}
	case !r.Complete:
		return &SweepResult{Verdict: "STOPPED", ExitCode: ExitPassed}
	default:
		return &SweepResult{Verdict: "PASS", ExitCode: ExitPassed}
	}
}

const notProven = "nothing is proven, because "

// untested says what a sweep should have tested but did not: the servers, rare situations (see runs.Probe.Required),
// oracles that could rarely have failed, and runs.Remarks. Details follow a colon.
func (r *Report) untested(d Demands) (problems []string) {
	if never := r.NeverReached(); never != "" {
		problems = append(problems, never)
	} else if r.Ops.OK == 0 {
		problems = append(problems, notProven+"no operation succeeded in any run")
	}
	if never := r.NeverHeld(); never != "" && !d.SometimesOptional {
		problems = append(problems, never)
	}
	problems = append(problems, r.Unaccepted()...)
	if d.ProbesOptional {
		return problems
	}
	if probes := r.Missed(); len(probes) > 0 {
		problems = append(problems, "required probes never reached: "+strings.Join(probes, ", "))
	}
	if weak := r.Weak(); len(weak) > 0 {
		problems = append(problems, "oracles that could fail in fewer than half of the runs with their subject: "+strings.Join(weak, ", "))
	}
	return problems
}

// headline returns the result of the sweep in a few words.
func (r *Report) headline() string {
	switch untested := r.result().Untested; {
	case r.Failed > 0 && !r.Tolerates():
		return thousands(r.Failed) + " of " + thousands(r.Seeds) + " runs failed"
	case len(untested) > 0:
		why, _, _ := strings.Cut(strings.TrimPrefix(untested[0], notProven), ":")
		return thousands(r.Seeds) + " runs, but nothing is proven: " + strings.TrimSuffix(why, " in any run")
	case !r.Complete:
		return thousands(r.Seeds) + " of " + thousands(r.total()) + " runs, then stopped"
	case r.Failed > 0:
		return thousands(r.Seeds) + " runs, only rare minor failures"
	case r.OnlyKnown > 0:
		return thousands(r.Seeds) + " runs, no new failure"
	default:
		return thousands(r.Seeds) + " runs, all passed"
	}
}
