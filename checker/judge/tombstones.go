package judge

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
)

// CompactionEnd is the end of a compaction: the compacted segments have replaced the old ones.
type CompactionEnd struct {
	Offset int64 // the compaction has covered the log up to this offset
	At     sim.Time
}

// Compactions has all compactions of a log, earliest first.
type Compactions []CompactionEnd

// Tombstones returns which tombstones compaction may have removed from the log, and which it must have
// removed. A tombstone must stay for the topic's delete.retention.ms, which is `stays`, counted from the first
// compaction that has covered it. The nodes may be wrong about the time by `wrong`. They may also keep
// tombstones for longer, by at most `late`.
func (c Compactions) Tombstones(stays, wrong, late int64) *checker.TombstoneLimits {
	if len(c) == 0 {
		return nil
	}
	limits := &checker.TombstoneLimits{KeptFromNs: c[len(c)-1].At - stays + wrong}
	for i, covered := range c {
		// A tombstone may stay for up to twice delete.retention.ms, because the log stores only one
		// start time for all its tombstones. If a compaction finds new tombstones while older ones
		// still wait for their removal, the time of the new ones starts only when the older ones
		// have been removed.
		removed, ok := c.firstPlannedAfter(i, covered.At+stays+wrong+late)
		if ok {
			removed, ok = c.firstPlannedAfter(removed, c[removed].At+stays+wrong+late)
		}
		if !ok {
			break
		}
		limits.GoneBelow = max(limits.GoneBelow, min(covered.Offset, c[removed].Offset))
	}
	return limits
}

// firstPlannedAfter returns the index of a compaction that was planned after the given time. It
// ignores the compactions before index i. It returns false if there is no such compaction.
//
// The simulator knows when a compaction ended, but not when it was planned. A compaction is planned
// only after the previous one has ended. So firstPlannedAfter finds the first compaction that ended
// after the given time, and returns the next one, which was certainly planned later.
func (c Compactions) firstPlannedAfter(i int, at sim.Time) (int, bool) {
	next := slices.IndexFunc(c[i:], func(e CompactionEnd) bool { return e.At >= at })
	return i + next + 1, next >= 0 && i+next+1 < len(c)
}
