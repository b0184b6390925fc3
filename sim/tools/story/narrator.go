package story

import (
	"strings"

	"github.com/lockstep-log/lockstep/checker"
)

// Narrator knows what the events of a kind of run mean.
type Narrator interface {
	// Votes returns the messages of elections in a frame.
	Votes(frame []byte) []Vote
	// Link sets the causes of all events.
	Link(s *Story)
	// Teller returns a function that describes events, and must get all of them in order. The states are those after the
	// event that it got last.
	Teller(s *Story) (tell func(*Event) string, after *States)
	// Slice does the work of Story.Slice.
	Slice(s *Story, v *checker.Violation, most int) (lines []Line, omitted int)
	// Promise says in one line which promise a violation breaks.
	Promise(s *Story, v *checker.Violation) string
	// OfUser reports whether a violation is about a user's code.
	OfUser(v *checker.Violation) bool
	// Explain prints an explanation, except for its opening and its commands.
	Explain(b *strings.Builder, x *Explanation)
}

// OfUser reports whether a violation is about a user's code, and not about the engine's nodes.
func (s *Story) OfUser(v *checker.Violation) bool { return s.narrator().OfUser(v) }

func (s *Story) narrator() Narrator {
	if s.Narrator == nil || s.OfPrograms() {
		return programs{}
	}
	return s.Narrator
}
