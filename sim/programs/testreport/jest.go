package testreport

import (
	"regexp"
	"slices"
	"strings"
)

type jest struct {
	Report

	file    string // whose results are being printed
	failed  bool   // that file has failed
	inTree  bool   // --verbose lists its tests, until an empty line
	groups  []string
	failure string // the test whose reason comes next

	files mentions // those with a failure that has a name
}

const jestSeparator = " › "

var (
	jestFile   = regexp.MustCompile(`^ ?(PASS|FAIL) +(\S.*\.[cm]?[jt]sx?)(?: \(.*\))?$`)
	jestLeaf   = regexp.MustCompile(`^(✓|✕|○ skipped|✎ todo) (.*?)(?: \([\d.]+ ?m?s\))?$`)
	jestFiles  = regexp.MustCompile(`^Test Suites: +(.*\d total)$`)
	jestTotals = regexp.MustCompile(`^Tests: +(.*\d total)$`)
)

func (j *jest) line(line string) {
	if m := jestFile.FindStringSubmatch(line); m != nil {
		file := strings.Join(strings.Fields(m[2]), " ") // colours pad the name of a project
		*j = jest{
			Report: j.Report, files: j.files, file: strings.TrimPrefix(file, "./"), failed: m[1] == "FAIL",
			inTree: true,
		}
		return
	}
	if m := jestTotals.FindStringSubmatch(line); m != nil {
		j.countTotals(m[1])
		j.named.nextRunner()
		*j = jest{Report: j.Report}
		return
	}
	if m := jestFiles.FindStringSubmatch(line); m != nil {
		j.filesFailed(m[1], &j.files)
		return
	}
	title, isTitle := strings.CutPrefix(line, "  ● ")
	switch {
	case strings.HasPrefix(line, "No tests found"):
		j.Counted = true
	case line == "":
		j.inTree = false
	case isTitle:
		j.inTree = false
		j.title(title)
	case j.inTree:
		j.tree(line)
	case j.failure != "":
		j.add(Test{Name: j.failure, Outcome: Failed, Reason: line})
		j.failure = ""
	}
}

func (j *jest) title(title string) {
	if !j.failed || title == "Console" || strings.HasPrefix(title, " ") { // the last is a warning
		return
	}
	j.failure = j.file
	if title != "Test suite failed to run" {
		j.failure += jestSeparator + title
		j.named.add(j.failure)
	}
	j.files.add(j.file)
	j.add(Test{Name: j.failure, Outcome: Failed})
}

// tree reads a line with a group or a test. Failures are left to their titles, which are printed without --verbose, too.
func (j *jest) tree(line string) {
	text := strings.TrimLeft(line, " ")
	depth := max((len(line)-len(text))/2-1, 0)
	j.groups = j.groups[:min(depth, len(j.groups))]
	m := jestLeaf.FindStringSubmatch(text)
	if m == nil {
		j.groups = append(j.groups, text)
		return
	}
	name := strings.Join(slices.Concat([]string{j.file}, j.groups, m[2:]), jestSeparator)
	switch m[1] {
	case "✓":
		j.addCopy(name)
	case "○ skipped":
		j.add(Test{Name: name, Outcome: Skipped})
	}
}
