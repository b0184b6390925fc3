package adapter

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// A node that has lost its copy of a partition gets a new one from the leader. If half of the copies or more are lost,
// nobody can be elected to grant them. The partition is then stranded: all its nodes may run, and waiting does not help.

const aboutStranded = "kafka/recovery.md#a-partition-cannot-elect-a-leader"

// copies returns the nodes that ask for a new copy of the partition, and the others that have one.
func (p *PartitionStatus) copies() (lost, left []uint64) {
	for i := range p.Held {
		if r := &p.Held[i]; r.State == string(engine.StateAsking) {
			lost = append(lost, r.Node)
		} else if !r.Learner {
			left = append(left, r.Node)
		}
	}
	return lost, left
}

// survivors returns the nodes on which the partition could be recovered. A learner may lack any number of records, so
// it counts only if no other copy is left.
func (p *PartitionStatus) survivors() []uint64 {
	_, left := p.copies()
	if len(left) > 0 {
		return left
	}
	for i := range p.Held {
		if r := &p.Held[i]; r.Learner && r.HighWatermark > 0 {
			left = append(left, r.Node)
		}
	}
	return left
}

// stranded reports whether a partition has lost too many copies to elect a leader. A node to which a partition moves
// asks for a copy, too. So the lost copies must have been in sync, or all nodes must have said what they have.
func (s *Status) stranded(p *PartitionStatus) bool {
	lost, left := p.copies()
	if p.Leader != 0 || len(lost) == 0 || 2*len(lost) < len(p.Replicas) || len(left) > len(lost) {
		return false
	}
	return len(left) > 0 && 2*p.lostInSync >= len(p.Replicas) || !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return !n.Ready })
}

// forgetLost removes lost copies and removed nodes from what the nodes report of a partition without a leader. They
// remember the last leader and its in-sync set until there is a new one.
func (s *Status) forgetLost(p *PartitionStatus) {
	lost, _ := p.copies()
	if slices.Contains(lost, p.Leader) {
		p.Leader, p.Error = 0, engine.LeaderNotAvailable.String()
	}
	if p.Leader != 0 {
		return
	}
	before := len(p.ISR)
	p.ISR = slices.DeleteFunc(p.ISR, func(id uint64) bool {
		return slices.Contains(lost, id) || s.Controller != 0 && !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.ID == id })
	})
	p.lostInSync = before - len(p.ISR)
}

// strandedProblems returns one problem for all stranded partitions whose remaining copies are on the same nodes.
func (s *Status) strandedProblems() (all []problem) {
	var places [][]uint64
	var names [][]string
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if !s.stranded(p) {
			continue
		}
		left := p.survivors()
		at := slices.IndexFunc(places, func(nodes []uint64) bool { return slices.Equal(nodes, left) })
		if at < 0 {
			at, places, names = len(places), append(places, left), append(names, nil)
		}
		names[at] = append(names[at], fmt.Sprintf("%s/%d", p.Topic, p.Partition))
	}
	for i, left := range places {
		p := problem{
			Severe: true, What: metadata.Enumerate(names[i]) + " cannot elect a leader, because ", Link: aboutStranded,
			Effect: "Clients can neither write nor read there, and this does not end by itself.",
		}
		if len(left) == 0 {
			p.What += "no copy is left"
			p.Do = `delete the topic with "adapter topic delete", and create it again. For the state of a program, restore a backup`
		} else {
			survivor := "the one with the most records"
			if len(left) == 1 {
				survivor = nodeNames(left)
			}
			p.What += "the copies that are left, on " + nodeNames(left) + ", are no majority"
			p.Do = fmt.Sprintf(`to keep the data, stop all nodes and run "adapter recover" on %s, which gives up the other nodes. `+
				"If the records of a topic may be lost, delete it instead", survivor)
		}
		all = append(all, p)
	}
	return all
}
