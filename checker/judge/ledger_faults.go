package judge

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Struck is called when a fault has damaged a file of a host, or with "" when it has destroyed the disk. A record may
// be lost from now on if the fault has struck it, and a set of nodes that has or is to have the partition is left
// without a copy. The copies on the other nodes do not count, because a move may already have decided to drop them.
// It cannot have decided that for the sake of a node that has not had a vote yet, so the loss of that disk excuses
// nothing. Damage there may come just after the copy was verified, so it counts once the node gets a vote.
func (c *Ledger) Struck(h *view.Host, file string) {
	area, group := schedule.AreaOf(file)
	if area == schedule.AreaIndex {
		return
	}
	if on := c.on(h); area == schedule.AreaJournal && on.rottedNs == 0 {
		on.rottedNs = c.Now()
	}
	if area == schedule.AreaCheckpoint && !ruins(h.Disk().Damaged(), group) {
		return // the other file of the checkpoint is enough
	}
	if group <= view.MetadataGroup {
		c.hurtVoter(h, area == schedule.AreaJournal)
	}
	spoiled := map[*Record]bool{}
	if area == schedule.AreaSegment {
		c.spoiledIn(h, file, spoiled)
	}
	held := map[env.NodeID]map[*Record]bool{}
	for _, o := range c.Hosts {
		held[o.ID] = c.held(o)
	}
	for _, b := range c.books {
		for i, nodes := range b.places {
			if !slices.Contains(nodes, h.ID) || (group != 0 && group != b.group) ||
				(!slices.Contains(b.voted, h.ID) && (file == "" || !c.hadReplica(h, b.group))) {
				continue
			}
			struck := risk{h.ID, map[*Record]bool{}}
			keepers := b.keepers(i)
			for _, r := range b.records {
				left := slices.ContainsFunc(keepers, func(id env.NodeID) bool { return held[id][r] })
				struck.records[r] = !left && (area != schedule.AreaSegment || spoiled[r])
			}
			b.atRisk = append(b.atRisk, struck)
			b.forfeitRisks()
			b.Destroyed = b.Destroyed || c.beyondRepair(b, nodes, held)
			b.Survives = file == "" && c.survives(b, h, held)
		}
	}
}

// keepers returns the nodes whose copies count for one of the places. Once all targets of a move have had a vote, their
// copies count for the old place, too, unless the move was redirected or cancelled and may drop them.
func (b *Book) keepers(place int) []env.NodeID {
	waits := func(id env.NodeID) bool { return !slices.Contains(b.voted, id) }
	if place == 0 && len(b.places) == 2 && !b.returned && !slices.ContainsFunc(b.places[1], waits) {
		return slices.Concat(b.places...)
	}
	return b.places[place]
}

// hadReplica reports whether a host has ever had a replica of a group.
func (c *Ledger) hadReplica(h *view.Host, g env.GroupID) bool {
	for r, owner := range c.owners { //lockstep:unordered any one is enough
		if owner == h && r.group == g {
			return true
		}
	}
	return false
}

// beyondRepair reports whether one of the nodes has a damaged segment of a partition that the others cannot replace:
// they lack a record that the damage has struck, or have no intact log at all.
func (c *Ledger) beyondRepair(b *Book, nodes []env.NodeID, held map[env.NodeID]map[*Record]bool) bool {
	spoiled := map[*Record]bool{}
	damaged := false
	var intact []env.NodeID
	for _, id := range nodes {
		files := damagedSegments(c.Hosts[id-1], b.group)
		for _, name := range files {
			damaged = true
			c.spoiledIn(c.Hosts[id-1], name, spoiled)
		}
		if len(files) == 0 && slices.ContainsFunc(b.records, func(r *Record) bool { return held[id][r] }) {
			intact = append(intact, id)
		}
	}
	return damaged && (len(intact) == 0 || slices.ContainsFunc(b.records, func(r *Record) bool {
		left := slices.ContainsFunc(nodes, func(id env.NodeID) bool { return held[id][r] })
		return spoiled[r] && r.offset >= 0 && !left
	}))
}

// damagedSegments returns the names of the segments of a group that are damaged on a host.
func damagedSegments(h *view.Host, g env.GroupID) (names []string) {
	for _, d := range h.Disk().Damaged() {
		if area, of := schedule.AreaOf(d.Name); area == schedule.AreaSegment && of == g {
			names = append(names, d.Name)
		}
	}
	return names
}

// survives reports whether a partition that has lost its replica on h must go on by itself. It has only one other
// replica, which was never damaged, and which has two records that were acknowledged under the present members. The
// second one shows that the replica knows the first to be committed.
func (c *Ledger) survives(b *Book, h *view.Host, held map[env.NodeID]map[*Record]bool) bool {
	if len(b.places) != 1 || len(b.places[0]) != 2 {
		return false
	}
	other := c.Hosts[b.places[0][1-slices.Index(b.places[0], h.ID)]-1]
	since := 0
	for _, r := range b.records {
		if r.offset >= 0 && r.sentNs > b.changedNs && held[other.ID][r] {
			since++
		}
	}
	return since >= 2 && !other.Damage.Any()
}
