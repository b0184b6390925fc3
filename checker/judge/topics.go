package judge

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// oracleFactor is the oracle that checks how many replicas new partitions get.
var oracleFactor = runs.Declare(runs.Managed, checker.Oracle{
	Name: "replication-factor",
	About: "a topic gets the default number of replicas if its creator does not choose one, " +
		"and partitions that are added later get as many as partition 0 has then",
	Meaning: "A topic got another number of replicas than the default, although its creator chose none, " +
		"or an added partition got another number than partition 0.",
})

// JudgeAdded checks the number of replicas of a partition that the simulator sees for the first time. The state shows
// what partition 0 had when p was added only if neither has got other targets since.
func (c *Placement) JudgeAdded(s *metadata.State, p *metadata.Partition) {
	t := s.TopicByID(p.Topic)
	first := s.Partition(t.Group(0))
	unmoved := !p.Moving() &&
		slices.EqualFunc(p.Genesis, p.Targets, func(o metadata.Origin, n env.NodeID) bool { return o.Node == n })
	if first == nil || p.Number == 0 || !unmoved || first.TargetsVersion >= p.TargetsVersion {
		return
	}
	problem := ""
	if len(p.Targets) != len(first.Targets) {
		problem = fmt.Sprintf("%s/%d was added with %d replicas, but partition 0 has %d",
			t.Name, p.Number, len(p.Targets), len(first.Targets))
	}
	c.found.Rule(oracleFactor, problem)
}

// JudgeFactor checks the replication factor of a new topic whose creator did not choose one. The
// parameter `asked` is the default at the time of the request. The factor of the topic must be equal to
// this default or to the present default. If nodes leave meanwhile, it may be as low as the number of the others.
func (c *Placement) JudgeFactor(t *metadata.Topic, asked int, nodeHasLeft bool) {
	now := c.UsualFactor()
	staying := 0
	for _, h := range c.Hosts[:c.Schedule.Nodes] {
		if !h.Absent() && !h.Leaving {
			staying++
		}
	}
	usual := t.FirstFactor == asked || t.FirstFactor == now
	possible := t.FirstFactor >= min(asked, staying) && t.FirstFactor <= metadata.UsualFactor
	if asked == 0 || c.found.Excuses(oracleFactor, nodeLeaves, !usual && possible && (now == 0 || nodeHasLeft)) {
		return
	}
	c.found.Count(oracleFactor, 1)
	if !usual {
		c.found.Violate(oracleFactor, fmt.Sprintf(
			"topic %s has %d replicas per partition, but the default for this number of nodes is %d",
			t.Name, t.FirstFactor, cmp.Or(now, asked)))
	}
}

// Creation is a topic whose creation an operator has requested.
type Creation struct {
	Name    string
	ID      metadata.TopicID
	Count   int  // number of partitions whose creation was acknowledged
	Leaving bool // the topic's deletion was requested
	Gone    bool // the topic's deletion was acknowledged
}

// JudgeTopic compares the topics of the cluster with the answers that the operator got about one. A topic
// must exist if its creation was acknowledged and its deletion was not requested. It must not exist
// if its deletion was acknowledged.
func (c *Placement) JudgeTopic(s *metadata.State, made Creation) {
	t := s.TopicByID(made.ID)
	lives := t != nil && !t.Deleting
	if made.Gone || !made.Leaving {
		c.found.Count(checker.TopicExists, 1)
	}
	switch {
	case made.Gone && lives:
		c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d still exists although its deletion was acknowledged", made.Name, made.ID))
	case !made.Leaving && !lives:
		c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d does not exist although its creation was acknowledged", made.Name, made.ID))
	case lives && t.Partitions() < made.Count:
		c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d has %d partitions, but %d were acknowledged", made.Name, made.ID, t.Partitions(), made.Count))
	}
}

// ActiveNodes returns how many nodes may get new replicas.
func ActiveNodes(s *metadata.State) int { return len(newPlaces(s).nodes) }

// unreplaced returns a partition that still has a removed node among its targets, although enough nodes are active
// to replace it, or "".
func unreplaced(s *metadata.State, p *metadata.Partition) string {
	lost, active := lostTarget(s, p)
	if lost == 0 || p.Unreplicated || active < len(p.Targets) {
		return ""
	}
	return fmt.Sprintf("it should still have a replica on node %d, which was removed", lost)
}

// lacksNodes reports whether a partition cannot get all of its replicas, because one of its targets was removed and no
// other node is left. A move to these targets does not end.
func lacksNodes(s *metadata.State, p *metadata.Partition) bool {
	lost, active := lostTarget(s, p)
	return lost != 0 && active < len(p.Targets)
}

// lostTarget returns a removed node among the targets of a partition, or 0, and the number of active nodes.
func lostTarget(s *metadata.State, p *metadata.Partition) (lost env.NodeID, active int) {
	for n := range s.Nodes() {
		switch {
		case n.State == metadata.Active:
			active++
		case n.State == metadata.Gone && slices.Contains(p.Targets, n.ID):
			lost = n.ID
		}
	}
	return lost, active
}

// stunted returns a problem if a partition of the cluster's own topic has fewer replicas than it would get
// now in a cluster of three or more nodes.
func stunted(s *metadata.State, p *metadata.Partition) string {
	if !s.TopicByID(p.Topic).Groups || len(p.Targets) >= 3 {
		return ""
	}
	if nodes := len(newPlaces(s).nodes); nodes >= 3 {
		return fmt.Sprintf("it stores consumer groups only on nodes %v, although the cluster has %d nodes",
			p.Targets, nodes)
	}
	return ""
}
