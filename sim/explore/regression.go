package explore

import (
	"bytes"
	"fmt"
	"go/format"
	"go/token"
	"reflect"
	"strings"
	"text/template"
	"unicode"

	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// Regression returns a Go test file that contains a schedule, runs it and fails if there is
// a violation. The test uses the workload and the state machine of cmd/sim, not those of
// the registry.
func (r *Registry) Regression(pkg string, found *Shrunk) ([]byte, error) {
	if !token.IsIdentifier(pkg) || pkg == "_" {
		return nil, fmt.Errorf("%q cannot be the name of a package", pkg)
	}
	schedule := strings.TrimSuffix(string(found.Schedule.JSON()), "\n")
	if strings.Contains(schedule, "`") {
		return nil, fmt.Errorf("the scenario's name %q contains a back-quote, so it cannot be written into a Go file", found.Schedule.Scenario)
	}
	_, err := r.Lookup(found.Schedule.Scenario)
	var out bytes.Buffer
	err = regression.Execute(&out, map[string]any{
		"Package": pkg, "Name": testName(found), "Found": found, "Schedule": schedule,
		"Known":     err == nil && found.Schedule.Scenario != "",
		"Cluster":   reflect.TypeFor[cluster.Options]().PkgPath(),
		"Scenarios": reflect.TypeFor[scenarios.CrashWorkload]().PkgPath(),
	})
	if err != nil {
		return nil, err
	}
	return format.Source(out.Bytes())
}

// testName returns a name such as TestLostWriteSeed3.
func testName(found *Shrunk) string {
	var name strings.Builder
	for word := range strings.FieldsFuncSeq(found.Signature.Oracle, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		runes := []rune(word)
		name.WriteString(string(unicode.ToUpper(runes[0])) + string(runes[1:]))
	}
	return fmt.Sprintf("Test%sSeed%d", name.String(), found.Schedule.Seed)
}

var regression = template.Must(template.New("regression").Parse(`package {{.Package}}

import (
	"testing"
	"time"

{{if .Known}}	"{{.Scenarios}}"
{{end}}	"{{.Cluster}}"
)

// {{.Name}} runs a schedule that failed. sim shrink reduced the schedule from
// {{.Found.Before.Faults}} to {{.Found.After.Faults}} faults. This was the failure, with # in place
// of each number:
//
//	{{.Found.Signature}}
func {{.Name}}(t *testing.T) {
	const schedule = ` + "`{{.Schedule}}`" + `
	s, err := cluster.ParseSchedule([]byte(schedule))
	if err != nil {
		t.Fatal(err)
	}
{{if .Known}}	scenario, err := scenarios.Lookup(s.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	r, err := scenarios.Run(scenario, s, cluster.Options{})
{{else}}	r, err := cluster.Run(s, cluster.Options{})
{{end}}	if err != nil {
		t.Fatal(err)
	}
	for _, v := range r.Violations {
		t.Errorf("at %v: %v", time.Duration(v.AtNs), v)
	}
}
`))

// RegressionPackage is the default package of a generated test.
const RegressionPackage = core.RegressionPackage
