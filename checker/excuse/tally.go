package excuse

import (
	"cmp"
	"slices"
)

// Tally applies excuses in one run, and counts the checks that they cost. The zero value is ready for use. A
// nil Tally applies them without counting.
type Tally struct {
	costs []uint64 // for each pair of an excuse and one of its oracles
}

// Excuses applies an excuse that lasts as long as a condition. It returns `holds`. If that is true, the oracle
// skips one check.
func (t *Tally) Excuses(oracle string, e *Excuse, holds bool) bool {
	if e.Until == "" {
		panic("the excuse " + e.Name + " has a limit, so Tally.Allows or a Deadline applies it")
	}
	if holds {
		*t.cost(oracle, e)++
	}
	return holds
}

// Allows applies an excuse with a limit. `amount` is the time since the cause in nanoseconds, or the size of the
// error. `plus` is the value of Excuse.Plus in this run, or 0. Allows reports whether the amount is within the
// limit. If so, the oracle skips one check.
func (t *Tally) Allows(oracle string, e *Excuse, amount, plus int64) bool {
	within := amount <= e.Limit(plus)
	if within {
		*t.cost(oracle, e)++
	}
	return within
}

func (t *Tally) cost(oracle string, e *Excuse) *uint64 {
	i := slices.Index(e.Oracles, oracle)
	if i < 0 {
		panic("the excuse " + e.Name + " is not declared for the oracle " + oracle)
	}
	if t == nil {
		return new(uint64)
	}
	if len(t.costs) < slots {
		t.costs = append(t.costs, make([]uint64, slots-len(t.costs))...)
	}
	return &t.costs[e.first+i]
}

// Cost is how many checks an excuse has cost an oracle.
type Cost struct {
	Oracle string `json:"oracle"`
	Excuse string `json:"excuse"`
	Checks uint64 `json:"checks"`
}

// Costs returns the costs so far that are not 0, by oracle and excuse.
func (t *Tally) Costs() []Cost {
	var all []Cost
	for _, e := range declared {
		for i, oracle := range e.Oracles {
			if at := e.first + i; at < len(t.costs) && t.costs[at] > 0 {
				all = append(all, Cost{oracle, e.Name, t.costs[at]})
			}
		}
	}
	return Sum(all)
}

// Sum adds lists of costs. The result is sorted by oracle and excuse.
func Sum(lists ...[]Cost) (sum []Cost) {
	order := func(a, b Cost) int { return cmp.Or(cmp.Compare(a.Oracle, b.Oracle), cmp.Compare(a.Excuse, b.Excuse)) }
	for _, c := range slices.SortedFunc(slices.Values(slices.Concat(lists...)), order) {
		if last := len(sum) - 1; last >= 0 && order(sum[last], c) == 0 {
			sum[last].Checks += c.Checks
		} else {
			sum = append(sum, c)
		}
	}
	return sum
}
