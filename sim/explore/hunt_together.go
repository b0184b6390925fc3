package explore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// together returns the results of the bugs to which Hunt.Together applies, by their ids. A search has one scenario, and
// of several bugs in one function only one can be on, so the others have to wait for another search.
func (h *Hunt) together(ctx context.Context, mutants []Mutant, built together) (map[string]*Catch, error) {
	results := map[string]*Catch{}
	left := slices.DeleteFunc(slices.Clone(mutants), func(m Mutant) bool {
		return !h.Together || m.Oracle != AnyOracle || !slices.Contains(built.ids, m.ID)
	})
	for len(left) > 0 {
		var now []Mutant
		now, left = apart(left, built.functions)
		found, err := h.searchTogether(ctx, now, built.binary)
		if err != nil {
			return nil, err
		}
		maps.Copy(results, found)
	}
	return results, nil
}

// apart divides bugs into as many as have the first one's scenario and change different functions, and the rest.
func apart(mutants []Mutant, functions map[string][]string) (chosen, rest []Mutant) {
	var taken []string
	for _, m := range mutants {
		overlaps := slices.ContainsFunc(functions[m.ID], func(f string) bool { return slices.Contains(taken, f) })
		if overlaps || m.Scenario != mutants[0].Scenario {
			rest = append(rest, m)
			continue
		}
		chosen, taken = append(chosen, m), append(taken, functions[m.ID]...)
	}
	return chosen, rest
}

// searchTogether looks for several bugs in the same runs, so that those which are not found take the time of one. If a
// run fails, it switches bugs off until as few as possible are left. A single one is found, and stays off from then on.
//
// A bug that is found here also lets this seed fail when it is alone. But a bug changes the runs of the others, and a
// seed at which only several together fail is skipped. So a search for each of them may find others, and at other seeds.
func (h *Hunt) searchTogether(ctx context.Context, mutants []Mutant, binary string) (map[string]*Catch, error) {
	results, one := map[string]*Catch{}, *h
	one.Pool.Workers = 1 // Hunt.Time is that of one processor
	var spent time.Duration
	seed := uint64(1)
	for len(mutants) > 0 && seed <= h.Seeds && (h.Time == 0 || spent < h.Time) {
		one.Time = max(h.Time-spent, 0)
		c, err := one.search(ctx, combined(mutants), binary, seed, h.Seeds)
		if err != nil {
			return nil, err
		}
		spent, seed = spent+time.Duration(c.WallNs), seed+c.Seeds
		if !c.Found {
			break
		}
		one.Time = 0
		culprits, c, err := one.fewest(ctx, mutants, binary, c)
		if err != nil {
			return nil, fmt.Errorf("%w; found until then: %v", err, slices.Sorted(maps.Keys(results)))
		}
		if len(culprits) == 1 {
			m := culprits[0]
			c.ID, c.About, c.Seeds, c.WallNs = m.ID, m.About, c.Seed, spent.Nanoseconds()
			results[m.ID], seed = c, c.Seed // the same seed may find another one
			mutants = slices.DeleteFunc(slices.Clone(mutants), func(o Mutant) bool { return o.ID == m.ID })
		}
	}
	for _, m := range mutants {
		results[m.ID] = &Catch{ID: m.ID, About: m.About, Oracle: m.Oracle, Scenario: m.Scenario, Seeds: seed - 1, Fired: map[string]int{}, WallNs: spent.Nanoseconds()}
	}
	return results, nil
}

// combined returns a bug that consists of several, which have the same scenario and the oracle AnyOracle.
func combined(mutants []Mutant) *Mutant {
	ids := make([]string, len(mutants))
	for i := range mutants {
		ids[i] = mutants[i].ID
	}
	return &Mutant{ID: strings.Join(ids, ","), Oracle: AnyOracle, Scenario: mutants[0].Scenario}
}

// fewest removes ever smaller parts of the bugs with which a run has failed, as long as it still fails. It returns the
// bugs that are left, and the result of their run.
func (h *Hunt) fewest(ctx context.Context, mutants []Mutant, binary string, failed *Catch) ([]Mutant, *Catch, error) {
	none := Mutant{Oracle: AnyOracle, Scenario: mutants[0].Scenario}
	switch c, err := h.search(ctx, &none, binary, failed.Seed, failed.Seed); {
	case err != nil:
		return nil, nil, err
	case c.Found:
		return nil, nil, fmt.Errorf("seed %d of %s fails without any planted bug: %s", c.Seed, c.Scenario, c.Message)
	}
	for size := (len(mutants) + 1) / 2; len(mutants) > 1; size = (size + 1) / 2 {
		before := len(mutants)
		for at := 0; at < len(mutants) && size < len(mutants); {
			rest := slices.Concat(mutants[:at], mutants[min(at+size, len(mutants)):])
			c, err := h.search(ctx, combined(rest), binary, failed.Seed, failed.Seed)
			switch {
			case err != nil:
				return nil, nil, err
			case c.Found:
				mutants, failed = rest, c
			default:
				at += size
			}
		}
		if size == 1 && len(mutants) == before {
			break
		}
	}
	return mutants, failed, nil
}
