package explore

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// goTest returns a Go test file that contains a schedule, runs it and fails if there is
// a violation. The test uses the workload and the state machine of cmd/sim, not those of
// the registry. If the schedule records its violation, as a shrunk one does, the test calls Verify.
func (r *Registry) goTest(test sweep.GoTest) ([]byte, error) {
	name := test.Found.Schedule.Scenario
	if strings.Contains(name, "`") {
		return nil, fmt.Errorf("the scenario's name %q contains a back-quote, so it cannot be written into a Go file", name)
	}
	if test.Found.Schedule.Failure.Recorded() {
		imports := []string{reflect.TypeFor[cluster.Options]().PkgPath(), reflect.TypeFor[Registry]().PkgPath()}
		return test.Source(imports, verifyBody)
	}
	imports, run := []string{"time", reflect.TypeFor[cluster.Options]().PkgPath()}, runWithoutScenario
	if _, err := r.Tools().Lookup(name); err == nil && name != "" {
		imports = append(imports, reflect.TypeFor[scenarios.CrashWorkload]().PkgPath())
		run = runWithScenario
	}
	return test.Source(imports, fmt.Sprintf(regressionBody, run))
}

// Verify runs a saved failure and its neighbours in this process, as sim verify does, and returns the answer in words.
// It returns an error unless the answer is that the schedule passes.
func (r *Registry) Verify(ctx context.Context, saved cluster.Schedule) (answer string, err error) {
	if _, err := r.Tools().Lookup(saved.Scenario); err != nil && saved.Failure.Oracle == saved.Scenario {
		return "", fmt.Errorf("the check that has failed is missing: %w", err)
	}
	verify := sweep.Verify{Registry: r.Tools()}
	v, err := verify.Run(ctx, saved)
	switch {
	case err != nil:
		return "", err
	case v.Answer == sweep.StillFails:
		return "", fmt.Errorf("%v\nThis schedule fails:\n%s", v, v.Fresh.JSON())
	case v.Answer != sweep.Passes:
		return "", fmt.Errorf("%v", v)
	}
	return v.String(), nil
}

const verifyBody = `s, err := cluster.ParseSchedule([]byte(schedule))
	if err != nil {
		t.Fatal(err)
	}
	registry := explore.Standard()
	answer, err := registry.Verify(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	t.Log(answer)`

// regressionBody has the statements of a generated test. One of the other two constants takes the place of %s.
const (
	regressionBody = `s, err := cluster.ParseSchedule([]byte(schedule))
	if err != nil {
		t.Fatal(err)
	}
	%s
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Violations {
		t.Errorf("at %%v: %%v", time.Duration(v.AtNs), v)
	}`
	runWithScenario = `scenario, err := scenarios.Lookup(s.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	r, err := scenarios.Run(scenario, s, cluster.Options{})`
	runWithoutScenario = `r, err := cluster.Run(s, cluster.Options{})`
)
