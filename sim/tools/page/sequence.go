package page

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// sequence is a sequence diagram of the requests around a fault. It is a grid with a column for the times, and two
// columns for each machine, between which its lifeline runs.
type sequence struct {
	Machines []string
	Rows     []sequenceRow
}

// sequenceRow is an arrow or a fault, between two lines of the grid.
type sequenceRow struct {
	At, Text, Class string
	Left, Right     int
}

// sequenceOf returns the diagram for the violation that a headline is about, or nil.
func sequenceOf(s *story.Story, headline string) *sequence {
	v := violationOf(s, headline)
	if v == nil {
		return nil
	}
	events := story.Sequence(s, v)
	if len(events) == 0 {
		return nil
	}
	d := &sequence{}
	for _, i := range events {
		e := &s.Events[i]
		row := sequenceRow{Text: story.Describe(s, e), Class: "fault", Left: 2, Right: -1}
		if e.Sent != nil {
			row = d.arrow(s, e.Sent)
		}
		row.At = story.Moment(e.AtNs)
		row.Text = timeline.Printable(row.Text)
		d.Rows = append(d.Rows, row)
	}
	return d
}

func (d *sequence) arrow(s *story.Story, m *timeline.Message) sequenceRow {
	from := d.lifeline(s, m.From)
	to := d.lifeline(s, m.To)
	row := sequenceRow{Text: strings.TrimSpace(m.Step.Action() + " " + m.Fate), Class: "arrow", Left: min(from, to), Right: max(from, to)}
	if to <= from {
		row.Class += " back"
	}
	if m.Step.Answer {
		row.Class += " answer"
	}
	if m.Fate != "" {
		row.Class += " hit"
	}
	return row
}

// lifeline returns a machine's line of the grid, and adds the machine if it is new.
func (d *sequence) lifeline(s *story.Story, machine netmodel.Addr) int {
	name := s.Names.Of(machine)
	if !slices.Contains(d.Machines, name) {
		d.Machines = append(d.Machines, name)
	}
	return 3 + 2*slices.Index(d.Machines, name)
}
