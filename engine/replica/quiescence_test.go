package replica

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/quiet"
)

func withQuiescence(c *cluster) { c.idle = quiet.DefaultConfig() }

func (c *cluster) quiescentMembers() (n int) {
	for _, one := range c.nodes {
		if one.loop.Alive() && one.r != nil && one.r.Quiescent() {
			n++
		}
	}
	return n
}

func (c *cluster) waitQuiescent() {
	c.t.Helper()
	c.until(func() bool { return c.quiescentMembers() == len(c.nodes) }, "quiescent group")
}

// postponeVisit adds other quiescent replicas to the node. Otherwise Idle.visit would check the only one at each tick,
// and wake it for any pending read.
func (n *node) postponeVisit() {
	i := n.r.cfg.Idle
	i.nextVisit = len(i.quiescent)
	for len(i.quiescent) < visitEvery {
		i.quiescent = append(i.quiescent, &Replica{quiescence: quiescence{place: len(i.quiescent)}})
	}
}

func TestIdleGroupQuiescesAndWakes(t *testing.T) {
	for name, wake := range map[string]func(c *cluster){
		"a write": func(c *cluster) { c.produce(1) },
		"a read with a lease": func(c *cluster) {
			l := c.leader()
			answer := l.read(time.Second)
			c.run(10 * time.Millisecond)
			if done, err := answer(); !done || err != nil {
				t.Errorf("a read: %v, %v", done, err)
			}
		},
		"a transfer": func(c *cluster) {
			l := c.leader()
			to := c.other(l)
			l.do(func() {
				if err := l.r.TransferTo(to.id); err != nil {
					t.Error(err)
				}
			})
			c.run(20 * time.Millisecond)
			if !to.r.Leading() {
				t.Error("leadership was not handed over")
			}
		},
	} {
		c := newClusterOn(t, 3, 3, 1, withLeases, withQuiescence)
		c.produce(3)
		c.waitQuiescent()
		before := c.ticks
		c.run(10 * time.Second)
		if c.ticks != before || c.quiescentMembers() != 3 {
			t.Errorf("%d ticks while all members are quiescent", c.ticks-before)
		}
		began := c.k.Now()
		wake(c)
		if took := time.Duration(c.k.Now() - began); took > 1100*time.Millisecond {
			t.Errorf("%s took %v", name, took)
		}
		if c.quiescentMembers() == 3 {
			t.Errorf("%s did not wake the group", name)
		}
		c.waitQuiescent()
		c.produce(1)
		c.waitSettled()
		if l := c.leader(); len(l.r.InSync(nil)) != 3 {
			t.Errorf("%s: the in-sync set is %v", name, l.r.InSync(nil))
		}
	}
}

func TestReadsLeaveAGroupQuiescent(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.produce(3)
	c.waitQuiescent()
	c.run(time.Second)
	before := c.ticks
	for range 3 * openRounds {
		answer := c.leader().read(time.Second)
		c.run(10 * time.Millisecond)
		if done, err := answer(); !done || err != nil {
			t.Fatalf("a read: %v, %v", done, err)
		}
		c.run(time.Second)
	}
	if c.ticks != before || c.quiescentMembers() != 3 {
		t.Errorf("%d ticks, and %d quiescent members", c.ticks-before, c.quiescentMembers())
	}
}

// TestLostHeartbeatsOfAReadWakeTheGroup loses the heartbeats of one round. The nodes notice nothing, because the
// loss is shorter than their timeout.
func TestLostHeartbeatsOfAReadWakeTheGroup(t *testing.T) {
	for timeout, want := range map[time.Duration]error{time.Minute: nil, time.Millisecond: ErrTimeout} {
		c := newClusterOn(t, 3, 3, 1, withQuiescence)
		c.produce(3)
		c.waitQuiescent()
		c.run(time.Second)
		l := c.leader()
		l.postponeVisit()
		c.drop = func(env.NodeID, env.NodeID) bool { return true }
		answer := l.read(timeout)
		c.run(2 * l.r.cfg.Tick)
		c.drop = func(env.NodeID, env.NodeID) bool { return false }
		if want == nil {
			c.run(time.Duration(l.r.cfg.ElectionTicks) * l.r.cfg.Tick / 2)
		}
		if done, err := answer(); !done || !errors.Is(err, want) {
			t.Errorf("a read with a timeout of %v: %v, %v", timeout, done, err)
		}
	}
}

// TestReadOfAQuiescentGroupSurvivesALostRound checks that the group wakes early enough to repeat the heartbeats before
// the time of the read is over, whatever its timeout is.
func TestReadOfAQuiescentGroupSurvivesALostRound(t *testing.T) {
	for ticks := time.Duration(3); ticks <= 11; ticks++ {
		c := newClusterOn(t, 3, 3, 1, withQuiescence)
		c.produce(3)
		c.waitQuiescent()
		c.run(time.Second)
		c.leader().postponeVisit()
		c.drop = func(env.NodeID, env.NodeID) bool { return true }
		answer := c.leader().read(ticks * c.tick)
		c.run(c.tick / 2)
		c.drop = func(env.NodeID, env.NodeID) bool { return false }
		c.run((ticks + 2) * c.tick)
		if done, err := answer(); !done || err != nil {
			t.Errorf("a read with a timeout of %d ticks: %v, %v", ticks, done, err)
		}
	}
}

// TestGroupQuiescesIfBeatsArriveWithTicks checks that a group quiesces even if each message arrives
// in the same turn of the event loop as a tick. The tick requests a Flush, which must not keep a
// follower from becoming quiescent.
func TestGroupQuiescesIfBeatsArriveWithTicks(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.produce(1)
	c.ticksWithMessages = true
	c.waitQuiescent()
}

// TestGroupQuiescesWithoutAnAbsentMember checks that the other members of a group quiesce while one
// member is absent. Otherwise one dead node would keep all other nodes busy. When the absent member
// is back, it must get the missing entries, and then the whole group must quiesce.
func TestGroupQuiescesWithoutAnAbsentMember(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.produce(3)
	c.waitQuiescent()
	away := c.other(c.leader())
	away.crash(true)
	c.until(func() bool { return c.quiescentMembers() == 0 }, "wake-up")
	c.until(func() bool { return c.quiescentMembers() == 2 }, "two quiescent members")
	if in := c.leader().r.InSync(nil); len(in) != 2 {
		t.Errorf("the in-sync set is %v", in)
	}
	c.produce(1)
	c.until(func() bool { return c.quiescentMembers() == 2 }, "two quiescent members")
	before := c.ticks
	c.run(10 * time.Second)
	if c.ticks != before {
		t.Errorf("%d ticks while both members are quiescent", c.ticks-before)
	}
	away.boot(false)
	c.waitQuiescent()
	c.waitSettled()
}

// TestQuiescentGroupWakesForALearnerThatReturns checks that a learner gets the entries that it missed
// while it was cut off, although the group is quiescent and a learner cannot wake it by a campaign.
func TestQuiescentGroupWakesForALearnerThatReturns(t *testing.T) {
	c := newClusterOn(t, 4, 3, 1, withQuiescence)
	c.target = Targets{Voters: []env.NodeID{1, 2, 3}, Learners: []env.NodeID{4}}
	c.produce(3)
	c.waitQuiescent()
	learner := c.nodes[3]
	c.drop = func(from, to env.NodeID) bool { return from == learner.id || to == learner.id }
	c.until(func() bool { return c.quiescentMembers() == 0 }, "wake-up")
	c.produce(1)
	c.until(func() bool { return c.quiescentMembers() == 3 }, "quiescent voters")
	c.drop = func(env.NodeID, env.NodeID) bool { return false }
	c.until(func() bool { return learner.r.applied == c.leader().r.applied }, "learner that is up to date")
	c.waitQuiescent()
}

// TestSilentMemberLeavesTheInSyncSetOfAQuiescentGroup checks that a silent member leaves the
// in-sync set after the lag limit, which is 1 s here. The leader must wake before that. Package quiet
// alone would wake it too late.
func TestSilentMemberLeavesTheInSyncSetOfAQuiescentGroup(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.produce(3)
	c.waitQuiescent()
	silent := c.other(c.leader())
	silent.loop.End()
	began := c.k.Now()
	c.until(func() bool { return len(c.leader().r.InSync(nil)) == 2 }, "smaller set")
	if took := time.Duration(c.k.Now() - began); took > 1200*time.Millisecond {
		t.Errorf("it took %v, with a lag limit of 1s", took)
	}
}

// TestQuiescentGroupMovesToNewTargetReplicas checks that a quiescent group notices new target
// replicas by itself. The test does not call Reconsider or Wake.
func TestQuiescentGroupMovesToNewTargetReplicas(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.produce(3)
	c.waitQuiescent()
	c.target = Targets{Voters: []env.NodeID{1, 2}}
	began := c.k.Now()
	c.until(func() bool { return len(c.leader().r.members.Members) == 2 }, "smaller group")
	if took := time.Duration(c.k.Now() - began); took > 3*time.Second {
		t.Errorf("it took %v", took)
	}
	c.until(func() bool { return c.quiescentMembers() == 2 }, "quiescent group")
}

// TestQuiescentGroupReplacesALostLeader checks that a quiescent group elects a new leader when its
// leader is lost, even if there are no requests.
func TestQuiescentGroupReplacesALostLeader(t *testing.T) {
	for name, one := range map[string]struct {
		lose func(c *cluster, l *node)
		most time.Duration
	}{
		"killed":    {func(_ *cluster, l *node) { l.crash(false) }, 100 * time.Millisecond},
		"silent":    {func(_ *cluster, l *node) { l.loop.End() }, 2500 * time.Millisecond},
		"paused":    {func(_ *cluster, l *node) { l.loop.Pause() }, 2500 * time.Millisecond},
		"cut off":   {func(c *cluster, l *node) { c.drop = func(a, b env.NodeID) bool { return a == l.id || b == l.id } }, 2500 * time.Millisecond},
		"unheard":   {func(c *cluster, l *node) { c.drop = func(a, _ env.NodeID) bool { return a == l.id } }, 2500 * time.Millisecond},
		"fenced":    {func(_ *cluster, l *node) { l.do(func() { l.r.Fence(ErrDamaged) }) }, 2 * time.Second},
		"restarted": {func(_ *cluster, l *node) { l.crash(true); l.boot(false) }, 2500 * time.Millisecond},
	} {
		c := newClusterOn(t, 3, 3, 1, withQuiescence)
		c.produce(3)
		c.waitQuiescent()
		l := c.leader()
		term := l.r.term
		one.lose(c, l)
		began := c.k.Now()
		c.until(func() bool {
			for _, n := range c.nodes {
				if n.loop.Alive() && !n.loop.Paused() && n.r != nil && n.r.Leading() && n.r.term > term {
					return true
				}
			}
			return false
		}, name+": leader")
		if took := time.Duration(c.k.Now() - began); took > one.most {
			t.Errorf("%s: %v without a leader", name, took)
		}
	}
}

// TestNoWakeUpIsLost cuts off, pauses and restarts nodes at random while their group quiesces and
// wakes. When all nodes are connected again, the group must elect a leader without any request. In
// the end all members must be quiescent again.
func TestNoWakeUpIsLost(t *testing.T) {
	rested := 0
	for seed := range *faultSeeds {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			c := newClusterOn(t, 3, 3, uint64(seed+1), withQuiescence, func(c *cluster) {
				c.idle.IdleAfter = 100 * time.Millisecond
				if seed%2 == 0 {
					withLeases(c)
				}
			})
			r := c.k.Rand("idle", 0)
			cut := map[[2]env.NodeID]bool{}
			c.drop = func(from, to env.NodeID) bool { return cut[[2]env.NodeID{from, to}] }
			for range 40 {
				n := c.nodes[r.Uint64()%3]
				switch r.Uint64() % 9 {
				case 0:
					n.crash(r.Uint64()%2 == 0)
				case 1, 2:
					if !n.loop.Alive() {
						n.boot(false)
					}
				case 3:
					n.loop.Pause()
				case 4:
					n.loop.Resume()
				case 5:
					cut[[2]env.NodeID{n.id, env.NodeID(1 + r.Uint64()%3)}] = true
				case 6:
					clear(cut)
				case 7:
					if n.r != nil {
						n.read(time.Second)
					}
				default:
				}
				c.run(time.Duration(r.Uint64()%600) * time.Millisecond)
				rested += c.quiescentMembers()
			}
			clear(cut)
			for _, n := range c.nodes {
				n.loop.Resume()
				if !n.loop.Alive() {
					n.boot(false)
				}
			}
			began := c.k.Now()
			c.leader()
			if took := time.Duration(c.k.Now() - began); took > 3*time.Second {
				t.Errorf("%v without a leader", took)
			}
			c.waitQuiescent()
			c.produce(1)
			c.waitSettled()
		})
	}
	if rested == 0 {
		t.Error("no member was ever quiescent during the faults")
	}
}
