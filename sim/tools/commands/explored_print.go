package commands

import (
	"fmt"
	"io"
	"strings"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// printExplored prints which rare situations and faults the runs of a sweep have covered, and how
// much they have probably missed.
func printExplored(w io.Writer, r *sweep.Report) {
	if r.Explored == nil {
		return
	}
	t := NewTable(w, "Explored")
	for _, cells := range r.Explored.Cells() {
		t.Row(cells...)
	}
	t.End()
	if m := r.Matrix(); len(m.Rows) > 0 {
		fmt.Fprintf(w, "%s\n%s\n", sweep.MatrixTitle, matrixText(&m))
	}
}

// printTried prints how many steps faults have hit, and what is left. Where runs have failed, their causes get the room.
func printTried(w io.Writer, r *sweep.Report, all bool) {
	if r.Tried == nil {
		return
	}
	most := 12
	if all {
		most = len(r.Tried.Steps)
	} else if r.Failed > 0 {
		most = 3
	}
	t := NewTable(w, r.Tried.Title())
	for _, cells := range r.Tried.Gaps(most) {
		t.Row(cells...)
	}
	t.End()
}

// matrixText returns a table as lines of text, with a row for each kind of fault and a column for
// each protocol phase. A dot means that no such fault happened in that phase.
func matrixText(m *sweep.Matrix) string {
	lines := [][]string{{""}, {""}}
	for _, phase := range m.Phases {
		// A long name takes two lines, so that the table is narrower.
		upper, lower, two := strings.Cut(phase, "-")
		if !two {
			upper, lower = "", phase
		}
		lines[0], lines[1] = append(lines[0], upper), append(lines[1], lower)
	}
	for _, row := range m.Rows {
		cells := []string{row.Kind}
		for _, n := range row.Counts {
			if n.Runs == 0 {
				cells = append(cells, ".")
			} else {
				cells = append(cells, fmt.Sprint(n.Runs))
			}
		}
		lines = append(lines, cells)
	}
	width := make([]int, len(lines[0]))
	for _, cells := range lines {
		for i, cell := range cells {
			width[i] = max(width[i], len(cell))
		}
	}
	var b strings.Builder
	for _, cells := range lines {
		fmt.Fprintf(&b, "  %-*s", width[0], cells[0])
		for i, cell := range cells[1:] {
			fmt.Fprintf(&b, "  %*s", width[i+1], cell)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
