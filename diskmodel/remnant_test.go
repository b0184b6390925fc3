package diskmodel

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim"
)

// replacing returns a disk on which the durable file "a" is being replaced by "b", which has the given content.
func replacing(t *testing.T, content string, synced bool) *story {
	s := newStory(t, 1)
	s.durableFile("a", "old")
	f := s.open("b")
	s.write(f, content, 0)
	if synced {
		s.must(s.sync(f))
	}
	s.mount.Rename("b", "a", s.must)
	s.settle()
	return s
}

func TestRemnants(t *testing.T) {
	s := replacing(t, "new", true)
	want := func(want ...string) {
		t.Helper()
		var got []string
		for _, r := range s.Remnants(".", "a") {
			got = append(got, fmt.Sprintf("%s %s %v", r.Name, r.Bytes(), r.Certain))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	want("a old false", "a new false")
	s.must(s.syncDir("."))
	want("a new true")
	s.mount.Remove("a", s.must)
	s.settle()
	want("a new false")
}

func TestKeeps(t *testing.T) {
	s := replacing(t, "newer", true)
	if !s.Keeps("a", 3) || s.Keeps("a", 4) || s.Keeps("b", 0) {
		t.Errorf("before the sync of the directory: %v, %v and %v", s.Keeps("a", 3), s.Keeps("a", 4), s.Keeps("b", 0))
	}
	if s.must(s.syncDir(".")); !s.Keeps("a", 5) {
		t.Error("a durable file is not kept")
	}
	if replacing(t, "newer", false).Keeps("a", 1) {
		t.Error("unsynced bytes are kept")
	}
}

// TestFork checks that power losses on copies have all outcomes of the original, and leave it alone.
func TestFork(t *testing.T) {
	s, seen := newStory(t, 1), map[string]bool{}
	s.durableFile("other", "x")
	f := s.durableFile("a", "old")
	s.write(f, "new", 0)
	s.open("a2")
	for seed := range uint64(40) {
		fork := s.Fork(sim.New(seed), "a")
		fork.PowerLoss(LossAny)
		content, _ := fork.ReadRaw("a")
		seen[string(content)], seen[fmt.Sprint(fork.Files())] = true, true
	}
	if !seen["old"] || !seen["new"] || !seen["[a]"] || !seen["[a a2]"] {
		t.Errorf("the outcomes are %v", seen)
	}
	s.reads(f, 0, "new")
	if s.Durable("a", 0, 3) {
		t.Error("the write has become durable")
	}
}

func TestStepsThatRelyOnUnsyncedWrites(t *testing.T) {
	s := newStory(t, 1)
	var last Step
	s.Observe(func(step Step) { last = step })
	syncs := func(when string, want bool) {
		t.Helper()
		f := s.open("a")
		if s.must(s.sync(f)); last.Reopened != want {
			t.Errorf("%s: Reopened is %v", when, last.Reopened)
		}
		f.Close()
		s.settle()
	}
	writes := func() {
		f := s.open("a")
		s.write(f, "abc", 0)
		f.Close()
		s.settle()
	}
	writes()
	syncs("after a close", true)
	syncs("after a sync", false)
	writes()
	s.write(s.open("a"), "abc", 0)
	syncs("after the same bytes were written again", false)
	writes()
	s.boot()
	syncs("in the next process", false)

	for _, unsynced := range []bool{false, true} {
		if f := s.durableFile("b", "abc"); unsynced {
			s.write(f, "d", 3)
		}
		s.mount.Rename("b", "c", s.must)
		if s.settle(); last.Unsynced != unsynced {
			t.Errorf("Unsynced is %v", last.Unsynced)
		}
	}
}
