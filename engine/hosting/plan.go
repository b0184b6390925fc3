package hosting

import (
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Place describes the node for which a plan is made, and its disk.
type Place struct {
	Node env.NodeID
	Life uint64      // random number of the formatted disk; see journal.Journal.Life
	Born env.GroupID // highest id of a group that ever had a replica on this disk; see journal.Journal.Born
}

// Hosted is a group in the node's journal.
type Hosted struct {
	Group env.GroupID
	// Vacant means that the node has no replica of the group. Either the group has not assigned a
	// replica id to the node yet, or it has removed the node's replica.
	Vacant bool
	// Silent means that the replica must never take part in the group again, because it may have
	// lost an entry or a vote.
	Silent bool
	// Ended means that the removal of the group from this node has begun but was interrupted by a
	// full disk. The removal must be completed.
	Ended bool
}

// Alone is the replica id that an unreplicated log has in plans and in the journal.
const Alone env.ReplicaID = math.MaxUint64

// Begin is a group that the node starts hosting. If Replica is 0, the node asks the group for
// an id.
type Begin struct {
	Group   env.GroupID
	Replica env.ReplicaID
}

// Plan is what the node does next. All lists are in ascending order.
type Plan struct {
	Begin []Begin
	End   []env.GroupID
	// Dropped lists groups of deleted topics. The node no longer hosts them, but the metadata still
	// assigns them to it. The node deletes their remaining files, and then reports to the controller
	// that they are gone.
	Dropped []env.GroupID
	// Absent lists groups that may have this node among their members, although the node is no
	// longer a target replica and does not host them. The node must tell the leaders of these
	// groups that it has no replica.
	Absent []env.GroupID
}

// Next returns the plan for a node. The parameter `at` describes the node, and `hosted` lists the
// groups that the node hosts, in ascending order. Each list of the plan has at most `limit` groups,
// the lowest first. The remaining groups follow in later plans.
func Next(s *metadata.State, at Place, hosted []Hosted, limit int) Plan {
	d := decision{s: s, at: at, limit: limit}
	for p := range s.GroupsOn(at.Node) {
		for len(hosted) > 0 && hosted[0].Group < p.Group {
			d.misplaced(hosted[0])
			hosted = hosted[1:]
		}
		if len(hosted) > 0 && hosted[0].Group == p.Group {
			d.placed(p, hosted[0])
			hosted = hosted[1:]
		} else {
			d.missing(p)
		}
	}
	for _, h := range hosted {
		d.misplaced(h)
	}
	return d.Plan
}

type decision struct {
	Plan
	s     *metadata.State
	at    Place
	limit int
}

// missing handles a partition that the metadata assigns to this node but the node does not host.
func (d *decision) missing(p *metadata.Partition) {
	switch {
	case d.s.Verdict(p.Group) == metadata.Drop:
		d.Dropped = d.add(d.Dropped, p.Group)
	case len(d.Begin) >= d.limit:
	case p.Unreplicated:
		// Born is the highest id of a group that has started on this disk. New groups start in
		// ascending order of their ids. So a group with a higher id is new here, and its log may
		// begin empty. Any other group had a log here, and that log is lost. No other node has a
		// copy, so the group must not begin again with an empty log.
		if p.Group > d.at.Born {
			d.Begin = append(d.Begin, Begin{p.Group, Alone})
		}
	default:
		if id := d.first(p); id != 0 || isTarget(p, d.at.Node) {
			d.Begin = append(d.Begin, Begin{p.Group, id})
		} else {
			d.Absent = d.add(d.Absent, p.Group)
		}
	}
}

// first returns the replica id that the metadata gave to this node when the group was created. It
// returns 0 if there is no such id, or if the id may have been used before.
func (d *decision) first(p *metadata.Partition) env.ReplicaID {
	for _, o := range p.Genesis {
		if o.Node == d.at.Node && o.Disk == d.at.Life && p.Group > d.at.Born {
			return o.Replica
		}
	}
	return 0
}

// placed decides whether the node stops hosting a group that the metadata assigns to it.
func (d *decision) placed(p *metadata.Partition, h Hosted) {
	if d.s.Verdict(p.Group) == metadata.Drop || h.Ended || h.Vacant && !isTarget(p, d.at.Node) {
		d.End = d.add(d.End, h.Group)
	}
}

// misplaced decides about a group that the node hosts but the metadata does not assign to it. The
// plan removes the group from the node only if the group certainly does not need this replica.
func (d *decision) misplaced(h Hosted) {
	if v := d.s.Verdict(h.Group); v == metadata.Drop || h.Ended || v == metadata.Keep && (h.Vacant || h.Silent) {
		d.End = d.add(d.End, h.Group)
	}
}

func (d *decision) add(list []env.GroupID, g env.GroupID) []env.GroupID {
	if len(list) >= d.limit {
		return list
	}
	return append(list, g)
}

func isTarget(p *metadata.Partition, n env.NodeID) bool { return slices.Contains(p.Targets, n) }
