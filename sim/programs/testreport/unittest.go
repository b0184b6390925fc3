package testreport

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// unittest reads the output of Python's unittest, which Django's runner has, too.
type unittest struct {
	Report

	running    string // with -v, the test whose outcome comes next
	failure    string // the test whose traceback is being printed
	traceback  bool
	ran        int // from the line before the totals; 0 if that has not come
	passes     int // the words ok since the last totals
	dots       int // in the last line of progress, which has one for each test that has passed
	separators int // the lines of equals signs so far
}

// unittestName matches "test_a (module.Class.test_a)". Before Python 3.11, the brackets have only the class.
const unittestName = `(\w+) \(([\w.]+)\)`

var (
	unittestBegins  = regexp.MustCompile(`^` + unittestName + `(?: \.\.\..*)?$`)
	unittestEnds    = regexp.MustCompile(`(?:^|\.\.\. )(ok|FAIL|ERROR|skipped ['"].*|expected failure|unexpected success)$`)
	unittestHeading = regexp.MustCompile(`^(?:FAIL|ERROR|UNEXPECTED SUCCESS): ` + unittestName)
	unittestMarks   = regexp.MustCompile(`^[.sxuFE]+$`)
	unittestRan     = regexp.MustCompile(`^Ran (\d{1,7}) tests? in [\d.]+s$`)
	unittestTotals  = regexp.MustCompile(`^(?:OK|FAILED|NO TESTS RAN)(?: \((.*)\))?$`)
)

func (u *unittest) line(line string) {
	if m := unittestRan.FindStringSubmatch(line); m != nil {
		u.ran, _ = strconv.Atoi(m[1]) // it has only a few digits
		u.Counted = true
		u.failure = ""
		return
	}
	if m := unittestTotals.FindStringSubmatch(line); m != nil && u.ran > 0 {
		u.totals(m[1])
		return
	}
	if line == strings.Repeat("=", 70) {
		u.separators++
	}
	if m := unittestHeading.FindStringSubmatch(line); m != nil {
		u.running = ""
		u.failure = fullName(m[1], m[2])
		u.add(Test{Name: u.failure, Outcome: Failed})
		u.mention(line)
		return
	}
	if u.failure != "" {
		u.reason(line)
		return
	}
	if unittestMarks.MatchString(line) { // the last such line is the runner's
		u.dots = strings.Count(line, ".")
	}
	if m := unittestBegins.FindStringSubmatch(line); m != nil && strings.HasPrefix(m[1], "test") {
		u.running = fullName(m[1], m[2])
		u.add(Test{Name: u.running})
	}
	if m := unittestEnds.FindStringSubmatch(line); m != nil && u.running != "" {
		u.add(Test{Name: u.running, Outcome: unittestOutcome(m[1])})
		if m[1] == "ok" {
			u.passes++
		}
		u.running = ""
	}
}

// mention counts the heading of a failure. A test can have the same one twice, such as for an error in its tear-down,
// so only the line of equals signs before a heading makes it new.
func (u *unittest) mention(heading string) { u.named.add(fmt.Sprint(u.separators, heading)) }

func fullName(method, place string) string {
	return strings.TrimSuffix(place, "."+method) + "." + method
}

func unittestOutcome(text string) Outcome {
	switch text {
	case "ok":
		return Passed
	case "FAIL", "ERROR", "unexpected success":
		return Failed
	default:
		return Skipped
	}
}

// reason looks for the exception, which is the first line of a traceback that is not indented.
func (u *unittest) reason(line string) {
	switch {
	case strings.HasPrefix(line, "Traceback "):
		u.traceback = true
	case u.traceback && line != "" && line[0] != ' ':
		u.add(Test{Name: u.failure, Outcome: Failed, Reason: line})
		u.traceback = false
	}
}

// totals reads a text such as "failures=1, skipped=2". The other tests have passed.
func (u *unittest) totals(text string) {
	passed := u.ran
	for item := range strings.SplitSeq(text, ", ") {
		word, number, _ := strings.Cut(item, "=")
		n, err := strconv.ParseUint(number, 10, 24)
		if err != nil {
			continue
		}
		passed -= int(n)
		if word == "skipped" || word == "expected failures" {
			u.count(Skipped, int(n))
		} else {
			u.count(Failed, int(n))
		}
	}
	// Subtests, classes and modules fail or are skipped without being counted as tests, so the difference can be too
	// small.
	if seen := max(u.passes, u.dots); seen <= u.ran {
		passed = max(passed, seen)
	}
	u.count(Passed, max(passed, 0))
	u.ran = 0
	u.passes = 0
	u.dots = 0
}
