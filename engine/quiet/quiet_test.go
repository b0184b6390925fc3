package quiet

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func testConfig() Config {
	return Config{
		Key: 9, Life: 1, BeatEvery: 100 * ms, PeerTimeout: 500 * ms, SettleTimeout: 300 * ms,
		IdleAfter: 300 * ms, MaxChanges: 16,
	}
}

func TestIdleGroupsQuiesceAndDoNotTick(t *testing.T) {
	w := newWorld(1, testConfig(), missingRules{})
	w.run(5*time.Second, 0, 0)
	if w.fault != "" || w.quiescentReplicas() != groups*replicationFactor {
		t.Fatalf("after 5 s %d of %d replicas are quiescent; %s", w.quiescentReplicas(), groups*replicationFactor, w.fault)
	}
	w.ticks = 0
	w.run(time.Minute, 0, 0)
	if w.ticks != 0 || w.fault != "" {
		t.Errorf("idle groups ticked %d times; %s", w.ticks, w.fault)
	}
}

// play runs the simulation with one seed: first a calm period, then faults under load, then another
// calm period.
func play(b missingRules, seed uint64) *world {
	w := newWorld(seed, testConfig(), b)
	w.run(5*time.Second, 0, 0)
	w.run(40*time.Second, 600*ms, 500*ms)
	w.heal()
	w.run(15*time.Second, 0, 0)
	if w.fault == "" && w.quiescentReplicas() != groups*replicationFactor {
		w.failf("not all groups are quiescent 15 s after the end of all faults")
	}
	return w
}

func TestGroupsGetALeaderInTime(t *testing.T) {
	shorttest.Skip(t)
	seeds := uint64(envtest.Cases(25, 100))
	var woken [reasons]int
	rested, longest := 0, time.Duration(0)
	for seed := range seeds {
		w := play(missingRules{}, seed)
		if w.fault != "" {
			t.Fatalf("seed %d at %v: %s", seed, w.now, w.fault)
		}
		for i, k := range w.woken {
			woken[i] += k
		}
		rested += w.quiesced
		longest = max(longest, w.longestWithoutLeader)
	}
	t.Logf("%d seeds: replicas quiesced %d times; longest time without a leader %v", seeds, rested, longest)
	for why := Asked; why < reasons; why++ {
		t.Logf("wake-ups because of %v: %d", why, woken[why])
		if woken[why] == 0 {
			t.Errorf("no wake-up because of %v", why)
		}
	}
}

// TestEveryRuleIsNeeded leaves out one rule at a time. The simulation must then find a fault, such
// as a follower that is quiescent without a leader. Otherwise the rule would be unnecessary, or the
// simulation too weak.
func TestEveryRuleIsNeeded(t *testing.T) {
	shorttest.Skip(t)
	const seeds = 100
	for name, b := range map[string]missingRules{
		"a silent pair is down in time":      {timeout: true},
		"only answered beats count":          {echo: true},
		"digests are compared":               {digest: true},
		"Groups are told when a leader ends": {toldOfEnd: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(seeds) {
				if w := play(b, seed); w.fault != "" {
					t.Logf("without this rule, after %d seeds: %s", seed+1, w.fault)
					return
				}
			}
			t.Errorf("%d seeds find nothing without this rule", seeds)
		})
	}
}

// TestLostWakeUpIsRepaired checks that a group wakes even if a bug loses its wake-up. It must wake
// on the nodes of the leader and of the followers, within a round trip plus twice Config.BeatEvery.
// This must hold even if one beat is lost.
func TestLostWakeUpIsRepaired(t *testing.T) {
	cfg := testConfig()
	const roundTrip = 2 * 3 * timeStep
	worst := [2]time.Duration{}
	for seed := range shorttest.Choose(10, 200) {
		w := newWorld(uint64(seed), cfg, missingRules{})
		w.run(5*time.Second+time.Duration(seed)*timeStep, 0, 0)
		leader, r := w.leaderOf(seed % groups)
		if leader == nil || w.quiescentReplicas() != groups*replicationFactor {
			t.Fatalf("seed %d: not all groups are quiescent", seed)
		}
		others := w.followersOf(r)
		leader.fenceSilently(r)
		began, lost := w.now, seed%2 == 0
		for w.anyQuiescent(leader, others, r) {
			for _, other := range others {
				w.cut[leader.id][other.id] = lost && w.now < began+cfg.BeatEvery
			}
			w.step()
			if w.now > began+2*cfg.BeatEvery+roundTrip {
				t.Fatalf("seed %d: not repaired after %v", seed, w.now-began)
			}
		}
		if w.fault != "" {
			t.Fatalf("seed %d: %s", seed, w.fault)
		}
		worst[seed%2] = max(worst[seed%2], w.now-began)
	}
	t.Logf("repaired within %v, with a lost beat within %v; a beat every %v, a round trip of at most %v", worst[1], worst[0], cfg.BeatEvery, roundTrip)
}

func (w *world) leaderOf(g int) (*node, *replica) {
	for _, n := range w.nodes {
		if r := n.replicas[g]; r != nil && r.role == raft.StateLeader {
			return n, r
		}
	}
	return nil, nil
}

func (w *world) followersOf(r *replica) []*node {
	var list []*node
	for _, n := range w.nodes {
		if f := n.replicas[r.group-1]; f != nil && f != r {
			list = append(list, n)
		}
	}
	return list
}

// anyQuiescent reports whether one of the other nodes still has a quiescent follower of r, or of any
// other leader on the same node as r. After a lost wake-up, all these followers must wake.
func (w *world) anyQuiescent(leader *node, others []*node, r *replica) bool {
	for _, other := range others {
		if len(leader.q.peer(env.NodeID(other.id+1)).out.grants) > 0 || other.replicas[r.group-1].quiet {
			return true
		}
		for _, p := range other.q.followed {
			if p.node == env.NodeID(leader.id+1) {
				return true
			}
		}
	}
	return false
}
