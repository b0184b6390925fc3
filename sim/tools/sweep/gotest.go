package sweep

import (
	"bytes"
	"fmt"
	"go/format"
	"go/token"
	"strings"
	"text/template"
	"unicode"
)

// RegressionPackage is the default package of a generated test.
const RegressionPackage = "regressions_test"

// GoTest describes a Go test that runs a shrunk schedule.
type GoTest struct {
	File    string // where the test will be saved
	Package string
	Found   *Shrunk
}

// Source returns the file of the test. The statements in body find the schedule's JSON in the constant `schedule`.
// The file imports package testing and the given paths.
func (g GoTest) Source(imports []string, body string) ([]byte, error) {
	if !token.IsIdentifier(g.Package) || g.Package == "_" {
		return nil, fmt.Errorf("%q cannot be the name of a package", g.Package)
	}
	standard, others := []string{"testing"}, []string{}
	for _, path := range imports {
		if strings.Contains(path, ".") {
			others = append(others, path)
		} else {
			standard = append(standard, path)
		}
	}
	schedule := strings.TrimSuffix(string(g.Found.Schedule.JSON()), "\n")
	schedule = strings.ReplaceAll(schedule, "`", `\u0060`) // a back-quote would end the constant
	var out bytes.Buffer
	err := goTest.Execute(&out, map[string]any{
		"Package": g.Package, "Standard": standard, "Others": others, "Name": g.name(), "Found": g.Found,
		"Failure": strings.Split(g.Found.Signature.String(), "\n"), "Schedule": schedule, "Body": body,
	})
	if err != nil {
		return nil, err
	}
	return format.Source(out.Bytes())
}

// name returns a name such as TestLostWriteSeed3.
func (g GoTest) name() string {
	var name strings.Builder
	for word := range strings.FieldsFuncSeq(g.Found.Signature.Oracle, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		runes := []rune(word)
		name.WriteString(string(unicode.ToUpper(runes[0])) + string(runes[1:]))
	}
	return fmt.Sprintf("Test%sSeed%d", name.String(), g.Found.Schedule.Seed)
}

var goTest = template.Must(template.New("test").Parse(`package {{.Package}}

import (
{{range .Standard}}	"{{.}}"
{{end}}
{{range .Others}}	"{{.}}"
{{end}})

// {{.Name}} runs a schedule that failed. sim shrink reduced the schedule from
// {{.Found.Before.Faults}} to {{.Found.After.Faults}} faults. This was the failure, with # in place
// of each number:
//
{{range .Failure}}//	{{.}}
{{end}}func {{.Name}}(t *testing.T) {
	const schedule = ` + "`{{.Schedule}}`" + `
	{{.Body}}
}
`))
