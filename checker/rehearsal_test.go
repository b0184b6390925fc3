package checker_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
)

func TestBrokenPromise(t *testing.T) {
	c := started(2)
	r := c.r(2)
	for want, change := range map[string]func(*checker.Rehearsed){
		"":                         func(*checker.Rehearsed) {},
		"had promised term":        func(f *checker.Rehearsed) { f.Term = 0 },
		"had voted for":            func(f *checker.Rehearsed) { f.Vote = 0 },
		"but is in term":           func(f *checker.Rehearsed) { f.Entries = append(f.Entries, checker.RehearsedEntry{Term: 9}) },
		"but the committed one":    func(f *checker.Rehearsed) { f.Entries[1].Term = 0 },
		"other bytes in entry 3":   func(f *checker.Rehearsed) { f.Entries[2].Sum++ },
		"lacks entries":            func(f *checker.Rehearsed) { f.Entries = f.Entries[:len(f.Entries)-1] },
		"its checkpoint covers no": func(f *checker.Rehearsed) { f.First, f.Entries = 2, f.Entries[1:] },
	} {
		found := checker.Rehearsed{Group: 1, Replica: r.id, Term: r.term, Vote: r.vote, Commit: r.commit, First: 1}
		for _, e := range r.log {
			found.Entries = append(found.Entries, checker.RehearsedEntry{Term: e.term, Sum: e.sum})
		}
		change(&found)
		if got := c.m.PromisesOf(r.host(), 1, r.id).BrokenBy(&found); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStanding(t *testing.T) {
	c := started(2)
	c.crash(c.r(2), false, 0)
	for id, want := range map[uint64]checker.Standing{1: checker.Serving, 2: checker.Resting} {
		if got := c.m.PromisesOf(id, 1, id).Standing(); got != want {
			t.Errorf("replica %d: got %d, want %d", id, got, want)
		}
	}
	if got := c.m.PromisesOf(1, 1, 9).Standing(); got != checker.Unjudged {
		t.Errorf("an unknown replica: got %d", got)
	}
}
