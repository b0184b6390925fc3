package runs

import "strings"

// Remark is something that a run without a violation has not tested, or that is probably wrong with it. Nothing is
// proven by such runs unless their cluster file accepts the remark by its name.
type Remark struct {
	Name   string
	Scope  Scope
	What   string // continues "nothing is proven, because"
	Remedy string
	// Prefix begins the names of the probes that note the remark. The rest of such a name is a detail.
	Prefix string
}

// Scope says which runs must have a remark for it to count.
type Scope int

const (
	// OneRun is for a remark that counts in any run, also in one that is made alone.
	OneRun Scope = iota
	// SomeRuns is for one that counts if any run of a sweep has it.
	SomeRuns
	// AllRuns is for one that counts if each run of a sweep has it, with the same detail.
	AllRuns
	// ManyRuns is like AllRuns, for what a short sweep may lack by chance. It needs EnoughRuns.
	ManyRuns
)

// EnoughRuns is the least number of runs for ManyRuns.
const EnoughRuns = 50

// Remarked is how the name of a probe begins that only notes a remark.
const Remarked = "remark/"

// Remarks has all remarks. docs/simulate/checks.md lists them for users.
var Remarks []*Remark

func declareRemark(r Remark) *Remark {
	if r.Prefix == "" {
		r.Prefix = Remarked + r.Name + "/"
	}
	Remarks = append(Remarks, &r)
	return &r
}

// The remarks.
var (
	OnlyRecovery = declareRemark(Remark{
		Name: "only-recovery", What: "no test had to pass during the faults",
		Remedy: "list those that must under the key always",
	})
	UncountedTests = declareRemark(Remark{
		Name: "uncounted-tests", What: "the tests could not be counted, so all of them may have been skipped",
		Remedy: `give go test the flag -v, let another runner write a JUnit file whose name ends in .xml, ` +
			`or print lines such as "# pass 3" and "# skipped 0"`,
	})
	SlowTests = declareRemark(Remark{
		Name: "slow-tests", What: "the tests take longer than the faults last, so the last ones meet no fault",
		Remedy: "raise duration",
	})
	UnansweredLoad = declareRemark(Remark{
		Name: "unanswered-load", What: "a load does not show whether the servers answer after the faults",
		Remedy: "let it wait for answers and end by itself, or add a client with the key tests",
	})
	UnsupportedCalls = declareRemark(Remark{
		Name: "unsupported-calls", What: "a program did not get what Linux would give it",
		Remedy: "turn off the feature that needs this",
	})
	ClosedPorts = declareRemark(Remark{
		Name: "closed-ports", What: "nobody listened on a port that was needed",
		Remedy: "correct the port, and let the server listen on 0.0.0.0",
	})
	FileWarnings = declareRemark(Remark{
		Name: "file-warnings", What: "the cluster file may not mean what it seems to",
		Remedy: "follow the warnings about its lines",
	})
	ServerExits = declareRemark(Remark{
		Name: "server-exits", Scope: SomeRuns, Prefix: Exit, What: "servers exited on their own and were restarted",
		Remedy: "let them go on after such an error",
	})
	SkippedOperations = declareRemark(Remark{
		Name: "skipped-operations", Scope: SomeRuns, Prefix: Skipped, What: "clients skipped operations",
		Remedy: "let the servers permit them",
	})
	WideKnownFailures = declareRemark(Remark{
		Name: "wide-known-failures", Scope: SomeRuns,
		What: "a known failure matches several causes, and may hide a bug", Remedy: "narrow its pattern",
	})
	UnmeasuredFailures = declareRemark(Remark{
		Name: "unmeasured-failures", Scope: SomeRuns, What: "the neighbours of a saved failure may all miss its bug",
		Remedy: "while the programs have the bug, save a run of it with sim keep",
	})
	NoFaults = declareRemark(Remark{
		Name: "no-faults", Scope: AllRuns, What: "no fault had an effect",
		Remedy: "choose faults that concern these programs, or raise duration",
	})
	UnstoppedServers = declareRemark(Remark{
		Name: "unstopped-servers", Scope: ManyRuns, What: "no fault stopped a server that may be stopped",
		Remedy: "run more seeds, or raise duration",
	})
	NoSuccessDuringFaults = declareRemark(Remark{
		Name: "no-success-during-faults", Scope: ManyRuns, What: "no operation succeeded while faults lasted",
		Remedy: "let the clients go on during the faults, and try other servers",
	})
)

// Note adds the remark to the probes of a run. The detail may be empty, and should be the same in each run.
func (r *Remark) Note(probes map[string]uint64, detail string) { probes[r.Prefix+detail] = 1 }

// Detail returns the detail in the name of a probe, and whether the probe notes this remark.
func (r *Remark) Detail(probe string) (string, bool) { return strings.CutPrefix(probe, r.Prefix) }
