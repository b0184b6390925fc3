package testreport

import (
	"regexp"
	"strings"
)

// cargo reads the output of Rust's test programs.
type cargo struct {
	Report

	failure string // the test whose reason comes next
}

var (
	cargoEnds   = regexp.MustCompile(`^test (\S+(?: - .+?)?) \.\.\. (ok|FAILED|ignored)(?:, .*)?$`)
	cargoPanic  = regexp.MustCompile(`^thread '(\S+)'(?: \(\d+\))? panicked at `)
	cargoTotals = regexp.MustCompile(`^test result: \w+\. (\d+ passed; \d+ failed; \d+ ignored);`)
)

func (c *cargo) line(line string) {
	if m := cargoTotals.FindStringSubmatch(line); m != nil {
		c.countTotals(strings.ReplaceAll(m[1], ";", ","))
	} else if m := cargoEnds.FindStringSubmatch(line); m != nil {
		c.add(Test{Name: m[1], Outcome: outcomeOf(m[2])})
	} else if m := cargoPanic.FindStringSubmatch(line); m != nil {
		c.failure = m[1]
	} else if i, known := c.index[c.failure]; known && c.Tests[i].Outcome == Failed {
		c.add(Test{Name: c.failure, Outcome: Failed, Reason: line})
		c.failure = ""
	}
}
