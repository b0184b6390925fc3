package testreport

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
)

type goTest struct {
	Report

	// open has the packages whose last line has yet to come. Only -json mixes them, and says their names earlier.
	open map[string]*goPackage
}

type goPackage struct {
	Report

	partial  string // -json splits long lines
	current  string // the test that prints
	panic    string
	timedOut bool // the list of the running tests has begun
}

var (
	goBegins  = regexp.MustCompile(`^=== (?:RUN|CONT|NAME) +(\S+)$`)
	goEnds    = regexp.MustCompile(`--- (PASS|FAIL|SKIP): (\S+) \([\d.]+s\)$`)
	goLogs    = regexp.MustCompile(`^ +\S+\.go:\d+: `)
	goRunning = regexp.MustCompile(`^\t\t(\S+) \(\S+s\)$`)
	goVerdict = regexp.MustCompile(`^(ok|FAIL|\?) *\t(\S+)\s+([\d(\[].*)$`)
)

func (g *goTest) line(line string) {
	var event struct{ Action, Package, Output string }
	if !strings.HasPrefix(line, "{") || !strings.Contains(line, `"Action"`) || json.Unmarshal([]byte(line), &event) != nil {
		g.text("", line)
		return
	}
	p := g.of(event.Package)
	text, whole := strings.CutSuffix(p.partial+event.Output, "\n")
	p.partial = ""
	if whole {
		g.text(event.Package, text)
	} else {
		p.partial = text[max(0, len(text)-4*longestText):]
	}
}

func (g *goTest) of(key string) *goPackage {
	if g.open == nil {
		g.open = map[string]*goPackage{}
	}
	if g.open[key] == nil {
		g.open[key] = &goPackage{}
	}
	return g.open[key]
}

func (g *goTest) text(key, line string) {
	p := g.of(key)
	m := goVerdict.FindStringSubmatch(line)
	if m == nil {
		p.line(line)
		return
	}
	name := m[2]
	remark := m[3]
	g.Counted = true
	g.Cached = g.Cached || strings.HasPrefix(remark, "(cached)")
	if m[1] == "ok" && len(p.Tests) == 0 && !strings.Contains(remark, "[no tests to run]") {
		g.count(Passed, 1)
	}
	if m[1] == "FAIL" && len(p.With(Failed)) == 0 {
		p.blameUnfinished()
		if len(p.With(Failed)) == 0 {
			g.add(Test{Name: name, Outcome: Failed, Reason: cmp.Or(p.panic, line)})
		}
	}
	g.close(key, name)
}

func (p *goPackage) line(line string) {
	if m := goBegins.FindStringSubmatch(line); m != nil {
		p.current = m[1]
		p.add(Test{Name: p.current})
	} else if m := goEnds.FindStringSubmatch(line); m != nil {
		p.current = m[2]
		p.add(Test{Name: p.current, Outcome: outcomeOf(m[1])})
	} else if m := goRunning.FindStringSubmatch(line); m != nil && p.timedOut {
		p.add(Test{Name: m[1], Outcome: Failed})
	}
	switch {
	case line == "testing: warning: no tests to run":
		p.Counted = true
	case line == "\trunning tests:":
		p.timedOut = true
	case strings.HasPrefix(line, "panic: "):
		p.panic = cmp.Or(p.panic, line)
	case goLogs.MatchString(line):
		if i, known := p.index[p.current]; known { // the last line is most often the error
			p.Tests[i].Reason = firstLine(line)
		}
	}
}

// blameUnfinished fails the tests during which the program has ended.
func (p *goPackage) blameUnfinished() {
	for _, t := range p.With(Unfinished) {
		p.add(Test{Name: t.Name, Outcome: Failed})
	}
}

// close moves the tests of a package to the report. Subtests stand for their parent, unless it has failed without them.
func (g *goTest) close(key, name string) {
	p := g.open[key]
	delete(g.open, key)
	g.Counted = g.Counted || p.Counted
	if p.panic != "" && !p.timedOut && p.current != "" && slices.ContainsFunc(p.With(Unfinished), func(t Test) bool { return t.Name == p.current }) {
		p.add(Test{Name: p.current, Outcome: Failed})
	}
	below := map[string]Outcome{}
	for _, t := range p.Tests {
		for i, c := range t.Name {
			if c == '/' {
				below[t.Name[:i]] = max(below[t.Name[:i]], t.Outcome)
			}
		}
	}
	for _, t := range p.Tests {
		if worst, isParent := below[t.Name]; isParent && (t.Outcome != Failed || worst == Failed) {
			continue
		}
		if name != "" {
			t.Name = name + "." + t.Name
		}
		t.Reason = cmp.Or(t.Reason, p.panic)
		g.add(t)
		if t.Outcome != Failed { // failures have their names, and a retry may take them back
			g.count(t.Outcome, 1)
		}
	}
}

func (g *goTest) end() *Report {
	for _, key := range slices.Sorted(maps.Keys(g.open)) {
		g.close(key, key)
	}
	return &g.Report
}
