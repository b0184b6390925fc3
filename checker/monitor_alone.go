package checker

import (
	"slices"
)

// In the events of an unreplicated log, the records are numbered from 1: the record at offset 0 has
// number 1. Such a log has a single copy, so no other replica can restore lost records. Therefore
// the rules are stricter than for a raft replica: everything that the log has acknowledged,
// reported as durable or returned to a reader must be durable at that moment, and must still be
// there after every crash. If the disk loses such records for good, the log must stop serving.

// aloneLog has the state of one unreplicated log, as the events have shown it.
type aloneLog struct {
	group *group
	node  uint64
	state aloneState
	whole bool // whether all events since a Recovered event are known

	// The next four fields are end offsets. The log has written the records below `written`, and
	// has reported those below `persisted` as durable. Clients received records or acknowledgements
	// up to `promised`. The disk model has confirmed that the records below `verified` are durable.
	written, persisted, promised, verified int64
	trimmed                                int64 // the highest log start offset so far
	// queue has the written batches that are not known to be durable, oldest first.
	queue []written
}

type aloneState uint8

const (
	aloneDown aloneState = iota
	aloneServing
	aloneFenced
)

func (m *Monitor) addAlone(g *group) {
	g.alone = &aloneLog{group: g}
	if len(g.Members) > 0 {
		g.alone.node = g.Members[0].Node
		n := m.node(g.alone.node)
		n.alone = append(n.alone, g.alone)
	}
}

// observeAlone judges an event of an unreplicated log.
func (m *Monitor) observeAlone(g *group, e *Event) {
	if g == nil || g.alone == nil {
		return // the group is not known, or it is replicated
	}
	l := g.alone
	switch e.Kind {
	case EventRecovered:
		m.aloneRecovered(l, e)
	case EventWritten:
		m.aloneWritten(l, e)
	case EventPersisted:
		m.speaksAlone(l, e)
		_, end := e.Offsets()
		l.persisted = max(l.persisted, end)
		m.aloneDurable(l, e, end, "reports records as durable")
	case EventDurableEnd:
		m.aloneDurable(l, e, e.Offset, "records its durable end")
	case EventCheckpoint:
		m.aloneDurable(l, e, e.EndOffset(), "makes a checkpoint")
	case EventProduceAcked:
		m.aloneAcked(l, e)
	case EventServed:
		m.speaksAlone(l, e)
		l.promised = max(l.promised, e.Offset)
		m.aloneDurable(l, e, e.Offset, "serves records")
	case EventTrim:
		m.aloneTrim(l, e)
	case EventFenced:
		l.state = aloneFenced
		m.checked[oFencedSpeaks]++
	default: // no oracle judges other kinds of events
	}
}

// speaksAlone checks that an unreplicated log is serving at the time of the event e. After a fence
// or a crash, the log must not acknowledge, write or return records until it has recovered.
func (m *Monitor) speaksAlone(l *aloneLog, e *Event) {
	if l.state != aloneServing && m.sawStart(oFencedSpeaks, l.whole) {
		m.object(oFencedSpeaks, e, "group %d: the unreplicated log reports %q although it does not serve", l.group.ID, e.Kind)
	}
}

// aloneWritten handles a batch that was handed to the disk.
func (m *Monitor) aloneWritten(l *aloneLog, e *Event) {
	m.speaksAlone(l, e)
	m.checked[oGaplessOffsets]++
	start, end := e.Offsets()
	if start != l.written && m.sawStart(oGaplessOffsets, l.whole) {
		m.object(oGaplessOffsets, e, "group %d: the unreplicated log appends at offset %d although it ends at %d", l.group.ID, start, l.written)
	}
	l.written = end
	l.queue = append(l.queue, written{first: e.First, last: e.Last, off: e.Offset, n: e.Length, file: e.File})
}

// aloneDurable checks that all records below the offset `end` are durable. The parameter `does` is
// a part of the message, such as "serves records".
func (m *Monitor) aloneDurable(l *aloneLog, e *Event, end int64, does string) {
	if end > l.written && m.sawStart(oDurability, l.whole) {
		m.checked[oDurability]++
		m.object(oDurability, e, "group %d: the unreplicated log %s up to offset %d, but has written only up to %d", l.group.ID, does, end, l.written)
	}
	if m.durable == nil || end <= l.verified {
		return
	}
	n := 0
	for ; n < len(l.queue) && int64(l.queue[n].last) <= end; n++ {
		w := &l.queue[n]
		m.checked[oDurability]++
		if !m.durable(l.node, w.file, w.off, w.n) {
			m.object(oDurability, e, "group %d: the unreplicated log %s up to offset %d: offsets %d to %d are not durable (%d bytes of %s at %d on node %d)",
				l.group.ID, does, end, w.first-1, w.last-1, w.n, w.file, w.off, l.node)
			break
		}
	}
	l.queue = slices.Delete(l.queue, 0, n)
	l.verified = end
}

// aloneAcked judges an acknowledgement that is sent to a client.
func (m *Monitor) aloneAcked(l *aloneLog, e *Event) {
	m.speaksAlone(l, e)
	m.checked[oLostWrite]++
	end, records := e.EndOffset(), e.Records()
	if repeated := records == 0 && e.Offset < end; !repeated && e.Offset+records != end || end > l.written && m.sawStart(oLostWrite, l.whole) {
		m.object(oLostWrite, e, "group %d: the unreplicated log acknowledges offsets %d to %d as record %d, but has written only up to %d", l.group.ID, e.Offset, e.Offset+records-1, end, l.written)
	}
	l.promised = max(l.promised, end)
	m.aloneDurable(l, e, end, "acknowledges records")
}

// aloneTrim handles a new log start offset. The records below it need not be durable any more.
func (m *Monitor) aloneTrim(l *aloneLog, e *Event) {
	m.checked[oRetention]++
	if e.Offset > l.persisted && m.sawStart(oRetention, l.whole) {
		m.object(oRetention, e, "group %d: the unreplicated log starts at offset %d, but its durable end is %d", l.group.ID, e.Offset, l.persisted)
	}
	l.trimmed = max(l.trimmed, e.Offset)
	l.queue = slices.DeleteFunc(l.queue, func(w written) bool { return int64(w.last) <= e.Offset })
}

// aloneRecovered judges the records that a log found on its disk. All records that were
// acknowledged or known to be durable must be there, and no batch may be incomplete. Clients can
// now read all records that the log found. So aloneRecovered also checks that all of them are
// durable.
func (m *Monitor) aloneRecovered(l *aloneLog, e *Event) {
	start, end := e.Offsets()
	if l.whole {
		m.checked[oRecoveredState]++
		m.aloneFound(l, e, start, end)
	}
	kept := slices.IndexFunc(l.queue, func(w written) bool { return int64(w.last) > end })
	if kept >= 0 {
		l.queue = l.queue[:kept]
	}
	l.written, l.persisted, l.promised = end, end, end
	l.state, l.whole = aloneServing, true
	m.aloneDurable(l, e, end, "recovers records")
}

func (m *Monitor) aloneFound(l *aloneLog, e *Event, start, end int64) {
	g := l.group
	switch sure := max(l.persisted, l.promised, l.verified); {
	case end < sure:
		m.object(oRecoveredState, e, "group %d: the unreplicated log recovers up to offset %d although it had promised records up to %d", g.ID, end, sure)
	case end > l.written:
		m.object(oRecoveredState, e, "group %d: the unreplicated log recovers up to offset %d although it never wrote beyond %d", g.ID, end, l.written)
	case start > l.trimmed:
		m.object(oRecoveredState, e, "group %d: the unreplicated log recovers from offset %d on although it was trimmed to %d at most", g.ID, start, l.trimmed)
	}
	for i := range l.queue {
		if w := &l.queue[i]; w.lost && int64(w.last) <= end {
			m.object(oRecoveredState, e, "group %d: the unreplicated log recovers up to offset %d: the bytes of offsets %d to %d were lost (%d bytes of %s at %d)",
				g.ID, end, w.first-1, w.last-1, w.n, w.file, w.off)
			return
		}
	}
}

// lose marks the batches that a power loss has damaged.
func (l *aloneLog) lose(e *Event) {
	for i := range l.queue {
		if w := &l.queue[i]; w.file == e.File && w.off < e.Offset+e.Length && e.Offset < w.off+w.n {
			w.lost = true
		}
	}
}

// diskGone resets the state, because the log starts again on an empty disk.
func (l *aloneLog) diskGone() {
	*l = aloneLog{group: l.group, node: l.node, trimmed: l.trimmed}
}
