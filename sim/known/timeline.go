package known

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/timeline"
)

// told has the times at which a timeline first had all that a pattern looks for in it, and all that the pattern rules
// out. Each is nil if that never happened.
type told struct{ wanted, unwanted *int64 }

// told searches the timeline for a pattern. A run may have thousands of violations and a long log, so the answer is kept.
func (r *Run) told(p *Pattern) told {
	t, done := r.seen[p]
	if done || r.result == nil {
		return t
	}
	if logged, ordered := r.logged(p.Log), r.inOrder(p.Timeline, p.Within); logged != nil && ordered != nil {
		t.wanted = new(max(*logged, *ordered))
	}
	if t.wanted != nil && len(p.Unless) > 0 {
		t.unwanted = r.inOrder(p.Unless, 0)
	}
	if r.seen == nil {
		r.seen = map[*Pattern]told{}
	}
	r.seen[p] = t
	return t
}

// logged returns the time at which the logs first had all of some texts, or nil.
func (r *Run) logged(texts []Text) *int64 {
	left, atNs := slices.Clone(texts), int64(0)
	for i, note := range r.result.Notes {
		if len(left) > 0 && i < len(r.result.Timeline) && r.result.Timeline[i].Kind == timeline.MarkLogged { // each mark of programs has one note
			left, atNs = slices.DeleteFunc(left, func(t Text) bool { return t.In(note.Text) }), note.AtNs
		}
	}
	if len(left) > 0 {
		return nil
	}
	return &atNs
}

// inOrder returns the time at which the timeline first had some texts in their order, or nil. Unless within is 0, they
// must all fall into that time.
func (r *Run) inOrder(texts []Text, within time.Duration) *int64 {
	if len(texts) == 0 {
		return new(int64)
	}
	began := make([]*int64, len(texts)) // for each text, the latest beginning of a match that has got as far
	for _, note := range r.result.Notes {
		for i := len(texts) - 1; i >= 0; i-- { // backwards, so that a line counts for one text of a match
			from := &note.AtNs
			if i > 0 {
				from = began[i-1]
			}
			if from != nil && (within == 0 || note.AtNs-*from <= int64(within)) && texts[i].In(note.Text) {
				began[i] = from
			}
		}
		if began[len(texts)-1] != nil {
			return &note.AtNs
		}
	}
	return nil
}
