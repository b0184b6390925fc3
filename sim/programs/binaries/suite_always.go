//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/programs/testreport"
)

// During the faults, only the tests under Suite.Always must pass. The reader of a runner's output can miss a failure or
// misname it, so a failed repetition is tolerated only if the other tests explain it fully.

// askForJUnit ends the reason of a failure that a structured report might have explained.
const askForJUnit = " If its output was not understood, let the runner write a JUnit file, or give go test the " +
	"flag -json."

// against returns the failures of a repetition that count against an element of Suite.Always.
func (x *repetition) against(pattern string) (counted []failure) {
	if pattern == everyTest {
		return x.failures
	}
	if x.resetting {
		return nil
	}
	matches := testreport.Matcher(pattern)
	first := x.s.first.report
	missing := countPassed(x.report, matches) < countPassed(first, matches)
	for _, f := range x.failures {
		// An unfinished test has its name from the output, which differs from that in JUnit.
		hangs := slices.ContainsFunc(x.unfinished(), func(t testreport.Test) bool { return t.Name == f.test })
		ofNoTest := !hangs && !first.HasPassed(f.test) // but of a file, a package or the runner
		if (f.test != "" && matches(f.test)) || (missing && ofNoTest) || f.unexplained {
			counted = append(counted, f)
		}
	}
	begun := slices.DeleteFunc(x.report.With(testreport.Unfinished), func(t testreport.Test) bool {
		return !matches(t.Name)
	})
	switch {
	case len(counted) > 0:
	case len(begun) > 0 && missing && len(x.failures) > 0:
		counted = failuresOf("does not finish", begun[:1])
		counted[0].details = x.lastLines
	case x.report.UnnamedSince(first) > 0 && (len(x.failures) > 0 || missing):
		reason := fmt.Sprintf("Its totals have %d more than it names.", x.report.UnnamedSince(first))
		counted = []failure{{
			what: "has failures that no test explains", reason: reason + askForJUnit,
			details: x.lastLines,
		}}
	case missing && len(x.failures) > 0 && !x.endedEarly():
		reason := "Its output does not show that they have all passed, or why they have not run."
		counted = []failure{{
			what: "fails without the results of " + pattern, reason: reason + askForJUnit,
			details: x.lastLines,
		}}
	}
	return counted
}

func countPassed(r *testreport.Report, matches func(name string) bool) (n int) {
	for _, t := range r.Tests {
		if t.Outcome == testreport.Passed && matches(t.Name) {
			n++
		}
	}
	return n
}

// failsFast matches the flag with which go test leaves tests out after a failure, without saying so.
var failsFast = regexp.MustCompile(`[-.]failfast(=true)?(\s|$)`)

// endedEarly reports whether it is known that the tests which a failed repetition does not name have not run. A JUnit
// file that is missing may be that of a process which has died.
func (x *repetition) endedEarly() bool {
	complete := x.report.Complete && x.report.Files >= x.s.first.report.Files
	return complete || x.stopped || failsFast.MatchString(strings.Join(x.command, " "))
}

// leastShellCode is the lowest exit code with which a shell says that a command was not found, or was killed.
const leastShellCode = 126

// isThatOfFailedTests reports whether a runner may end in this way because tests have failed. Mocha's exit code is
// their number.
func (x *repetition) isThatOfFailedTests(e rules.End) bool {
	return e.Kind == rules.Failed && (e.Code < leastShellCode || x.report.Failed >= e.Code)
}

// passes reports whether a test has passed that an element of Suite.Always names.
func (x *repetition) passes(pattern string) bool {
	if pattern == everyTest {
		return len(x.failures) == 0
	}
	return countPassed(x.report, testreport.Matcher(pattern)) > 0
}
