package engine

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

func TestARepairWaitsOnlyForASilentVoterThatTheQuorumNeeds(t *testing.T) {
	const self, removed, silent = 1, 8, 9
	able := func(n env.NodeID) bool { return n != self && n != removed && n != silent }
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
		{[]env.NodeID{self, 2, 3, removed, silent}, true},
	} {
		if waits := needsSilentVoter(c.voters, able, func(n env.NodeID) bool { return n == silent }); waits != c.waits {
			t.Errorf("with the voters %v, the repair waits: %t", c.voters, waits)
		}
	}
}
