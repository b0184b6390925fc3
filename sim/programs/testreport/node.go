package testreport

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// nodeTest reads the output of node --test, with the reporters tap and spec. Both indent the tests of a suite.
type nodeTest struct {
	Report

	begun   bool      // the output is that of node --test; the lines of its tests alone could be anybody's
	open    []string  // the names of the suites around the present line, the outermost first
	below   []Outcome // the worst outcome of the tests in each; Unfinished if it has had none
	failure string    // the test whose reason comes next
	over    bool      // the totals were printed, after which spec repeats the failures
}

var (
	tapBegins  = regexp.MustCompile(`^((?:    )*)# Subtest: (.+)$`)
	tapEnds    = regexp.MustCompile(`^((?:    )*)(ok|not ok) \d+ - (.+?)( # (?:SKIP|TODO).*)?$`)
	specBegins = regexp.MustCompile(`^((?:  )*)▶ (.+)$`)
	specEnds   = regexp.MustCompile(`^((?:  )*)(✔|✖|﹣|▶) (.+) \([\d.]+ms\)( # .*)?$`)
	nodeTotal  = regexp.MustCompile(`^[#ℹ] (pass|fail|cancelled|skipped|todo) +(\d{1,7})$`)
)

func (n *nodeTest) line(line string) {
	if m := nodeTotal.FindStringSubmatch(line); m != nil {
		count, _ := strconv.Atoi(m[2]) // it has only a few digits
		n.count(outcomeOf(m[1]), count)
		n.begun = true
		n.over = true
	} else if line == "TAP version 13" {
		n.begun = true
		n.over = false
	} else if n.over {
		return
	} else if m := tapEnds.FindStringSubmatch(line); m != nil {
		n.ends(len(m[1])/4, m[3], m[2] == "not ok", m[4] != "")
	} else if m := specEnds.FindStringSubmatch(line); m != nil {
		n.ends(len(m[1])/2, m[3], m[2] == "✖", m[4] != "")
	} else if m := tapBegins.FindStringSubmatch(line); m != nil {
		n.begins(len(m[1])/4, m[2])
	} else if m := specBegins.FindStringSubmatch(line); m != nil {
		n.begins(len(m[1])/2, m[2])
	} else if n.failure != "" {
		n.reason(strings.TrimSpace(line))
	}
}

func (n *nodeTest) begins(depth int, name string) {
	depth = min(depth, len(n.open))
	n.open = append(n.open[:depth], name)
	n.below = append(n.below[:depth], Unfinished)
}

// ends adds a test. Its subtests stand for it, unless it has failed without them.
func (n *nodeTest) ends(depth int, name string, failed, skipped bool) {
	depth = min(depth, len(n.open))
	below := Unfinished
	if depth < len(n.open) && n.open[depth] == name {
		below = n.below[depth]
	}
	n.open = n.open[:depth]
	n.below = n.below[:depth]
	n.failure = ""
	t := Test{Name: strings.Join(slices.Concat(n.open, []string{name}), jestSeparator), Outcome: Passed}
	switch {
	case skipped:
		t.Outcome = Skipped
	case failed || below == Failed: // older versions show the failure of a parent only by its colour
		t.Outcome = Failed
		n.named.count++
	}
	if depth > 0 {
		n.below[depth-1] = max(n.below[depth-1], t.Outcome)
	}
	if below == Failed || (below != Unfinished && t.Outcome != Failed) {
		return
	}
	if t.Outcome == Failed {
		n.failure = t.Name
	}
	n.add(t)
}

// tapField matches a line of the YAML after a test.
var tapField = regexp.MustCompile(`^(?:---$|(?:duration_ms|type|location|failureType): |error: \|-$)`)

func (n *nodeTest) reason(line string) {
	if line != "" && !tapField.MatchString(line) {
		n.add(Test{Name: n.failure, Outcome: Failed, Reason: strings.TrimPrefix(line, "error: ")})
		n.failure = ""
	}
}

func (n *nodeTest) end() *Report {
	if !n.begun {
		return &Report{}
	}
	n.compared()
	n.Complete = false // the totals leave out suites, which the output does not always tell from tests
	return &n.Report
}
