package sweep

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// shopVersion stands for a version of some programs. It changes the result of a run that passes.
type shopVersion func(s *schedule.Schedule, r *runs.Result)

func (version shopVersion) verifier() *Verify {
	guest := func(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
		r := &runs.Result{Seed: s.Seed, Passed: true, Events: 1, Ops: runs.OpCounts{OK: 1}}
		r.Oracles = []checker.Verdict{{Oracle: "always", Checked: 1}}
		r.Steps = []runs.StepCount{{Step: timeline.Step{From: "buyer", To: "shop", What: "POST /pay"}, Request: true}}
		r.Asserted = []string{"charged 1 times", "answers"}
		if o.Nearby {
			r.Nearby = map[int][]schedule.Fault{0: {resetAt("COMMIT"), resetAt("SET")}}
		}
		version(&s, r)
		return r, nil
	}
	return &Verify{Registry: &Registry{Scenarios: []runs.Scenario{{Name: "none", Schedule: schedule.Defaults}}, Guest: guest, OwnProcesses: true}}
}

func resetAt(step string) schedule.Fault {
	return schedule.Fault{AtNs: int64(time.Second), Kind: schedule.Reset, On: schedule.OnStep, Where: step}
}

// failsAt returns a version that fails in one of n seeds, if a fault waits for a step.
func failsAt(step string, n uint64, message string) shopVersion {
	return func(s *schedule.Schedule, r *runs.Result) {
		if s.Seed%n == 0 && slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.Where == step }) {
			r.Fail(checker.Violation{Oracle: "always", Message: message})
		}
	}
}

func fixedShop(*schedule.Schedule, *runs.Result) {}

func measuredShop(t *testing.T, oneIn uint64) schedule.Schedule {
	t.Helper()
	s := schedule.Defaults(oneIn)
	s.Faults = []schedule.Fault{resetAt("COMMIT")}
	s.Failure = schedule.Failure{Oracle: "always", Message: "charged # times"}
	s, err := failsAt("COMMIT", oneIn, "charged 2 times").verifier().Measure(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wantAnswer(ctx context.Context, t *testing.T, v *Verify, s schedule.Schedule, answer, says string) *Verified {
	t.Helper()
	got, err := v.Run(ctx, s)
	if err != nil {
		t.Fatal(err)
	}
	if got.Answer != answer || !strings.Contains(got.String(), says) {
		t.Errorf("got %v\nwant %s, with %q", got, answer, says)
	}
	return got
}

func TestOnlyAFixPasses(t *testing.T) {
	saved := measuredShop(t, 2)
	stepIsGone := func(s *schedule.Schedule, r *runs.Result) {
		if s.Faults[0].Where == "COMMIT" {
			r.Missed = []string{"faults[0], reset at 1s, was never injected"}
		}
	}
	for _, c := range []struct {
		answer, says string
		version      shopVersion
	}{
		{Passes, "reached the step", fixedShop},
		{StillFails, "but neighbour", failsAt("COMMIT", 5, "charged 3 times")},
		{StillFails, "was another one", failsAt("SET", 1, "never charged")},
		{Unproven, `"COMMIT"`, stepIsGone},
		{Unproven, "POST /pay", func(_ *schedule.Schedule, r *runs.Result) { r.Steps = nil }},
		{Unproven, "a check by the oracle always", func(_ *schedule.Schedule, r *runs.Result) { r.Oracles = nil }},
		{Unproven, "the assertion", func(_ *schedule.Schedule, r *runs.Result) { r.Asserted = []string{"answers"} }},
		{Unproven, "no operation succeeded", func(_ *schedule.Schedule, r *runs.Result) { r.Ops.OK = 0 }},
	} {
		got := wantAnswer(t.Context(), t, c.version.verifier(), saved, c.answer, c.says)
		if got.Fresh == nil {
			continue
		}
		if again := wantAnswer(t.Context(), t, c.version.verifier(), *got.Fresh, StillFails, ""); again.Neighbours > 0 || !again.Same {
			t.Errorf("the fresh schedule does not fail by itself: %v", again)
		}
	}
}

func TestTheRateDecidesHowManyRunsAPassNeeds(t *testing.T) {
	v := shopVersion(fixedShop).verifier()
	saved := measuredShop(t, 10)
	if got := wantAnswer(t.Context(), t, v, saved, Passes, ""); got.Reached < 60 {
		t.Errorf("too few runs for a bug in one of ten: %v", got)
	}
	wantAnswer(t.Context(), t, v, measuredShop(t, 10_000), Unproven, "too rare")
	stopped, stop := context.WithCancel(t.Context())
	stop()
	wantAnswer(stopped, t, v, saved, Unproven, "stopped")
	v.Runs = 50
	wantAnswer(t.Context(), t, v, saved, Unproven, "a pass needs")
	saved.Failure = schedule.Failure{}
	wantAnswer(t.Context(), t, v, saved, Passes, "not measured")
}

func TestNeighboursKeepSettingsButNoLineNumbers(t *testing.T) {
	r := shopVersion(fixedShop).verifier().Registry
	r.Edits.Warmup = func(*schedule.Schedule) time.Duration { return time.Second }
	s := schedule.Defaults(7)
	s.Settings = map[string]string{"sync": "off"}
	s.Faults = []schedule.Fault{resetAt("db: sync log at a.go:12 from b.go:3"), resetAt("db: sync log at write+0x1f in libc.so.6")}
	clients := map[uint64]int{}
	for i := range 24 {
		n := r.Around(s).Neighbour(i)
		clients[n.ClientSeed]++
		stable := n.Faults[0].Where == "db: sync log at a.go from b.go" && n.Faults[1].Where == "db: sync log"
		if !stable || n.Seed == s.Seed || n.Settings["sync"] != "off" || n.Faults[0].AtNs < int64(time.Second) {
			t.Fatalf("neighbour %d: %s", i, n.JSON())
		}
	}
	if clients[7] == 0 || clients[0] == 0 {
		t.Errorf("seeds of the clients: %v, want the saved one and new ones", clients)
	}
}

func TestABugIsFoundAfterTheClientsHaveChangedTheirChoices(t *testing.T) {
	needsChoice := func(choice uint64) shopVersion {
		return func(s *schedule.Schedule, r *runs.Result) {
			if cmp.Or(s.ClientSeed, s.Seed)%10 == choice {
				failsAt("COMMIT", 1, "charged 2 times")(s, r)
			}
		}
	}
	saved, err := needsChoice(1).verifier().Measure(t.Context(), measuredShop(t, 1))
	if err != nil {
		t.Fatal(err)
	}
	for choice := range uint64(10) {
		wantAnswer(t.Context(), t, needsChoice(choice).verifier(), saved, StillFails, "")
	}
	wantAnswer(t.Context(), t, shopVersion(fixedShop).verifier(), saved, Passes, "")
}

func TestOnlyASavedFailureNeedsItsStep(t *testing.T) {
	s := measuredShop(t, 1)
	o := &Outcome{Passed: true, Missed: []string{"faults[0], reset at 1s, was never injected"}}
	failed := &Outcome{Violations: []Violation{{Oracle: checker.NothingProven, Message: o.MissedStep(&s)}}}
	if line := VerdictLine(failed); !strings.HasPrefix(line, "NOTHING PROVEN") {
		t.Errorf("the verdict is %q", line)
	}
	s.Failure = schedule.Failure{}
	if why := o.MissedStep(&s); why != "" {
		t.Errorf("without a violation: %s", why)
	}
}

func TestAPanicIsRecognizedWhicheverOracleReportsIt(t *testing.T) {
	in := func(function string) string {
		return "goroutine 1 [running]:\nmain." + function + "()\n\t/src/main.go:11 +0x1d\n"
	}
	crash := Violation{Oracle: checker.Crash, Message: "db has crashed: panic: lost", Details: in("save")}
	loop := Violation{Oracle: "exit", Message: "db exits again and again: it has crashed: panic: lost", Details: in("save")}
	renamed := Violation{Oracle: checker.Crash, Message: crash.Message, Details: in("store")}
	if cause := (Cause{Signature: SignatureOf(crash)}); !cause.Has(crash) || !cause.Has(loop) || cause.Has(renamed) {
		t.Error("a cause must have exactly the panics with its stack")
	}
	if saved := FailureOf(crash); !loop.Is(&saved) || !renamed.Is(&saved) {
		t.Error("a saved failure must depend neither on the oracle nor on the stack")
	}
}

func TestAKnownPanicElsewhereIsNamedAndDoesNotFailAFix(t *testing.T) {
	v := shopVersion(func(_ *schedule.Schedule, r *runs.Result) {
		r.Fail(checker.Violation{Oracle: checker.Crash, Message: "db has crashed: panic: full", Details: "goroutine 1 [running]:\nmain.grow()\n\t/src/main.go:11 +0x1d\n"})
	}).verifier()
	v.Registry.Known = known.List{{Name: "full", Pattern: known.Pattern{Stack: []known.Text{{Words: "grow"}}}}}
	saved := measuredShop(t, 1)
	saved.Failure = schedule.Failure{Oracle: checker.Crash, Message: "db has crashed: panic: lost"}
	wantAnswer(t.Context(), t, v, saved, Passes, "other bugs: full")
}

// shopWith returns a verifier for some servers. A run fails if the first fault can strike the one that weak returns.
func shopWith(servers string, weak func(seed uint64) string) *Verify {
	names := strings.Fields(servers)
	v := shopVersion(func(s *schedule.Schedule, r *runs.Result) {
		for i, name := range names {
			r.Servers = append(r.Servers, runs.ServerCount{Name: name})
			if name == weak(s.Seed) && len(s.Faults) > 0 && slices.Contains(s.Faults[0].Nodes, uint64(i+1)) {
				failsAt("COMMIT", 1, "charged 2 times")(s, r)
			}
		}
	}).verifier()
	v.Registry.Servers = func(map[string]string) []string { return names }
	return v
}

func TestFaultsFollowTheirServers(t *testing.T) {
	saved := measuredShop(t, 1)
	saved.Nodes = 3
	saved.Faults[0].Nodes = []uint64{1}
	leader := func(seed uint64) string {
		if seed == saved.Seed {
			return "db-1"
		}
		return "db-2"
	}
	saved, err := shopWith("db-1 db-2 api", leader).Measure(t.Context(), saved)
	if err != nil || saved.Failure.Failed == 0 {
		t.Fatalf("no neighbour strikes the other replica: %+v, %v", saved.Failure, err)
	}
	wantAnswer(t.Context(), t, shopWith("cache api db-1 db-2", leader), saved, StillFails, "")
	wantAnswer(t.Context(), t, shopWith("pg-1 pg-2 api", func(uint64) string { return "pg-1" }), saved, StillFails, "")
	for servers, says := range map[string]string{"api": "no longer has", "db-1 db-2 db-3 api": "now has 3"} {
		if _, err := shopWith(servers, leader).Run(t.Context(), saved); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("with %s: %v", servers, err)
		}
	}
}

// TestTheCheckOfAScenarioMayHaveTheNameOfAnOracle verifies a fix with a file that needs a check by an oracle which
// checks nothing. That is enough only if the scenario has a check with that name.
func TestTheCheckOfAScenarioMayHaveTheNameOfAnOracle(t *testing.T) {
	const name = checker.Durability
	s := measuredShop(t, 2)
	s.Scenario = name
	s.Failure.Oracle = name
	s.Failure.Needs = []string{"a check by the oracle " + name}
	v := shopVersion(fixedShop).verifier()
	scenario := &v.Registry.Scenarios[0]
	scenario.Name = name
	wantAnswer(t.Context(), t, v, s, Unproven, "a check by the oracle")
	scenario.Check = func(*runs.Result) []checker.Violation { return nil }
	wantAnswer(t.Context(), t, v, s, Passes, "")
}
