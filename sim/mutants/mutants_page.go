package mutants

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// mutantsHead is the head of the table that MutantsPage writes.
const mutantsHead = "| id | planted bug | oracle | scenario | seeds |\n|---|---|---|---|---|\n"

// MutantsPage returns a Markdown page with a table of all mutants. If the parameter `page` already
// has such a table, only the table is replaced. The column "seeds" shows how many seeds were needed
// to find a bug. The number comes from `catches`. For bugs that were not tried this time, it is
// copied from `page`.
func MutantsPage(page []byte, mutants []Mutant, catches []*Catch) []byte {
	before, rest, found := cutTable(page)
	if !found && len(page) == 0 {
		before = "# Planted bugs\n\n"
	}
	seeds, after := mutantsSeeds(rest)
	for _, c := range catches {
		switch {
		case c.Found:
			seeds[c.ID] = fmt.Sprint(c.Seed)
		case c.Unusable != "":
			seeds[c.ID] = "does not build"
		default:
			seeds[c.ID] = fmt.Sprintf("not found in %d", c.Seeds)
		}
	}
	var p sweep.Markdown
	p.Text.WriteString(before + mutantsHead)
	for i := range mutants {
		m := &mutants[i]
		p.Row(m.ID, m.About, m.Oracle, m.Scenario, seeds[m.ID])
	}
	p.Text.WriteString(after)
	return []byte(p.Text.String())
}

// cutTable returns the text before the head of the table, and the text after the head, which begins
// with the rows.
func cutTable(page []byte) (before, rows string, found bool) {
	return strings.Cut(withLF(page), mutantsHead)
}

// withLF returns the text of a page. Lines that end with CRLF, as on Windows, end with LF in the result.
func withLF(page []byte) string { return strings.ReplaceAll(string(page), "\r\n", "\n") }

// KnownSeeds reads a page that MutantsPage has written. For each planted bug that was found, the
// result maps the id of the bug to the seed that found it.
func KnownSeeds(page []byte) map[string]uint64 {
	known := map[string]uint64{}
	_, rows, _ := cutTable(page)
	seeds, _ := mutantsSeeds(rows)
	for id, cell := range seeds {
		if seed, err := strconv.ParseUint(cell, 10, 64); err == nil {
			known[id] = seed
		}
	}
	return known
}

// mutantsSeeds reads the rows of a table that MutantsPage has written. The result `seeds` maps the id
// of each planted bug to the last cell of its row. The result `after` is the text after the table.
func mutantsSeeds(rows string) (seeds map[string]string, after string) {
	seeds = map[string]string{}
	for strings.HasPrefix(rows, "| ") {
		var row string
		row, rows, _ = strings.Cut(rows, "\n")
		cells := strings.Split(strings.Trim(row, "| "), " | ")
		if len(cells) == 5 {
			seeds[cells[0]] = cells[4]
		}
	}
	return seeds, rows
}
