package judge

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// TestOnlyALeadersUnappliedEntriesLetABatchWait includes a leader that has not committed its first entry yet.
func TestOnlyALeadersUnappliedEntriesLetABatchWait(t *testing.T) {
	g := &view.Group{ID: 1}
	for _, c := range []struct {
		about string
		is    view.Member
		want  bool
	}{
		{"a new leader", view.Member{Role: env.Leader, OwnFirst: 8, Applied: 7}, true},
		{"a busy leader", view.Member{Role: env.Leader, Confirmed: true, OwnFirst: 5, Applied: 7}, true},
		{"an idle leader", view.Member{Role: env.Leader, Confirmed: true, OwnFirst: 5, Applied: 8}, false},
		{"a follower", view.Member{Role: env.Follower, Applied: 7}, false},
	} {
		c.is.Replica = &view.Replica{Truth: view.Entries{End: 8}}
		p := &view.Process{Host: &view.Host{}, Members: []*view.Member{&c.is}}
		if got := replicates(p, g); got != c.want {
			t.Errorf("%s replicates: %v, want %v", c.about, got, c.want)
		}
	}
}
