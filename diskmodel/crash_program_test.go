package diskmodel

import (
	"bytes"
	"testing"
)

// Linux looks for SIGKILL between the pages of a write. etcd relies on that: it repairs a log that ends with a whole
// sector of zeros, and refuses one that ends elsewhere.
func TestCrashCutsTheWriteOfAProgramBetweenPages(t *testing.T) {
	const before, written = 100, 2*pageBytes + 1000
	for _, off := range []int64{before, -1} {
		sizes := map[int64]bool{}
		for seed := range uint64(200) {
			s := newStory(t, seed)
			f := s.durableFile("a", string(make([]byte, before)))
			s.process.program = true
			f.(ProgramFile).Write(bytes.Repeat([]byte("x"), written), off, func(int64, int, error) {})
			s.Crash()
			sizes[s.Size("a")] = true
		}
		if len(sizes) != 4 || !sizes[before] || !sizes[pageBytes] || !sizes[2*pageBytes] || !sizes[before+written] {
			t.Errorf("offset %d: the file has the sizes %v", off, sizes)
		}
	}
}
