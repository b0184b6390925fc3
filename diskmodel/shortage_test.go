package diskmodel

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

// TestShortages checks what operations do during each kind of shortage: too many open files, no room
// for new names, and no room for copies of overwritten data. An operation that needs the missing
// resource must fail if it makes a file grow or creates a name. Otherwise it must wait until the
// shortage is over. All other operations must work as usual.
func TestShortages(t *testing.T) {
	s := &noSpace{story: newStory(t, 1)}
	f := s.durableFile("a", "aaaa")
	done := 0
	works := func(err error) { s.must(err); done++ }
	opened := func(_ env.File, err error) { works(err) }
	over := func(waiting, refused int) {
		t.Helper()
		for range 1000 { // waiting operations are retried for ever, so there is no last event
			s.scheduler.Step()
		}
		if done != 0 || s.n != refused {
			t.Errorf("%d operations did not wait; %d were refused, want %d", done, s.n, refused)
		}
		s.SetShortage(NoShortage)
		s.settle()
		if done != waiting {
			t.Errorf("%d operations worked in the end, want %d", done, waiting)
		}
		done, s.n = 0, 0
	}

	s.SetShortage(Descriptors)
	f.WriteAt([]byte("b"), 0, s.must)
	s.mount.Open("a", env.OpenExisting, opened)
	s.mount.SyncDir(".", works)
	over(2, 0)

	s.SetShortage(Inodes)
	f.WriteAt([]byte("b"), 4, s.must)
	s.mount.Open("a", env.OpenCreate, func(_ env.File, err error) { s.must(err) })
	s.mount.Open("b", env.OpenCreate, func(_ env.File, err error) { s.refused(err) })
	s.mount.Mkdir("d", s.refused)
	over(0, 2)
	s.holds("a", "baaab")

	s.SetShortage(Copies)
	f.WriteAt([]byte("c"), 5, s.refused)
	f.WriteAt([]byte("cc"), 2, s.refused)
	f.Truncate(1, s.refused)
	s.mount.Rename("a", "b", s.refused)
	s.mount.Remove("a", s.refused)
	over(0, 5)
	s.holds("a", "baaab")
	if stats := s.Stats(); stats.Errors != 0 || stats.Waits == 0 || stats.NoSpace != 7 {
		t.Errorf("%+v: a shortage is no reason to stop", stats)
	}
}

func TestAProgramNeedsNoDescriptorForAnOpenDirectory(t *testing.T) {
	s := newStory(t, 1)
	disk := s.MountProgram(func(f func()) { f() })
	s.SetShortage(Descriptors)
	var opened error
	disk.SyncDir(".", s.must)
	disk.List(".", func(_ []string, err error) { s.must(err) })
	disk.Open("a", env.OpenCreate, func(_ env.File, err error) { opened = err })
	s.settle()
	if !errors.Is(opened, ErrNoDescriptors) {
		t.Errorf("opening a file gives %v", opened)
	}
}
