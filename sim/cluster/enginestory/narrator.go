package enginestory

import (
	"cmp"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Narrator is the story.Narrator of the engine's nodes.
type Narrator struct{}

// nodeStory is the story of a run of the engine's nodes.
type nodeStory struct{ *story.Story }

// explanation is the explanation of a failure in such a run.
type explanation struct {
	*story.Explanation
	Story nodeStory
}

// Link sets the causes of events by the rules of Raft.
func (Narrator) Link(s *story.Story) { nodeStory{s}.link() }

// Teller describes events together with the states of the replicas.
func (Narrator) Teller(s *story.Story) (func(*story.Event) string, *story.States) {
	t := newTeller(nodeStory{s})
	return t.tell, &t.st.States
}

// Slice returns the events that matter most for a violation.
func (Narrator) Slice(s *story.Story, v *checker.Violation, most int) ([]story.Line, int) {
	return nodeStory{s}.slice(v, most)
}

// Promise says in one line which promise a violation breaks.
func (Narrator) Promise(s *story.Story, v *checker.Violation) string {
	return cmp.Or(meaningOf(v.Oracle), nodeStory{s}.named(v)) + " (" + v.Oracle + ")"
}

// OfUser reports whether a violation is about a user's replicated type or its test.
func (Narrator) OfUser(v *checker.Violation) bool {
	_, is := ofPrograms[v.Oracle]
	return is
}

// Explain prints the violation, the point of no return, the events that led there, and the outage if there is one.
func (n Narrator) Explain(b *strings.Builder, of *story.Explanation) {
	x := explanation{of, nodeStory{of.Story}}
	x.violation(b)
	story.WritePivot(b, of)
	u := x.Story.subject(&x.Violation)
	last := u.to
	if x.Pivot == nil || !x.Pivot.Always || !n.OfUser(&x.Violation) { // otherwise, no fault matters
		last = x.events(b)
	}
	if o := x.Story.outageOf(&x.Violation, u); o != nil {
		o.write(b, x.Lines == 0)
		u.group = o.group
	}
	x.requests(b)
	x.replicas(b, u, last)
}
