package readiness

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
)

// A replica may never catch up although its leader answers, for example if its disk hangs or large messages get lost.
// Its node stays unready, because a rolling restart must not go on. But it says so, or an operator would wait for ever.

// stalledAfter is how long none of the replicas that a node waits for may advance until it asks for help. One replica
// alone proves nothing, because it may wait for its turn to get a snapshot.
const stalledAfter = 30 * time.Second

// stall notices that catching up makes no progress.
type stall struct {
	since    time.Duration // when a replica last advanced, or had no leader to advance it
	fetched  int64         // the bytes of files that the node had fetched at the last tick
	metadata progress      // of the metadata replica, before the node knows its other replicas
}

// progress is how far a replica has come.
type progress struct {
	applied uint64
	staged  int64 // the most that it has had of a snapshot, so that repeated failures do not count
}

// advance updates the progress of a replica, and reports whether there was any.
func (t *Tracker) advance(p *progress, r *nodeview.Replica) bool {
	if !r.Serves {
		return false
	}
	before := *p
	if r.Applied != p.applied {
		*p = progress{applied: r.Applied}
	}
	p.staged = max(p.staged, t.env.Staged(r.Group))
	return *p != before
}

// reviewStall is called at each tick until the node has caught up.
func (t *Tracker) reviewStall(now time.Duration) {
	s := &t.stall
	fetched := t.env.Fetched()
	moved := s.since == 0
	if !t.catchUp.listed && t.view.Managed() {
		r := t.view.MetadataReplica()
		moved = t.advance(&s.metadata, &r) || moved || !t.metadataLags(now-leaderlessAfter)
	}
	for _, l := range t.catchUp.behind {
		r, exists := t.view.Replica(l.group)
		repairs := exists && !r.Serves && fetched != s.fetched
		if t.advance(&l.progress, &r) || repairs || l.keepsUp != 0 {
			moved = true
		}
	}
	s.fetched = fetched
	if moved {
		s.since = now
	}
}

// Stalled reports whether the node has started and waits for replicas that make no progress, although their leaders
// answer. CatchingUp then says what to do.
func (t *Tracker) Stalled() bool {
	return !t.catchUp.ended && t.stall.since != 0 && t.view.Now()-t.stall.since >= stalledAfter
}

// ControllerAnswered notes the index of the newest metadata. The node calls it for each answer to a barrier, whoever
// has asked, and before it has applied that index.
func (t *Tracker) ControllerAnswered(index uint64) {
	t.newest = index
	t.newestAt = t.view.Now()
}

// metadataLags reports whether the controller has answered since the given time, with an index that this node has
// not applied.
func (t *Tracker) metadataLags(since time.Duration) bool {
	r := t.view.MetadataReplica()
	return t.newestAt >= since && r.Serves && r.Applied < t.newest
}

// AwaitsMetadata reports whether the snapshots of partitions have to wait, because a node that has started cannot serve
// any client until it has the metadata. They do not wait for metadata that does not come, because their groups may need
// the replicas of this node.
func (t *Tracker) AwaitsMetadata() bool {
	if !t.view.Managed() || t.catchUp.listed {
		return false
	}
	now := t.view.Now()
	advances := t.metadataLags(now-leaderlessAfter) && now-t.stall.since < leaderlessAfter
	return advances || t.Uptime() < t.cfg.LeaderTimeout
}
