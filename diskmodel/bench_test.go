package diskmodel

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// BenchmarkWriteSync writes in the same way as the journal: it overwrites zeros with a batch, then
// syncs.
func BenchmarkWriteSync(b *testing.B) {
	s := newStory(b, 1)
	f := s.open("journal")
	s.write(f, string(make([]byte, 16<<20)), 0)
	s.must(s.sync(f))
	p := bytes.Repeat([]byte("x"), 700)
	off := int64(0)
	done := func(error) {}
	b.ReportAllocs()
	for b.Loop() {
		f.WriteAt(p, off, done)
		f.Sync(done)
		for s.Step() {
		}
		off = (off + 700) % (16<<20 - 700)
	}
}

// BenchmarkAppend writes in the same way as a log: it appends often and rarely syncs.
func BenchmarkAppend(b *testing.B) {
	s := newStory(b, 1)
	f := s.open("segment")
	p := bytes.Repeat([]byte("x"), 200)
	n := 0
	done := func(error) {}
	b.ReportAllocs()
	for b.Loop() {
		f.WriteAt(p, int64(n%5000)*200, done)
		if n++; n%1000 == 0 {
			f.Sync(done)
		}
		for s.Step() {
		}
	}
}

func BenchmarkDurable(b *testing.B) {
	s := newStory(b, 1)
	f := s.durableFile("journal", strings.Repeat("x", 10_000))
	f.WriteAt([]byte("y"), 9_000, func(error) {})
	b.ReportAllocs()
	for b.Loop() {
		if !s.Durable("journal", 1000, 700) {
			b.Fatal("not durable")
		}
	}
}

// BenchmarkFillSparseFile writes the pages of a sparse file out of order, so that it has many gaps for a while. The
// time for a page should be about the same at both sizes.
func BenchmarkFillSparseFile(b *testing.B) {
	page := strings.Repeat("x", pageBytes)
	for _, pages := range []int64{1 << 12, 1 << 15} {
		b.Run(fmt.Sprintf("pages=%d", pages), func(b *testing.B) {
			for b.Loop() {
				s := newProgram(b, 1, FileSystem{Journaling: true})
				f := s.durableFile("table", "")
				f.Truncate(pages*pageBytes, s.must)
				for i := range pages {
					const stride = 1237 // an odd number reaches each page
					s.write(f, page, i*stride%pages*pageBytes)
					if i%64 == 0 {
						f.Sync(s.must)
						s.settle()
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed())/float64(int64(b.N)*pages), "ns/page")
		})
	}
}
