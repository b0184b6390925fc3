package sweep

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"
)

type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Name     string       `xml:"name,attr"`
		Tests    uint64       `xml:"tests,attr"`
		Failures uint64       `xml:"failures,attr"`
		Time     string       `xml:"time,attr"` // duration in seconds
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    uint64      `xml:"tests,attr"`
		Failures uint64      `xml:"failures,attr"`
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Failure *junitFailure `xml:"failure"`
		Skipped *junitSkipped `xml:"skipped"`
	}
	junitSkipped struct {
		Message string `xml:"message,attr"`
	}
	junitFailure struct {
		Type    string `xml:"type,attr"`
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// junitCases limits the size of a JUnit file. If a report has more runs than this, the file has
// cases only for the failed runs.
const junitCases = 10_000

// WriteJUnit writes the report as JUnit XML, with a suite for each scenario and a case for
// each seed. A further suite has the causes and the known failures, which the totals do not count. If the sweep fails
// although no run has, a last suite says why.
func (r *Report) WriteJUnit(w io.Writer) error {
	suites := make([]junitSuite, len(r.Scenarios))
	for i, name := range r.Scenarios {
		suites[i].Name = name
	}
	each := uint64(len(r.Scenarios))
	for _, span := range r.Done {
		for n := span[0]; n < span[1]; n++ {
			suites[n%each].Tests++
		}
	}
	failed := make(map[uint64]*Failure, len(r.Failures))
	for i := range r.Failures {
		f := &r.Failures[i]
		failed[r.number(f.Job)] = f
		suites[r.number(f.Job)%each].Failures++
	}
	for _, span := range r.Done {
		for n := span[0]; n < span[1]; n++ {
			if f := failed[n]; f != nil || r.Seeds <= junitCases {
				s := &suites[n%each]
				s.Cases = append(s.Cases, junitCaseOf(r.job(n), f))
			}
		}
	}
	if causes := r.causesSuite(); causes.Tests > 0 {
		suites = append(suites, causes)
	}
	all := junitSuites{Name: "sim sweep", Tests: r.Seeds, Failures: r.Failed, Time: fmt.Sprintf("%.3f", float64(r.ElapsedNs)/1e9), Suites: suites}
	if r.Tolerates() {
		all.skipFailures()
	}
	if result := r.result(); result.ExitCode != ExitPassed && all.Failures == 0 {
		failure := &junitFailure{Type: result.Verdict, Message: r.headline(), Text: strings.Join(result.Untested, "\n")}
		cases := []junitCase{{Class: "sim.sweep", Name: "result", Failure: failure}}
		all.Suites = append(all.Suites, junitSuite{Name: "sweep", Tests: 1, Failures: 1, Cases: cases})
		all.Tests++
		all.Failures++
	}
	return all.write(w)
}

// skipFailures turns the failed cases into skipped ones, because CI systems fail a job for a failed case.
func (all *junitSuites) skipFailures() {
	all.Failures = 0
	for i := range all.Suites {
		s := &all.Suites[i]
		s.Failures = 0
		for j := range s.Cases {
			if c := &s.Cases[j]; c.Failure != nil {
				c.Skipped = &junitSkipped{"a rare minor failure of " + c.Failure.Type + ": " + c.Failure.Message}
				c.Failure = nil
			}
		}
	}
}

func (all *junitSuites) write(w io.Writer) error {
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(all); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

func junitCaseOf(job Job, f *Failure) junitCase {
	c := junitCase{Class: "sim." + job.Scenario, Name: fmt.Sprintf("seed %d", job.Seed)}
	if f != nil {
		c.Failure = &junitFailure{
			Type: f.Oracle, Message: f.Message,
			Text: fmt.Sprintf("%s: %s\nschedule: %s\n", f.Oracle, f.Message, f.Schedule),
		}
		if f.Job != job {
			c.Failure.Text += "The run that has failed is " + SeedText(f.Job) + ".\n"
		}
	}
	return c
}
