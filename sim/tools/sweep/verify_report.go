package sweep

import (
	"fmt"
	"io"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// VerifyReport is what sim verify --json prints.
type VerifyReport struct {
	SweepResult
	Schedules []*Verified `json:"schedules"`
}

// Count returns how many schedules have an answer.
func (r *VerifyReport) Count(answer string) (n int) {
	for _, v := range r.Schedules {
		n += oneIf(v.Answer == answer)
	}
	return n
}

// Decide sets the verdict and the exit code.
func (r *VerifyReport) Decide(interrupted bool) {
	switch {
	case r.Count(StillFails) > 0:
		r.SweepResult = SweepResult{Verdict: "FAIL", ExitCode: ExitViolated}
	case interrupted:
		r.SweepResult = SweepResult{Verdict: "STOPPED", ExitCode: ExitInterrupted}
	case r.Count(Unproven) > 0:
		r.SweepResult = SweepResult{Verdict: "NOTHING PROVEN", ExitCode: ExitNothingProven}
	default:
		r.SweepResult = SweepResult{Verdict: "PASS", ExitCode: ExitPassed}
	}
}

// WriteJUnit writes a case for each schedule. One that proves nothing is a failure, too.
func (r *VerifyReport) WriteJUnit(w io.Writer) error {
	suite := junitSuite{Name: "saved failures", Tests: uint64(len(r.Schedules))}
	var wallNs int64
	for _, v := range r.Schedules {
		c := junitCase{Class: "sim.verify", Name: v.File}
		if v.Answer != Passes {
			first, _, _ := strings.Cut(v.String(), "\n")
			c.Failure = &junitFailure{Type: v.Answer, Message: first, Text: v.String()}
			if v.FreshFile != "" {
				c.Failure.Text += "\nschedule: " + v.FreshFile
			}
			suite.Failures++
		}
		suite.Cases = append(suite.Cases, c)
		wallNs += v.WallNs
	}
	all := junitSuites{Name: "sim verify", Tests: suite.Tests, Failures: suite.Failures, Time: fmt.Sprintf("%.3f", float64(wallNs)/1e9), Suites: []junitSuite{suite}}
	return all.write(w)
}

// String returns the answer with its reasons, in a few lines.
func (v *Verified) String() string {
	var lines []string
	switch v.Answer {
	case StillFails:
		lines = v.failureLines()
	case Passes:
		lines = []string{v.countsText()}
		if len(v.Known) > 0 {
			lines = append(lines, "These known failures have occurred, and were taken for other bugs: "+strings.Join(v.Known, ", "))
		}
		if reliesOnClients(&v.Saved) {
			lines = append(lines, "The bug needed rare random choices of the clients. If the clients have changed, the neighbours may miss it.")
		}
	default:
		lines = []string{v.Why}
		if v.Neighbours > 0 {
			lines = append(lines, v.countsText())
		}
		if v.Unreached != "" {
			lines = append(lines, v.Unreached)
		}
	}
	return timeline.Printable(v.Answer + ": " + strings.Join(lines, "\n  "))
}

func (v *Verified) failureLines() []string {
	first, _, _ := strings.Cut(v.Violation.Message, "\n")
	lines := []string{fmt.Sprintf("%s (%s)", Clip(first, keptMessage), v.Violation.Oracle)}
	if v.Neighbours > 0 {
		lines = append(lines, fmt.Sprintf("The saved run does not fail, but neighbour %d does.", v.Neighbours))
	}
	if v.Saved.Recorded() && !v.Same {
		lines = append(lines, fmt.Sprintf("The saved violation was another one: %s (%s)", v.Saved.Message, v.Saved.Oracle))
	}
	if v.Violation.Known != "" {
		lines = append(lines, "It is known as "+v.Violation.Known+", but a saved violation always counts.")
	}
	return lines
}

func (v *Verified) countsText() string {
	nearby := ""
	if v.Nearby > 0 {
		nearby = fmt.Sprintf(" (%d more tried nearby steps)", v.Nearby)
	}
	return fmt.Sprintf("0 of %d neighbours fail, and %d %s%s; %s", v.Neighbours, v.Reached, v.reachedText(), nearby, rateText(&v.Saved))
}

func (v *Verified) reachedText() string {
	if v.AtSteps {
		return "reached the step"
	}
	return "could have failed"
}

func rateText(f *schedule.Failure) string {
	if f.Neighbours == 0 {
		return "the rate with the bug was not measured, so they may all miss it"
	}
	return fmt.Sprintf("with the bug, %d of %d failed", f.Failed, f.Neighbours)
}
