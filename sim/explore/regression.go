package explore

import (
	"fmt"
	"reflect"
	"strings"

	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// Regression returns a Go test file that contains a schedule, runs it and fails if there is
// a violation. The test uses the workload and the state machine of cmd/sim, not those of
// the registry.
func (r *Registry) Regression(pkg string, found *Shrunk) ([]byte, error) {
	name := found.Schedule.Scenario
	if strings.Contains(name, "`") {
		return nil, fmt.Errorf("the scenario's name %q contains a back-quote, so it cannot be written into a Go file", name)
	}
	imports, run := []string{"time", reflect.TypeFor[cluster.Options]().PkgPath()}, runWithoutScenario
	if _, err := r.Lookup(name); err == nil && name != "" {
		imports = append(imports, reflect.TypeFor[scenarios.CrashWorkload]().PkgPath())
		run = runWithScenario
	}
	return core.GoTest{Package: pkg, Found: found}.Source(imports, fmt.Sprintf(regressionBody, run))
}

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

// RegressionPackage is the default package of a generated test.
const RegressionPackage = core.RegressionPackage
