package diskmodel

import (
	"strings"
	"testing"
)

func TestTheSyncOfAnotherFileSavesDirectOverwrites(t *testing.T) {
	page := func(c string) string { return strings.Repeat(c, pageBytes) }
	for name, c := range map[string]struct {
		fs            FileSystem
		old           string
		grown, direct bool
		forced        bool // the other file is synced by a direct overwrite with O_DSYNC
		saved         bool
	}{
		"an overwrite":            {fs: FileSystem{Journaling: true}, old: page("o"), direct: true, saved: true},
		"one of zeros":            {fs: FileSystem{Journaling: true}, old: page("\x00"), direct: true, saved: true},
		"a buffered one":          {fs: FileSystem{Journaling: true}, old: page("o")},
		"one under POSIX":         {old: page("o"), direct: true},
		"before one with O_DSYNC": {fs: FileSystem{Journaling: true}, old: page("o"), direct: true, forced: true},
		"an append":               {fs: FileSystem{Journaling: true}, direct: true},
		"a write to a gap":        {fs: FileSystem{Journaling: true}, grown: true, direct: true},
	} {
		s := newProgram(t, 1, c.fs)
		table := s.durableFile("table", c.old)
		log := s.durableFile("log", page("l"))
		if c.grown {
			table.Truncate(pageBytes, s.must)
			table.Sync(s.must)
			s.settle()
		}
		s.write(table, page("n"), 0)
		if inode, _ := s.Lookup("table"); c.direct {
			inode.WroteDirectly(0, pageBytes)
		}
		if inode, _ := s.Lookup("log"); c.forced {
			s.write(log, page("m"), 0)
			inode.WroteDirectly(0, pageBytes)
			SyncRange(log.(ProgramFile), nil, 0, pageBytes, s.must)
		} else {
			log.Sync(s.must)
		}
		s.settle()
		s.PowerLoss(LoseAll)
		if data, _ := s.ReadRaw("table"); (string(data) == page("n")) != c.saved {
			t.Errorf("%s: the file begins with %.8q", name, data)
		}
	}
}

// A block is allocated when any of its bytes is synced, also if the block then holds only zeros.
func TestASyncedWriteFillsAGap(t *testing.T) {
	zeros := strings.Repeat("\x00", pageBytes)
	for name, first := range map[string]string{
		"with a page of zeros":  strings.Repeat("o", pageBytes) + zeros,
		"with only zeros":       zeros + zeros,
		"with a part of a page": zeros + "\x00",
	} {
		s := newProgram(t, 1, FileSystem{Journaling: true})
		table := s.durableFile("table", "")
		log := s.durableFile("log", "l")
		table.Truncate(2*pageBytes, s.must)
		s.settle()
		s.write(table, first, 0)
		table.Sync(s.must)
		s.settle()

		second := strings.Repeat("n", 2*pageBytes)
		s.write(table, second, 0)
		inode, _ := s.Lookup("table")
		inode.WroteDirectly(0, 2*pageBytes)
		log.Sync(s.must)
		s.settle()
		s.PowerLoss(LoseAll)
		if data, _ := s.ReadRaw("table"); string(data) != second {
			t.Errorf("after a write %s, the direct overwrite is lost", name)
		}
	}
}

// A sync does not bring back a block that a truncation has freed in the meantime. A truncation within a block frees
// only the blocks after it.
func TestATruncationDuringASyncLeavesAGap(t *testing.T) {
	zeros := strings.Repeat("\x00", pageBytes)
	overwrite := strings.Repeat("n", pageBytes)
	for size, want := range map[int64]string{0: zeros, 1000: overwrite} {
		s := newProgram(t, 1, FileSystem{Journaling: true})
		table := s.durableFile("table", "")
		log := s.durableFile("log", "l")
		s.write(table, zeros[2000:], 2000)
		table.Sync(s.must)
		table.Truncate(size, s.must)
		table.Truncate(pageBytes, s.must)
		s.settle()
		table.Sync(s.must)
		s.settle()

		s.write(table, overwrite, 0)
		inode, _ := s.Lookup("table")
		inode.WroteDirectly(0, pageBytes)
		log.Sync(s.must)
		s.settle()
		s.PowerLoss(LoseAll)
		if data, _ := s.ReadRaw("table"); string(data) != want {
			t.Errorf("after a truncation to %d bytes, the file begins with %.8q, want %.8q", size, data, want)
		}
	}
}
