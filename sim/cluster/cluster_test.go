package cluster

import (
	"iter"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/test/simulated"
)

// short returns a schedule of a few seconds in which the leader crashes.
func short(seed uint64) Schedule {
	s := Defaults(seed)
	s.DurationNs = int64(4 * time.Second)
	s.Faults = []Fault{{AtNs: int64(1500 * time.Millisecond), ForNs: int64(time.Second), Kind: Crash, Role: schedule.RoleLeader}}
	return s
}

// afterLoad returns a cluster at the end of the phase with load and faults. Its nodes run until the test
// ends.
func afterLoad(t *testing.T, s Schedule) *Cluster {
	t.Helper()
	c := newCluster(s, Options{})
	t.Cleanup(c.world.Enter())
	if !c.boot() {
		t.Fatal(c.found.Violations())
	}
	c.world.RunFaults()
	t.Cleanup(c.world.Shutdown)
	return c
}

func run(t *testing.T, s Schedule, o Options) *Result {
	t.Helper()
	r, err := Run(s, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func mustPass(t *testing.T, r *Result) {
	t.Helper()
	for _, v := range r.Violations {
		t.Errorf("at %v: %v", time.Duration(v.AtNs), v)
	}
	if !r.Passed || r.Ops.OK == 0 {
		t.Errorf("passed %v with %+v", r.Passed, r.Ops)
	}
}

func TestSameScheduleSameRun(t *testing.T) {
	for seed := range uint64(3) {
		first, second := run(t, short(seed), Options{KeepHistory: true}), run(t, short(seed), Options{KeepHistory: true})
		mustPass(t, first)
		if first.Hash != second.Hash || first.Events != second.Events || first.VirtualNs != second.VirtualNs {
			t.Errorf("seed %d: hash %016x, then %016x", seed, first.Hash, second.Hash)
		}
		if !slices.Equal(first.Notes, second.Notes) {
			t.Errorf("seed %d: two timelines", seed)
		}
	}
}

func TestHashDoesNotDependOnProcessors(t *testing.T) {
	want := run(t, short(5), Options{}).Hash
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	if got := run(t, short(5), Options{}).Hash; got != want {
		t.Errorf("hash %016x on one processor, %016x on all", got, want)
	}
}

func TestSeedsGiveDifferentHashes(t *testing.T) {
	shorttest.Skip(t)
	seen := map[uint64]uint64{}
	for seed := range uint64(envtest.Cases(30, 200)) {
		s := short(seed)
		s.DurationNs, s.Faults = int64(2*time.Second), nil
		r := run(t, s, Options{})
		if !r.Passed {
			t.Errorf("seed %d: %v", seed, r.Violations)
		}
		if other, ok := seen[r.Hash]; ok {
			t.Errorf("seeds %d and %d have the same hash", other, seed)
		}
		seen[r.Hash] = seed
	}
}

// flipper is a network that flips one bit in one frame. The counter `left` says in which frame: 1
// means the next one that any node sends.
type flipper struct {
	env.Network
	left *int
}

func (f flipper) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	frame := env.Join(pieces)
	if *f.left--; *f.left == 0 {
		frame = slices.Clone(frame)
		frame[len(frame)/2] ^= 1
	}
	f.Network.Send(to, lane, frame)
}

func TestOneFlippedBitChangesTheHash(t *testing.T) {
	with := func(frame int) *Result {
		left := frame
		return run(t, short(3), Options{network: func(_ env.NodeID, n env.Network) env.Network { return flipper{n, &left} }})
	}
	want := with(0)
	for _, frame := range []int{1, 20, 150} {
		r := with(frame)
		mustPass(t, r)
		if r.Hash == want.Hash {
			t.Errorf("a flipped bit in frame %d does not change the hash", frame)
		}
	}
}

// bomb is a network that panics when a node sends a certain frame. The counter `left` says which
// frame: 1 means the next one that any node sends.
type bomb struct {
	env.Network
	left *int
}

func (b bomb) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	if *b.left--; *b.left == 0 {
		panic("boom")
	}
	b.Network.Send(to, lane, pieces...)
}

func TestAPanicOfANodeIsAViolation(t *testing.T) {
	left := 200
	r := run(t, short(3), Options{network: func(_ env.NodeID, n env.Network) env.Network { return bomb{n, &left} }})
	if r.Passed || !slices.ContainsFunc(r.Violations, func(v checker.Violation) bool {
		return v.Oracle == "crash" && strings.Contains(v.Message, "boom")
	}) {
		t.Errorf("passed %v, violations %v", r.Passed, r.Violations)
	}
	if r.Counters["selfStops"] == 0 && r.Counters["restarts"] == 0 {
		t.Error("the node did not come back")
	}
}

// TestRunsLeaveNoCoroutineBehind checks that the tasks of all nodes have ended after a run. The test
// counts only coroutines, because the Go runtime may start a goroutine of its own at any time.
func TestRunsLeaveNoCoroutineBehind(t *testing.T) {
	coroutines := func() int {
		stacks := make([]byte, 1<<20)
		return strings.Count(string(stacks[:runtime.Stack(stacks, true)]), "[coroutine")
	}
	before := coroutines() // other tests may have left some
	_, end := iter.Pull(func(yield func(int) bool) { yield(1) })
	if found := coroutines() - before; found != 1 {
		t.Fatalf("%d coroutines are found after one was created", found)
	}
	end()
	for seed := range uint64(5) {
		run(t, short(seed), Options{})
	}
	if left := coroutines() - before; left > 0 {
		t.Errorf("%d coroutines are left after five runs", left)
	}
}

func TestABadScheduleIsAnError(t *testing.T) {
	s := short(1)
	s.Nodes = 0
	if _, err := Run(s, Options{}); err == nil {
		t.Error("a cluster of no nodes ran")
	}
}

func TestTheSinkSeesEveryKind(t *testing.T) {
	var kinds [16]int
	run(t, short(1), Options{Sink: func(e sim.Event) { kinds[e.Kind]++ }})
	for _, k := range []sim.Kind{sim.KindMessage, sim.KindDisk, sim.KindTrace, sim.KindClient, sim.KindFault} {
		if kinds[k] == 0 {
			t.Errorf("no event of kind %v was recorded", k)
		}
	}
}

func TestFailureKeepsTheHistory(t *testing.T) {
	s := short(2)
	if r := run(t, s, Options{}); r.History != nil {
		t.Error("a run that passed kept its history unasked")
	}
	if r := run(t, s, Options{KeepHistory: true}); r.History == nil || len(r.History.Ops) == 0 || len(r.History.Logs) != 1 {
		t.Error("no history of a run that was asked to keep it")
	}
}

func BenchmarkR1(b *testing.B) {
	s := Defaults(1)
	s.Faults = []Fault{
		{AtNs: int64(15 * time.Second), ForNs: int64(3 * time.Second), Kind: Crash, Role: schedule.RoleLeader},
		{AtNs: int64(35 * time.Second), ForNs: int64(5 * time.Second), Kind: Partition, Role: schedule.RoleLeader},
	}
	b.ReportAllocs()
	for b.Loop() {
		r, err := Run(s, Options{})
		if err != nil || !r.Passed {
			b.Fatal(err, r.Violations)
		}
		s.Seed++
	}
}

// TestARunReportsItsProbes checks which rare situations are counted in a run in which the leader
// crashes.
func TestARunReportsItsProbes(t *testing.T) {
	s := short(4)
	s.Workload.ProducesPerMinute = 6000
	r := run(t, s, Options{})
	mustPass(t, r)
	for _, at := range []probes.ID{probes.ClosedConnection, probes.BareQuorum, probes.HintFollowed, probes.ConnectionRefused, probes.ConnectionReset} {
		if r.Probes[at.Name()] == 0 {
			t.Errorf("%s was not reached, only %v", at.Name(), r.Probes)
		}
	}
	for _, at := range []probes.ID{probes.AllDown, probes.LeaderCutOff, probes.FaultsOverlap, probes.FrameTwice, probes.SyncFailed} {
		if r.Probes[at.Name()] != 0 {
			t.Errorf("%s was reached", at.Name())
		}
	}
	for name := range r.Probes {
		if !slices.ContainsFunc(probes.All(), func(p runs.Probe) bool { return p.Name == name }) {
			t.Errorf("%s is not declared", name)
		}
	}
}

func TestMain(m *testing.M) { simulated.Main(m) }

// TestKafkaClients checks that a load of Kafka clients passes all oracles while leaders crash. The
// seeds differ in the versions of the requests, the codecs and the acks.
func TestKafkaClients(t *testing.T) {
	waited := uint64(0)
	for seed := range uint64(5) {
		s := short(seed)
		s.Partitions, s.Workload.KafkaClients = 3, s.Workload.Clients
		s.Workload.Producers, s.Workload.InFlight = s.Workload.Clients/2, 3
		r := run(t, s, Options{})
		mustPass(t, r)
		waited += r.Probes["client/long-poll"]
		checked := uint64(0)
		for _, v := range r.Oracles {
			if v.Oracle == clientside.OracleKafka {
				checked = v.Checked
			}
		}
		if checked < uint64(r.Ops.OK) {
			t.Errorf("seed %d: %d answers in Kafka's protocol for %+v", seed, checked, r.Ops)
		}
	}
	if waited == 0 {
		t.Error("no fetch waited for new records")
	}
}

// TestConsumerGroups runs consumer groups while coordinators crash, pause and are cut off. The
// oracles must have judged each part of the group protocol.
func TestConsumerGroups(t *testing.T) {
	shorttest.Skip(t)
	for seed := range uint64(envtest.Cases(2, 12)) {
		s := short(seed)
		s.Managed, s.Partitions, s.DurationNs = true, 3, int64(40*time.Second)
		for i := range 8 {
			s.Faults = append(s.Faults, Fault{
				AtNs: int64(8+4*i) * int64(time.Second), ForNs: int64(3 * time.Second), Kind: []string{Pause, Partition, Crash}[i%3], Nodes: []uint64{uint64(1 + i%3)},
			})
		}
		s.Workload.ConsumerGroups, s.Workload.GroupMembers = 2, 3
		if seed%2 == 1 { // use the consumer protocol
			s.Workload.ConsumerProtocolGroups = 2
		}
		r := run(t, s, Options{})
		mustPass(t, r)
		for _, v := range r.Oracles {
			switch v.Oracle {
			case checker.GroupOwnership, checker.CommittedOffsets, checker.GroupProgress:
				if v.Checked < 5 {
					t.Errorf("seed %d: %s has checked %d things", seed, v.Oracle, v.Checked)
				}
			}
		}
	}
}
