package peers

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// FrequentEvery is how often a node announces itself to every other node.
	FrequentEvery = 500 * time.Millisecond
	// AnnounceEvery is the longest time that is expected between the arrival of two announcements.
	AnnounceEvery = 2 * time.Second
	// MissedAfter is the silence after which a node has missed two announcements. A report of a full
	// disk counts for as long.
	MissedAfter = 3 * AnnounceEvery

	maxClockSamples = 4
	// setBack is the step by which another node's clock counts as set back, so that its earlier samples are dropped. If
	// the announcement was only delayed, the next one corrects this mistake.
	setBack = time.Second
)

// announcement is the newest announcement of a node.
type announcement struct {
	note    *announce.Note // nil if there is none
	earlier bool           // the node has restarted since, and the note has only its settings

	// ahead has a sample for each of the newest announcements: the other node's wall clock minus this node's monotonic
	// clock. Each is too small by the time that its announcement took, so the largest is the most accurate.
	ahead []time.Duration
}

// outdate is called when the node has restarted, perhaps with another version of the program. Its settings stay until
// the next announcement, because a leader might otherwise accept a batch that the node refuses.
func (a *announcement) outdate() {
	if a.note != nil {
		*a = announcement{note: &announce.Note{Settings: a.note.Settings}, earlier: true}
	}
}

func (a *announcement) current() *announce.Note {
	if a.earlier {
		return nil
	}
	return a.note
}

// replace stores a note, and reports whether its settings differ from the earlier ones.
func (a *announcement) replace(note *announce.Note, now time.Duration) (changed bool) {
	changed = a.note == nil || !slices.Equal(a.note.Settings, note.Settings)
	a.note = note
	a.earlier = false
	sample := time.Duration(note.Wall) - now
	if len(a.ahead) > 0 && slices.Max(a.ahead)-sample > setBack {
		a.ahead = a.ahead[:0]
	}
	a.ahead = append(a.ahead, sample)
	a.ahead = a.ahead[max(0, len(a.ahead)-maxClockSamples):]
	return changed
}

// Status is what a node says about itself in an announcement.
type Status struct {
	Note     *announce.Note // the table keeps it
	DiskFull bool
}

// News says what an announcement has changed.
type News struct {
	First    bool // it is the first one of the sender's process
	Settings bool // the sender has other settings than before
	Leaves   bool // the sender has begun to leave the in-sync sets
}

// Announced notes the arrival of an announcement. Its note is stored only if the sender is one of the members.
func (t *Table) Announced(from env.NodeID, s Status, m Members, now time.Duration) (news News) {
	p := t.edit(from)
	p.fullUntil = 0
	if s.DiskFull {
		p.fullUntil = now + MissedAfter
	}
	p.link.deaf = false
	member := slices.Contains(m.Nodes, from)
	if member {
		news.First = p.announcement.current() == nil
		news.Settings = p.announcement.replace(s.Note, now)
		t.offline.learn(s.Note, now)
		t.learnLinks(p, s.Note, m, now)
	}
	// A node that was removed by force may be in sync until its replicas are replaced.
	leaves := s.Note.Service.Has(announce.Leaving) && (member || slices.Contains(m.Removed, from))
	news.Leaves = leaves && !slices.Contains(t.leaving, from)
	t.setLeaving(from, leaves)
	return news
}

func (t *Table) setLeaving(node env.NodeID, leaves bool) {
	switch i := slices.Index(t.leaving, node); {
	case leaves && i < 0:
		t.leaving = append(t.leaving, node)
	case !leaves && i >= 0:
		t.leaving = slices.Delete(t.leaving, i, i+1)
	}
}

// Leaving returns the nodes that have asked to be removed from the in-sync sets. The list is valid until the next
// event.
func (t *Table) Leaving() []env.NodeID { return t.leaving }

// Note returns the newest announcement of a node, or nil if it has made none since it last started.
func (t *Table) Note(node env.NodeID) *announce.Note { return t.of(node).announcement.current() }

// HasAnnounced reports whether a node has announced itself since it last started.
func (t *Table) HasAnnounced(node env.NodeID) bool { return t.Note(node) != nil }

// Notes yields the newest announcement of each node, by ascending id. For a node that has restarted since, it has only
// the settings.
func (t *Table) Notes(yield func(env.NodeID, *announce.Note) bool) {
	for _, p := range t.peers {
		if note := p.announcement.note; note != nil && !yield(p.id, note) {
			return
		}
	}
}

// Service returns what a node has announced about its service since it last started, or nil.
func (t *Table) Service(node env.NodeID) *announce.Service {
	if note := t.Note(node); note != nil {
		return note.Service
	}
	return nil
}

// Knows reports whether a node has announced a feature since it last started.
func (t *Table) Knows(node env.NodeID, f announce.Feature) bool {
	note := t.Note(node)
	return note != nil && note.Features.Has(f)
}

// ClockOffset returns the wall clock of a node minus the monotonic clock of this one, if the node has announced it.
func (t *Table) ClockOffset(node env.NodeID) (offset time.Duration, known bool) {
	if ahead := t.of(node).announcement.ahead; len(ahead) > 0 {
		return slices.Max(ahead), true
	}
	return 0, false
}

// IsFull reports whether a node has recently announced that its disk is full.
func (t *Table) IsFull(node env.NodeID, now time.Duration) bool { return now < t.of(node).fullUntil }
