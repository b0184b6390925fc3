package sweep

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Share says in how many runs an oracle could have failed, and what its excuses have cost.
type Share struct {
	Oracle string `json:"oracle"`
	Chances
	// Mixed counts only the runs of the scenario mixed.
	Mixed Chances `json:"mixed,omitzero"`
	// Excuses is sorted by name.
	Excuses []ExcuseCost `json:"excuses,omitempty"`
}

// Chances counts the runs that have the subject of an oracle.
type Chances struct {
	Runs uint64 `json:"runs"`
	// CouldFail is how many of them had a check that was not excused, and whose outcome was open.
	CouldFail uint64 `json:"couldFail"`
}

// ExcuseCost is what an excuse has cost one oracle.
type ExcuseCost struct {
	Name string `json:"name"`
	// Runs counts the runs with the oracle's subject in which the excuse applied, and the oracle could not fail at all.
	Runs   uint64 `json:"runs"`
	Checks uint64 `json:"checks"`
}

func (c *Chances) add(o Chances) { c.Runs, c.CouldFail = c.Runs+o.Runs, c.CouldFail+o.CouldFail }

// String returns the share in words, such as "97% of 300 runs".
func (c Chances) String() string {
	return fmt.Sprintf("%d%% of %s runs", 100*c.CouldFail/max(c.Runs, 1), thousands(c.Runs))
}

// clearlyBelowHalf reports whether the share is more than three standard deviations below one half. An oracle that can
// fail in exactly half of all runs gets there by chance in about one of 700 sweeps.
func (c Chances) clearlyBelowHalf() bool {
	missing := float64(c.Runs) - 2*float64(c.CouldFail)
	return missing > 0 && missing*missing > 9*float64(c.Runs)
}

// sharesOf returns the counts of a single run.
func sharesOf(job Job, o *Outcome) (all []Share) {
	blind := map[string]bool{}
	for _, name := range o.Concerned {
		s := Share{Oracle: name, Chances: Chances{Runs: 1}}
		if slices.ContainsFunc(o.Oracles, func(v Verdict) bool { return v.Name == name && v.Checked > 0 }) {
			s.CouldFail = 1
		}
		if job.Scenario == gateScenario {
			s.Mixed = s.Chances
		}
		all, blind[name] = append(all, s), s.CouldFail == 0
	}
	for _, c := range o.Excused {
		cost := ExcuseCost{Name: c.Excuse, Checks: c.Checks}
		if blind[c.Oracle] {
			cost.Runs = 1
		}
		all = append(all, Share{Oracle: c.Oracle, Excuses: []ExcuseCost{cost}})
	}
	return all
}

func (r *Report) addShare(o *Share) {
	at, found := slices.BinarySearchFunc(r.Shares, o.Oracle, func(s Share, name string) int { return cmp.Compare(s.Oracle, name) })
	if !found {
		r.Shares = slices.Insert(r.Shares, at, Share{Oracle: o.Oracle})
		r.addVerdict(Verdict{Name: o.Oracle}) // an oracle that never makes a check must be listed, too
	}
	s := &r.Shares[at]
	s.add(o.Chances)
	s.Mixed.add(o.Mixed)
	for _, c := range o.Excuses {
		i, known := slices.BinarySearchFunc(s.Excuses, c.Name, func(e ExcuseCost, name string) int { return cmp.Compare(e.Name, name) })
		if !known {
			s.Excuses = slices.Insert(s.Excuses, i, ExcuseCost{Name: c.Name})
		}
		s.Excuses[i].Runs += c.Runs
		s.Excuses[i].Checks += c.Checks
	}
}

// checkShares checks the shares of a report that was read from a file.
func (r *Report) checkShares() error {
	for i, s := range r.Shares {
		if s.CouldFail > s.Runs || s.Runs > r.Seeds || s.Mixed.CouldFail > s.Mixed.Runs || s.Mixed.Runs > s.Runs || i > 0 && r.Shares[i-1].Oracle >= s.Oracle {
			return fmt.Errorf("the share of the oracle %q is impossible or out of order", s.Oracle)
		}
	}
	return nil
}

// ChancesOf returns how many runs had the subject of an oracle, and in how many of them it could have failed.
func (r *Report) ChancesOf(oracle string) Chances {
	if i := slices.IndexFunc(r.Shares, func(s Share) bool { return s.Oracle == oracle }); i >= 0 {
		return r.Shares[i].Chances
	}
	return Chances{}
}

// ShareText says in words how often an oracle could have failed. It returns "" for a report without shares.
func (r *Report) ShareText(oracle string) string {
	switch c := r.ChancesOf(oracle); {
	case c.Runs > 0:
		return c.String()
	case len(r.Shares) == 0:
		return ""
	case runs.SubjectOf(oracle).Runs == runs.Unmeasured.Runs:
		return "any run"
	default:
		return "no run with its subject"
	}
}

// Weak returns the oracles that clearly could have failed in fewer than half of the runs of mixed with their subject,
// each with its share. Like Missed, it returns none for a sweep that is small or not complete.
func (r *Report) Weak() (weak []string) {
	for _, s := range r.Shares {
		if r.gated() && s.Mixed.clearlyBelowHalf() {
			weak = append(weak, fmt.Sprintf("%s (%v)", s.Oracle, s.Mixed))
		}
	}
	return weak
}

// CostliestTitle is the title of the table that Costliest returns.
const CostliestTitle = "Excuses that cost most"

// shownExcuses is how many rows that table has at most. The JSON of a report has all excuses.
const shownExcuses = 12

// Costliest returns a table of the excuses that have cost most runs, and then most checks. It has no rows if no excuse
// has applied.
func (r *Report) Costliest() (head []string, rows [][]string) {
	type cost struct {
		ExcuseCost
		oracle string
	}
	var all []cost
	for _, s := range r.Shares {
		for _, c := range s.Excuses {
			all = append(all, cost{c, s.Oracle})
		}
	}
	slices.SortStableFunc(all, func(a, b cost) int { return cmp.Or(cmp.Compare(b.Runs, a.Runs), cmp.Compare(b.Checks, a.Checks)) })
	for _, c := range all[:min(len(all), shownExcuses)] {
		rows = append(rows, []string{excuse.Label(c.Name), c.oracle, thousands(c.Runs), thousands(c.Checks)})
	}
	return []string{"excuse", "oracle", "runs in which it could not fail", "skipped checks"}, rows
}

// oracleTable returns the verdicts of the oracles as a table.
func (r *Report) oracleTable() (head []string, rows [][]string) {
	head = []string{"oracle", "checked", "violations", "could have failed in"}
	if len(r.Shares) == 0 {
		head = head[:3]
	}
	for _, v := range r.Oracles {
		rows = append(rows, []string{v.Name, thousands(v.Checked), fmt.Sprint(v.Violations), r.ShareText(v.Name)}[:len(head)])
	}
	return head, rows
}
