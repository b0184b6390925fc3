package wal

import (
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/record"
)

// These are the reasons that TrimPoint returns.
const (
	TrimBySize = "size"
	TrimByTime = "time"
)

// TrimPoint returns the offset at which the log should begin according to its retention settings,
// and the reason. nowMs is the current time in milliseconds since the Unix epoch. If nothing should
// be trimmed, TrimPoint returns the log start offset and no reason. TrimPoint changes nothing: the
// leader proposes a trim, which all replicas then apply.
//
// Retention by size removes only whole sealed segments. Retention by time can also remove the
// newest segment or the front of it, because a log that grows slowly may have only this segment for
// years.
func (l *Log) TrimPoint(nowMs int64) (offset int64, why string) {
	if !l.opened || l.dead {
		return 0, ""
	}
	if j := l.planned; j != nil && j.phase != jobFailed && l.env.Clock.Monotonic() < j.trimsAt {
		return l.state.start, "" // a trim would cancel the compaction
	}
	set := l.retained()
	tooOld := func(youngestMs int64) bool { return set.RetentionMs > 0 && youngestMs < nowMs-set.RetentionMs }
	// The loop goes from the newest segment to the oldest. The log must begin with the oldest
	// segment that is still needed, even if newer segments have expired.
	offset = l.state.end
	newerBytes, youngestMs := int64(0), int64(0)
	for i, s := range slices.Backward(l.segments) {
		newest := i == len(l.segments)-1
		if newest {
			youngestMs = l.ages.youngestMs(s, nowMs)
			if l.ages.last == unread && s.dated() && tooOld(youngestMs) {
				l.readLast()
				youngestMs = nowMs // keep the segment until readLast has read the batch
			}
		} else if s.dated() { // otherwise the time of the next newer segment applies
			youngestMs = s.MaxTime
		}
		reason := ""
		switch {
		case set.RetentionBytes > 0 && !newest && newerBytes >= set.RetentionBytes:
			reason = TrimBySize
		case tooOld(youngestMs):
			reason = TrimByTime
		}
		newerBytes += s.Bytes
		if reason == "" {
			offset, why = s.Base, ""
		} else if why == "" {
			why = reason
		}
	}
	if s := l.active(); s != nil && offset == s.Base {
		if end := l.ages.endBefore(tooOld); end > offset {
			offset, why = end, TrimByTime
		}
	}
	if offset <= l.state.start {
		return l.state.start, ""
	}
	return offset, why
}

// retained returns the settings with the retention that is in force.
func (l *Log) retained() Settings {
	set := l.state.settings
	if l.cfg.RetainsGenesis {
		set.RetentionBytes = longer(set.RetentionBytes, l.cfg.Genesis.RetentionBytes)
		set.RetentionMs = longer(set.RetentionMs, l.cfg.Genesis.RetentionMs)
	}
	return set
}

// longer returns the limit of retention that keeps more. 0 keeps everything.
func longer(a, b int64) int64 {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}

// dated reports whether the largest timestamp of the segment is known. It can be unknown because
// earlier versions of this program stored each batch exactly as the client had sent it. Some
// clients write -1 or 0 into the header instead of the largest timestamp, although their records
// have timestamps.
func (e *extent) dated() bool { return e.MaxTime > 0 }

// readLast reads the last batch to find out whether it has a timestamp. After a restart, this is not
// known. A batch without a timestamp may be much younger than the largest timestamp of its segment,
// so it must not expire together with the other batches.
func (l *Log) readLast() {
	end := l.state.end
	l.Read(end-1, end, 0, func(batch []byte, err error) {
		if l.ages.last != unread || l.state.end != end || errors.Is(err, ErrStopped) || errors.Is(err, ErrReplaced) {
			return
		}
		l.ages.last = undated // a batch that cannot be read counts as undated
		if h, err := record.ParseHeader(batch); err == nil && h.MaxTimestamp > 0 {
			l.ages.last = dated
		}
	})
}

// ages has the ages of the batches in the newest segment. It is not replicated and does not survive
// a restart. After a restart the segment may be kept longer than necessary.
type ages struct {
	steps  []step // in the order of the log
	stepMs int64  // how much the timestamps in one element of steps may differ

	last lastBatch
	// lookedMs stands in for the timestamp of the last batch if that batch has none. It is the time
	// at which TrimPoint first needed the timestamp, or 0 before that.
	lookedMs int64
}

// lastBatch says whether the log's last batch has a timestamp.
type lastBatch uint8

const (
	unread  lastBatch = iota // not known, because the batch was not read since the restart
	dated                    // the batch has a timestamp
	undated                  // the batch has no timestamp
)

// step describes a few consecutive batches of the newest segment.
type step struct {
	end int64 // offset after the last of these batches
	// fromMs is the largest timestamp between the beginning of the segment and the end of the first
	// of these batches. mostMs is the largest timestamp between the beginning of the segment and
	// the end of the last of these batches.
	fromMs, mostMs int64
}

const (
	firstStepMs = 1000
	mostSteps   = 32
)

// begin resets the ages when a new segment begins.
func (a *ages) begin() { *a = ages{steps: a.steps[:0], stepMs: firstStepMs} }

// note adds the timestamp of an appended batch to the ages. The parameter `before` describes the
// segment without this batch, and `s` describes the segment with it.
func (a *ages) note(before, s *extent, batchMs, start int64) {
	was := a.last
	if a.last = dated; batchMs <= 0 {
		a.last, a.lookedMs = undated, 0
		// A batch without a timestamp is not added to the list of ages. It expires together with
		// the next batch that has a timestamp, because a trim removes everything up to an offset.
		return
	}
	if len(a.steps) == 0 && was == dated {
		a.steps = append(a.steps, step{before.End, before.MaxTime, before.MaxTime})
	}
	if last := len(a.steps) - 1; last >= 0 && s.MaxTime < a.steps[last].fromMs+a.stepMs {
		a.steps[last].end, a.steps[last].mostMs = s.End, s.MaxTime
		return
	}
	if len(a.steps) >= mostSteps {
		a.makeRoom(start)
	}
	a.steps = append(a.steps, step{s.End, s.MaxTime, s.MaxTime})
}

// makeRoom makes room in the list of steps for another one. It drops the steps below the log start
// offset. If that is not enough, it merges pairs of steps.
func (a *ages) makeRoom(start int64) {
	a.steps = slices.DeleteFunc(a.steps, func(s step) bool { return s.end <= start })
	if len(a.steps) < mostSteps {
		return
	}
	for i := range mostSteps / 2 {
		first, second := a.steps[2*i], a.steps[2*i+1]
		a.steps[i] = step{second.end, first.fromMs, second.mostMs}
	}
	a.steps = a.steps[:mostSteps/2]
	a.stepMs *= 2
}

// youngestMs returns the largest timestamp of the newest segment s. If the last batch has no timestamp,
// the time at which youngestMs first looked at this batch (lookedMs) counts as its timestamp.
func (a *ages) youngestMs(s *segment, nowMs int64) int64 {
	if s.dated() && a.last != undated {
		return s.MaxTime
	}
	if a.lookedMs == 0 {
		a.lookedMs = nowMs
	}
	return max(a.lookedMs, s.MaxTime)
}

// endBefore returns the offset after the last batch that is too old, or 0 if no batch is too old.
func (a *ages) endBefore(tooOld func(youngestMs int64) bool) (offset int64) {
	for _, s := range a.steps {
		if !tooOld(s.mostMs) {
			break
		}
		offset = s.end
	}
	return offset
}
