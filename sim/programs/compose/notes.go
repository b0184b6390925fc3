package compose

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
)

// rank orders notes by their importance.
type rank int

const (
	blocking  rank = iota // nothing runs until the user acts
	important             // a run may fail, or prove little
	ordinary
	harmless
)

// note says what was not carried over. A text has one note, however many services it concerns.
type note struct {
	rank     rank
	text     string
	items    []string // listed after the text
	services []string // empty if it is about the whole project
}

// add records a note. The service may be empty.
func (f *file) add(r rank, service, text string, items ...string) {
	i := slices.IndexFunc(f.notes, func(n *note) bool { return n.text == text })
	if i < 0 {
		i = len(f.notes)
		f.notes = append(f.notes, &note{rank: r, text: text})
	}
	n := f.notes[i]
	n.items = append(n.items, items...)
	if service != "" && !slices.Contains(n.services, service) {
		n.services = append(n.services, service)
	}
}

func (g *group) note(format string, args ...any) {
	g.file.add(ordinary, g.Name, g.file.format(format, args))
}

// warn adds an important note.
func (g *group) warn(format string, args ...any) {
	g.file.add(important, g.Name, g.file.format(format, args))
}

// format returns the text of a note, without the values of variables.
func (f *file) format(format string, args []any) string {
	var hidden []any
	for _, arg := range args {
		switch arg.(type) {
		case string, error:
			arg = f.hide(fmt.Sprint(arg))
		}
		hidden = append(hidden, arg)
	}
	return fmt.Sprintf(format, hidden...)
}

func (f *file) sortedNotes() []*note {
	return slices.SortedStableFunc(slices.Values(f.notes), func(a, b *note) int { return cmp.Compare(a.rank, b.rank) })
}

// sentence returns the note without its services.
func (n *note) sentence() string {
	if len(n.items) == 0 {
		return oneLine(n.text)
	}
	items := slices.Compact(slices.Sorted(slices.Values(n.items)))
	return oneLine(n.text + ": " + strings.Join(items, ", ") + ".")
}

// line returns the note after the names of at most so many services.
func (n *note) line(most int) string {
	if len(n.services) == 0 {
		return n.sentence()
	}
	names := strings.Join(n.services[:min(len(n.services), most)], ", ")
	if more := len(n.services) - most; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return oneLine(names) + ": " + n.sentence()
}

func (f *file) printNotes(w io.Writer) {
	const mostNames = 3 // the cluster file has all
	for _, n := range f.sortedNotes() {
		fmt.Fprintln(w, "sim:", n.line(mostNames))
	}
}
