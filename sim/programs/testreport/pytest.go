package testreport

import (
	"regexp"
	"strings"
)

type pytest struct {
	Report

	section  string // the last title between equals signs
	running  string // with -s, a test's own output separates its name from its outcome
	headings Report // the titles of tracebacks, for runs without a summary
	progress Report // the dots, for runs without totals
}

const pytestOutcome = `(PASSED|FAILED|ERROR|SKIPPED|XFAIL|XPASS)`

var (
	pytestSection  = regexp.MustCompile(`^=+ (.+?) =+$`)
	pytestTotals   = regexp.MustCompile(`^(?:=+ )?((?:no tests (?:ran|collected)|[\d/]+ (?:x?passed|x?failed|skipped|deselected|errors?|warnings?|tests? collected))\b.*) in \d+\.\d\d(?:s| seconds)(?: \(.*\))?(?: =+)?$`)
	pytestSummary  = regexp.MustCompile(`^(PASSED|FAILED|ERROR|XFAIL) (\S.*)`)
	pytestSubtest  = regexp.MustCompile(`SUBFAIL.*? (\S+::.*)`)
	pytestWorker   = regexp.MustCompile(`^\[gw\d+\] (?:\[[ \d%/]+\] )?` + pytestOutcome + ` (.+)`)
	pytestVerbose  = regexp.MustCompile(`^(\S+\.py::[^\s\[]+(?:\[.*?\])?)( .*)?$`)
	pytestEnd      = regexp.MustCompile(`(?:^| )` + pytestOutcome + `(?: \(.*\))?(?: +\[[ \d%/]+\])?$`)
	pytestHeading  = regexp.MustCompile(`^_+ (?:ERROR (?:at \w+ of|collecting) )?(.*[^_ ].*?) _+$`)
	pytestProgress = regexp.MustCompile(`^([.sxXFE]+) +\[ *\d+%\]$`)
)

func (p *pytest) line(line string) {
	if m := pytestTotals.FindStringSubmatch(line); m != nil {
		p.countTotals(m[1])
		p.named.nextRunner()
		p.headings.named.nextRunner()
		p.section = ""
		return
	}
	if strings.HasPrefix(line, "INTERNALERROR> Traceback") {
		p.Unnamed++
	}
	if m := pytestSection.FindStringSubmatch(line); m != nil {
		switch m[1] { // tests print such lines, too
		case "test session starts", "FAILURES", "ERRORS", "PASSES", "XFAILURES", "warnings summary", "short test summary info":
			p.section = m[1]
		}
		return
	}
	switch p.section {
	case "", "test session starts":
		p.whileRunning(line)
	case "FAILURES", "ERRORS":
		if m := pytestHeading.FindStringSubmatch(line); m != nil {
			p.heading(strings.Trim(line, "_ "), m[1])
		}
	case "short test summary info":
		p.summary(line)
	}
}

// heading reads the title of a traceback.
func (p *pytest) heading(title, name string) {
	p.headings.add(Test{Name: name, Outcome: Failed})
	if title == "ERROR at teardown of "+name && p.headings.named.seen["ERROR at setup of "+name] {
		p.named.add(title) // everywhere else, the two errors look alike
	}
	p.headings.named.add(title)
}

// ends adds a test with one of the words of pytestOutcome.
func (p *pytest) ends(name, word, reason string) {
	p.add(Test{Name: name, Outcome: outcomeOf(word), Reason: reason})
	if outcomeOf(word) == Failed {
		p.named.add(word + " " + name)
	}
}

func (p *pytest) whileRunning(line string) {
	if m := pytestWorker.FindStringSubmatch(line); m != nil {
		p.ends(m[2], m[1], "")
		p.running = ""
		return
	}
	if strings.HasPrefix(line, "FAILED ") && strings.Contains(line, ".py::") { // a filter has removed the title
		p.summary(line)
		return
	}
	if m := pytestProgress.FindStringSubmatch(line); m != nil {
		p.progress.count(Passed, strings.Count(m[1], "."))
		p.progress.count(Skipped, strings.Count(m[1], "s"))
	}
	named := pytestVerbose.FindStringSubmatch(line)
	if named != nil {
		p.running = named[1]
		p.add(Test{Name: p.running})
	}
	if p.running == "" {
		return
	}
	if m := pytestEnd.FindStringSubmatch(line); m != nil && (m[0] == line || (named != nil && isOnlyOutcome(named[2], m[0]))) {
		p.ends(p.running, m[1], "")
		p.running = ""
	}
}

// isOnlyOutcome reports whether the rest of a line after a test's name has nothing that the test has printed.
func isOnlyOutcome(rest, outcome string) bool {
	return rest == outcome || strings.HasPrefix(rest, " <- ")
}

func (p *pytest) summary(line string) {
	if m := pytestSummary.FindStringSubmatch(line); m != nil {
		name, reason := cutReason(m[2])
		p.ends(name, m[1], reason)
	} else if m := pytestSubtest.FindStringSubmatch(line); m != nil {
		name, reason := cutReason(m[1])
		p.add(Test{Name: name, Outcome: Failed, Reason: reason})
		p.named.add(line)
	}
}

// cutReason reads "name - reason". The parameters of a test may have such a dash, too.
func cutReason(text string) (name, reason string) {
	name, reason, _ = strings.Cut(text, " - ")
	if strings.Contains(name, "[") {
		var cut bool
		name, reason, cut = strings.Cut(text, "] - ")
		if cut {
			name += "]"
		}
	}
	return name, reason
}

func (p *pytest) end() *Report {
	if len(p.With(Failed)) == 0 {
		p.include(&p.headings)
		p.named.count = p.headings.named.count
	}
	if !p.Counted {
		p.include(&p.progress)
	}
	return p.compared()
}
