package timeline

import (
	"fmt"
	"strings"
)

// Note is one line of the timeline, written for people.
type Note struct {
	AtNs int64  `json:"atNs"`
	Sign string `json:"sign"` // "!" if a fault begins, "<" if one ends, "" for other events
	Text string `json:"text"` // may have several lines, for example if it contains a stack trace
}

// Notes describes the events of the timeline in words. Events that belong together share a line.
// The first start of a node has no line of its own: a single line says that all nodes serve and the
// load begins.
func Notes(marks []Mark, loadedNs int64) []Note {
	var out []Note
	recovered := map[uint64][]string{} // for each node, text for the line about its start
	booting := loadedNs != 0
	for i, m := range marks {
		n := Note{AtNs: m.AtNs, Text: m.Text}
		switch m.Kind {
		case MarkLoad:
			booting = false
			n.Text = "all nodes serve, the load begins"
		case MarkFault, MarkDamage:
			n.Sign = "!"
		case MarkOver:
			n.Sign = "<"
		case MarkServes:
			if booting {
				continue
			}
			n.Text = fmt.Sprintf("node %d serves (boot %d)%s", m.Node, m.Term, strings.Join(recovered[m.Node], ""))
			delete(recovered, m.Node)
		case MarkRecovered:
			if m.Term > 0 {
				recovered[m.Node] = append(recovered[m.Node], fmt.Sprintf(", group %d recovered up to index %d", m.Group, m.Term))
			}
			continue
		case MarkStopped:
			n.Text = fmt.Sprintf("node %d stopped itself: %s", m.Node, m.Text)
		case MarkLeader:
			n.Text = fmt.Sprintf("group %d: node %d leads in term %d", m.Group, m.Node, m.Term)
		case MarkISR:
			set := "in-sync set {" + Join(m.Nodes) + "}"
			if i > 0 && marks[i-1].Kind == MarkLeader && marks[i-1].Group == m.Group && marks[i-1].AtNs == m.AtNs {
				out[len(out)-1].Text += ", " + set
				continue
			}
			n.Text = fmt.Sprintf("group %d: %s", m.Group, set)
		case MarkFenced:
			n.Text = fmt.Sprintf("node %d fenced its replica of group %d: %s", m.Node, m.Group, m.Text)
		case MarkHealed, MarkCoreSettled, MarkRestHealed, MarkUnrecoverable, MarkConverged:
			n.Text = m.phase()
		case MarkLogged, MarkConnection, MarkFile, MarkRefused, MarkLost, MarkDeclined: // the text says everything
		case MarkPanic:
			n.Text = fmt.Sprintf("node %d panicked: %s", m.Node, m.Text)
		}
		out = append(out, n)
	}
	return out
}

// phase describes an event of the timeline that begins or ends a phase of the run.
func (m *Mark) phase() string {
	switch m.Kind {
	case MarkHealed:
		if m.Text == "" {
			return "all nodes are healed"
		}
		verb := map[bool]string{true: "are", false: "is"}[len(m.Nodes) > 1]
		return fmt.Sprintf("node%s %s %s healed; %s", Plural(m.Nodes), Join(m.Nodes), verb, m.Text)
	case MarkCoreSettled:
		return "the healed nodes have settled"
	case MarkRestHealed:
		return "the other nodes are healed as well"
	case MarkUnrecoverable:
		return "no correct system could recover: " + m.Text
	default:
		return "the cluster has settled"
	}
}

// Plural returns "s" if there are several nodes.
func Plural(nodes []uint64) string { return map[bool]string{true: "s"}[len(nodes) > 1] }

// Join returns the elements of a list, with spaces between them.
func Join[T any](list []T) string { return strings.Trim(fmt.Sprint(list), "[]") }
