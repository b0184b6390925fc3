package timeline

import (
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/netmodel"
)

// Names has the names of the machines in a run of programs. In other runs it is empty.
type Names struct {
	Machines []string // those that may fail, in the order of their ids
	Clients  []string // those that never fail
}

// Of returns the name of a machine. If it has none, this is "node 1" or "client 0".
func (n Names) Of(a netmodel.Addr) string {
	names, i := n.Machines, int(a)-1
	if a >= netmodel.ClientBase {
		names, i = n.Clients, int(a-netmodel.ClientBase)
	}
	if i < 0 || i >= len(names) {
		return a.String()
	}
	return names[i]
}

// List returns the names of several machines, such as "a, b and c". If these are all of many, it only says so.
func (n Names) List(ids []uint64) string {
	if len(ids) == len(n.Machines) && len(ids) > 9 {
		return fmt.Sprintf("all %d machines", len(ids))
	}
	var names []string
	for _, id := range ids {
		names = append(names, n.Of(netmodel.Addr(id)))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// NotesOfPrograms is like Notes, for a run of programs with these names.
func NotesOfPrograms(marks []Mark, names Names) []Note {
	all := make([]Note, 0, len(marks))
	for i := range marks {
		m := &marks[i]
		n := Note{AtNs: m.AtNs, Text: m.OfProgram()}
		switch m.Kind {
		case MarkFault, MarkDamage:
			n.Sign = "!"
		case MarkOver:
			n.Sign = "<"
		case MarkLogged:
			n.Text = names.Of(netmodel.Addr(m.Node)) + ": " + n.Text
		default:
			if m.Node != 0 {
				n.Text = names.Of(netmodel.Addr(m.Node)) + " " + n.Text
			}
		}
		all = append(all, n)
	}
	return all
}

// ConnectsTo begins the text of a MarkConnection if the connection was opened. The address follows.
const ConnectsTo = "connects to "

// These begin the texts of the MarkConnection marks that say what a fault has done.
const (
	CannotLookUp = "cannot look up "
	ReturnsAt    = "returns with the address "
	LosesIdle    = "loses an idle connection to "
)

// OldAddressOf comes before a machine's name in a MarkConnection about an address that the machine has left.
const OldAddressOf = "the old address of "

// OfProgram describes a mark of a run of programs. If the mark has a machine, the text continues a sentence that
// begins with its name, or is a line of its log.
func (m *Mark) OfProgram() string {
	switch m.Kind {
	case MarkLoad:
		return "the clients start"
	case MarkServes:
		if m.Term > 0 {
			return fmt.Sprintf("restarts (process %d)", m.Term+1)
		}
		return "starts"
	case MarkStopped:
		switch {
		case m.Text == "":
			return "exits"
		case strings.HasPrefix(m.Text, "exits "), strings.HasPrefix(m.Text, "exits, "):
			return Printable(m.Text)
		default:
			return "exits: " + Printable(m.Text)
		}
	case MarkHealed:
		return "all faults are over"
	case MarkConverged:
		return "all clients and final checks have finished"
	case MarkLogged:
		return Plain(m.Text)
	default:
		return Printable(m.Text)
	}
}
