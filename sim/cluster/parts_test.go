package cluster

import (
	"encoding/json"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestResultsListFewViolationsOfAnOracle checks that a result counts all violations, but lists at most
// checker.KeptViolations of each oracle.
func TestResultsListFewViolationsOfAnOracle(t *testing.T) {
	const each = checker.KeptViolations + 5
	c := newCluster(Defaults(1), Options{})
	oracles := []string{
		checker.ElectionSafety, checker.Convergence, checker.Crash, judge.OracleHonestErrors, "a workload's own",
	}
	c.found.Count(judge.OracleHonestErrors, 100)
	for i := range uint64(each) { // the monitor finds these violations, the run itself those below
		c.judge.Feed(checker.Event{Kind: checker.EventRole, Node: 1, Group: 1, Replica: 101, Role: checker.Leader, Term: 3})
		c.judge.Feed(checker.Event{Kind: checker.EventRole, Node: 1, Group: 1, Replica: 201 + i, Role: checker.Leader, Term: 3})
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

// TestThePagesScheduleRuns runs the engine's complete example in docs/reference/schedule.md. The run must pass, and
// all faults of the example must happen. The example of a schedule of programs must be valid.
func TestThePagesScheduleRuns(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/schedule.md")
	if err != nil {
		t.Fatal(err)
	}
	examples := regexp.MustCompile("(?s)```json\n({[^`]*\"version\": [0-9].*?)```").FindAllSubmatch(page, -1)
	if len(examples) != 2 {
		t.Fatalf("%d complete examples, want one for programs and one for the engine", len(examples))
	}
	if s, err := schedule.Parse(examples[0][1]); err != nil || !s.Programs {
		t.Errorf("the first example is no schedule of programs: %v", err)
	}
	s, err := ParseSchedule(examples[1][1])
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

func TestQuantiles(t *testing.T) {
	if runs.QuantilesOf(nil) != nil {
		t.Error("quantiles of nothing")
	}
	var ns []int64
	for ms := int64(100); ms > 0; ms-- {
		ns = append(ns, ms*int64(time.Millisecond))
	}
	b, err := json.Marshal(runs.QuantilesOf(ns))
	if want := `{"p50":50.000,"p99":99.000,"max":100.000,"samples":100}`; err != nil || string(b) != want {
		t.Errorf("%s, %v, want %s", b, err, want)
	}
	for v, want := range map[runs.Thousandths]string{0: "0.000", 7: "0.007", -1500: "-1.500", 99_987: "99.987"} {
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
