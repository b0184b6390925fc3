package commands

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Table prints a title and rows of aligned columns, then an empty line.
type Table struct {
	w io.Writer
	t *tabwriter.Writer
}

// NewTable prints the title, unless it is empty, and returns the table.
func NewTable(w io.Writer, title string) *Table {
	if title != "" {
		fmt.Fprintln(w, title)
	}
	return &Table{w, tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)}
}

// Row adds a row. A cell may have the text of a user, which must neither control the terminal nor break the table.
func (t *Table) Row(cells ...string) {
	plain := make([]string, len(cells))
	for i, cell := range cells {
		plain[i] = withinCell.Replace(timeline.Printable(cell))
	}
	fmt.Fprintln(t.t, "  "+strings.Join(plain, "\t"))
}

var withinCell = strings.NewReplacer("\n", " ", "\t", " ")

// End prints the rows.
func (t *Table) End() {
	_ = t.t.Flush()
	fmt.Fprintln(t.w)
}
