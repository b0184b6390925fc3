package testreport

import (
	"regexp"
	"strings"
)

// cargo reads the output of Rust's test programs.
type cargo struct {
	Report

	failure string // the test whose reason comes next
	listing bool   // the output of the failed tests is being printed
	running int    // the programs that have begun, and have not printed their totals
}

var (
	cargoBegins = regexp.MustCompile(`^running \d+ tests?$`)
	cargoEnds   = regexp.MustCompile(`^test (\S+(?: - .+?)?) \.\.\. (ok|FAILED|ignored)(?:, .*)?$`)
	cargoOutput = regexp.MustCompile(`^---- (\S+) stdout ----$`)
	cargoPanic  = regexp.MustCompile(`^thread '(\S+)'(?: \(\d+\))? panicked at `)
	cargoTotals = regexp.MustCompile(`^test result: \w+\. (\d+ passed; \d+ failed; \d+ ignored);`)
)

func (c *cargo) line(line string) {
	if m := cargoTotals.FindStringSubmatch(line); m != nil {
		c.countTotals(strings.ReplaceAll(m[1], ";", ","))
		c.named.nextRunner()
		c.listing = false
		c.running--
	} else if cargoBegins.MatchString(line) {
		c.running++
	} else if m := cargoEnds.FindStringSubmatch(line); m != nil {
		c.ends(m[1], outcomeOf(m[2]))
	} else if m := cargoOutput.FindStringSubmatch(line); m != nil && c.listing {
		c.ends(m[1], Failed)
	} else if line == "failures:" || line == "successes:" {
		c.listing = line == "failures:"
	} else if m := cargoPanic.FindStringSubmatch(line); m != nil {
		c.failure = m[1]
	} else if i, known := c.index[c.failure]; known && c.Tests[i].Outcome == Failed {
		c.add(Test{Name: c.failure, Outcome: Failed, Reason: line})
		c.failure = ""
	}
}

func (c *cargo) ends(name string, o Outcome) {
	c.add(Test{Name: name, Outcome: o})
	if o == Failed {
		c.named.add(name)
	}
}

func (c *cargo) end() *Report {
	c.compared()
	c.Complete = c.Complete && c.running <= 0 // otherwise a program has died in an unknown test
	return &c.Report
}
