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
			wanted = append(wanted, t)
		}
	}
	return wanted
}

// check reports whether the tests have passed in a log, and prints those that have not.
func check(w io.Writer, tests []test, log string) bool {
	passed, missing := passedIn(log), 0
	for _, t := range tests {
		if !passed[t.pkg+" "+t.name] {
			fmt.Fprintf(w, "--- FAIL: %s in %s was not reached\n", t.name, t.dir)
			missing++
		}
	}
	fmt.Fprintf(w, "%d of the %d tests of this step have passed\n", len(tests)-missing, len(tests))
	return missing == 0
}

var (
	testPassed   = regexp.MustCompile(`^(?:\S.*)?--- PASS: ([^\s/]+) \(`) // a test may have printed half a line
	packageEnded = regexp.MustCompile(`^(?:ok  |FAIL)\t(\S+)`)
)

// passedIn returns the tests that have passed in the output of go test -v, each as its import path, a space and its name.
func passedIn(log string) map[string]bool {
	passed := map[string]bool{}
	var names []string
	for line := range strings.Lines(log) {
		if m := testPassed.FindStringSubmatch(line); m != nil {
			names = append(names, m[1])
		} else if m := packageEnded.FindStringSubmatch(line); m != nil {
			for _, name := range names {
				passed[m[1]+" "+name] = true
			}
			names = nil
		}
	}
	return passed
}
