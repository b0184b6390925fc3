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
	timedOut bool            // the list of the running tests has begun
	paused   map[string]bool // parallel tests that wait for their turn
	noTests  bool            // -run has matched no test, or only parents of the wanted ones
	ended    bool            // the program has printed its verdict, so it has not died
	blamed   int             // the tests during which it has died
}

var (
	goBegins  = regexp.MustCompile(`^=== (?:RUN|CONT|NAME) +(\S+)$`)
	goPauses  = regexp.MustCompile(`^=== PAUSE +(\S+)$`)
	goEnds    = regexp.MustCompile(`--- (PASS|FAIL|SKIP): (\S+) \([\d.]+s\)$`)
	goLogs    = regexp.MustCompile(`^ +\S+\.go:\d+: `)
	goRunning = regexp.MustCompile(`^\t\t(\S+) \(\S+s\)$`)
	goVerdict = regexp.MustCompile(`^(ok|FAIL|\?) *\t(\S+)\s+([\d(\[].*)$`)
)

func (g *goTest) line(line string) {
	var event struct{ Action, Package, Test, Output string }
	if !strings.HasPrefix(line, "{") || !strings.Contains(line, `"Action"`) || json.Unmarshal([]byte(line), &event) != nil {
		g.text("", line)
		return
	}
	p := g.of(event.Package)
	if o := outcomeOf(event.Action); o != Unfinished && event.Test != "" {
		p.add(Test{Name: event.Test, Outcome: o})
	}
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
		g.open[key] = &goPackage{paused: map[string]bool{}}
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
	p.noTests = p.noTests || strings.Contains(remark, "[no tests to run]")
	if m[1] == "ok" && len(p.Tests) == 0 && !p.noTests {
		g.count(Passed, 1)
		g.HidesSkips = true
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
		delete(p.paused, p.current)
	} else if m := goPauses.FindStringSubmatch(line); m != nil {
		p.paused[m[1]] = true
	} else if m := goEnds.FindStringSubmatch(line); m != nil {
		p.current = m[2]
		p.add(Test{Name: p.current, Outcome: outcomeOf(m[1])})
	} else if m := goRunning.FindStringSubmatch(line); m != nil && p.timedOut {
		p.add(Test{Name: m[1], Outcome: Failed})
	}
	switch {
	case line == "testing: warning: no tests to run":
		p.Counted = true
		p.noTests = true
	case line == "PASS" || line == "FAIL":
		p.ended = true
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
	waiting := p.waitingParents()
	for _, t := range p.With(Unfinished) {
		if !p.paused[t.Name] && !waiting[t.Name] {
			p.add(Test{Name: t.Name, Outcome: Failed})
			p.blamed++
		}
	}
}

// waitingParents returns the tests that wait for an unfinished subtest. A paused subtest counts only if some test runs,
// because otherwise its parent is still in its own code.
func (p *goPackage) waitingParents() map[string]bool {
	unfinished := p.With(Unfinished)
	ofAny := map[string]bool{}
	ofRunning := map[string]bool{}
	for _, t := range unfinished {
		for _, parent := range parentsOf(t.Name) {
			ofAny[parent] = true
			ofRunning[parent] = ofRunning[parent] || !p.paused[t.Name]
		}
	}
	if p.blamed > 0 || slices.ContainsFunc(unfinished, func(t Test) bool {
		return !p.paused[t.Name] && !ofAny[t.Name]
	}) {
		return ofAny
	}
	return ofRunning
}

func parentsOf(name string) (parents []string) {
	for i, c := range name {
		if c == '/' {
			parents = append(parents, name[:i])
		}
	}
	return parents
}

// close moves the tests of a package to the report. Subtests stand for their parent, unless it has failed or hangs
// without them. A paused test has not begun.
func (g *goTest) close(key, name string) {
	p := g.open[key]
	delete(g.open, key)
	g.Counted = g.Counted || p.Counted
	if p.panic != "" && !p.timedOut && p.current != "" && slices.ContainsFunc(p.With(Unfinished), func(t Test) bool { return t.Name == p.current }) {
		p.add(Test{Name: p.current, Outcome: Failed})
	}
	g.Complete = g.Complete || (!p.ended && len(p.Tests) > 0 && (p.panic != "" || len(p.With(Unfinished))+p.blamed > 0))
	below := map[string]Outcome{}
	waiting := p.waitingParents()
	for _, t := range p.Tests {
		for _, parent := range parentsOf(t.Name) {
			below[parent] = max(below[parent], t.Outcome)
		}
	}
	for _, t := range p.Tests {
		worst, isParent := below[t.Name]
		switch {
		case t.Outcome == Unfinished && (p.paused[t.Name] || waiting[t.Name]):
			continue
		case t.Outcome == Passed && p.noTests:
			continue
		case isParent && t.Outcome != Unfinished && (t.Outcome != Failed || worst == Failed):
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
