package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/internal/sim/tools/story"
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
	return explore.WriteBytes(m.page, []byte(fresh))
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
	var tables strings.Builder
	for _, s := range systems {
		if s.benchmark() != m {
			continue
		}
		if len(s.Bugs) > 0 {
			fmt.Fprintf(&tables, "\n### [%s](%[1]s)\n\n| bug | broken promise | bad release | time to find | shrunk schedule | control |\n|---|---|---|---|---|---|\n", s.name)
		}
		for _, b := range s.Bugs {
			row, err := t.row(b)
			if err != nil {
				return "", "", err
			}
			tables.WriteString(row)
		}
	}
	lists := section("Why the others are missed", t.lost) + section("Corrections of the reports", t.notes)
	return string(text), before + pageBegin + "\n" + t.score(m.budget) + tables.String() + lists + "\n" + pageEnd + after, nil
}

// tally collects what the page says about all bugs together.
type tally struct {
	bugs, quick int
	earlier     int // the bugs that only earlier clients or simulators have found
	settings    int // the counted rows that are no defects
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
	stale, err := isStale(b.schedulePath())
	if err != nil {
		return "", err
	}
	s, took := t.add(b, r, stale)
	shrunk, control := "", ""
	if r != nil && r.Search.Found {
		run, err := readSchedule(b.schedulePath())
		if err != nil {
			return "", err
		}
		shrunk, control = fmt.Sprintf("[%s](%s)", faultsText(&run), strings.TrimPrefix(filepath.ToSlash(b.schedulePath()), home+"/")), controlText(b, r.Control)
		if stale {
			shrunk = "**stale:** " + shrunk
		}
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
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s |\n", name, promise, b.Bad, took, shrunk, control), nil
}

// add counts a bug, and returns its standing and its time to find. An earlier result has its date.
func (t *tally) add(b *bug, r *result, stale bool) (standing, string) {
	s, why := r.judge(b)
	t.bugs++
	if r == nil {
		t.count[s]++
		return s, why
	}
	took := r.Search.String()
	if r.Search.First != 1 {
		took += fmt.Sprint(" from seed ", r.Search.First)
	}
	if s != counted {
		took = fmt.Sprintf("**%s** (%s)", why, took)
	}
	earlier := stale || r.MissedSince != nil
	if earlier {
		took = fmt.Sprintf("on %s: %s", r.Date, took)
	} else {
		t.machines[r.Machine+", "+r.Date] = true
	}
	if r.MissedSince != nil {
		took = fmt.Sprintf("not in %v; %s", r.MissedSince, took)
	}
	if s == counted && earlier {
		t.earlier++
		return s, took
	}
	t.count[s]++
	if s == counted && r.Search.time() <= quick {
		t.quick++
	}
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

func (t *tally) score(budget time.Duration) string {
	text := fmt.Sprintf("**%d of %d bugs are found** within %.0f minutes of one core each, and %d of these within %.0f.", t.count[counted], t.bugs, budget.Minutes(), t.quick, quick.Minutes())
	var others []string
	if t.earlier > 0 {
		others = append(others, fmt.Sprintf("%d found only by [an earlier version](README.md#stale-schedules)", t.earlier))
	}
	for s, what := range []string{unmeasured: "not measured", givenUp: "not found in a shorter sweep", lost: "missed", unconfirmed: "found, but not confirmed"} {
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
