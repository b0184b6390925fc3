package diskmodel

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// beforeALoss returns a disk on which, without any sync, "table" was replaced, and "log" got "ab" and then "cd", whose
// two bytes are in different sectors.
func beforeALoss(t *testing.T, seed uint64, fs FileSystem) *story {
	s := newProgram(t, seed, fs)
	log := s.durableFile("log", strings.Repeat(" ", sectorBytes-3))
	s.durableFile("table", "old")
	s.write(s.open("next"), "new", 0)
	s.mount.Rename("next", "table", s.must)
	s.settle()
	s.write(log, "ab", sectorBytes-3)
	s.write(log, "cd", sectorBytes-1)
	return s
}

// left describes the files of beforeALoss.
func (s *story) left() string {
	var files []string
	for _, name := range []string{"log", "next", "table"} {
		if data, exists := s.ReadRaw(name); exists {
			files = append(files, name+"="+strings.NewReplacer(" ", "", "\x00", "0").Replace(string(data)))
		}
	}
	return strings.Join(files, " ")
}

func named(name string) func(string) bool { return func(path string) bool { return path == name } }

func TestAChosenOutcomeTakesOneThing(t *testing.T) {
	for _, test := range []struct {
		mode  LossMode
		match func(string) bool
		want  string
	}{
		{mode: LoseBytes, match: named("table"), want: "log=abcd table="},
		{mode: LoseBytes, match: named("log"), want: "log= table=new"},
		{mode: LoseBytes, match: named("other"), want: "log=abcd table=new"},
		{mode: ZeroBytes, match: named("table"), want: "log=abcd table=000"},
		{mode: LoseNames, want: "log=abcd table=old"},
		{mode: LoseNames, match: named("log"), want: "log=abcd table=new"},
		{mode: LoseWriteEnd, want: "log=abc table=new"},
		{mode: LoseWriteStart, want: "log=ab0d table=new"},
	} {
		s := beforeALoss(t, 1, FileSystem{ZeroTails: true})
		s.PowerLossOf(test.mode, test.match)
		if got := s.left(); got != test.want {
			t.Errorf("%v leaves %s, want %s", test.mode, got, test.want)
		}
	}
}

func TestAFileLosesItsLengthAndKeepsItsOverwrites(t *testing.T) {
	for _, fs := range []FileSystem{{}, {Journaling: true}} {
		for _, truncates := range []bool{false, true} {
			s := newProgram(t, 1, fs)
			table := s.durableFile("table", "old")
			if truncates {
				table.Truncate(9, s.must)
			}
			s.write(table, "more", 3)
			s.write(table, "new", 0)
			s.PowerLossOf(LoseLength, nil)
			if got := s.left(); got != "table=new" {
				t.Errorf("%+v, with a truncation %v: it leaves %s", fs, truncates, got)
			}
		}
	}
}

// A chosen outcome that the random modes cannot produce would blame a program for what its file system rules out.
func TestRandomPowerLossesCanHaveEachChosenOutcome(t *testing.T) {
	for rules := range 8 {
		fs := FileSystem{Journaling: rules&1 != 0, AtomicSectors: rules&2 != 0, ZeroTails: rules&4 != 0}
		missing := map[string]LossMode{}
		for mode := LoseBytes; mode < lossModes; mode++ {
			for _, match := range []func(string) bool{nil, named("log"), named("table")} {
				s := beforeALoss(t, 1, fs)
				s.PowerLossOf(mode, match)
				missing[s.left()] = mode
			}
		}
		for seed := uint64(0); seed < 50_000 && len(missing) > 0; seed++ {
			s := beforeALoss(t, seed, fs)
			s.PowerLoss(LossAny)
			delete(missing, s.left())
		}
		if len(missing) > 0 {
			t.Errorf("%+v never leaves %v", fs, missing)
		}
	}
}

func TestUnsyncedChangesOfferTheModesThatHaveAnEffect(t *testing.T) {
	var got []string
	for _, c := range beforeALoss(t, 1, FileSystem{AtomicSectors: true}).UnsyncedChanges() {
		got = append(got, fmt.Sprintf("%s%v", c.Path, c.Modes))
	}
	want := []string{"log[lose-bytes lose-write-end lose-write-start]", "table[lose-bytes]", "table[lose-names]"}
	if !slices.Equal(slices.Compact(got), want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
