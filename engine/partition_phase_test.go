package engine

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/readiness"
)

func TestAnInvalidPartitionIsFound(t *testing.T) {
	reason := errors.New("a reason")
	for name, c := range map[string]struct {
		change func(*partition)
		found  string // part of the expected error; empty if the partition is valid
	}{
		"a new partition":             {func(*partition) {}, ""},
		"opened":                      {func(p *partition) { p.enter(phaseOpening, nil) }, ""},
		"fenced":                      {func(p *partition) { p.enter(phaseOpening, nil); p.enter(phaseFenced, reason) }, ""},
		"asks before it is fenced":    {func(p *partition) { p.enter(phaseOpening, nil); p.enter(phaseAsking, reason) }, "changed from opening to asking"},
		"only the first is told":      {func(p *partition) { p.enter(phaseServing, nil); p.enter(phaseAdopting, reason) }, "changed from new to serving"},
		"serves with a reason not to": {func(p *partition) { p.phase, p.why = phaseServing, reason }, "it serves although a reason"},
		"serves without a log":        {func(p *partition) { p.phase = phaseServing }, "without a log"},
		"fenced without a reason":     {func(p *partition) { p.phase = phaseFenced }, "without a reason"},
		"fenced with a fetch": {func(p *partition) {
			p.phase, p.why, p.fetches.waiting = phaseFenced, reason, []*fetch{{}}
		}, "requests wait"},
		"asks without being replaced": {func(p *partition) {
			p.phase, p.why, p.replacement.request = phaseAsking, reason, &idRequest{}
		}, "without being replaced"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartition(new(Node), &Partition{Group: 7})
			c.change(p)
			err := p.valid()
			if c.found == "" && err != nil {
				t.Fatalf("a valid partition is refused: %v", err)
			}
			if c.found != "" && (err == nil || !strings.Contains(err.Error(), c.found)) {
				t.Fatalf("got %v, want %q", err, c.found)
			}
			n := &Node{replicated: []*partition{p}, readiness: new(readiness.Tracker)}
			if (n.Check() == nil) != (c.found == "") {
				t.Errorf("the node's check returns %v", n.Check())
			}
		})
	}
}
