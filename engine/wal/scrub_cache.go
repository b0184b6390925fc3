package wal

import (
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// DropCache makes the operating system forget what it has cached of the segments, so that the next Scrub reads the
// disk itself.
func (l *Log) DropCache(t *env.Task) {
	for _, s := range slices.Clone(l.segments) {
		if l.dead || s.standIns != nil || !slices.Contains(l.segments, s) {
			continue
		}
		h := s.file
		t.Await(func(done func()) {
			h.use(func(f env.File, err error) { // the scrub reports a file that does not open
				if err == nil {
					f.DropCache(math.MaxInt64)
				}
				h.done()
				done()
			})
		})
	}
}
