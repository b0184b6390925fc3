package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Title returns a text such as "Tried: faults hit 41 of 44 steps (network 16 of 16, disks 25 of 28)".
func (t *Tried) Title() string {
	text := fmt.Sprintf("Tried: faults hit %d of %s", t.Hit, story.Count(t.Reachable, "step"))
	network, _ := t.byMedium()
	if hit, reachable := countHit(network); reachable > 0 && reachable < t.Reachable {
		text += fmt.Sprintf(" (network %d of %d, disks %d of %d)", hit, reachable, t.Hit-hit, t.Reachable-reachable)
	}
	if t.Aimed > 0 {
		text += fmt.Sprintf(", with %s aimed at steps", story.Count(int(t.Aimed), "further run"))
	}
	return text
}

// Gaps returns a label and a text for each thing that the sweep has not tried. It names at most `most` steps.
func (t *Tried) Gaps(most int) (rows [][]string) {
	missed := slices.DeleteFunc(slices.Clone(t.Steps), func(s TriedStep) bool { return len(s.Hits) > 0 })
	slices.SortStableFunc(missed, func(a, b TriedStep) int {
		return cmp.Or(oneIf(b.Reachable)-oneIf(a.Reachable), oneIf(a.OnDisk())-oneIf(b.OnDisk()), cmp.Compare(b.Runs, a.Runs))
	})
	_, reachable := countHit(missed)
	list := func(label string, steps []TriedStep, room int, rest string) {
		for _, s := range steps[:min(len(steps), room)] {
			rows = append(rows, []string{label, fmt.Sprintf("%s (in %s)", timeline.Printable(s.String()), story.Count(int(s.Runs), "run"))})
		}
		if more := len(steps) - room; more > 0 {
			rows = append(rows, []string{label, story.Count(more, "more step") + rest})
		}
	}
	list("not hit", missed[:reachable], most, "")
	if len(missed) > most {
		most = 0
	}
	list("out of reach", missed[reachable:], most, ": before or after the faults, or where the cluster file permits none")
	return append(rows, t.otherGaps()...)
}

// otherGaps returns the rows of Gaps that name no step.
func (t *Tried) otherGaps() (rows [][]string) {
	var names []string
	for _, s := range t.Servers {
		switch {
		case s.Stopped > 0:
		case s.Stoppable:
			names = append(names, s.Name)
		default:
			names = append(names, s.Name+" (its faults do not permit it)")
		}
	}
	if len(names) > 0 {
		rows = append(rows, []string{"never stopped", timeline.Printable(strings.Join(names, ", "))})
	}
	if t.Truncated {
		rows = append(rows, []string{"not counted", "all steps after the first " + thousands(mostSteps)})
	}
	return rows
}

// stepTable has steps against the outcomes that faults had at any of them.
type stepTable struct {
	Title    string
	Outcomes []string
	Steps    []TriedStep
}

// tables returns the reachable steps of the network and of disks, those with hits first.
func (t *Tried) tables() (all []stepTable) {
	network, disks := t.byMedium()
	for _, table := range []stepTable{{Title: "Steps of the network", Steps: network}, {Title: "Steps of disks", Steps: disks}} {
		table.Steps = slices.DeleteFunc(slices.Clone(table.Steps), func(s TriedStep) bool { return !s.Reachable })
		slices.SortStableFunc(table.Steps, func(a, b TriedStep) int { return oneIf(len(a.Hits) == 0) - oneIf(len(b.Hits) == 0) })
		outcomes := map[string]StepHits{}
		for _, s := range table.Steps {
			maps.Copy(outcomes, s.Hits)
		}
		table.Outcomes = slices.Sorted(maps.Keys(outcomes))
		if len(table.Steps) > 0 {
			all = append(all, table)
		}
	}
	return all
}

// markdownSteps limits each table of steps in Markdown.
const markdownSteps = 200

func (p *Markdown) tried(t *Tried) {
	if t == nil {
		return
	}
	p.Line("\n## %s\n", t.Title())
	for _, gap := range t.Gaps(markdownSteps) {
		p.Line("- %s: %s", gap[0], literally(gap[1]))
	}
	for _, table := range t.tables() {
		var rows [][]string
		for _, s := range table.Steps {
			if len(s.Hits) == 0 {
				continue
			}
			row := []string{s.String()}
			for _, outcome := range table.Outcomes {
				row = append(row, s.Hits[outcome].text())
			}
			rows = append(rows, row)
		}
		if more := len(rows) - markdownSteps; more > 0 {
			rows = append(rows[:markdownSteps], []string{fmt.Sprintf("and %d more", more)})
		}
		p.table(table.Title, append([]string{"step"}, table.Outcomes...), rows)
	}
}

func (h StepHits) text() string {
	switch {
	case h.Failed.Runs > 0:
		return fmt.Sprintf("%d of %d failed (%s)", h.Failed.Runs, h.Failed.Runs+h.Passed.Runs, SeedText(Job(h.Failed.First)))
	case h.Passed.Runs > 0:
		return fmt.Sprintf("%d passed", h.Passed.Runs)
	default:
		return ""
	}
}

// triedView is Tried on a page.
type triedView struct {
	Title       string
	Gaps        [][]string
	Tables      []stepTable
	Unreachable []string
	Runs        []runView // those to which the tables link
}

// runView is a run on a page.
type runView struct {
	Job
	Command string
	Causes  []*Cause
}

func (r *Report) triedView() *triedView {
	t := r.Tried
	if t == nil {
		return nil
	}
	v := &triedView{Title: t.Title(), Gaps: t.otherGaps(), Tables: t.tables()}
	linked := map[Job]bool{}
	for _, s := range t.Steps {
		if !s.Reachable {
			v.Unreachable = append(v.Unreachable, s.String())
		}
		for _, h := range s.Hits {
			linked[Job(h.Passed.First)] = true
			linked[Job(h.Failed.First)] = true
		}
	}
	delete(linked, Job{})
	for _, job := range slices.SortedFunc(maps.Keys(linked), r.compareJobs) {
		run := runView{Job: job, Command: fmt.Sprintf("%s --seed %d --scenario %s --html run.html", Command("sim", "run", r.File), job.Seed, shell.Quote(job.Scenario))}
		for i := range r.Causes {
			if _, has := slices.BinarySearchFunc(r.Causes[i].Runs, job, r.compareJobs); has {
				run.Causes = append(run.Causes, &r.Causes[i])
			}
		}
		v.Runs = append(v.Runs, run)
	}
	return v
}
