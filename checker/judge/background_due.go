package judge

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/world"
)

// This file says when the background jobs of a leader are due.

// exceeds reports whether retention has to delete the oldest segment. Retention by size does so if the
// others have enough bytes, and retention by time if all records of the segment are too old.
func (c *Jobs) exceeds(g *view.Group, set wal.Settings, segments []wal.SegmentInfo) bool {
	if len(segments) == 0 {
		return false
	}
	newer := int64(0)
	for _, s := range segments[1:] {
		newer += s.Bytes
	}
	if set.RetentionBytes > 0 && len(segments) > 1 && newer >= set.RetentionBytes {
		return true
	}
	// Nodes use the earliest time that may be right. So records may stay longer, by as much as that time is
	// behind, or as the clock of the leader stood still.
	behind, _ := c.Clocks.behindNs(g.Leader.Host)
	beforeMs := (world.EpochNs+c.Now()-behind-g.Leader.Host.Clock().WallLost()-c.Clocks.slackNs())/million - set.RetentionMs
	largest, untimed := c.model(g).Largest(segments[0].Base, segments[0].End)
	return set.RetentionMs > 0 && !untimed && largest != math.MinInt64 && largest < beforeMs
}

// closedSegments returns the segments that compaction has to cover. The last one is among them once it has ended,
// although no record follows it.
func closedSegments(log view.Log, segments []wal.SegmentInfo) []wal.SegmentInfo {
	if len(segments) == 0 || log.Sealed() {
		return segments
	}
	return segments[:len(segments)-1]
}

// dirty reports whether the sealed segments of a log have enough records that were never compacted.
func (c *Jobs) dirty(g *view.Group, segments []wal.SegmentInfo) bool {
	clean, _ := c.model(g).Compacted()
	behind, _ := c.Clocks.behindNs(g.Leader.Host)
	youngMs := (world.EpochNs+c.Now()-behind-g.Leader.Host.Clock().WallLost()-c.Clocks.slackNs())/million - c.compactionLag()
	all, dirty := int64(0), int64(0)
	for _, s := range segments {
		if largest, untimed := c.model(g).Largest(s.Base, s.End); s.End > c.model(g).Decided() || c.compactionLag() > 0 && (untimed || largest > youngMs) {
			break
		}
		if all += s.Bytes; s.End > clean {
			dirty += s.Bytes
		}
	}
	ratio := int64(c.Schedule.Engine.MinDirtyPPM)
	if ratio == 0 {
		ratio = million / 2
	}
	return dirty > 0 && dirty*million > all*ratio
}

// compactionLag returns min.compaction.lag.ms of the load's topics.
func (c *Jobs) compactionLag() int64 {
	ms, _ := strconv.ParseInt(c.Schedule.TopicSettings["min.compaction.lag.ms"], 10, 64) // 0 if it is not set
	return ms
}

// tombstonesStay returns delete.retention.ms of the load's topics.
func (c *Jobs) tombstonesStay() int64 {
	return cmp.Or(c.Schedule.Engine.DeleteRetentionNs/million, (24 * time.Hour).Milliseconds())
}

// segmentTask returns the end of a log's newest segment, which is due after segment.ms and the given time. The next batch
// then begins another segment.
func (c *Jobs) segmentTask(g *view.Group, log view.Log, segments []wal.SegmentInfo, limit time.Duration) excuse.Task {
	if len(segments) == 0 || c.Schedule.Engine.SegmentNs == 0 {
		return excuse.Task{}
	}
	newest, work := segments[len(segments)-1], c.groups.of(g)
	if log.Sealed() && work.ended.Name != newest.Name { // a compacted segment may begin where an earlier one did
		work.ended = newest
	}
	ended := log.Sealed() && newest.End <= work.ended.End // the log may say so, and write to the segment all the same
	behind, _ := c.Clocks.behindNs(g.Leader.Host)
	return excuse.Task{
		Due: newest.Bytes > 0 && !ended, Progress: uint64(newest.Base),
		PlusNs: c.Schedule.Engine.SegmentNs + behind + c.Clocks.slackNs() + int64(limit),
	}
}

// tombstoneTask returns the removal of the oldest tombstone that a compaction has kept. The task has the given time
// after the tombstone may go.
func (c *Jobs) tombstoneTask(g *view.Group, limit time.Duration) excuse.Task {
	end, found := c.keptTombstone(g)
	if !found {
		return excuse.Task{}
	}
	waited := c.groups.of(g).jobs[tombstoneJob].Waiting(g.Leader.Host.Local())
	return excuse.Task{Due: true, Progress: uint64(end), PlusNs: max(c.tombstoneEarly(g)+waited, 0) + int64(limit)}
}

// keptTombstone returns the index of the oldest compaction that has a tombstone before its end.
func (c *Jobs) keptTombstone(g *view.Group) (index int, found bool) {
	for i, end := range c.Logs.groups.of(g).compactionEnds {
		if c.Schedule.Engine.DeleteRetentionNs > 0 && c.model(g).Tombstone(end.Offset) {
			return i, true
		}
	}
	return 0, false
}

// tombstoneEarly returns for how much longer the oldest tombstone may stay. It may have to wait twice (see
// Compactions.Tombstones), and wrong clocks prolong each wait.
func (c *Jobs) tombstoneEarly(g *view.Group) int64 {
	i, _ := c.keptTombstone(g)
	stays := 2*(c.Schedule.Engine.DeleteRetentionNs+c.Clocks.lateNs()) + c.compactionLag()*million + c.Clocks.slackNs()
	return c.Logs.groups.of(g).compactionEnds[i].At + stays - c.Now()
}
