//go:build linux && (amd64 || arm64)

package binaries

import (
	"flag"
	"fmt"
	"html"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/programs/testreport"
)

func reportOf(lines []string) *testreport.Report {
	var r testreport.Reader
	for _, line := range lines {
		r.Line(line)
	}
	return r.Report()
}

// suiteOf returns a suite whose first repetition has passed all tests that an output names.
func suiteOf(lines []string) *suite {
	text := "<testsuite>"
	for _, t := range reportOf(lines).Tests {
		text += fmt.Sprintf(`<testcase name="%s"/>`, html.EscapeString(t.Name))
	}
	var r testreport.Reader
	r.JUnit([]byte(text + "</testsuite>"))
	first := r.Report()
	first.Files = 0 // the output has none
	return &suite{Suite: &Suite{}, first: &repetition{report: first}}
}

func (s *suite) endedWith(code int, lines []string) *repetition {
	x := &repetition{s: s, report: reportOf(lines), command: []string{"cd /tests && make test"}}
	x.failures = x.failuresAt(rules.End{
		Kind: rules.Failed, Code: code,
		How: fmt.Sprint("exits with code ", code),
	})
	return x
}

// programLines has lines that programs print, and that look like those of runners.
var programLines = []string{
	"", "ok", "FAIL", "PASS", "{", "}", "  id: 1,", "    retrying", "FAIL: connect (db)", "ERROR could not connect",
	"panic: lost",
	"  ✔ connected", "  1) first try", "not ok 1 - connect", "=== FAILURES ===", "...", "no line feed",
}

var garbledOutputs = flag.Int("garbled", 300,
	"how many garbled forms of each sample TestAFailedAlwaysTestNeverPasses tries")

// garbled drops, repeats or adds up to three lines.
func garbled(lines []string, draw *rand.Rand) []string {
	lines = slices.Clone(lines)
	for range 1 + draw.IntN(3) {
		i := draw.IntN(len(lines))
		switch log := programLines[draw.IntN(len(programLines))]; draw.IntN(6) {
		case 0:
			lines = slices.Insert(lines, draw.IntN(len(lines)), lines[i])
		case 1:
			lines = slices.Insert(lines, i, log)
		case 2:
			lines[i] = log + lines[i]
		case 3:
			lines[i] += log
		default:
			lines = slices.Delete(lines, i, i+1)
		}
	}
	return lines
}

// TestAFailedAlwaysTestNeverPasses uses real output, in which the test pings has failed beside the tolerated test
// orders.
func TestAFailedAlwaysTestNeverPasses(t *testing.T) {
	files, _ := filepath.Glob("../testreport/testdata/output/two-*.txt") // the pattern is valid
	if len(files) < 10 {
		t.Fatalf("only %d samples", len(files))
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(string(text), "\n")
		s := suiteOf(lines)
		draw := rand.New(rand.NewPCG(1, 1))
		if counted := s.endedWith(1, lines).against("*lists"); len(counted) > 0 {
			t.Errorf("%s: the failures of other tests count against lists: %+v", file, counted)
		}
		if len(s.endedWith(137, lines).against("*lists")) == 0 {
			t.Errorf("%s: the tests explain that the runner was killed", file)
		}
		unnamed := slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
			return strings.Contains(line, "pings")
		})
		for tries := range *garbledOutputs {
			output := unnamed
			if tries > 0 {
				output = garbled(lines, draw)
			}
			if x := s.endedWith(1, output); len(x.against("*Health")) == 0 || len(x.against("*pings")) == 0 {
				t.Errorf("%s: the failure of pings is tolerated in\n%s", file, strings.Join(output, "\n"))
				break
			}
		}
	}
}

func TestAProcessThatDiesHidesNoAlwaysTest(t *testing.T) {
	const orders = `<testsuite failures="1"><testcase name="orders"><failure/></testcase></testsuite>`
	var first, later testreport.Reader
	first.JUnit([]byte(`<testsuite><testcase name="orders"/></testsuite>`))
	first.JUnit([]byte(`<testsuite><testcase name="pings"/></testsuite>`))
	later.JUnit([]byte(orders))
	x := &repetition{s: &suite{Suite: &Suite{}, first: &repetition{report: first.Report()}}, report: later.Report()}
	if x.failures = x.failuresAt(rules.End{Kind: rules.Failed, Code: 1}); len(x.against("pings")) == 0 {
		t.Error("a JUnit file is missing, and that is tolerated")
	}
	lines := []string{
		"running 1 test", "test orders ... FAILED",
		"test result: FAILED. 0 passed; 1 failed; 0 ignored; 0 measured", "running 1 test",
	}
	if s := suiteOf(append(lines, "test pings ... ok")); len(s.endedWith(101, lines).against("pings")) == 0 {
		t.Error("a program of cargo test has no totals, and that is tolerated")
	}
}
