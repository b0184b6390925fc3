package testreport

import (
	"regexp"
	"strings"
)

// vitest reads the output of Vitest. Only its reporter verbose names the tests that pass.
type vitest struct {
	Report

	failure string   // the test whose reason comes next
	files   mentions // those with a failure that has a name
}

const vitestFile = `(?:\|\S+\| +)?(\S+\.[cm]?[jt]sx?`

var (
	vitestLeaf    = regexp.MustCompile(`^ (✓|↓) ` + vitestFile + ` > .+?)(?: \d+ms)?(?: \(retry x\d+\))?$`)
	vitestFailure = regexp.MustCompile(`^ FAIL  ` + vitestFile + `)(?:( > .+)| \[ .* \])$`)
	vitestFiles   = regexp.MustCompile(`^ Test Files  (.+) \(\d+\)$`)
	vitestErrors  = regexp.MustCompile(`^ {5}Errors  \d+ errors?$`) // outside of any test
	vitestTotals  = regexp.MustCompile(`^ {6}Tests  (?:(.+) \(\d+\)|no tests)$`)
)

func (v *vitest) line(line string) {
	named := func(text string) string { return strings.ReplaceAll(text, " > ", jestSeparator) }
	if m := vitestTotals.FindStringSubmatch(line); m != nil {
		v.countTotals(strings.ReplaceAll(m[1], " | ", ", "))
		v.named.nextRunner()
	} else if m := vitestFiles.FindStringSubmatch(line); m != nil {
		v.filesFailed(strings.ReplaceAll(m[1], " | ", ", "), &v.files)
	} else if vitestErrors.MatchString(line) {
		v.Unnamed++
	} else if strings.HasPrefix(line, "No test files found, exiting") {
		v.Counted = true
	} else if m := vitestFailure.FindStringSubmatch(line); m != nil {
		v.failure = named(m[1] + m[2])
		v.add(Test{Name: v.failure, Outcome: Failed})
		project, _, _ := strings.Cut(line, m[1])
		v.files.add(project + m[1])
		if m[2] != "" {
			v.named.add(project + v.failure)
		}
	} else if m := vitestLeaf.FindStringSubmatch(line); m != nil && m[1] == "✓" {
		v.addCopy(named(m[2]))
	} else if m != nil {
		v.add(Test{Name: named(m[2]), Outcome: Skipped})
	} else if v.failure != "" && line != "" {
		v.add(Test{Name: v.failure, Outcome: Failed, Reason: line})
		v.failure = ""
	}
}
