package commands

import (
	"math"
	"testing"
)

// TestSeedsWithTimeLimit checks which seeds a sweep with --time runs. Only a range that ends with ".."
// has no end. A single seed remains a single seed.
func TestSeedsWithTimeLimit(t *testing.T) {
	for text, want := range map[string][2]uint64{
		"5":                      {5, 5},
		"5..7":                   {5, 7},
		"5..":                    {5, 5 + MaxSeeds - 1},
		"18446744073709551615..": {math.MaxUint64, math.MaxUint64},
	} {
		from, to, err := parseSeeds(text, true)
		if err != nil || from != want[0] || to != want[1] {
			t.Errorf("--seeds %s: got %d..%d, %v, want %d..%d", text, from, to, err, want[0], want[1])
		}
	}
}
