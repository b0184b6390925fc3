package diskmodel

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
)

// newProgram returns a story with the disk of a program.
func newProgram(t testing.TB, seed uint64, fs FileSystem) *story {
	s := newStory(t, seed)
	s.SetFileSystem(fs)
	s.mount = s.MountProgram(func(f func()) { f() })
	return s
}

// versions has what each sector of a file has been since it was last synced.
type versions [][]string

const versionedSectors = 3 * pageBytes / sectorBytes

// sectorsOf pads a file with zeros, and splits it.
func sectorsOf(data []byte) (sectors []string) {
	padded := make([]byte, versionedSectors*sectorBytes)
	copy(padded, data)
	for sector := range slices.Chunk(padded, sectorBytes) {
		sectors = append(sectors, string(sector))
	}
	return sectors
}

// note adds the present content.
func (v versions) note(s *story) {
	data, _ := s.ReadRaw("f")
	for i, sector := range sectorsOf(data) {
		v[i] = append(v[i], sector)
	}
}

// Random writes and truncations, with syncs of ranges that run beside them and may fail, and then a power loss: each sector must be as
// the cache has had it since the last sync that covers it. And without a power loss, nothing that was written changes.
func TestAtomicSectorsHaveAStateOfTheCache(t *testing.T) {
	for seed := range shorttest.Choose[uint64](100, 3000) {
		draw := sim.NewRand(seed, "test", 0)
		s := newProgram(t, seed, FileSystem{Journaling: seed%2 == 0, AtomicSectors: true})
		cache := bytes.Repeat([]byte{255}, int(draw.Between(0, 2*pageBytes)))
		f, v := s.durableFile("f", string(cache)).(ProgramFile), make(versions, versionedSectors)
		v.note(s)
		write := func(value byte) {
			off := draw.Between(0, 2*pageBytes)
			data, over := bytes.Repeat([]byte{value}, int(draw.Between(1, 1500))), false
			f.WriteAt(data, off, func(err error) { s.must(err); over = true })
			for !over {
				s.Step()
			}
			cache = append(cache, make([]byte, max(int(off)+len(data)-len(cache), 0))...)
			copy(cache[off:], data)
			v.note(s)
		}
		fails := seed%5 == 0
		for i := range byte(12) {
			if draw.Chance(1, 10) {
				size := draw.Between(0, 2*pageBytes/sectorBytes) * sectorBytes
				f.Truncate(size, s.must)
				s.settle()
				cache = append(cache, make([]byte, max(int(size)-len(cache), 0))...)[:size]
				v.note(s)
			}
			if draw.Chance(2, 3) {
				write(i)
				continue
			}
			if fails && draw.Chance(1, 3) {
				s.FailNextSync(1)
			}
			off, end := draw.Between(0, 1)*pageBytes, []int64{pageBytes, 2 * pageBytes, forever}[draw.Pick(3)]
			covered := len(v[0]) - 1
			SyncRange(f, nil, off, end, func(err error) {
				for k := off / sectorBytes; !fails && k < min(end/sectorBytes, versionedSectors); k++ {
					s.must(err)
					for older := range covered {
						v[k][older] = ""
					}
				}
			})
			write(100 + i)
			s.settle()
		}
		s.holds("f", string(cache))
		mode := LossMode(seed % uint64(lossModes))
		s.PowerLoss(mode)
		data, _ := s.ReadRaw("f")
		for i, sector := range sectorsOf(data) {
			if mode == LoseLength && i == len(data)/sectorBytes { // the length is not in the sector, and hides its end
				sector = string(data[i*sectorBytes:])
				if slices.ContainsFunc(v[i], func(version string) bool { return strings.HasPrefix(version, sector) }) {
					continue
				}
			}
			if !slices.Contains(v[i], sector) {
				t.Fatalf("seed %d: sector %d is %v", seed, i, []byte(sector))
			}
		}
	}
}

func TestSyncsBesideWritesNeedNoMoreMemoryThanTheFile(t *testing.T) {
	s := newProgram(t, 1, FileSystem{Journaling: true})
	f, data := s.durableFile("f", ""), string(bytes.Repeat([]byte{1}, 16*pageBytes))
	for i := range int64(100) {
		f.Sync(s.must)
		s.write(f, data, i*int64(len(data)))
	}
	if !s.Durable("f", 0, 99*int64(len(data))) || s.Durable("f", 99*int64(len(data)), 1) {
		t.Error("a sync must cover the writes before it, and not the one beside it")
	}
	if held := len(s.file("f").held); s.Occupied() > 102*int64(len(data)) || held > 2*keptHeldBytes {
		t.Errorf("%d bytes occupy %d in pages and %d in changes", s.Size("f"), s.Occupied(), held)
	}
}

func TestWhatATruncationCutsOffDoesNotReturn(t *testing.T) {
	for _, fs := range []FileSystem{{}, {Journaling: true}} {
		s := newProgram(t, 1, fs)
		f := s.durableFile("f", "old")
		s.write(f, "unsynced", 0)
		f.Truncate(2, s.must)
		s.write(f, "x", pageBytes)
		SyncRange(f.(ProgramFile), nil, pageBytes, pageBytes+1, s.must)
		s.settle()
		SyncRange(f.(ProgramFile), nil, 0, 1, s.must)
		s.settle()
		s.PowerLoss(LoseAll)
		s.holds("f", "un"+string(make([]byte, pageBytes-2))+"x")
	}
}

func TestAFailedSyncThatNobodyWasToldOfReachesTheNextProcess(t *testing.T) {
	s := newProgram(t, 1, FileSystem{})
	f := s.durableFile("f", "old")
	s.write(f, "new", 0)
	s.FailNextSync(1)
	s.Observe(func(Step) { s.Crash() })
	f.Sync(func(error) { t.Error("a dead process gets a result") })
	s.settle()
	s.Observe(nil)
	s.mount = s.MountProgram(func(f func()) { f() })
	if err := s.sync(s.open("f")); !errors.Is(err, env.ErrIO) {
		t.Errorf("the first sync of the next process returns %v", err)
	}
	s.must(s.sync(s.open("f")))
}

func TestAJournalSkipsNothingWhenASyncFails(t *testing.T) {
	s := newProgram(t, 1, FileSystem{Journaling: true})
	s.durableFile("a", "data")
	s.mount.Rename("a", "b", s.must)
	s.FailNextSync(1)
	if s.syncDir(".") == nil {
		t.Fatal("the sync has not failed")
	}
	s.durableFile("c", "later")
	s.PowerLoss(LoseAll)
	s.holds("b", "data")
}

func TestWithoutAJournalAnAtomicSectorSurvivesWithoutItsTruncation(t *testing.T) {
	old := string(bytes.Repeat([]byte{'o'}, 2*sectorBytes))
	want := "new" + string(make([]byte, sectorBytes-3)) + old[sectorBytes:]
	for seed := range uint64(50) {
		s := newProgram(t, seed, FileSystem{AtomicSectors: true})
		f := s.durableFile("f", old)
		f.Truncate(0, s.must)
		s.write(f, "new", 0)
		s.PowerLoss(KeepSubset)
		if got, _ := s.ReadRaw("f"); string(got) == want {
			return
		}
	}
	t.Error("no seed keeps the write and loses the truncation")
}

func TestAWriteBesideAFailedSyncTakesItsSectorAlong(t *testing.T) {
	for seed := range uint64(20) {
		s := newProgram(t, seed, FileSystem{Journaling: true, AtomicSectors: true})
		f := s.durableFile("f", "oo")
		s.write(f, "1", 0)
		s.FailNextSync(1)
		f.Sync(func(error) {})
		s.write(f, "2", 1)
		s.PowerLoss(KeepPrefix)
		if got, _ := s.ReadRaw("f"); string(got) == "o2" {
			t.Fatalf("seed %d leaves %q, which the cache has never had", seed, got)
		}
	}
}
