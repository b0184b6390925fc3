package cli

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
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

// Row adds a row.
func (t *Table) Row(cells ...string) { fmt.Fprintln(t.t, "  "+strings.Join(cells, "\t")) }

// End prints the rows.
func (t *Table) End() {
	_ = t.t.Flush()
	fmt.Fprintln(t.w)
}
