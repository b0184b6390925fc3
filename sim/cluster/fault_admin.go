package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// Kinds of faults. docs/schedule.md describes them.
const (
	TransferLeader = schedule.TransferLeader
	CreateTopic    = schedule.CreateTopic
	AddPartitions  = schedule.AddPartitions
	AlterTopic     = schedule.AlterTopic
	Reassign       = schedule.Reassign
	JoinNode       = schedule.JoinNode
	DrainNode      = schedule.DrainNode
	Decommission   = schedule.Decommission
	GiveUp         = schedule.GiveUp
)

func init() {
	kinds[TransferLeader] = kind{begin: (*Cluster).beginTransferLeader}
	kinds[CreateTopic] = healed((*Cluster).beginCreateTopic, (*Cluster).endCreateTopic)
	kinds[AddPartitions] = kind{begin: (*Cluster).beginAddPartitions}
	kinds[AlterTopic] = healed((*Cluster).beginAlterTopic, (*Cluster).endAlterTopic)
	kinds[Reassign] = healed((*Cluster).beginReassign, (*Cluster).endReassign)
	kinds[JoinNode] = kind{begin: (*Cluster).beginJoinNode}
	kinds[DrainNode] = kind{begin: (*Cluster).beginDrainNode, end: (*Cluster).endDrainNode, healed: true, may: (*Cluster).mayRetire}
	kinds[Decommission] = kind{begin: (*Cluster).beginDecommission, may: (*Cluster).mayRetire}
	kinds[GiveUp] = kind{begin: (*Cluster).beginGiveUp, may: (*Cluster).mayRetire}
}

// creation is a topic whose creation an operator has requested.
type creation struct {
	fault   *Fault
	name    string
	id      metadata.TopicID
	count   int  // number of partitions whose creation was acknowledged
	leaving bool // the topic's deletion was requested
	gone    bool // the topic's deletion was acknowledged
	usual   int  // default replication factor at the time of the request; 0 if the factor is not checked
}

func (c *Cluster) beginCreateTopic(f *Fault, _ []*host) {
	made := &creation{fault: f, name: fmt.Sprintf("t%d", f.AtNs/million)}
	command := metadata.CreateTopic{
		Name: made.name, Partitions: int32(max(f.Count, 1)), Configs: c.loadSettings(), Given: c.loadTexts(),
		Token: uint64(f.AtNs) | 1, // a repeated request with this token gets the same answer
	}
	made.usual = c.usualFactor()
	if f.Unreplicated {
		made.usual = 0
		command.Unreplicated, command.Factor = true, 1
		command.Configs[0] = metadata.Setting{Key: metadata.MinISR, Value: 1}
		command.Configs = command.Configs[:len(command.Configs)-len(compactionSettings(&c.schedule))]
	}
	c.operator.run(command, func(r engine.AdminResponse) {
		answer, ok := r.Answer.(metadata.TopicCreated)
		if !ok {
			return
		}
		made.id, made.count = answer.ID, answer.Partitions
		for _, o := range c.operator.created {
			if o.id == made.id {
				c.found.Violate(checker.TopicExists, fmt.Sprintf("topics %s and %s have the same id %d", o.name, made.name, made.id))
			}
		}
		c.operator.created = append(c.operator.created, made)
		c.probes.Reach(probes.TopicCreated)
		if made.leaving {
			c.deleteTopic(made)
			return
		}
		c.use(made)
	})
	c.operator.making = append(c.operator.making, made)
}

// use makes the simulated clients write to a topic. If no serving node knows all partitions of the
// topic yet, it tries again later.
func (c *Cluster) use(made *creation) {
	load, ok := c.load.(*clients.LogLoad)
	if !ok || made.leaving {
		return
	}
	s := c.newest()
	if s == nil || s.TopicByID(made.id) == nil || s.TopicByID(made.id).Partitions() < made.count {
		c.k.After(managedTick, func() { c.use(made) })
		return
	}
	c.judgeFactor(s.TopicByID(made.id), made.usual)
	made.usual = 0
	var parts []engine.Partition
	for p := range s.Partitions(s.TopicByID(made.id)) {
		parts = append(parts, c.groups[p.Group-1].part)
	}
	load.Adopt(parts)
}

// endCreateTopic deletes the topic.
func (c *Cluster) endCreateTopic(f *Fault, _ []*host) {
	for _, made := range c.operator.making {
		if made.fault == f {
			c.discard(made)
		}
	}
}

// discard deletes a topic that the operator has created. If the creation is not acknowledged yet, the
// topic is deleted after the acknowledgement.
func (c *Cluster) discard(made *creation) {
	if made.leaving {
		return
	}
	made.leaving = true
	if made.id != 0 {
		c.deleteTopic(made)
	}
}

func (c *Cluster) deleteTopic(made *creation) {
	if load, ok := c.load.(*clients.LogLoad); ok {
		load.Abandon(made.name)
	}
	c.probes.ReachIf(slices.ContainsFunc(c.present(), func(h *host) bool { return h.process == nil }), probes.TopicDeletedWhileDown)
	c.operator.run(metadata.DeleteTopic{Name: made.name, ID: made.id}, func(r engine.AdminResponse) {
		made.gone = r.Err == engine.None
		if !made.gone {
			c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d cannot be deleted: %v %s", made.name, made.id, r.Err, r.Text))
		}
	})
}

// beginAddPartitions adds partitions to the newest topic that an operator has
// created.
func (c *Cluster) beginAddPartitions(f *Fault, _ []*host) {
	for _, made := range slices.Backward(c.operator.created) {
		if made.leaving {
			continue
		}
		total := made.count + max(f.Count, 1)
		c.operator.run(metadata.AddPartitions{Name: made.name, ID: made.id, Total: int32(total)}, func(r engine.AdminResponse) {
			if r.Err == engine.None {
				made.count = max(made.count, total)
				c.use(made)
				c.probes.Reach(probes.TopicGrown)
			}
		})
		return
	}
}

func (c *Cluster) beginAlterTopic(f *Fault, _ []*host) {
	c.alterTopic(Topic, metadata.MinISR, int64(max(f.Count, 1)))
	if f.Bytes > 0 {
		c.alterSegments(f.Bytes)
	}
}

func (c *Cluster) endAlterTopic(f *Fault, _ []*host) {
	c.alterTopic(Topic, metadata.MinISR, int64(c.schedule.MinISR))
	if f.Bytes > 0 {
		c.alterSegments(c.engineConfig(1).Log.SegmentBytes)
	}
}

// alterSegments sets the size of segments in all topics to which clients write. Unlike min ISR, it is a setting that
// leaders have to replicate.
func (c *Cluster) alterSegments(bytes int64) {
	c.alterTopic(Topic, metadata.SegmentBytes, bytes)
	for _, made := range c.operator.created {
		if !made.leaving {
			c.alterTopic(made.name, metadata.SegmentBytes, bytes)
		}
	}
}

func (c *Cluster) alterTopic(name string, key metadata.Key, value int64) {
	c.operator.run(metadata.AlterTopic{Name: name, Set: []metadata.Setting{{Key: key, Value: value}}}, func(engine.AdminResponse) {})
}

// beginReassign moves the replicas of a partition to the targets.
func (c *Cluster) beginReassign(f *Fault, targets []*host) {
	g := c.groupOfFault(f)
	move := metadata.Move{Group: g.id}
	for _, h := range targets {
		move.Nodes = append(move.Nodes, h.id)
	}
	if !g.isMetadata {
		c.operator.run(metadata.Reassign{Moves: []metadata.Move{move}}, func(r engine.AdminResponse) {
			moved, ok := r.Answer.(metadata.Moved)
			c.probes.ReachIf(ok && moved.Partitions > 0, probes.Reassigned)
		})
	}
}

// endReassign cancels the reassignment if it has not finished.
func (c *Cluster) endReassign(f *Fault, _ []*host) {
	if g := c.groupOfFault(f); !g.isMetadata {
		c.operator.run(metadata.CancelReassign{Groups: []env.GroupID{g.id}}, func(r engine.AdminResponse) {
			moved, ok := r.Answer.(metadata.Moved)
			c.probes.ReachIf(ok && moved.Partitions > 0, probes.ReassignmentCancelled)
		})
	}
}

// beginTransferLeader asks the leader of a group to transfer its leadership to the first target. The
// leader may refuse.
func (c *Cluster) beginTransferLeader(f *Fault, targets []*host) {
	g := c.groupOfFault(f)
	if h := g.leaderHost(); h != nil && !g.isMetadata && h.serves() {
		p := h.process
		p.loop.Do(func() { p.node.TransferLeader(g.part.Topic, g.part.Partition, targets[0].id, func(engine.Code) {}) })
	}
}

// beginJoinNode lets machines that are not nodes yet join the cluster. An operator announces each
// machine to the cluster. Then its disk is formatted and the node starts.
func (c *Cluster) beginJoinNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		if !h.absent || h.removed || h.joining {
			continue
		}
		h.joining = true
		c.operator.run(metadata.RegisterNode{Node: h.id, Address: h.address(), Rack: h.rack()}, func(r engine.AdminResponse) {
			if r.Err != engine.None {
				c.found.Violate(checker.Convergence, fmt.Sprintf("node %d cannot be announced: %v %s", h.id, r.Err, r.Text))
				return
			}
			h.absent = false
			c.noticeNodes()
			// If the time for faults is over, all links between nodes were healed before this node
			// joined. So heal its links now.
			if c.healed {
				c.core = append(c.core, h)
				c.healLinks(c.core)
			}
			h.blank, h.attended, h.newcomer = true, true, true
			h.startUnlessDown()
		})
	}
}

// address returns the address at which users find the node. It changes whenever the node restarts, as
// in a cluster of containers. The simulated network does not use it.
func (h *host) address() string { return fmt.Sprintf("node%d-%d:9000", h.id, h.boots) }

// rack returns the name of the host's rack, or "" if it has none.
func (h *host) rack() string {
	racks := h.c.schedule.Racks
	if int(h.id) > len(racks) || racks[h.id-1] == 0 {
		return ""
	}
	return fmt.Sprintf("rack%d", racks[h.id-1])
}

// mayRetire reports whether an operator may take a node out of service. Lost nodes have to be removed first, because
// the cluster may still count on them.
func (c *Cluster) mayRetire(h *host) bool {
	return c.mayLeave(h) && !slices.ContainsFunc(c.present(), func(o *host) bool { return o.lostNs != 0 })
}

func (c *Cluster) beginDrainNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		c.drain(h, func(bool) {})
	}
}

// drain asks the cluster to drain a node, and calls then() after the answer. It passes false to then()
// if the cluster has refused.
func (c *Cluster) drain(h *host, then func(agreed bool)) {
	h.drains++
	c.operator.run(metadata.DrainNode{Node: h.id}, func(r engine.AdminResponse) {
		h.drains--
		c.probes.ReachIf(r.Err == engine.None, probes.NodeDrained)
		then(r.Err == engine.None)
		if h.drains == 0 && h.undrain {
			c.undrain(h)
		}
	})
}

// endDrainNode ends the draining of the targets. If the operator is still repeating the command
// that drains a target, the draining ends only after the answer to this command. If it ended
// earlier, the command could still drain the node after the end of the fault.
func (c *Cluster) endDrainNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		if h.undrain = true; h.drains == 0 {
			c.undrain(h)
		}
	}
}

func (c *Cluster) undrain(h *host) {
	h.undrain = false
	if !h.leaving {
		c.operator.run(metadata.UndrainNode{Node: h.id}, func(engine.AdminResponse) {})
	}
}

// beginDecommission drains the targets, then removes them for good.
func (c *Cluster) beginDecommission(_ *Fault, targets []*host) {
	for _, h := range targets {
		if h.absent || h.leaving {
			continue
		}
		c.drain(h, func(agreed bool) {
			// If the other nodes have no room for the replicas, the drain is refused, and the node
			// stays in the cluster.
			if agreed {
				h.leaving = true
				c.remove(h)
			}
		})
	}
}

// removeEvery is the pause between two attempts to remove a node that is
// draining.
const removeEvery = 500 * time.Millisecond

func (c *Cluster) remove(h *host) {
	c.operator.run(metadata.RemoveNode{Node: h.id}, func(r engine.AdminResponse) {
		if r.Err != engine.None {
			c.operator.pending++ // the command counts as pending until the node is removed
			c.k.After(removeEvery, func() {
				c.operator.pending--
				c.drainAgain(h, func() { c.remove(h) })
			})
			return
		}
		c.probes.Reach(probes.NodeRemoved)
		c.takeAway(h)
	})
}

// takeAway ends the process of a removed node and erases its disk. If the disk is in another machine,
// because of the fault swap-disks, takeAway waits until the disks are back in their places.
func (c *Cluster) takeAway(h *host) {
	if h.foreign {
		c.operator.pending++ // the command counts as pending until the machine is taken away
		c.k.After(removeEvery, func() {
			c.operator.pending--
			c.takeAway(h)
		})
		return
	}
	h.absent, h.removed = true, true
	c.noticeNodes()
	h.crash()
	h.disk.Lose()
	h.disk.Replace()
	c.core = slices.DeleteFunc(slices.Clone(c.core), func(o *host) bool { return o == h })
	for _, g := range c.groups {
		g.noteQuiet(c.k.Now())
	}
	c.reassess()
}

// noticedAfter is how long it takes until clients notice that a node has joined or left. Clients of a
// real cluster notice it when a request fails, and otherwise within ten seconds.
const noticedAfter = time.Second

// noticeNodes is called when a node has joined or left the cluster.
func (c *Cluster) noticeNodes() {
	c.steadySince = 0
	c.k.After(noticedAfter, func() {
		nodes := World{c}.Nodes()
		if l, follows := c.load.(NodeFollower); follows {
			l.SetNodes(nodes)
		}
		c.consumers.SetNodes(nodes)
	})
}

// beginGiveUp removes nodes from the cluster by force while they still work. Until their machines
// are taken away, they may continue to lead their groups, but clients are no longer directed to
// them.
func (c *Cluster) beginGiveUp(f *Fault, targets []*host) {
	for _, h := range targets {
		if h.absent || h.leaving {
			continue
		}
		h.leaving = true
		removed := func(r engine.AdminResponse) {
			if r.Err != engine.None {
				h.leaving = false
				return
			}
			h.forcedOut = true
			c.probes.Reach(probes.NodeGivenUp)
			c.operator.pending++ // the command counts as pending until the machine is taken away
			c.k.After(time.Duration(f.ForNs), func() {
				c.operator.pending--
				c.takeAway(h)
			})
		}
		steady := c.steadySince
		c.operator.removeLost(h.id, func(r engine.AdminResponse) {
			if r.Err != engine.None { // the node answers
				c.operator.run(metadata.RemoveNode{Node: h.id, Force: true}, removed)
				return
			}
			problem := ""
			if steady != 0 && steady == c.steadySince {
				problem = fmt.Sprintf("node %d was removed as a lost node, although it works", h.id)
			}
			c.found.Rule(checker.Membership, problem)
			removed(r)
		})
	}
}

// drainAgain makes sure that a node is being drained, and then calls then(). If another operation
// has ended the drain, drainAgain asks for a new one. The cluster refuses the new drain if the node
// has received replicas that have no other place. In this case the node stays in the cluster, and
// then() is not called.
func (c *Cluster) drainAgain(h *host, then func()) {
	if s := c.latest(); s != nil {
		if n, known := s.Node(h.id); known && n.State == metadata.Active {
			c.operator.run(metadata.DrainNode{Node: h.id}, func(r engine.AdminResponse) {
				if h.leaving = r.Err == engine.None; h.leaving {
					then()
				}
			})
			return
		}
	}
	then()
}

// judgeTopics compares the topics of the cluster with the answers that the operator got. A topic
// must exist if its creation was acknowledged and its deletion was not requested. It must not exist
// if its deletion was acknowledged.
func (c *Cluster) judgeTopics() {
	s := c.newest()
	for _, made := range c.operator.created {
		t := s.TopicByID(made.id)
		lives := t != nil && !t.Deleting
		switch {
		case made.gone && lives:
			c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d still exists although its deletion was acknowledged", made.name, made.id))
		case !made.leaving && !lives:
			c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d does not exist although its creation was acknowledged", made.name, made.id))
		case lives && t.Partitions() < made.count:
			c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d has %d partitions, but %d were acknowledged", made.name, made.id, t.Partitions(), made.count))
		}
	}
}
