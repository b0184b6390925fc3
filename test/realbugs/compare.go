package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// rangeDistance is the distance between the first seeds of two ranges.
const rangeDistance = 1_000_000

// compare is the command of that name.
func (b *bench) compare(ctx context.Context, s *system) error {
	return b.byRelease(ctx, s.Bugs, bad, func(r *release, bugs []*bug) error {
		efforts := map[*bug][]effort{}
		for i := range uint64(b.ranges) {
			err := b.search(ctx, r, bugs, b.first+i*rangeDistance, b.budgetFor(s), func(one *bug, e effort, _ *schedule.Schedule) error {
				efforts[one] = append(efforts[one], e)
				fmt.Fprintf(b.log, "%v: from seed %d: %s\n", one, e.First, e.orMore())
				return nil
			})
			if err != nil {
				return err
			}
		}
		for _, one := range bugs {
			var all []string
			for _, e := range efforts[one] {
				all = append(all, e.orMore())
			}
			fmt.Fprintf(b.out, "%v: median %s (%s)\n", one, median(efforts[one]).orMore(), strings.Join(all, "; "))
		}
		return nil
	})
}

// orMore returns the effort, which is only a lower limit if the bug was not found.
func (e effort) orMore() string {
	if !e.Found {
		return "more than " + e.String()
	}
	return e.String()
}

// median returns the middle effort, or the greater of the two in the middle. A miss is greater than any find.
func median(all []effort) effort {
	missed := map[bool]int{false: 1}
	return slices.SortedFunc(slices.Values(all), func(a, b effort) int {
		return cmp.Or(cmp.Compare(missed[a.Found], missed[b.Found]), cmp.Compare(a.ProcessorMs, b.ProcessorMs))
	})[len(all)/2]
}
