package commands

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Limits of what a sweep prints without --verbose. The page has everything.
const (
	twoScreens   = 100 // lines of the whole output
	leastLines   = 40  // for the causes, however long the rest is
	openingLines = 3   // of a story; they say what broke, which faults it needs, and what they did
	widestLine   = 160 // characters
)

// The forms of a cause, from the shortest.
const (
	oneLine = iota
	withOpening
	withStory
)

// printCauses prints the causes in about the given number of lines. The rare ones get the most room.
func printCauses(w io.Writer, r *sweep.Report, f *sweepOutput, room int) {
	causes := r.Following(0)
	texts := make([][]string, len(causes))
	used := 0
	grow := func(i, form int) {
		lines := slices.Concat(causeLines(r, causes[i], form, f.verbose), consequenceLines(r, causes[i], f.verbose))
		if form == withStory {
			lines = append(lines, "")
		}
		if more := len(lines) - len(texts[i]); used+more <= room || f.verbose || form == oneLine {
			texts[i], used = lines, used+more
		}
	}
	for form := oneLine; form <= withStory; form++ {
		for i := range causes {
			grow(i, form)
		}
	}
	fmt.Fprintln(w, r.CausesTitle())
	lines := slices.Concat(texts...)
	fmt.Fprintf(w, "%s\n\n", strings.TrimRight(timeline.Printable(strings.Join(lines, "\n")), "\n"))
	if text := r.OutlookText(); text != "" {
		fmt.Fprintln(w, text)
	}
	if f.saved {
		fmt.Fprintf(w, "All stories, and a table of the failed runs: %s\n", filepath.Join(f.artefacts, sweep.CausesPage))
	}
	if f.saved && r.File != "" {
		fmt.Fprintf(w, "To keep a cause as a test, before you fix it: %s NUMBER%s\n", sweep.Command(program(), "keep", r.File), f.artefactsOption())
		fmt.Fprintf(w, "To count a cause apart from now on: %s NUMBER --reason TEXT%s\n", sweep.Command(program(), "known", r.File), f.artefactsOption())
	}
}

func (f *sweepOutput) artefactsOption() string {
	if f.artefacts == usualArtefacts {
		return ""
	}
	return " --artefacts " + quote(f.artefacts)
}

// causeLines returns the lines of a cause.
func causeLines(r *sweep.Report, c *sweep.Cause, form int, wide bool) []string {
	head := fmt.Sprintf("%3d. %s", c.Number, c.RunsText())
	where := c.Path
	if where == "" {
		where = sweep.SeedsText([]sweep.Job{c.Smallest})
	}
	if form == oneLine {
		return []string{fmt.Sprintf("%s: %s; %s: %s", head, sweep.Clip(c.Message, widestLine), r.NeedsText(c), where)}
	}
	lines := []string{fmt.Sprintf("%s (%s), %s: %s", head, sweep.SeedsText(c.Runs), r.NeedsText(c), where)}
	told := strings.Split(strings.TrimRight(c.Story, "\n"), "\n")
	if _, calls, panics := strings.Cut(c.Message, ", in "); panics && c.Pattern.Function.Words != "" {
		told[0] += ", in " + calls
	}
	for i, line := range told {
		if form == withOpening && i == openingLines {
			break
		}
		if !wide && i >= openingLines {
			line = sweep.Clip(line, widestLine)
		}
		lines = append(lines, strings.TrimRight("     "+line, " "))
	}
	return lines
}

// consequenceLines returns a line for each consequence of a cause, or with `all` its story.
func consequenceLines(r *sweep.Report, cause *sweep.Cause, all bool) (lines []string) {
	const most = 8
	later := r.Following(cause.Number)
	for i, c := range later {
		if all {
			lines = append(lines, "", "     then "+strings.TrimLeft(strings.Join(causeLines(r, c, withStory, true), "\n     "), " "))
			continue
		}
		if i == most {
			return append(lines, fmt.Sprintf("     and %d more, which --verbose shows", len(later)-i))
		}
		where := cmp.Or(c.Path, sweep.SeedsText([]sweep.Job{c.Smallest}))
		lines = append(lines, fmt.Sprintf("     then %d. %s: %s: %s", c.Number, c.RunsText(),
			sweep.Clip(c.Message, widestLine), where))
	}
	return lines
}

// printKnown prints how often each known failure has occurred. Unless all is set, those that have not share a line.
func printKnown(w io.Writer, r *sweep.Report, all bool) {
	if len(r.KnownMatches) == 0 {
		return
	}
	t := NewTable(w, "Known failures, which do not fail the sweep")
	var idle []string
	for _, m := range r.KnownMatches {
		switch more := strings.TrimSpace(m.Link + " " + m.Warning()); {
		case m.Runs == 0 && !all:
			idle = append(idle, m.Name)
		case more == "":
			t.Row(m.Name, story.Count(m.Runs, "run"))
		default:
			t.Row(m.Name, story.Count(m.Runs, "run")+"   "+more)
		}
	}
	if len(idle) > 0 && r.Shard.Of <= 1 { // another shard may have them
		t.Row("matching no run of this sweep: " + strings.Join(idle, ", "))
	}
	t.End()
}
