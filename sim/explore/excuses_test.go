package explore

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/runs"
)

var update = flag.Bool("update", false, "write docs/reference/oracles.md")

// simulatorSource returns the code of each package that may have oracles, without tests and comments.
func simulatorSource(t *testing.T) map[string]string {
	t.Helper()
	code, comment := map[string]string{}, regexp.MustCompile(`(?m)^\s*//.*$`)
	for _, root := range []string{"../../checker", "../../sim"} {
		err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := os.ReadFile(name)
			code[filepath.Dir(name)] += comment.ReplaceAllString(string(text), "")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return code
}

// TestOraclesHaveOnlyDeclaredExcuses checks that no oracle claims an excuse in words only, and that each excuse
// belongs to oracles that exist and is used by some code.
func TestOraclesHaveOnlyDeclaredExcuses(t *testing.T) {
	shorttest.Skip(t)
	known := map[string]bool{}
	for _, o := range checker.AllOracles() {
		if known[o.Name] = true; o.Unless != excuse.Unless(o.Name) {
			t.Errorf("the oracle %s sets Unless by hand; declare its excuses with excuse.Declare", o.Name)
		}
	}
	for _, e := range excuse.All() {
		for _, oracle := range e.Oracles {
			if !known[oracle] {
				t.Errorf("the excuse %s names the oracle %s, which does not exist", e.Name, oracle)
			}
		}
	}
	source := simulatorSource(t)
	declarations := 0
	lines := strings.Split(strings.Join(slices.Collect(maps.Values(source)), "\n"), "\n")
	for dir, code := range source {
		for _, m := range regexp.MustCompile(`(\w+) += excuse\.Declare\(`).FindAllStringSubmatch(code, -1) {
			declarations++
			// The calls that apply an excuse take it as an argument. A run may also wait for its limit.
			use := regexp.MustCompile(`(, |\()(\w+\.)?` + m[1] + `[,)]|\b` + m[1] + `\.Limit\(`)
			if !slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, m[1]) && use.MatchString(line) }) {
				t.Errorf("%s: the excuse %s is never applied", dir, m[1])
			}
		}
	}
	if n := len(excuse.All()); declarations != n {
		t.Errorf("there are %d excuses, but %d variables that are set with excuse.Declare", n, declarations)
	}
}

// TestImportantExcusesHaveBorderTests checks that each excuse of the most important oracles has a test in which a
// violation just outside it is reported.
func TestImportantExcusesHaveBorderTests(t *testing.T) {
	var tests []byte
	for _, dir := range []string{"checker/judge", "sim/programs/rules"} {
		code, err := os.ReadFile("../../" + dir + "/excuse_borders_test.go")
		if err != nil {
			t.Fatal(err)
		}
		tests = append(tests, code...)
	}
	for _, oracle := range []string{"crash", checker.LostWrite, checker.Linearizability} {
		for _, e := range excuse.Of(oracle) {
			if row := fmt.Sprintf("\texcuse: %q, oracle: %q,", e.Name, oracle); !bytes.Contains(tests, []byte(row)) {
				t.Errorf("no excuse_borders_test.go has a case with%s", row)
			}
		}
	}
}

const oraclesPageIntroduction = `# Oracles

Each run of the [simulator](../simulate/simulator.md) is judged by these checks. A violation of one of them is a bug in Lockstep, or in your own state machine or program.
Scenarios can have a check of their own, which has the scenario's name.

A violation is [serious](../internals/simulation.md#serious-and-minor-failures), unless its oracle is marked as **minor**.
An oracle with a **subject** concerns only those runs. An **excuse** is a reason for which it skips a check, gives time or tolerates an error.
Each [excuse](#excuses) has a name and an end, and a sweep shows [what it costs](../simulate/simulator.md#could-the-oracles-have-failed). A **limit of the engine** is an excuse that another correct engine could do without. This page is written from their declarations in the code.

## Promises

`

// TestTheOraclesPageListsAllOracles checks that docs/reference/oracles.md is made from the declarations. To write it:
// go test ./sim/explore -run OraclesPage -update
func TestTheOraclesPageListsAllOracles(t *testing.T) {
	const file = "../../docs/reference/oracles.md"
	want := bytes.NewBufferString(oraclesPageIntroduction)
	for _, o := range checker.AllOracles() {
		var excuses []string
		for _, e := range excuse.Of(o.Name) {
			excuses = append(excuses, fmt.Sprintf("[%s](#%[1]s)", e.Name))
		}
		fmt.Fprintf(want, "- **`%s`**: %s.", o.Name, o.About)
		if o.Minor {
			want.WriteString(" Minor.")
		}
		if subject := runs.SubjectOf(o.Name).Runs; !strings.HasPrefix(subject, "every run") {
			fmt.Fprintf(want, " Subject: %s.", subject)
		}
		if len(excuses) > 0 {
			fmt.Fprintf(want, " Excuses: %s.", strings.Join(excuses, ", "))
		}
		want.WriteString("\n")
	}
	want.WriteString("\n## Excuses\n")
	for _, e := range excuse.All() {
		fmt.Fprintf(want, "\n### %s\n\nApplies to `%s` if %s. It holds %s.\n", e.Name, strings.Join(e.Oracles, "`, `"), e.When, e.End())
		if e.EngineLimit {
			want.WriteString("**Limit of the engine.**\n")
		}
	}
	page, err := os.ReadFile(file)
	if *update {
		err = os.WriteFile(file, want.Bytes(), 0o644)
	} else if !bytes.Equal(page, want.Bytes()) {
		t.Error("docs/reference/oracles.md is out of date: run go test ./sim/explore -run OraclesPage -update")
	}
	if err != nil {
		t.Error(err)
	}
}
