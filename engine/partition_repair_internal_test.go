package engine

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

func TestARepairWaitsOnlyForASilentVoterThatTheQuorumNeeds(t *testing.T) {
	const self, silent = 1, 9
	for _, c := range []struct {
		voters []env.NodeID
		waits  bool
	}{
		{nil, false},
		{[]env.NodeID{self, 2}, false},
		{[]env.NodeID{self, silent}, true},
		{[]env.NodeID{self, 2, silent}, true},
		{[]env.NodeID{2, 3, silent}, false}, // this node is a learner
		{[]env.NodeID{self, 2, 3, silent}, true},
		{[]env.NodeID{self, 2, 3, 4, silent}, false},
	} {
		if waits := needsSilentVoter(c.voters, self, func(n env.NodeID) bool { return n == silent }); waits != c.waits {
			t.Errorf("with the voters %v, the repair waits: %t", c.voters, waits)
		}
	}
}
