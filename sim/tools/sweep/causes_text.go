package sweep

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// The files that SaveCauses writes besides the schedules.
const (
	CausesPage = "causes.html"
	LastSweep  = "last-sweep.json"
)

// SaveCauses writes the smallest schedule of each cause, the page and the report itself into the folder of a sweep's
// artefacts. Without causes, it removes the page and the report of an earlier sweep.
func (r *Report) SaveCauses(dir string) error {
	page, last := filepath.Join(dir, CausesPage), filepath.Join(dir, LastSweep)
	if len(r.Causes) == 0 {
		for _, path := range []string{page, last} {
			if _, err := os.Stat(path); err != nil {
				continue
			}
			if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return nil
	}
	written := map[Job]int{}
	for i := range r.Causes {
		c := &r.Causes[i]
		if c.Schedule == nil {
			continue
		}
		name := "smallest.json"
		if written[c.Smallest]++; written[c.Smallest] > 1 {
			name = fmt.Sprintf("smallest-%d.json", written[c.Smallest])
		}
		path := filepath.Join(dir, fmt.Sprintf("%s-%d", filepath.Base(c.Smallest.Scenario), c.Smallest.Seed), name)
		if err := WriteBytes(path, c.Schedule.JSON()); err != nil {
			return err
		}
		c.Path = path
	}
	return errors.Join(WriteFile(page, r.WriteHTML), WriteFile(last, r.Write))
}

// SeedsText lists the first seeds of some runs, as in "whole 2, 4, 6, 8, 10, ...". It names a scenario where it changes.
func SeedsText(jobs []Job) string {
	var words []string
	for i, job := range jobs[:min(len(jobs), maxFirst)] {
		if i > 0 && job.Scenario == jobs[i-1].Scenario {
			words = append(words, fmt.Sprint(job.Seed))
		} else {
			words = append(words, fmt.Sprintf("%s %d", job.Scenario, job.Seed))
		}
	}
	if len(jobs) > maxFirst {
		words = append(words, "...")
	}
	return strings.Join(words, ", ")
}

// RunsText says in how many runs the cause has shown. An aimed run counts as the run of its seed.
func (c *Cause) RunsText() string { return story.Count(countSeeds(c.Runs), "run") }

// CausesTitle says how many causes the failed runs have.
func (r *Report) CausesTitle() string {
	return fmt.Sprintf("%s of %s, the rarest first", story.Count(len(r.Following(0)), "cause"), story.Count(int(r.Failed), "failed run"))
}

// OutlookText estimates how many further runs will show a cause that the sweep has not seen, or returns "". That is about
// the share of the runs whose cause is in no other run (the Good-Turing estimate).
func (r *Report) OutlookText() string {
	const leastAlone = 3 // fewer say too little
	alone := map[Job]bool{}
	for _, c := range r.Following(0) {
		if countSeeds(c.Runs) == 1 {
			alone[seedOf(c.Runs[0])] = true
		}
	}
	if len(alone) < leastAlone {
		return ""
	}
	return fmt.Sprintf("%d of %d runs have a cause that no other run has, so expect a new cause in about %.2g%% of further runs.",
		len(alone), r.Seeds, min(100*float64(len(alone))/float64(r.Seeds), 99))
}

// NeedsText says what a cause needs, as in "needs power-loss; file data/*.log", or that this is not known. For the
// engine, it begins with the severity.
func (r *Report) NeedsText(c *Cause) string {
	text := "not isolated" // what its runs have in common may be chance
	if c.Effort >= Isolated {
		text = "needs " + c.Needs.String()
	}
	if !r.Programs {
		text = c.Severity + ", " + text
	}
	if c.Follows != 0 {
		return fmt.Sprintf("%s; after cause %d", text, c.Follows)
	}
	if c.Needs.After == "" {
		return text
	}
	var earlier []string
	for i := range r.Causes {
		if o := &r.Causes[i]; o.Number != c.Number && o.Pattern.Promise.Is(c.Needs.After) && slices.ContainsFunc(o.Runs, func(j Job) bool { return j == c.Smallest }) {
			earlier = append(earlier, fmt.Sprint(o.Number))
		}
	}
	if len(earlier) == 0 {
		return text + "; after a known failure"
	}
	return text + "; after cause " + strings.Join(earlier, ", ")
}

// Repeat returns the options of sim run that make the smallest run of a cause.
func (c *Cause) Repeat(quote func(string) string) string {
	if c.Path != "" {
		return "--schedule " + quote(c.Path)
	}
	return fmt.Sprintf("--seed %d --scenario %s", c.Smallest.Seed, quote(c.Smallest.Scenario))
}

// failedTable returns a row for each run with violations.
func (r *Report) failedTable() (head []string, rows [][]string) {
	causes := map[Job][]string{}
	for i := range r.Causes {
		for _, job := range r.Causes[i].Runs {
			causes[job] = append(causes[job], fmt.Sprint(r.Causes[i].Number))
		}
	}
	for n := range r.FailedRuns {
		f := &r.FailedRuns[n]
		var faults []string
		for _, kind := range f.Faults {
			faults = append(faults, kind.Text)
		}
		rows = append(rows, []string{
			SeedsText([]Job{f.Job}), strings.Join(causes[f.Job], ", "), strings.Join(f.knownNames(), ", "), settingsText(f.Settings), strings.Join(faults, ", "),
		})
	}
	return []string{"run", "causes", "known failures", "settings", "faults"}, rows
}

// knownTable returns a row for each known failure.
func (r *Report) knownTable() (head []string, rows [][]string) {
	for i := range r.KnownMatches {
		m := &r.KnownMatches[i]
		rows = append(rows, []string{m.Name, fmt.Sprint(m.Runs), m.Link, m.Warning()})
	}
	return []string{"name", "runs", "link", "warning"}, rows
}

// causeView is a cause on a page.
type causeView struct {
	Number                                 int
	Title, About, Story, Command, Smallest string
	Consequences                           []causeView
}

// causeViews returns the views of Following(number).
func (r *Report) causeViews(number int) (all []causeView) {
	for _, c := range r.Following(number) {
		v := causeView{
			Number: c.Number, Title: c.Signature.String(), Story: strings.TrimRight(c.Story, "\n"),
			About:   fmt.Sprintf("%s (%s); %s", c.RunsText(), SeedsText(c.Runs), r.NeedsText(c)),
			Command: Command("sim", "run", r.File) + " " + c.Repeat(shell.Quote),
		}
		if c.Schedule != nil {
			v.Smallest = strings.TrimSpace(string(c.Schedule.JSON()))
		}
		if number == 0 && c.Number != 0 {
			v.Consequences = r.causeViews(c.Number)
		}
		all = append(all, v)
	}
	return all
}

// text returns the story of a cause with its command, and then those of its consequences.
func (c *causeView) text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%s\n\n%s", c.About, c.Command, c.Story)
	for _, later := range c.Consequences {
		fmt.Fprintf(&b, "\n\nThen %d. %s\n%s", later.Number, later.Title, later.text())
	}
	return b.String()
}

// markdownRuns limits the table of failed runs in Markdown, because CI systems limit the size of a summary.
const markdownRuns = 2000

// causes prints the causes, the known failures and the failed runs.
func (p *Markdown) causes(r *Report) {
	if len(r.Causes) > 0 {
		p.Line("\n## %s", r.CausesTitle())
	}
	if text := r.OutlookText(); text != "" {
		p.Line("\n%s", text)
	}
	views := r.causeViews(0)
	for _, c := range views[:min(len(views), 2*shownKinds)] {
		p.Line("\n### Cause %d\n", c.Number)
		p.block("text", c.Title+"\n"+c.About+"\n"+c.Command+"\n\n"+c.Story)
		if c.Smallest != "" {
			p.Line("<details><summary>The smallest schedule</summary>\n")
			p.block("json", c.Smallest)
			p.Line("</details>")
		}
		for _, later := range c.Consequences[:min(len(c.Consequences), shownKinds)] {
			p.Line("\nThen %d. %s\n\n<details><summary>Its story</summary>\n", later.Number, literally(later.Title))
			p.block("text", later.text())
			p.Line("</details>")
		}
	}
	if more := len(views) - 2*shownKinds; more > 0 {
		p.Line("\n%d more causes are in %s.", more, CausesPage)
	}
	head, rows := r.knownTable()
	p.table("Known failures", head, rows)
	head, rows = r.failedTable()
	if more := len(rows) - markdownRuns; more > 0 {
		rows = append(rows[:markdownRuns], []string{fmt.Sprintf("and %d more", more), "", "", "", ""})
	}
	p.table("Failed runs", head, rows)
}

// causesSuite returns a failed case for each cause, and a skipped one for each known failure that has occurred.
func (r *Report) causesSuite() junitSuite {
	suite := junitSuite{Name: "causes", Failures: uint64(len(r.Following(0)))}
	for i, c := range r.causeViews(0) {
		text := fmt.Sprintf("%s\n\n%s\n", c.text(), c.Smallest)
		suite.Cases = append(suite.Cases, junitCase{
			Class: "sim.causes", Name: fmt.Sprintf("cause %d: %s", c.Number, Clip(c.Title, shownText)),
			Failure: &junitFailure{Type: r.Causes[i].Oracle, Message: c.About, Text: text},
		})
	}
	for _, m := range r.KnownMatches {
		if m.Runs > 0 {
			skipped := &junitSkipped{strings.TrimSpace(fmt.Sprintf("known, in %s %s %s", story.Count(m.Runs, "run"), m.Link, m.Warning()))}
			suite.Cases = append(suite.Cases, junitCase{Class: "sim.known", Name: m.Name, Skipped: skipped})
		}
	}
	suite.Tests = uint64(len(suite.Cases))
	return suite
}
