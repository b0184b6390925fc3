package commands

import (
	"math"
	"strconv"
	"strings"
)

// parseSeeds reads a range "A..B", which includes both ends, or a single seed. If `open` is true,
// it also reads "A..", which begins at A and has as many seeds as a sweep may have.
func parseSeeds(s string, open bool) (from, to uint64, err error) {
	first, last, ranged := strings.Cut(s, "..")
	switch from, err := strconv.ParseUint(first, 10, 64); {
	case open && ranged && err == nil && last == "":
		return from, from + min(MaxSeeds-1, math.MaxUint64-from), nil
	case !ranged:
		last = first
	}
	from, errFrom := strconv.ParseUint(first, 10, 64)
	to, errTo := strconv.ParseUint(last, 10, 64)
	switch {
	case errFrom != nil || errTo != nil:
		return 0, 0, BadInputf("--seeds %q is not a range of seeds; write it as 1..2000", s)
	case from > to:
		return 0, 0, BadInputf("--seeds %q: the first seed is larger than the last; write %d..%d", s, to, from)
	case to-from >= MaxSeeds:
		return 0, 0, BadInputf("--seeds %q: a sweep cannot have more than %d seeds", s, uint64(MaxSeeds))
	}
	return from, to, nil
}

// MaxSeeds is the largest number of seeds in a sweep.
const MaxSeeds = 1_000_000_000
