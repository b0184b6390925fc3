package replica

import (
	"testing"
	"time"
)

// A vote that takes longer than the election timeout must still count.
func TestSlowVotesNeedOneElection(t *testing.T) {
	for seed := range uint64(5) {
		c := newClusterOf(t, 3, seed+1)
		c.produce(3)
		c.run(time.Second)
		for _, n := range c.nodes {
			n.disk.SetSlow(600 * time.Millisecond)
		}
		old := c.leader()
		term := old.r.term
		old.crash(false)
		c.until(func() bool { return c.leader() != nil && c.leader() != old }, "new leader")
		if got := c.leader().r.term - term; got != 1 {
			t.Errorf("seed %d: %d elections", seed+1, got)
		}
	}
}
