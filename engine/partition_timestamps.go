package engine

import (
	"math"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

// timestamps returns the topic's settings for timestamps. A static cluster has none.
func (p *partition) timestamps() metadata.Timestamps {
	if p.topic == nil {
		return metadata.Timestamps{BeforeMs: -1, AfterMs: -1}
	}
	return p.topic.Timestamps()
}

// accepts returns the earliest and the latest timestamp that records may have, in milliseconds since the
// Unix epoch.
func (p *partition) accepts() (earliestMs, latestMs int64) {
	n, limits := p.node, p.timestamps()
	t := n.clock.Time()
	earliestMs, latestMs = math.MinInt64, math.MaxInt64
	if limits.BeforeMs >= 0 {
		earliestMs = n.clock.UnixMs(t.Earliest) - limits.BeforeMs
	}
	if limits.AfterMs < 0 && n.cfg.MaxAhead > 0 {
		limits.AfterMs = n.cfg.MaxAhead.Milliseconds()
	}
	if presentMs := n.clock.UnixMs(t.Latest); limits.AfterMs >= 0 && limits.AfterMs < math.MaxInt64-presentMs {
		latestMs = presentMs + limits.AfterMs
	}
	return earliestMs, latestMs
}

// appendMs returns the time for records that are appended now. It does not go back when the leader changes,
// although the clocks of the nodes differ a little: it is at least the largest timestamp in the log, unless
// that is in the future by all clocks.
func (p *partition) appendMs() int64 {
	t := p.node.clock.Time()
	ms := p.node.clock.UnixMs(t.Now)
	if log, ok := p.log.(interface{ NewestMs() int64 }); ok {
		ms = max(ms, min(log.NewestMs(), p.node.clock.UnixMs(t.Latest)))
	}
	return ms
}

// setTimestamps writes the timestamps of the header h into a batch, and what they mean.
func setTimestamps(batch []byte, h *record.Header) {
	record.SetTimestamps(batch, h.BaseTimestamp, h.MaxTimestamp)
	if h.AppendTime() {
		record.SetAppendTime(batch, h.MaxTimestamp)
	}
}

// addAppendTime completes the response to a produce with the time that the records have in the log. If the
// producer has sent the batch twice, that is the time of the first copy.
func (p *partition) addAppendTime(r ProduceResponse, done func(ProduceResponse)) {
	p.log.ReadInto(func(n int) []byte { return make([]byte, n) }, r.BaseOffset, p.log.EndOffset(), 0, func(batches []byte, err error) {
		// The records may have been deleted meanwhile. Clients do without the time then.
		if h, bad := record.ParseHeader(batches); err == nil && bad == nil && h.AppendTime() {
			r.AppendTimeMs = h.MaxTimestamp
		}
		done(r)
	})
}
