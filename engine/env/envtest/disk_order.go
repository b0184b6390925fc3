package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
)

// diskOrder has the tests of the order in which operations complete.
var diskOrder = []diskPart{
	{"operations on a file complete in order", diskFileOrder},
	{"operations requested in a callback follow earlier ones", diskFromCallback},
	{"two open files with the same name share one order", diskSharedOrder},
	{"each of many files keeps its own order", diskManyFiles},
	{"directory operations complete in order", diskEntryOrder},
	{"directory operations that fail complete in order, too", diskFailingOrder},
	{"a slow removal takes the name in order", diskSlowRemoval},
	{"no callback runs inside the call", diskNotInside},
	{"Close completes earlier operations and refuses later ones", diskClose},
	{"refused operations complete in order, too", diskCloseOrder},
	{"nothing overtakes a Sync", diskAroundSyncs},
	{"a Sync through a closed handle fails after a write through an open one", diskSyncOfClosed},
	{"a file keeps its order when it is closed, renamed and opened again", diskReopenBusy},
	{"nothing overtakes a SyncDir", diskAroundSyncDirs},
}

func diskFileOrder(s *diskScript) {
	f := s.open("a", env.OpenNew)
	p := make([]byte, 3)
	size := int64(-1)
	s.inOrder(7, func(note func(int, error)) {
		f.WriteAt(bytes.Repeat([]byte("a"), 100_000), 0, func(err error) { note(0, err) })
		f.WriteAt([]byte("bbb"), 0, func(err error) { note(1, err) })
		f.ReadAt(p, 0, func(_ int, err error) { note(2, err) })
		f.WriteAt([]byte("ccc"), 0, func(err error) { note(3, err) })
		f.Sync(func(err error) { note(4, err) })
		f.Truncate(2, func(err error) { note(5, err) })
		f.Size(func(n int64, err error) { size = n; note(6, err) })
	})
	s.check(size == 2, "size %d after a truncation to 2", size)
	s.check(string(p) == "bbb", "a read between two writes gave %q", p)
	s.holds(f, "cc")
}

func diskFromCallback(s *diskScript) {
	f := s.open("a", env.OpenNew)
	var seen int64
	s.inOrder(4, func(note func(int, error)) {
		f.WriteAt([]byte("0123456789"), 0, func(err error) {
			note(0, err)
			f.Size(func(n int64, err error) { seen = n; note(3, err) })
		})
		f.Truncate(4, func(err error) { note(1, err) })
		f.Sync(func(err error) { note(2, err) })
	})
	s.check(seen == 4, "a callback found %d bytes, before a truncation to 4 that was asked earlier", seen)
}

// diskSharedOrder checks that operations on one file complete in order, no matter how many handles
// are open on it.
func diskSharedOrder(s *diskScript) {
	f, g := s.open("a", env.OpenNew), s.open("a", env.OpenExisting)
	p := make([]byte, 100_000)
	for round := range byte(20) {
		s.inOrder(5, func(note func(int, error)) {
			f.WriteAt(bytes.Repeat([]byte{2 * round}, len(p)), 0, func(err error) { note(0, err) })
			g.WriteAt(bytes.Repeat([]byte{2*round + 1}, len(p)), 0, func(err error) { note(1, err) })
			f.ReadAt(p, 0, func(_ int, err error) { note(2, err) })
			g.Sync(func(err error) { note(3, err) })
			f.Truncate(int64(round), func(err error) { note(4, err) })
		})
		s.check(bytes.Equal(p, bytes.Repeat([]byte{2*round + 1}, len(p))), "round %d: a read before the write asked through another handle", round)
		s.contains(g, p[:round])
	}
	s.inOrder(2, func(note func(int, error)) {
		f.WriteAt(bytes.Repeat([]byte("z"), len(p)), 0, func(err error) { note(0, err) })
		f.Close()
		g.ReadAt(p, 0, func(_ int, err error) { note(1, err) })
	})
	s.check(bytes.Equal(p, bytes.Repeat([]byte("z"), len(p))), "a read before the write asked through a handle that is closed")
}

// diskManyFiles checks the order of operations and the contents of files. It uses more files at the
// same time than any implementation has threads, so several files have to share a thread.
func diskManyFiles(s *diskScript) {
	const files, rounds = 150, 8
	open := make([]env.File, files)
	for i := range open {
		open[i] = s.open(fmt.Sprintf("f%03d", i), env.OpenNew)
	}
	orders := make([][]int, files)
	s.Await(func(done func()) {
		left := files * rounds
		for round := range rounds {
			for i, f := range open {
				note := func(err error) {
					s.expect(err)
					orders[i] = append(orders[i], round)
					if left--; left == 0 {
						done()
					}
				}
				if round == rounds-1 {
					f.Sync(note)
				} else {
					f.WriteAt(bytes.Repeat([]byte{byte(i), byte(round)}, 100*(i%7+1)), int64(round), note)
				}
			}
		}
	})
	for i, f := range open {
		s.check(slices.IsSorted(orders[i]), "operations on file %d completed in the order %d", i, orders[i])
		var want []byte
		for round := range rounds - 1 {
			want = append(want[:round], bytes.Repeat([]byte{byte(i), byte(round)}, 100*(i%7+1))...)
		}
		s.contains(f, want)
		f.Close()
	}
}

func diskEntryOrder(s *diskScript) {
	var names []string
	s.inOrder(7, func(note func(int, error)) {
		s.disk.Mkdir("d", func(err error) { note(0, err) })
		s.disk.Open("d/a", env.OpenNew, func(_ env.File, err error) { note(1, err) })
		s.disk.Rename("d/a", "d/b", func(err error) { note(2, err) })
		s.disk.Open("d/a", env.OpenNew, func(_ env.File, err error) { note(3, err) })
		s.disk.Remove("d/b", func(err error) { note(4, err) })
		s.disk.SyncDir("d", func(err error) { note(5, err) })
		s.disk.List("d", func(got []string, err error) { names = got; note(6, err) })
	})
	s.check(slices.Equal(names, []string{"a"}), "the directory holds %q", names)
}

func diskFailingOrder(s *diskScript) {
	var found []string
	s.inOrder(9, func(note func(int, error)) {
		expect := func(i int, want error) func(error) {
			return func(err error) {
				if !errors.Is(err, want) {
					found = append(found, fmt.Sprintf("operation %d: %v where %v is due", i, err, want))
				}
				note(i, nil)
			}
		}
		onOpen := func(i int, want error) func(env.File, error) {
			return func(_ env.File, err error) { expect(i, want)(err) }
		}
		s.disk.Open("a", env.OpenExisting, onOpen(0, env.ErrNotExist))
		s.disk.Open("a", env.OpenNew, onOpen(1, nil))
		s.disk.Open("a", env.OpenNew, onOpen(2, env.ErrExist))
		s.disk.Remove("a", expect(3, nil))
		s.disk.Remove("a", expect(4, env.ErrNotExist))
		s.disk.Rename("a", "b", expect(5, env.ErrNotExist))
		s.disk.SyncDir("d", expect(6, env.ErrNotExist))
		s.disk.Mkdir("d", expect(7, nil))
		s.disk.List("d", func(_ []string, err error) { expect(8, nil)(err) })
	})
	s.check(len(found) == 0, "%s", strings.Join(found, "\n"))
}

func diskSlowRemoval(s *diskScript) {
	f := s.open("a", env.OpenNew)
	s.must(s.Truncate(f, 16<<20))
	f.Close()
	var created error
	s.must(s.AwaitError(func(done func(error)) {
		s.disk.RemoveSlowly("a", done)
		s.disk.Open("a", env.OpenNew, func(_ env.File, err error) { created = err })
	}))
	s.lists("", "a")
	s.must(created)
	s.holds(s.open("a", env.OpenExisting), "")
	s.fails(s.AwaitError(func(done func(error)) { s.disk.RemoveSlowly("b", done) }), env.ErrNotExist)
}

func diskNotInside(s *diskScript) {
	f := s.open("a", env.OpenNew)
	inside := true
	left := 12
	s.Await(func(done func()) {
		called := func(what string) {
			if inside {
				s.t.Errorf("%s called back inside the call", what)
			}
			if left--; left == 0 {
				done()
			}
		}
		onError := func(what string) func(error) { return func(error) { called(what) } }
		f.WriteAt([]byte("x"), 0, onError("WriteAt"))
		f.ReadAt(make([]byte, 1), 0, func(int, error) { called("ReadAt") })
		f.Truncate(1, onError("Truncate"))
		f.Size(func(int64, error) { called("Size") })
		f.Sync(onError("Sync"))
		f.Close()
		f.Sync(onError("Sync of a closed file"))
		s.disk.Open("missing", env.OpenExisting, func(env.File, error) { called("Open") })
		s.disk.Mkdir("d", onError("Mkdir"))
		s.disk.Rename("missing", "b", onError("Rename"))
		s.disk.Remove("missing", onError("Remove"))
		s.disk.List("d", func([]string, error) { called("List") })
		s.disk.SyncDir("d", onError("SyncDir"))
		inside = false
	})
}

func diskClose(s *diskScript) {
	f := s.open("a", env.OpenNew)
	written := false
	f.WriteAt([]byte("in time"), 0, func(err error) { s.expect(err); written = true })
	f.Close()
	s.fails(s.WriteAt(f, []byte("late"), 0), env.ErrClosed)
	s.check(written, "a write asked before Close completed after one asked later")
	s.fails(s.Sync(f), env.ErrClosed)
	s.fails(s.Truncate(f, 0), env.ErrClosed)
	_, err := s.Size(f)
	s.fails(err, env.ErrClosed)
	_, err = s.ReadAt(f, make([]byte, 1), 0)
	s.fails(err, env.ErrClosed)
	f.Close()
	s.holds(s.open("a", env.OpenExisting), "in time")
}

func diskCloseOrder(s *diskScript) {
	f := s.open("a", env.OpenNew)
	var refused []error
	s.inOrder(6, func(note func(int, error)) {
		late := func(i int) func(error) {
			return func(err error) { refused = append(refused, err); note(i, nil) }
		}
		f.WriteAt(bytes.Repeat([]byte("a"), 1<<20), 0, func(err error) { note(0, err) })
		f.Sync(func(err error) { note(1, err) })
		f.Close()
		f.WriteAt([]byte("b"), 0, late(2))
		f.Sync(late(3))
		f.ReadAt(make([]byte, 1), 0, func(_ int, err error) { late(4)(err) })
		f.WriteAt(nil, 0, late(5))
	})
	for _, err := range refused {
		s.fails(err, env.ErrClosed)
	}
	s.contains(s.open("a", env.OpenExisting), bytes.Repeat([]byte("a"), 1<<20))
}

// sectorOf returns a sector that is filled with b. A real disk may carry out the write of whole sectors and the
// sync after it in one step.
func sectorOf(b byte) []byte { return bytes.Repeat([]byte{b}, 512) }

// diskAroundSyncs requests writes, truncations and reads while syncs are queued or running. None may overtake a sync,
// or take effect before the operations that precede the sync.
func diskAroundSyncs(s *diskScript) {
	f, g := s.open("a", env.OpenNew), s.open("a", env.OpenExisting)
	s.must(s.Sync(f))
	for round := range byte(20) {
		first, second := make([]byte, 1024), make([]byte, 512)
		s.inOrder(12, func(note func(int, error)) {
			at := func(i int) func(error) { return func(err error) { note(i, err) } }
			f.WriteAt(bytes.Repeat([]byte{round}, 1<<20), 0, at(0))
			f.Sync(at(1))
			g.WriteAt([]byte("small"), 510, at(2))
			f.WriteAt(sectorOf('a'), 512, at(3))
			g.Sync(at(4))
			g.ReadAt(first, 0, func(_ int, err error) { note(5, err) })
			f.WriteAt(sectorOf('b'), 0, at(6))
			f.Sync(at(7))
			g.ReadAt(second, 0, func(_ int, err error) { note(8, err) })
			g.Truncate(100, at(9))
			f.WriteAt(sectorOf('c'), 1024, at(10))
			f.Sync(at(11))
		})
		s.check(bytes.Equal(first, slices.Concat(sectorOf(round)[:510], []byte("sm"), sectorOf('a'))), "round %d: the first read gave %q", round, first)
		s.check(bytes.Equal(second, sectorOf('b')), "round %d: the second read gave %q", round, second)
		s.contains(g, slices.Concat(sectorOf('b')[:100], make([]byte, 924), sectorOf('c')))
	}
}

// diskSyncOfClosed checks that a sync through a closed handle fails, even directly after a write through an open one.
func diskSyncOfClosed(s *diskScript) {
	f, closed := s.open("a", env.OpenNew), s.open("a", env.OpenExisting)
	closed.Close()
	for round := range byte(20) {
		var refused error
		s.inOrder(3, func(note func(int, error)) {
			f.Sync(func(err error) { note(0, err) })
			f.WriteAt(sectorOf(round), 0, func(err error) { note(1, err) })
			closed.Sync(func(err error) { refused = err; note(2, nil) })
		})
		s.fails(refused, env.ErrClosed)
		s.contains(f, sectorOf(round))
	}
}

// diskReopenBusy closes a file whose operations have not completed, and opens it again under a new name.
func diskReopenBusy(s *diskScript) {
	for round := range byte(20) {
		name := fmt.Sprint("f", round)
		f := s.open(name, env.OpenNew)
		s.inOrder(4, func(note func(int, error)) {
			f.WriteAt(bytes.Repeat([]byte("o"), 1<<20), 0, func(err error) { note(0, err) })
			f.Sync(func(err error) { note(1, err) })
			f.Truncate(6, func(err error) { note(2, err) })
			f.Close()
			s.disk.Rename(name, "a", s.expect)
			s.disk.Open("a", env.OpenExisting, func(g env.File, err error) {
				if err != nil {
					note(3, err)
					return
				}
				g.WriteAt([]byte("new"), 5, func(err error) { note(3, err) })
				g.Close()
			})
		})
		g := s.open("a", env.OpenExisting)
		s.holds(g, "ooooonew")
		g.Close()
	}
}

// diskAroundSyncDirs checks that neighbouring syncs of directories, which may run at the same time, neither overtake
// an earlier change nor are overtaken by a later one. A sync of a directory that does not exist yet, or not any more,
// would fail.
func diskAroundSyncDirs(s *diskScript) {
	for range 20 {
		s.inOrder(11, func(note func(int, error)) {
			at := func(i int) func(error) { return func(err error) { note(i, err) } }
			s.disk.Mkdir("d/e", at(0))
			s.disk.SyncDir("d/e", at(1))
			s.disk.SyncDir("d", at(2))
			s.disk.SyncDir("d/e", at(3))
			s.disk.Rename("d", "x", at(4))
			s.disk.SyncDir("x/e", at(5))
			s.disk.SyncDir(".", at(6))
			s.disk.Remove("x/e", at(7))
			s.disk.SyncDir("x", at(8))
			s.disk.SyncDir(".", at(9))
			s.disk.Remove("x", at(10))
		})
		s.lists(".")
	}
}
