package judge

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// backlog adds up the time of an outage in which a group has waited for replicas to store entries that they had
// already received. A follower that is catching up may have enough of them for many seconds. Its vote is written after
// these entries, and so is the first entry of the next leader.
//
// The backlog is the entries that the replicas had when the outage began, or got from a newly elected leader. A wait
// counts only once some of them have become durable. So neither a journal that is stuck nor a deposed leader that keeps
// appending can put the deadline off for ever.
type backlog struct {
	unstored []unstored
	waits    sim.Time // since when the group has waited for the next entry to become durable, or 0
	total    time.Duration
}

// unstored describes the entries that a replica still has to store: those after `durable`, up to `end`.
type unstored struct {
	replica      *view.Replica
	durable, end uint64
}

// note makes the entries that the replicas have not stored yet the backlog.
func (b *backlog) note(replicas []*view.Replica) {
	b.unstored = nil
	for _, r := range replicas {
		if r.Truth.Durable < r.Truth.End {
			b.unstored = append(b.unstored, unstored{r, r.Truth.Durable, r.Truth.End})
		}
	}
}

// has reports whether a replica has not stored all of its backlog yet.
func (b *backlog) has(r *view.Replica) bool {
	return slices.ContainsFunc(b.unstored, func(u unstored) bool {
		return u.replica == r && r.Truth.Durable < min(u.end, r.Truth.End)
	})
}

// look is called regularly during an outage. The parameter `needed` says whether the group waits for the backlog now.
func (b *backlog) look(now sim.Time, needed bool) {
	stored := false
	for i := range b.unstored {
		u := &b.unstored[i]
		if durable := min(u.replica.Truth.Durable, u.end); durable > u.durable {
			u.durable = durable
			stored = true
		}
	}
	if stored && b.waits != 0 {
		b.total += time.Duration(now - b.waits)
	}
	switch {
	case !needed:
		b.waits = 0
	case stored || b.waits == 0:
		b.waits = now
	}
}

// needsBacklog reports whether every majority includes a replica that has not stored its backlog yet.
func (c *Leaders) needsBacklog(g *view.Group, b *backlog) bool {
	return !c.Outages.electorate(slices.DeleteFunc(slices.Concat(g.Members, g.Others), b.has), nil, c.Connected)
}
