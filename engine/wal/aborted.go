package wal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Aborted is a transaction that was aborted. All batches of the producer between the two offsets belong to
// it.
//
// It is listed in the index of the segment that has its marker. Like the rest of an index, the list can be
// built again from the segment, so snapshots and repairs need not know of it. The checkpoint only says how
// far back the list of each segment reaches (extent.Aborts).
type Aborted struct {
	ProducerID int64
	First      int64 // offset of its first batch
	Marker     int64 // offset of its marker
}

// addAborted notes that the active segment ends with the marker of an aborted transaction.
func (s *segment) addAborted(a Aborted) {
	s.index.aborted = append(s.index.aborted, a)
	if s.Aborts == 0 || a.First < s.Aborts-1 {
		s.Aborts = a.First + 1
	}
}

// abortedBy returns the transaction that a stored batch aborts.
func abortedBy(batch []byte, h *record.Header) (a Aborted, aborts bool) {
	if !h.Control() {
		return Aborted{}, false
	}
	m, ok := record.ParseMarker(batch)
	return Aborted{m.ProducerID, m.FirstOffset, h.BaseOffset}, ok && !m.Commit
}

// abortedFrom returns the position in x.aborted of the first transaction whose marker is not below offset.
func (x *index) abortedFrom(offset int64) int {
	return sort.Search(len(x.aborted), func(i int) bool { return x.aborted[i].Marker >= offset })
}

// abortedIn appends the transactions that may have batches from the offset `from` up to `to`.
func (x *index) abortedIn(dst []Aborted, from, to int64) []Aborted {
	for _, a := range x.aborted[x.abortedFrom(from):] {
		if a.First < to {
			dst = append(dst, a)
		}
	}
	return dst
}

// aborting returns the segments whose markers abort batches from the offset `from` up to `to`. Compacted
// segments are never among them, because compaction removes aborted batches together with their markers.
func (l *Log) aborting(from, to int64) (found []*segment) {
	first := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].End > from })
	for _, s := range l.segments[first:] {
		if s.Aborts > 0 && s.Aborts-1 < to {
			found = append(found, s)
		}
	}
	return found
}

// loadAborted returns what the given segments list for the offsets from `from` up to `to`, in the order of
// the first offsets.
func (l *Log) loadAborted(t *env.Task, segments []*segment, from, to int64) (all []Aborted, err error) {
	for _, s := range segments {
		release := l.hold(s)
		x := l.abortedAround(t, s, from)
		if x == nil {
			x, err = l.indexOf(t, s)
		}
		if err == nil {
			all = x.abortedIn(all, from, to)
		}
		if release(); err != nil {
			return nil, err
		}
	}
	return byFirst(all), nil
}

func byFirst(all []Aborted) []Aborted {
	slices.SortFunc(all, func(a, b Aborted) int { return cmp.Compare(a.First, b.First) })
	return all
}

// ReadCommitted is like ReadInto, for a reader that must skip aborted records. The parameter `limit` must
// not be above StableOffset. `done` also gets the aborted transactions that may have batches in the result,
// in the order of their first offsets.
//
// The error is ErrReplaced if a compaction has ended during the read, too. It is ErrCompacting if the
// segments at this offset are being compacted.
func (l *Log) ReadCommitted(memory Memory, offset, limit int64, maxBytes int, done func(batches []byte, aborted []Aborted, err error)) {
	if l.state.transactional && slices.ContainsFunc(l.segments, func(s *segment) bool { return s.standIns != nil && s.End > offset }) {
		// A reader could get an aborted batch from an old segment, while the new one that should follow
		// has lost the marker.
		done(nil, nil, ErrCompacting)
		return
	}
	replaced, swappedAt := l.replaced, l.swappedAt
	finish := func(batches []byte, aborted []Aborted, err error) {
		switch {
		case l.dead:
			done(nil, nil, ErrStopped)
		case l.replaced != replaced, l.swappedAt != swappedAt && l.state.transactional:
			done(nil, nil, ErrReplaced)
		case offset < l.state.start:
			done(nil, nil, fmt.Errorf("%w: %d, the log was trimmed to %d", ErrOffsetOutOfRange, offset, l.state.start))
		case err != nil:
			done(nil, nil, err)
		default:
			done(batches, aborted, nil)
		}
	}
	l.ReadInto(memory, offset, limit, maxBytes, func(batches []byte, err error) {
		if err != nil || !l.state.transactional {
			finish(batches, nil, err)
			return
		}
		l.findAborted(offset, record.End(batches), func(aborted []Aborted, err error) {
			if errors.Is(err, ErrDamaged) {
				if plain := BeforeTransactions(batches); len(plain) > 0 {
					finish(plain, nil, nil)
					return
				}
			}
			finish(batches, aborted, err)
		})
	})
}

// findAborted is like loadAborted for the whole log. It calls `done` at once if the indexes are in memory.
func (l *Log) findAborted(from, to int64, done func([]Aborted, error)) {
	segments := l.aborting(from, to)
	if slices.ContainsFunc(segments, func(s *segment) bool { return s.index == nil || s.unloaded != nil }) {
		l.tasks.Go("wal aborted", func(t *env.Task) { done(l.loadAborted(t, segments, from, to)) })
		return
	}
	var all []Aborted
	for _, s := range segments {
		all = s.index.abortedIn(all, from, to)
	}
	done(byFirst(all), nil)
}

// abortedSet has aborted transactions by producer, each list in the order of the offsets.
type abortedSet map[int64][]Aborted

func newAbortedSet(all []Aborted) abortedSet {
	set := abortedSet{}
	for _, a := range all {
		set[a.ProducerID] = append(set[a.ProducerID], a)
	}
	return set
}

// WithoutAborted takes the results of ReadCommitted, and replaces each aborted batch by one without records,
// from which a reader still learns the next offset. Markers stay. It does not change its arguments, and
// returns `batches` itself if no transaction was aborted.
func WithoutAborted(batches []byte, aborted []Aborted) []byte {
	if len(aborted) == 0 {
		return batches
	}
	set := newAbortedSet(aborted)
	out := make([]byte, 0, len(batches))
	for batch, malformed := range record.Batches(batches) {
		if malformed != nil {
			return append(out, batch...) // the reader finds the error in this rest again
		}
		if h, err := record.ParseHeader(batch); err == nil && !h.Control() && set.hides(&h) {
			batch = record.Emptied(batch, h.MaxTimestamp)
		}
		out = append(out, batch...)
	}
	return out
}

// hides reports whether readers of committed records get nothing from a batch, because it is a marker or
// was aborted.
func (set abortedSet) hides(h *record.Header) bool {
	if h.Control() || !h.Transactional() {
		return h.Control()
	}
	all := set[h.ProducerID]
	i := sort.Search(len(all), func(i int) bool { return all[i].Marker > h.BaseOffset })
	return i < len(all) && all[i].First <= h.BaseOffset
}
