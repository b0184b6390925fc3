package explore

import (
	"fmt"
	"slices"
)

// MergeShards merges the reports of a sweep that was divided into shards. The parameter `of` is the
// number of shards. If the report of a shard is missing, the result is not complete, and says how
// many runs are missing.
func MergeShards(of uint64, reports ...*Report) (*Report, error) {
	if of == 0 || of > maxParts {
		return nil, fmt.Errorf("%w: the number of shards must be from 1 to %d", ErrMerge, maxParts)
	}
	there := map[uint64]bool{}
	var last uint64
	for _, r := range reports {
		for _, p := range r.parts() {
			if p.Shard.of() != of {
				return nil, fmt.Errorf("%w: the part %v is not one of %d shards", ErrMerge, p, of)
			}
			there[p.Shard.Index], last = true, max(last, p.To)
		}
	}
	all := reports
	for i := range of {
		// A shard without seeds needs no report. This occurs if there are fewer seeds than shards.
		if shard := (Shard{Index: i, Of: of}); len(reports) > 0 && !there[i] && shard.Count(reports[0].From, last) > 0 {
			first := reports[0]
			all = append(slices.Clip(all), newReport(first.Build, first.From, last, shard, first.Scenarios))
		}
	}
	return Merge(all...)
}

// ShardsOf returns into how many shards the sweep of these reports was divided. It returns 0 if the reports are not
// shards of one sweep.
func ShardsOf(reports []*Report) (of uint64) {
	for _, r := range reports {
		for _, p := range r.parts() {
			if p.Shard.Of == 0 || (of != 0 && p.Shard.Of != of) {
				return 0
			}
			of = p.Shard.Of
		}
	}
	return of
}
