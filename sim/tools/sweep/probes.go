package sweep

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/sim/runs"
)

// ProbeCount is how often something occurred in a sweep: a rare situation (runs.Probe), or a
// kind of fault that struck a group in one protocol phase.
type ProbeCount struct {
	Runs  uint64 `json:"runs"` // number of runs with at least one occurrence
	Times uint64 `json:"times"`
	// First is the run with the lowest seed in which the situation or fault occurred.
	First RunName `json:"first,omitzero"`
}

// RunName is a Job that is written as one short text, such as "mixed 12", because a report has
// hundreds of them.
type RunName Job

// MarshalText returns the scenario and the seed.
func (n RunName) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%s %d", n.Scenario, n.Seed), nil
}

// UnmarshalText reads what MarshalText wrote.
func (n *RunName) UnmarshalText(text []byte) error {
	scenario, digits, _ := strings.Cut(string(text), " ")
	seed, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return fmt.Errorf("%q is not a scenario and a seed", text)
	}
	*n = RunName{scenario, seed}
	return nil
}

// If a sweep runs at least gateSeeds seeds of gateScenario, each situation with Probe.Required must
// occur in it. In a shorter sweep, some of them may be missing by chance.
const (
	gateScenario = "mixed"
	gateSeeds    = 200
)

// declared has the probes of all guests of this binary. A report has only their names.
var declared []runs.Probe

// DeclareProbes makes probes known to all reports, also to those that are read from files, and returns them. Like
// checker.Declare, it must be called while the program starts.
func DeclareProbes(probes ...runs.Probe) []runs.Probe {
	declared = append(declared, probes...)
	return probes
}

// DeclaredProbes returns all probes that were declared, in this order.
func DeclaredProbes() []runs.Probe { return slices.Clone(declared) }

// expect gives a new report the count 0 for each probe, so that it also shows those that never occur.
func (r *Report) expect(probes []runs.Probe) {
	for _, p := range probes {
		r.Probes[p.Name] = ProbeCount{}
	}
}

func (r *Report) addProbes(job Job, reached map[string]uint64) {
	for name, n := range reached {
		var count ProbeCount // a run also names each runs.Sometimes that has not held
		if n > 0 {
			count = ProbeCount{Runs: 1, Times: n, First: RunName(job)}
		}
		r.Probes[name] = r.sum(r.Probes[name], count)
	}
}

// Rare reports whether the situation with this name (runs.Probe) occurred, but in less than 1% of
// the runs.
func (r *Report) Rare(name string) bool {
	n := r.Probes[name].Runs
	return n > 0 && n*100 < r.Seeds
}

// gated reports whether the sweep is complete, and has enough seeds of gateScenario to demand something of them.
func (r *Report) gated() bool {
	return r.Complete && slices.Contains(r.Scenarios, gateScenario) && r.wanted() >= gateSeeds
}

// Missed returns the situations that should have occurred in the sweep but did not (see
// runs.Probe.Required), in the order of their declaration. It returns none if the sweep is not
// complete or has fewer than gateSeeds seeds of gateScenario, because situations may then be
// missing by chance.
func (r *Report) Missed() []string {
	if !r.gated() {
		return nil
	}
	var missed []string
	for _, p := range declared {
		if n, counted := r.Probes[p.Name]; p.Required && counted && n.Runs == 0 {
			missed = append(missed, p.Name)
		}
	}
	return missed
}

// Sometimes returns the sorted names of the conditions that the programs want to hold in some run: see runs.Sometimes.
func (r *Report) Sometimes() []string { return probesAfter(r, runs.Sometimes) }

// Exits returns the ways in which servers have exited on their own, beginning with the one that the most runs have: see
// runs.Exit.
func (r *Report) Exits() []string { return byRuns(r, runs.Exit) }

// Skipped returns the sorted operations that clients have left out, with the reasons: see runs.Skipped.
func (r *Report) Skipped() []string { return probesAfter(r, runs.Skipped) }

// probesAfter returns, sorted, what follows a prefix in the names of the probes that have it.
func probesAfter(r *Report, prefix string) (names []string) {
	for probe := range r.Probes {
		if name, ok := strings.CutPrefix(probe, prefix); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// NeverHeld says which of these conditions have held in no run, so that the sweep has proven nothing. It returns "" if
// there are none, and for a shard, because they may hold in the other shards.
func (r *Report) NeverHeld() string {
	var never []string
	for _, name := range r.Sometimes() {
		if r.Probes[runs.Sometimes+name].Runs == 0 {
			never = append(never, strconv.Quote(name))
		}
	}
	if len(never) == 0 || r.Shard.Of > 1 {
		return ""
	}
	return notProven + "a Sometimes held in no run: " + strings.Join(never, ", ")
}

// NeverReached says that no client has reached a server, so that the sweep has proven nothing. It returns "" if one has,
// or if there are no clients.
func (r *Report) NeverReached() string {
	if r.Counters[runs.WithClients] == 0 || r.Counters[runs.WithContact] > 0 {
		return ""
	}
	return notProven + "no client reached a server in any run: no connection between them was accepted, and no datagram was read. " +
		"Check the addresses, and that the clients retry until the servers answer"
}
