package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// outOfOrder is a network that drops all messages between nodes during a certain period. The
// schedule does not contain this fault. The oracle therefore knows no reason why a group may lack a
// leader for long.
type outOfOrder struct {
	env.Network
	c        *Cluster
	from, to sim.Time
}

func (n outOfOrder) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	if now := n.c.Now(); now < n.from || now >= n.to {
		n.Network.Send(to, lane, pieces...)
	}
}

// TestMissingLeaderIsFound checks that the oracle reports a group without a leader, but only after
// the time that an election may take.
func TestMissingLeaderIsFound(t *testing.T) {
	for name, test := range map[string]struct {
		lasts   time.Duration
		slowBy  time.Duration // additional delay of all links, which gives the group more time
		reports int
	}{
		"short":              {3 * time.Second, 0, 0},
		"long":               {8 * time.Second, 0, 1},
		"long on slow links": {8 * time.Second, 150 * time.Millisecond, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(3)
			s.DurationNs = int64(20 * time.Second)
			s.Network.BaseNs += int64(test.slowBy)
			c := newCluster(s, Options{})
			from := sim.Time(5 * time.Second)
			c.options.network = func(_ env.NodeID, n env.Network) env.Network {
				return outOfOrder{n, c, from, from + sim.Time(test.lasts)}
			}
			restore := c.world.Enter()
			defer restore()
			if !c.boot() {
				t.Fatal(c.found.Violations())
			}
			c.world.RunFaults()
			c.world.Shutdown()
			if len(c.found.Violations()) != test.reports || test.reports > 0 && c.found.Violations()[0].Oracle != judge.OracleLeadership {
				t.Errorf("violations %v, want %d", c.found.Violations(), test.reports)
			}
			if c.found.Checked(judge.OracleLeadership) == 0 {
				t.Error("the oracle judged nothing")
			}
		})
	}
}

// TestABacklogExcusesOnlyAGroupThatNeedsIt checks a group that has no leader while one replica stores a backlog of
// entries on a slow disk. The oracle must wait for that only if the other replicas are no majority, and only as long as
// the backlog lasts.
func TestABacklogExcusesOnlyAGroupThatNeedsIt(t *testing.T) {
	const from, to = 5 * time.Second, 13 * time.Second
	for name, test := range map[string]struct {
		needed  bool // one of the other replicas is down
		backlog bool // there are more entries than the slow disk can store until the end
	}{
		"not needed":      {backlog: true},
		"needed":          {needed: true, backlog: true},
		"needed and done": {needed: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(3)
			s.DurationNs = int64(to)
			if test.backlog {
				s.Workload.ValueBytes = 40_000
				s.Workload.ProducesPerMinute = 2400
			}
			// A slower disk would keep the node out of every majority.
			s.Faults = []Fault{{ForNs: int64(to), Kind: SlowDisk, Nodes: []uint64{3}, LatencyNs: int64(view.Slowest)}}
			if test.needed {
				crash := Fault{AtNs: int64(from), ForNs: int64(to - from), Kind: Crash, Nodes: []uint64{2}}
				s.Faults = append(s.Faults, crash)
			}
			c := newCluster(s, Options{})
			c.options.network = func(_ env.NodeID, n env.Network) env.Network {
				return outOfOrder{n, c, sim.Time(from), sim.Time(2 * to)}
			}
			defer c.world.Enter()()
			if !c.boot() {
				t.Fatal(c.found.Violations())
			}
			c.world.RunFaults()
			if slow := &c.Groups[0].Members[2].Truth; (slow.Durable < slow.End) != test.backlog {
				t.Errorf("node 3 has stored %d of %d entries at the end", slow.Durable, slow.End)
			}
			c.world.Shutdown()
			reported := slices.ContainsFunc(c.found.Violations(), func(v checker.Violation) bool {
				return v.Oracle == judge.OracleLeadership
			})
			if want := !test.needed || !test.backlog; reported != want {
				t.Errorf("the missing leader is reported: %v, want %v", reported, want)
			}
		})
	}
}

// TestLeaseBeyondElectionIsFound lets clocks drift so much that another leader is elected before the
// old leader's lease ends. The oracle must report this, unless it knows that the clocks are wrong.
func TestLeaseBeyondElectionIsFound(t *testing.T) {
	for name, test := range map[string]struct {
		limitPPM int64 // the drift that the oracle accepts
		want     bool
	}{
		"drift that the oracle knows of":      {1000, false},
		"drift that the oracle does not know": {million, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(1)
			s.DurationNs = int64(4 * time.Second)
			s.Engine.LeaseNs, s.Engine.LeaseDriftPPM = int64(100*time.Millisecond), 1000
			s.Workload = schedule.WorkloadSpec{Clients: 10, ListsPerMinute: 12_000, AttemptTimeoutNs: int64(20 * time.Millisecond), DeadlineNs: int64(time.Second)}
			at, drift := int64(2*time.Second), int64(400_000)
			s.Faults = []Fault{
				{AtNs: at, ForNs: int64(1500 * time.Millisecond), Kind: Drift, Role: schedule.RoleLeader, DriftPPM: -drift},
				{AtNs: at, ForNs: int64(1500 * time.Millisecond), Kind: Drift, Role: schedule.RoleFollower, Count: 2, DriftPPM: drift},
				{AtNs: at + int64(900*time.Millisecond), Kind: Reset, Role: schedule.RoleLeader},
				{AtNs: at + int64(901*time.Millisecond), ForNs: int64(500 * time.Millisecond), Kind: Partition, Role: schedule.RoleLeader},
			}
			c := newCluster(s, Options{})
			for _, h := range c.hosts {
				h.machine.LimitDrift(test.limitPPM)
			}
			restore := c.world.Enter()
			defer restore()
			if !c.boot() {
				t.Fatal(c.found.Violations())
			}
			c.world.RunFaults()
			c.world.Shutdown()
			excused := slices.ContainsFunc(c.found.Costs(), func(cost excuse.Cost) bool { return cost.Oracle == judge.OracleLeases })
			if excused == test.want {
				t.Errorf("the oracle was excused: %v, want %v", excused, !test.want)
			}
			if found := c.found.Failed() && c.found.Violations()[0].Oracle == judge.OracleLeases; found != test.want || !test.want && len(c.found.Violations()) > 0 {
				t.Errorf("violations %v", c.found.Violations())
			}
		})
	}
}

// TestOutagesCountFromWhenTheyCanEnd checks the measured times of elections and failovers. In most
// of the test's cases, a second fault makes an election or a failover impossible for a while. The
// measured times must not include this period.
func TestOutagesCountFromWhenTheyCanEnd(t *testing.T) {
	crash := at(2000, 4000)
	crash.Kind, crash.Role = Crash, schedule.RoleLeader
	tests := map[string]struct {
		minISR  int
		role    string // Role of the second fault
		kind    string
		latency time.Duration
	}{
		"nothing else":                {minISR: 2},
		"no majority":                 {2, schedule.RoleFollower, Partition, 0},
		"a follower's disk hangs":     {2, schedule.RoleFollower, SlowDisk, 300 * time.Millisecond},
		"the clients are cut off":     {2, schedule.RoleAll, ClientCut, 0},
		"too few for the in-sync set": {3, "", "", 0},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s := Defaults(11)
			s.DurationNs = int64(8 * time.Second)
			s.Workload.ProducesPerMinute = 1200
			s.MinISR = test.minISR
			s.Faults = []Fault{crash}
			if test.kind != "" {
				f := at(1900, 3000)
				f.Kind, f.Role, f.LatencyNs = test.kind, test.role, int64(test.latency)
				s.Faults = append([]Fault{f}, s.Faults...)
			}
			r := run(t, s, Options{})
			mustPass(t, r)
			if len(r.ElectionNs) == 0 || len(r.FailoverNs) == 0 {
				t.Fatalf("elections %v, failovers %v", r.ElectionNs, r.FailoverNs)
			}
			const limit = int64(1500 * time.Millisecond)
			if worst := slices.Max(r.ElectionNs); worst > limit {
				t.Errorf("an election took %v", time.Duration(worst))
			}
			if worst := slices.Max(r.FailoverNs); worst > limit {
				t.Errorf("a failover took %v", time.Duration(worst))
			}
		})
	}
}

// TestAFailoverWithoutRequestsTakesNoTime checks that the time of a failover does not include time
// in which no client sent a request to the partition.
func TestAFailoverWithoutRequestsTakesNoTime(t *testing.T) {
	crash := at(1500, 500)
	crash.Kind, crash.Role = Crash, schedule.RoleLeader
	s := Defaults(11)
	s.DurationNs = int64(30 * time.Second)
	s.Workload.Clients, s.Workload.ProducesPerMinute = 1, 6 // six batches a minute, so one in ten seconds
	s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute = 0, 0
	s.Faults = []Fault{crash}
	r := run(t, s, Options{})
	mustPass(t, r)
	if len(r.FailoverNs) != 1 || r.FailoverNs[0] > int64(time.Second) {
		t.Errorf("failovers %v", r.FailoverNs)
	}
}

// TestStrikesNameThePhase lets faults strike a cluster one after the other. For each fault, the run
// must record the protocol phases of the group.
func TestStrikesNameThePhase(t *testing.T) {
	c := still(t, 3)
	g := c.Groups[0]
	strike := func(kind string, h *view.Host, want ...string) {
		t.Helper()
		c.world.Begin(&Fault{Kind: kind, ForNs: int64(time.Minute)}, c.machinesOf([]*view.Host{h}))
		strikes := c.world.Result(checker.Report{}).Strikes
		if got := strikes[len(strikes)-1].Phases.Names(); !slices.Equal(got, want) {
			t.Errorf("%s of node %d: %q, want %q", kind, h.ID, got, want)
		}
	}
	settled := func() bool { return c.Working(g) && g.Leader.Current().Leading.InSync != nil }
	if !c.world.Until(10*time.Second, settled) {
		t.Fatal("no leader")
	}
	leader := g.LeaderHost()
	var followers []*view.Host
	for _, h := range c.Hosts {
		if h != leader {
			followers = append(followers, h)
		}
	}
	strike(Reset, followers[0], "steady")
	strike(Crash, leader, "steady")
	strike(Reset, followers[0], "electing", "node-down")
	elected := func() bool {
		return slices.ContainsFunc(followers, func(h *view.Host) bool { return h.Process.Members[0].Role == env.Leader })
	}
	if !c.world.Until(10*time.Second, elected) {
		t.Fatal("no new leader")
	}
	strike(Reset, followers[0], "new-leader", "node-down")
	if !c.world.Until(10*time.Second, settled) {
		t.Fatal("the new leader was not confirmed")
	}
	c.host(leader.ID).machine.Release()
	strike(Reset, followers[0], "recovery")
	if !c.world.Until(10*time.Second, leader.Serves) {
		t.Fatal("the old leader does not serve again")
	}
	second := g.LeaderHost()
	third := followers[0]
	if third == second {
		third = followers[1]
	}
	strike(Crash, second, "steady")
	strike(Crash, third, "electing", "node-down")
	strike(Reset, leader, "node-down", "no-quorum")
}

// A topic is created just after two nodes were cut off. The partitions with a majority on these nodes get leaders when
// the nodes return, which is no slow election.
func TestAnElectionBeginsWhenItsNodeCanKnowTheGroup(t *testing.T) {
	s := Defaults(1)
	s.Managed = true
	s.Nodes = 5
	s.DurationNs = int64(10 * time.Second)
	s.Faults = []Fault{
		{Kind: Partition, Nodes: []uint64{4, 5}, AtNs: int64(time.Second), ForNs: int64(8 * time.Second)},
		{Kind: CreateTopic, Count: 5, AtNs: int64(1100 * time.Millisecond), ForNs: int64(time.Minute)},
		{Kind: Pause, Nodes: []uint64{2}, AtNs: int64(2 * time.Second), ForNs: int64(time.Millisecond)}, // each fault updates the stopwatches
	}
	r, err := Run(s, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !r.Passed || slices.Max(r.ElectionNs) > int64(3*time.Second) {
		t.Errorf("the elections take %v ns; violations: %v", r.ElectionNs, r.Violations)
	}
}
