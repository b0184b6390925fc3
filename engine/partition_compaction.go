package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// compaction says when this node may propose the next command for the compaction of a log. The end of
// a segment and the commands of a compaction are proposed independently. Otherwise a log whose
// segments end quickly would never be compacted.
type compaction struct {
	sealing    bool          // the end of a segment was proposed and has no result yet
	proposing  bool          // a command of a compaction was proposed and has no result yet
	retrying   bool          // a timer will call continueCompaction
	after      time.Duration // no new compaction begins before this time, because a disk was full
	waitsUntil time.Duration // until this time, a snapshot puts off the next compaction
}

// compactAfterFull is the time that must pass after a disk was full before a new compaction begins.
// A compaction needs space before it frees any, so it would soon fill the disk again.
const compactAfterFull = 10 * time.Minute

// compactionWaitsAtMost limits how long snapshots put off a compaction, and with it the erasing of records. It counts from the
// last compaction, which all replicas see, so that it does not begin again with a new leader.
const compactionWaitsAtMost = time.Hour

// waitsForSnapshot reports whether no compaction may begin, because a member fetches the segments of the log. A compaction
// replaces all of them, so the member would have to begin again, perhaps for ever.
func (p *partition) waitsForSnapshot(now time.Duration) bool {
	return now < p.compaction.waitsUntil && p.replica != nil && p.replica.SendsSnapshot()
}

// compactLogs continues the compaction of the logs that this node leads.
func (n *Node) compactLogs() {
	if !n.Ready() {
		return
	}
	nowMs := n.clock.ExpiryMs()
	for p := range n.hosted() {
		p.compact(nowMs)
	}
}

// compact proposes to end the active segment if that segment is older than segment.ms, and proposes
// the next command that the compaction of the log needs. An unreplicated log ends its segment at once.
//
// The parameter `nowMs` is the present time in milliseconds since the Unix epoch, or 0 if it is not
// known. If the clocks of the nodes differ, it is the earliest possible time.
func (p *partition) compact(nowMs int64) {
	if (p.placed == nil && p.node.managed != nil) || nowMs == 0 || !p.leads() {
		return
	}
	set := p.configs.Compaction()
	if alone, ok := p.keeper.(*direct.Log); ok {
		alone.EndOldSegment(nowMs, set.SegmentMs)
	}
	log, ok := p.machine.(*wal.Log)
	if !ok || p.checkLeader() != nil {
		return
	}
	p.propose(log.Seal(nowMs, set.SegmentMs), &p.compaction.sealing)
	now := p.node.env.Clock.Monotonic()
	full := p.node.space.out || p.mostFull()
	if full {
		p.compaction.after = now + compactAfterFull
	}
	switch {
	case p.compaction.proposing:
	case log.Planned() && (full || !set.Compact):
		// The disk is full or the topic is not to be compacted any more, so the planned compaction
		// is cancelled. A trim does that, even if it deletes nothing. Without the cancellation, the
		// new segments would stay on the disks of all replicas, and would never be used.
		p.compaction.proposing = true
		p.trim(0, p.node.cfg.ProduceTimeout, func(replica.Outcome) { p.compaction.proposing = false })
	case set.Compact && (log.Planned() || (now >= p.compaction.after && !p.waitsForSnapshot(now))):
		p.propose(log.NextCompaction(nowMs, p.node.clock.UnixMs(p.node.clock.Time().Latest), wal.CompactionSettings{
			MinDirtyMillionths: set.MinDirtyRatio, DeleteRetentionMs: set.DeleteRetentionMs, MinLagMs: set.MinLagMs,
			Plain: true, Whole: true,
		}), &p.compaction.proposing)
	}
}

// propose proposes a command, unless it is nil or *proposing is true. *proposing stays true until the
// command has a result.
func (p *partition) propose(command []byte, proposing *bool) {
	if command == nil || *proposing {
		return
	}
	if !p.hasSpace(int64(len(command))) {
		p.retryCompaction(replica.ErrStorage)
		return
	}
	*proposing = true
	p.replica.Propose(append(replica.AppendCommand(nil), command...), p.node.cfg.ProduceTimeout, func(o replica.Outcome) {
		*proposing = false
		if o.Err != nil {
			p.retryCompaction(o.Err)
		}
	})
}

// retryCompaction is called when a command could not be proposed or has failed. If the replicas have
// written new segments, these must become part of the log soon. Retention waits for that, but only
// for a short time, and then it cancels the compaction.
//
// A command that was refused for overload is repeated after a tick. At the next regular attempt, the
// trim and the end of a segment would come first again, and might take the room that is left.
func (p *partition) retryCompaction(err error) {
	wait, overloaded := p.node.cfg.LostEvery, errors.Is(err, replica.ErrOverloaded)
	if overloaded {
		wait = p.node.cfg.Tick
	}
	if log, ok := p.machine.(*wal.Log); !ok || !log.Planned() && !overloaded || p.compaction.retrying {
		return
	}
	p.compaction.retrying = true
	p.node.env.Clock.AfterFunc(wait, func() {
		p.compaction.retrying = false
		p.continueCompaction()
	})
}

// traceCompaction is called when a log has replaced segments by compacted ones.
func (p *partition) traceCompaction(index uint64, end, saved int64) {
	p.trace(env.Event{Kind: env.EventCompacted, Index: index, Offset: end, Length: saved})
	p.compaction.waitsUntil = p.node.env.Clock.Monotonic() + compactionWaitsAtMost
	p.purgeJournal()
	p.freeSegmentsSoon()
}

// compactSoon is called when the log has finished an attempt to compact segments, or has repaired a
// segment. The files of old segments can be removed only after a checkpoint. So compactSoon starts
// a checkpoint if there are such files. If this node is the leader, compactSoon also proposes the
// next command of the compaction. The log may be executing a command at this moment, so the
// proposal is posted to the event loop.
func (p *partition) compactSoon() {
	p.freeSegmentsSoon()
	p.node.env.Clock.Post(p.continueCompaction)
}

func (p *partition) continueCompaction() {
	if !p.ended && p.node.Ready() {
		p.compact(p.node.clock.ExpiryMs())
	}
}
