package story

import (
	"regexp"
	"strings"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

// exception matches a line that begins with the type of an exception.
var exception = regexp.MustCompile(`^(?:\[[^\]]+\] )?[\w.$]+(?:Error|Exception)(?::|$)`)

// levelOf is like timeline.LevelOf, but counts an exception or a stack as an error.
func levelOf(text string) timeline.Level {
	level := timeline.LevelOf(text)
	if strings.Contains(text, stackIndent) || exception.MatchString(text) {
		return max(level, timeline.Error)
	}
	return level
}

// isError reports whether a mark is a failed process, a failed operation of a disk, or an error in a log that the run
// without faults does not have.
func (s *Story) isError(m *timeline.Mark) bool {
	if m.Kind == timeline.MarkLogged {
		text := m.OfProgram()
		return levelOf(text) >= timeline.Error && !s.usual[ShapeOf(text)]
	}
	return m.Kind == timeline.MarkRefused || (m.Kind == timeline.MarkStopped && m.Text != "")
}

// firstErrors returns the indexes of the first error of each kind of mark among the first `to` events. Later errors mostly
// follow from these. Programs also complain while they start, so the search begins again at the first fault.
func (s *Story) firstErrors(to int) (events []int) {
	seen := map[timeline.MarkKind]bool{}
	calm := true
	for i := range s.Events[:to] {
		switch e := &s.Events[i]; {
		case e.Kind == FaultBegan && calm && e.AtNs > s.LoadedNs:
			calm = false
			clear(seen)
		case e.Mark != nil && !seen[e.Mark.Kind] && s.isError(e.Mark):
			seen[e.Mark.Kind] = true
			events = append(events, i)
		}
	}
	return events
}
