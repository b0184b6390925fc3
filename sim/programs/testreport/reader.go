package testreport

import (
	"regexp"
	"strconv"
	"strings"
)

// Reader collects what one execution of a suite prints and writes. Its zero value is ready.
type Reader struct {
	pytest   pytest
	goTest   goTest
	jest     jest
	unittest unittest
	node     nodeTest
	mocha    mocha
	vitest   vitest
	cargo    cargo
	junit    junit
}

// escapes matches the sequences that colour a text or move the cursor. pytest spells the first byte out in XML.
var escapes = regexp.MustCompile(`(\x1b|#x1B)\[[0-9;?]*[A-Za-z]`)

// Line reads a line of the output, without its line feed.
func (r *Reader) Line(line string) {
	if strings.Contains(line, "\x1b") {
		line = escapes.ReplaceAllString(line, "")
	}
	line = strings.TrimRight(line, " \r")
	line = line[strings.LastIndexByte(line, '\r')+1:]
	r.pytest.line(line)
	r.goTest.line(line)
	r.jest.line(line)
	r.unittest.line(line)
	r.node.line(line)
	r.mocha.line(line)
	r.vitest.line(line)
	r.cargo.line(line)
}

// Report must be called once, at the end. The names from JUnit's XML replace those from the output, unless that has
// more failures, as it may if a command starts several runners.
func (r *Reader) Report() *Report {
	var printed Report
	for _, one := range []*Report{
		r.pytest.end(), r.goTest.end(), r.jest.compared(), r.unittest.compared(), r.node.end(), r.mocha.compared(),
		r.vitest.compared(), r.cargo.end(),
	} {
		printed.include(one)
	}
	if !r.junit.Counted || len(printed.With(Failed)) > len(r.junit.With(Failed)) {
		printed.Unnamed = max(printed.Unnamed, r.junit.claimed-max(printed.Failed, len(printed.With(Failed))))
		return &printed
	}
	return r.junit.end(&printed)
}

// outcomes has the words of all runners, in lower case.
var outcomes = map[string]Outcome{
	"pass": Passed, "passed": Passed, "xpass": Passed, "xpassed": Passed, "passing": Passed, "ok": Passed,
	"skip": Skipped, "skipped": Skipped, "xfail": Skipped, "xfailed": Skipped, "pending": Skipped, "todo": Skipped, "ignored": Skipped,
	"fail": Failed, "failed": Failed, "failure": Failed, "error": Failed, "errors": Failed, "failing": Failed, "cancelled": Failed,
}

func outcomeOf(word string) Outcome { return outcomes[strings.ToLower(word)] }

// countTotals reads a text such as "1 failed, 2 passed".
func (r *Report) countTotals(text string) {
	r.Counted = true
	for item := range strings.SplitSeq(text, ", ") {
		number, word, _ := strings.Cut(item, " ")
		if n, err := strconv.ParseUint(number, 10, 24); err == nil {
			r.count(outcomeOf(word), int(n))
		}
	}
}
