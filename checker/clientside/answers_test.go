package clientside

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/runs"
)

func newFindings() *runs.Findings { return runs.NewFindings(func() int64 { return 0 }) }

func TestFetchLimit(t *testing.T) {
	b := record.NewBuilder(0)
	b.Add(0, nil, []byte("value"))
	one := b.Build()
	two := slices.Concat(one, one)
	for name, test := range map[string]struct {
		batches []byte
		limit   int
		bad     bool
	}{
		"nothing":              {nil, 1, false},
		"one large batch":      {one, 1, false},
		"two batches that fit": {two, len(two), false},
		"two large batches":    {two, len(two) - 1, true},
	} {
		found := newFindings()
		JudgeFetch(found, &engine.FetchRequest{Topic: "t", MaxBytes: test.limit}, test.batches, true)
		if got := found.Failed(); got != test.bad || found.Checked(oracleFetchLimit) != 1 {
			t.Errorf("%s: violation %v, want %v", name, got, test.bad)
		}
	}
}
