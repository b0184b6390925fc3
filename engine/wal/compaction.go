package wal

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/record"
)

// Compaction removes records whose key has a newer record. It takes two commands:
//
//  1. A plan names the sealed segments to rewrite, and the tombstones to remove. Each replica then
//     rewrites these segments in the background (compaction_job.go). All replicas get the same bytes, because
//     the result depends only on the plan and on the segments.
//  2. When the leader has finished, it proposes a swap, which lists the new segments. When the swap is
//     applied, the new segments replace the old ones on all replicas (swap.go).
//
// A tombstone is a record without a value, which deletes its key. It stays until consumers have had
// time to read it.
//
// A plan ends before the first open transaction. Aborted batches replace no records. They are removed,
// and so are all markers.

// compaction is the replicated state of compaction. Its zero value is the state of a log that was never
// compacted.
type compaction struct {
	plan plan // the compaction that is under way; plan.index is 0 if there is none

	// clean is an offset. Below this offset, the log has at most one record of each key, except in
	// batches that had to keep all their records (compactor.copy).
	clean int64

	plain bool // a plan has used the rule of plan.plain, so all later ones do

	// marked is an offset. Tombstones below it may be removed once delete.retention.ms have passed
	// since the time markedMs. If `marked` is 0, there are no such tombstones.
	marked, markedMs int64

	round round

	sealed bool // the next batch begins a new segment
}

// round is the state of a compaction that consists of several plans, each for one share of the
// keys. Several plans are needed if the keys of the log do not fit into the memory that one plan
// may use.
type round struct {
	done, shares uint32 // how many plans have ended, and how many are needed
	end          int64  // the log is compacted up to this offset once all plans have ended
	tombstones   bool   // a plan has left tombstones in the log
}

// plan says how replicas compact the segments below the offset `end`.
type plan struct {
	index   uint64 // index of the entry with the plan
	end     int64  // offset at which the last segment of the plan ends
	deleted int64  // tombstones below this offset are removed
	nowMs   int64  // time of day when the leader made the plan; if uncertain, the latest possible time

	// The plan handles only one share of the keys: those whose hash modulo `shares` is `share`.
	share, shares uint32

	// plain is the rule for batches that lose records. They are always written without compression,
	// because all replicas must write the same bytes. If plain is false, a batch that would become
	// longer keeps all its records. Earlier releases know only that rule.
	plain bool

	// The settings SegmentBytes and IndexIntervalBytes for the new segments, as they were when the
	// plan was applied. If plain is true, batchBytes is the setting MaxBatchBytes, otherwise 0.
	segmentBytes, interval, batchBytes int64

	// spanMs limits the difference between the timestamps in a new segment, because retention by time
	// removes whole segments. Without this limit, the segment with the oldest records of a small log
	// would get new ones in each compaction, and would never expire. 0 means no limit.
	spanMs int64
}

// allTombstones is the value of plan.deleted with which even the last record of the plan is removed. It needs
// CompactionSettings.Whole.
const allTombstones = math.MaxInt64

// retentionSpans is into how many segments compaction divides the records of Settings.RetentionMs.
const retentionSpans = 8

// usePlain makes this and all later plans use the rule of plan.plain. Earlier compactions may have
// kept records that have to go, so the whole log counts as new.
func (c *compaction) usePlain() {
	if !c.plain {
		c.plain, c.clean, c.round = true, 0, round{}
	}
}

// compact executes a command of a compaction. p is the command without its first byte, the kind.
func (l *Log) compact(kind byte, p []byte) error {
	switch kind {
	case kindSeal:
		err := parseSealCommand(p)
		if err == nil && len(l.segments) > 0 {
			l.state.compaction.sealed = true
		}
		return err
	case kindPlan:
		next, err := parsePlanCommand(p)
		if err != nil {
			return err
		}
		return l.accept(next)
	default:
		s, err := parseSwapCommand(p)
		if err != nil {
			return err
		}
		return l.replaceSegments(s)
	}
}

// accept is called when a plan for a compaction is applied. It starts this compaction. If an
// earlier compaction is not finished, it is given up.
func (l *Log) accept(p plan) error {
	c, set := &l.state.compaction, &l.state.settings
	if p.end <= 0 || p.end > l.decidedTo() || p.shares == 0 || p.share >= p.shares {
		return fmt.Errorf("%w: end %d, share %d of %d", ErrCompaction, p.end, p.share, p.shares)
	}
	if c.plain && !p.plain || !c.plain && p.plain && p.share > 0 {
		return fmt.Errorf("%w: share %d has another rule than the plan before it", ErrCompaction, p.share)
	}
	p.index, p.segmentBytes, p.interval = l.state.index, set.SegmentBytes, set.IndexIntervalBytes
	if p.plain {
		c.usePlain()
		p.batchBytes, p.spanMs = set.MaxBatchBytes, min((set.RetentionMs+retentionSpans-1)/retentionSpans, math.MaxUint32)
	}
	if p.end == l.state.end {
		l.flush() // the compaction reads the last segment from its file
	}
	c.plan = p
	l.startPlanned()
	return nil
}

// cancelPlan cancels the compaction that is planned. It is called when a trim is applied, because
// the trim may remove segments that the compaction needs.
func (l *Log) cancelPlan() {
	if l.planned != nil {
		l.cancelled++
	}
	l.state.compaction.plan = plan{}
	l.cancelJob()
}

// swapped updates the state of compaction when the new segments of a plan have replaced the old
// ones. The plan has handled one share of the keys. The parameter `tombstones` is true if the new
// segments still have tombstones of these keys.
func (c *compaction) swapped(tombstones bool) {
	p := c.plan
	c.plan = plan{}
	if p.share == 0 || p.shares != c.round.shares {
		c.round = round{shares: p.shares, end: p.end}
	}
	c.round.done = p.share + 1
	c.round.end = min(c.round.end, p.end)
	c.round.tombstones = c.round.tombstones || tombstones
	if c.round.done < c.round.shares {
		return
	}
	c.clean = c.round.end
	// Tombstones below c.marked wait until they may be removed. New values of c.marked and
	// c.markedMs would start this wait again, so the old values normally stay. They are replaced in
	// three cases: this plan has removed the tombstones below c.marked (p.deleted), there were no
	// such tombstones, or c.markedMs is later than the time of this plan. In the last case, the
	// clock of a leader was wrong.
	if p.deleted > 0 || c.marked == 0 || p.nowMs < c.markedMs {
		c.marked, c.markedMs = 0, 0
		if c.round.tombstones {
			c.marked, c.markedMs = c.clean, p.nowMs
		}
	}
	c.round = round{}
}

// CompactionSettings are the settings of a topic that decide when its logs are compacted.
type CompactionSettings struct {
	MinDirtyMillionths int64 // min.cleanable.dirty.ratio in millionths
	DeleteRetentionMs  int64 // delete.retention.ms
	MinLagMs           int64 // min.compaction.lag.ms

	// Nodes set Plain and Whole. Without them, the plans are those of earlier releases, which old journals have.

	// Plain makes compaction remove records from compressed batches, too, if the others become longer without
	// compression.
	Plain bool
	// Whole has the last segment compacted as soon as it has ended, and not only when a batch has begun another one.
	Whole bool
}

// NextCompaction returns the command that continues the compaction of the log, or nil if there is
// nothing to do now. The time of day is between nowMs and latestMs, which are milliseconds since the
// Unix epoch. Only the leader may call NextCompaction. Before the next call, it must wait until the
// command was applied or has failed.
func (l *Log) NextCompaction(nowMs, latestMs int64, set CompactionSettings) []byte {
	if !l.opened || l.dead || l.Compacting() {
		return nil
	}
	c := l.state.compaction
	if set.Plain {
		c.usePlain()
	}
	if j := l.planned; j != nil {
		switch {
		case j.phase == jobDone:
			return j.swapCommand()
		case j.phase == jobRuns, l.env.Clock.Monotonic() < j.retryAt:
			return nil
		}
	}
	shares := max(1, c.round.shares, l.shares)
	// The exact time of day is not known, so the plan gets the latest possible one. The tombstones
	// that the plan finds stay for delete.retention.ms after that time, so none is removed too early.
	p := plan{nowMs: latestMs, shares: shares, plain: c.plain}
	if c.round.shares == shares {
		p.share = c.round.done
	}
	expired := c.marked > 0 && nowMs-c.markedMs >= set.DeleteRetentionMs
	if expired {
		p.deleted = c.marked
	}
	var dirty, all int64
	for _, s := range l.compactable(set.Whole) {
		if s.End > l.decidedTo() || set.MinLagMs > 0 && s.MaxTime > nowMs-set.MinLagMs {
			break
		}
		p.end = s.End
		all += s.Bytes
		if s.End > c.clean {
			dirty += s.Bytes
		}
	}
	enough := dirty > 0 && dirty >= all/millionth*set.MinDirtyMillionths+all%millionth*set.MinDirtyMillionths/millionth
	// If the clock of a leader was far ahead, markedMs is far in the future, and the tombstones
	// would stay too long. Only the end of a compaction corrects markedMs, so a compaction is
	// planned even without any other reason.
	late := c.marked > 0 && c.markedMs-latestMs > set.DeleteRetentionMs
	if p.end == 0 || !enough && !expired && !late && c.round.done == 0 {
		return nil
	}
	if p.plain && p.deleted >= p.end && (set.Whole || p.end == l.state.end) {
		p.deleted = allTombstones
	}
	return appendPlanCommand(nil, p)
}

// compactable returns the segments that a plan may include.
func (l *Log) compactable(whole bool) []*segment {
	if s := l.active(); s == nil || s.Compacted || (whole && l.Sealed()) {
		return l.segments
	}
	return l.segments[:len(l.segments)-1]
}

const millionth = 1_000_000

// Seal returns a command that ends the active segment, or nil if the segment is younger than
// segmentMs. Neither compaction nor retention frees a part of a segment that may grow, so a log that
// grows slowly would otherwise keep its old records for a long time. Only the leader calls Seal.
func (l *Log) Seal(nowMs, segmentMs int64) []byte {
	s := l.active()
	if !l.opened || l.dead || s == nil || l.state.compaction.sealed {
		return nil
	}
	if l.since.base != s.Base {
		l.since = activeSince{base: s.Base}
		l.readBegin(s, nowMs)
	}
	// The time of day may have been set back since then.
	ageMs := max(nowMs-l.since.ms, (l.env.Clock.Monotonic() - s.addedAt).Milliseconds())
	if !l.since.known || ageMs < segmentMs {
		return nil
	}
	return []byte{kindSeal, sealVersion}
}

// Sealed reports whether the active segment has ended, so that the next batch begins another one.
func (l *Log) Sealed() bool { return l.state.compaction.sealed }

// activeSince says when the active segment began. It is not replicated.
type activeSince struct {
	base  int64 // base offset of the segment, or -1 before the first call of Seal
	ms    int64 // when the segment began, in Unix milliseconds
	known bool  // ms is set
}

// SetReplayEnd tells the log that the journal already had the entries up to the index `last` when
// the log was opened. An earlier process may have applied these entries long ago. So if one of them
// begins a segment, Seal does not assume that the segment has just begun. SetReplayEnd must be
// called before the first Apply.
func (l *Log) SetReplayEnd(last uint64) { l.replayEnd = last }

// readBegin finds out when the active segment began. If the entry that began the segment was new
// when it was applied, s.addedAt is the right time. This is so if the entry was not in the journal
// when the log was opened, or if it is of the term of this leader.
//
// Otherwise the segment may be older than s.addedAt, because a restart of the node sets s.addedAt to
// a later time. readBegin then uses s.addedAt or the timestamp of the first batch, whichever is
// earlier. Producers may send records with timestamps from long ago, so the segment may then end too
// early.
func (l *Log) readBegin(s *segment, nowMs int64) {
	latestMs := nowMs - (l.env.Clock.Monotonic() - s.addedAt).Milliseconds()
	if s.begunBy > l.replayEnd || (!l.cfg.Alone && termAt(l.state.terms, s.Base) == l.state.term) {
		l.since.ms, l.since.known = latestMs, true
		return
	}
	l.Read(max(s.Base, l.state.start), s.End, 0, func(batch []byte, err error) {
		if l.since.base != s.Base || l.since.known {
			return
		}
		l.since.ms, l.since.known = latestMs, true
		if h, bad := record.ParseHeader(batch); err == nil && bad == nil && h.MaxTimestamp > 0 {
			l.since.ms = min(latestMs, h.MaxTimestamp)
		}
	})
}

// CleanTo returns the offset below which compaction has removed all records that have to go. Each key
// has at most one record there. It is 0 if earlier releases may have left others.
func (l *Log) CleanTo() int64 {
	if !l.state.compaction.plain {
		return 0
	}
	return l.state.compaction.clean
}

// Planned reports whether a compaction is planned and its new segments have not replaced the old
// ones yet.
func (l *Log) Planned() bool { return l.state.compaction.plan.index != 0 }

// Compacting reports whether this replica still lacks some files of new, compacted segments. The
// new segments are already part of the log, but readers use the old segments until the new files
// exist.
func (l *Log) Compacting() bool {
	return slices.ContainsFunc(l.segments, func(s *segment) bool { return s.standIns != nil })
}
