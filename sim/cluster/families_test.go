package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// still starts a cluster without load and returns it. The tests begin and end faults on it by
// direct calls.
func still(t *testing.T, nodes int) *Cluster {
	t.Helper()
	s := Defaults(3)
	s.Nodes, s.Replication = nodes, nodes
	return booted(t, s)
}

// booted returns a cluster whose nodes have started. Nobody uses it.
func booted(t *testing.T, s Schedule) *Cluster {
	t.Helper()
	c := newCluster(s, Options{})
	t.Cleanup(c.world.Enter())
	if !c.boot() {
		t.Fatal(c.found.Violations())
	}
	t.Cleanup(c.world.Shutdown)
	return c
}

// TestACrashStrikesAtTheChosenOperation checks that the process ends between
// its n-th disk operation and the result of that operation.
func TestACrashStrikesAtTheChosenOperation(t *testing.T) {
	shorttest.Skip(t)
	ends := map[int64]bool{}
	for nth := 1; nth <= 12; nth++ {
		for _, on := range []string{schedule.OnIO, schedule.OnSync} {
			f := at(2000, 200)
			f.Kind, f.Nodes, f.On, f.Nth = Crash, []uint64{2}, on, nth
			again := at(2001, 200)
			again.Kind, again.Nodes, again.On, again.Nth, again.Mode = PowerLoss, []uint64{2}, schedule.OnRecoveryIO, nth, "torn"
			r := under(t, f, again)
			if r.Counters["crashes"] != 1 {
				t.Fatalf("%s %d: %d crashes", on, nth, r.Counters["crashes"])
			}
			i := slices.IndexFunc(r.Timeline, func(m timeline.Mark) bool { return m.Kind == timeline.MarkFault })
			ends[r.Timeline[i].AtNs] = true
		}
	}
	if len(ends) < 15 {
		t.Errorf("24 crashes struck at %d moments", len(ends))
	}
}

func TestANodeRefusesAnothersDisk(t *testing.T) {
	f := at(2000, 1500)
	f.Kind, f.Nodes = SwapDisks, []uint64{1, 3}
	r := under(t, f)
	refused := 0
	for _, m := range r.Timeline {
		if m.Kind == timeline.MarkStopped && strings.Contains(m.Text, "belongs to another node") {
			refused++
		}
	}
	if refused < 2 {
		t.Errorf("%d refusals", refused)
	}
}

func TestRolesFindTheirNodes(t *testing.T) {
	c := still(t, 5)
	c.k.Run(int64(3 * time.Second))
	g := c.Groups[0]
	leader := g.LeaderHost()
	if leader == nil {
		t.Fatal("there is no leader")
	}
	g.Members[3].Truth.End += 7
	down := g.Members[4].Host
	if down == leader {
		down = g.Members[2].Host
	}
	c.host(down.ID).machine.Crash()
	for role, check := range map[string]func(found []*view.Host) bool{
		schedule.RoleLongestLog: func(found []*view.Host) bool { return len(found) == 1 && found[0] == g.Members[3].Host },
		schedule.RoleShortestLog: func(found []*view.Host) bool {
			return len(found) == 1 && found[0].ID != g.Members[3].Host.ID && found[0].Process != nil
		},
		schedule.RoleISRFollower: func(found []*view.Host) bool { return len(found) == 1 && found[0] != leader && found[0].Process != nil },
	} {
		if found := c.inRole(&Fault{Role: role}); !check(found) {
			t.Errorf("%s: nodes %v", role, world.IDs(c.machinesOf(found)))
		}
	}
}

// TestNeglectedReplicasAreReported makes a follower lack entries while its group is quiescent. The oracle
// must object, whether the follower is quiescent itself or only its leader is.
func TestNeglectedReplicasAreReported(t *testing.T) {
	for name, rests := range map[string]bool{"both rest": true, "its leader rests": false} {
		t.Run(name, func(t *testing.T) {
			s := Defaults(3)
			s.Nodes, s.Replication, s.Engine.IdleNs = 3, 3, int64(100*time.Millisecond)
			c := booted(t, s)
			g := c.Groups[0]
			c.k.Run(int64(10 * time.Second))
			if g.QuietNs == 0 {
				t.Fatal("the group is not quiescent")
			}
			follower := g.Members[0]
			if follower == g.Leader {
				follower = g.Members[1]
			}
			follower.Truth.End--
			follower.Current().Quiet = rests
			for range 30 {
				c.judge.Sample()
				c.k.Run(c.Now() + int64(judge.SampleEvery))
			}
			if !c.found.Failed() || c.found.Violations()[0].Oracle != judge.OracleQuiescence {
				t.Errorf("found %v", c.found.Violations())
			}
		})
	}
}

func TestAResetBreaksClientConnections(t *testing.T) {
	shorttest.Skip(t)
	s := Defaults(11)
	s.DurationNs = int64(4 * time.Second)
	s.Workload.ProducesPerMinute = 60_000
	for i := range int64(40) {
		f := at(2000+i, 0)
		f.Kind, f.Role, f.Clients = Reset, schedule.RoleLeader, true
		s.Faults = append(s.Faults, f)
	}
	r := run(t, s, Options{})
	mustPass(t, r)
	if r.Probes[probes.ConnectionReset.Name()] == 0 {
		t.Error("no client's request met the reset")
	}
}

// TestAResetFailsPendingRequests checks that a client gets an error at once if a
// reset breaks the connection while its request or the answer is on its way.
func TestAResetFailsPendingRequests(t *testing.T) {
	for _, after := range []time.Duration{5 * time.Millisecond, 15 * time.Millisecond, 25 * time.Millisecond} {
		t.Run(after.String(), func(t *testing.T) {
			c := still(t, 5)
			c.world.Net.SetLink(world.ClientAddr(0), 1, netmodel.Link{Base: 10 * time.Millisecond})
			c.world.Net.SetLink(1, world.ClientAddr(0), netmodel.Link{Base: 10 * time.Millisecond})
			var heard []error
			delivered := 0
			c.call(0, 1, 100, func(_ *engine.Node, reply func(int, func())) {
				c.k.After(10*time.Millisecond, func() { reply(100, func() { delivered++ }) })
			}, func(err error) { heard = append(heard, err) })
			c.k.Run(c.Now() + int64(after))
			c.world.Inflict(&Fault{Kind: Reset, Clients: true}, c.world.Machines[:1])
			c.k.Run(c.Now() + int64(time.Second))
			if delivered != 0 || len(heard) != 1 || !errors.Is(heard[0], errReset) {
				t.Errorf("%d answers, heard %v", delivered, heard)
			}
		})
	}
}

// TestOneFaultDoesNotUndoAnother checks that the end of a short fault does not end a longer fault
// of the same kind.
func TestOneFaultDoesNotUndoAnother(t *testing.T) {
	for kind, struck := range map[string]string{FailSync: "selfStops", LostWrite: "damages"} {
		long, brief := at(2000, 8000), at(2500, 0)
		long.Kind, long.Nodes, long.Area = kind, []uint64{2}, schedule.AreaSegment
		brief.Kind, brief.Nodes, brief.Area = kind, []uint64{2}, schedule.AreaIndex
		if kind == FailSync {
			long.On, long.Nth = schedule.OnSync, 40
		}
		s := Defaults(11)
		s.DurationNs = int64(11 * time.Second)
		s.Engine.CheckpointBytes, s.Engine.ScrubBytesPerSecond = 4<<10, 1<<20
		s.Workload.ProducesPerMinute = 1200
		s.Faults = []Fault{long, brief}
		r := run(t, s, Options{})
		mustPass(t, r)
		if r.Counters[struck] != 1 {
			t.Errorf("%s: %d %s", kind, r.Counters[struck], struck)
		}
	}
}

// TestDiskFaultsStayWithTheMachine checks that a slow-disk fault belongs to a machine, not to a
// disk. After the disk is moved to another machine, it must not be slow there.
func TestDiskFaultsStayWithTheMachine(t *testing.T) {
	slow, swapped := at(2000, 2000), at(3000, 3000)
	slow.Kind, slow.Nodes, slow.LatencyNs = SlowDisk, []uint64{1}, int64(800*time.Millisecond)
	swapped.Kind, swapped.Nodes = SwapDisks, []uint64{1, 2}
	s := Defaults(11)
	s.DurationNs = int64(12 * time.Second)
	s.Faults = []Fault{slow, swapped}
	r := run(t, s, Options{})
	mustPass(t, r)
	served := int64(0)
	for _, m := range r.Timeline {
		if m.Kind == timeline.MarkServes && m.Node == 1 {
			served = m.AtNs
		}
	}
	if back := r.LoadedNs + int64(6*time.Second); served < back || served > back+int64(time.Second) {
		t.Errorf("node 1 serves from %v on", time.Duration(served))
	}
}

func TestFaultsWithoutAnEffectAreRefused(t *testing.T) {
	for want, f := range map[string]Fault{
		"faults[0].nodes: a node is listed twice":                                                              {Kind: Crash, Nodes: []uint64{2, 1, 2}},
		"faults[0].nodes: a swap needs at least two nodes":                                                     {Kind: SwapDisks, Role: schedule.RoleLeader},
		"faults[0].on: a fault of this kind is injected into all targets at once and cannot wait for an event": {Kind: Ring, Role: schedule.RoleAll, On: schedule.OnWrite},
		"faults[0].bytesPerSecond: 0 means no limit, so the fault has no effect":                               {Kind: ThrottleDisk, Role: schedule.RoleAll},
		"faults[0].driftPPM: 0 means no drift, so the fault has no effect":                                     {Kind: Drift, Role: schedule.RoleAll},
		"faults[0].area: only bad-read can damage the end of the journal":                                      {Kind: Rot, Role: schedule.RoleAll, Area: schedule.AreaTail},
		"faults[0].periodNs: 0 is not within 10000000 to 86400000000000":                                       {Kind: Flap, Role: schedule.RoleAll},
	} {
		s := Defaults(1)
		s.Faults = []Fault{f}
		if err := s.Validate(); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
