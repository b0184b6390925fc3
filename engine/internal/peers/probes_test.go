package peers

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// probe lets node 1 make a round, in which its own probes and those of the others take the given times. It returns how
// long the node had to wait for the round.
func (c *cluster) probe(own, other time.Duration) (paused time.Duration) {
	table := c.tables[1]
	id, probes := table.DueProbes(true, probeBytes, c.members, c.now)
	for ; id == 0; paused += tick {
		c.run(tick)
		id, probes = table.DueProbes(true, probeBytes, c.members, c.now)
	}
	for elapsed := tick; table.probing.began != 0; elapsed += tick {
		c.run(tick)
		for _, p := range probes {
			if (p.From == 1 && elapsed == own) || (p.From != 1 && elapsed == other) {
				table.ProbeArrived(id, p, true, c.now)
			}
		}
	}
	return paused
}

const (
	never      = time.Hour
	probeBytes = 64 << 10
)

func TestALinkIsSlowOnlyIfAnotherOneDoesBetter(t *testing.T) {
	for _, round := range []struct {
		own, other time.Duration
		slow       bool
	}{
		{never, tick, true},
		{2 * time.Second, 400 * time.Millisecond, true},
		{2 * time.Second, 600 * time.Millisecond, false},
		{time.Second, tick, false},
		{never, never, false},
		{tick, never, false},
	} {
		c := newCluster(t, 3)
		c.probe(round.own, round.other)
		if slow := c.tables[1].Slow(); slices.Equal(slow, nodes(2, 3)) != round.slow {
			t.Errorf("after %+v, the slow links are %v", round, slow)
		}
	}
}

func TestASlowLinkIsProbedEverMoreRarelyAndCountsLonger(t *testing.T) {
	c := newCluster(t, 3)
	table := c.tables[1]
	for _, want := range []time.Duration{0, probePause, 2 * probePause, 4 * probePause} {
		if paused := c.probe(never, tick); paused != want {
			t.Errorf("a pause of %v, want %v", paused, want)
		}
	}
	c.probe(tick, tick)
	if len(table.Slow()) > 0 || table.BadLinks(c.now) != 2 || table.BadLinks(c.now+dampingTime) != 0 {
		t.Errorf("after a quick round, %v are slow, and %d links count as bad", table.Slow(), table.BadLinks(c.now))
	}
	c.run(time.Minute)
	if id, _ := table.DueProbes(false, probeBytes, c.members, c.now); id != 0 {
		t.Error("it probes without a reason")
	}
}

func TestOnlyAnIdleWayBackIsSlow(t *testing.T) {
	for bytesPerTick, want := range map[int][]env.NodeID{0: nodes(2, 3), probeBytes: nil} {
		c := newCluster(t, 3)
		table := c.tables[1]
		id, probes := table.DueProbes(true, probeBytes, c.members, c.now)
		for table.probing.began != 0 {
			c.run(tick)
			for _, p := range probes {
				table.ProbeArrived(id, p, false, c.now)
				table.CountReceived(p.To, bytesPerTick)
			}
		}
		if !slices.Equal(table.Slow(), want) {
			t.Errorf("without an echo and with %d bytes a tick, the slow links are %v", bytesPerTick, table.Slow())
		}
	}
}

func TestAPeerThatIsSlowToAllIsNotThisNodesFault(t *testing.T) {
	c := newCluster(t, 3)
	table := c.tables[1]
	id, probes := table.DueProbes(true, probeBytes, c.members, c.now)
	for table.probing.began != 0 {
		c.run(tick)
		for _, p := range probes {
			if p.From != 3 { // nothing large gets out of node 3, and its echo waits behind that
				table.ProbeArrived(id, p, p.To != 3, c.now)
			}
		}
	}
	if slow := table.Slow(); len(slow) > 0 {
		t.Errorf("the links to %v are slow", slow)
	}
}
