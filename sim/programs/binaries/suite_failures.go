//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/programs/testreport"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// failure is one thing that is wrong with an execution of a suite.
type failure struct {
	test    string // empty if it concerns the whole suite
	what    string // continues a sentence that begins with the client's name
	reason  string
	details string
	// unexplained marks a failure of the runner that none of its tests accounts for. It may hide that of any test.
	unexplained bool
}

// text leaves the reason to a second line, because the first one tells causes apart.
func (f *failure) text(when string) string {
	head := strings.TrimSpace(f.what + " " + when)
	if before, after, has := strings.Cut(f.what, ": "); has && f.test == "" {
		head = strings.TrimSpace(before+" "+when) + ": " + after
	}
	return strings.TrimSpace(head + "\n" + f.reason)
}

func failuresOf(verb string, tests []testreport.Test) (all []failure) {
	for _, t := range tests {
		all = append(all, failure{test: t.Name, what: verb + runs.TheTest + t.Name + `"`, reason: t.Reason})
	}
	return all
}

// xmlFiles returns when each XML file of the machine's disk was last changed.
func (m *machine) xmlFiles() map[string]time.Time {
	disk := m.rules.Device()
	all := map[string]time.Time{}
	for _, name := range disk.Files() {
		if inode, exists := disk.Lookup(name); exists && strings.EqualFold(path.Ext(name), ".xml") {
			all[name] = inode.Info().Stamp.Time
		}
	}
	return all
}

// testReport returns what a client that has ended has said about its tests. Files that it has not changed do not count.
func (p *process) testReport() *testreport.Report {
	const mostBytes = 64 << 20
	disk := p.m.rules.Device()
	files := p.m.xmlFiles()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !files[name].Equal(p.oldXML[name]) && disk.Size(name) <= mostBytes {
			text, _ := disk.ReadRaw(name)
			p.tests.JUnit(text)
		}
	}
	return p.tests.Report()
}

// namedEnds returns an end for each failed test of a client that runs once, or else the end itself.
func (p *process) namedEnds(e rules.End) (all []rules.End) {
	if p.tests == nil || e.Kind == rules.Succeeded {
		return []rules.End{e}
	}
	for _, f := range failuresOf("fails", p.testReport().With(testreport.Failed)) {
		all = append(all, rules.End{Kind: rules.Failed, How: f.text(""), Details: e.Details})
	}
	if len(all) == 0 || e.Kind != rules.Failed {
		all = append(all, e)
	}
	return all
}

// failuresAt judges a repetition. The exit code 0 is not enough: a pipe hides the runner's own, and many suites skip the
// tests whose server they cannot reach.
func (x *repetition) failuresAt(e rules.End) []failure {
	succeeded := e.Kind == rules.Succeeded
	switch {
	case x.resetting:
		return []failure{{what: "cannot reset its data: the command " + e.How}}
	case x.s.Load && succeeded:
		return nil
	}
	report := x.report
	failed := report.With(testreport.Failed)
	all := failuresOf("fails", slices.DeleteFunc(slices.Clone(failed), func(t testreport.Test) bool { return succeeded && t.Retried }))
	switch unfinished := x.unfinished(); {
	case x.stopped && len(unfinished) > 0:
		all = append(all, failuresOf("does not finish", unfinished)...)
	case x.stopped:
		all = append(all, failure{what: e.How, reason: x.suspects()})
	case !succeeded && len(all) == 0 && len(unfinished) > 0: // as after log.Fatal
		all = append(failuresOf("does not finish", unfinished), failure{what: e.How})
	case !succeeded && (len(all) == 0 || !x.isThatOfFailedTests(e)):
		all = append(all, failure{what: e.How, unexplained: true})
	case len(failed) == 0 && report.Failed > 0:
		all = append(all, failure{
			what: "has failed tests", reason: "Its output does not name them." + askForJUnit,
			unexplained: true,
		})
	}
	if first := x.s.first; first != nil {
		skipped := slices.DeleteFunc(report.With(testreport.Skipped), func(t testreport.Test) bool { return !first.report.HasPassed(t.Name) })
		all = append(all, failuresOf("skips", skipped)...)
	}
	if len(all) > 0 {
		return all
	}
	return x.omissions()
}

// unfinished returns the tests that an interrupted repetition is known to have been running. pytest's JUnit has such a test
// without its name. If it is the only one, and the others have the same order as in the first repetition, it is the next one.
func (x *repetition) unfinished() []testreport.Test {
	named := x.report.With(testreport.Unfinished)
	if len(named) > 0 || x.s.first == nil || x.report.Interrupted != 1 {
		return named
	}
	all := x.s.first.report.Tests
	n := len(x.report.Tests)
	if n < len(all) && slices.EqualFunc(all[:n], x.report.Tests, func(a, b testreport.Test) bool { return a.Name == b.Name }) {
		return all[n : n+1]
	}
	return nil
}

// suspects says which tests may be the one that hangs, if the runner has not named it.
func (x *repetition) suspects() string {
	const mostNamed = 5
	if x.s.first == nil || !x.report.Counted {
		return ""
	}
	var names []string
	for _, t := range x.s.first.report.With(testreport.Passed) {
		if !x.report.HasPassed(t.Name) {
			names = append(names, t.Name)
		}
	}
	if len(names) > mostNamed {
		names = append(names[:mostNamed], fmt.Sprintf("and %d more", len(names)-mostNamed))
	}
	if len(names) == 0 {
		return ""
	}
	return "Its runner does not say which test hangs. These have not passed: " + strings.Join(names, ", ") + "."
}

// omissions returns a failure if a repetition has succeeded without running its tests.
func (x *repetition) omissions() []failure {
	report := x.report
	switch first := x.s.first; {
	case report.Cached:
		return []failure{{what: "takes its results from a cache", reason: "Give go test the flag -count=1."}}
	case report.Counted && report.Passed == 0:
		return []failure{{what: "runs no test", reason: fmt.Sprintf("It has skipped %d.", report.Skipped)}}
	case first != nil && report.Passed < first.report.Passed:
		return []failure{{what: "runs fewer tests", reason: fmt.Sprintf("At first %d have passed, and now %d.", first.report.Passed, report.Passed)}}
	}
	return nil
}
