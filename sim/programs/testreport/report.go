// Package testreport reads which tests have passed and failed, from JUnit's XML and from the output of pytest,
// unittest, go test, Jest, Mocha, Vitest, node --test and cargo test. It ignores what it does not understand. So that
// such a mistake hides no failure, it compares the failures that it has read with the runner's own totals: see
// Report.Unnamed. The exit code of the runner must count, too.
package testreport

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Outcome is how a test has ended. Of several outcomes of one test, the greatest counts.
type Outcome int

// The outcomes.
const (
	Unfinished Outcome = iota
	Skipped
	Passed
	Failed
)

// Test is a test, or a file or a package that has failed outside of its tests.
type Test struct {
	Name    string
	Outcome Outcome
	Reason  string // one line about a failure, or ""
	Retried bool   // it has passed after a failure
}

// Report is what a runner has said about one execution of a suite.
type Report struct {
	Tests []Test // many runners name only those that fail

	// Counted says that the runner has given totals, so that Passed is 0 only if no test has passed. Without -v, go test
	// counts packages.
	Counted                 bool
	Passed, Skipped, Failed int
	Cached                  bool // go test has repeated an old result
	HidesSkips              bool // go test has named no test, so all may have been skipped
	// Interrupted is the number of tests that JUnit's XML shows as begun, but without a name. pytest writes these.
	Interrupted int

	// Unnamed is how many more failures the runner's totals have than Tests explains.
	Unnamed int
	// Complete says that no failed test can be missing from Tests, because the totals agree with them, or because the
	// runner has died in one of them. So a test that is missing has not run.
	Complete bool

	// Files is the number of JUnit's files that were read.
	Files int
	// Copies counts the passed tests of Jest and Vitest by name. They list several failed tests of one name as one.
	Copies map[string]int

	index map[string]int // of Tests, by name
	named mentions
}

// mentions counts the failures that a runner has listed. One test may have several, such as one in its tear-down.
type mentions struct {
	count int
	seen  map[string]bool // since the last totals; runners repeat a failure in several places
}

func (m *mentions) add(key string) {
	if m.seen[key] || len(m.seen) >= mostTests {
		return
	}
	if m.seen == nil {
		m.seen = map[string]bool{}
	}
	m.seen[key] = true
	m.count++
}

// nextRunner is called between two executions of a runner, whose totals add up.
func (m *mentions) nextRunner() { m.seen = nil }

// compared compares the totals of one runner with the failures that it has listed, and returns the report.
func (r *Report) compared() *Report {
	r.Unnamed += max(r.Failed-r.named.count, 0)
	r.Complete = r.Failed > 0 && r.Unnamed == 0
	return r
}

// filesFailed is called with the number of files that have failed according to the totals.
func (r *Report) filesFailed(totals string, named *mentions) {
	var files Report
	files.countTotals(totals)
	r.Unnamed += max(files.Failed-len(named.seen), 0)
	named.nextRunner()
}

const (
	mostTests   = 100_000
	longestText = 400 // of a name or a reason, in bytes
)

func (r *Report) add(t Test) {
	t.Name = firstLine(t.Name)
	t.Reason = firstLine(t.Reason)
	if i, known := r.index[t.Name]; known {
		old := &r.Tests[i]
		old.Retried = old.Outcome == Failed && t.Outcome == Passed
		old.Outcome = max(old.Outcome, t.Outcome)
		old.Reason = cmp.Or(old.Reason, t.Reason)
		return
	}
	if t.Name == "" || len(r.Tests) >= mostTests {
		return
	}
	if r.index == nil {
		r.index = map[string]int{}
	}
	r.index[t.Name] = len(r.Tests)
	r.Tests = append(r.Tests, t)
}

// addCopy adds a test that has passed, and counts it in Copies.
func (r *Report) addCopy(name string) {
	r.add(Test{Name: name, Outcome: Passed})
	if r.Copies == nil {
		r.Copies = map[string]int{}
	}
	if len(r.Copies) < mostTests {
		r.Copies[firstLine(name)]++
	}
}

// UnnamedSince is Unnamed without the failed tests that share their name with another failed one. An earlier report, in
// which all have passed, shows how many have each name.
func (r *Report) UnnamedSince(passed *Report) int {
	unnamed := r.Unnamed
	for _, t := range r.With(Failed) {
		unnamed -= max(passed.Copies[t.Name]-r.Copies[t.Name]-1, 0)
	}
	return max(unnamed, 0)
}

func (r *Report) count(o Outcome, n int) {
	r.Counted = true
	switch o {
	case Passed:
		r.Passed += n
	case Skipped:
		r.Skipped += n
	case Failed:
		r.Failed += n
	case Unfinished:
	}
}

func (r *Report) include(other *Report) {
	for _, t := range other.Tests {
		r.add(t)
	}
	r.Counted = r.Counted || other.Counted
	r.Cached = r.Cached || other.Cached
	r.HidesSkips = r.HidesSkips || other.HidesSkips
	r.Passed += other.Passed
	r.Skipped += other.Skipped
	r.Failed += other.Failed
	r.Unnamed += other.Unnamed
	if other.Copies != nil {
		r.Copies = other.Copies
	}
	r.Complete = r.Complete || other.Complete
}

func firstLine(text string) string {
	text, _, _ = strings.Cut(strings.TrimSpace(text), "\n")
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), longestText)], ""))
}

// With returns the tests that have an outcome.
func (r *Report) With(o Outcome) []Test {
	return slices.DeleteFunc(slices.Clone(r.Tests), func(t Test) bool { return t.Outcome != o })
}

// HasPassed reports whether the report names this test as passed.
func (r *Report) HasPassed(name string) bool {
	i, known := r.index[name]
	return known && r.Tests[i].Outcome == Passed
}

// separators makes the names of a test in the output and in JUnit's XML alike.
var separators = strings.NewReplacer(".py::", " ", "::", " ", " › ", " ", "/", " ", ".", " ")

// Matcher returns a function that reports whether the name of a test has the pattern as whole words. A * stands for
// any characters.
func Matcher(pattern string) func(name string) bool {
	words := strings.TrimSpace(separators.Replace(strings.TrimSuffix(strings.ToValidUTF8(pattern, "\uFFFD"), ".py")))
	source := strings.ReplaceAll(regexp.QuoteMeta(words), `\*`, `.*`)
	e := regexp.MustCompile(`(^|[^\pL\pN_])` + source + `($|[^\pL\pN_])`)
	return func(name string) bool { return e.MatchString(separators.Replace(name)) }
}
