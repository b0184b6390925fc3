package sweep

import (
	"fmt"
	"maps"
	"slices"
)

// MergeShards merges the reports of a sweep that was divided into shards. The parameter `of` is the
// number of shards. If the report of a shard is missing, the result is not complete, and says how
// many runs are missing. A report of other seeds, such as one of the night before, does not replace it.
func MergeShards(of uint64, reports ...*Report) (*Report, error) {
	if of == 0 || of > maxParts {
		return nil, fmt.Errorf("%w: the number of shards must be from 1 to %d", ErrMerge, maxParts)
	}
	shards := make([][]Part, of)
	last := map[uint64]uint64{} // by the first seed of a sweep
	for _, r := range reports {
		for _, p := range r.parts() {
			if p.Shard.of() != of || p.Shard.Index >= of {
				return nil, fmt.Errorf("%w: the part %v is not one of %d shards", ErrMerge, p, of)
			}
			shards[p.Shard.Index] = append(shards[p.Shard.Index], p)
			last[p.From] = max(last[p.From], p.To)
		}
	}
	all := slices.Clip(reports)
	for _, from := range slices.Sorted(maps.Keys(last)) {
		for i := range of {
			want := Part{From: from, To: last[from], Shard: Shard{Index: i, Of: of}}
			if p, missing := uncovered(want, shards[i]); missing && len(all) <= maxParts {
				shards[i] = append(shards[i], p)
				all = append(all, newReport(all[0].Build, p.From, p.To, p.Shard, all[0].Scenarios))
			}
		}
	}
	return Merge(all...)
}

// uncovered returns the seeds at the start of `want` that are in none of its shard's parts. A shard without seeds
// needs no report. This occurs if there are fewer seeds than shards.
func uncovered(want Part, parts []Part) (_ Part, missing bool) {
	for _, p := range parts {
		if p.From > want.From {
			want.To = min(want.To, p.From-1)
		} else if p.From == want.From || p.To >= want.From {
			return want, false
		}
	}
	return want, want.Shard.Count(want.From, want.To) > 0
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
