package diskmodel

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

func (s *story) link(from, to string) (err error) {
	Link(s.mount.(ProgramDisk), from, to, func(e error) { err = e })
	s.settle()
	return err
}

func (s *story) remove(name string) {
	s.mount.Remove(name, s.must)
	s.settle()
}

func TestWhatAPowerLossLeavesOfALinkAndARemoval(t *testing.T) {
	for journaling, want := range map[bool][]string{false: {"", "a", "ab", "b"}, true: {"a", "ab", "b"}} {
		seen := map[string]bool{}
		for seed := range uint64(200) {
			s := newStory(t, seed)
			s.SetFileSystem(FileSystem{Journaling: journaling})
			f := s.durableFile("a", "A")
			s.must(s.link("a", "b"))
			s.must(s.sync(f))
			if s.Durable("b", 0, 1) {
				t.Fatal("a link counts as durable before SyncDir")
			}
			s.remove("a")
			s.PowerLoss(LossAny)
			seen[strings.Join(s.Files(), "")] = true
			for _, name := range s.Files() {
				s.holds(name, "A")
			}
		}
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, want) {
			t.Errorf("with Journaling %v, the files are %q, want %q", journaling, got, want)
		}
	}
}

func TestALinkOutlivesTheDirectoryOfItsFile(t *testing.T) {
	s := newStory(t, 1)
	s.Place("kept/other", nil, 0o600)
	s.mount.Mkdir("lost", s.must)
	f := s.open("lost/a")
	s.write(f, "synced", 0)
	s.must(errors.Join(s.sync(f), s.syncDir("lost"), s.link("lost/a", "kept/b"), s.syncDir("kept")))
	s.write(s.open("kept/b"), "unsynced", 0)
	s.holds("lost/a", "unsynced")
	var lost []string
	s.ObserveLoss(func(l Lost) { lost = append(lost, l.Name) })
	if report := s.PowerLoss(LoseAll); report.LostFiles != 0 || !slices.Equal(lost, []string{"lost", "kept/b"}) {
		t.Errorf("the power loss takes %q: %+v", lost, report)
	}
	s.holds("lost/a", "-")
	s.holds("kept/b", "synced")
	s.boot()
	s.remove("kept/b")
	s.must(s.syncDir("kept"))
	if s.Occupied() != 0 {
		t.Errorf("a file without names occupies %d bytes", s.Occupied())
	}
}

func TestFaultsAndCopiesKnowLinks(t *testing.T) {
	s := newStory(t, 1)
	s.durableFile("a", "A")
	s.must(errors.Join(s.link("a", "b"), s.link("b", "c")))
	s.remove("a")
	s.must(s.syncDir("."))
	s.Restore(s.Backup())
	s.boot()
	for _, d := range []*Disk{s.Disk, s.Fork(sim.New(1), "")} {
		b, _ := d.Lookup("b")
		if c, _ := d.Lookup("c"); b != c || c.Links() != 2 || !d.Durable("c", 0, 1) || !d.Keeps("c", 1) || d.SizeOf(".") != 2 {
			t.Errorf("b is %v, and c is %v with %d names", b, c, c.Links())
		}
	}
	s.Rot("c", 0, 1)
	s.LoseEntry("c")
	s.holds("b", "C")
	s.holds("c", "-")
	s.damaged(Damage{Name: "b", Off: 0, N: 1, Kind: KindRot}, Damage{Name: "c", Kind: KindLostEntry})
	s.LiftFaults()
	s.holds("c", "A")
	s.SetFull(true)
	if err := s.link("b", "d"); !errors.Is(err, env.ErrNoSpace) {
		t.Errorf("a link on a full disk gives %v", err)
	}
}

// TestLinksAgainstAMap changes names at random, and compares the disk with a map from names to contents.
func TestLinksAgainstAMap(t *testing.T) {
	for seed := range uint64(100) {
		s, r := newStory(t, seed), sim.NewRand(seed, "links", 0)
		s.SetFileSystem(FileSystem{Journaling: seed%2 == 0})
		names, durable := map[string]string{}, map[string]string{}
		for step := range 60 {
			from, to := fmt.Sprint(r.Pick(5)), fmt.Sprint(r.Pick(5))
			switch choice := r.Pick(8); {
			case names[from] == "":
				names[from] = fmt.Sprint("file ", step)
				s.durableFile(from, names[from]).Close()
				durable = maps.Clone(names)
			case choice < 4 && names[to] == "":
				s.must(s.link(from, to))
				names[to] = names[from]
			case choice < 5:
				s.mount.Rename(from, to, s.must)
				s.settle()
				if names[to] != names[from] {
					names[to] = names[from]
					delete(names, from)
				}
			case choice < 7:
				s.remove(from)
				delete(names, from)
			default:
				s.PowerLoss(LoseAll)
				s.boot()
				names = maps.Clone(durable)
			}
			s.hasNames(names)
		}
		s.Reclaim()
		if files := len(slices.Compact(slices.Sorted(maps.Values(names)))); s.Occupied() != int64(files)*pageBytes {
			t.Fatalf("seed %d: %d files occupy %d bytes", seed, files, s.Occupied())
		}
	}
}

// hasNames checks all names and their contents. Names with the same content must be those of one file.
func (s *story) hasNames(names map[string]string) {
	s.Helper()
	if want := slices.Sorted(maps.Keys(names)); !slices.Equal(s.Files(), want) {
		s.Fatalf("the files are %v, not %v", s.Files(), want)
	}
	counts := map[string]int{}
	for _, content := range names {
		counts[content]++
	}
	for name, content := range names {
		s.holds(name, content)
		inode, _ := s.Lookup(name)
		if one, _ := inode.Name(); inode.Links() != counts[content] || names[one] != content {
			s.Fatalf("%s has %d names such as %s, in %v", name, inode.Links(), one, names)
		}
	}
}
