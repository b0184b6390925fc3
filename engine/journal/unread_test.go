package journal_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// badSector makes one sector of the file unreadable: the sector that contains offset off.
func (w *world) badSector(file string, off int64) {
	w.bad = func(name string, at int64) bool { return name == file && at == off/512*512 }
}

// rollOn appends to group 1 until this many new files were begun. Checkpoints cover all entries of
// group 1, so no file is kept for this group.
func (n *node) rollOn(next *uint64, rolls uint64) {
	n.tb.Helper()
	for until := n.j.Stats().Rolls + rolls; n.j.Stats().Rolls < until; *next++ {
		n.put(1, journal.HardState{Term: 1, Commit: *next}, span(*next, *next, 1, strings.Repeat("w", 1500)))
		n.j.View(1).SetApplied(*next)
		n.j.Checkpointed(1, *next, *next, 1)
		n.j.Retain(1, *next+1)
	}
	n.settle()
}

// TestTemporaryReadError checks that Open repeats a failed read, and fences no group if the second
// attempt succeeds.
func TestTemporaryReadError(t *testing.T) {
	n := filled(t)
	w := n.written(2)[1]
	times := 2 // the first read of many sectors fails, and then the read of the bad sector alone
	n.bad = func(name string, at int64) bool {
		hit := times > 0 && name == w.File && at == w.Offset/512*512
		if hit {
			times--
		}
		return hit
	}
	n.open()
	n.wantFenced()
	if times != 0 {
		t.Errorf("%d of the read errors did not happen", times)
	}
	n.expect(2, append(span(1, 3, 1, "first2"), span(4, 9, 1, strings.Repeat("x", 200))...))
}

// TestUnreadableSector checks that an unreadable sector fences only the groups with records in this
// sector. Open must read the sectors around it.
func TestUnreadableSector(t *testing.T) {
	n := filled(t)
	w := n.written(2)[1]
	n.bad = func(name string, off int64) bool { return name == w.File && off == (w.Offset+512)/512*512 }
	n.open()
	n.wantFenced(2)
	if err := n.fences()[2]; !strings.Contains(err.Error(), env.ErrIO.Error()) {
		t.Errorf("the reason does not name the read error: %v", err)
	}
	n.bad = nil
	n.expect(1, append(span(1, 3, 1, "first1"), span(4, 9, 1, strings.Repeat("x", 200))...))
	n.expect(3, append(span(1, 3, 1, "first3"), span(4, 9, 1, strings.Repeat("x", 200))...))
}

// TestUnreadableSectorFencesWhileItLasts checks that a group is fenced only as long as a sector
// with its records cannot be read. During that time, all records of the group must be kept, even if
// many new files are begun and the power fails several times. This includes the records that were
// written last.
func TestUnreadableSectorFencesWhileItLasts(t *testing.T) {
	cfg := smallConfig()
	cfg.SealAfter = 1 << 40
	n := newNode(t, 1, cfg, 3)
	n.open()
	n.put(2, journal.HardState{Term: 3, Vote: 9}, span(1, 3, 3, strings.Repeat("x", 1000)))
	n.put(3, journal.HardState{Term: 3}, span(1, 3, 3, strings.Repeat("y", 1000)))
	// This is the last record, so no later batch proves that it is durable.
	n.put(2, journal.HardState{Term: 4, Vote: 8}, span(4, 5, 4, "last"))
	w := n.written(2)[0]
	next := uint64(1)
	for range 3 {
		n.powerLoss(loseAll)
		n.badSector(w.File, w.Offset+600)
		n.open()
		n.wantFenced(2)
		if err := n.fences()[2]; !strings.Contains(err.Error(), w.File) || !strings.Contains(err.Error(), env.ErrIO.Error()) {
			t.Errorf("the reason names neither file nor read error: %v", err)
		}
		n.rollOn(&next, 2)
	}
	for range 2 {
		n.powerLoss(loseAll)
		n.open()
		n.wantFenced()
		n.expect(2, append(span(1, 3, 3, strings.Repeat("x", 1000)), span(4, 5, 4, "last")...))
		if hs := n.j.Groups()[1].HardState; hs.Term != 4 || hs.Vote != 8 {
			t.Errorf("hard state %+v", hs)
		}
	}
}

// TestUnreadableSectorKeepsLimitedFiles checks the limit for the files that the journal keeps because a
// group has unreadable bytes. At the limit, the journal must fence the group for good and release the
// files.
func TestUnreadableSectorKeepsLimitedFiles(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	n.put(2, journal.HardState{Term: 3}, span(1, 3, 3, strings.Repeat("x", 1000)))
	w := n.written(2)[0]
	n.settle()
	n.kill()
	n.badSector(w.File, w.Offset)
	n.open()
	next, most := uint64(1), 0
	for range 30 {
		n.rollOn(&next, 1)
		most = max(most, n.j.Stats().Files)
	}
	if most < 12 || most > 20 || n.inode(w.File) != nil {
		t.Errorf("%d files were kept at most", most)
	}
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced(2)
}

// TestAdoptionReleasesUnreadableFiles checks that Adopt makes old files unnecessary. The journal keeps
// files with unreadable bytes of a group, because newer files lack the state of the group. After Adopt
// has replaced the group's replica, the journal must release these files, and recovery must work
// without them.
func TestAdoptionReleasesUnreadableFiles(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	n.put(2, journal.HardState{Term: 3}, span(1, 3, 3, strings.Repeat("x", 1000)))
	w := n.written(2)[0]
	n.settle()
	n.kill()
	n.badSector(w.File, w.Offset)
	n.open()
	next := uint64(1)
	n.rollOn(&next, 6) // the new files lack the state of group 2, so the old files are kept
	if files := n.j.Stats().Files; files < 7 {
		t.Fatalf("%d files are kept", files)
	}
	n.adopt(2, 300, 3, 3)
	n.put(2, journal.HardState{Term: 5}, span(4, 5, 5, "fresh"))
	for range 3 {
		n.rollOn(&next, 1)
		if files := n.j.Stats().Files; files > 5 {
			t.Errorf("%d files are kept after the adoption", files)
		}
		n.powerLoss(loseAll)
		n.open()
		n.wantFenced()
		n.expect(2, span(4, 5, 5, "fresh"))
	}
}

// TestDamageBesideAnUnreadableSector checks that a group with damaged bytes is fenced for good,
// even if other bytes of the journal cannot be read at the same time.
func TestDamageBesideAnUnreadableSector(t *testing.T) {
	n := filled(t)
	w := n.written(2)
	n.inode(w[1].File).rot(w[1].Offset + 90)
	n.badSector(w[0].File, w[0].Offset)
	n.open()
	n.wantFenced(1, 2, 3) // without the sector, it is not known which groups the batch is about
	n.powerLoss(loseAll)
	n.inode(w[1].File).rot(w[1].Offset + 90) // flipping the bit again corrects the byte, but the fence must remain
	n.open()
	n.wantFenced(2)
}

// TestUnreadableTailIsNotTorn checks that an unreadable sector at the end of the journal is not
// taken for an unfinished write, because the last acknowledged batch may have been there. After
// several attempts, Open must permanently fence the groups that may have a record in this batch.
// The other groups must keep all their entries.
func TestUnreadableTailIsNotTorn(t *testing.T) {
	for _, c := range []struct {
		name   string
		sector int64 // number of a sector in the last batch; -1 for the sector after this batch
		fenced []env.GroupID
	}{
		{"a record", 2, []env.GroupID{1}},
		{"the header and a directory", 0, []env.GroupID{1}},
		{"where the next batch would begin", -1, []env.GroupID{1, 2}},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := testConfig()
			cfg.SealAfter = 1 << 40
			n := newNode(t, 1, cfg, 2)
			n.open()
			n.put(2, journal.HardState{Term: 1}, span(1, 3, 1, "a"))
			n.put(1, journal.HardState{Term: 1}, span(1, 3, 1, strings.Repeat("b", 3000)))
			n.put(2, journal.HardState{Term: 7, Vote: 4}, span(4, 6, 7, "c"))
			n.put(1, journal.HardState{Term: 1}, span(4, 6, 1, strings.Repeat("b", 3000)))
			w := n.written(1)[1]
			sector := w.Offset/512*512 + c.sector*512
			if c.sector < 0 {
				// The next batch would begin in this sector. The sector before it still belongs to
				// the last batch, and has the second copy of the list of its records.
				sector = (w.Offset + w.Length + 1023) / 512 * 512
			}
			n.kill()
			n.badSector(w.File, sector)
			n.open()
			n.wantFenced(c.fenced...)
			found, err := n.damages(), n.fences()[1]
			if len(found) != 1 || found[0].File != w.File || !strings.Contains(err.Error(), w.File) || !strings.Contains(err.Error(), env.ErrIO.Error()) {
				t.Errorf("reported as %v, the reason is %v", found, err)
			}
			if len(c.fenced) < 2 {
				n.expect(2, append(span(1, 3, 1, "a"), span(4, 6, 7, "c")...))
				if hs := n.j.Groups()[1].HardState; hs.Term != 7 || hs.Vote != 4 {
					t.Errorf("hard state %+v", hs)
				}
				n.put(2, journal.HardState{Term: 7, Vote: 4}, span(7, 7, 7, "d"))
			}
			// From here on the sector can be read again, but the groups must stay fenced.
			for range 2 {
				n.powerLoss(loseAll)
				n.open()
				n.wantFenced(c.fenced...)
			}
			// A group that was fenced because of an unreadable sector can get a new replica.
			n.await(func(t *env.Task) {
				t.Await(func(done func()) {
					if err := n.j.Adopt(1, 900, 1, 0, 0, done); err != nil {
						n.tb.Fatalf("adopt: %v", err)
					}
				})
			})
			n.powerLoss(loseAll)
			n.open()
			n.wantFenced(c.fenced[1:]...)
		})
	}
}

// damages returns all traced events of the kind EventDamaged.
func (n *node) damages() (out []env.Event) {
	for _, e := range n.events {
		if e.Kind == env.EventDamaged {
			out = append(out, e)
		}
	}
	return out
}

// TestTemporarilyUnreadableTail checks that no group is fenced if the end of the journal can be
// read at the third attempt of Open.
func TestTemporarilyUnreadableTail(t *testing.T) {
	cfg := testConfig()
	cfg.SealAfter = 1 << 40
	n := newNode(t, 1, cfg, 1)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 3, 1, "a"))
	n.put(1, journal.HardState{}, span(4, 6, 1, strings.Repeat("b", 3000)))
	w := n.written(1)[1]
	n.kill()
	// The first two attempts of Open have three read errors each: one for the whole file, and two
	// for the sector alone. The third attempt has one error, and then succeeds.
	tries := 7
	n.bad = func(name string, off int64) bool {
		hit := tries > 0 && name == w.File && off == w.Offset/512*512+1024
		if hit {
			tries--
		}
		return hit
	}
	n.open()
	n.wantFenced()
	n.expect(1, append(span(1, 3, 1, "a"), span(4, 6, 1, strings.Repeat("b", 3000))...))
	if tries != 0 || len(n.damages()) != 0 {
		t.Errorf("%d of the read errors did not happen, %v", tries, n.damages())
	}
}

// TestUnreadableTailAfterAnAdoption replaces a replica by a new one (Adopt) shortly before the end
// of the journal becomes unreadable. The next Open must fence the new replica, not the old one, and
// the fence must survive a power loss.
func TestUnreadableTailAfterAnAdoption(t *testing.T) {
	cfg := testConfig()
	cfg.SealAfter = 1 << 40
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.j.Fence(1, journal.ErrDamaged)
	n.await(func(t *env.Task) {
		t.Await(func(done func()) {
			if err := n.j.Adopt(1, 900, 1, 0, 0, done); err != nil {
				n.tb.Fatalf("adopt: %v", err)
			}
		})
	})
	n.put(1, journal.HardState{Term: 5, Vote: 9}, span(1, 3, 5, strings.Repeat("b", 3000)))
	w := n.written(1)[0]
	n.kill()
	n.badSector(w.File, w.Offset/512*512+1024)
	n.open()
	n.wantFenced(1)
	if r := n.j.Groups()[0]; r.Replica != 900 {
		t.Errorf("replica %d is fenced, not 900", r.Replica)
	}
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced(1)
}

// TestUnreadableHead checks what happens if both copies of a head cannot be read. Open must try
// again. If they stay unreadable, it must fence every group, and the node must continue.
func TestUnreadableHead(t *testing.T) {
	n := filled(t)
	file := "journal/" + n.current()
	tries := 5
	n.bad = func(name string, at int64) bool {
		hit := tries > 0 && name == file && at < 1024
		if hit {
			tries--
		}
		return hit
	}
	n.open()
	n.wantFenced()
	if tries != 0 {
		t.Errorf("%d of the read errors did not happen", tries)
	}
	n.kill()
	file = "journal/" + n.current()
	n.badSector(file, 0)
	n.open() // Open uses the second copy of the head
	n.wantFenced()
	n.settle() // the older file, which has the groups too, is recycled
	n.kill()
	file = "journal/" + n.current()
	n.bad = func(name string, at int64) bool { return name == file && at < 1024 }
	if _, err := n.tryOpen(); !errors.Is(err, journal.ErrDamaged) || !strings.Contains(err.Error(), file) {
		t.Fatalf("Open without expected groups: %v", err)
	}
	n.kill()
	n.bad = func(name string, at int64) bool { return name == file && at < 1024 }
	n.expected = genesis(3)
	n.open()
	n.wantFenced(1, 2, 3)
}

// TestUnreadableSectorAfterTheEnd checks that an unreadable sector after the end of the valid data
// fences no group.
func TestUnreadableSectorAfterTheEnd(t *testing.T) {
	n := filled(t)
	file := "journal/" + n.current()
	n.badSector(file, n.cfg.FileBytes-512)
	n.open()
	n.wantFenced()
}

// TestUnreadableSectorAnywhere checks that a temporarily unreadable sector loses no data. Each run
// makes a different sector unreadable for one process. The groups that are not fenced continue.
// Once the sector can be read again, every group must have all acknowledged entries, unless it was
// fenced for good.
func TestUnreadableSectorAnywhere(t *testing.T) {
	shorttest.Skip(t)
	silenced, fenced, fine := 0, 0, 0
	for _, l := range []loss{-1, loseAll, keepSubset} {
		for place := 0; ; place++ {
			tb := &labelled{t, fmt.Sprintf("loss %d, sector %d", l, place)}
			m := newModel(newNode(tb, 4, smallConfig(), crashGroups), crashGroups)
			m.recovered()
			m.crashAt = m.steps + 58
			m.history(20)
			m.crash(l)
			if !m.hideSector(place) {
				break
			}
			if whole, err := m.tryOpen(); !whole || err != nil {
				tb.Fatalf("open: %v", err)
			}
			forGood := m.fencedForGood()
			switch {
			case m.continueWithoutFenced():
				fenced++
			default:
				fine++
			}
			m.crash(l)
			if forGood {
				silenced++
				m.open()
				if !m.fencedForGood() {
					tb.Fatalf("a group that may have lost records in the unreadable sector is no longer fenced")
				}
				continue
			}
			m.recovered()
			m.history(2)
			m.crash(loseAll)
			m.recovered()
		}
	}
	t.Logf("Open fenced groups %d times, %d of them for good, and did not need the sector %d times", fenced, silenced, fine)
	if silenced == 0 || fenced == 0 || fine == 0 {
		t.Error("one of the three cases did not happen")
	}
}

// hideSector makes one sector unreadable. The parameter `place` is the number of the sector,
// counted through all journal files in order. hideSector returns false if there is no such sector.
func (m *model) hideSector(place int) bool {
	for _, name := range slices.Sorted(maps.Keys(m.disk.names)) {
		if !strings.Contains(name, "/j-") {
			continue
		}
		if sectors := len(m.inode(name).cache) / 512; place >= sectors {
			place -= sectors
			continue
		}
		m.badSector(name, int64(place)*512)
		return true
	}
	return false
}

// fencedForGood reports whether any group stays fenced after a restart, even if all sectors can be
// read again. In TestUnreadableSectorAnywhere, this happens only if the unreadable sector is at the
// end of the journal and may have had records of the group.
func (m *model) fencedForGood() bool {
	return slices.ContainsFunc(m.j.Groups(), func(r journal.Recovered) bool { return r.Reason == journal.FencedDamage })
}

// continueWithoutFenced appends to all groups that are not fenced. It reports whether any group is
// fenced.
func (m *model) continueWithoutFenced() (fenced bool) {
	var serving []journal.Recovered
	for _, r := range m.j.Groups() {
		if r.Fenced != nil {
			fenced = true
			continue
		}
		m.check(r)
		serving = append(serving, r)
	}
	for _, r := range serving { // after all checks, because appends may release the first entries of other groups
		for round := range 7 {
			m.appendInRound(r.Group, round)
			m.settle()
		}
	}
	return fenced
}

// TestTemporaryReadErrorEndsWithTheProcess checks that a read error in one process does not fence a
// group in later processes that can read the bytes.
func TestTemporaryReadErrorEndsWithTheProcess(t *testing.T) {
	cfg := smallConfig()
	n := newNode(t, 1, cfg, 3)
	n.open()
	n.put(2, journal.HardState{Term: 3, Vote: 9}, span(1, 3, 3, strings.Repeat("x", 1000)))
	w := n.written(2)[0]
	n.settle()
	n.kill()
	n.badSector(w.File, w.Offset+600)
	n.open()
	n.wantFenced(2)
	next := uint64(1)
	// rollOn makes the journal begin new files, whose heads say that records of group 2 could not be read.
	n.rollOn(&next, 2)
	// The journal must keep the file with this entry of group 3, because followers may need the
	// entry: Retain is never called for the group.
	n.put(3, journal.HardState{Term: 1, Commit: 1}, span(1, 1, 1, "kept"))
	n.settle()
	n.rollOn(&next, 1)
	n.kill()
	n.open() // from here on, the sector can be read again
	n.wantFenced()
	n.expect(2, span(1, 3, 3, strings.Repeat("x", 1000)))
	// Group 2 makes a checkpoint, and followers need none of its older entries.
	n.put(2, journal.HardState{Term: 3, Vote: 9, Commit: 4}, span(4, 4, 3, "more"))
	n.j.View(2).SetApplied(4)
	n.j.Checkpointed(2, 1, 4, 3)
	n.j.Retain(2, 5)
	n.rollOn(&next, 2)
	n.put(2, journal.HardState{Term: 3, Vote: 9, Commit: 4}, span(5, 5, 3, "even more"))
	n.settle()
	n.kill()
	n.open()
	n.wantFenced()
}

// TestTemporaryReadErrorAmongManyFiles checks that a group works again after a temporary read error,
// even if the journal has more than maxUnreadFiles files. The files in this test are kept for a slow
// follower, so they do not count towards that limit.
func TestTemporaryReadErrorAmongManyFiles(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	// Retain is never called for group 2. So the journal keeps the file of this entry, and all
	// later files, for the group's followers.
	n.put(2, journal.HardState{Term: 3}, span(1, 3, 3, "x"))
	w := n.written(2)[0]
	next := uint64(1)
	n.rollOn(&next, 20)
	n.kill()
	n.badSector(w.File, w.Offset)
	n.open()
	n.wantFenced(1, 2) // without the sector, it is not known which groups the batch is about
	n.kill()
	n.open() // from here on, the sector can be read again
	n.wantFenced()
	n.expect(2, span(1, 3, 3, "x"))
}
