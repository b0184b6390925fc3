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
	blank   bool     // the line before was empty, as it is before each outermost suite but the first
	logging bool     // a test is logging an object or a list that has several lines
	failing bool     // the failures are being listed
	number  string   // of the failure in the list
	title   []string // the lines of a failure's title so far
	failure string   // the test whose reason comes next
}

var (
	mochaTotal   = regexp.MustCompile(`^  (\d{1,7}) (?:(passing) \(\d+[a-z]+\)|(pending|failing))$`)
	mochaLeaf    = regexp.MustCompile(`^(✔|✓|-|\d+\)) (.+?)(?: \(\d+ms\))?$`)
	mochaCall    = regexp.MustCompile(`^at .*(?::\d+:\d+|<anonymous>|index \d+)\)?(?: \{)?$`) // of a logged error
	mochaFailure = regexp.MustCompile(`^  \d+\) (.+)$`)
)

func (m *mocha) line(line string) {
	switch total := mochaTotal.FindStringSubmatch(line); {
	case total != nil && (m.Counted || total[2] != ""):
		n, _ := strconv.Atoi(total[1]) // it has only a few digits
		m.count(outcomeOf(total[2]+total[3]), n)
		m.include(&m.tree)
		m.tree = Report{}
		m.groups = nil
		m.logging = false
		m.named.nextRunner()
		m.failing = total[3] == "failing"
	case m.failing:
		m.listed(line)
	case strings.HasPrefix(line, "  "):
		m.branch(line)
	default:
		m.blank = line == ""
		m.logging = opensObject(line) || (m.logging && !strings.HasPrefix(line, "}") && !strings.HasPrefix(line, "]"))
	}
}

// opensObject reports whether console.log would go on with the fields of an object after this line.
func opensObject(line string) bool {
	return strings.HasSuffix(line, "{") || strings.HasSuffix(line, "[")
}

// isSuite reports whether a line that is no test is the title of a suite. Tests log indented lines, too.
func (m *mocha) isSuite(indent int, text string) bool {
	depth := indent/2 - 1
	switch {
	case m.logging || indent%2 != 0 || depth > len(m.groups) || mochaCall.MatchString(text):
		return false
	case depth == 0:
		return m.blank || len(m.groups) == 0
	}
	return true
}

func (m *mocha) branch(line string) {
	text := strings.TrimLeft(line, " ")
	indent := len(line) - len(text)
	leaf := mochaLeaf.FindStringSubmatch(text)
	if leaf == nil || (m.logging && leaf[1] == "-") {
		if m.isSuite(indent, text) {
			m.groups = append(m.groups[:indent/2-1], text)
		}
		m.blank = false
		m.logging = m.logging || (mochaCall.MatchString(text) && opensObject(text))
		return
	}
	m.blank = false
	m.logging = false
	m.groups = m.groups[:min(indent/2-1, len(m.groups))]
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
		m.number = strings.Fields(line)[0]
		text = first[1]
	}
	switch name, isLast := strings.CutSuffix(text, ":"); {
	case text == "":
	case m.title != nil && isLast:
		m.failure = strings.Join(append(m.title, name), jestSeparator)
		m.add(Test{Name: m.failure, Outcome: Failed})
		m.named.add(m.number)
		m.title = nil
	case m.title != nil && len(m.title) < mostTitleLines:
		m.title = append(m.title, text)
	case m.failure != "":
		m.add(Test{Name: m.failure, Outcome: Failed, Reason: text})
		m.failure = ""
	}
}
