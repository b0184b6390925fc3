package cluster

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/quiet"
	raftreplica "github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

func TestEntropyFollowsItsKeyAlone(t *testing.T) {
	e := new(entropy)
	restore := e.install()
	defer restore()
	draw := func(key, turn uint64, n int) string {
		e.setKey(key, turn)
		p := make([]byte, n)
		if _, err := rand.Reader.Read(p); err != nil {
			t.Fatal(err)
		}
		return string(p)
	}
	if first, again := draw(1, 1, 20), draw(1, 1, 20); first != again {
		t.Error("the same turn draws other bytes")
	}
	if draw(1, 1, 8) == draw(1, 2, 8) || draw(1, 1, 8) == draw(2, 1, 8) {
		t.Error("another turn or node draws the same bytes")
	}
}

func TestEntropyBelongsToOneRun(t *testing.T) {
	restore := new(entropy).install()
	defer restore()
	defer func() {
		if recover() == nil {
			t.Error("a second simulation began in this process")
		}
	}()
	new(entropy).install()
}

func TestDamageDoesNotExcuseContradictoryState(t *testing.T) {
	p := &process{c: &Cluster{groups: []*group{{}}}, host: &host{givenUp: true}}
	if !p.fencedWithCause(&env.Event{Group: 1, Text: "damaged"}) {
		t.Error("damage does not explain a fenced replica")
	}
	if p.fencedWithCause(&env.Event{Group: 1, Text: "group 1: " + raftreplica.ErrPhase.Error()}) {
		t.Error("damage explains a replica with contradictory state")
	}
}

func TestEntropyOutsideATurnPanics(t *testing.T) {
	e := new(entropy)
	e.setKey(1, 1)
	e.clearKey()
	defer func() {
		if recover() == nil {
			t.Error("random bytes were drawn outside of a turn")
		}
	}()
	_, _ = e.Read(make([]byte, 1))
}

func TestClockDriftsAndTimersAreNeverEarly(t *testing.T) {
	for _, ppm := range []int64{-500, 0, 500} {
		c := &Cluster{k: sim.New(1), entropy: new(entropy)}
		h := &host{c: c, clock: hostClock{ownPPM: ppm, ppm: ppm}}
		p := h.newProcess()
		clock := (*clock)(p)
		asked, fired := 10*time.Second, time.Duration(0)
		clock.AfterFunc(asked, func() { fired = clock.Monotonic() })
		c.k.Run(int64(20 * time.Second))
		if fired < asked || fired > asked+time.Microsecond {
			t.Errorf("drift %d: a timer of %v fired at %v of its own clock", ppm, asked, fired)
		}
		if got, want := int64(clock.Monotonic()), int64(20*time.Second)+20_000*ppm; got != want {
			t.Errorf("drift %d: the clock shows %d, want %d", ppm, got, want)
		}
	}
}

func TestTimerStoppedWhilePausedDoesNotFire(t *testing.T) {
	c := &Cluster{k: sim.New(1), entropy: new(entropy)}
	p := (&host{c: c}).newProcess()
	clock, fired := (*clock)(p), false
	timer := clock.AfterFunc(time.Second, func() { fired = true })
	p.loop.Pause()
	c.k.Run(int64(2 * time.Second))
	if !timer.Stop() {
		t.Error("a timer that waits for the loop cannot be stopped")
	}
	p.loop.Resume()
	if fired || timer.Stop() {
		t.Error("a stopped timer fired, or was stopped twice")
	}
}

func TestQuantiles(t *testing.T) {
	if QuantilesOf(nil) != nil {
		t.Error("quantiles of nothing")
	}
	var ns []int64
	for ms := int64(100); ms > 0; ms-- {
		ns = append(ns, ms*int64(time.Millisecond))
	}
	b, err := json.Marshal(QuantilesOf(ns))
	if want := `{"p50":50.000,"p99":99.000,"max":100.000,"samples":100}`; err != nil || string(b) != want {
		t.Errorf("%s, %v, want %s", b, err, want)
	}
	for v, want := range map[Thousandths]string{0: "0.000", 7: "0.007", -1500: "-1.500", 99_987: "99.987"} {
		if v.String() != want {
			t.Errorf("%d is %s, want %s", int64(v), v, want)
		}
	}
}

// TestExpectReportsEachOracle checks that Expect reports only violations of the given oracle, even if it
// has moved those of another one before.
func TestExpectReportsEachOracle(t *testing.T) {
	r := &Result{Violations: []checker.Violation{{Oracle: checker.Durability}, {Oracle: checker.LostWrite}}}
	if !r.Expect(checker.Durability) || r.Passed {
		t.Errorf("after the first oracle: %+v", r)
	}
	if r.Expect(checker.Linearizability) {
		t.Error("an oracle without violations counts as one that has some")
	}
	if !r.Expect(checker.LostWrite) || !r.Passed || len(r.Expected) != 2 {
		t.Errorf("after all oracles: %+v", r)
	}
	if !r.Expect(checker.Durability) || !r.Passed || len(r.Expected) != 2 {
		t.Errorf("after a second call for the same oracle: %+v", r)
	}
}

// TestResultsListFewViolationsOfAnOracle checks that a result counts all violations, but lists at most
// checker.KeptViolations of each oracle.
func TestResultsListFewViolationsOfAnOracle(t *testing.T) {
	const each = checker.KeptViolations + 5
	c := newCluster(Defaults(1), Options{})
	oracles := []string{checker.ElectionSafety, checker.Convergence, oracleCrash, OracleHonestErrors, "a workload's own"}
	c.found.Count(OracleHonestErrors, 100)
	for i := range uint64(each) { // the monitor finds these violations, the run itself those below
		c.monitor.Observe(checker.Event{Kind: checker.EventRole, Group: 1, Replica: 101, Role: checker.Leader, Term: 3})
		c.monitor.Observe(checker.Event{Kind: checker.EventRole, Group: 1, Replica: 201 + i, Role: checker.Leader, Term: 3})
	}
	for range each {
		for _, oracle := range oracles {
			c.found.Violate(oracle, "planted")
		}
	}
	r := c.result()
	listed, counted := map[string]int{}, map[string]int{}
	for _, v := range r.Violations {
		listed[v.Oracle]++
	}
	for _, v := range r.Oracles {
		counted[v.Oracle] += v.Violations
	}
	for _, oracle := range oracles {
		if listed[oracle] != checker.KeptViolations || counted[oracle] < each {
			t.Errorf("%s: %d of %d violations are listed, %d are counted", oracle, listed[oracle], each, counted[oracle])
		}
	}
	r.Fail(make([]checker.Violation, each)...)
	if len(r.Violations) != (len(oracles)+1)*checker.KeptViolations || r.Passed {
		t.Errorf("after Fail: %d violations are listed, passed: %v", len(r.Violations), r.Passed)
	}
}

func TestDifference(t *testing.T) {
	for _, c := range []struct {
		was, is     string
		first, last int
		differ      bool
	}{
		{"abcd", "abcd", 0, 0, false},
		{"abcd", "aXcd", 1, 2, true},
		{"abcd", "aXcY", 1, 4, true},
		{"abcd", "ab", 2, 4, true},
		{"", "ab", 0, 2, true},
	} {
		first, last, differ := difference([]byte(c.was), []byte(c.is))
		if first != c.first || last != c.last || differ != c.differ {
			t.Errorf("%q and %q differ %v in %d to %d", c.was, c.is, differ, first, last)
		}
	}
}

// TestUnheardWithManyGroups checks how long the oracles let a node take to notice that another node is
// gone. A node takes twice as long while more than quiet.Config.Crowd of its replicas are quiescent.
func TestUnheardWithManyGroups(t *testing.T) {
	idle := quiet.DefaultConfig()
	once := int64(idle.PeerTimeout + idle.BeatEvery + idle.SettleTimeout)
	twice := once + int64(idle.PeerTimeout)
	for _, test := range []struct {
		crowd, partitions int
		want              int64
	}{{0, 3, once}, {0, idle.Crowd, once}, {0, idle.Crowd + 1, twice}, {3, 3, once}, {3, 4, twice}} {
		s := Defaults(1)
		s.Engine.IdleNs, s.Engine.IdleCrowd, s.Partitions = int64(time.Second), test.crowd, test.partitions
		if got := newCluster(s, Options{}).unheardNs(); got != test.want {
			t.Errorf("%d partitions, a crowd of %d: %v, want %v", test.partitions, test.crowd, time.Duration(got), time.Duration(test.want))
		}
	}
}

// TestThePagesScheduleRuns runs the complete example of docs/schedule.md. The run must pass, and
// all faults of the example must strike.
func TestThePagesScheduleRuns(t *testing.T) {
	page, err := os.ReadFile("../../docs/schedule.md")
	if err != nil {
		t.Fatal(err)
	}
	examples := regexp.MustCompile("(?s)```json\n({[^`]*\"version\".*?)```").FindAllSubmatch(page, -1)
	if len(examples) != 1 {
		t.Fatalf("%d complete examples, want 1", len(examples))
	}
	s, err := ParseSchedule(examples[0][1])
	if err != nil {
		t.Fatal(err)
	}
	r := run(t, s, Options{})
	mustPass(t, r)
	if r.Faults[Partition] != 1 || r.Faults[Crash] != 1 || r.Ops.OK < 100 {
		t.Errorf("faults %v, %d operations succeeded", r.Faults, r.Ops.OK)
	}
}

// TestFrameBytesIsTheEnginesDefault checks a number that schedules need, but that they cannot get from the
// engine without importing it.
func TestFrameBytesIsTheEnginesDefault(t *testing.T) {
	if want := engine.DefaultConfig().FrameBytes; schedule.FrameBytes != want {
		t.Errorf("schedule.FrameBytes is %d, want %d", schedule.FrameBytes, want)
	}
}

// clockWorld is the event loop of one process, with the clock that the engine uses.
type clockWorld struct {
	*eventloop.Loop
	p *process
}

func (w clockWorld) Clock() env.Clock { return (*clock)(w.p) }

// TestClockConforms runs the conformance tests of env.Clock with and without drift, and with an event
// loop that is busy.
func TestClockConforms(t *testing.T) {
	for name, knobs := range map[string]struct{ driftPPM, turnNs int64 }{
		"true": {}, "fast": {driftPPM: 500}, "slow": {driftPPM: -500}, "busy": {turnNs: 300_000}, "fast and busy": {driftPPM: 200, turnNs: 3_000_000},
	} {
		t.Run(name, func(t *testing.T) {
			envtest.Clock(t, func(t *testing.T) envtest.ClockWorld {
				s := Defaults(1)
				s.Engine.TurnNs = knobs.turnNs
				c := newCluster(s, Options{})
				t.Cleanup(c.entropy.install())
				h := c.hosts[0]
				h.clock.ppm = knobs.driftPPM
				p := h.newProcess()
				return clockWorld{p.loop, p}
			})
		})
	}
}
