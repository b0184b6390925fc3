package diskmodel

import (
	"slices"
	"testing"
)

func TestRestore(t *testing.T) {
	s := newStory(t, 1)
	s.mount.Mkdir("d", s.must)
	s.mount.Mkdir("empty", s.must)
	s.settle()
	f := s.durableFile("d/a", "aaaa")
	s.write(f, "bb", 4) // not synced
	s.durableFile("hidden", "h")
	s.LoseEntry("hidden")
	backup := s.Backup()
	for range 2 { // the disk must share no memory with the backup
		s.write(f, "later", 0)
		s.must(s.sync(f))
		s.durableFile("b", "new")

		s.Restore(backup)
		s.PowerLoss(LoseAll)
		s.boot()
		if files := s.Files(); !slices.Equal(files, []string{"d/a"}) || !s.Durable("d/a", 0, 6) {
			t.Fatalf("files %q, durable %v", files, s.Durable("d/a", 0, 6))
		}
		s.holds("d/a", "aaaabb")
		s.must(s.syncDir("empty"))
		f = s.open("d/a")
	}
}
