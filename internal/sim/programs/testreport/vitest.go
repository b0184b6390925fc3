package testreport

import (
	"regexp"
	"strings"
)

// vitest reads the output of Vitest. Only its reporter verbose names the tests that pass.
type vitest struct {
	Report

	failure string // the test whose reason comes next
}

const vitestFile = `(?:\|\S+\| +)?(\S+\.[cm]?[jt]sx?`

var (
	vitestLeaf    = regexp.MustCompile(`^ (✓|↓) ` + vitestFile + ` > .+?)(?: \d+ms)?(?: \(retry x\d+\))?$`)
	vitestFailure = regexp.MustCompile(`^ FAIL  ` + vitestFile + `)(?:( > .+)| \[ .* \])$`)
	vitestTotals  = regexp.MustCompile(`^ {6}Tests  (?:(.+) \(\d+\)|no tests)$`)
)

func (v *vitest) line(line string) {
	named := func(text string) string { return strings.ReplaceAll(text, " > ", jestSeparator) }
	if m := vitestTotals.FindStringSubmatch(line); m != nil {
		v.countTotals(strings.ReplaceAll(m[1], " | ", ", "))
	} else if strings.HasPrefix(line, "No test files found, exiting") {
		v.Counted = true
	} else if m := vitestFailure.FindStringSubmatch(line); m != nil {
		v.failure = named(m[1] + m[2])
		v.add(Test{Name: v.failure, Outcome: Failed})
	} else if m := vitestLeaf.FindStringSubmatch(line); m != nil && m[1] == "✓" {
		v.add(Test{Name: named(m[2]), Outcome: Passed})
	} else if m != nil {
		v.add(Test{Name: named(m[2]), Outcome: Skipped})
	} else if v.failure != "" && line != "" {
		v.add(Test{Name: v.failure, Outcome: Failed, Reason: line})
		v.failure = ""
	}
}
