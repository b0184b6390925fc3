package enginestory

import (
	"cmp"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

func init() { story.Engine = narrator{} }

// narrator is the story.Narrator of the engine's nodes.
type narrator struct{}

// nodeStory is the story of a run of the engine's nodes.
type nodeStory struct{ *story.Story }

// explanation is the explanation of a failure in such a run.
type explanation struct {
	*story.Explanation
	Story nodeStory
}

func (narrator) Link(s *story.Story) { nodeStory{s}.link() }

func (narrator) Teller(s *story.Story) (func(*story.Event) string, *story.States) {
	t := newTeller(nodeStory{s})
	return t.tell, &t.st.States
}

func (narrator) Slice(s *story.Story, v *checker.Violation, most int) ([]story.Line, int) {
	return nodeStory{s}.slice(v, most)
}

func (narrator) Promise(s *story.Story, v *checker.Violation) string {
	return cmp.Or(meaningOf(v.Oracle), nodeStory{s}.named(v)) + " (" + v.Oracle + ")"
}

func (narrator) Explain(b *strings.Builder, of *story.Explanation) {
	x := explanation{of, nodeStory{of.Story}}
	x.violation(b)
	story.WritePivot(b, of)
	last := x.Story.subject(&x.Violation).to
	if _, ofTest := ofPrograms[x.Violation.Oracle]; x.Pivot == nil || !x.Pivot.Always || !ofTest { // otherwise, no fault matters
		last = x.events(b)
	}
	x.requests(b)
	x.replicas(b, last)
}
