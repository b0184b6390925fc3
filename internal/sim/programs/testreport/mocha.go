package testreport

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// mocha reads the output of Mocha's default reporter: a tree of the tests, the totals, and then the failures.
type mocha struct {
	Report

	tree    Report // it counts only once the totals have shown that the output is Mocha's
	groups  []string
	failing bool     // the failures are being listed
	title   []string // the lines of a failure's title so far
	failure string   // the test whose reason comes next
}

var (
	mochaTotal   = regexp.MustCompile(`^  (\d{1,7}) (?:(passing) \(\d+[a-z]+\)|(pending|failing))$`)
	mochaLeaf    = regexp.MustCompile(`^(✔|✓|-|\d+\)) (.+?)(?: \(\d+ms\))?$`)
	mochaFailure = regexp.MustCompile(`^  \d+\) (.+)$`)
)

func (m *mocha) line(line string) {
	switch total := mochaTotal.FindStringSubmatch(line); {
	case total != nil && (m.Counted || total[2] != ""):
		n, _ := strconv.Atoi(total[1]) // it has only a few digits
		m.count(outcomeOf(total[2]+total[3]), n)
		m.include(&m.tree)
		m.tree = Report{}
		m.failing = total[3] == "failing"
	case m.failing:
		m.listed(line)
	case strings.HasPrefix(line, "  "):
		m.branch(line)
	}
}

func (m *mocha) branch(line string) {
	text := strings.TrimLeft(line, " ")
	m.groups = m.groups[:min((len(line)-len(text))/2-1, len(m.groups))]
	leaf := mochaLeaf.FindStringSubmatch(text)
	if leaf == nil {
		m.groups = append(m.groups, text)
		return
	}
	name := strings.Join(slices.Concat(m.groups, leaf[2:]), jestSeparator)
	switch leaf[1] { // failures are left to their list, which has the reasons
	case "✔", "✓":
		m.tree.add(Test{Name: name, Outcome: Passed})
	case "-":
		m.tree.add(Test{Name: name, Outcome: Skipped})
	}
}

// mostTitleLines limits how deeply suites are nested, so that other output is not collected without end.
const mostTitleLines = 20

// listed reads a line of the list of failures. A title has a line for each suite, and ends with a colon.
func (m *mocha) listed(line string) {
	text := strings.TrimSpace(line)
	if first := mochaFailure.FindStringSubmatch(line); first != nil {
		m.title = []string{}
		text = first[1]
	}
	switch name, isLast := strings.CutSuffix(text, ":"); {
	case text == "":
	case m.title != nil && isLast:
		m.failure = strings.Join(append(m.title, name), jestSeparator)
		m.add(Test{Name: m.failure, Outcome: Failed})
		m.title = nil
	case m.title != nil && len(m.title) < mostTitleLines:
		m.title = append(m.title, text)
	case m.failure != "":
		m.add(Test{Name: m.failure, Outcome: Failed, Reason: text})
		m.failure = ""
	}
}
