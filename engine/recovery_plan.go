package engine

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// RecoveryPlan says what an operator has to do about the groups that cannot elect a leader with the nodes that answer.
// Its steps never exclude each other: either each partition is recovered by itself, or one node takes over the cluster.
type RecoveryPlan struct {
	Partitions []Recovery // sorted by group; empty if TakeOver is set
	// TakeOver is not 0 if the metadata group cannot elect a leader. It is the best node for the function TakeOver.
	TakeOver env.NodeID
	Lost     []string     // the partitions of which that node has no copy
	Awaits   []env.NodeID // silent nodes whose return may make the takeover needless
}

// Recovery is the plan for one partition.
type Recovery struct {
	Group     env.GroupID
	Topic     string
	Partition int32
	// Awaits lists the silent nodes that may have a copy. The partition can only be recovered once each of them is
	// back, has a new disk, or was removed. Otherwise it might go on in two places.
	Awaits []env.NodeID
	// Copy is the newest copy. Acknowledged records from Copy.End on may be lost with a recovery. Copy.Node is 0 if
	// all nodes of the partition were removed, so that it has to be reassigned first.
	Copy Copy
	// Damaged lists the offsets that are known to be damaged in that copy.
	Damaged []DamagedRange
	// Term and Index are the highest ones that the group is known to have had.
	Term, Index uint64
}

// PlanRecovery makes the plan for a cluster. It needs a report for each node that was not removed.
func PlanRecovery(reports []Report) (plan RecoveryPlan) {
	s := newSurvey(reports)
	isController := func(r Report) bool { return r.Answers && r.Metadata.Controller == r.Node }
	if s.isManaged() && !slices.ContainsFunc(reports, isController) {
		if r, stranded := s.recoveryOf(metadataGroup); stranded {
			return s.planTakeOver(r.Awaits)
		}
		return plan // only the controller knows which nodes were removed
	}
	for _, p := range s.partitions {
		r, stranded := s.recoveryOf(p.Group)
		if stranded || (!s.busy[p.Group] && s.copies[p.Group] == nil && !slices.ContainsFunc(p.Targets(), s.has)) {
			r.Group = p.Group
			r.Topic = p.Topic
			r.Partition = p.Partition
			r.Term = max(r.Term, s.epochs[p.Group])
			r.Damaged = s.damaged[placedGroup{p.Group, r.Copy.Node}]
			plan.Partitions = append(plan.Partitions, r)
		}
	}
	return plan
}

// survey has the reports of all nodes, by group.
type survey struct {
	reports    []Report
	partitions []*PartitionStatus // sorted by group
	epochs     map[env.GroupID]uint64
	busy       map[env.GroupID]bool
	copies     map[env.GroupID][]Copy
	damaged    map[placedGroup][]DamagedRange
}

type placedGroup struct {
	group env.GroupID
	node  env.NodeID
}

func newSurvey(reports []Report) *survey {
	s := &survey{
		reports: reports, damaged: map[placedGroup][]DamagedRange{},
		epochs: map[env.GroupID]uint64{}, busy: map[env.GroupID]bool{}, copies: map[env.GroupID][]Copy{},
	}
	for i := range reports {
		r := &reports[i]
		if !r.Answers {
			continue
		}
		for k := range r.Metadata.Partitions {
			p := &r.Metadata.Partitions[k]
			if len(p.Damaged) > 0 {
				s.damaged[placedGroup{p.Group, r.Node}] = p.Damaged
			}
			epoch, known := s.epochs[p.Group]
			if !known {
				s.partitions = append(s.partitions, p)
			}
			s.epochs[p.Group] = max(epoch, uint64(max(p.LeaderEpoch, 0)))
		}
		for _, g := range r.Busy {
			s.busy[g] = true
		}
		for _, c := range r.Copies {
			s.copies[c.Group] = append(s.copies[c.Group], c)
		}
	}
	slices.SortFunc(s.partitions, func(a, b *PartitionStatus) int { return cmp.Compare(a.Group, b.Group) })
	return s
}

// isManaged reports whether the cluster has a metadata group. In a static cluster, a partition may have the same id.
func (s *survey) isManaged() bool {
	_, partition := s.epochs[metadataGroup]
	return !partition && (s.busy[metadataGroup] || s.copies[metadataGroup] != nil)
}

// has reports whether a node belongs to the cluster.
func (s *survey) has(node env.NodeID) bool {
	return slices.ContainsFunc(s.reports, func(r Report) bool { return r.Node == node })
}

func (s *survey) answers(node env.NodeID) bool {
	return slices.ContainsFunc(s.reports, func(r Report) bool { return r.Node == node && r.Answers })
}

// anyUnaware reports whether one of the nodes answers, but has not heard of a partition yet. It may still create its
// first replica, and must not find that the partition has gone on without it.
func (s *survey) anyUnaware(nodes []env.NodeID, g env.GroupID) bool {
	isIt := func(p PartitionStatus) bool { return p.Group == g }
	_, partition := s.epochs[g]
	return partition && slices.ContainsFunc(s.reports, func(r Report) bool {
		return r.Answers && slices.Contains(nodes, r.Node) && !slices.ContainsFunc(r.Metadata.Partitions, isIt)
	})
}

// recoveryOf returns the plan for a group, and whether the group cannot elect a leader with the nodes that answer.
func (s *survey) recoveryOf(g env.GroupID) (r Recovery, stranded bool) {
	copies := s.copies[g]
	if s.busy[g] || len(copies) == 0 {
		return r, false
	}
	creates := func(node env.NodeID) bool {
		return s.answers(node) && !slices.ContainsFunc(copies, func(c Copy) bool { return c.Node == node })
	}
	for i := range copies {
		c := &copies[i]
		if c.canBeElected(copies) || slices.ContainsFunc(c.Targets, creates) || s.anyUnaware(c.Others, g) {
			return Recovery{}, false
		}
		for _, node := range c.Others {
			if s.has(node) && !s.answers(node) && !slices.Contains(r.Awaits, node) {
				r.Awaits = append(r.Awaits, node)
			}
		}
		r.Term = max(r.Term, c.Term)
		r.Index = max(r.Index, c.Last)
	}
	slices.Sort(r.Awaits)
	r.Copy = bestCopy(copies)
	return r, true
}

// bestCopy returns the copy with the newest log. Of two equal logs, that in use has kept all its files. But one of two
// voters comes before a learner that knows no later members: the further entries of the learner are not known to be
// committed, and the voter may still go on by itself, which it must not do beside a recovery on another node.
func bestCopy(copies []Copy) Copy {
	best := slices.MaxFunc(copies, func(a, b Copy) int {
		return cmp.Or(a.compareLog(&b), cmp.Compare(a.rank(), b.rank()))
	})
	survivor := slices.IndexFunc(copies, func(c Copy) bool {
		return c.rank() == 2 && c.Members.Index >= best.Members.Index &&
			len(c.Members.ConfState().GetVoters()) <= 2
	})
	if best.rank() == 1 && survivor >= 0 {
		return copies[survivor]
	}
	return best
}

// compareLog compares the ends of two logs as an election does (Raft, section 5.4.1).
func (c *Copy) compareLog(other *Copy) int {
	return cmp.Or(cmp.Compare(c.LastTerm, other.LastTerm), cmp.Compare(c.Last, other.Last))
}

// rank is 2 for a voter, 1 for another replica that serves, and 0 for a copy that has lost its replica.
func (c *Copy) rank() int {
	if self, member := c.Members.Member(c.Replica); member && !self.Learner {
		return 2
	}
	return int(min(c.Replica, 1))
}

// canBeElected reports whether the copies have enough votes for c.
func (c *Copy) canBeElected(copies []Copy) bool {
	self, member := c.Members.Member(c.Replica)
	if !member || self.Learner {
		return false
	}
	majority := func(members []membership.Member) bool {
		voters := 0
		votes := 0
		for _, m := range members {
			if m.Learner {
				continue
			}
			voters++
			if slices.ContainsFunc(copies, func(o Copy) bool { return o.Replica == m.ID && o.compareLog(c) <= 0 }) {
				votes++
			}
		}
		return voters == 0 || 2*votes > voters
	}
	return majority(c.Members.Members) && majority(c.Members.Outgoing)
}

// planTakeOver chooses the node with the most records among those that have a copy of the metadata.
func (s *survey) planTakeOver(awaits []env.NodeID) RecoveryPlan {
	records := map[env.NodeID]int64{}
	holds := map[env.NodeID]map[env.GroupID]bool{}
	for i := range s.reports {
		r := &s.reports[i]
		holds[r.Node] = map[env.GroupID]bool{}
		for k := range r.Metadata.Partitions {
			if p := &r.Metadata.Partitions[k]; p.State == StateServing || p.State == StateDiffers {
				records[r.Node] += p.HighWatermark - p.LogStart
				holds[r.Node][p.Group] = true
			}
		}
	}
	best := slices.MaxFunc(s.copies[metadataGroup], func(a, b Copy) int {
		return cmp.Or(cmp.Compare(min(a.Last, 1), min(b.Last, 1)), cmp.Compare(records[a.Node], records[b.Node]),
			a.compareLog(&b))
	})
	if best.Last == 0 {
		return RecoveryPlan{Awaits: awaits} // no node that answers has anything to continue with
	}
	plan := RecoveryPlan{TakeOver: best.Node, Awaits: awaits}
	for _, p := range s.partitions {
		if !holds[best.Node][p.Group] {
			plan.Lost = append(plan.Lost, partitionName(p.Topic, p.Partition))
		}
	}
	return plan
}
