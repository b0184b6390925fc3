package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const (
	// pageBegin and pageEnd enclose what the command page replaces.
	pageBegin = "<!-- go run ./test/realbugs page writes what follows -->\n"
	pageEnd   = "<!-- end of what it writes -->\n"
)

func (m benchmark) writePage() error {
	_, fresh, err := m.pages()
	if err != nil {
		return err
	}
	return sweep.WriteBytes(m.page, []byte(fresh))
}

// pages returns the page as it is, and as it should be.
func (m benchmark) pages() (saved, fresh string, err error) {
	systems, err := readSystems()
	if err != nil {
		return "", "", err
	}
	text, err := os.ReadFile(m.page)
	if err != nil {
		return "", "", err
	}
	before, rest, _ := strings.Cut(string(text), pageBegin)
	_, after, found := strings.Cut(rest, pageEnd)
	if !found {
		return "", "", fmt.Errorf("%s needs the lines %q and %q", m.page, pageBegin, pageEnd)
	}
	t := tally{count: map[standing]int{}, machines: map[string]bool{}}
	var table strings.Builder
	table.WriteString("\n| system | bug | broken promise | bad release | time to find | shrunk schedule | control |\n|---|---|---|---|---|---|---|\n")
	for _, s := range systems {
		if s.benchmark() != m {
			continue
		}
		for _, b := range s.Bugs {
			row, err := t.row(b)
			if err != nil {
				return "", "", err
			}
			table.WriteString(row)
		}
	}
	lists := section("Why the others are missed", t.lost) + section("Corrections of the reports", t.notes)
	return string(text), before + pageBegin + "\n" + t.score() + table.String() + lists + "\n" + pageEnd + after, nil
}

// tally collects what the page says about all bugs together.
type tally struct {
	bugs        int
	slowest     time.Duration // of the counted finds
	settings    int           // the counted rows that are no defects
	count       map[standing]int
	machines    map[string]bool
	lost, notes []string
}

// row returns the row of a bug, and adds it to the tally.
func (t *tally) row(b *bug) (string, error) {
	r, err := b.result()
	if err != nil {
		return "", err
	}
	shrunk := oneLine(b.Earlier)
	switch run, err := readSchedule(b.schedulePath()); {
	case err == nil:
		shrunk = fmt.Sprintf("[%s](%s)", faultsText(&run), strings.TrimPrefix(filepath.ToSlash(b.schedulePath()), home+"/"))
	case !errors.Is(err, fs.ErrNotExist):
		return "", err
	case r != nil && r.Search.Found: // a find counts only as long as it can be shown
		r = nil
	}
	s, took := t.add(b, r)
	control := ""
	if r != nil && r.Search.Found {
		control = controlText(b, r.Control)
	}
	if s != counted && b.Missed != "" {
		t.lost = append(t.lost, item(b, b.Missed))
	}
	if b.Note != "" {
		t.notes = append(t.notes, item(b, b.Note))
	}
	name := fmt.Sprintf("[%s](%s)", b.ID, b.URL)
	if b.Kind == "setting" {
		name += " (a setting)"
		if s == counted {
			t.settings++
		}
	}
	promise := strings.ReplaceAll(oneLine(b.Promise), "|", `\|`)
	return fmt.Sprintf("| [%s](%[1]s) | %s | %s | %s | %s | %s | %s |\n", b.system.name, name, promise, b.Bad, took, shrunk, control), nil
}

// add counts a bug, and returns its standing and its time to find.
func (t *tally) add(b *bug, r *result) (standing, string) {
	s, why := r.judge(b)
	t.bugs++
	t.count[s]++
	if r == nil {
		return s, why
	}
	took := r.Search.String()
	if r.Search.First != 1 {
		took += fmt.Sprint(" from seed ", r.Search.First)
	}
	if r.Machine != "" {
		t.machines[r.Machine] = true
	}
	if s != counted {
		return s, fmt.Sprintf("**%s** (%s)", why, took)
	}
	t.slowest = max(t.slowest, r.Search.time())
	return s, took
}

func item(b *bug, text string) string {
	return fmt.Sprintf("- **%s %s.** %s\n", b.system.name, b.ID, oneLine(text))
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// faultsText names the kinds of a schedule's faults, in the order in which they first strike.
func faultsText(s *schedule.Schedule) string {
	var kinds []string
	count := map[string]int{}
	for _, f := range s.Faults {
		if count[f.Kind]++; count[f.Kind] == 1 {
			kinds = append(kinds, f.Kind)
		}
	}
	for i, kind := range kinds {
		if count[kind] > 1 {
			kinds[i] = fmt.Sprintf("%d × %s", count[kind], kind)
		}
	}
	if len(kinds) == 0 {
		kinds = []string{"no fault"}
	}
	return story.Count(s.Nodes, "server") + "; " + strings.Join(kinds, ", ")
}

func controlText(b *bug, c *control) string {
	switch {
	case b.Fixed == "":
		return "no fixed release"
	case c == nil:
		return b.Fixed + ": not measured"
	case c.Replayed:
		return b.Fixed + ": the schedule shows the bug there, too"
	case c.Search.Found:
		return fmt.Sprintf("%s: found after %v", b.Fixed, c.Search)
	default:
		return fmt.Sprintf("%s: not in %v", b.Fixed, c.Search)
	}
}

func (t *tally) score() string {
	text := fmt.Sprintf("**%d of %d bugs are found.**", t.count[counted], t.bugs)
	if t.count[counted] > 0 {
		text += fmt.Sprintf(" The slowest find took %.1f minutes of one core.", t.slowest.Minutes())
	}
	var others []string
	for s, what := range []string{unmeasured: "not measured", givenUp: "not found in a short sweep", lost: "missed", unconfirmed: "found, but not confirmed"} {
		if n := t.count[standing(s)]; n > 0 {
			others = append(others, fmt.Sprintf("%d %s", n, what))
		}
	}
	if len(others) > 0 {
		text += " The others: " + strings.Join(others, "; ") + "."
	}
	if t.settings > 0 {
		text += fmt.Sprintf("\nSettings, which are documented behaviour and no defects, account for %d of the finds.", t.settings)
	}
	if len(t.machines) > 0 {
		text += "\nMeasured on " + strings.Join(slices.Sorted(maps.Keys(t.machines)), " and on ") + "."
	}
	return text + "\n"
}

func section(title string, items []string) string {
	if len(items) == 0 {
		return ""
	}
	return "\n### " + title + "\n\n" + strings.Join(items, "")
}
