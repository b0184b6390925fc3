// Reached checks that CI reaches every test of the repository. A step of .ci/run ends with it:
//
//	go run ./test/reached STEP LOG
//
// LOG has the output of go test -v. The check fails if a test that belongs to the step has not passed there, because it
// has skipped itself, or because no pattern or build constraint has chosen it. Each test belongs to the step "test",
// unless elsewhere.go names another one.
//
// A step with thousands of tests keeps its output short with a filter. It prints what go test prints without -v, and
// writes the result of each test to LOG:
//
//	go test -json ./... | go run ./test/reached -record LOG
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: reached STEP LOG, or reached -record LOG")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "reached:", err)
		os.Exit(1)
	}
}

func run(step, path string) error {
	if step == "-record" {
		log, err := os.Create(path)
		if err != nil {
			return err
		}
		return errors.Join(record(os.Stdin, os.Stdout, log), log.Close())
	}
	log, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	tests, err := findTests(os.DirFS("."))
	if err != nil {
		return err
	}
	if !check(os.Stdout, due(tests, elsewhere, step, os.Getenv("LOCKSTEP_LONG") != ""), string(log)) {
		return fmt.Errorf("%s says which tests have skipped themselves; if another step runs a test, add it to test/reached/elsewhere.go", path)
	}
	return nil
}

// due returns the tests that must pass in a step.
func due(tests []test, table []exception, step string, long bool) (wanted []test) {
	for _, t := range tests {
		if e := placeOf(table, t); e.step == step && (long || !e.long) {
			t.maySkip = e.maySkip
			wanted = append(wanted, t)
		}
	}
	return wanted
}

// check reports whether the tests have passed in a log, and prints those that have not.
func check(w io.Writer, tests []test, log string) bool {
	results := resultsIn(log)
	missing := 0
	for _, t := range tests {
		switch result := t.pkg + " " + t.name; {
		case results["PASS "+result]:
		case results["SKIP "+result] && t.maySkip:
			fmt.Fprintf(w, "%s has skipped itself, because this machine lacks something\n", t.name)
		default:
			fmt.Fprintf(w, "--- FAIL: %s in %s was not reached\n", t.name, t.dir)
			missing++
		}
	}
	fmt.Fprintf(w, "%d of the %d tests of this step were reached\n", len(tests)-missing, len(tests))
	return missing == 0
}

var (
	testEnded    = regexp.MustCompile(`^(?:\S.*)?--- (PASS|SKIP): ([^\s/]+) \(`) // a test may have printed half a line
	packageEnded = regexp.MustCompile(`^(?:ok  |FAIL)\t(\S+)`)
)

// resultsIn returns the results in the output of go test -v, each in the form "PASS example.com/package TestName".
func resultsIn(log string) map[string]bool {
	results := map[string]bool{}
	var ended [][]string // the tests of the package whose output goes on
	for line := range strings.Lines(log) {
		if m := testEnded.FindStringSubmatch(line); m != nil {
			ended = append(ended, m)
		} else if pkg := packageEnded.FindStringSubmatch(line); pkg != nil {
			for _, m := range ended {
				results[m[1]+" "+pkg[1]+" "+m[2]] = true
			}
			ended = nil
		}
	}
	return results
}
