package clients

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// watched is a Cluster that keeps what clients report to the oracles. It has no nodes.
type watched struct {
	Cluster
	judged uint64
	found  []checker.Violation
}

func (w *watched) Judged(_ string, checked uint64) { w.judged += checked }

func (w *watched) Excuses() *excuse.Tally { return nil }

func (w *watched) Violate(oracle, message, details string) {
	w.found = append(w.found, checker.Violation{Oracle: oracle, Message: message, Details: details})
}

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
		c := new(watched)
		judgeFetch(c, &engine.FetchRequest{Topic: "t", MaxBytes: test.limit}, test.batches, true)
		if got := len(c.found) > 0; got != test.bad || c.judged != 1 {
			t.Errorf("%s: violation %v, want %v", name, got, test.bad)
		}
	}
}
